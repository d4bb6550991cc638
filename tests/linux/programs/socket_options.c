/* Socket options, multicast, broadcast and ICMP. All stays on the loopback interface, on
 * Linux in a network namespace of its own. */
#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/tcp.h>
#include <net/if.h>
#include <netinet/udp.h>
#include <poll.h>
#include <sched.h>
#include <sys/ioctl.h>

#include "said.h"

#define GROUP "239.255.77.1"
#define NOBODY 65534
#define AT(address) (struct sockaddr *)&(address), sizeof(address)

static char buffer[4000];

static void must(long result)
{
    if (result < 0) {
        perror("preparation");
        exit(1);
    }
}

static int set(int number, int level, int option, int value)
{
    return setsockopt(number, level, option, &value, sizeof value);
}

static int get(int number, int level, int option)
{
    int value;
    return getsockopt(number, level, option, &value, &(socklen_t){sizeof value}) < 0 ? -1 : value;
}

static struct sockaddr_in address_of(const char *text, uint16_t port)
{
    return (struct sockaddr_in){AF_INET, htons(port), {inet_addr(text)}, {0}};
}

static int bound(int type, const char *text, uint16_t port)
{
    struct sockaddr_in address = address_of(text, port);
    int number = socket(AF_INET, type, 0);
    must(set(number, SOL_SOCKET, SO_REUSEADDR, 1));
    must(bind(number, AT(address)));
    return number;
}

static long send_text(int number, const char *text, const char *to, uint16_t port)
{
    struct sockaddr_in address = address_of(to, port);
    return sendto(number, text, strlen(text), 0, AT(address));
}

static long take(int number)
{
    return read(number, buffer, sizeof buffer);
}

static int is_readable(int number, int timeout_ms)
{
    return poll(&(struct pollfd){number, POLLIN, 0}, 1, timeout_ms);
}

/* Not in a world, which lacks the setting and has multicast only in its first namespace. */
static void enter_own_network(void)
{
    struct ifreq loopback = {.ifr_name = "lo", .ifr_flags = IFF_UP};
    const char *setting = "/proc/sys/net/ipv4/ping_group_range";
    if (access(setting, F_OK) != 0 || unshare(CLONE_NEWNET) != 0)
        return;
    must(ioctl(socket(AF_INET, SOCK_DGRAM, 0), SIOCSIFFLAGS, &loopback));
    must(write(open(setting, O_WRONLY), "0 0", 3));
}

/* Here and below, a datagram's length says which one has come. */
static void try_groups(void)
{
    struct ip_mreq group = {{inet_addr(GROUP)}, {htonl(INADDR_LOOPBACK)}};
    struct ip_mreq_source source = {group.imr_multiaddr, group.imr_interface, group.imr_interface};
    struct ip_mreqn elsewhere = {group.imr_multiaddr, {0}, 99};
    int member = bound(SOCK_DGRAM, "0.0.0.0", 5000), guest = bound(SOCK_DGRAM, GROUP, 5000);
    int sender = socket(AF_INET, SOCK_DGRAM, 0), other = bound(SOCK_DGRAM, "127.0.0.2", 0);
    must(setsockopt(sender, SOL_IP, IP_MULTICAST_IF, &group, sizeof group));
    must(send_text(sender, "1", GROUP, 5000));
    SAY(setsockopt(member, SOL_IP, IP_DROP_MEMBERSHIP, &group, sizeof group));
    SAY(setsockopt(member, SOL_IP, IP_ADD_MEMBERSHIP, &elsewhere, sizeof elsewhere));
    SAY(setsockopt(member, SOL_IP, IP_ADD_MEMBERSHIP, &group, sizeof group));
    SAY(setsockopt(member, SOL_IP, IP_ADD_MEMBERSHIP, &group, sizeof group));
    must(send_text(sender, "22", GROUP, 5000));
    SAY(take(member));
    SAY(take(guest));
    SAY(set(guest, SOL_IP, IP_MULTICAST_ALL, 0));
    SAY(setsockopt(member, SOL_IP, IP_BLOCK_SOURCE, &source, sizeof source));
    SAY(setsockopt(member, SOL_IP, IP_BLOCK_SOURCE, &source, sizeof source));
    SAY(setsockopt(member, SOL_IP, IP_ADD_SOURCE_MEMBERSHIP, &source, sizeof source));
    must(send_text(sender, "333", GROUP, 5000));
    must(send_text(other, "4444", GROUP, 5000));
    SAY(take(member));
    SAY(setsockopt(guest, SOL_IP, IP_ADD_SOURCE_MEMBERSHIP, &source, sizeof source));
    must(send_text(other, "55555", GROUP, 5000));
    must(send_text(sender, "666666", GROUP, 5000));
    SAY(take(guest));
    int joined = 0;
    for (; setsockopt(other, SOL_IP, IP_ADD_MEMBERSHIP, &group, sizeof group) == 0; joined++)
        group.imr_multiaddr.s_addr += htonl(1);
    printf("%d groups, then %s\n", joined, strerrorname_np(errno));
}

