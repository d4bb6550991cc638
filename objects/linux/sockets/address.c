#include "objects/linux/sockets/address.h"

#include <asm-generic/errno.h>
#include <string.h>

#include "objects/linux/memory/program_memory.h"
#include "objects/network/ipv6/routes.h"

struct ip_address {
    uint16_t family;
    uint8_t port[2], address[4], zeros[8];
};

struct ip6_address {
    uint16_t family;
    uint8_t port[2], flow[4], address[16];
    uint32_t scope;
};

static const uint8_t any[16], loopback6[16] = {[15] = 1};
static const uint8_t mapped[12] = {[10] = 0xff, [11] = 0xff}; /* before an address of IPv4 */

int64_t address_take(struct address *address, uint64_t user_at, uint32_t bytes)
{
    if (bytes > ADDRESS_BYTES_MAX)
        return -EINVAL;
    *address = (struct address){.bytes = bytes};
    return program_take(address->data, user_at, bytes) ? 0 : -EFAULT;
}

int64_t address_give(const struct address *address, uint64_t user_at, uint32_t room)
{
    if ((int32_t)room < 0)
        return -EINVAL;
    uint32_t bytes = room < address->bytes ? room : address->bytes;
    return program_give(user_at, address->data, bytes) ? 0 : -EFAULT;
}

int64_t address_copy_out(const struct address *address, uint64_t user_at, uint64_t room_at)
{
    uint32_t room;
    if (!program_take(&room, room_at, sizeof room))
        return -EFAULT;
    int64_t error = address_give(address, user_at, room);
    if (error != 0)
        return error;
    return program_give(room_at, &address->bytes, sizeof address->bytes) ? 0 : -EFAULT;
}

int64_t address_endpoint(const struct address *address, int family, struct endpoint *endpoint)
{
    const struct ip_address *four = (const void *)address->data;
    const struct ip6_address *six = (const void *)address->data;
    if (address->bytes < sizeof(uint16_t))
        return -EINVAL;
    *endpoint = (struct endpoint){.port = (uint16_t)(four->port[0] << 8 | four->port[1])};
    if (family == AF_INET) {
        if (address->bytes < sizeof *four)
            return -EINVAL;
        memcpy(endpoint->address, four->address, sizeof four->address);
        return address->family == AF_INET ? 0 : -EAFNOSUPPORT;
    }
    if (address->bytes < sizeof *six - sizeof six->scope)
        return -EINVAL;
    if (address->family != AF_INET6)
        return -EAFNOSUPPORT;
    if (memcmp(six->address, mapped, sizeof mapped) == 0) {
        memcpy(endpoint->address, six->address + sizeof mapped, sizeof endpoint->address);
        return 0;
    }
    endpoint->version = ENDPOINT_IP6;
    memcpy(endpoint->address6, six->address, sizeof six->address);
    bool names_link = address->bytes >= sizeof *six && six->scope != 0;
    return endpoint_is_of_link(endpoint) && names_link && six->scope != LINK_WIRE ? -ENETUNREACH
                                                                                  : 0;
}

void address_of_endpoint(const struct endpoint *endpoint, int family, struct address *address)
{
    const uint8_t port[2] = {(uint8_t)(endpoint->port >> 8), (uint8_t)endpoint->port};
    *address = (struct address){.family = (uint16_t)family};
    if (family == AF_INET) {
        struct ip_address *four = (void *)address->data;
        address->bytes = sizeof *four;
        memcpy(four->port, port, sizeof port);
        memcpy(four->address, endpoint->address, sizeof four->address);
        return;
    }
    struct ip6_address *six = (void *)address->data;
    address->bytes = sizeof *six;
    memcpy(six->port, port, sizeof port);
    if (endpoint->version == ENDPOINT_IP4) {
        memcpy(six->address, mapped, sizeof mapped);
        memcpy(six->address + sizeof mapped, endpoint->address, sizeof endpoint->address);
    } else {
        memcpy(six->address, endpoint->address6, sizeof six->address);
        six->scope = endpoint_is_of_link(endpoint) ? LINK_WIRE : 0;
    }
}

size_t endpoint_bytes(const struct endpoint *endpoint)
{
    return endpoint->version == ENDPOINT_IP4 ? sizeof endpoint->address : sizeof endpoint->address6;
}

bool endpoint_is_any(const struct endpoint *endpoint)
{
    return memcmp(endpoint->address6, any, endpoint_bytes(endpoint)) == 0;
}

bool endpoint_is_loopback(const struct endpoint *endpoint)
{
    return endpoint->version == ENDPOINT_IP4
               ? endpoint->address[0] == 127
               : memcmp(endpoint->address6, loopback6, sizeof loopback6) == 0;
}

bool endpoint_is_group(const struct endpoint *endpoint)
{
    return endpoint->version == ENDPOINT_IP4 ? endpoint->address[0] >> 4 == 14
                                             : endpoint->address6[0] == 0xff;
}

bool endpoint_is_of_link(const struct endpoint *endpoint)
{
    const uint8_t *at = endpoint->address6;
    return endpoint->version == ENDPOINT_IP6 &&
           ((at[0] == 0xfe && at[1] >> 6 == 2) || (at[0] == 0xff && (at[1] & 15) == 2));
}
