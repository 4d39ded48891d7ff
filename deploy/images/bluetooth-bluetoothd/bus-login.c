/*
 * Usage: bus-login SOCKET BUS [MOST_CLIENTS]
 *
 * Connect clients of any user to a D-Bus bus that accepts only root.
 *
 * A client sends its user ID ("AUTH EXTERNAL <ID>"), and the bus compares it with the user of the
 * process at the other end of its socket. Behind a proxy that is the proxy's user, and xdg-dbus-proxy
 * forwards the client's ID as it is (https://github.com/flatpak/xdg-dbus-proxy/issues/75). This program
 * listens on SOCKET, replaces the ID, and forwards everything else to BUS, with file descriptors.
 */
#include <err.h>
#include <signal.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

/* The bus allows 256 connections per user. The others are for bluetoothd and the operator. */
#define MAX_CLIENTS 128
/* The kernel's limit for one message (net/core/scm.h, SCM_MAX_FD). */
#define MAX_DESCRIPTORS 253

#define BEGIN "BEGIN\r\n"
#define EXTERNAL "AUTH EXTERNAL "
/* The user ID "0", as hexadecimal ASCII. */
#define AS_ROOT EXTERNAL "30\r\n"

/* The two sockets of the connection that this process forwards. */
static int client, bus;

/* End the connection. The process of the other direction notices it and ends too. */
static void hang_up(void) {
    shutdown(client, SHUT_RDWR);
    shutdown(bus, SHUT_RDWR);
    /* Process 1 of a container need not collect orphans. */
    wait(NULL);
    exit(0);
}

static void write_all(int to, const char *data, size_t size) {
    for (ssize_t written; size > 0; data += written, size -= written)
        if ((written = write(to, data, size)) <= 0)
            hang_up();
}

/* Read a line. Return its size. */
static size_t read_line(char *line, size_t limit) {
    size_t size = 0;
    do {
        /* Single bytes, because the data after the last line can have file descriptors. */
        if (size == limit || read(client, line + size, 1) != 1)
            hang_up();
    } while (line[size++] != '\n');
    return size;
}

/* Forward what the client sends before its first message: a zero byte, and lines up to BEGIN. */
static void log_in(void) {
    char line[256];
    if (read(client, line, 1) != 1)
        hang_up();
    write_all(bus, line, 1);
    for (bool last = false; !last;) {
        size_t size = read_line(line, sizeof line);
        last = size == strlen(BEGIN) && memcmp(line, BEGIN, size) == 0;
        if (size > strlen(EXTERNAL) && memcmp(line, EXTERNAL, strlen(EXTERNAL)) == 0)
            write_all(bus, AS_ROOT, strlen(AS_ROOT));
        else
            write_all(bus, line, size);
    }
}

/* Forward messages and their file descriptors until one side closes its socket. */
static void forward(int from, int to) {
    char data[65536];
    union {
        struct cmsghdr header;
        char space[CMSG_SPACE(MAX_DESCRIPTORS * sizeof(int))];
    } control;
    for (;;) {
        struct iovec part = {data, sizeof data};
        struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1, .msg_control = &control,
                                 .msg_controllen = sizeof control};
        ssize_t size = recvmsg(from, &message, 0);
        if (size <= 0)
            hang_up();
        part.iov_len = size;
        ssize_t sent = sendmsg(to, &message, 0);
        if (sent <= 0)
            hang_up();
        write_all(to, data + sent, size - sent);
        struct cmsghdr *header = CMSG_FIRSTHDR(&message);
        for (size_t i = 0; header && CMSG_LEN((i + 1) * sizeof(int)) <= header->cmsg_len; i++)
            close(((int *)CMSG_DATA(header))[i]);
    }
}

/* Create a socket. Write its address for this path to `address`. */
static int unix_socket(const char *path, struct sockaddr_un *address) {
    address->sun_family = AF_UNIX;
    if (strlen(path) >= sizeof address->sun_path)
        errx(2, "%s: the path is too long", path);
    strcpy(address->sun_path, path);
    return socket(AF_UNIX, SOCK_STREAM, 0);
}

static void serve(const char *path) {
    struct sockaddr_un address;
    bus = unix_socket(path, &address);
    if (connect(bus, (struct sockaddr *)&address, sizeof address) < 0)
        err(1, "%s", path);
    /* One process for each direction, so that neither waits for the other. */
    if (fork() == 0)
        forward(bus, client);
    log_in();
    forward(client, bus);
}

int main(int argc, char **argv) {
    int most = argc == 4 ? atoi(argv[3]) : MAX_CLIENTS;
    if (argc < 3 || argc > 4 || most < 1)
        errx(2, "usage: bus-login SOCKET BUS [MOST_CLIENTS]");
    struct sockaddr_un address;
    int listener = unix_socket(argv[1], &address);
    unlink(argv[1]);
    if (bind(listener, (struct sockaddr *)&address, sizeof address) < 0 || listen(listener, 16) < 0)
        err(1, "%s", argv[1]);
    signal(SIGPIPE, SIG_IGN);
    for (int clients = 0;; clients++) {
        client = accept(listener, NULL, NULL);
        if (client < 0)
            err(1, "accept");
        /* Collect the processes of clients that have left. At the limit, wait for one. */
        while (clients > 0 && waitpid(-1, NULL, clients < most ? WNOHANG : 0) > 0)
            clients--;
        if (fork() == 0) {
            close(listener);
            serve(argv[2]);
        }
        close(client);
    }
}
