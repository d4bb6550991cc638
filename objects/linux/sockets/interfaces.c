#include "objects/linux/sockets/interfaces.h"

#include <asm-generic/errno.h>
#include <linux/sockios.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/process/task.h"
#include "objects/linux/sockets/address.h"
#include "objects/linux/sockets/calls.h"
#include "objects/network/netns/bridge.h"
#include "objects/network/vlan_link.h"

enum {
    IFF_UP = 1,
    IFF_BROADCAST = 2,
    IFF_LOOPBACK = 8,
    IFF_RUNNING = 64,
    IFF_MULTICAST = 4096,
    IFF_LOWER_UP = 65536
};
enum { ARPHRD_ETHER = 1, ARPHRD_LOOPBACK = 772 };

static struct network_count difference(struct network_count all, struct network_count part)
{
    return (struct network_count){all.packets - part.packets, all.bytes - part.bytes};
}

struct interface interface_of(unsigned netns, unsigned link)
{
    const struct network_counts *counts =
        netns == NETNS_FIRST ? network_counts() : bridge_counts(netns);
    const uint32_t up = IFF_UP | IFF_RUNNING | IFF_LOWER_UP;
    if (link == LINK_LOOP)
        return (struct interface){.name = "lo",
                                  .flags = (netns_loopback_is_up(netns) ? up : 0) | IFF_LOOPBACK,
                                  .is_up = netns_loopback_is_up(netns),
                                  .packet_bytes_max = 65536,
                                  .kind = ARPHRD_LOOPBACK,
                                  .came = counts->within,
                                  .left = counts->within};
    struct interface wire = {.name = "eth0",
                             .flags =
                                 up | IFF_BROADCAST | (netns == NETNS_FIRST ? IFF_MULTICAST : 0),
                             .is_up = true,
                             .packet_bytes_max = 1500,
                             .kind = ARPHRD_ETHER,
                             .came = counts->came,
                             .left = counts->left};
    for (unsigned i = 0; i < sizeof wire.hardware; i++)
        wire.hardware[i] = abi_info()->mac[i];
    if (netns != NETNS_FIRST) { /* locally administered, and made of the IP address */
        const struct endpoint own = bridge_endpoint(netns_host(netns), 0);
        wire.hardware[0] = 0x02;
        wire.hardware[1] = 0x42;
        memcpy(wire.hardware + 2, own.address, sizeof own.address);
    } else if (link == LINK_VLAN) {
        memcpy(wire.name, "eth1", sizeof "eth1");
        wire.flags = up | IFF_BROADCAST;
        wire.came = vlan_link_counts()->came;
        wire.left = vlan_link_counts()->left;
    } else {
        wire.came = difference(wire.came, vlan_link_counts()->came);
        wire.left = difference(wire.left, vlan_link_counts()->left);
    }
    memset(wire.broadcast, 0xff, sizeof wire.broadcast);
    return wire;
}

bool interface_exists(unsigned netns, unsigned link)
{
    if (link == LINK_VLAN)
        return netns == NETNS_FIRST && vlan_link_setting()->id != 0;
    return link == LINK_LOOP ||
           (link == LINK_WIRE && (netns == NETNS_FIRST || netns_host(netns) != 0));
}

bool interfaces_may_change(unsigned netns)
{
    return netns != NETNS_FIRST && credentials_capable(credentials_current(), CAP_NET_ADMIN);
}

int interface_set_flags(unsigned netns, unsigned link, uint32_t flags, uint32_t mask)
{
    const uint32_t ignored = IFF_BROADCAST | IFF_LOOPBACK | IFF_RUNNING | IFF_LOWER_UP;
    const uint32_t changed = (flags ^ interface_of(netns, link).flags) & mask & ~ignored;
    if (!interfaces_may_change(netns) || (changed != 0 && (changed != IFF_UP || link != LINK_LOOP)))
        return -EPERM;
    if (changed != 0)
        netns_set_loopback(netns, (flags & IFF_UP) != 0);
    return 0;
}

unsigned interface_named(unsigned netns, const char *name, size_t bytes)
{
    const char *end = memchr(name, 0, bytes);
    size_t length = end == NULL ? bytes : (size_t)(end - name);
    for (unsigned link = LINK_LOOP; interface_exists(netns, link); link++) {
        const struct interface interface = interface_of(netns, link);
        if (length == strlen(interface.name) && memcmp(name, interface.name, length) == 0)
            return link;
    }
    return 0;
}

uint32_t netmask_of(unsigned prefix_bits)
{
    return __builtin_bswap32((uint32_t)(0xffffffff00000000ull >> prefix_bits));
}

