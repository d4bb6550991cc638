/* Which broadcast and multicast a node lets pass, and what it reports
 * (drivers/net/world_groups.c). */
#include <stdlib.h>

/* NOLINTNEXTLINE(bugprone-suspicious-include): metal code is in no host library */
#include "drivers/net/world_groups.c"

#include "tests/unit/support/test.h"

enum { PORT = 53, GROUP_PORT = 54, DATAGRAM_BYTES = 42 };

static const uint8_t hardware[6] = {0x52, 0x54, 0, 1, 2, 3}, address[4] = {10, 0, 0, 1};
static const struct frame_filter usual = {
    .group_count = 2,
    .port_count = 2,
    .broadcast = {10, 0, 0, 255},
    .groups = {{239, 1, 2, 3}, {0xff, 2, [15] = 0xfb}},
    .ports = {{{0, PORT}, FRAME_FILTER_BROADCAST}, {{0, GROUP_PORT}, FRAME_FILTER_GROUPS4}}};

static struct world_groups groups;
static uint8_t sent[100], frame[100];
static size_t sent_bytes, sent_count;

static void keep(const uint8_t *one, size_t bytes)
{
    memcpy(sent, one, bytes);
    sent_bytes = bytes;
    sent_count++;
}

static const struct world_groups_sender sender = {hardware, address, keep};

static int set(const struct frame_filter *filter, size_t missing_bytes)
{
    uint8_t whole[ETHERNET_HEADER_BYTES + sizeof *filter] = {0};
    memcpy(whole + ETHERNET_HEADER_BYTES, filter, sizeof *filter);
    sent_count = 0;
    return world_groups_set(&groups, whole, sizeof whole - missing_bytes, &sender);
}

static int subscribe(void **state)
{
    (void)state;
    memset(&groups, 0, sizeof groups);
    return set(&usual, 0) != 2 || sent_count != 2;
}

static bool passes(const uint8_t *to, uint8_t port, uint16_t fragment)
{
    const uint8_t datagram[DATAGRAM_BYTES] = {[12] = 8, 0, 0x45, 0, 0, 28, [23] = 17, [37] = port};
    memcpy(frame, datagram, sizeof datagram);
    memcpy(frame + IPV4_DESTINATION, to, IPV4_ADDRESS_BYTES);
    ethernet_write16(frame + IPV4_FRAGMENT, fragment);
    return world_groups_pass(&groups, frame, sizeof datagram);
}

static void assert_no_part_counts(size_t whole_bytes)
{
    sent_count = 0;
    for (size_t bytes = ETHERNET_HEADER_BYTES; bytes < whole_bytes; bytes++) {
        uint8_t *exact = malloc(bytes);
        memcpy(exact, frame, bytes);
        assert_false(world_groups_pass(&groups, exact, bytes));
        world_groups_answer(&groups, exact, bytes, &sender);
        free(exact);
    }
    assert_int_equal(sent_count, 0);
}

TEST(test_world_groups_pass_only_what_was_asked_for, subscribe)
{
    assert_false(passes(usual.broadcast, GROUP_PORT, 0));
    assert_false(passes(usual.groups[0], PORT, 0));
    assert_false(passes(all_routers, GROUP_PORT, 0));
    assert_true(passes(all_hosts, GROUP_PORT, 0));
    assert_true(passes(usual.groups[0], GROUP_PORT, 0));
    assert_true(passes(usual.broadcast, PORT, 0));
    assert_no_part_counts(DATAGRAM_BYTES);
}

TEST(test_world_groups_fragments_follow_their_first_one, subscribe)
{
    assert_false(passes(usual.broadcast, GROUP_PORT, IPV4_FRAGMENT_MORE));
    assert_false(passes(usual.broadcast, PORT, 1));
    assert_true(passes(usual.broadcast, PORT, IPV4_FRAGMENT_MORE));
    assert_true(passes(usual.broadcast, 0, 1));
}

TEST(test_world_groups_only_changes_are_reported, subscribe)
{
    struct frame_filter fewer = usual;
    fewer.group_count = 1;
    assert_int_equal(set(&fewer, 0), 0);
    assert_int_equal(sent_count, 1);
    assert_int_equal(sent[IPV6_CONTENT + MLD_ALERT_BYTES], MLD_DONE);
}

TEST(test_world_groups_an_intact_mld_query_is_answered, subscribe)
{
    uint8_t *message = frame + IPV6_CONTENT + MLD_ALERT_BYTES;
    memcpy(frame, sent, sent_bytes);
    memset(message, 0, MLD_BYTES);
    message[0] = MLD_QUERY;
    assert_no_part_counts(sent_bytes + 1);
    ethernet_write16(message + MESSAGE_CHECKSUM, (uint16_t)~sum_of_mld(frame, MLD_BYTES));
    assert_no_part_counts(sent_bytes);
    world_groups_answer(&groups, frame, sent_bytes, &sender);
    assert_int_equal(sent_count, 1);
    assert_memory_equal(sent + IPV6_DESTINATION, usual.groups[1], GROUP_BYTES);
}

TEST(test_world_groups_a_malformed_filter_changes_nothing, subscribe)
{
    assert_int_equal(set(&usual, 1), -1);
    assert_int_equal(set(&(struct frame_filter){.group_count = 255}, 0), -1);
    assert_int_equal(set(&(struct frame_filter){.port_count = 255}, 0), -1);
    assert_int_equal(set(&(struct frame_filter){.group_count = 1, .groups = {{10}}}, 0), -1);
    assert_memory_equal(&groups.filter, &usual, sizeof usual);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
