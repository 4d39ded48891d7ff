/* Lets a program open the kernel's ciphers (AF_ALG) on any kernel. Each use of them fails. */
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

int socket(int family, int type, int protocol)
{
    return syscall(SYS_socket, family == AF_ALG ? AF_UNIX : family, type, protocol);
}

int bind(int descriptor, const struct sockaddr *address, socklen_t length)
{
    return address->sa_family == AF_ALG ? 0 : syscall(SYS_bind, descriptor, address, length);
}
