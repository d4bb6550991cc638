/* /proc/net: sockets, interfaces and routes. */
#include <linux/if_addr.h>
#include <linux/net.h>
#include <linux/stat.h>
#include <string.h>

#include "objects/linux/files/file.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/lib/text.h"
#include "objects/linux/procfs/limits.h"
#include "objects/linux/procfs/proc.h"
#include "objects/linux/sockets/interfaces.h"
#include "objects/linux/sockets/ip.h"
#include "objects/linux/sockets/net_namespace.h"
#include "objects/network/datagram/datagram.h"
#include "objects/network/groups.h"

unsigned proc_netns(const struct inode *inode)
{
    const struct process *process = proc_process(inode);
    return process == NULL || process->ended ? NETNS_ABSENT : net_namespace_of(process);
}

static unsigned long inode_of(const struct socket *socket)
{
    const struct inode *inode = socket->file == NULL ? NULL : file_inode(socket->file);
    return inode == NULL ? 0 : inode->ino;
}

static void add_unix(struct text *text, const struct socket *socket)
{
    struct address name, peer;
    (void)kind_of(socket)->name(socket, false, &name);
    bool connected = kind_of(socket)->name(socket, true, &peer) == 0;
    text_add(text, "0000000000000000: %08X 00000000 %08X %04X %02X %5lu",
             socket->file == NULL ? 2 : 2 + connected, socket->listens ? 0x10000 : 0, socket->type,
             socket->file == NULL ? SS_CONNECTING
             : connected          ? SS_CONNECTED
                                  : SS_UNCONNECTED,
             inode_of(socket));
    char path[sizeof name.data] = {0};
    for (uint32_t i = 2; i < name.bytes && (name.data[i] != 0 || name.data[2] == 0); i++)
        path[i - 2] = (char)(name.data[i] == 0 ? '@' : name.data[i]);
    text_add(text, "%s%s\n", name.bytes > 2 ? " " : "", path);
}

/* *next counts the sockets already listed, here and in fill_ip. */
static int64_t fill_unix(struct text *text, const struct inode *inode, uint64_t *next)
{
    const unsigned netns = proc_netns(inode);
    if (*next == 0)
        text_add(text, "Num       RefCount Protocol Flags    Type St Inode Path\n");
    uint64_t line = 0, first = *next;
    for (const struct socket *socket = sockets_next(NULL); socket != NULL;
         socket = sockets_next(socket)) {
        if (socket->netns != netns || socket->family != AF_UNIX || line++ < first)
            continue;
        add_unix(text, socket);
        if (++*next == first + PROC_PART_LINES)
            return 1;
    }
    return 0;
}

/* In words of the processor's order, as Linux prints them. `address` NULL: any. */
static void add_end(struct text *text, int family, const struct address *address)
{
    static const struct address any;
    bool six = family == AF_INET6;
    const uint8_t *data = (address == NULL || address->bytes == 0 ? &any : address)->data;
    const uint8_t *at = data + (six ? 8 : 4);
    for (unsigned i = 0; i < (six ? 16u : 4u); i += 4)
        text_add(text, "%02X%02X%02X%02X", at[i + 3], at[i + 2], at[i + 1], at[i]);
    text_add(text, ":%02X%02X ", data[2], data[3]);
}

static size_t receive_queue_of(const struct socket *socket)
{
    if (socket->kind == KIND_UDP)
        return dgram_queued_bytes(ip_of(socket)->dgram_socket);
    return socket->listens ? ip_in_flight(socket) : kind_of(socket)->unread(socket);
}

static void add_ip(struct text *text, const struct socket *socket, unsigned line)
{
    struct address local, remote;
    (void)kind_of(socket)->name(socket, false, &local);
    bool connected = kind_of(socket)->name(socket, true, &remote) == 0;
    text_add(text, "%4u: ", line);
    add_end(text, socket->family, &local);
    add_end(text, socket->family, connected ? &remote : NULL);
    text_add(text, "%02X %08X:%08X 00:00000000 00000000 %5u        0 %lu %s\n",
             socket->kind == KIND_TCP ? kind_of(socket)->phase(socket)
             : connected              ? TCP_ESTABLISHED
                                      : TCP_CLOSE,
             (unsigned)(socket->listens ? 0 : ip_in_flight(socket)),
             (unsigned)receive_queue_of(socket), socket->user, inode_of(socket),
             socket->kind == KIND_TCP ? "1 0000000000000000 100 0 0 10 0" : "2 0000000000000000 0");
}

/* Those without a port are not there yet, nor are those of TCP that neither listen nor connect. */
static bool is_told(const struct socket *socket)
{
    if (socket->kind == KIND_TCP)
        return kind_of(socket)->phase(socket) != TCP_CLOSE;
    return socket->type == SOCK_RAW || (socket->protocol == IPPROTO_UDP && ip_has_port(socket));
}

#define TCP_HEAD_BYTES 149 /* as Linux pads its lines there */

