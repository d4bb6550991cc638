#include "drivers/net/world_groups.h"

#include <string.h>

#include "drivers/ethernet.h"

enum { IGMP_QUERY = 0x11, IGMP_REPORT = 0x16, IGMP_LEAVE = 0x17, IGMP_GROUP = 4, IGMP_BYTES = 8 };
enum { MLD_QUERY = 130, MLD_REPORT = 131, MLD_DONE = 132, MLD_GROUP = 8, MLD_BYTES = 24 };
enum { MESSAGE_CHECKSUM = 2, IGMP_HEADER_BYTES = 24, MLD_ALERT_BYTES = 8 };
enum { IPV4_IDENTIFICATION = 18, IPV4_PROTOCOL_IGMP = 2, UDP_DESTINATION_PORT = 2, UDP_BYTES = 8 };
enum { GROUP_BYTES = IPV6_ADDRESS_BYTES, SCOPE_LINK = 2 };

static const uint8_t no_group[GROUP_BYTES];
static const uint8_t all_hosts[GROUP_BYTES] = {224, 0, 0, 1}, all_routers[] = {224, 0, 0, 2};
static const uint8_t all_hosts6[] = {0xff, 2, [15] = 1}, all_routers6[] = {0xff, 2, [15] = 2};

static bool is_same(const uint8_t *one, const uint8_t *other)
{
    return memcmp(one, other, GROUP_BYTES) == 0;
}

static bool is_six(const uint8_t *group)
{
    return group[0] == 0xff;
}

/* Each host is in these, and never reports them. */
static bool is_implied(const uint8_t *group)
{
    return is_same(group, all_hosts) || is_same(group, all_hosts6);
}

static bool has_group(const struct frame_filter *filter, const uint8_t *group)
{
    for (unsigned i = 0; i < filter->group_count; i++) {
        if (is_same(filter->groups[i], group)) {
            return true;
        }
    }
    return is_implied(group);
}

/* The Internet checksum's sum, over whole words. */
static uint16_t add_words(uint32_t sum, const uint8_t *data, size_t bytes)
{
    for (size_t at = 0; at + 1 < bytes; at += 2) {
        sum += ethernet_read16(data + at);
    }
    sum = (sum & 0xffff) + (sum >> 16);
    return (uint16_t)((sum & 0xffff) + (sum >> 16));
}

static uint16_t sum_of_mld(const uint8_t *frame, size_t message_bytes)
{
    uint32_t pseudo = add_words(IPV6_PROTOCOL_ICMP + (uint32_t)message_bytes, frame + IPV6_SOURCE,
                                IPV6_CONTENT - IPV6_SOURCE);
    return add_words(pseudo, frame + IPV6_CONTENT + MLD_ALERT_BYTES, message_bytes);
}

/* --- Reports ---------------------------------------------------------------------------------- */

static void send_igmp(const uint8_t *group, bool joins, const struct world_groups_sender *sender)
{
    /* For one hop, with the option that alerts routers. */
    static const uint8_t header[IGMP_HEADER_BYTES] = {
        0x46, 0xc0, 0, IGMP_HEADER_BYTES + IGMP_BYTES, [8] = 1, IPV4_PROTOCOL_IGMP, [20] = 0x94, 4};
    const uint8_t *to = joins ? group : all_routers;
    uint8_t frame[ETHERNET_FRAME_BYTES_MIN] = {1, 0, 0x5e, to[1] & 0x7f, to[2], to[3]};
    uint8_t *packet = frame + ETHERNET_HEADER_BYTES, *message = packet + sizeof header;
    ethernet_write16(frame + ETHERNET_TYPE, ETHERNET_TYPE_IPV4);
    memcpy(packet, header, sizeof header);
    memcpy(frame + IPV4_SOURCE, sender->address, IPV4_ADDRESS_BYTES);
    memcpy(frame + IPV4_DESTINATION, to, IPV4_ADDRESS_BYTES);
    ethernet_write16(frame + IPV4_CHECKSUM, (uint16_t)~add_words(0, packet, sizeof header));
    message[0] = joins ? IGMP_REPORT : IGMP_LEAVE;
    memcpy(message + IGMP_GROUP, group, IPV4_ADDRESS_BYTES);
    ethernet_write16(message + MESSAGE_CHECKSUM, (uint16_t)~add_words(0, message, IGMP_BYTES));
    sender->send(frame, sizeof frame);
}

