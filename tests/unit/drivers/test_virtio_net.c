/* VERIFY: the card's driver (drivers/nic/virtio_net.c) asks for what it needs, keeps to what the
 * card says of its wire, and gives it the reset that it asks for. The card is fake_virtio.h. */
#include <stdlib.h>
#include <string.h>

/* NOLINTBEGIN(bugprone-suspicious-include): metal code is in no host library */
#include "drivers/virtio.c"

#include "tests/unit/support/test.h"

/* VIRTIO 1.0, 4.1.3.1: a card may answer only if a field is read by its own width. */
static uint16_t read16_of_strict_card(const struct virtio_device *of, unsigned offset)
{
    return offset >= 6 ? virtio_config_read16(of, offset) : 0xffff; /* before: bytes */
}

#define virtio_config_read16 read16_of_strict_card
#include "drivers/nic/virtio_net.c"
/* NOLINTEND(bugprone-suspicious-include) */
#include "tests/unit/support/fake_virtio.h"

enum { MS = 1000000 };

#define OFFERED_VERSION_1 1u /* of the upper half */
#define OFFERED_MTU (1u << 3)
#define OFFERED_ADDRESS (1u << 5)
#define OFFERED_CONTROL (1u << 17 | 1u << 18)

static unsigned frames;

static void received(uint8_t *frame, size_t bytes)
{
    (void)frame;
    (void)bytes;
    frames++;
}

/* Start the driver anew with a card that offers `offered` and has a wire for packets of `told`. */
static enum status start(uint32_t offered, uint16_t told)
{
    started = false;
    frames = 0;
    fake_virtio_reset(OFFERED_VERSION_1 | offered);
    memcpy(fake_virtio.config + 10, &told, sizeof told);
    return virtio_net_start(0);
}

/* The card receives a frame of `bytes` bytes into the first buffer that it was given. */
static void card_receives(uint32_t bytes)
{
    uint16_t used = receive_queue.used.index;
    receive_queue.used.ring[used % receive_queue.size].entry = receive_queue.available.ring[0];
    receive_queue.used.ring[used % receive_queue.size].bytes = HEADER_BYTES + bytes;
    receive_queue.used.index = (uint16_t)(used + 1);
}

/* VIRTIO 1.0, 5.1.6.5.2: a device drops frames for addresses that it was not told. */
TEST(test_virtio_net_card_is_told_to_pass_all_frames)
{
    uint16_t entry;
    struct virtio_descriptor command;
    assert_int_equal(start(OFFERED_CONTROL, 0), STATUS_OK);
    assert_int_equal(fake_virtio.common.queue_select, 2);
    assert_true(fake_virtio_take(&entry, &command));
    assert_int_equal(command.bytes, 3);
    static const uint8_t promiscuous_on[] = {0, 0, 1};
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): a device is told addresses as numbers */
    assert_memory_equal((const void *)command.address, promiscuous_on, sizeof promiscuous_on);
    assert_true(command.flags & VIRTIO_DESCRIPTOR_NEXT);
    const struct virtio_descriptor *answer = &control_queue.descriptors[command.next];
    assert_int_equal(answer->bytes, 1);
    assert_int_equal(answer->flags, VIRTIO_DESCRIPTOR_WRITE);
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): as above */
    *(uint8_t *)answer->address = 1;
    fake_virtio_finish(entry, 1);
    virtio_net_poll(received);
    assert_non_null(strstr(fake_virtio.log, "refuses to pass frames for all addresses"));
}

TEST(test_virtio_net_card_without_a_filter_to_set_is_used_with_a_warning)
{
    assert_int_equal(start(0, 0), STATUS_OK);
    assert_non_null(strstr(fake_virtio.log, "cannot be told to pass frames for all addresses"));
    assert_int_equal(virtio_net_mtu(), 1500);
    card_receives(60);
    virtio_net_poll(received);
    assert_int_equal(frames, 1);
}

/* VIRTIO 1.0, 5.1.4.2: a driver that negotiated the size sends nothing larger. */
TEST(test_virtio_net_size_of_packets_is_the_wire_s)
{
    assert_int_equal(start(OFFERED_MTU, 1400), STATUS_OK);
    assert_int_equal(virtio_net_mtu(), 1400);
    assert_int_equal(start(OFFERED_MTU, 65535), STATUS_OK);
    assert_int_equal(virtio_net_mtu(), 9000);
    assert_int_equal(start(OFFERED_MTU, 575), STATUS_UNSUPPORTED);
    assert_non_null(strstr(fake_virtio.log, "packets of 575 bytes; at least 576 are needed"));
}

TEST(test_virtio_net_address_is_read_byte_by_byte)
{
    static const uint8_t address[] = {2, 0x45, 0x49, 0, 1, 3};
    uint8_t told[sizeof address];
    assert_int_equal(start(OFFERED_ADDRESS, 0), STATUS_OK);
    memcpy(fake_virtio.config, address, sizeof address);
    virtio_net_address(told);
    assert_memory_equal(told, address, sizeof address);
}

TEST(test_virtio_net_card_that_asks_for_a_reset_works_again)
{
    assert_int_equal(start(OFFERED_MTU, 1400), STATUS_OK);
    fake_virtio.now_ns += NET_RESET_MS * (uint64_t)MS;
    assert_non_null(virtio_net_place());
    virtio_net_commit(60);
    card_receives(60);
    fake_virtio_ask_for_reset();
    virtio_net_poll(received);
    assert_int_equal(frames, 0); /* what it has told by then may be anything */
    assert_int_equal(fake_virtio.common.status, 15);
    for (unsigned sent = 0; sent < NET_FRAMES_MAX; sent++) {
        assert_non_null(virtio_net_place());
        virtio_net_commit(60);
    }
    assert_null(virtio_net_place());
    card_receives(60);
    virtio_net_poll(received);
    assert_int_equal(frames, 1);
}

TEST(test_virtio_net_card_that_breaks_the_rules_again_and_again_is_reset_in_turns)
{
    assert_int_equal(start(0, 0), STATUS_OK);
    receive_queue.used.index = NET_FRAMES_MAX + 1;
    assert_true(virtio_net_poll(received)); /* it is looked at again at once */
    assert_false(virtio_net_poll(received));
    assert_int_equal(fake_virtio.common.status, 0);
    assert_null(virtio_net_place());
    fake_virtio.now_ns += NET_RESET_MS * (uint64_t)MS;
    virtio_net_poll(received);
    assert_int_equal(fake_virtio.common.status, 15);
    assert_non_null(virtio_net_place());
}

TEST(test_virtio_net_card_that_cannot_be_set_up_again_restarts_the_node)
{
    assert_int_equal(start(0, 0), STATUS_OK);
    fake_virtio.now_ns += NET_RESET_MS * (uint64_t)MS;
    fake_virtio.common.features = 0;
    fake_virtio_ask_for_reset();
    if (setjmp(fake_virtio_restarted) == 0) {
        virtio_net_poll(received);
        fail_msg("the node goes on");
    }
    assert_non_null(strstr(fake_virtio.log, "cannot be set up again"));
}

int main(void)
{
    return tests_run(NULL, NULL);
}