static void try_broadcast(void)
{
    int any = bound(SOCK_DGRAM, "0.0.0.0", 5001), all = bound(SOCK_DGRAM, "127.255.255.255", 5001);
    int own = bound(SOCK_DGRAM, "127.0.0.1", 5001), sender = socket(AF_INET, SOCK_DGRAM, 0);
    SAY(setsockopt(sender, SOL_SOCKET, SO_BINDTODEVICE, "none", 4));
    must(setsockopt(sender, SOL_SOCKET, SO_BINDTODEVICE, "lo", 2));
    SAY(get(sender, SOL_SOCKET, SO_BINDTOIFINDEX));
    SAY(send_text(sender, "1", "127.255.255.255", 5001));
    must(set(sender, SOL_SOCKET, SO_BROADCAST, 1));
    must(send_text(sender, "22", "255.255.255.255", 5001));
    must(send_text(sender, "333", "127.255.255.255", 5001));
    must(send_text(sender, "4444", "127.0.0.1", 5001));
    SAY(take(any));
    SAY(take(any));
    SAY(take(all));
    SAY(take(own));
    must(seteuid(NOBODY));
    SAY(setsockopt(sender, SOL_SOCKET, SO_BINDTODEVICE, "", 0));
    SAY(socket(AF_INET, SOCK_RAW, IPPROTO_ICMP));
    must(seteuid(0));
}

static void try_icmp(void)
{
    struct sockaddr_in to = address_of("127.0.0.3", 0), name = address_of("0.0.0.0", 77);
    int echo = socket(AF_INET, SOCK_DGRAM, IPPROTO_ICMP);
    int raw = socket(AF_INET, SOCK_RAW, IPPROTO_ICMP);
    SAY(bind(echo, AT(name)));
    SAY(set(raw, SOL_RAW, 1 /* ICMP_FILTER */, ~1));
    SAY(sendto(echo, "\10\0\0\0", 4, 0, AT(to)));
    SAY(sendto(echo, "\3\0\0\0\0\0\0\1ping", 12, 0, AT(to)));
    SAY(sendto(echo, "\10\0\0\0\0\0\0\1ping", 12, 0, AT(to)));
    SAY(take(echo));
    printf("type %d, identifier %d\n", buffer[0], buffer[5]);
    SAY(take(raw));
    printf("from 127.0.0.%d, type %d\n", buffer[15], buffer[20]);
}

/* It drops what has an x at `offset`, and keeps `kept` bytes of the rest. */
static int attach_filter(int number, unsigned offset, unsigned kept)
{
    struct sock_filter program[] = {BPF_STMT(BPF_LD | BPF_B | BPF_ABS, offset),
                                    BPF_JUMP(BPF_JMP | BPF_JEQ, 'x', 0, 1), BPF_STMT(BPF_RET, 0),
                                    BPF_STMT(BPF_RET, kept)};
    const struct sock_fprog whole = {4, program};
    return setsockopt(number, SOL_SOCKET, SO_ATTACH_FILTER, &whole, sizeof whole);
}

