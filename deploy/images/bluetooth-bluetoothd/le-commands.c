/*
 * Usage: le-commands SOCKET
 * Passes six commands about single devices from the operator, which has no capability, to the kernel's
 * management socket, which needs CAP_NET_ADMIN. None of them reads or sets a key.
 * A seventh command, TAKE_DOWN, closes a radio that has stopped answering.
 * A connection has one command and its reply, both in the format of BlueZ's doc/mgmt-protocol.rst.
 * The program returns when the socket accepts connections.
 */
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

enum { DISCONNECT = 0x14, ADD_DEVICE = 0x33, REMOVE_DEVICE, LOAD_PARAMETERS, GET_FLAGS = 0x4f, SET_FLAGS };
enum { TAKE_DOWN = 0xff01 }; /* not a command of the kernel */
enum { COMMAND_COMPLETE = 1, COMMAND_STATUS };
enum { SUCCESS, FAILED = 3 };
enum { HEADER = 6, PROTOCOL_HCI = 1, NO_RADIO = 0xffff, CHANNEL_CONTROL = 3 };
#define HCIDEVDOWN _IOW('H', 202, int)

static int code_of(const uint8_t *packet) { return packet[0] | packet[1] << 8; }

static int is_allowed(int command)
{
    return command == DISCONNECT || command == ADD_DEVICE || command == REMOVE_DEVICE ||
           command == LOAD_PARAMETERS || command == GET_FLAGS || command == SET_FLAGS;
}

/* The kernel runs the commands of a radio in turn, and an attempt to connect takes up to 20 s. */
static ssize_t receive(int from, uint8_t *packet, size_t size)
{
    struct timeval patience = {.tv_sec = 30};
    setsockopt(from, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    return recv(from, packet, size, 0);
}

/*
 * The management command Set Powered first says goodbye to each device, and fails if the radio does not answer
 * (net/bluetooth/hci_sync.c, hci_power_off_sync). HCIDEVDOWN closes the radio in any case.
 */
static void take_down(int client, int kernel, const uint8_t *packet)
{
    uint8_t reply[] = {COMMAND_COMPLETE, 0, packet[2], packet[3], 3, 0, packet[0], packet[1], SUCCESS};
    int radio = packet[2] | packet[3] << 8;
    if (ioctl(kernel, HCIDEVDOWN, radio)) {
        perror("le-commands: HCIDEVDOWN");
        reply[sizeof reply - 1] = FAILED;
    }
    send(client, reply, sizeof reply, MSG_NOSIGNAL);
}

static void serve(int client, int kernel)
{
    /* struct sockaddr_hci of include/net/bluetooth/hci_sock.h */
    const unsigned short address[] = {AF_BLUETOOTH, NO_RADIO, CHANNEL_CONTROL};
    uint8_t packet[64];
    ssize_t size = receive(client, packet, sizeof packet);
    if (size == HEADER && code_of(packet) == TAKE_DOWN) {
        take_down(client, kernel, packet);
        return;
    }
    if (size < HEADER || !is_allowed(code_of(packet)))
        return;
    if (bind(kernel, (const struct sockaddr *)address, sizeof address) || send(kernel, packet, size, 0) < 0) {
        perror("le-commands");
        return;
    }
    /* Other events can have keys. */
    while ((size = receive(kernel, packet, sizeof packet)) >= HEADER)
        if (code_of(packet) == COMMAND_COMPLETE || code_of(packet) == COMMAND_STATUS) {
            send(client, packet, size, MSG_NOSIGNAL);
            return;
        }
}

int main(int count, char **arguments)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    if (count != 2 || strlen(arguments[1]) >= sizeof address.sun_path) {
        fputs("Usage: le-commands SOCKET\n", stderr);
        return 2;
    }
    strcpy(address.sun_path, arguments[1]);
    unlink(address.sun_path);
    umask(0077);
    int server = socket(AF_UNIX, SOCK_SEQPACKET, 0);
    if (server < 0 || bind(server, (struct sockaddr *)&address, sizeof address) || listen(server, 16)) {
        perror("le-commands");
        return 1;
    }
    pid_t child = fork();
    if (child)
        return child < 0;
    for (;;) {
        int client = accept(server, NULL, NULL), kernel = socket(AF_BLUETOOTH, SOCK_RAW, PROTOCOL_HCI);
        serve(client, kernel);
        close(kernel);
        close(client);
    }
}