static void add_ip_head(struct text *text, int family, int type)
{
    text_add(text,
             "  sl  local_address%s st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode",
             family == AF_INET ? " rem_address  "
                               : "                         remote_address                       ");
    if (family == AF_INET && type == SOCK_STREAM)
        text_fill(text, 0, TCP_HEAD_BYTES);
    text_add(text, "%s\n", type == SOCK_STREAM ? "" : " ref pointer drops");
}

static int64_t fill_ip(struct text *text, const struct inode *inode, int family, int type,
                       uint64_t *next)
{
    const unsigned netns = proc_netns(inode);
    if (*next == 0)
        add_ip_head(text, family, type);
    uint64_t line = 0, first = *next;
    for (const struct socket *socket = sockets_next(NULL); socket != NULL;
         socket = sockets_next(socket)) {
        if (socket->netns != netns || socket->family != family || socket->type != type ||
            !is_told(socket) || line++ < first)
            continue;
        add_ip(text, socket, (unsigned)*next);
        if (++*next == first + PROC_PART_LINES)
            return 1;
    }
    return 0;
}

static int64_t fill_tcp(struct text *text, const struct inode *inode, uint64_t *next)
{
    return fill_ip(text, inode, AF_INET, SOCK_STREAM, next);
}

static int64_t fill_tcp6(struct text *text, const struct inode *inode, uint64_t *next)
{
    return fill_ip(text, inode, AF_INET6, SOCK_STREAM, next);
}

static int64_t fill_udp(struct text *text, const struct inode *inode, uint64_t *next)
{
    return fill_ip(text, inode, AF_INET, SOCK_DGRAM, next);
}

static int64_t fill_udp6(struct text *text, const struct inode *inode, uint64_t *next)
{
    return fill_ip(text, inode, AF_INET6, SOCK_DGRAM, next);
}

static int64_t fill_interfaces(struct text *text, const struct inode *inode)
{
    const unsigned netns = proc_netns(inode);
    text_add(text, "Inter-|   Receive                                                |  Transmit\n"
                   " face |bytes    packets errs drop fifo frame compressed multicast|bytes    "
                   "packets errs drop fifo colls carrier compressed\n");
    for (unsigned link = LINK_LOOP; interface_exists(netns, link); link++) {
        const struct interface reported = interface_of(netns, link);
        text_add(text,
                 "%6s: %7lu %7lu    0    0    0     0          0         0 %8lu %7lu    0    0    0"
                 "     0       0          0\n",
                 reported.name, reported.came.bytes, reported.came.packets, reported.left.bytes,
                 reported.left.packets);
    }
    return 0;
}

static int64_t fill_raw(struct text *text, const struct inode *inode, uint64_t *next)
{
    return fill_ip(text, inode, AF_INET, SOCK_RAW, next);
}

static int64_t fill_raw6(struct text *text, const struct inode *inode, uint64_t *next)
{
    return fill_ip(text, inode, AF_INET6, SOCK_RAW, next);
}

static void add_address6(struct text *text, const struct endpoint *endpoint)
{
    for (unsigned i = 0; i < sizeof endpoint->address6; i++)
        text_add(text, "%02x", endpoint->address6[i]);
    text_add(text, " ");
}

static uint32_t word_of(const struct endpoint *endpoint)
{
    uint32_t word;
    memcpy(&word, endpoint->address, sizeof word);
    return word;
}

enum { IPV6_ADDR_LOOPBACK = 0x10, IPV6_ADDR_LINKLOCAL = 0x20 }; /* of addresses */
enum { RTF_UP = 1, RTF_GATEWAY = 2 };

static int64_t fill_addresses6(struct text *text, const struct inode *inode)
{
    struct own_address all[ROUTES_ADDRESSES_MAX];
    const unsigned netns = proc_netns(inode);
    for (unsigned i = 0, count = routes_addresses(netns, all); i < count; i++) {
        const struct own_address *own = &all[i];
        const struct interface interface = interface_of(netns, own->link);
        if (own->address.version != ENDPOINT_IP6)
            continue;
        add_address6(text, &own->address);
        text_add(text, "%02x %02x %02x %02x %8s\n", own->link, own->prefix_bits,
                 own->link == LINK_LOOP               ? IPV6_ADDR_LOOPBACK
                 : endpoint_is_of_link(&own->address) ? IPV6_ADDR_LINKLOCAL
                                                      : 0,
                 !own->is_advertised     ? IFA_F_PERMANENT
                 : own->preferred_s == 0 ? IFA_F_DEPRECATED
                                         : 0,
                 interface.name);
    }
    return 0;
}

