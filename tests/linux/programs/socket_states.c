/* Urgent data, options that hold a sender back, and sockets that are used again, shut down or
 * bound late. All stays on the loopback interface, at ports that the system chooses. */
#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/netlink.h>
#include <linux/sockios.h>
#include <linux/tcp.h>
#include <poll.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/sendfile.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>

#include "said.h"

#define AT(address) (struct sockaddr *)&(address), sizeof(address)
#define PATIENCE_MS 60000

static char buffer[1 << 20];
static volatile sig_atomic_t urgent_signals;

static int must(long result)
{
    if (result < 0) {
        perror("preparation");
        exit(1);
    }
    return (int)result;
}

static int set(int number, int level, int option, int value)
{
    return setsockopt(number, level, option, &value, sizeof value);
}

static int ask(int number, unsigned long request)
{
    int value;
    return ioctl(number, request, &value) < 0 ? -1 : value;
}

static int events(int number, short wanted, int timeout_ms)
{
    struct pollfd one = {number, wanted, 0};
    while (poll(&one, 1, timeout_ms) < 0 && errno == EINTR) {
    }
    return one.revents;
}

static struct sockaddr_in name_of(int number)
{
    struct sockaddr_in address = {0};
    must(getsockname(number, (struct sockaddr *)&address, &(socklen_t){sizeof address}));
    return address;
}

static int bind_loopback(int number)
{
    struct sockaddr_in address = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {0}};
    return bind(number, AT(address));
}

static int bound(int type)
{
    int number = socket(AF_INET, type, 0);
    must(bind_loopback(number));
    return number;
}

static void make_pair(int family, int pair[2])
{
    if (family == AF_UNIX) {
        must(socketpair(AF_UNIX, SOCK_STREAM, 0, pair));
        return;
    }
    int server = bound(SOCK_STREAM);
    struct sockaddr_in address = name_of(server);
    must(listen(server, 1));
    pair[0] = socket(AF_INET, SOCK_STREAM, 0);
    must(connect(pair[0], AT(address)));
    pair[1] = must(accept(server, NULL, NULL));
    close(server);
}

static long show(int number, int flags)
{
    long got = recv(number, buffer, 100, flags);
    if (got > 0)
        printf("'%.*s' ", (int)got, buffer);
    return got;
}

static void count_signal(int number)
{
    urgent_signals += number == SIGURG;
}

static void try_urgent(int family, int is_inline)
{
    int pair[2];
    make_pair(family, pair);
    printf("family %d, inline %d\n", family, is_inline);
    must(set(pair[1], SOL_SOCKET, SO_OOBINLINE, is_inline));
    must(fcntl(pair[1], F_SETOWN, getpid()));
    SAY(show(pair[1], MSG_OOB));
    SAY(send(pair[0], "abc", 3, MSG_OOB));
    SAY(events(pair[1], POLLPRI, PATIENCE_MS));
    SAY(ask(pair[1], SIOCATMARK));
    SAY(urgent_signals);
    SAY(ask(pair[1], FIONREAD));
    SAY(show(pair[1], MSG_OOB | MSG_PEEK));
    SAY(show(pair[1], MSG_OOB));
    SAY(show(pair[1], MSG_OOB));
    SAY(events(pair[1], POLLPRI, 0));
    SAY(show(pair[1], MSG_WAITALL));
    SAY(ask(pair[1], SIOCATMARK));
    must(send(pair[0], "de", 2, MSG_OOB));
    must(send(pair[0], "fg", 2, MSG_OOB));
    must(send(pair[0], "hi", 2, 0));
    must(shutdown(pair[0], SHUT_WR));
    SAY(events(pair[1], POLLRDHUP, PATIENCE_MS));
    SAY(show(pair[1], 0));
    SAY(show(pair[1], MSG_PEEK));
    SAY(show(pair[1], 0));
    SAY(show(pair[1], MSG_OOB));
    SAY(ask(pair[1], SIOCATMARK));
    urgent_signals = 0;
}

static void fill(int number)
{
    do {
        while (send(number, buffer, 1000, MSG_DONTWAIT | MSG_EOR) > 0) {
        }
    } while (events(number, POLLOUT, 100) != 0);
}

