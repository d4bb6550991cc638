/* What a node lets pass of the world's IPv6, and what it says itself (drivers/net/world_ipv6.c). */
#include <stdlib.h>
#include <string.h>

/* NOLINTNEXTLINE(bugprone-suspicious-include): metal code is in no host library */
#include "drivers/net/world_ipv6.c"

#include "tests/unit/support/test.h"

#define OWN_END 0x50, 0x54, 0, 0xff, 0xfe, 1, 2, 3

static const uint8_t hardware[6] = {0x52, 0x54, 0, 1, 2, 3}, node[6] = {2, 9, 9, 9, 9, 9};
static const uint8_t own[16] = {0x20, 1, [8] = OWN_END}, not_yet[16] = {0x20, 2, [8] = OWN_END};
static const uint8_t other[16] = {0xfe, 0x80, [15] = 1};
static const uint8_t group[16] = {0xff, 2, [11] = 1, 0xff, 1, 2, 3};

static struct world_ipv6 world;
static uint8_t frame[256];
static size_t frame_bytes;

static void make(const uint8_t *source, const uint8_t *destination, uint8_t protocol,
                 const uint8_t *content, size_t bytes)
{
    begin_frame(frame, node, source, destination);
    frame[IPV6_PROTOCOL] = protocol;
    frame[IPV6_HOPS] = 255;
    ethernet_write16(frame + IPV6_CONTENT_BYTES, (uint16_t)bytes);
    memcpy(frame + IPV6_CONTENT, content, bytes);
    if (protocol == IPV6_PROTOCOL_ICMP) {
        write_checksum(frame, frame + IPV6_CONTENT, bytes);
    }
    frame_bytes = IPV6_CONTENT + bytes;
}

static void make_datagram(const uint8_t *source, const uint8_t *destination)
{
    make(source, destination, IPV4_PROTOCOL_UDP, nobody, 8);
}

/* A question for a neighbour, or an advertisement of one. */
static void make_neighbours(const uint8_t *source, const uint8_t *destination, uint8_t kind,
                            const uint8_t *target, const uint8_t *its_hardware)
{
    uint8_t message[32] = {kind, [24] = 1, 1};
    memcpy(message + 8, target, 16);
    memcpy(message + 26, its_hardware, 6);
    make(source, destination, IPV6_PROTOCOL_ICMP, message, sizeof message);
}

static enum world_ipv6_leave leaves(void)
{
    return world_ipv6_check(&world, hardware, frame, frame_bytes);
}

static enum world_ipv6_fate fate(void)
{
    return world_ipv6_sort(&world, frame, frame_bytes);
}

static enum world_ipv6_fate advertisement(uint8_t router_s, uint8_t prefix, uint8_t prefix_s)
{
    const uint8_t message[48] = {134,  [7] = router_s,  [16] = 3,    4,     64,
                                 0xc0, [23] = prefix_s, [32] = 0x20, prefix};
    make(other, all_nodes, IPV6_PROTOCOL_ICMP, message, sizeof message);
    return fate();
}

static int let_world_speak(void **state)
{
    (void)state;
    memset(&world, 0, sizeof world);
    make_datagram(own, other);
    return leaves() == WORLD_IPV6_LEAVES_FIRST ? 0 : -1;
}

TEST(test_world_ipv6_that_has_said_nothing_gets_nothing, let_world_speak)
{
    memset(&world, 0, sizeof world);
    make_datagram(other, own);
    assert_int_equal(fate(), WORLD_IPV6_DROPPED);
    assert_int_equal(advertisement(200, 1, 200), WORLD_IPV6_DROPPED);
    assert_false(world_ipv6_announce(&world, 0, node, frame));
}

TEST(test_world_ipv6_gets_only_what_is_for_its_addresses, let_world_speak)
{
    make_datagram(other, own);
    assert_int_equal(fate(), WORLD_IPV6_PASSES);
    frame_bytes--;
    assert_int_equal(fate(), WORLD_IPV6_DROPPED);
    make_datagram(other, not_yet);
    assert_int_equal(fate(), WORLD_IPV6_DROPPED);
    make_datagram(other, all_nodes);
    assert_int_equal(fate(), WORLD_IPV6_DROPPED);
    make_neighbours(other, all_nodes, NEIGHBOUR_ADVERTISEMENT, other, node);
    assert_int_equal(fate(), WORLD_IPV6_DROPPED);
    make_neighbours(other, own, NEIGHBOUR_ADVERTISEMENT, other, node);
    assert_int_equal(fate(), WORLD_IPV6_PASSES);
    frame[IPV6_CONTENT + CHECKSUM]++;
    assert_int_equal(fate(), WORLD_IPV6_DROPPED);
}

TEST(test_world_ipv6_cannot_speak_for_others_or_as_a_router, let_world_speak)
{
    make_datagram(other, own);
    assert_int_equal(leaves(), WORLD_IPV6_REFUSED);
    make_neighbours(own, all_nodes, NEIGHBOUR_ADVERTISEMENT, other, hardware);
    assert_int_equal(leaves(), WORLD_IPV6_REFUSED);
    make_neighbours(own, all_nodes, NEIGHBOUR_QUESTION, other, node);
    assert_int_equal(leaves(), WORLD_IPV6_REFUSED);
    make_neighbours(own, all_nodes, ROUTER_ADVERTISEMENT, own, hardware);
    assert_int_equal(leaves(), WORLD_IPV6_REFUSED);
    const uint8_t hidden[24] = {IPV6_PROTOCOL_ICMP, [8] = ROUTER_ADVERTISEMENT};
    make(own, all_nodes, IPV6_PROTOCOL_PIECE, hidden, sizeof hidden);
    assert_int_equal(leaves(), WORLD_IPV6_REFUSED);
    make(own, all_nodes, IPV6_PROTOCOL_OPTIONS, hidden, sizeof hidden);
    assert_int_equal(leaves(), WORLD_IPV6_REFUSED);
    make_neighbours(own, all_nodes, NEIGHBOUR_ADVERTISEMENT, own, hardware);
    assert_int_equal(leaves(), WORLD_IPV6_LEAVES);
    frame[IPV6_CONTENT + FLAGS] = IS_ROUTER;
    assert_int_equal(leaves(), WORLD_IPV6_REFUSED);
}

