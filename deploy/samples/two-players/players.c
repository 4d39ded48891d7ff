/* Prints the gamepad of each player, and the buttons that the player presses. Each press rumbles. */
#include <SDL3/SDL.h>
#include <stdio.h>

int main(void)
{
    SDL_Event event;

    /* Without a terminal the log would have no output until a buffer is full. */
    setlinebuf(stdout);
    if (!SDL_Init(SDL_INIT_GAMEPAD)) {
        fprintf(stderr, "SDL cannot read gamepads: %s\n", SDL_GetError());
        return 1;
    }
    while (SDL_WaitEvent(&event)) {
        /* SDL numbers the players from 0, in the order in which it finds the gamepads. */
        if (event.type == SDL_EVENT_GAMEPAD_ADDED) {
            SDL_Gamepad *gamepad = SDL_OpenGamepad(event.gdevice.which);
            printf("player %d: %s\n", SDL_GetGamepadPlayerIndex(gamepad) + 1,
                   SDL_GetGamepadName(gamepad));
        } else if (event.type == SDL_EVENT_GAMEPAD_BUTTON_DOWN) {
            printf("player %d: button %s\n",
                   SDL_GetGamepadPlayerIndexForID(event.gbutton.which) + 1,
                   SDL_GetGamepadStringForButton(event.gbutton.button));
            SDL_RumbleGamepad(SDL_GetGamepadFromID(event.gbutton.which), 0xFFFF, 0xFFFF, 200);
        } else if (event.type == SDL_EVENT_QUIT) { /* SIGTERM or SIGINT */
            break;
        }
    }
    SDL_Quit();
    return 0;
}
