/* The processor's tables for the address spaces of a world's programs (kernel/memory/space.h): held
 * against a plain list of what was shown, through random orders of all that can happen. */
#include <stdlib.h>
#include <string.h>

#include "include/abi/abi.h"
#include "kernel/memory/space.c" // NOLINT(bugprone-suspicious-include): metal code is in no host library
#include "tests/unit/support/fake_machine.h"
#include "tests/unit/support/test.h"

enum { PAGES = 2048, ROOTS = 40, STEPS = 200000, RESERVED_MAX = 16 };

#define FRAMES 0x100000000ull
#define HIGH 0x7f0000000000ull

static struct spaces *spaces;
static const struct frame_piece pieces[3] = {{FRAMES, 0, 20}, {FRAMES / 2, 20, PAGES - 20}};
static struct stale stale;
static uint64_t kernel_root[ENTRIES], own[ENTRIES], own_first[ENTRIES];
static void *reserved[RESERVED_MAX];
static unsigned reserved_count, left_count;
static bool writable[PAGES];

static void *reserve(size_t bytes, size_t alignment)
{
    size_t rounded = (bytes + alignment - 1) / alignment * alignment;
    void *memory = aligned_alloc(alignment, rounded);
    assert_non_null(memory);
    assert_true(reserved_count < RESERVED_MAX);
    reserved[reserved_count++] = memory;
    return memset(memory, 0, rounded);
}

static uint64_t physical(const void *memory)
{
    return (uint64_t)memory;
}

static void leave(void)
{
    stale.count = 0;
    left_count++;
}

static bool is_writable(uint32_t page)
{
    return writable[page];
}

static int set_up(void **state)
{
    (void)state;
    for (unsigned i = 0; i < ENTRIES; i++) {
        kernel_root[i] = i < ENTRIES / 2 ? 0 : 0x1000 * i + 3;
        own[i] = 0xa0000000 + 0x1000 * i + 7;
        own_first[i] = 0xb0000000 + 0x1000 * i + 7;
    }
    const struct spaces_config config = {.reserve = reserve,
                                         .physical = physical,
                                         .leave = leave,
                                         .frames = PAGES,
                                         .pieces = pieces,
                                         .kernel = kernel_root,
                                         .own = own,
                                         .own_first = own_first,
                                         .stale = &stale};
    memset(writable, 0, sizeof writable);
    stale.count = left_count = 0;
    return spaces_create(&spaces, &config) == STATUS_OK ? 0 : -1;
}

static int tear_down(void **state)
{
    (void)state;
    while (reserved_count > 0) {
        free(reserved[--reserved_count]);
    }
    return 0;
}

static uint64_t root_of(unsigned number)
{
    return ABI_IMAGE_BASE + number * ABI_PAGE_BYTES;
}

/* What the processor finds at `address` with these tables; 0: a fault. */
static uint64_t walk(uint64_t tables, uint64_t address)
{
    uint64_t table = tables;
    for (unsigned shift = 39; shift >= 12; shift -= 9) {
        uint64_t entry = ((const uint64_t *)table)[address >> shift & (ENTRIES - 1)];
        if ((entry & ENTRY_PRESENT) == 0 || shift == 12) {
            return entry;
        }
        table = entry & ENTRY_ADDRESS;
    }
    return 0;
}

static void show_page(unsigned number, uint64_t address, uint32_t page, bool write)
{
    const struct space_view view = space_look(spaces, root_of(number), address);
    space_show(spaces, &view, address, page, write, false);
}

TEST(test_space_that_overlaps_is_stale_in_the_window_too, set_up, tear_down)
{
    const uint64_t address = 3ull << 30, open = spaces_enter(spaces, root_of(0));
    assert_false(spaces_roots(spaces).overlaps);
    const struct space_view view = space_look_overlapping(spaces, root_of(0), address);
    space_show(spaces, &view, address, 7, true, false);
    assert_true(spaces_roots(spaces).overlaps);
    assert_true((walk(open, ABI_OVERLAP_WINDOW + address) & ENTRY_WRITABLE) != 0);
    spaces_protect(spaces, 7);
    assert_int_equal(stale.count, 2);
    assert_true(stale.addresses[0] == address);
    assert_true(stale.addresses[1] == ABI_OVERLAP_WINDOW + address);
    spaces_check(spaces, is_writable);
    spaces_drop(spaces);
    (void)spaces_enter(spaces, root_of(0));
    assert_false(spaces_roots(spaces).overlaps);
}

TEST(test_space_has_the_kernel_and_the_own_memory_in_their_places, set_up, tear_down)
{
    const uint64_t *top = (const uint64_t *)spaces_enter(spaces, root_of(0));
    assert_memory_equal(top + 256, kernel_root + 256, 256 * sizeof *top);
    const uint64_t *pointers = (const uint64_t *)(top[0] & ENTRY_ADDRESS);
    assert_memory_equal(pointers + 1, own + 1, 63 * sizeof *top);
    assert_true(pointers[64] == 0);
    const uint64_t *directory = (const uint64_t *)(pointers[0] & ENTRY_ADDRESS);
    assert_true(directory[127] == 0);
    assert_memory_equal(directory + 128, own_first + 128, 384 * sizeof *top);
}

