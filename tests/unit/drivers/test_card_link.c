/* Which NIC drivers/nic/card.c uses while links come and go, and what becomes of frames. */
#include <string.h>

#include "drivers/limits.h"
#include "drivers/nic/card.h"
#include "drivers/nic/card_kind.h"
#include "tests/unit/support/fake_board.h"
#include "tests/unit/support/test.h"

enum { NICS = 3, ROUND_MS = NICS * (CARD_SEARCH_MS + 2 * CARD_CHECK_MS) };

static const uint8_t unknown[6] = {9};
static bool links[NICS];
static unsigned started, starts, link_ups;

static unsigned none(void)
{
    return 0;
}

static unsigned count(void)
{
    return NICS;
}

static enum status start(unsigned n)
{
    started = n;
    starts++;
    return STATUS_OK;
}

static void stop(void)
{
    started = NICS;
}

static void address(uint8_t *mac)
{
    memset(mac, (int)started, 6);
}

static bool has_link(void)
{
    return links[started];
}

static unsigned mtu(void)
{
    return started == 1 ? 1500 : 9000;
}

static uint8_t *place(void)
{
    static uint8_t frame[NET_FRAME_BYTES_MAX];
    return frame;
}

const struct card_kind intel_kind = {.count = none};
const struct card_kind virtio_net_kind = {.name = "test",
                                          .count = count,
                                          .start = start,
                                          .stop = stop,
                                          .address = address,
                                          .has_link = has_link,
                                          .mtu = mtu,
                                          .place = place};

static int set_up(void **state)
{
    (void)state;
    fake_board_reset();
    memset(links, 0, sizeof links);
    return 0;
}

static void run(unsigned duration_ms, bool awaits_peers)
{
    starts = link_ups = 0;
    for (unsigned ms = 0; ms < duration_ms; ms += CARD_CHECK_MS) {
        fake_board.now_ns += CARD_CHECK_MS * 1000000ull;
        link_ups += card_check_link(fake_board.now_ns, awaits_peers);
    }
}

TEST(test_card_first_with_a_link_is_chosen_at_boot, set_up)
{
    links[1] = links[2] = true;
    assert_int_equal(card_start(unknown), STATUS_OK);
    assert_int_equal(started, 1);
}

TEST(test_card_late_link_is_found_and_then_kept, set_up)
{
    assert_int_equal(card_start(unknown), STATUS_OK);
    assert_int_equal(card_mtu(), 1500);
    run(2 * ROUND_MS, false);
    links[1] = true;
    run(ROUND_MS, false);
    assert_int_equal(link_ups, 1);
    links[1] = false;
    links[2] = true;
    run(ROUND_MS, false);
    assert_int_equal(started, 1);
}

TEST(test_card_without_peers_returns_to_the_first_with_a_link_and_the_mtu, set_up)
{
    links[2] = true;
    assert_int_equal(card_start(unknown), STATUS_OK);
    links[1] = true;
    run(CARD_PEERS_MS + ROUND_MS, true);
    assert_int_equal(started, 2);
    links[0] = true;
    run(CARD_PEERS_MS, true);
    assert_int_equal(started, 0);
    run(2 * CARD_PEERS_MS, true);
    assert_int_equal(starts, 0);
}

TEST(test_card_that_is_named_is_kept_without_a_link, set_up)
{
    links[0] = true;
    assert_int_equal(card_start((const uint8_t[]){1, 1, 1, 1, 1, 1}), STATUS_OK);
    run(CARD_PEERS_MS, true);
    assert_int_equal(started, 1);
    assert_int_equal(starts, 0);
}

TEST(test_card_without_a_link_keeps_no_frames_and_a_bounce_is_no_loss, set_up)
{
    links[0] = true;
    assert_int_equal(card_start(unknown), STATUS_OK);
    run(NET_RESET_MS, false);
    for (unsigned loss = 0; loss < 2; loss++) {
        links[0] = false;
        run(ROUND_MS, false);
        assert_int_equal(starts, loss == 0);
        assert_null(card_place());
        links[0] = true;
        run(CARD_CHECK_MS, false);
        assert_non_null(card_place());
    }
}

int main(void)
{
    return tests_run(NULL, NULL);
}
