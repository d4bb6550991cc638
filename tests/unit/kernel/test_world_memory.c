/* The frame pool and the world's own page tables (kernel/memory/world_memory.h), over RAM in three
 * pieces and a processor with a TLB. */
#include <stdlib.h>

#include "tests/unit/support/test.h"

#define EIDOLON_DRIVERS_PROCESSOR_H /* these replace it */
static uint64_t read_cr3(void);
static void write_cr3(uint64_t value);
static void invalidate_page(uintptr_t address);

#include "kernel/memory/world_memory.c" // NOLINT(bugprone-suspicious-include): metal code
#include "tests/unit/support/fake_machine.h"

#define MIB (1ull << 20)
#define REGION_BYTES (18 * MIB + MIB / 4)

enum { REGIONS = 3, JUNK = 0xa5, TLB_ENTRIES = 1021, SAMPLES = 600 };
enum { NEAR_PAGES = ABI_NEAR_BYTES / PAGE_BYTES, PAGES = ABI_WORLD_BYTES_MAX / PAGE_BYTES };

static _Alignas(4096) uint8_t ram[REGIONS][REGION_BYTES];
static _Alignas(4096) uint64_t kernel_root[512];
static size_t taken[REGIONS];
static uint64_t cr3;
static struct translation {
    uint64_t address, entry;
} tlb[TLB_ENTRIES];

/* --- The machine --- */

void *memory_reserve_raw(size_t bytes, size_t alignment)
{
    for (unsigned at = 0; at < REGIONS; at++) {
        const size_t start = (taken[at] + alignment - 1) / alignment * alignment;
        if (start + bytes <= sizeof ram[at]) {
            taken[at] = start + bytes;
            return ram[at] + start;
        }
    }
    return NULL;
}

void *memory_reserve(size_t bytes, size_t alignment)
{
    void *reserved = memory_reserve_raw(bytes, alignment);
    return reserved != NULL ? memset(reserved, 0, bytes) : NULL;
}

size_t memory_left(void)
{
    return sizeof ram - taken[0] - taken[1] - taken[2];
}

size_t memory_largest(void)
{
    const size_t least = taken[0] < taken[1] ? taken[0] : taken[1];
    return sizeof ram[0] - (least < taken[2] ? least : taken[2]);
}

uint64_t memory_physical(const void *address)
{
    return (uint64_t)address;
}

void *memory_direct(uint64_t physical)
{
    return (void *)physical;
}

uint64_t *memory_root_table(void)
{
    return kernel_root;
}

static uint64_t read_cr3(void)
{
    return cr3;
}

static void write_cr3(uint64_t value)
{
    cr3 = value;
    memset(tlb, 0, sizeof tlb);
}

static void invalidate_page(uintptr_t address)
{
    tlb[address / PAGE_BYTES % TLB_ENTRIES].address = 0;
}

/* The entry that ring 3 uses for `address`; 0: a page fault. */
static uint64_t translate(uint64_t root, uint64_t address)
{
    world_memory_settle(root, false);
    struct translation *cached = &tlb[address / PAGE_BYTES % TLB_ENTRIES];
    if (cached->address == address) {
        return cached->entry;
    }
    uint64_t *entry = &root;
    for (unsigned shift = 39; shift >= 12; shift -= 9) {
        entry = (uint64_t *)(*entry & ENTRY_ADDRESS) + (address >> shift & 511);
        if ((*entry & ENTRY_PRESENT) == 0) {
            return 0;
        }
    }
    *entry |= ENTRY_ACCESSED;
    *cached = (struct translation){address, *entry};
    return *entry;
}

static uint64_t access_own(uint32_t page)
{
    const uint64_t root = world_memory_roots(0).open, address = abi_address_of(page * PAGE_BYTES);
    if (translate(root, address) == 0 && !world_memory_refill(page)) {
        return 0;
    }
    return translate(root, address);
}

/* Others have taken `hole` bytes of each region. Returns the bytes that are missing. */
static uint64_t boot(uint64_t world_bytes, size_t hole)
{
    memset(&memory, 0, sizeof memory);
    memset(kernel_root, 0, sizeof kernel_root);
    memset(ram, JUNK, sizeof ram);
    write_cr3(0);
    taken[0] = taken[1] = taken[2] = hole + 100;
    assert_int_equal(world_memory_init(world_bytes, 0x9e3779b97f4a7c15), STATUS_OK);
    return world_memory_init_pool();
}

static uint32_t *content_of(uint32_t page)
{
    return (void *)world_memory_page_frame(NULL, page);
}

static void add(uint32_t page)
{
    assert_int_equal(world_memory_page_add(NULL, page), STATUS_OK);
    assert_int_equal(*content_of(page), 0);
    *content_of(page) = page;
    world_memory_page_protect(NULL, page, PAGE_READ);
}

/* --- Tests --- */