static void try_datagrams(void)
{
    struct sockaddr_in to = address_of("127.0.0.1", 5002);
    int receiver = bound(SOCK_DGRAM, "127.0.0.1", 5002), sender = socket(AF_INET, SOCK_DGRAM, 0);
    must(sendto(sender, "ab", 2, MSG_MORE, AT(to)));
    must(write(sender, "c", 1));
    SAY(take(receiver));
    must(connect(sender, AT(to)));
    must(set(sender, SOL_UDP, UDP_CORK, 1));
    must(write(sender, "ab", 2));
    must(write(sender, "cd", 2));
    SAY(is_readable(receiver, 0));
    must(set(sender, SOL_UDP, UDP_CORK, 0));
    SAY(take(receiver));
    must(set(sender, SOL_UDP, UDP_SEGMENT, 10));
    SAY(write(sender, buffer, 4000));
    SAY(write(sender, buffer, 15));
    SAY(take(receiver));
    SAY(take(receiver));
    SAY(attach_filter(receiver, 8, 8 + 3));
    must(write(sender, "x", 1));
    must(write(sender, "abcde", 5));
    SAY(take(receiver));
    must(set(receiver, SOL_SOCKET, SO_LOCK_FILTER, 1));
    SAY(set(receiver, SOL_SOCKET, SO_DETACH_FILTER, 0));
    SAY(set(sender, SOL_IP, IP_TOS, -1) < 0 ? -1 : get(sender, SOL_IP, IP_TOS));
    SAY(setsockopt(sender, SOL_IP, IP_TOS, buffer, 0) < 0 ? -1 : get(sender, SOL_IP, IP_TOS));
    SAY(get(sender, IPPROTO_TCP, TCP_NODELAY));
}

static void try_unix(int type)
{
    struct sockaddr_storage name;
    socklen_t bytes = sizeof name;
    int ends[2], count;
    must(socketpair(AF_UNIX, type | SOCK_NONBLOCK, 0, ends));
    must(set(ends[0], SOL_SOCKET, SO_PASSCRED, 1));
    must(attach_filter(ends[1], 0, 3));
    must(set(ends[1], SOL_SOCKET, SO_PEEK_OFF, 1));
    must(write(ends[0], "xx", 2));
    must(write(ends[0], "abcde", 5));
    must(write(ends[0], "fg", 2));
    SAY(ioctl(ends[1], FIONREAD, &count) == 0 ? count : -1);
    SAY(ioctl(ends[0], TIOCOUTQ, &count) == 0 && count > 0);
    for (long got; (got = recv(ends[1], buffer, 3, MSG_PEEK)) > 0;)
        printf("peeked %.*s\n", (int)got, buffer);
    SAY(read(ends[1], buffer, 2));
    SAY(get(ends[1], SOL_SOCKET, SO_PEEK_OFF));
    SAY(getsockname(ends[0], (struct sockaddr *)&name, &bytes) == 0 ? bytes : 0);
}

static struct tcp_info info_of(int number)
{
    struct tcp_info info = {0};
    must(getsockopt(number, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){sizeof info}));
    return info;
}

static void try_connections(void)
{
    struct sockaddr_in to = address_of("127.0.0.1", 5003), none = {.sin_family = AF_UNSPEC};
    int server = bound(SOCK_STREAM, "0.0.0.0", 5003), client = socket(AF_INET, SOCK_STREAM, 0);
    must(setsockopt(server, SOL_SOCKET, SO_BINDTODEVICE, "lo", 2));
    must(listen(server, 20));
    SAY(set(client, IPPROTO_TCP, TCP_MAXSEG, 10));
    SAY(set(client, IPPROTO_TCP, TCP_MAXSEG, 500));
    SAY(set(client, SOL_IP, IP_TOS, 0xff) < 0 ? -1 : get(client, SOL_IP, IP_TOS));
    must(connect(client, AT(to)));
    must(is_readable(server, -1));
    SAY(info_of(server).tcpi_unacked);
    SAY(info_of(server).tcpi_sacked);
    SAY(get(client, IPPROTO_TCP, TCP_MAXSEG) <= 500);
    int peer = accept(server, NULL, NULL);
    must(write(client, "abc", 3));
    must(is_readable(peer, -1));
    must(set(peer, SOL_SOCKET, SO_RCVLOWAT, 5));
    SAY(is_readable(peer, 0));
    must(send(client, "defgh", 5, MSG_MORE)); /* it leaves later */
    SAY(take(peer));
    SAY(info_of(peer).tcpi_bytes_received);
    must(write(peer, "f", 1));
    SAY(take(client));
    SAY(info_of(client).tcpi_bytes_sent >= 5 && info_of(client).tcpi_rtt > 0);
    SAY(connect(client, AT(none)));
    SAY(take(peer));
    SAY(take(client));
    SAY(connect(client, AT(to)));
    SAY(connect(server, AT(none)));
    SAY(get(server, SOL_SOCKET, SO_ACCEPTCONN));
    SAY(take(client));
    SAY(listen(server, 1));
    SAY(attach_filter(server, 0, 0));
    client = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    SAY(connect(client, AT(to)));
    SAY(is_readable(server, 0));
}

