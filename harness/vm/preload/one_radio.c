/* Hides all Bluetooth radios except hci$LAB_RADIO from a program, and the programs that use them.
 *
 * A program learns of radios in two ways: bluetoothd reads the management socket (bluez,
 * doc/mgmt.rst), and others call the ioctl HCIGETDEVLIST (include/net/bluetooth/hci_sock.h). */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define BTPROTO_L2CAP 0
#define BTPROTO_HCI 1
#define HCIGETDEVLIST 0x800448D2UL
#define NO_RADIO 0xFFFF
#define COMMAND_COMPLETE 0x0001
#define READ_INDEX_LIST 0x0003

struct header { uint16_t event, radio, length; } __attribute__((packed));
struct index_list {
    struct header header;
    uint16_t command;
    uint8_t status;
    uint16_t count, radios[];
} __attribute__((packed));
struct device_list { uint16_t count; struct { uint16_t radio; uint32_t flags; } devices[]; };

static uint16_t own_radio(void) { return atoi(getenv("LAB_RADIO")); }

static int option(int fd, int name) {
    int value = -1;
    socklen_t size = sizeof value;
    getsockopt(fd, SOL_SOCKET, name, &value, &size);
    return value;
}

/* Shorten the reply to Read Index List; returns its new size. */
static ssize_t keep_own_index(struct index_list *reply) {
    uint16_t kept = 0;
    for (uint16_t i = 0; i < reply->count; i++)
        if (reply->radios[i] == own_radio()) reply->radios[kept++] = own_radio();
    reply->count = kept;
    reply->header.length = sizeof *reply - sizeof reply->header + kept * sizeof *reply->radios;
    return sizeof reply->header + reply->header.length;
}

ssize_t read(int fd, void *buffer, size_t size) {
    static ssize_t (*next)(int, void *, size_t);
    if (!next) next = dlsym(RTLD_NEXT, "read");
    ssize_t received = next(fd, buffer, size);
    if (received < (ssize_t)sizeof(struct header)) return received;
    if (option(fd, SO_DOMAIN) != AF_BLUETOOTH || option(fd, SO_PROTOCOL) != BTPROTO_HCI)
        return received;
    struct index_list *packet = buffer;
    /* bluetoothd ignores a packet that is shorter than a header (bluez, src/shared/mgmt.c). */
    if (packet->header.radio != NO_RADIO && packet->header.radio != own_radio()) return 0;
    if (received >= (ssize_t)sizeof *packet && packet->header.event == COMMAND_COMPLETE
        && packet->command == READ_INDEX_LIST)
        return keep_own_index(packet);
    return received;
}

int ioctl(int fd, unsigned long request, ...) {
    static int (*next)(int, unsigned long, ...);
    va_list arguments;
    va_start(arguments, request);
    void *argument = va_arg(arguments, void *);
    va_end(arguments);
    if (!next) next = dlsym(RTLD_NEXT, "ioctl");
    int result = next(fd, request, argument);
    if (result < 0 || (uint32_t)request != HCIGETDEVLIST) return result;
    struct device_list *list = argument;
    uint16_t kept = 0;
    for (uint16_t i = 0; i < list->count; i++)
        if (list->devices[i].radio == own_radio()) list->devices[kept++] = list->devices[i];
    list->count = kept;
    return result;
}

/* The radios of two nodes can have the same address. Only one program per kernel can listen there for
 * a service, so the second one gets any free service number instead (net/bluetooth/l2cap_core.c,
 * l2cap_add_psm). */
int bind(int fd, const struct sockaddr *address, socklen_t size) {
    static int (*next)(int, const struct sockaddr *, socklen_t);
    if (!next) next = dlsym(RTLD_NEXT, "bind");
    int result = next(fd, address, size);
    struct { uint16_t family, service; char rest[16]; } free_number = {0};
    if (!result || errno != EADDRINUSE || size > sizeof free_number
        || option(fd, SO_DOMAIN) != AF_BLUETOOTH || option(fd, SO_PROTOCOL) != BTPROTO_L2CAP) {
        return result;
    }
    memcpy(&free_number, address, size);
    free_number.service = 0;
    return next(fd, (struct sockaddr *)&free_number, size);
}
