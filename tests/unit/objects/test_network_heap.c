/* objects/network/heap.c: pieces that never overlap, whatever is taken and given back. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "objects/network/heap.c" /* NOLINT(bugprone-suspicious-include): no library has it */

#include "tests/unit/support/test.h"

#define PIECES (NETWORK_HEAP_BYTES / 1680) /* the half that is taken at a time fills the heap */

static bool world_is_full = true;

bool pools_world_is_full(void)
{
    return world_is_full;
}

size_t pools_heap_bytes_max(void)
{
    return (size_t)2 * NETWORK_HEAP_BYTES;
}

_Noreturn void world_check_failed(const char *what, const char *file, int line)
{
    fprintf(stderr, "%s:%d: %s\n", file, line, what);
    abort();
}

#define STEPS 200000

static uint64_t seed = 20261222;

static uint64_t next_random(void)
{
    seed ^= seed << 13;
    seed ^= seed >> 7;
    seed ^= seed << 17;
    return seed;
}

/* As the network has them: heads, whole segments, now and then a long datagram. */
static size_t random_size(void)
{
    static const size_t most[] = {16, 100, 300, 1600, 1600, 1600, 9000, 66000};
    return next_random() % most[next_random() % (sizeof most / sizeof *most)];
}

static bool has_only(const uint8_t *memory, size_t bytes, uint8_t wanted)
{
    for (size_t i = 0; i < bytes; i++) {
        if (memory[i] != wanted)
            return false;
    }
    return true;
}

TEST(test_heap_pieces_keep_what_stands_in_them)
{
    static uint8_t *taken[PIECES];
    static size_t sizes[PIECES];
    unsigned refused = 0;
    for (unsigned step = 0; step < STEPS; step++) {
        unsigned i = (unsigned)(next_random() % PIECES);
        if (taken[i] != NULL) {
            assert_true(has_only(taken[i], sizes[i], (uint8_t)i));
            heap_give_back(taken[i]);
            taken[i] = NULL;
            continue;
        }
        sizes[i] = random_size();
        taken[i] = heap_take(sizes[i]);
        refused += taken[i] == NULL;
        if (taken[i] == NULL)
            continue;
        assert_int_equal((uintptr_t)taken[i] % 16, 0);
        memset(taken[i], (int)i & 255, sizes[i]);
    }
    assert_true(refused > 0 && refused < STEPS / 4); /* it was full at times */
    for (unsigned i = 0; i < PIECES; i++) {
        if (taken[i] != NULL)
            heap_give_back(taken[i]);
    }
    assert_int_equal(heap_used(), 0);
}

TEST(test_heap_is_one_piece_again_when_all_was_given_back)
{
    void *most = heap_take(NETWORK_HEAP_BYTES / 16 * 15);
    assert_non_null(most);
    assert_null(heap_take(NETWORK_HEAP_BYTES / 8));
    heap_give_back(most);
}

TEST(test_heap_refuses_more_than_it_has)
{
    assert_null(heap_take(NETWORK_HEAP_BYTES));
    assert_null(heap_take(SIZE_MAX));
    assert_null(heap_take_zeros(SIZE_MAX / 2, 4));
    void *nothing = heap_take(0);
    assert_non_null(nothing);
    heap_give_back(nothing);
}

TEST(test_heap_grows_to_its_limit_before_it_uses_its_reserve)
{
    const size_t bytes = 1u << 16;
    void **last = NULL, **next;
    world_is_full = false;
    while ((next = heap_take(bytes)) != NULL) {
        *next = last;
        last = next;
        assert_true(heap_static_left() >= NETWORK_HEAP_RESERVE_BYTES ||
                    heap_used() > pools_heap_bytes_max());
    }
    assert_in_range(heap_used(), pools_heap_bytes_max(),
                    pools_heap_bytes_max() + NETWORK_HEAP_RESERVE_BYTES + bytes);
    for (; last != NULL; last = next) {
        next = *last;
        heap_give_back(last);
    }
    assert_int_equal(heap_used(), 0);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
