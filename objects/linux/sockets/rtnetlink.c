/* rtnetlink(7): links, addresses, routes and neighbours. */
#include <asm-generic/errno.h>
#include <linux/rtnetlink.h>
#include <string.h>

#include "objects/linux/sockets/interfaces.h"
#include "objects/linux/sockets/netlink.h"

enum { IF_OPER_UNKNOWN = 0, IF_OPER_DOWN = 2, IF_OPER_UP = 6 }; /* of a link (RFC 2863) */
enum { VERBS = 4, VERB_GET = RTM_GETLINK - RTM_NEWLINK };       /* of each subject */

static uint8_t family_of(const struct endpoint *endpoint)
{
    return endpoint->version == ENDPOINT_IP6 ? AF_INET6 : AF_INET;
}

/* The body of each request begins with a family; one that has no addresses here means all. */
static bool is_asked_for(const struct netlink_request *request, const struct endpoint *endpoint)
{
    uint8_t family = request->body[0];
    return (family != AF_INET && family != AF_INET6) || family == family_of(endpoint);
}

static void add_number(struct netlink_answer *answer, unsigned type, uint32_t number)
{
    netlink_add_attribute(answer, type, &number, sizeof number);
}

static void add_text(struct netlink_answer *answer, unsigned type, const char *text)
{
    netlink_add_attribute(answer, type, text, strlen(text) + 1);
}

static void add_address(struct netlink_answer *answer, unsigned type, const struct endpoint *which)
{
    if (!endpoint_is_any(which))
        netlink_add_attribute(answer, type, which->address6, endpoint_bytes(which));
}

/* --- Links ------------------------------------------------------------------------------------ */

static void tell_link(const struct netlink_request *request, unsigned link)
{
    const struct interface interface = interface_of(request->socket->netns, link);
    const struct ifinfomsg head = {
        .ifi_type = interface.kind, .ifi_index = (int)link, .ifi_flags = interface.flags};
    const struct rtnl_link_stats64 counts = {.rx_packets = interface.came.packets,
                                             .tx_packets = interface.left.packets,
                                             .rx_bytes = interface.came.bytes,
                                             .tx_bytes = interface.left.bytes};
    const struct rtnl_link_stats short_counts = {.rx_packets = (uint32_t)counts.rx_packets,
                                                 .tx_packets = (uint32_t)counts.tx_packets,
                                                 .rx_bytes = (uint32_t)counts.rx_bytes,
                                                 .tx_bytes = (uint32_t)counts.tx_bytes};
    const uint8_t state = !interface.is_up    ? IF_OPER_DOWN
                          : link == LINK_LOOP ? IF_OPER_UNKNOWN
                                              : IF_OPER_UP;
    const uint8_t mode = 0, carrier = 1;
    struct netlink_answer answer = {.bytes = 0};
    netlink_add(&answer, &head, sizeof head);
    add_text(&answer, IFLA_IFNAME, interface.name);
    add_number(&answer, IFLA_TXQLEN, INTERFACE_QUEUE_PACKETS);
    netlink_add_attribute(&answer, IFLA_OPERSTATE, &state, sizeof state);
    netlink_add_attribute(&answer, IFLA_LINKMODE, &mode, sizeof mode);
    add_number(&answer, IFLA_MTU, interface.packet_bytes_max);
    add_number(&answer, IFLA_GROUP, 0);
    netlink_add_attribute(&answer, IFLA_CARRIER, &carrier, sizeof carrier);
    add_text(&answer, IFLA_QDISC, "noqueue");
    netlink_add_attribute(&answer, IFLA_ADDRESS, interface.hardware, sizeof interface.hardware);
    netlink_add_attribute(&answer, IFLA_BROADCAST, interface.broadcast, sizeof interface.broadcast);
    netlink_add_attribute(&answer, IFLA_STATS64, &counts, sizeof counts);
    netlink_add_attribute(&answer, IFLA_STATS, &short_counts, sizeof short_counts);
    netlink_report(request, RTM_NEWLINK, &answer);
}

/* The index of the link that the request names, or an error. */
static int find_link(const struct netlink_request *request)
{
    struct ifinfomsg head;
    size_t bytes;
    if (request->bytes < sizeof head)
        return -EINVAL;
    memcpy(&head, request->body, sizeof head);
    const uint8_t *name = netlink_attribute(request, sizeof head, IFLA_IFNAME, &bytes);
    if (head.ifi_index <= 0 && name == NULL)
        return -EINVAL;
    unsigned link = head.ifi_index > 0
                        ? (unsigned)head.ifi_index
                        : interface_named(request->socket->netns, (const char *)name, bytes);
    return interface_exists(request->socket->netns, link) ? (int)link : -ENODEV;
}

