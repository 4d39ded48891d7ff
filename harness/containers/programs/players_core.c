/* A game for RetroArch. A player's gamepad rumbles while its lowest button is down.
 *
 * It prints the same lines as start/sdl.py, and the name of each button that goes down.
 * The numbers and structures are those of libretro.h.
 */
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <unistd.h>

enum { PLAYERS = 4, SIDE = 16, FRAMES_PER_SECOND = 20 };
enum { DEVICE_JOYPAD = 1, JOYPAD_B = 0, RUMBLE_STRONG = 0, GET_RUMBLE_INTERFACE = 23 };

/* In the order of RETRO_DEVICE_ID_JOYPAD_*, and with the names that RetroArch's profiles use. */
static const char *const BUTTONS[] = {"b", "y", "select", "start", "up", "down", "left", "right",
                                      "a", "x", "l", "r", "l2", "r2", "l3", "r3"};

struct system_info {
    const char *name, *version, *extensions;
    bool needs_path, blocks_extraction;
};

struct av_info {
    unsigned width, height, max_width, max_height;
    float aspect;
    double fps, sample_rate;
};

static bool (*environment)(unsigned command, void *data);
static void (*show)(const void *pixels, unsigned width, unsigned height, size_t pitch);
static void (*poll_input)(void);
static int16_t (*input_state)(unsigned port, unsigned device, unsigned index, unsigned id);
static bool (*rumble)(unsigned port, unsigned motor, uint16_t strength);

unsigned retro_api_version(void) { return 1; }
void retro_set_environment(void *callback) { environment = callback; }
void retro_set_video_refresh(void *callback) { show = callback; }
void retro_set_input_poll(void *callback) { poll_input = callback; }
void retro_set_input_state(void *callback) { input_state = callback; }

void retro_get_system_info(struct system_info *info)
{
    *info = (struct system_info){"players", "1", "bin", true, false};
}

void retro_get_system_av_info(struct av_info *info)
{
    *info = (struct av_info){SIDE, SIDE, SIDE, SIDE, 1, FRAMES_PER_SECOND, 44100};
}

bool retro_load_game(const void *game)
{
    setvbuf(stdout, NULL, _IOLBF, 0);
    return environment(GET_RUMBLE_INTERFACE, &rumble);
}

static void print_presses(unsigned port)
{
    static bool was_down[PLAYERS][sizeof BUTTONS / sizeof *BUTTONS];

    for (unsigned id = 0; id < sizeof BUTTONS / sizeof *BUTTONS; id++) {
        bool is_down = input_state(port, DEVICE_JOYPAD, 0, id);

        if (is_down && !was_down[port][id])
            printf("port %u presses %s\n", port + 1, BUTTONS[id]);
        was_down[port][id] = is_down;
    }
}

void retro_run(void)
{
    static uint16_t pixels[SIDE * SIDE];
    static bool was_down[PLAYERS], has_begun;

    poll_input();
    if (!has_begun)
        puts("the game has begun");
    has_begun = true;
    for (unsigned port = 0; port < PLAYERS; port++) {
        bool is_down = input_state(port, DEVICE_JOYPAD, 0, JOYPAD_B);

        if (is_down != was_down[port]) {
            rumble(port, RUMBLE_STRONG, is_down ? UINT16_MAX : 0);
            printf("player%u BTN_SOUTH %d\n", port + 1, is_down);
        }
        was_down[port] = is_down;
        print_presses(port);
    }
    show(pixels, SIDE, SIDE, SIDE * sizeof *pixels);
    /* Without a screen and without sound, nothing else limits the speed. */
    usleep(1000000 / FRAMES_PER_SECOND);
}

/* RetroArch refuses a core that lacks one of these functions. */
#define UNUSED(name) long retro_##name(void) { return 0; }
UNUSED(init)
UNUSED(deinit)
UNUSED(reset)
UNUSED(set_audio_sample)
UNUSED(set_audio_sample_batch)
UNUSED(set_controller_port_device)
UNUSED(serialize_size)
UNUSED(serialize)
UNUSED(unserialize)
UNUSED(cheat_reset)
UNUSED(cheat_set)
UNUSED(load_game_special)
UNUSED(unload_game)
UNUSED(get_region)
UNUSED(get_memory_data)
UNUSED(get_memory_size)
