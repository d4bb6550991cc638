#include "drivers/net/world_ipv6.h"

#include <string.h>

/* Kinds of messages (RFC 4443, RFC 2710, RFC 4861). */
enum {
    UNREACHABLE = 1,
    TOO_BIG = 2,
    TIME_EXCEEDED = 3,
    ECHO_REQUEST = 128,
    ECHO_REPLY = 129,
    GROUP_QUERY = 130,
    GROUP_REPORT = 131,
    ROUTER_QUESTION = 133,
    ROUTER_ADVERTISEMENT = 134,
    NEIGHBOUR_QUESTION = 135,
    NEIGHBOUR_ADVERTISEMENT = 136,
};

/* From a message's start. */
enum {
    CODE = 1,
    CHECKSUM = 2,
    FLAGS = 4,
    ROUTER_LIFETIME = 6,
    TARGET = 8, /* an address, or a group */
    MESSAGE_BYTES_MIN = 8,
    ROUTER_OPTIONS = 16,
    NEIGHBOUR_OPTIONS = 24,
};

enum { IS_ROUTER = 0x80, WAS_ASKED = 0x40, OVERRIDES = 0x20 };
enum { SOURCE_HARDWARE = 1, TARGET_HARDWARE = 2, PREFIX = 3, PACKET_SIZE = 5, OPTION_UNIT = 8 };
enum { PREFIX_VALID = 4, PREFIX_PREFERRED = 8, PREFIX_ADDRESS = 16, PREFIX_BYTES = 32 };
enum { ON_THE_LINK = 255, HALF = IPV6_ADDRESS_BYTES / 2, GROUP_END_BYTES = 3, ALERT_BYTES = 8 };

static const uint8_t nobody[IPV6_ADDRESS_BYTES],
    all_nodes[IPV6_ADDRESS_BYTES] = {0xff, 2, [15] = 1};

static bool is_same(const uint8_t *one, const uint8_t *other)
{
    return memcmp(one, other, IPV6_ADDRESS_BYTES) == 0;
}

static size_t content_bytes(const uint8_t *frame)
{
    return ethernet_read16(frame + IPV6_CONTENT_BYTES);
}

static bool is_known(const struct world_ipv6 *world, const uint8_t *address)
{
    for (unsigned i = 0; i < world->address_count; i++) {
        if (is_same(world->addresses[i], address)) {
            return true;
        }
    }
    return false;
}

/* Over a message of ICMP within a frame, and its addresses: 0xffff if its checksum is right. */
static uint16_t sum_of(const uint8_t *frame, const uint8_t *message, size_t bytes)
{
    uint32_t sum = IPV6_PROTOCOL_ICMP + (uint32_t)bytes;
    for (size_t at = IPV6_SOURCE; at < IPV6_CONTENT; at += 2) {
        sum += ethernet_read16(frame + at);
    }
    for (size_t at = 0; at < bytes; at++) {
        sum += (uint32_t)message[at] << (at % 2 == 0 ? 8 : 0);
    }
    sum = (sum & 0xffff) + (sum >> 16);
    return (uint16_t)((sum & 0xffff) + (sum >> 16));
}

static void write_checksum(const uint8_t *frame, uint8_t *message, size_t bytes)
{
    ethernet_write16(message + CHECKSUM, 0);
    ethernet_write16(message + CHECKSUM, (uint16_t)~sum_of(frame, message, bytes));
}

/* --- What leaves ------------------------------------------------------------------------------ */

/* Where a message of neighbour discovery has its options; 0: it is none that the world may send. */
static size_t options_at(const uint8_t *message)
{
    if (message[0] == NEIGHBOUR_QUESTION || message[0] == NEIGHBOUR_ADVERTISEMENT) {
        return NEIGHBOUR_OPTIONS;
    }
    return message[0] == ROUTER_QUESTION ? MESSAGE_BYTES_MIN : 0;
}

