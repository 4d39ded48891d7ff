/*
 * Usage: taken-port
 *
 * Print the first L2CAP port (PSM) that bluetoothd needs and another program has bound, or nothing.
 *
 * The kernel refuses a second bind of the same port and address (net/bluetooth/l2cap_core.c,
 * l2cap_add_psm). Other L2CAP sockets are no obstacle: the module rfcomm has one while it is loaded.
 */
#include <endian.h>
#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

/* From include/net/bluetooth in Linux, which does not export these headers. */
enum { BTPROTO_L2CAP = 0, BTPROTO_HCI = 1 };
enum { PSM_SDP = 1, PSM_HID_CONTROL = 17, PSM_ATT = 31 };
#define HCIGETDEVINFO _IOR('H', 211, int)
struct address { uint8_t bytes[6]; };
struct sockaddr_l2 { uint16_t family, psm; struct address address; uint16_t channel; uint8_t type; };
struct hci_dev_info { uint16_t index; char name[8]; struct address address; uint32_t rest[19]; };

/* The kernel gives each radio the lowest free index. */
#define MAX_RADIOS 64

/* Other errors, such as a kernel without Bluetooth, are left to bluetoothd, which names them. */
static void exit_if_taken(struct address address, uint16_t psm) {
    struct sockaddr_l2 port = {.family = AF_BLUETOOTH, .psm = htole16(psm), .address = address};
    int probe = socket(AF_BLUETOOTH, SOCK_SEQPACKET, BTPROTO_L2CAP);
    if (bind(probe, (struct sockaddr *)&port, sizeof port) < 0 && errno == EADDRINUSE) {
        printf("%d\n", psm);
        exit(0);
    }
    close(probe);
}

int main(void) {
    exit_if_taken((struct address){{0}}, PSM_SDP);
    /* With ControllerMode=le a bluetoothd has no SDP server (BlueZ, src/main.c), but still has these. */
    int radios = socket(AF_BLUETOOTH, SOCK_RAW, BTPROTO_HCI);
    for (uint16_t index = 0; index < MAX_RADIOS; index++) {
        struct hci_dev_info radio = {.index = index};
        if (ioctl(radios, HCIGETDEVINFO, &radio) < 0) continue;
        exit_if_taken(radio.address, PSM_HID_CONTROL);
        exit_if_taken(radio.address, PSM_ATT);
    }
    return 0;
}
