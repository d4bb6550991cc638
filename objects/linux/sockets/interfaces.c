#include "objects/linux/sockets/interfaces.h"

#include <asm-generic/errno.h>
#include <linux/sockios.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/sockets/address.h"
#include "objects/linux/sockets/calls.h"

enum {
    IFF_UP = 1,
    IFF_BROADCAST = 2,
    IFF_LOOPBACK = 8,
    IFF_RUNNING = 64,
    IFF_MULTICAST = 4096,
    IFF_LOWER_UP = 65536
};
enum { ARPHRD_ETHER = 1, ARPHRD_LOOPBACK = 772 };

struct interface interface_of(unsigned link)
{
    const struct network_counts *counts = network_counts();
    if (link == LINK_LOOP)
        return (struct interface){.name = "lo",
                                  .flags = IFF_UP | IFF_RUNNING | IFF_LOWER_UP | IFF_LOOPBACK,
                                  .packet_bytes_max = 65536,
                                  .kind = ARPHRD_LOOPBACK,
                                  .came = counts->within,
                                  .left = counts->within};
    struct interface wire = {.name = "eth0",
                             .flags = IFF_UP | IFF_RUNNING | IFF_LOWER_UP | IFF_BROADCAST |
                                      IFF_MULTICAST,
                             .packet_bytes_max = 1500,
                             .kind = ARPHRD_ETHER,
                             .came = counts->came,
                             .left = counts->left};
    for (unsigned i = 0; i < sizeof wire.hardware; i++)
        wire.hardware[i] = abi_info()->mac[i];
    memset(wire.broadcast, 0xff, sizeof wire.broadcast);
    return wire;
}

unsigned interface_named(const char *name, size_t bytes)
{
    const char *end = memchr(name, 0, bytes);
    size_t length = end == NULL ? bytes : (size_t)(end - name);
    for (unsigned link = LINK_LOOP; link <= LINK_WIRE; link++) {
        const struct interface interface = interface_of(link);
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

static void set_address(struct question *told, unsigned link, uint32_t request)
{
    struct own_address all[ROUTES_ADDRESSES_MAX];
    (void)routes_addresses(all);
    const struct own_address *own = &all[link - LINK_LOOP];
    told->ip.family = AF_INET;
    memcpy(&told->ip.address, own->address.address, sizeof told->ip.address);
    if (request == SIOCGIFNETMASK || request == SIOCGIFBRDADDR)
        told->ip.address =
            request == SIOCGIFNETMASK ? netmask_of(own->prefix_bits) : broadcast_of(own);
}

static int64_t answer(uint32_t request, unsigned link, struct question *told)
{
    const struct interface interface = interface_of(link);
    memcpy(told->name, interface.name, sizeof told->name);
    memset(told->bytes, 0, sizeof told->bytes);
    switch (request) {
    case SIOCGIFNAME:
    case SIOCGIFINDEX:
        told->number = (int32_t)link;
        return 0;
    case SIOCGIFFLAGS:
        told->flags = (int16_t)interface.flags;
        return 0;
    case SIOCGIFADDR:
    case SIOCGIFDSTADDR:
    case SIOCGIFBRDADDR:
    case SIOCGIFNETMASK:
        set_address(told, link, request);
        return 0;
    case SIOCGIFMTU:
        told->number = (int32_t)interface.packet_bytes_max;
        return 0;
    case SIOCGIFTXQLEN:
        told->number = INTERFACE_QUEUE_PACKETS;
        return 0;
    case SIOCGIFHWADDR:
        told->ip.family = interface.kind;
        memcpy(told->bytes + sizeof told->ip.family, interface.hardware, sizeof interface.hardware);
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

static int64_t tell_list(uint64_t argument)
{
    struct list list;
    if (!program_take(&list, argument, sizeof list))
        return -EFAULT;
    int32_t fit = list.at == 0 ? 0 : list.bytes / (int32_t)sizeof(struct question), told = 0;
    for (; told < fit && told < LINK_WIRE; told++) {
        struct question question;
        (void)answer(SIOCGIFADDR, LINK_LOOP + (unsigned)told, &question);
        if (!program_give(list.at + (uint64_t)told * sizeof question, &question, sizeof question))
            return -EFAULT;
    }
    list.bytes = (list.at == 0 ? LINK_WIRE : told) * (int32_t)sizeof(struct question);
    return program_give(argument, &list, sizeof list) ? 0 : -EFAULT;
}

int64_t interfaces_control(uint64_t whole_request, uint64_t argument)
{
    uint32_t request = (uint32_t)whole_request;
    struct question told;
    if (request == SIOCGIFCONF)
        return tell_list(argument);
    if (request == SIOCADDRT || request == SIOCDELRT)
        return -EPERM;
    if ((request < SIOCGIFNAME || request > SIOCETHTOOL) && request != SIOCGIFMAP)
        return -ENOTTY;
    if (!program_take(&told, argument, sizeof told))
        return -EFAULT;
    unsigned link = request == SIOCGIFNAME ? (unsigned)told.number
                                           : interface_named(told.name, sizeof told.name);
    int64_t error = link != LINK_LOOP && link != LINK_WIRE ? -ENODEV : answer(request, link, &told);
    if (error != 0)
        return error;
    return program_give(argument, &told, sizeof told) ? 0 : -EFAULT;
}