TEST(test_space_shows_a_page_where_it_was_put_and_in_its_space_alone, set_up, tear_down)
{
    writable[7] = true;
    show_page(1, HIGH, 7, true);
    uint64_t tables = spaces_enter(spaces, root_of(1));
    assert_true(walk(tables, HIGH) == ((FRAMES + 7 * PAGE_BYTES) | ENTRY_PRESENT | ENTRY_USER |
                                       ENTRY_WRITABLE | ENTRY_DIRTY | ENTRY_NO_EXECUTE));
    assert_true(walk(tables, HIGH + PAGE_BYTES) == 0);
    assert_true(walk(spaces_enter(spaces, root_of(2)), HIGH) == 0);
}

TEST(test_space_protected_page_can_be_written_to_nowhere, set_up, tear_down)
{
    writable[7] = true;
    show_page(1, HIGH, 7, true);
    show_page(1, 0x400000, 7, true);
    show_page(2, HIGH, 7, true);
    spaces_enter(spaces, root_of(1));
    spaces_protect(spaces, 7);
    assert_int_equal(stale.count, 2); /* of the space that the processor uses */
    assert_true((walk(spaces_enter(spaces, root_of(1)), HIGH) & ENTRY_WRITABLE) == 0);
    assert_true((walk(spaces_enter(spaces, root_of(1)), 0x400000) & ENTRY_WRITABLE) == 0);
    assert_true((walk(spaces_enter(spaces, root_of(2)), HIGH) & ENTRY_WRITABLE) == 0);
    assert_true((walk(spaces_enter(spaces, root_of(2)), HIGH) & ENTRY_PRESENT) != 0);
}

TEST(test_space_processor_is_told_of_all_but_a_right_to_write, set_up, tear_down)
{
    writable[7] = writable[8] = true;
    spaces_enter(spaces, root_of(1));
    show_page(1, HIGH, 7, false);
    show_page(1, HIGH, 7, true);
    assert_int_equal(stale.count, 0);
    show_page(1, HIGH, 7, false);
    assert_int_equal(stale.count, 1);
    show_page(1, HIGH, 8, true);
    assert_int_equal(stale.count, 2);
}

TEST(test_space_page_whose_frame_goes_is_shown_nowhere, set_up, tear_down)
{
    show_page(1, HIGH, 7, false);
    show_page(2, 0x400000, 7, false);
    spaces_remove(spaces, 7);
    assert_true(walk(spaces_enter(spaces, root_of(1)), HIGH) == 0);
    assert_true(walk(spaces_enter(spaces, root_of(2)), 0x400000) == 0);
}

TEST(test_space_removal_keeps_other_entries_and_the_frames_next_use, set_up, tear_down)
{
    const uint32_t frames[] = {7, 7, 8, 9};
    for (unsigned at = 0; at < 4; at++) {
        show_page(1, HIGH + at * PAGE_BYTES, frames[at], false);
    }
    spaces_enter(spaces, root_of(1));
    spaces_remove(spaces, 7);
    spaces_remove(spaces, 8);
    show_page(1, HIGH + 4 * PAGE_BYTES, 7, false);
    for (unsigned at = 0; at < 5; at++) {
        assert_int_equal(walk(spaces_enter(spaces, root_of(1)), HIGH + at * PAGE_BYTES) != 0,
                         at > 2);
    }
    assert_int_equal(stale.count, 3);
}

TEST(test_space_full_records_say_that_the_epoch_has_to_end, set_up, tear_down)
{
    writable[3] = true;
    for (uint64_t i = 0; i < SPACE_RECORDS_MAX; i++) {
        assert_true(spaces_have_room(spaces));
        show_page(1, HIGH + i * PAGE_BYTES, 3, true);
    }
    assert_false(spaces_have_room(spaces));
    show_page(1, HIGH + (SPACE_RECORDS_MAX - 1) * PAGE_BYTES, 3, true); /* it is there already */
    writable[3] = false;
    spaces_protect(spaces, 3);
    assert_true(spaces_have_room(spaces));
    spaces_check(spaces, is_writable);
}

TEST(test_space_forgotten_entries_are_gone_and_others_stay, set_up, tear_down)
{
    for (uint64_t i = 0; i < 4; i++) {
        show_page(1, HIGH + i * PAGE_BYTES, 7, false);
    }
    spaces_enter(spaces, root_of(1));
    space_forget(spaces, root_of(1), HIGH + PAGE_BYTES, 2 * PAGE_BYTES);
    uint64_t tables = spaces_enter(spaces, root_of(1));
    assert_true(walk(tables, HIGH) != 0 && walk(tables, HIGH + 3 * PAGE_BYTES) != 0);
    assert_true(walk(tables, HIGH + PAGE_BYTES) == 0 && walk(tables, HIGH + 2 * PAGE_BYTES) == 0);
    assert_int_equal(stale.count, 2);
    space_forget(spaces, root_of(1), 0, ABI_PROGRAMS_END);
    assert_true(walk(spaces_enter(spaces, root_of(1)), HIGH) == 0);
}