static int report_one_link(const struct netlink_request *request)
{
    const int link = find_link(request);
    if (link < 0)
        return link;
    tell_link(request, (unsigned)link);
    return 0;
}

/* Only flags can change. */
static int set_link(const struct netlink_request *request)
{
    struct ifinfomsg head;
    size_t name_bytes;
    if ((request->head.nlmsg_flags & NLM_F_CREATE) != 0)
        return -EPERM;
    const int link = find_link(request);
    if (link < 0) /* `ip` expects ENODEV when it probes with an empty RTM_NEWLINK */
        return request->bytes < sizeof head ? -EINVAL : -ENODEV;
    memcpy(&head, request->body, sizeof head);
    const bool is_named = head.ifi_index <= 0 &&
                          netlink_attribute(request, sizeof head, IFLA_IFNAME, &name_bytes) != NULL;
    if (request->bytes > sizeof head + (is_named ? RTA_SPACE(name_bytes) : 0))
        return -EPERM;
    const uint32_t mask =
        head.ifi_change == 0 && head.ifi_flags != 0 ? UINT32_MAX : head.ifi_change;
    return interface_set_flags(request->socket->netns, (unsigned)link, head.ifi_flags, mask);
}

/* --- Addresses -------------------------------------------------------------------------------- */

static void report_address(const struct netlink_request *request, const struct own_address *own)
{
    const struct ifaddrmsg head = {.ifa_family = family_of(&own->address),
                                   .ifa_prefixlen = own->prefix_bits,
                                   .ifa_flags = !own->is_advertised     ? IFA_F_PERMANENT
                                                : own->preferred_s == 0 ? IFA_F_DEPRECATED
                                                                        : 0,
                                   .ifa_scope = own->link == LINK_LOOP ? RT_SCOPE_HOST
                                                : endpoint_is_of_link(&own->address)
                                                    ? RT_SCOPE_LINK
                                                    : RT_SCOPE_UNIVERSE,
                                   .ifa_index = own->link};
    const struct ifa_cacheinfo lifetimes = {own->preferred_s, own->valid_s, 0, 0};
    struct netlink_answer answer = {.bytes = 0};
    netlink_add(&answer, &head, sizeof head);
    add_address(&answer, IFA_ADDRESS, &own->address);
    if (head.ifa_family == AF_INET) {
        const struct interface interface = interface_of(request->socket->netns, own->link);
        add_address(&answer, IFA_LOCAL, &own->address);
        if (own->link != LINK_LOOP)
            add_number(&answer, IFA_BROADCAST, broadcast_of(own));
        add_text(&answer, IFA_LABEL, interface.name);
    }
    netlink_add_attribute(&answer, IFA_CACHEINFO, &lifetimes, sizeof lifetimes);
    add_number(&answer, IFA_FLAGS, head.ifa_flags);
    netlink_report(request, RTM_NEWADDR, &answer);
}

static void report_addresses(const struct netlink_request *request)
{
    struct own_address all[ROUTES_ADDRESSES_MAX];
    for (unsigned i = 0, count = routes_addresses(request->socket->netns, all); i < count; i++) {
        if (is_asked_for(request, &all[i].address))
            report_address(request, &all[i]);
    }
}

/* Accepts only the addresses that `lo` has whenever it is up. systemd adds them first. */
static int add_loopback_address(const struct netlink_request *request)
{
    struct ifaddrmsg head;
    size_t bytes;
    const uint8_t *address = netlink_attribute(request, sizeof head, IFA_LOCAL, &bytes);
    if (address == NULL)
        return -EINVAL;
    memcpy(&head, request->body, sizeof head);
    const bool six = head.ifa_family == AF_INET6;
    const struct endpoint own = routes_loopback(six ? ENDPOINT_IP6 : ENDPOINT_IP4);
    if (head.ifa_index != LINK_LOOP || head.ifa_prefixlen != (six ? 128 : 8) ||
        bytes != endpoint_bytes(&own) || memcmp(address, own.address6, bytes) != 0)
        return -EPERM;
    const bool replaces = (request->head.nlmsg_flags & NLM_F_REPLACE) != 0;
    return netns_loopback_is_up(request->socket->netns) && !replaces ? -EEXIST : 0;
}

/* --- Routes ----------------------------------------------------------------------------------- */

