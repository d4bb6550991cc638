/* VERIFY: the driver of Intel's card (drivers/e1000e.c) passes frames both ways, believes the card
 * nothing, and sets it up again when it stands still. The test is the card. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "drivers/card.h"

#include "drivers/e1000e.c" /* NOLINT(bugprone-suspicious-include): metal code is in no host library */
#include "tests/unit/support/fake_board.h"

enum { FRAME_BYTES = 100, SECOND = 1000000000 };

static const uint8_t own_address[] = {2, 0, 0, 1, 2, 3};

/* -- another kind, of which there are as many as a test wants -- */

static unsigned others;
static bool other_has_link;
static int other_started;

static unsigned other_count(void)
{
    return others;
}

static enum status other_start(unsigned n)
{
    other_started = (int)n;
    return STATUS_OK;
}

static void other_stop(void)
{
    other_started = -1;
}

static void other_address(uint8_t *mac)
{
    memset(mac, 0, ETHERNET_ADDRESS_BYTES);
}

static bool other_link(void)
{
    return other_has_link;
}

static unsigned other_mtu(void)
{
    return NET_MTU_MAX;
}

const struct card_kind virtio_net_kind = {.name = "other",
                                          .count = other_count,
                                          .start = other_start,
                                          .stop = other_stop,
                                          .address = other_address,
                                          .has_link = other_link,
                                          .mtu = other_mtu};

/* -- the card -- */

static unsigned resets, sent, received_put;
static size_t sent_bytes;
static bool sends;

static uint32_t *card_register(unsigned offset)
{
    return &fake_board.registers[offset / 4];
}

static void written(unsigned offset, uint32_t before)
{
    (void)before;
    if (offset == CONTROL && (*card_register(CONTROL) & CONTROL_RESET) != 0) {
        *card_register(CONTROL) = 0;
        resets++;
        received_put = 0;
        sent = 0;
    }
    if (offset == TRANSMIT_RING + RING_TAIL && sends) {
        while (sent % NET_FRAMES_MAX != *card_register(offset)) {
            volatile struct transmit_entry *entry = &transmit_ring[sent++ % NET_FRAMES_MAX];
            assert_int_equal(entry->command, SEND);
            sent_bytes = entry->bytes;
            entry->status = DONE;
        }
    }
}

/* The card receives a frame, and says these things of it. */
static void card_receives(uint16_t bytes, uint8_t status, uint8_t errors)
{
    volatile struct receive_entry *entry = &receive_ring[received_put++ % NET_FRAMES_MAX];
    memset(fake_board_memory(entry->address), (int)received_put, FRAME_BYTES);
    entry->bytes = bytes;
    entry->errors = errors;
    entry->status = status;
}

/* -- tests -- */

static unsigned frames;
static uint8_t first_byte;

static void take_frame(uint8_t *frame, size_t bytes)
{
    assert_int_equal(bytes, FRAME_BYTES);
    first_byte = frame[0];
    frames++;
}

static int begin(void **state)
{
    (void)state;
    fake_board_reset();
    fake_board.device = 0x10d3;
    fake_board.write = written;
    memcpy(card_register(ADDRESS), own_address, sizeof own_address);
    *card_register(STATUS) = STATUS_LINK;
    *card_register(STORED) = STORED_READ;
    resets = frames = others = 0;
    other_started = -1;
    sends = true;
    assert_int_equal(card_start(own_address), STATUS_OK);
    assert_int_equal(card_mtu(), 1500);
    return 0;
}

static void send_frame(void)
{
    uint8_t *frame = card_place();
    assert_non_null(frame);
    memset(frame, 1, FRAME_BYTES);
    card_commit(FRAME_BYTES);
}