static void add_routes(struct text *text, unsigned netns, enum endpoint_version version)
{
    struct route all[ROUTES_MAX];
    for (unsigned i = 0, count = routes_list(netns, all); i < count; i++) {
        const struct route *route = &all[i];
        const struct interface interface = interface_of(netns, route->link);
        bool is_near = endpoint_is_any(&route->gateway);
        unsigned flags = RTF_UP | (is_near ? 0 : RTF_GATEWAY);
        if (route->target.version != version)
            continue;
        if (version == ENDPOINT_IP4) {
            text_add(text, "%s\t%08X\t%08X\t%04X\t0\t0\t0\t%08X\t0\t0\t0\n", interface.name,
                     word_of(&route->target), word_of(&route->gateway), flags,
                     netmask_of(route->prefix_bits));
            continue;
        }
        add_address6(text, &route->target);
        text_add(text, "%02x %032x 00 ", route->prefix_bits, 0);
        add_address6(text, &route->gateway);
        text_add(text, "%08x 00000001 00000000 %08x %8s\n", is_near ? METRIC_NEAR : METRIC_ROUTER,
                 flags, interface.name);
    }
}

static int64_t fill_routes(struct text *text, const struct inode *inode)
{
    const unsigned netns = proc_netns(inode);
    text_add(
        text,
        "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT\n");
    add_routes(text, netns, ENDPOINT_IP4);
    return 0;
}

static int64_t fill_routes6(struct text *text, const struct inode *inode)
{
    const unsigned netns = proc_netns(inode);
    add_routes(text, netns, ENDPOINT_IP6);
    return 0;
}

/* The node sends the reports, so no timer runs here. */
static int64_t fill_groups(struct text *text, const struct inode *inode)
{
    const unsigned netns = proc_netns(inode);
    text_add(text, "Idx\tDevice    : Count Querier\tGroup    Users Timer\tReporter\n");
    for (unsigned link = LINK_LOOP; netns == NETNS_FIRST && link <= LINK_WIRE; link++) {
        const struct interface interface = interface_of(netns, link);
        struct endpoint counted = {.version = ENDPOINT_IP4}, group = counted;
        unsigned count = 0, members;
        while (groups_next(link, &counted) > 0)
            count++;
        const size_t line = text->bytes;
        text_add(text, "%u\t%s", link, interface.name);
        text_fill(text, line, strlen("1\tDevice    "));
        text_add(text, ": %5u      V2\n", count);
        while ((members = groups_next(link, &group)) > 0)
            text_add(text, "\t\t\t\t%08X %5u 0:00000000\t\t0\n", word_of(&group), members);
    }
    return 0;
}

static int64_t fill_groups6(struct text *text, const struct inode *inode)
{
    enum { MAF_LOADED = 4 };
    const unsigned netns = proc_netns(inode);
    for (unsigned link = LINK_LOOP, members; netns == NETNS_FIRST && link <= LINK_WIRE; link++) {
        const struct interface interface = interface_of(netns, link);
        struct endpoint group = {.version = ENDPOINT_IP6};
        while ((members = groups_next(link, &group)) > 0) {
            const size_t line = text->bytes;
            text_add(text, "%u    %s", link, interface.name);
            text_fill(text, line, strlen("1    ") + sizeof interface.name);
            add_address6(text, &group);
            text_add(text, "%5u %08X 0\n", members, MAF_LOADED);
        }
    }
    return 0;
}

const struct proc_file proc_network_files[] = {
    {"dev", S_IFREG | 0444, .fill = fill_interfaces},
    {"tcp", S_IFREG | 0444, .fill_part = fill_tcp},
    {"tcp6", S_IFREG | 0444, .fill_part = fill_tcp6},
    {"udp", S_IFREG | 0444, .fill_part = fill_udp},
    {"udp6", S_IFREG | 0444, .fill_part = fill_udp6},
    {"unix", S_IFREG | 0444, .fill_part = fill_unix},
    {"raw", S_IFREG | 0444, .fill_part = fill_raw},
    {"raw6", S_IFREG | 0444, .fill_part = fill_raw6},
    {"if_inet6", S_IFREG | 0444, .fill = fill_addresses6},
    {"route", S_IFREG | 0444, .fill = fill_routes},
    {"ipv6_route", S_IFREG | 0444, .fill = fill_routes6},
    {"arp", S_IFREG | 0444, .fill = proc_fill_arp},
    {"netstat", S_IFREG | 0444, .fill = proc_fill_netstat},
    {"snmp", S_IFREG | 0444, .fill = proc_fill_snmp},
    {"softnet_stat", S_IFREG | 0444, .fill = proc_fill_softnet},
    {"sockstat", S_IFREG | 0444, .fill = proc_fill_sockstat},
    {"sockstat6", S_IFREG | 0444, .fill = proc_fill_sockstat},
    {"igmp", S_IFREG | 0444, .fill = fill_groups},
    {"igmp6", S_IFREG | 0444, .fill = fill_groups6}};

void proc_list_network(struct inode *dir)
{
    proc_add_files(dir, PROC_NETWORK, 0, sizeof proc_network_files / sizeof *proc_network_files,
                   dir->owner, 0);
}