static bool message_may_leave(const uint8_t *frame, const uint8_t *hardware)
{
    const uint8_t *message = frame + IPV6_CONTENT;
    size_t options = options_at(message);
    if (options == 0) {
        return message[0] <= ECHO_REPLY;
    }
    if (content_bytes(frame) != options + OPTION_UNIT || message[options + 1] != 1 ||
        !ethernet_same(message + options + 2, hardware)) {
        return false;
    }
    return message[0] != NEIGHBOUR_ADVERTISEMENT ||
           ((message[FLAGS] & IS_ROUTER) == 0 && is_same(message + TARGET, frame + IPV6_SOURCE));
}

static bool content_may_leave(const uint8_t *frame, const uint8_t *hardware)
{
    const uint8_t *content = frame + IPV6_CONTENT;
    uint8_t protocol = frame[IPV6_PROTOCOL];
    if (protocol == IPV6_PROTOCOL_ICMP) {
        return message_may_leave(frame, hardware);
    }
    if (protocol == IPV6_PROTOCOL_PIECE) {
        protocol = content[0];
        bool is_first = (ethernet_read16(content + IPV6_PIECE_PLACE) & IPV6_PIECE_START) == 0;
        if (protocol == IPV6_PROTOCOL_ICMP && content_bytes(frame) > IPV6_PIECE_BYTES) {
            return !is_first || content[IPV6_PIECE_BYTES] <= ECHO_REPLY;
        }
    }
    return protocol == IPV4_PROTOCOL_TCP || protocol == IPV4_PROTOCOL_UDP;
}

static bool has_identifier(const uint8_t *address, const uint8_t *hardware)
{
    const uint8_t own[HALF] = {hardware[0] ^ 2u, hardware[1], hardware[2], 0xff, 0xfe,
                               hardware[3],      hardware[4], hardware[5]};
    return address[0] != 0xff && memcmp(address + HALF, own, HALF) == 0;
}

void world_ipv6_forget_routers(struct world_ipv6 *world)
{
    memset(world->routers, 0, sizeof world->routers);
}

enum world_ipv6_leave world_ipv6_check(struct world_ipv6 *world, const uint8_t *hardware,
                                       const uint8_t *frame, size_t bytes)
{
    const uint8_t *source = frame + IPV6_SOURCE;
    if (!ethernet_is_ipv6(frame, bytes) || content_bytes(frame) < MESSAGE_BYTES_MIN ||
        !has_identifier(source, hardware) || !content_may_leave(frame, hardware)) {
        return WORLD_IPV6_REFUSED;
    }
    if (frame[IPV6_PROTOCOL] == IPV6_PROTOCOL_ICMP && frame[IPV6_CONTENT] == ROUTER_QUESTION) {
        world_ipv6_forget_routers(world);
    }
    unsigned place = 0;
    while (place < world->address_count && !is_same(world->addresses[place], source)) {
        place++;
    }
    bool is_new = place == world->address_count;
    if (is_new && place == WORLD_ADDRESSES_MAX) {
        place--; /* the one that was silent longest gives way */
    } else if (is_new) {
        world->address_count++;
    }
    memmove(world->addresses[1], world->addresses[0], (size_t)place * IPV6_ADDRESS_BYTES);
    memcpy(world->addresses[0], source, IPV6_ADDRESS_BYTES);
    return is_new ? WORLD_IPV6_LEAVES_FIRST : WORLD_IPV6_LEAVES;
}

void world_ipv6_rename(uint8_t *frame, const uint8_t *known_as)
{
    uint8_t *message = frame + IPV6_CONTENT;
    if (frame[IPV6_PROTOCOL] == IPV6_PROTOCOL_ICMP && options_at(message) != 0) {
        memcpy(message + options_at(message) + 2, known_as, ETHERNET_ADDRESS_BYTES);
        write_checksum(frame, message, content_bytes(frame));
    }
}

/* --- What comes ------------------------------------------------------------------------------- */