static double now_s(void)
{
    struct timespec now;
    must(clock_gettime(CLOCK_MONOTONIC, &now));
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

static void try_held_back(void)
{
    int pair[2];
    make_pair(AF_INET, pair);
    SAY(set(pair[0], IPPROTO_TCP, TCP_NOTSENT_LOWAT, 4000));
    fill(pair[0]);
    SAY(ask(pair[0], SIOCOUTQNSD) <= 5000);
    SAY(set(pair[0], IPPROTO_TCP, TCP_NOTSENT_LOWAT, 1 << 30));
    SAY(events(pair[0], POLLOUT, PATIENCE_MS));
    fill(pair[0]);
    struct linger linger = {1, 1};
    must(setsockopt(pair[0], SOL_SOCKET, SO_LINGER, &linger, sizeof linger));
    double began_s = now_s();
    SAY(close(pair[0]));
    SAY(now_s() - began_s > 0.5);

    make_pair(AF_INET, pair);
    linger.l_linger = 10000;
    must(setsockopt(pair[0], SOL_SOCKET, SO_LINGER, &linger, sizeof linger));
    must(write(pair[0], "a", 1));
    SAY(close(pair[0]));
    SAY(show(pair[1], MSG_DONTWAIT));

    make_pair(AF_INET, pair);
    SAY(set(pair[0], IPPROTO_TCP, TCP_FASTOPEN, 5));
    SAY(set(pair[0], IPPROTO_TCP, TCP_LINGER2, -1));
    close(pair[0]);
    SAY(events(pair[1], 0, PATIENCE_MS) != 0);
}

static void try_whole_peek(void)
{
    int pair[2];
    make_pair(AF_INET, pair);
    must(write(pair[0], "a", 1));
    if (fork() == 0) {
        usleep(20000);
        _exit(write(pair[0], "b", 1) != 1);
    }
    SAY(recv(pair[1], buffer, 2, MSG_PEEK | MSG_WAITALL));
    must(wait(NULL));
}

static void try_late_error(void)
{
    int pair[2];
    make_pair(AF_INET, pair);
    must(write(pair[0], "a", 1));
    must(write(pair[1], "b", 1));
    SAY(events(pair[0], POLLIN, PATIENCE_MS) + events(pair[1], POLLIN, PATIENCE_MS));
    close(pair[0]);
    SAY(events(pair[1], 0, PATIENCE_MS) != 0);
    SAY(show(pair[1], MSG_WAITALL));
    SAY(show(pair[1], 0));
}

static void try_late_ports(int type)
{
    int server = bound(type), client = socket(AF_INET, type, 0);
    struct sockaddr_in to = name_of(server), own = {AF_INET, 0, {inet_addr("127.0.0.2")}, {0}};
    SAY(listen(server, 1));
    SAY(set(client, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, 1));
    SAY(bind(client, AT(own)));
    SAY(name_of(client).sin_port);
    SAY(connect(client, AT(to)));
    SAY(name_of(client).sin_port != 0);
    SAY(name_of(client).sin_addr.s_addr == own.sin_addr.s_addr);
    SAY(connect(client, AT((struct sockaddr){.sa_family = AF_UNSPEC})));
    SAY(bind_loopback(client));
}

/* Another socket at the address of `holder`, which keeps other programs away from it. */
static int sharing(int holder, int type)
{
    int number = socket(AF_INET, type, 0);
    struct sockaddr_in address = name_of(holder);
    must(set(holder, SOL_SOCKET, SO_REUSEADDR, 1));
    must(set(number, SOL_SOCKET, SO_REUSEADDR, 1));
    must(bind(number, AT(address)));
    return number;
}

static void try_after_refusal(void)
{
    int server = bound(SOCK_STREAM), client = sharing(bound(SOCK_STREAM), SOCK_STREAM);
    int other = socket(AF_INET, SOCK_STREAM, 0);
    struct sockaddr_in to = name_of(server), own = name_of(client);
    SAY(connect(other, AT(to)));
    SAY(bind_loopback(other));
    SAY(connect(client, AT(to)));
    SAY(name_of(client).sin_port == own.sin_port);
    must(listen(server, 1));
    SAY(connect(client, AT(to)));
    SAY(name_of(client).sin_port == own.sin_port);

    struct rlimit usual;
    must(getrlimit(RLIMIT_NOFILE, &usual));
    must(setrlimit(RLIMIT_NOFILE, &(struct rlimit){3, usual.rlim_max}));
    SAY(accept(server, NULL, NULL));
    must(setrlimit(RLIMIT_NOFILE, &usual));
    SAY(events(server, POLLIN, PATIENCE_MS));
}

static void try_datagrams(void)
{
    int older = bound(SOCK_DGRAM), newer = sharing(older, SOCK_DGRAM);
    struct sockaddr_in to = name_of(older);
    must(sendto(older, "a", 1, 0, AT(to)));
    SAY(events(newer, POLLIN, PATIENCE_MS));
    SAY(readv(newer, &(struct iovec){buffer, 0}, 1));
    SAY(show(newer, MSG_DONTWAIT));
    SAY(events(newer, POLLWRBAND, 0));
    SAY(ask(newer, SIOCATMARK));
    int file = must(memfd_create("sent", 0)), sender = bound(SOCK_DGRAM);
    must(pwrite(file, buffer, 10000, 0));
    must(connect(sender, AT(to)));
    SAY(sendfile(sender, file, NULL, 10000));
    SAY(read(newer, buffer, sizeof buffer));
    memcpy(buffer, &to, sizeof to);
    struct msghdr message = {.msg_name = buffer, .msg_namelen = 1000};
    SAY(sendmsg(older, &message, 0));
    struct cmsghdr unknown = {sizeof unknown, IPPROTO_IP, 999};
    message.msg_controllen = sizeof unknown;
    SAY(sendmsg(older, &message, 0));
    message.msg_control = &unknown;
    SAY(sendmsg(older, &message, 0));
    SAY(shutdown(older, SHUT_WR));
    SAY(sendto(older, "a", 1, 0, AT(to)));
    SAY(sendmmsg(-1, NULL, 0, 0));
    SAY(recvmmsg(-1, NULL, 0, 0, NULL));
    SAY(socket(AF_UNIX, 0, 0));
    SAY(socket(AF_INET, SOCK_DGRAM, -1));
    SAY(socketpair(AF_INET, SOCK_DGRAM, IPPROTO_TCP, (int[2]){0}));
}

static void try_unix(void)
{
    int pair[2], server = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0);
    struct sockaddr_un name = {AF_UNIX, ""}, root = {AF_UNIX, "/tmp"};
    socklen_t bytes = sizeof name;
    must(getentropy(name.sun_path + 1, 16));
    must(socketpair(AF_UNIX, SOCK_DGRAM, 0, pair));
    must(bind(server, AT(name)));
    SAY(bind(server, AT(root)));
    SAY(connect(pair[0], AT(name)));
    SAY(bind(pair[0], AT(name)));
    must(getpeername(pair[1], (struct sockaddr *)&name, &bytes));
    SAY(bytes);
    must(listen(server, 1));
    SAY(events(server, POLLIN | POLLOUT, 0));
    must(shutdown(server, SHUT_RDWR));
    SAY(events(server, POLLIN | POLLOUT, 0));
    SAY(accept(server, NULL, NULL));

    int path = must(open("/", O_PATH));
    union {
        struct cmsghdr head;
        char bytes[CMSG_SPACE(sizeof path)];
    } control = {{CMSG_LEN(sizeof path), SOL_SOCKET, SCM_RIGHTS}};
    memcpy(control.bytes + CMSG_LEN(0), &path, sizeof path);
    struct msghdr message = {.msg_control = &control, .msg_controllen = sizeof control};
    SAY(sendmsg(pair[0], &message, 0));
    SAY(connect(pair[1], AT((struct sockaddr){.sa_family = AF_UNSPEC})));
    SAY(show(pair[1], MSG_DONTWAIT));
    SAY(write(pair[0], "a", 1));
    must(shutdown(pair[0], SHUT_RD));
    SAY(show(pair[0], MSG_DONTWAIT));
    SAY(show(pair[0], 0));

    make_pair(AF_UNIX, pair);
    message.msg_iov = &(struct iovec){buffer, 2};
    message.msg_iovlen = 1;
    must(sendmsg(pair[0], &message, 0));
    SAY(read(pair[1], buffer, 1));
    SAY(recvmsg(pair[1], &message, 0));
    SAY(message.msg_controllen);
    must(set(pair[0], SOL_SOCKET, SO_SNDBUF, 10000));
    struct iovec all = {buffer, sizeof buffer};
    struct mmsghdr two[2] = {{.msg_hdr = {.msg_iov = &all, .msg_iovlen = 1}}};
    SAY(sendmmsg(pair[0], two, 2, MSG_DONTWAIT));
    if (fork() == 0) {
        usleep(20000);
        _exit(shutdown(pair[0], SHUT_WR));
    }
    SAY(send(pair[0], "a", 1, MSG_NOSIGNAL));
    must(wait(NULL));
}