uint32_t broadcast_of(const struct own_address *own)
{
    uint32_t address;
    memcpy(&address, own->address.address, sizeof address);
    return own->link == LINK_LOOP ? 0 : address | ~netmask_of(own->prefix_bits);
}

/* --- By ioctl --------------------------------------------------------------------------------- */

/* struct ifreq */
struct question {
    char name[INTERFACE_NAME_BYTES];
    union {
        struct {
            uint16_t family, port;
            uint32_t address;
        } ip;
        int32_t number;
        int16_t flags;
        uint8_t bytes[24];
    };
};

/* struct ifconf */
struct list {
    int32_t bytes, padding;
    uint64_t at; /* 0: only how many there would be */
};

static int64_t set_address(struct question *reported, unsigned netns, unsigned link,
                           uint32_t request)
{
    struct own_address all[ROUTES_ADDRESSES_MAX];
    const struct own_address *own = all, *end = all + routes_addresses(netns, all);
    while (own < end && own->link != link)
        own++;
    if (own == end)
        return -EADDRNOTAVAIL;
    reported->ip.family = AF_INET;
    memcpy(&reported->ip.address, own->address.address, sizeof reported->ip.address);
    if (request == SIOCGIFNETMASK || request == SIOCGIFBRDADDR)
        reported->ip.address =
            request == SIOCGIFNETMASK ? netmask_of(own->prefix_bits) : broadcast_of(own);
    return 0;
}

static int64_t answer(uint32_t request, unsigned netns, unsigned link, struct question *reported)
{
    const struct interface interface = interface_of(netns, link);
    memcpy(reported->name, interface.name, sizeof reported->name);
    memset(reported->bytes, 0, sizeof reported->bytes);
    switch (request) {
    case SIOCGIFNAME:
    case SIOCGIFINDEX:
        reported->number = (int32_t)link;
        return 0;
    case SIOCGIFFLAGS:
        reported->flags = (int16_t)interface.flags;
        return 0;
    case SIOCGIFADDR:
    case SIOCGIFDSTADDR:
    case SIOCGIFBRDADDR:
    case SIOCGIFNETMASK:
        return set_address(reported, netns, link, request);
    case SIOCGIFMTU:
        reported->number = (int32_t)interface.packet_bytes_max;
        return 0;
    case SIOCGIFTXQLEN:
        reported->number = INTERFACE_QUEUE_PACKETS;
        return 0;
    case SIOCGIFHWADDR:
        reported->ip.family = interface.kind;
        memcpy(reported->bytes + sizeof reported->ip.family, interface.hardware,
               sizeof interface.hardware);
        return 0;
    case SIOCGIFMETRIC:
    case SIOCGIFMAP:
        return 0;
    case SIOCETHTOOL:
        return -EOPNOTSUPP;
    default:
        return -EPERM; /* all others would change something */
    }
}

static int64_t report_list(unsigned netns, uint64_t argument)
{
    struct list list;
    if (!program_take(&list, argument, sizeof list))
        return -EFAULT;
    int32_t fit = list.at == 0 ? 0 : list.bytes / (int32_t)sizeof(struct question), reported = 0;
    for (unsigned link = LINK_LOOP;
         interface_exists(netns, link) && (list.at == 0 || reported < fit); link++) {
        struct question question;
        if (answer(SIOCGIFADDR, netns, link, &question) != 0)
            continue;
        if (list.at != 0 && !program_give(list.at + (uint64_t)reported * sizeof question, &question,
                                          sizeof question))
            return -EFAULT;
        reported++;
    }
    list.bytes = reported * (int32_t)sizeof(struct question);
    return program_give(argument, &list, sizeof list) ? 0 : -EFAULT;
}

int64_t interfaces_control(unsigned netns, uint64_t whole_request, uint64_t argument)
{
    uint32_t request = (uint32_t)whole_request;
    struct question given;
    if (request == SIOCGIFCONF)
        return report_list(netns, argument);
    if (request == SIOCADDRT || request == SIOCDELRT)
        return -EPERM;
    if ((request < SIOCGIFNAME || request > SIOCETHTOOL) && request != SIOCGIFMAP)
        return -ENOTTY;
    if (!program_take(&given, argument, sizeof given))
        return -EFAULT;
    unsigned link = request == SIOCGIFNAME ? (unsigned)given.number
                                           : interface_named(netns, given.name, sizeof given.name);
    if (!interface_exists(netns, link))
        return -ENODEV;
    if (request == SIOCSIFFLAGS)
        return interface_set_flags(netns, link, (uint16_t)given.flags, UINT16_MAX);
    int64_t error = answer(request, netns, link, &given);
    if (error != 0)
        return error;
    return program_give(argument, &given, sizeof given) ? 0 : -EFAULT;
}