static void send_mld(const uint8_t *group, bool joins, const struct world_groups_sender *sender)
{
    static const uint8_t alert[MLD_ALERT_BYTES] = {IPV6_PROTOCOL_ICMP, 0, 5, 2, 0, 0, 1, 0};
    const uint8_t *to = joins ? group : all_routers6, *own = sender->hardware;
    const uint8_t source[IPV6_ADDRESS_BYTES] = {
        0xfe, 0x80, [8] = own[0] ^ 2u, own[1], own[2], 0xff, 0xfe, own[3], own[4], own[5]};
    uint8_t frame[IPV6_CONTENT + MLD_ALERT_BYTES + MLD_BYTES] = {
        IPV6_GROUP_HARDWARE, IPV6_GROUP_HARDWARE, to[12], to[13], to[14], to[15]};
    uint8_t *message = frame + IPV6_CONTENT + sizeof alert;
    ethernet_write16(frame + ETHERNET_TYPE, ETHERNET_TYPE_IPV6);
    frame[IPV6_VERSION] = 6 << 4;
    ethernet_write16(frame + IPV6_CONTENT_BYTES, sizeof frame - IPV6_CONTENT);
    frame[IPV6_PROTOCOL] = IPV6_PROTOCOL_OPTIONS;
    frame[IPV6_HOPS] = 1;
    memcpy(frame + IPV6_SOURCE, source, sizeof source);
    memcpy(frame + IPV6_DESTINATION, to, GROUP_BYTES);
    memcpy(frame + IPV6_CONTENT, alert, sizeof alert);
    message[0] = joins ? MLD_REPORT : MLD_DONE;
    memcpy(message + MLD_GROUP, group, GROUP_BYTES);
    ethernet_write16(message + MESSAGE_CHECKSUM, (uint16_t)~sum_of_mld(frame, MLD_BYTES));
    sender->send(frame, sizeof frame);
}

static void report(const uint8_t *group, bool joins, const struct world_groups_sender *sender)
{
    if (is_implied(group)) {
        return;
    }
    if (!is_six(group)) {
        send_igmp(group, joins, sender);
    } else if ((group[1] & 15) >= SCOPE_LINK) {
        send_mld(group, joins, sender);
    }
}

/* The groups of `filter` that `other` lacks. Returns how many. */
static int report_difference(const struct frame_filter *filter, const struct frame_filter *other,
                             bool joins, const struct world_groups_sender *sender)
{
    int count = 0;
    for (unsigned i = 0; i < filter->group_count; i++) {
        if (!has_group(other, filter->groups[i])) {
            report(filter->groups[i], joins, sender);
            count++;
        }
    }
    return count;
}

int world_groups_set(struct world_groups *groups, const uint8_t *frame, size_t bytes,
                     const struct world_groups_sender *sender)
{
    const struct frame_filter *filter = (const void *)(frame + ETHERNET_HEADER_BYTES);
    if (bytes < ETHERNET_HEADER_BYTES + sizeof *filter ||
        filter->group_count > FRAME_FILTER_GROUPS_MAX ||
        filter->port_count > FRAME_FILTER_PORTS_MAX) {
        return -1;
    }
    for (unsigned i = 0; i < filter->group_count; i++) {
        if (!is_six(filter->groups[i]) && filter->groups[i][0] >> 4 != 14) {
            return -1;
        }
    }
    (void)report_difference(&groups->filter, filter, false, sender);
    int joined = report_difference(filter, &groups->filter, true, sender);
    groups->filter = *filter;
    return joined;
}

void world_groups_report(const struct world_groups *groups,
                         const struct world_groups_sender *sender)
{
    for (unsigned i = 0; i < groups->filter.group_count; i++) {
        report(groups->filter.groups[i], true, sender);
    }
}

/* --- What comes ------------------------------------------------------------------------------- */

/* What follows the header of a whole packet of IPv4 with this protocol; NULL: it is none. */
static const uint8_t *content_of_ipv4(const uint8_t *frame, size_t bytes, uint8_t protocol,
                                      size_t *content_bytes)
{
    if (bytes < ETHERNET_HEADER_BYTES + IPV4_HEADER_BYTES_MIN ||
        ethernet_read16(frame + ETHERNET_TYPE) != ETHERNET_TYPE_IPV4 ||
        frame[IPV4_VERSION] >> 4 != 4 || frame[IPV4_PROTOCOL] != protocol) {
        return NULL;
    }
    size_t header = (size_t)(frame[IPV4_VERSION] & 15) * 4;
    size_t total = ethernet_read16(frame + IPV4_TOTAL_BYTES);
    if (header < IPV4_HEADER_BYTES_MIN || total < header || total > bytes - ETHERNET_HEADER_BYTES) {
        return NULL;
    }
    *content_bytes = total - header;
    return frame + ETHERNET_HEADER_BYTES + header;
}