static void try_netlink(void)
{
    int number = socket(AF_NETLINK, SOCK_RAW, NETLINK_ROUTE);
    struct nlmsghdr request = {sizeof request, NLMSG_NOOP, NLM_F_REQUEST | NLM_F_ACK, 1, 0};
    struct msghdr message = {.msg_control = buffer, .msg_controllen = 100};
    struct sockaddr_nl name = {0};
    SAY(set(number, SOL_NETLINK, NETLINK_PKTINFO, 1));
    must(write(number, &request, sizeof request));
    must(recvmsg(number, &message, 0));
    SAY(message.msg_controllen);
    SAY(set(number, SOL_NETLINK, NETLINK_ADD_MEMBERSHIP, 1));
    SAY(set(number, SOL_NETLINK, NETLINK_ADD_MEMBERSHIP, 5));
    SAY(set(number, SOL_NETLINK, NETLINK_DROP_MEMBERSHIP, 1));
    must(getsockname(number, (struct sockaddr *)&name, &(socklen_t){sizeof name}));
    SAY(name.nl_groups);
}

int main(void)
{
    setbuf(stdout, NULL);
    (void)signal(SIGURG, count_signal);
    for (int is_inline = 0; is_inline <= 1; is_inline++) {
        try_urgent(AF_INET, is_inline);
        try_urgent(AF_UNIX, is_inline);
    }
    try_held_back();
    try_whole_peek();
    try_late_error();
    try_late_ports(SOCK_STREAM);
    try_late_ports(SOCK_DGRAM);
    try_after_refusal();
    try_datagrams();
    try_unix();
    try_netlink();
    return 0;
}
