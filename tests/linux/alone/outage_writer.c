/* For tests/qemu/control/test_outages.py: outage_writer MODE NAME ADDRESS PORT
 *
 * It connects and sends NAME. For each byte that it receives, it then sends "NAME tcp" on the
 * connection, and "NAME udp" in a datagram.
 *
 *   stay      nothing else
 *   exit      it exits after the first
 *   share     a child without a limit holds the socket too
 *   datagram  it only sends the datagram, at once
 *   spin      instead, it computes, and marks the file NAME if it runs after a pause of PORT s */
#include <arpa/inet.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

/* Without a system call, at which the kill could take effect. */
static int spin(const char *path, long pause_s)
{
    const int file = open(path, O_RDWR | O_CREAT, 0600);
    if (write(file, "-", 1) != 1)
        return 1;
    volatile char *mark = mmap(NULL, 1, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    struct timespec before, now;
    clock_gettime(CLOCK_REALTIME, &now);
    do {
        before = now;
        clock_gettime(CLOCK_REALTIME, &now);
        *mark = now.tv_sec - before.tv_sec >= pause_s ? '1' : '0';
    } while (*mark == '0');
    return 0;
}

static int connect_to(int type, const char *host, long port)
{
    const struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons((uint16_t)port), .sin_addr = {inet_addr(host)}};
    const int fd = socket(AF_INET, type, 0);
    if (connect(fd, (const struct sockaddr *)&address, sizeof address) != 0)
        exit(1);
    return fd;
}

int main(int count, char **words)
{
    if (count != 5)
        return 2;
    const char *mode = words[1], *name = words[2];
    const long port = strtol(words[4], NULL, 10);
    if (strcmp(mode, "spin") == 0)
        return spin(name, port);
    const int udp = connect_to(SOCK_DGRAM, words[3], port);
    if (strcmp(mode, "datagram") == 0)
        return dprintf(udp, "%s udp\n", name) < 0;
    const int tcp = connect_to(SOCK_STREAM, words[3], port);
    if (strcmp(mode, "share") == 0 && fork() == 0)
        return execle("/bin/sleep", "sleep", "1000", NULL, (char *[]){NULL});
    dprintf(tcp, "%s\n", name);
    for (char byte; read(tcp, &byte, 1) == 1;) {
        dprintf(tcp, "%s tcp\n", name);
        dprintf(udp, "%s udp\n", name);
        if (strcmp(mode, "exit") == 0)
            break;
    }
    return 0;
}
