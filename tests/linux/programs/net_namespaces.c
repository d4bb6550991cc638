/* Network namespaces that are connected to nothing. All traffic stays in new ones. */
#include <arpa/inet.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/wait.h>

#include "said.h"

#define AT(address) (const struct sockaddr *)&(address), sizeof(address)

static const struct sockaddr_un abstract = {AF_UNIX, "\0name"};
static char buffer[4096];

static int must(long result)
{
    if (result < 0) {
        perror("preparation");
        exit(1);
    }
    return (int)result;
}

static int bound(int type, const char *text, uint16_t port)
{
    const struct sockaddr_in address = {AF_INET, htons(port), {inet_addr(text)}, {0}};
    const int number = must(socket(AF_INET, type, 0));
    return bind(number, AT(address)) < 0 ? -1 : number;
}

static int call(int number, const char *text, uint16_t port)
{
    const struct sockaddr_in address = {AF_INET, htons(port), {inet_addr(text)}, {0}};
    return connect(number, AT(address));
}

static int set_loopback(short flags)
{
    struct ifreq request = {.ifr_name = "lo", .ifr_flags = flags};
    return ioctl(socket(AF_UNIX, SOCK_DGRAM, 0), SIOCSIFFLAGS, &request);
}

static int lines_of(const char *path)
{
    int count = 0;
    FILE *file = fopen(path, "r");
    while (fgets(buffer, sizeof buffer, file) != NULL)
        count++;
    fclose(file);
    return count;
}

static void show_interfaces(void)
{
    struct ifaddrs *all;
    struct ifconf list = {0};
    struct ifreq request = {.ifr_name = "lo"};
    const int number = socket(AF_INET, SOCK_DGRAM, 0);
    must(getifaddrs(&all));
    for (const struct ifaddrs *one = all; one != NULL; one = one->ifa_next) {
        if (strcmp(one->ifa_name, "lo") == 0) /* Linux's modules may add tunnels */
            printf("lo: family %d, flags %x\n", one->ifa_addr->sa_family, one->ifa_flags);
    }
    freeifaddrs(all);
    must(ioctl(number, SIOCGIFCONF, &list));
    SAY(list.ifc_len);
    SAY(ioctl(number, SIOCGIFADDR, &request));
    SAY(if_nametoindex("eth0"));
}

/* The same ports and names in each namespace, down to both ends of a connection. */
struct sockets {
    int client, server, datagrams;
};

static struct sockets populate(void)
{
    const struct sockaddr_in6 six = {AF_INET6, htons(22), 0, IN6ADDR_LOOPBACK_INIT, 0};
    const int listener6 = socket(AF_INET6, SOCK_STREAM, 0),
              unheard = socket(AF_INET, SOCK_DGRAM, 0);
    struct sockets made;
    SAY(call(socket(AF_INET, SOCK_STREAM, 0), "127.0.0.1", 7000));
    SAY(connect(socket(AF_INET6, SOCK_STREAM, 0), AT(six)));
    SAY(connect(socket(AF_UNIX, SOCK_DGRAM, 0), AT(abstract)));
    must(call(unheard, "127.0.0.1", 53));
    must(write(unheard, "?", 1));
    SAY(read(unheard, buffer, 1));

    const int listener = must(bound(SOCK_STREAM, "0.0.0.0", 7000));
    SAY(listen(listener, 1));
    SAY(bound(SOCK_STREAM, "127.0.0.1", 7000));
    made.client = must(bound(SOCK_STREAM, "127.0.0.1", 5000));
    must(call(made.client, "127.9.9.9", 7000));
    made.server = must(accept(listener, NULL, NULL));
    made.datagrams = must(bound(SOCK_DGRAM, "0.0.0.0", 53));
    must(bind(listener6, AT(six)));
    must(listen(listener6, 1));
    SAY(connect(socket(AF_INET6, SOCK_STREAM, 0), AT(six)));
    SAY(bind(socket(AF_UNIX, SOCK_DGRAM, 0), AT(abstract)));
    SAY(connect(socket(AF_UNIX, SOCK_DGRAM, 0), AT(abstract)));
    SAY(lines_of("/proc/net/tcp"));
    SAY(lines_of("/proc/net/udp"));
    return made;
}

static void exchange(struct sockets sockets, size_t bytes)
{
    must(write(sockets.client, buffer, bytes));
    SAY(read(sockets.server, buffer, sizeof buffer));
    must(call(sockets.datagrams, "127.0.0.1", 53));
    must(write(sockets.datagrams, buffer, bytes));
    SAY(read(sockets.datagrams, buffer, sizeof buffer));
}

int main(void)
{
    setvbuf(stdout, NULL, _IONBF, 0);
    must(unshare(CLONE_NEWNET));
    show_interfaces();
    SAY(call(socket(AF_INET, SOCK_STREAM, 0), "127.0.0.1", 80));
    SAY(set_loopback(IFF_UP));
    show_interfaces();
    SAY(call(socket(AF_INET, SOCK_STREAM, 0), "192.0.2.1", 80));
    const int first = must(open("/proc/self/ns/net", O_RDONLY));
    const struct sockets one = populate();

    must(unshare(CLONE_NEWNET));
    must(set_loopback(IFF_UP));
    const struct sockets other = populate();
    exchange(one, 1);
    SAY(setns(first, CLONE_NEWNET));
    exchange(other, 2); /* only sockets keep that namespace */

    if (must(syscall(SYS_clone, CLONE_NEWNET | SIGCHLD, 0, 0, 0, 0)) == 0) {
        SAY(lines_of("/proc/net/tcp"));
        snprintf(buffer, sizeof buffer, "/proc/%d/net/tcp", getppid());
        SAY(lines_of(buffer));
        _exit(0);
    }
    must(wait(NULL));
    must(setuid(65534));
    SAY(set_loopback(0));
    SAY(bound(SOCK_STREAM, "0.0.0.0", 80));
    SAY(unshare(CLONE_NEWNET));
    return 0;
}