/* FNV-1a. Who makes two advertisements with one digest could do worse with either. */
static void digest_bytes(uint64_t *digest, const uint8_t *data, size_t bytes)
{
    for (size_t i = 0; i < bytes; i++) {
        *digest = (*digest ^ data[i]) * 0x100000001b3ull;
    }
}

/* Routers may count lifetimes down: only their end is news. True: it is too short for the world to ask
 * in time. */
static bool digest_lifetime(uint64_t *digest, uint32_t seconds)
{
    const uint8_t runs = seconds != 0;
    digest_bytes(digest, &runs, sizeof runs);
    return runs && seconds <= WORLD_LIFETIME_SHORT_S;
}

static bool advertisement_is_news(struct world_ipv6 *world, const uint8_t *frame)
{
    const uint8_t *message = frame + IPV6_CONTENT;
    uint64_t digest = 0xcbf29ce484222325ull;
    bool is_short = digest_lifetime(&digest, ethernet_read16(message + ROUTER_LIFETIME));
    for (size_t at = ROUTER_OPTIONS, bytes; at + OPTION_UNIT <= content_bytes(frame); at += bytes) {
        const uint8_t *option = message + at;
        bytes = (size_t)option[1] * OPTION_UNIT;
        if (bytes == 0 || bytes > content_bytes(frame) - at) {
            return false;
        }
        if (option[0] == PREFIX && bytes == PREFIX_BYTES) {
            digest_bytes(&digest, option, PREFIX_VALID);
            is_short |= digest_lifetime(&digest, ethernet_read32(option + PREFIX_VALID));
            is_short |= digest_lifetime(&digest, ethernet_read32(option + PREFIX_PREFERRED));
            digest_bytes(&digest, option + PREFIX_ADDRESS, IPV6_ADDRESS_BYTES);
        } else if (option[0] == SOURCE_HARDWARE || option[0] == PACKET_SIZE) {
            digest_bytes(&digest, option, bytes);
        }
    }
    unsigned place = 0;
    while (place < WORLD_ROUTERS_MAX &&
           !is_same(world->routers[place].address, frame + IPV6_SOURCE)) {
        place++;
    }
    if (place == WORLD_ROUTERS_MAX) {
        place = world->next_router++ % WORLD_ROUTERS_MAX;
        memcpy(world->routers[place].address, frame + IPV6_SOURCE, IPV6_ADDRESS_BYTES);
    } else if (world->routers[place].digest == digest && !is_short) {
        return false;
    }
    world->routers[place].digest = digest;
    return true;
}

/* Where neighbours ask for all of the world's addresses (RFC 4291, 2.7.1). */
static void group_of(const struct world_ipv6 *world, uint8_t group[IPV6_ADDRESS_BYTES])
{
    static const uint8_t first[IPV6_ADDRESS_BYTES] = {0xff, 2, [11] = 1, 0xff};
    memcpy(group, world->addresses[0], IPV6_ADDRESS_BYTES);
    memcpy(group, first, IPV6_ADDRESS_BYTES - GROUP_END_BYTES);
}

/* It stands behind an option that alerts routers. */
static bool asks_for_group(const struct world_ipv6 *world, const uint8_t *frame)
{
    const uint8_t *options = frame + IPV6_CONTENT, *message = options + ALERT_BYTES;
    uint8_t group[IPV6_ADDRESS_BYTES];
    group_of(world, group);
    return content_bytes(frame) >= ALERT_BYTES + NEIGHBOUR_OPTIONS &&
           options[0] == IPV6_PROTOCOL_ICMP && options[1] == 0 && message[0] == GROUP_QUERY &&
           (is_same(message + TARGET, nobody) || is_same(message + TARGET, group));
}

