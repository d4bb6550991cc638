/* The options by which sockets join multicast groups and choose an interface (ip(7), ipv6(7)). */
#include <asm-generic/errno.h>
#include <string.h>

#include "objects/core/limits.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/process/shortage.h"
#include "objects/linux/sockets/udp.h"
#include "objects/network/groups.h"

#define NO_SUCH_LINK UINT32_MAX
#define EITHER_LEVEL UINT8_MAX

enum request_form { IP_MREQN, IP_MREQ_SOURCE, IPV6_MREQ, GROUP_REQ, GROUP_SOURCE_REQ };

union request {
    struct ip_mreqn four;
    struct ip_mreq_source four_with_source;
    struct ipv6_mreq six;
    struct group_source_req either; /* it begins as struct group_req */
};

static const uint16_t form_bytes_min[] = {[IP_MREQN] = sizeof(struct ip_mreq),
                                          [IP_MREQ_SOURCE] = sizeof(struct ip_mreq_source),
                                          [IPV6_MREQ] = sizeof(struct ipv6_mreq),
                                          [GROUP_REQ] = sizeof(struct group_req),
                                          [GROUP_SOURCE_REQ] = sizeof(struct group_source_req)};

static const struct group_option {
    uint8_t level, number, form, change;
} group_options[] = {
    {IPPROTO_IP, IP_ADD_MEMBERSHIP, IP_MREQN, GROUP_JOIN},
    {IPPROTO_IP, IP_DROP_MEMBERSHIP, IP_MREQN, GROUP_LEAVE},
    {IPPROTO_IP, IP_ADD_SOURCE_MEMBERSHIP, IP_MREQ_SOURCE, GROUP_JOIN_SOURCE},
    {IPPROTO_IP, IP_DROP_SOURCE_MEMBERSHIP, IP_MREQ_SOURCE, GROUP_LEAVE_SOURCE},
    {IPPROTO_IP, IP_BLOCK_SOURCE, IP_MREQ_SOURCE, GROUP_BLOCK_SOURCE},
    {IPPROTO_IP, IP_UNBLOCK_SOURCE, IP_MREQ_SOURCE, GROUP_UNBLOCK_SOURCE},
    {IPPROTO_IPV6, IPV6_ADD_MEMBERSHIP, IPV6_MREQ, GROUP_JOIN},
    {IPPROTO_IPV6, IPV6_DROP_MEMBERSHIP, IPV6_MREQ, GROUP_LEAVE},
    {EITHER_LEVEL, MCAST_JOIN_GROUP, GROUP_REQ, GROUP_JOIN},
    {EITHER_LEVEL, MCAST_LEAVE_GROUP, GROUP_REQ, GROUP_LEAVE},
    {EITHER_LEVEL, MCAST_JOIN_SOURCE_GROUP, GROUP_SOURCE_REQ, GROUP_JOIN_SOURCE},
    {EITHER_LEVEL, MCAST_LEAVE_SOURCE_GROUP, GROUP_SOURCE_REQ, GROUP_LEAVE_SOURCE},
    {EITHER_LEVEL, MCAST_BLOCK_SOURCE, GROUP_SOURCE_REQ, GROUP_BLOCK_SOURCE},
    {EITHER_LEVEL, MCAST_UNBLOCK_SOURCE, GROUP_SOURCE_REQ, GROUP_UNBLOCK_SOURCE},
};

static struct endpoint endpoint_from(bool six, const void *address)
{
    struct endpoint endpoint = {.version = six ? ENDPOINT_IP6 : ENDPOINT_IP4};
    memcpy(endpoint.address6, address, endpoint_bytes(&endpoint));
    return endpoint;
}

static struct endpoint endpoint_in(bool six, const void *socket_address)
{
    size_t offset =
        six ? offsetof(struct sockaddr_in6, sin6_addr) : offsetof(struct sockaddr_in, sin_addr);
    return endpoint_from(six, (const uint8_t *)socket_address + offset);
}

/* The index counts before the address. 0: neither names one. */
static unsigned link_named(int index, uint32_t address)
{
    const struct endpoint own = endpoint_from(false, &address);
    if (index != 0 || address == 0)
        return (unsigned)index;
    return routes_is_own(NETNS_FIRST, &own) ? routes_link_of(&own) : NO_SUCH_LINK;
}