static void report_route(const struct netlink_request *request, const struct route *route)
{
    bool six = route->target.version == ENDPOINT_IP6, is_near = endpoint_is_any(&route->gateway);
    struct rtmsg head = {.rtm_family = family_of(&route->target),
                         .rtm_dst_len = route->prefix_bits,
                         .rtm_table = RT_TABLE_MAIN,
                         .rtm_type = RTN_UNICAST};
    if (request->wants_all) {
        head.rtm_protocol = route->is_advertised ? RTPROT_RA
                            : is_near            ? RTPROT_KERNEL
                                                 : RTPROT_BOOT;
        head.rtm_scope = is_near && !six ? RT_SCOPE_LINK : RT_SCOPE_UNIVERSE;
    } else if (route->link == LINK_LOOP) {
        head.rtm_type = RTN_LOCAL;
    }
    struct netlink_answer answer = {.bytes = 0};
    netlink_add(&answer, &head, sizeof head);
    add_number(&answer, RTA_TABLE, RT_TABLE_MAIN);
    add_address(&answer, RTA_DST, &route->target);
    add_address(&answer, RTA_PREFSRC, &route->source);
    add_address(&answer, RTA_GATEWAY, &route->gateway);
    add_number(&answer, RTA_OIF, route->link);
    if (six)
        add_number(&answer, RTA_PRIORITY, is_near ? METRIC_NEAR : METRIC_ROUTER);
    netlink_report(request, RTM_NEWROUTE, &answer);
}

static void report_routes(const struct netlink_request *request)
{
    struct route all[ROUTES_MAX];
    for (unsigned i = 0, count = routes_list(request->socket->netns, all); i < count; i++) {
        if (is_asked_for(request, &all[i].target))
            report_route(request, &all[i]);
    }
}

static int report_one_route(const struct netlink_request *request)
{
    struct endpoint target = {.version =
                                  request->body[0] == AF_INET6 ? ENDPOINT_IP6 : ENDPOINT_IP4};
    struct route route;
    size_t bytes;
    const uint8_t *address = netlink_attribute(request, sizeof(struct rtmsg), RTA_DST, &bytes);
    if (address == NULL || bytes != endpoint_bytes(&target))
        return -EINVAL;
    memcpy(target.address6, address, bytes);
    if (!routes_find(request->socket->netns, &target, &route))
        return -ENETUNREACH;
    report_route(request, &route);
    return 0;
}

static void report_neighbours(const struct netlink_request *request)
{
    for (unsigned slot = 0; slot < ROUTES_NEIGHBOURS_MAX; slot++) {
        struct neighbour entry;
        if (!routes_neighbour(request->socket->netns, slot, &entry))
            continue;
        const struct ndmsg head = {.ndm_family = family_of(&entry.address),
                                   .ndm_ifindex = (int)routes_link_of(&entry.address),
                                   .ndm_state = entry.is_stale ? NUD_STALE : NUD_REACHABLE,
                                   .ndm_flags = entry.is_router ? NTF_ROUTER : 0,
                                   .ndm_type = RTN_UNICAST};
        struct netlink_answer answer = {.bytes = 0};
        netlink_add(&answer, &head, sizeof head);
        add_address(&answer, NDA_DST, &entry.address);
        netlink_add_attribute(&answer, NDA_LLADDR, entry.hardware, sizeof entry.hardware);
        if (is_asked_for(request, &entry.address))
            netlink_report(request, RTM_NEWNEIGH, &answer);
    }
}

static int change(const struct netlink_request *request)
{
    const unsigned type = request->head.nlmsg_type;
    if (!interfaces_may_change(request->socket->netns))
        return -EPERM;
    if (type == RTM_NEWLINK || type == RTM_SETLINK)
        return set_link(request);
    return type == RTM_NEWADDR ? add_loopback_address(request) : -EPERM;
}

bool netlink_is_query(const struct netlink_request *request)
{
    return request->head.nlmsg_type % VERBS == VERB_GET;
}

int netlink_answer_routes(const struct netlink_request *request)
{
    unsigned type = request->head.nlmsg_type;
    if (type > RTM_MAX)
        return -EOPNOTSUPP;
    if (!netlink_is_query(request))
        return change(request);
    if (request->bytes == 0)
        return -EINVAL;
    if (!request->wants_all)
        return type == RTM_GETLINK    ? report_one_link(request)
               : type == RTM_GETROUTE ? report_one_route(request)
                                      : -EOPNOTSUPP;
    switch (type) {
    case RTM_GETLINK:
        for (unsigned link = LINK_LOOP; interface_exists(request->socket->netns, link); link++)
            tell_link(request, link);
        return 0;
    case RTM_GETADDR:
        report_addresses(request);
        return 0;
    case RTM_GETROUTE:
        report_routes(request);
        return 0;
    case RTM_GETNEIGH:
        report_neighbours(request);
        return 0;
    default:
        return -EOPNOTSUPP;
    }
}