TEST(test_space_keeps_the_neighbours_of_a_large_forgotten_range, set_up, tear_down)
{
    const uint64_t pages[] = {2, 3, 16, 511, 512, 9000, 16386, 16387};
    for (uint32_t round = 0; round < 2; round++) {
        for (uint32_t i = 0; i < 8; i++) {
            show_page(1, HIGH + pages[i] * PAGE_BYTES, i, false);
        }
        spaces_enter(spaces, root_of(1));
        stale.count = 0;
        space_forget(spaces, root_of(1), HIGH + 3 * PAGE_BYTES, 16384 * PAGE_BYTES);
        assert_int_equal(stale.count, 6);
        const uint64_t tables = spaces_enter(spaces, root_of(1));
        for (uint32_t i = 0; i < 8; i++) {
            assert_int_equal(walk(tables, HIGH + pages[i] * PAGE_BYTES) != 0, i == 0 || i == 7);
        }
        spaces_check(spaces, is_writable);
    }
}

TEST(test_space_given_up_tables_are_left_by_the_processor_first, set_up, tear_down)
{
    spaces_enter(spaces, root_of(1));
    spaces_drop(spaces);
    assert_int_equal(left_count, 1);
    spaces_enter(spaces, root_of(1));
    spaces_left(spaces);
    spaces_drop(spaces);
    assert_int_equal(left_count, 1);
}

/* One instruction touches eight pages, far from one another, and all spaces want tables: it comes to its
 * end all the same. */
TEST(test_space_that_one_instruction_needs_is_held_at_once, set_up, tear_down)
{
    for (unsigned number = 0; number < 2 * SPACES_MAX; number++) {
        for (uint64_t i = 0; i < 8; i++) {
            show_page(number, HIGH - (i << 40), 7, false);
        }
        for (uint64_t i = 0; i < 8; i++) {
            assert_true(walk(spaces_enter(spaces, root_of(number)), HIGH - (i << 40)) != 0);
        }
    }
}

/* --- At random --- */

/* Few pages in many places, so that one stands in several, and tables run out. */
static uint64_t random_address(uint64_t *seed)
{
    static const uint64_t bases[] = {0, 0x400000, ABI_OWN_END, HIGH, ABI_PROGRAMS_END - (8 << 12)};
    uint64_t base = bases[test_random_below(seed, 5)];
    return base + (base == HIGH ? (uint64_t)test_random_below(seed, 300) << 21 : 0) +
           test_random_below(seed, 8) * PAGE_BYTES;
}

static void do_something(uint64_t *seed)
{
    uint64_t root = root_of(test_random_below(seed, ROOTS)), address = random_address(seed);
    uint32_t page = test_random_below(seed, 50);
    switch (test_random_below(seed, 10)) {
    case 0:
        writable[page] = false;
        spaces_protect(spaces, page);
        break;
    case 1:
        space_forget(spaces, root, address, test_random_below(seed, 24) * PAGE_BYTES);
        break;
    case 2:
        spaces_enter(spaces, root);
        stale.count = 0;
        break;
    case 3:
        if (test_random_below(seed, 5) == 0) {
            writable[page] = false;
            spaces_remove(spaces, page);
        }
        break;
    default:
        writable[page] = writable[page] || test_random_below(seed, 3) == 0;
        show_page((unsigned)((root - ABI_IMAGE_BASE) / ABI_PAGE_BYTES), address, page,
                  writable[page] && spaces_have_room(spaces) && test_random_below(seed, 2) == 0);
        break;
    }
}

/* As a processor would, without a fault. Returns the page, or PAGES. */
static uint32_t write_at(uint64_t root, uint64_t address)
{
    const uint64_t entry = walk(spaces_enter(spaces, root), address);
    if ((entry & ENTRY_WRITABLE) == 0) {
        return PAGES;
    }
    *entry_of(spaces, find_table(spaces, spaces->current, address), address) |= ENTRY_DIRTY;
    return frame_of_entry(pieces, entry);
}

TEST(test_space_loses_no_write_whatever_becomes_of_its_entry, set_up, tear_down)
{
    uint64_t seed = test_seed("test_space", 8);
    bool written[PAGES + 1] = {false};
    unsigned writes = 0;
    for (unsigned step = 0; step < STEPS; step++) {
        do_something(&seed);
        written[write_at(root_of(test_random_below(&seed, ROOTS)), random_address(&seed))] = true;
        for (uint32_t page = 0; page < 50; page++) {
            written[page] &= writable[page];
            if (step % 16 == 0) {
                assert_true(spaces_take_dirty(spaces, page) || !written[page]);
                assert_false(spaces_take_dirty(spaces, page));
                writes += written[page];
                written[page] = false;
            }
        }
    }
    assert_true(writes > 100);
}

TEST(test_space_random_orders_keep_all_invariants, set_up, tear_down)
{
    uint64_t seed = test_seed("test_space", 7);
    for (unsigned step = 0; step < STEPS; step++) {
        do_something(&seed);
        if (step % 997 == 0) {
            spaces_check(spaces, is_writable);
        }
    }
    spaces_check(spaces, is_writable);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