static struct group_request decode(const struct group_option *option, bool six,
                                   const union request *given, uint32_t bytes)
{
    struct group_request request = {.change = option->change, .group = endpoint_from(six, given)};
    if (option->form == IP_MREQN) {
        request.link = link_named(bytes < sizeof given->four ? 0 : given->four.imr_ifindex,
                                  given->four.imr_address.s_addr);
    } else if (option->form == IP_MREQ_SOURCE) {
        request.link = link_named(0, given->four_with_source.imr_interface);
        request.source = endpoint_from(false, &given->four_with_source.imr_sourceaddr);
    } else if (option->form == IPV6_MREQ) {
        request.link = (unsigned)given->six.ipv6mr_ifindex;
    } else {
        request.link = given->either.gsr_interface;
        request.group = endpoint_in(six, &given->either.gsr_group);
        request.source = endpoint_in(six, &given->either.gsr_source);
    }
    return request;
}

static uint64_t weigh_memberships(const struct socket *socket)
{
    return socket->kind == KIND_UDP ? groups_use_of(ip_of(socket)->dgram_socket).memberships : 0;
}

static uint64_t count_memberships(uint32_t user)
{
    return sockets_sum(user, weigh_memberships);
}

static uint64_t weigh_groups(const struct socket *socket)
{
    return socket->kind == KIND_UDP ? groups_use_of(ip_of(socket)->dgram_socket).groups : 0;
}

static uint64_t count_groups(uint32_t user)
{
    return sockets_sum(user, weigh_groups);
}

bool groups_admit_join(bool is_new_on_wire)
{
    const struct groups_use use = groups_use_of(NULL);
    if (is_new_on_wire && !shortage_admits(SHORTAGE_MULTICAST_GROUPS, use.groups, 1,
                                           FRAME_FILTER_GROUPS_MAX, count_groups))
        return false;
    return shortage_admits(SHORTAGE_MEMBERSHIPS, use.memberships, 1, GROUPS_MEMBERSHIPS_MAX,
                           count_memberships);
}

static int64_t change_membership(const struct socket *socket, const struct group_option *option,
                                 bool six, uint64_t at, uint32_t bytes)
{
    union request given = {.either = {0}};
    if (socket->kind != KIND_UDP)
        return -EPROTO;
    if (bytes < form_bytes_min[option->form])
        return -EINVAL;
    if (!program_take(&given, at, bytes < sizeof given ? bytes : sizeof given))
        return -EFAULT;
    if (option->level == EITHER_LEVEL &&
        given.either.gsr_group.ss_family != (six ? AF_INET6 : AF_INET))
        return six || option->form == GROUP_SOURCE_REQ ? -EADDRNOTAVAIL : -EINVAL;
    const struct group_request request = decode(option, six, &given, bytes);
    if (!endpoint_is_group(&request.group) && (six || request.change != GROUP_LEAVE))
        return -EINVAL;
    if ((request.link > LINK_WIRE || socket->netns != NETNS_FIRST) && request.change != GROUP_LEAVE)
        return -ENODEV;
    enum network_status status = groups_change(ip_of(socket)->dgram_socket, &request);
    return status == NETWORK_NO_HOST ? -EADDRNOTAVAIL : error_of(status);
}

/* From a struct in_addr, ip_mreq or ip_mreqn. */
static int64_t choose_interface(struct socket *socket, uint64_t at, uint32_t bytes)
{
    struct ip_mreqn given = {0};
    if (socket->kind != KIND_UDP || bytes < sizeof given.imr_address)
        return -EINVAL;
    size_t whole = bytes < sizeof given ? sizeof(struct ip_mreq) : sizeof given;
    if (bytes < whole ? !program_take(&given.imr_address, at, sizeof given.imr_address)
                      : !program_take(&given, at, whole))
        return -EFAULT;
    unsigned link = link_named(given.imr_ifindex, given.imr_address.s_addr);
    if (link > LINK_WIRE || (link != 0 && socket->netns != NETNS_FIRST))
        return -EADDRNOTAVAIL;
    if (link != 0 && ip_device(socket) != 0 && link != ip_device(socket))
        return -EINVAL;
    struct udp_annex *annex = udp_annex(socket);
    if (annex == NULL)
        return -ENOMEM;
    annex->multicast_link = (uint8_t)link;
    option_store(socket, IPPROTO_IP, IP_MULTICAST_IF, (int)given.imr_address.s_addr);
    return 0;
}

int64_t multicast_set(struct socket *socket, int level, int option, uint64_t user_at,
                      uint32_t bytes)
{
    if (level == IPPROTO_IP && option == IP_MULTICAST_IF)
        return choose_interface(socket, user_at, bytes);
    for (unsigned i = 0; i < sizeof group_options / sizeof *group_options; i++) {
        const struct group_option *known = &group_options[i];
        if (known->number == option && (known->level == level || known->level == EITHER_LEVEL))
            return change_membership(socket, known, level == IPPROTO_IPV6, user_at, bytes);
    }
    return -ENOPROTOOPT;
}