static enum world_ipv6_fate sort_message(struct world_ipv6 *world, const uint8_t *frame,
                                         bool is_own)
{
    const uint8_t *message = frame + IPV6_CONTENT, *source = frame + IPV6_SOURCE;
    size_t bytes = content_bytes(frame);
    bool is_near = frame[IPV6_HOPS] == ON_THE_LINK && message[CODE] == 0, passes = false;
    if (sum_of(frame, message, bytes) != 0xffff) {
        return WORLD_IPV6_DROPPED;
    }
    switch (message[0]) {
    case NEIGHBOUR_QUESTION:
        return is_near && bytes >= NEIGHBOUR_OPTIONS && is_known(world, message + TARGET)
                   ? WORLD_IPV6_ASKS
                   : WORLD_IPV6_DROPPED;
    case NEIGHBOUR_ADVERTISEMENT:
        passes = is_own && is_near;
        break;
    case ROUTER_ADVERTISEMENT:
        passes = (is_own || is_same(frame + IPV6_DESTINATION, all_nodes)) && is_near &&
                 source[0] == 0xfe && source[1] >> 6 == 2 && bytes >= ROUTER_OPTIONS &&
                 advertisement_is_news(world, frame);
        break;
    default:
        passes = is_own && (message[0] == UNREACHABLE || message[0] == TOO_BIG ||
                            message[0] == TIME_EXCEEDED || message[0] == ECHO_REQUEST ||
                            message[0] == ECHO_REPLY);
    }
    return passes ? WORLD_IPV6_PASSES : WORLD_IPV6_DROPPED;
}

enum world_ipv6_fate world_ipv6_sort(struct world_ipv6 *world, const uint8_t *frame, size_t bytes)
{
    if (world->address_count == 0 || !ethernet_is_ipv6(frame, bytes) ||
        content_bytes(frame) < MESSAGE_BYTES_MIN || frame[IPV6_SOURCE] == 0xff ||
        is_known(world, frame + IPV6_SOURCE)) {
        return WORLD_IPV6_DROPPED;
    }
    bool is_own = is_known(world, frame + IPV6_DESTINATION);
    switch (frame[IPV6_PROTOCOL]) {
    case IPV6_PROTOCOL_ICMP:
        return sort_message(world, frame, is_own);
    case IPV6_PROTOCOL_OPTIONS:
        return asks_for_group(world, frame) ? WORLD_IPV6_ASKS : WORLD_IPV6_DROPPED;
    case IPV4_PROTOCOL_TCP:
    case IPV4_PROTOCOL_UDP:
    case IPV6_PROTOCOL_PIECE:
        return is_own ? WORLD_IPV6_PASSES : WORLD_IPV6_DROPPED;
    default:
        return WORLD_IPV6_DROPPED;
    }
}

bool world_ipv6_may_be_for(const uint8_t *hardware, const uint8_t *frame, size_t bytes)
{
    if (!ethernet_is_ipv6(frame, bytes) || frame[IPV6_SOURCE] == 0xff ||
        has_identifier(frame + IPV6_SOURCE, hardware)) {
        return false;
    }
    const uint8_t protocol = frame[IPV6_PROTOCOL];
    return has_identifier(frame + IPV6_DESTINATION, hardware) &&
           (protocol == IPV4_PROTOCOL_TCP || protocol == IPV4_PROTOCOL_UDP ||
            protocol == IPV6_PROTOCOL_PIECE);
}

/* --- What the node says ----------------------------------------------------------------------- */

/* To the hardware address of a group. */
static void begin_frame(uint8_t *frame, const uint8_t *known_as, const uint8_t *source,
                        const uint8_t *destination)
{
    memset(frame, 0, WORLD_IPV6_FRAME_BYTES);
    frame[ETHERNET_DESTINATION] = frame[ETHERNET_DESTINATION + 1] = IPV6_GROUP_HARDWARE;
    memcpy(frame + ETHERNET_DESTINATION + 2, destination + IPV6_ADDRESS_BYTES - 4, 4);
    memcpy(frame + ETHERNET_SOURCE, known_as, ETHERNET_ADDRESS_BYTES);
    ethernet_write16(frame + ETHERNET_TYPE, ETHERNET_TYPE_IPV6);
    frame[IPV6_VERSION] = 6 << 4;
    ethernet_write16(frame + IPV6_CONTENT_BYTES, WORLD_IPV6_FRAME_BYTES - IPV6_CONTENT);
    memcpy(frame + IPV6_SOURCE, source, IPV6_ADDRESS_BYTES);
    memcpy(frame + IPV6_DESTINATION, destination, IPV6_ADDRESS_BYTES);
}