TEST(test_world_ipv6_is_renamed_where_it_has_the_node_s_hardware, let_world_speak)
{
    make_neighbours(own, group, NEIGHBOUR_QUESTION, other, hardware);
    world_ipv6_rename(frame, node);
    assert_memory_equal(frame + IPV6_CONTENT + 26, node, sizeof node);
    assert_int_equal(sum_of(frame, frame + IPV6_CONTENT, 32), 0xffff);
}

TEST(test_world_ipv6_questions_are_answered_by_the_node, let_world_speak)
{
    uint8_t answer[WORLD_IPV6_FRAME_BYTES];
    make_neighbours(other, group, NEIGHBOUR_QUESTION, not_yet, node);
    assert_int_equal(fate(), WORLD_IPV6_DROPPED);
    make_neighbours(other, group, NEIGHBOUR_QUESTION, own, node);
    assert_int_equal(fate(), WORLD_IPV6_ASKS);
    world_ipv6_answer(&world, frame, hardware, answer);
    assert_memory_equal(answer + ETHERNET_DESTINATION, node, sizeof node);
    assert_memory_equal(answer + IPV6_DESTINATION, other, sizeof other);
    assert_memory_equal(answer + IPV6_CONTENT + 8, own, sizeof own);
    assert_memory_equal(answer + IPV6_CONTENT + 26, hardware, sizeof hardware);

    const uint8_t query[32] = {IPV6_PROTOCOL_ICMP, 0, 5, 2, [8] = GROUP_QUERY};
    make(other, all_nodes, IPV6_PROTOCOL_OPTIONS, query, sizeof query);
    assert_int_equal(fate(), WORLD_IPV6_ASKS);
    world_ipv6_answer(&world, frame, hardware, answer);
    assert_int_equal(answer[IPV6_CONTENT + 8], GROUP_REPORT);
    assert_memory_equal(answer + IPV6_CONTENT + 16, group, sizeof group);
}

TEST(test_world_ipv6_hears_routers_only_when_they_have_news_or_it_asks, let_world_speak)
{
    assert_int_equal(advertisement(200, 1, 200), WORLD_IPV6_PASSES);
    assert_int_equal(advertisement(200, 1, 200), WORLD_IPV6_DROPPED);
    assert_int_equal(advertisement(200, 1, 190), WORLD_IPV6_DROPPED);
    assert_int_equal(advertisement(200, 2, 190), WORLD_IPV6_PASSES);
    assert_int_equal(advertisement(200, 2, 0), WORLD_IPV6_PASSES);
    assert_int_equal(advertisement(0, 2, 0), WORLD_IPV6_PASSES);
    assert_int_equal(advertisement(0, 2, 0), WORLD_IPV6_DROPPED);
    uint8_t question[16] = {ROUTER_QUESTION, [8] = 1, 1};
    memcpy(question + 10, hardware, sizeof hardware);
    make(own, all_nodes, IPV6_PROTOCOL_ICMP, question, sizeof question);
    assert_int_equal(leaves(), WORLD_IPV6_LEAVES);
    assert_int_equal(advertisement(0, 2, 0), WORLD_IPV6_PASSES);
    assert_int_equal(advertisement(12, 2, 0), WORLD_IPV6_PASSES);
    assert_int_equal(advertisement(12, 2, 0), WORLD_IPV6_PASSES); /* it could not ask in time */
}

TEST(test_world_ipv6_of_any_frame_nothing_outside_is_read, let_world_speak)
{
    static const uint8_t kinds[] = {0, 1, 44, 58, 130, 133, 134, 135, 136};
    uint8_t answer[WORLD_IPV6_FRAME_BYTES];
    unsigned seed = 1;
    for (unsigned round = 0; round < 100000; round++) {
        uint8_t content[96] = {kinds[(unsigned)rand_r(&seed) % sizeof kinds], [16] = 3, 4};
        if (round % 3 == 0) {
            memcpy(content + 8, own, sizeof own);
        }
        content[rand_r(&seed) % 32] = (uint8_t)rand_r(&seed);
        uint8_t source[16];
        memcpy(source, round % 2 ? own : other, sizeof source);
        source[2] = (uint8_t)(round % 32); /* more than are remembered */
        make(source, round % 5 ? own : all_nodes, kinds[rand_r(&seed) % 4], content,
             (size_t)rand_r(&seed) % sizeof content);
        size_t bytes = round % 7 == 0 ? 1 + round % frame_bytes : frame_bytes;
        uint8_t *exact = malloc(bytes);
        assert_non_null(exact);
        memcpy(exact, frame, bytes);
        if (world_ipv6_sort(&world, exact, bytes) == WORLD_IPV6_ASKS) {
            world_ipv6_answer(&world, exact, node, answer);
        }
        if (world_ipv6_check(&world, hardware, exact, bytes) != WORLD_IPV6_REFUSED) {
            world_ipv6_rename(exact, node);
        }
        free(exact);
    }
    assert_int_equal(world.address_count, WORLD_ADDRESSES_MAX);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