TEST(test_world_memory_that_fits_gets_all_frames_from_any_pieces)
{
    assert_int_equal(boot(50 * MIB, MIB), 0);
    assert_int_equal(world_memory_frames_max(), 50 * MIB / PAGE_BYTES);
    assert_true(memory_left() >= MEMORY_SPARE_BYTES);
    assert_int_equal(world_memory_map().far[0], 0);
    uint32_t touched = 0;
    for (uint32_t page = 0; page < world_memory_pages_max(); page++) {
        touched += *(uint8_t *)frame_physical(memory.pool.pieces, page) != JUNK;
        add(page);
        assert_false(world_memory_refill(page));
    }
    assert_int_equal(touched, LARGE_PAGE_BYTES / PAGE_BYTES); /* the flush page */
    for (uint32_t page = 0; page < world_memory_pages_max(); page++) {
        assert_memory_equal((void *)(access_own(page) & ENTRY_ADDRESS), &page, sizeof page);
    }
}

TEST(test_world_memory_below_the_minimum_says_what_is_missing)
{
    assert_in_range(boot(128 * MIB, 8 * MIB), 2 * MIB, 3 * MIB);
    assert_int_equal(boot(128 * MIB, 7 * MIB), 0);
    assert_int_equal(boot(16 * MIB, 8 * MIB), 0);
}

TEST(test_world_memory_full_pool_gives_a_frame_after_a_removal)
{
    assert_int_equal(boot(ABI_WORLD_BYTES_MAX, MIB), 0);
    const uint32_t frames = world_memory_frames_max(), stride = PAGES / frames;
    assert_true(frames >= 46 * MIB / PAGE_BYTES);
    for (uint32_t at = 0; at < frames; at++) {
        add(at * stride);
    }
    assert_int_equal(world_memory_page_add(NULL, PAGES - 1), STATUS_NO_MEMORY);
    assert_null(content_of(PAGES - 1));
    world_memory_page_remove(NULL, 0);
    add(PAGES - 1);
    for (uint32_t at = 1; at < frames; at++) {
        assert_int_equal(*content_of(at * stride), at * stride);
    }
}

TEST(test_world_memory_far_pages_are_in_open_roots_only)
{
    assert_int_equal(boot(ABI_WORLD_BYTES_MAX, MIB), 0);
    const struct space_roots roots = world_memory_roots(ABI_IMAGE_BASE);
    for (uint32_t page = NEAR_PAGES; page < PAGES; page += PAGES - 1 - NEAR_PAGES) {
        const uint64_t address = ABI_FAR_BASE + page * PAGE_BYTES;
        add(page);
        assert_true(world_memory_refill(page));
        assert_ptr_equal(translate(roots.open, address) & ENTRY_ADDRESS, content_of(page));
        assert_int_equal(translate(roots.closed, address), 0);
        assert_true(spaces_is_far(memory.spaces, address));
    }
}

static void write_own(uint32_t page)
{
    assert_true(access_own(page) & ENTRY_WRITABLE);
    *own_tables_find(&memory.tables, page) |= ENTRY_DIRTY;
}

static void drop_cached_tables(void)
{
    for (uint32_t i = 1; i <= memory.tables.cached_max; i++) {
        (void)own_tables_make(&memory.tables, NEAR_PAGES + 512 * i, &memory.stale);
    }
    assert_null(own_tables_find(&memory.tables, NEAR_PAGES));
}

static void assert_dirty_once(uint32_t page)
{
    memory.stale.count = 0;
    assert_true(world_memory_page_take_dirty(NULL, page));
    assert_true(memory.stale.count > STALE_ADDRESSES_MAX);
    assert_false(world_memory_page_take_dirty(NULL, page));
}

TEST(test_world_memory_loses_no_dirty_bit_with_a_table)
{
    assert_int_equal(boot(ABI_WORLD_BYTES_MAX, MIB), 0);
    for (uint32_t page = 0; page <= NEAR_PAGES; page += NEAR_PAGES) {
        add(page);
        world_memory_page_protect(NULL, page, PAGE_WRITE);
        for (unsigned way = 0; way < 4; way++) {
            write_own(page);
            if (way > 0) {
                drop_cached_tables();
            }
            if (way == 3) {
                (void)access_own(page);
            }
            assert_dirty_once(page);
        }
    }
    for (unsigned round = 0; round < 2; round++) { /* the second mapping replaces the first */
        space_forget(memory.spaces, ABI_IMAGE_BASE, 0x400000, PAGE_BYTES);
        const struct space_view view = space_look(memory.spaces, ABI_IMAGE_BASE, 0x400000);
        space_show(memory.spaces, &view, 0x400000, world_memory_frame_of(0), true, false);
        assert_dirty_once(0);
    }
    spaces_drop(memory.spaces);
    assert_dirty_once(0);
}