/* RFC 4861, 7.2.4 and 7.2.6. */
static void advertise(uint8_t *frame, const uint8_t *known_as, const uint8_t *address,
                      const uint8_t *asker)
{
    uint8_t *message = frame + IPV6_CONTENT;
    begin_frame(frame, known_as, address, asker != NULL ? asker : all_nodes);
    frame[IPV6_PROTOCOL] = IPV6_PROTOCOL_ICMP;
    frame[IPV6_HOPS] = ON_THE_LINK;
    message[0] = NEIGHBOUR_ADVERTISEMENT;
    message[FLAGS] = asker != NULL ? OVERRIDES | WAS_ASKED : OVERRIDES;
    memcpy(message + TARGET, address, IPV6_ADDRESS_BYTES);
    message[NEIGHBOUR_OPTIONS] = TARGET_HARDWARE;
    message[NEIGHBOUR_OPTIONS + 1] = 1;
    world_ipv6_rename(frame, known_as);
}

/* Switches that watch these bring the group's frames here (RFC 2710, RFC 4541). */
static void report_group(const struct world_ipv6 *world, const uint8_t *known_as, uint8_t *frame)
{
    static const uint8_t alert[ALERT_BYTES] = {IPV6_PROTOCOL_ICMP, 0, 5, 2, 0, 0, 1, 0};
    uint8_t group[IPV6_ADDRESS_BYTES], source[IPV6_ADDRESS_BYTES] = {0xfe, 0x80};
    uint8_t *message = frame + IPV6_CONTENT + ALERT_BYTES;
    group_of(world, group);
    memcpy(source + HALF, world->addresses[0] + HALF, HALF);
    begin_frame(frame, known_as, source, group);
    frame[IPV6_PROTOCOL] = IPV6_PROTOCOL_OPTIONS;
    frame[IPV6_HOPS] = 1;
    memcpy(frame + IPV6_CONTENT, alert, sizeof alert);
    message[0] = GROUP_REPORT;
    memcpy(message + TARGET, group, sizeof group);
    write_checksum(frame, message, TARGET + sizeof group);
}

void world_ipv6_answer(const struct world_ipv6 *world, const uint8_t *question,
                       const uint8_t *known_as, uint8_t answer[WORLD_IPV6_FRAME_BYTES])
{
    const uint8_t *asker = question + IPV6_SOURCE, *wanted = question + IPV6_CONTENT + TARGET;
    if (question[IPV6_PROTOCOL] == IPV6_PROTOCOL_OPTIONS) {
        report_group(world, known_as, answer);
    } else if (is_same(asker, nobody)) { /* he would like to take it */
        advertise(answer, known_as, wanted, NULL);
    } else {
        advertise(answer, known_as, wanted, asker);
        memcpy(answer + ETHERNET_DESTINATION, question + ETHERNET_SOURCE, ETHERNET_ADDRESS_BYTES);
    }
}

bool world_ipv6_announce(const struct world_ipv6 *world, unsigned number, const uint8_t *known_as,
                         uint8_t frame[WORLD_IPV6_FRAME_BYTES])
{
    if (world->address_count == 0 || number > world->address_count) {
        return false;
    }
    if (number == 0) {
        report_group(world, known_as, frame);
    } else {
        advertise(frame, known_as, world->addresses[number - 1], NULL);
    }
    return true;
}