static bool has_port(const struct frame_filter *filter, const uint8_t *udp, unsigned what)
{
    unsigned receives = filter->all_ports;
    for (unsigned i = 0; i < filter->port_count; i++) {
        if (ethernet_read16(filter->ports[i].port) == ethernet_read16(udp + UDP_DESTINATION_PORT)) {
            receives |= filter->ports[i].receives;
        }
    }
    return (receives & what) != 0;
}

static bool passes_ipv4(struct world_groups *groups, const uint8_t *frame, size_t bytes,
                        bool is_broadcast)
{
    size_t udp_bytes;
    const uint8_t *udp = content_of_ipv4(frame, bytes, IPV4_PROTOCOL_UDP, &udp_bytes);
    if (udp == NULL) {
        return false;
    }
    uint8_t to[GROUP_BYTES] = {0}, name[sizeof groups->fragmented];
    memcpy(to, frame + IPV4_DESTINATION, IPV4_ADDRESS_BYTES);
    is_broadcast |=
        ethernet_read32(to) == UINT32_MAX || ethernet_same_ipv4(to, groups->filter.broadcast);
    if (!is_broadcast && !has_group(&groups->filter, to)) {
        return false;
    }
    memcpy(name, frame + IPV4_IDENTIFICATION, 2);
    memcpy(name + 2, frame + IPV4_SOURCE, sizeof name - 2);
    uint16_t fragment = ethernet_read16(frame + IPV4_FRAGMENT);
    if ((fragment & IPV4_FRAGMENT_START) != 0) {
        return memcmp(name, groups->fragmented, sizeof name) == 0;
    }
    unsigned what = is_broadcast ? FRAME_FILTER_BROADCAST : FRAME_FILTER_GROUPS4;
    bool passes = udp_bytes >= UDP_BYTES && has_port(&groups->filter, udp, what);
    if (passes && (fragment & IPV4_FRAGMENT_MORE) != 0) {
        memcpy(groups->fragmented, name, sizeof name);
    }
    return passes;
}

bool world_groups_pass(struct world_groups *groups, const uint8_t *frame, size_t bytes)
{
    if (groups->filter.port_count == 0) {
        return false;
    }
    if (!ethernet_is_ipv6(frame, bytes)) {
        return passes_ipv4(groups, frame, bytes, false);
    }
    const uint8_t *to = frame + IPV6_DESTINATION;
    return frame[IPV6_PROTOCOL] == IPV4_PROTOCOL_UDP &&
           ethernet_read16(frame + IPV6_CONTENT_BYTES) >= UDP_BYTES && is_six(to) &&
           (to[1] & 15) >= SCOPE_LINK && has_group(&groups->filter, to) &&
           has_port(&groups->filter, frame + IPV6_CONTENT, FRAME_FILTER_GROUPS6);
}

bool world_groups_pass_broadcast(struct world_groups *groups, const uint8_t *frame, size_t bytes)
{
    return passes_ipv4(groups, frame, bytes, true);
}

static bool is_mld_query(const uint8_t *frame, size_t bytes)
{
    size_t content =
        ethernet_is_ipv6(frame, bytes) ? ethernet_read16(frame + IPV6_CONTENT_BYTES) : 0;
    return content >= MLD_ALERT_BYTES + MLD_BYTES &&
           frame[IPV6_PROTOCOL] == IPV6_PROTOCOL_OPTIONS &&
           frame[IPV6_CONTENT] == IPV6_PROTOCOL_ICMP && frame[IPV6_CONTENT + 1] == 0 &&
           frame[IPV6_CONTENT + MLD_ALERT_BYTES] == MLD_QUERY &&
           sum_of_mld(frame, content - MLD_ALERT_BYTES) == 0xffff;
}

void world_groups_answer(const struct world_groups *groups, const uint8_t *frame, size_t bytes,
                         const struct world_groups_sender *sender)
{
    uint8_t asked[GROUP_BYTES] = {0};
    size_t igmp_bytes;
    const uint8_t *igmp = content_of_ipv4(frame, bytes, IPV4_PROTOCOL_IGMP, &igmp_bytes);
    if (igmp != NULL && igmp_bytes >= IGMP_BYTES && igmp[0] == IGMP_QUERY &&
        add_words(0, igmp, igmp_bytes) == 0xffff) {
        memcpy(asked, igmp + IGMP_GROUP, IPV4_ADDRESS_BYTES);
    } else if (is_mld_query(frame, bytes)) {
        memcpy(asked, frame + IPV6_CONTENT + MLD_ALERT_BYTES + MLD_GROUP, GROUP_BYTES);
    } else {
        return;
    }
    for (unsigned i = 0; i < groups->filter.group_count; i++) {
        const uint8_t *group = groups->filter.groups[i];
        if (is_six(group) == (igmp == NULL) &&
            (is_same(asked, no_group) || is_same(asked, group))) {
            report(group, true, sender);
        }
    }
}