static void count_use(void *user, uint32_t page, bool by_program)
{
    ((uint64_t *)user)[by_program] += page;
}

static void assert_swept(uint64_t own_sum, uint64_t programs_sum)
{
    uint64_t sums[2] = {0};
    world_memory_pages_sweep(NULL, count_use, sums);
    assert_int_equal(sums[0], own_sum);
    assert_int_equal(sums[1], programs_sum);
}

static void count_page(void *user, uint32_t page, bool by_program)
{
    (void)page;
    *(uint32_t *)user += !by_program;
}

TEST(test_world_memory_sweeps_a_large_pool_in_parts)
{
    uint32_t used = 0;
    assert_int_equal(boot(50 * MIB, MIB), 0);
    for (uint32_t page = 0; page < SWEEP_FRAMES + 100; page++) {
        add(page);
        (void)access_own(page);
    }
    world_memory_pages_sweep(NULL, count_page, &used);
    assert_in_range(used, 100, SWEEP_FRAMES);
    world_memory_pages_sweep(NULL, count_page, &used);
    assert_int_equal(used, SWEEP_FRAMES + 100);
}

TEST(test_world_memory_sweep_reports_each_use_once)
{
    assert_int_equal(boot(ABI_WORLD_BYTES_MAX, MIB), 0);
    add(7);
    add(NEAR_PAGES);
    add(NEAR_PAGES + 1);
    for (unsigned round = 0; round < 2; round++) {
        assert_swept(0, 0);
        (void)access_own(7);
        (void)access_own(NEAR_PAGES);
        world_memory_page_protect(NULL, 7, PAGE_WRITE);
        world_memory_page_protect(NULL, NEAR_PAGES, PAGE_WRITE);
        assert_swept(7 + NEAR_PAGES, 0);
    }
    const struct space_view view = space_look(memory.spaces, ABI_IMAGE_BASE, 0x400000);
    space_show(memory.spaces, &view, 0x400000, world_memory_frame_of(NEAR_PAGES), false, false);
    (void)translate(world_memory_roots(ABI_IMAGE_BASE).closed, 0x400000);
    (void)world_memory_use(7);
    assert_swept(7, NEAR_PAGES);
    assert_swept(0, 0);
}

/* Pairs of neighbours: with fixed tables, near and far. They need more tables than are cached. */
static uint32_t sample_page(uint32_t sample)
{
    static const uint32_t strides[] = {601, 50021, 600011};
    return sample / 2 * strides[sample / 2 % 3] + sample % 2;
}

static void check_page(uint32_t page, enum page_rights rights)
{
    const uint64_t entry = access_own(page);
    assert_int_equal(entry != 0, rights != PAGE_NONE);
    assert_int_equal(world_memory_writable(page), rights == PAGE_WRITE);
    if (entry != 0) {
        assert_int_equal(*(uint32_t *)(entry & ENTRY_ADDRESS), page);
        assert_true((entry & ENTRY_WRITABLE) == 0 || rights == PAGE_WRITE);
        assert_true((entry & ENTRY_NO_EXECUTE) != 0 || rights == PAGE_EXECUTE);
    }
}

/* A program sees the page or nothing, whichever page its former frame holds now. */
static void check_program(uint32_t page, uint64_t address)
{
    const uint64_t entry = translate(world_memory_roots(ABI_IMAGE_BASE).open, address);
    if (entry != 0) {
        assert_ptr_equal(entry & ENTRY_ADDRESS, content_of(page));
    } else if (content_of(page) != NULL) {
        const struct space_view view = space_look(memory.spaces, ABI_IMAGE_BASE, address);
        space_show(memory.spaces, &view, address, world_memory_frame_of(page), false, false);
    }
}

TEST(test_world_memory_random_orders_never_give_more_than_the_rights)
{
    enum page_rights rights[SAMPLES] = {PAGE_NONE};
    uint64_t seed = test_seed("test_world_memory", 7);
    assert_int_equal(boot(ABI_WORLD_BYTES_MAX, MIB), 0);
    for (unsigned step = 0; step < 100000; step++) {
        const uint32_t sample = test_random_below(&seed, SAMPLES), page = sample_page(sample);
        const uint32_t what = test_random_below(&seed, 16);
        if (what > 4 && step / 10000 % 2 == 0) {
            check_page(page, rights[sample]);
        } else if (what > 4) {
            check_program(page, 0x400000 + (2 * sample + what % 2) * PAGE_BYTES);
        } else if (content_of(page) == NULL) {
            add(page);
            rights[sample] = PAGE_READ;
        } else if (what == 4) {
            world_memory_page_remove(NULL, page);
            rights[sample] = PAGE_NONE;
        } else {
            rights[sample] = (enum page_rights)what;
            world_memory_page_protect(NULL, page, rights[sample]);
        }
    }
    spaces_check(memory.spaces, world_memory_writable);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
