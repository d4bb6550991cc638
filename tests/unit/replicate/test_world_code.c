/* New code for a running world: handed out in pieces, exchanged all at once
 * (replicate/world/world_code.h). */
#include <string.h>

#include "replicate/limits.h"
#include "tests/unit/support/test.h"
#include "tests/unit/support/world_sides.h"

static int set_up(void **state)
{
    (void)sides_set_up(state);
    struct sides *sides = *state;
    sides_speak_of_programs(sides);
    sides_born(sides);
    return 0;
}

/* Of the heap, behind what counts as code. */
static uint64_t heap_of(struct side *side)
{
    assert_true(side_heap(side) < ABI_IMAGE_BASE + ABI_CODE_BYTES);
    return ABI_IMAGE_BASE + ABI_CODE_BYTES;
}

static uint64_t call(struct side *side, uint64_t number, uint64_t a, uint64_t b, uint64_t c)
{
    uint64_t result = 77;
    const uint64_t arguments[4] = {a, b, c, 0};
    assert_true(world_call(side->world, number, arguments, &result));
    return result;
}

static void read_world(struct side *side, uint64_t address, void *to, size_t bytes)
{
    assert_int_equal(image_read(world_image(side->world), address - ABI_WORLD_BASE, to, bytes),
                     STATUS_OK);
}

TEST(test_code_comes_in_pieces_up_to_its_end, set_up, sides_tear_down)
{
    struct sides *sides = *state;
    struct side *host = &sides->side[0];
    uint8_t piece[100];
    uint64_t heap = heap_of(host);
    assert_int_equal(call(host, ABI_CALL_CODE, 64, heap + 5, sizeof piece), sizeof piece);
    read_world(host, heap + 5, piece, sizeof piece);
    assert_memory_equal(piece, sides->elf + 64, sizeof piece);
    assert_int_equal(call(host, ABI_CALL_CODE, sizeof sides->elf - 3, heap, sizeof piece), 3);
    assert_int_equal(call(host, ABI_CALL_CODE, sizeof sides->elf, heap, 1), 0);
    assert_int_equal(call(host, ABI_CALL_CODE, UINT64_MAX, heap, 1), 0);
}

TEST(test_code_goes_into_the_heap_only, set_up, sides_tear_down)
{
    struct sides *sides = *state;
    struct side *host = &sides->side[0];
    const uint64_t fault = (uint64_t)-ABI_EFAULT, invalid = (uint64_t)-ABI_EINVAL;
    uint64_t heap = heap_of(host), end = side_heap(host) + side_info(host).heap_bytes;
    assert_int_equal(call(host, ABI_CALL_CODE, 0, side_heap(host) - 1, 10), fault);
    assert_int_equal(call(host, ABI_CALL_CODE, 0, end - 9, 10), fault);
    assert_int_equal(call(host, ABI_CALL_CODE, 0, UINT64_MAX - 3, 10), fault);
    assert_int_equal(call(host, ABI_CALL_CODE, 0, heap, 0), invalid);
    assert_int_equal(call(host, ABI_CALL_CODE, 0, heap, ABI_CODE_PIECE_BYTES + 1), invalid);
    assert_int_equal(call(host, ABI_CALL_RENEW, heap + 8, 0, 0), invalid);
    assert_int_equal(call(host, ABI_CALL_RENEW, ABI_IMAGE_BASE, 0, 0), invalid);
    assert_int_equal(call(host, ABI_CALL_RENEW, heap - ABI_PAGE_BYTES, 0, 0), invalid);
    assert_int_equal(call(host, ABI_CALL_RENEW, end - ABI_PAGE_BYTES, 0, 0), invalid);
}

/* ... on the standby, too, and a second exchange brings the old code back. */
TEST(test_new_code_and_old_code_change_places_in_one_epoch, set_up, sides_tear_down)
{
    struct sides *sides = *state;
    struct side *host = &sides->side[0], *standby = &sides->side[1];
    static const char new_code[] = "new code";
    char old_code[sizeof new_code], found[sizeof new_code];
    uint64_t heap = heap_of(host);
    read_world(host, ABI_IMAGE_BASE, old_code, sizeof old_code);
    assert_true(side_poke(host, heap, new_code, sizeof new_code));
    assert_int_equal(call(host, ABI_CALL_RENEW, heap, 0, 0), 0);
    read_world(host, heap, found, sizeof found);
    assert_memory_equal(found, old_code, sizeof found);
    sides_pass(sides, 1000);
    side_settle(host);
    sides_commit(sides, host, standby, SIDES_LOG_MAX);
    read_world(standby, ABI_IMAGE_BASE, found, sizeof found);
    assert_memory_equal(found, new_code, sizeof found);
    assert_int_equal(call(host, ABI_CALL_RENEW, heap, 0, 0), 0);
    read_world(host, ABI_IMAGE_BASE, found, sizeof found);
    assert_memory_equal(found, old_code, sizeof found);
}

/* Nothing has changed then, and the call is made again when the epoch has ended. */
TEST(test_exchange_waits_for_room_in_the_epoch, set_up, sides_tear_down)
{
    struct sides *sides = *state;
    struct side *host = &sides->side[0];
    uint64_t heap = heap_of(host), result = 77;
    const uint64_t arguments[4] = {heap, 0, 0, 0};
    uint8_t byte = 1, before, after;
    for (uint32_t i = 0; i < DIRTY_PAGES_MAX - DIRTY_PAGES_RESERVE - 1; i++)
        assert_true(side_poke(host, heap + ABI_CODE_BYTES + i * ABI_PAGE_BYTES, &byte, 1));
    read_world(host, ABI_IMAGE_BASE, &before, 1);
    assert_false(world_call(host->world, ABI_CALL_RENEW, arguments, &result));
    read_world(host, ABI_IMAGE_BASE, &after, 1);
    assert_int_equal(before, after);
    sides_pass(sides, 1000);
    side_settle(host);
    assert_true(world_call(host->world, ABI_CALL_RENEW, arguments, &result));
    assert_int_equal(result, 0);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
