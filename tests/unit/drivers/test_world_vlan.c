/* Which frames pass between a world and its VLAN (drivers/net/world_vlan.c). */

/* NOLINTNEXTLINE(bugprone-suspicious-include): metal code is in no host library */
#include "drivers/net/world_vlan.c"

#include "tests/unit/support/test.h"

enum { BYTES = ETHERNET_HEADER_BYTES + IPV4_HEADER_BYTES_MIN, TAGGED = BYTES + ETHERNET_TAG_BYTES };

static const struct vlan vlan = {.id = 20, .prefix_bits = 24, .address = {10, 2, 0, 5}}, none;
static const uint8_t own[] = {10, 2, 0, 5}, device[] = {10, 2, 0, 9}, subnet[] = {10, 2, 0, 255};
static const uint8_t first[] = {10, 1, 0, 5}, client[] = {10, 1, 0, 9}, zeros[4];
static uint8_t frame[ETHERNET_FRAME_BYTES_MIN];

static uint8_t *packet(const uint8_t *source, const uint8_t *destination)
{
    memset(frame, 0, sizeof frame);
    ethernet_write16(frame + ETHERNET_TYPE, ETHERNET_TYPE_IPV4);
    memcpy(frame + IPV4_SOURCE, source, IPV4_ADDRESS_BYTES);
    memcpy(frame + IPV4_DESTINATION, destination, IPV4_ADDRESS_BYTES);
    return frame;
}

static uint8_t *tag(uint16_t control, uint8_t *plain)
{
    memmove(plain + 16, plain + 12, sizeof frame - 16);
    ethernet_write16(plain + 12, 0x8100);
    ethernet_write16(plain + 14, control);
    return plain;
}

static enum world_vlan_kind receive(uint16_t control, uint8_t *plain)
{
    return world_vlan_untag(&vlan, tag(control, plain), sizeof frame);
}

TEST(test_world_vlan_the_world_sends_only_within_the_subnet)
{
    assert_true(world_vlan_may_send(&vlan, packet(own, device), BYTES));
    const uint8_t *refused[][2] = {{own, client}, {first, device}, {device, subnet}};
    for (unsigned i = 0; i < sizeof refused / sizeof *refused; i++) {
        assert_true(world_vlan_applies(&vlan, packet(refused[i][0], refused[i][1]), BYTES));
        assert_false(world_vlan_may_send(&vlan, frame, BYTES));
    }
    assert_false(world_vlan_applies(&vlan, packet(first, client), BYTES));
}

TEST(test_world_vlan_only_the_node_adds_a_tag)
{
    assert_true(world_vlan_applies(&vlan, tag(20, packet(own, device)), TAGGED));
    assert_false(world_vlan_may_send(&vlan, frame, TAGGED));
    assert_int_equal(world_vlan_tag(&vlan, packet(first, client), BYTES), BYTES);
    assert_int_equal(world_vlan_tag(&none, packet(zeros, client), BYTES), BYTES);
    assert_int_equal(world_vlan_tag(&vlan, packet(own, device), BYTES), TAGGED);
    assert_memory_equal(frame + 12, "\x81\0\0\x14\x08\0", 6);
}

TEST(test_world_vlan_only_the_owners_id_is_received)
{
    assert_int_equal(receive(0xe000 | 20, packet(device, own)), WORLD_VLAN_UNICAST);
    assert_int_equal(receive(21, packet(device, own)), WORLD_VLAN_DROP);
    assert_int_equal(receive(20, tag(20, packet(device, own))), WORLD_VLAN_DROP);
    assert_int_equal(world_vlan_untag(&vlan, packet(device, own), TAGGED), WORLD_VLAN_DROP);
}

TEST(test_world_vlan_only_the_subnet_is_received)
{
    assert_int_equal(receive(20, packet(device, subnet)), WORLD_VLAN_BROADCAST);
    assert_int_equal(receive(20, packet(device, first)), WORLD_VLAN_DROP);
    assert_int_equal(receive(20, packet(client, own)), WORLD_VLAN_DROP);
    assert_int_equal(receive(20, packet(own, own)), WORLD_VLAN_DROP);
}

TEST(test_world_vlan_tcp_fragments_and_truncated_frames_are_dropped)
{
    packet(device, own)[IPV4_PROTOCOL] = IPV4_PROTOCOL_TCP;
    ethernet_write16(frame + IPV4_FRAGMENT, IPV4_FRAGMENT_MORE);
    assert_int_equal(receive(20, frame), WORLD_VLAN_DROP);
    for (size_t bytes = ETHERNET_HEADER_BYTES; bytes < TAGGED; bytes++) {
        assert_int_equal(world_vlan_untag(&vlan, tag(20, packet(device, own)), bytes),
                         WORLD_VLAN_DROP);
    }
}

int main(void)
{
    return tests_run(NULL, NULL);
}