/* Returns the sender, when all has arrived and is acknowledged. */
static int carry(int from, int to, int pieces)
{
    for (int i = 0; i < pieces; i++) {
        must(write(from, buffer, sizeof buffer));
        must(recv(to, buffer, sizeof buffer, MSG_WAITALL));
    }
    while (info_of(from).tcpi_unacked > 0)
        usleep(10000);
    return from;
}

/* After a loss Reno's threshold is half of the window, and CUBIC's is more. */
static void try_congestion(const char *name, uint16_t port)
{
    struct sockaddr_in to = address_of("127.0.0.1", port);
    int server = bound(SOCK_STREAM, "127.0.0.1", port), client = socket(AF_INET, SOCK_STREAM, 0);
    must(listen(server, 1));
    SAY(setsockopt(client, IPPROTO_TCP, TCP_CONGESTION, name, (socklen_t)strlen(name)));
    must(set(client, IPPROTO_TCP, TCP_NODELAY, 1));
    must(set(client, IPPROTO_TCP, TCP_WINDOW_CLAMP, 5000));
    must(connect(client, AT(to)));
    int peer = accept(server, NULL, NULL);
    must(set(peer, IPPROTO_TCP, TCP_QUICKACK, 1));
    unsigned window = info_of(carry(client, peer, 5)).tcpi_snd_cwnd;
    SAY(info_of(peer).tcpi_snd_wnd <= 5000);
    must(attach_filter(peer, 0, 0));
    must(write(client, "a", 1));
    while (info_of(client).tcpi_retransmits == 0)
        usleep(10000);
    must(set(peer, SOL_SOCKET, SO_DETACH_FILTER, 0));
    SAY(take(peer));
    unsigned threshold = info_of(carry(client, peer, 0)).tcpi_snd_ssthresh;
    SAY(threshold > window / 2);
    SAY(info_of(carry(client, peer, 50)).tcpi_snd_cwnd > 1);
}

static long read_figure(const char *path, const char *before)
{
    int file = open(path, O_RDONLY);
    long got = read(file, buffer, sizeof buffer - 1);
    must(got);
    close(file);
    buffer[got] = 0;
    const char *last = NULL;
    for (const char *at = buffer; (at = strstr(at, before)) != NULL; at++)
        last = at;
    return last == NULL ? 0 : strtol(last + strlen(before), NULL, 10);
}

static void try_listed_groups(void)
{
    struct ip_mreq group = {{inet_addr("239.255.77.9")}, {htonl(INADDR_LOOPBACK)}};
    struct ipv6_mreq six = {.ipv6mr_multiaddr.s6_addr = {0xff, 2, [15] = 0x77}, 1};
    int members[2], member6 = socket(AF_INET6, SOCK_DGRAM, 0);
    for (int i = 0; i < 2; i++) {
        members[i] = bound(SOCK_DGRAM, "0.0.0.0", 5900);
        must(setsockopt(members[i], SOL_IP, IP_ADD_MEMBERSHIP, &group, sizeof group));
        SAY(read_figure("/proc/net/igmp", "\t094DFFEF"));
    }
    must(setsockopt(member6, SOL_IPV6, IPV6_ADD_MEMBERSHIP, &six, sizeof six));
    SAY(read_figure("/proc/net/igmp6", "1    lo              ff020000000000000000000000000077"));
    long before = read_figure("/proc/net/snmp", "Udp:");
    must(setsockopt(members[0], SOL_IP, IP_MULTICAST_IF, &group, sizeof group));
    must(send_text(members[0], "1", "239.255.77.9", 5900));
    SAY(take(members[0]) + take(members[1]));
    SAY(read_figure("/proc/net/snmp", "Udp:") - before >= 2);
}

int main(void)
{
    setbuf(stdout, NULL);
    enter_own_network();
    try_groups();
    try_broadcast();
    try_icmp();
    try_datagrams();
    try_unix(SOCK_DGRAM);
    try_unix(SOCK_SEQPACKET);
    try_unix(SOCK_STREAM);
    try_connections();
    try_congestion("reno", 5901);
    try_congestion("cubic", 5902);
    try_listed_groups();
    return 0;
}