static void test_e1000e_passes_frames_for_ever(void **state)
{
    (void)state;
    for (unsigned i = 1; i <= 3 * NET_FRAMES_MAX; i++) {
        card_receives(FRAME_BYTES, DONE | WHOLE, 0);
        card_poll(take_frame);
        assert_int_equal(frames, i);
        assert_int_equal(first_byte, (uint8_t)i);
        send_frame();
        card_flush();
        assert_int_equal(sent, i);
        assert_int_equal(sent_bytes, FRAME_BYTES);
    }
}

static void test_e1000e_frames_that_cannot_be_are_dropped(void **state)
{
    (void)state;
    card_receives(BUFFER_BYTES + 1, DONE | WHOLE, 0);
    card_receives(13, DONE | WHOLE, 0);
    card_receives(FRAME_BYTES, DONE, 0);
    card_receives(FRAME_BYTES, DONE | WHOLE, 1);
    card_poll(take_frame);
    assert_int_equal(frames, 0);
    card_receives(FRAME_BYTES, DONE | WHOLE, 0);
    card_poll(take_frame);
    assert_int_equal(frames, 1);
}

/* Each message forbids the next one, so it is allowed again behind the look at the ring. */
static void test_e1000e_may_interrupt_again_after_each_interrupt(void **state)
{
    (void)state;
    *card_register(CAUSES_ENABLE) = 0;
    card_poll(take_frame);
    assert_int_equal(*card_register(CAUSES_ENABLE), 0);
    fake_board_interrupt();
    card_poll(take_frame);
    assert_int_equal(*card_register(CAUSES_ENABLE), CAUSE_RECEIVED);
}

static void test_e1000e_that_sends_nothing_has_no_room_and_is_reset(void **state)
{
    (void)state;
    unsigned before = resets;
    sends = false;
    card_poll(take_frame);
    for (unsigned i = 0; i < NET_FRAMES_MAX - 1; i++) {
        send_frame();
    }
    assert_null(card_place());
    card_poll(take_frame);
    assert_int_equal(resets, before);
    fake_board.now_ns += 3ull * SECOND;
    card_poll(take_frame);
    assert_int_equal(resets, before + 1);
    assert_non_null(strstr(fake_board.log, "the card sends nothing"));
    sends = true;
    send_frame();
    card_flush();
    assert_int_equal(sent, 1);
}

static void test_e1000e_without_a_link_waits(void **state)
{
    (void)state;
    unsigned before = resets;
    sends = false;
    *card_register(STATUS) = 0;
    send_frame();
    card_flush();
    fake_board.now_ns += 60ull * SECOND;
    card_poll(take_frame);
    assert_int_equal(resets, before);
}

static void test_card_that_the_configuration_names_is_chosen(void **state)
{
    (void)state;
    others = 2;
    other_has_link = true;
    assert_int_equal(card_start(own_address), STATUS_OK);
    assert_int_equal(card_mtu(), 1500);
    assert_int_equal(other_started, -1);
}

static void test_card_with_a_link_is_chosen_where_none_is_named(void **state)
{
    (void)state;
    static const uint8_t unknown[] = {2, 9, 9, 9, 9, 9};
    others = 1;
    other_has_link = false;
    assert_int_equal(card_start(unknown), STATUS_OK);
    assert_int_equal(card_mtu(), 1500);
    other_has_link = true;
    assert_int_equal(card_start(unknown), STATUS_OK);
    assert_int_equal(card_mtu(), NET_MTU_MAX);
    assert_int_equal(other_started, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_e1000e_passes_frames_for_ever, begin),
        cmocka_unit_test_setup(test_e1000e_frames_that_cannot_be_are_dropped, begin),
        cmocka_unit_test_setup(test_e1000e_may_interrupt_again_after_each_interrupt, begin),
        cmocka_unit_test_setup(test_e1000e_that_sends_nothing_has_no_room_and_is_reset, begin),
        cmocka_unit_test_setup(test_e1000e_without_a_link_waits, begin),
        cmocka_unit_test_setup(test_card_that_the_configuration_names_is_chosen, begin),
        cmocka_unit_test_setup(test_card_with_a_link_is_chosen_where_none_is_named, begin),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
