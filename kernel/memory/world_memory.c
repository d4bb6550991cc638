#include "kernel/memory/world_memory.h"

#include <stdbool.h>
#include <stddef.h>
#include <string.h>

#include "drivers/processor.h"
#include "include/abi/paging.h"
#include "include/check.h"
#include "kernel/memory/frame_pool.h"
#include "kernel/limits.h"
#include "kernel/memory/memory.h"
#include "kernel/memory/own_tables.h"
#include "kernel/memory/paging.h"
#include "kernel/memory/space.h"

enum { REFILL_PAGES = 16 };

static_assert(ABI_PAGE_BYTES == PAGE_BYTES, "one page size");

/* A resident page's frame and rights are recorded in the format of a table entry. For a page with a
 * fixed table that is the processor's entry. For another it is in `records`, and a cached table has
 * a copy or zero. In such a record, ENTRY_DIRTY means that a copy may have been written through. */
static struct world_memory {
    struct own_tables tables;
    uint64_t *records; /* by frame */
    uint32_t pages_max;
    uint32_t swept;        /* the frame at which the last sweep ended */
    struct spaces *spaces; /* of its programs */
    struct stale stale;
    struct frame_pool pool;
} memory;

#define ENTRY_OF_WORLD (ENTRY_PRESENT | ENTRY_USER)

static const uint64_t entry_rights[] = {
    [PAGE_NONE] = 0,
    [PAGE_READ] = ENTRY_OF_WORLD | ENTRY_NO_EXECUTE,
    [PAGE_WRITE] = ENTRY_OF_WORLD | ENTRY_WRITABLE | ENTRY_NO_EXECUTE,
    [PAGE_EXECUTE] = ENTRY_OF_WORLD,
};

/* --- Boot --- */

static void use_tables(uint64_t tables)
{
    write_cr3(tables); /* the world's entries are not global: all of them are looked up anew */
    memory.stale.count = 0;
}

static void leave_spaces(void)
{
    use_tables(memory_physical(memory_root_table()));
}

enum status world_memory_init(uint64_t bytes, uint64_t key)
{
    CHECK(bytes % PAGE_BYTES == 0);
    CHECK(bytes <= ABI_WORLD_BYTES_MAX);
    const uint32_t frames = (uint32_t)((bytes < memory_left() ? bytes : memory_left()) / PAGE_BYTES);
    memory.pages_max = (uint32_t)(bytes / PAGE_BYTES);
    if (own_tables_init(&memory.tables, memory.pages_max, frames) != STATUS_OK) {
        return STATUS_NO_MEMORY;
    }
    if (memory.tables.fixed_pages == memory.pages_max) {
        return frame_pool_init(&memory.pool, frames, FRAME_NONE, key);
    }
    memory.records = memory_reserve_raw(frames * sizeof *memory.records, 64);
    return memory.records == NULL
               ? STATUS_NO_MEMORY
               : frame_pool_init(&memory.pool, frames, memory.tables.fixed_pages, key);
}

/* It shows some of the world's own frames, so that it takes no memory. They are zeroed, because RAM
 * may hold anything after a reset. */
static void map_flush_page(void)
{
    const struct frame_piece *largest = memory.pool.pieces;
    if (largest->count * PAGE_BYTES >= 2 * LARGE_PAGE_BYTES) {
        const uint64_t physical = largest->physical + -largest->physical % LARGE_PAGE_BYTES;
        memset(memory_direct(physical), 0, LARGE_PAGE_BYTES);
        own_tables_map_flush_page(&memory.tables, physical);
    }
}

uint64_t world_memory_init_pool(void)
{
    const uint64_t whole = memory.pages_max * PAGE_BYTES, left = memory_left();
    const uint64_t least = whole < FRAME_POOL_BYTES_MIN ? whole : FRAME_POOL_BYTES_MIN;
    /* The spare bytes count twice: alignment loses less than that. */
    const uint64_t others = spaces_bytes_min(memory.pool.count) + 2ull * MEMORY_SPARE_BYTES;
    if (left < least + others) {
        return least + others - left;
    }
    const uint64_t spare = left >= whole + others ? left - others - whole
                                                  : (left - others - least) / SPACE_MEMORY_SHARE;
    const uint64_t in_one_piece = memory_largest() > others ? memory_largest() - others : 0;
    const struct spaces_config config = {
        .reserve = memory_reserve,
        .physical = memory_physical,
        .leave = leave_spaces,
        .spare_bytes = spare < in_one_piece ? spare : in_one_piece,
        .frames = memory.pool.count,
        .pieces = memory.pool.pieces,
        .kernel = memory_root_table(),
        .own = memory.tables.pointers,
        .own_first = memory.tables.directories,
        .stale = &memory.stale,
    };
    if (spaces_create(&memory.spaces, &config) != STATUS_OK) {
        return others;
    }
    frame_pool_fill(&memory.pool);
    map_flush_page();
    const uint64_t bytes = memory.pool.count * PAGE_BYTES;
    return bytes < least ? least - bytes : 0;
}

uint32_t world_memory_pages_max(void)
{
    return memory.pages_max;
}

uint32_t world_memory_frames_max(void)
{
    return memory.pool.count;
}

/* --- Pages --- */

static bool is_fixed(uint32_t page)
{
    return page < memory.tables.fixed_pages;
}

static __attribute__((noinline)) volatile uint64_t *find_record(uint32_t page)
{
    static uint64_t none;
    CHECK(page < memory.pages_max);
    const uint32_t frame = frame_pool_find(&memory.pool, page);
    return frame != FRAME_NONE ? &memory.records[frame] : &none;
}

/* It reads as 0 if the page is not resident, and must not be written then. */
static inline volatile uint64_t *record_of(uint32_t page)
{
    return is_fixed(page) ? &memory.tables.fixed[page] : find_record(page);
}

/* The resident page's record changes. An entry that was absent is in no TLB. */
static void set_record(uint32_t page, volatile uint64_t *record, uint64_t entry)
{
    const uint64_t old = *record;
    const uint64_t lost = old & ~entry;
    const uint64_t gained = ~old & entry & ENTRY_NO_EXECUTE;
    CHECK(old != 0);
    __atomic_thread_fence(__ATOMIC_RELEASE); /* core 0 may use the page at once */
    volatile uint64_t *copy = is_fixed(page) ? NULL : own_tables_find(&memory.tables, page);
    if (copy != NULL) {
        *copy = entry != 0 ? entry | (*copy & ENTRY_ACCESSED) : 0;
    }
    *record = entry;
    if (((lost & (ENTRY_PRESENT | ENTRY_WRITABLE)) | gained) != 0 && (old & ENTRY_PRESENT) != 0) {
        stale_add(&memory.stale, abi_address_of(page * PAGE_BYTES));
    }
    if ((lost & (ENTRY_PRESENT | ENTRY_HAS_FRAME)) != 0) {
        spaces_remove(memory.spaces, frame_of_entry(memory.pool.pieces, old));
    } else if ((lost & ENTRY_WRITABLE) != 0) {
        spaces_protect(memory.spaces, frame_of_entry(memory.pool.pieces, old));
    }
}

uint8_t *world_memory_page_frame(void *context, uint32_t page)
{
    (void)context;
    const uint64_t entry = *record_of(page);
    return entry != 0 ? memory_direct(entry & ENTRY_ADDRESS) : NULL;
}

const uint8_t *world_memory_use(uint32_t page)
{
    volatile uint64_t *record = record_of(page);
    const uint64_t entry = *record;
    if (entry == 0) {
        return NULL;
    }
    if ((entry & ENTRY_ACCESSED) == 0) { /* core 0 may be setting the dirty bit meanwhile */
        __atomic_fetch_or(record, ENTRY_ACCESSED, __ATOMIC_RELAXED);
    }
    return memory_direct(entry & ENTRY_ADDRESS);
}

uint32_t world_memory_frame_of(uint32_t page)
{
    return frame_of_entry(memory.pool.pieces, *record_of(page));
}

uint32_t world_memory_page_in(uint32_t frame)
{
    return memory.pool.uses[frame].page;
}

enum status world_memory_page_add(void *context, uint32_t page)
{
    (void)context;
    CHECK(*record_of(page) == 0);
    const uint32_t frame = frame_pool_take(&memory.pool, page);
    if (frame == FRAME_NONE) {
        return STATUS_NO_MEMORY;
    }
    const uint64_t physical = frame_physical(memory.pool.pieces, frame);
    memset(memory_direct(physical), 0, PAGE_BYTES);
    *record_of(page) = physical | ENTRY_HAS_FRAME;
    return STATUS_OK;
}

void world_memory_page_remove(void *context, uint32_t page)
{
    (void)context;
    const uint32_t frame = world_memory_frame_of(page);
    set_record(page, record_of(page), 0);
    frame_pool_release(&memory.pool, frame);
}

void world_memory_page_protect(void *context, uint32_t page, enum page_rights rights)
{
    (void)context;
    CHECK(rights <= PAGE_EXECUTE);
    volatile uint64_t *record = record_of(page);
    const uint64_t kept = *record & (ENTRY_ADDRESS | ENTRY_HAS_FRAME | ENTRY_ACCESSED);
    set_record(page, record, kept | entry_rights[rights]);
}

static bool take_own_dirty(uint32_t page, volatile uint64_t *record)
{
    volatile uint64_t *entry = is_fixed(page) ? NULL : own_tables_find(&memory.tables, page);
    if (entry != NULL && *entry != 0) {
        *record |= ENTRY_DIRTY; /* the table may be dropped before the next call */
    } else {
        entry = record;
    }
    const uint64_t old = *entry;
    *entry = old & ~ENTRY_DIRTY;
    return (old & ENTRY_DIRTY) != 0;
}

bool world_memory_page_take_dirty(void *context, uint32_t page)
{
    (void)context;
    volatile uint64_t *record = record_of(page);
    CHECK((*record & ENTRY_WRITABLE) != 0);
    stale_add_all(&memory.stale); /* a TLB entry remembers that the bit was set */
    const bool by_program =
        spaces_take_dirty(memory.spaces, frame_of_entry(memory.pool.pieces, *record));
    return take_own_dirty(page, record) || by_program;
}

uint8_t *world_memory_frame_lend(void *context)
{
    (void)context;
    const uint32_t frame = frame_pool_take(&memory.pool, FRAME_LENT);
    return frame != FRAME_NONE ? memory_direct(frame_physical(memory.pool.pieces, frame)) : NULL;
}

void world_memory_frame_return(void *context, uint8_t *frame)
{
    (void)context;
    frame_pool_release(&memory.pool, frame_of_entry(memory.pool.pieces, memory_physical(frame)));
}

static uint64_t copy_record(uint32_t page)
{
    volatile uint64_t *record = record_of(page);
    if ((*record & ENTRY_WRITABLE) != 0) {
        *record |= ENTRY_DIRTY;
    }
    return *record;
}

bool world_memory_refill(uint32_t page)
{
    if (is_fixed(page) || (*record_of(page) & ENTRY_PRESENT) == 0) {
        return false;
    }
    volatile uint64_t *copy = own_tables_make(&memory.tables, page, &memory.stale);
    if (*copy != 0) {
        return false;
    }
    *record_of(page) |= ENTRY_ACCESSED; /* the table may be dropped before the next sweep */
    const uint32_t first = page - page % REFILL_PAGES;
    copy -= page - first;
    for (uint32_t at = 0; at < REFILL_PAGES && first + at < memory.pages_max; at++) {
        copy[at] = copy[at] != 0 ? copy[at] : copy_record(first + at);
    }
    return true;
}

struct sweep {
    void (*used)(void *user, uint32_t page, bool by_program);
    void *user;
};

static void report_frame(void *context, uint32_t frame)
{
    const struct sweep *sweep = context;
    sweep->used(sweep->user, world_memory_page_in(frame), true);
}

static bool take_accessed(volatile uint64_t *entry)
{
    if (entry == NULL || (*entry & ENTRY_ACCESSED) == 0) {
        return false;
    }
    *entry &= ~ENTRY_ACCESSED;
    return true;
}

void world_memory_pages_sweep(void *context,
                              void (*used)(void *user, uint32_t page, bool by_program), void *user)
{
    (void)context;
    const uint32_t frames = memory.pool.touched, share = frames / SWEEPS_PER_POOL_MAX;
    const uint32_t most = share > SWEEP_FRAMES ? share : SWEEP_FRAMES;
    for (uint32_t left = frames < most ? frames : most; left > 0; left--) {
        const uint32_t frame = memory.swept = memory.swept + 1 < frames ? memory.swept + 1 : 0;
        const uint32_t page = world_memory_page_in(frame);
        bool is_used = false;
        if (is_fixed(page)) {
            is_used = take_accessed(&memory.tables.fixed[page]);
        } else if (page < FRAME_LENT) {
            is_used = take_accessed(&memory.records[frame]);
            is_used |= take_accessed(own_tables_find(&memory.tables, page));
        }
        if (is_used) {
            used(user, page, false);
        }
    }
    spaces_sweep(memory.spaces, report_frame, &(struct sweep){used, user});
    stale_add_all(&memory.stale); /* the processor sets the bit only when it fills its TLB */
}

/* world_memory_settle does that before each entry. */
void world_memory_pages_flush(void *context)
{
    (void)context;
}

bool world_memory_writable(uint32_t page)
{
    return (*record_of(page) & ENTRY_WRITABLE) != 0;
}

/* --- Address spaces --- */

struct spaces *world_memory_spaces(void)
{
    return memory.spaces;
}

void world_memory_spaces_drop(void *context)
{
    (void)context;
    spaces_drop(memory.spaces);
}

struct world_memory_map world_memory_map(void)
{
    const uint64_t bytes = memory.pages_max * PAGE_BYTES;
    return (struct world_memory_map){
        .entries = memory.tables.fixed,
        .directories = memory.tables.directories,
        .near_bytes = bytes < ABI_NEAR_BYTES ? bytes : ABI_NEAR_BYTES,
        .far = memory_root_table() + ROOT_FAR_FIRST,
        .has_flush_page = memory.tables.pointers[ABI_FLUSH_PAGE >> 30] != 0,
    };
}

struct space_roots world_memory_roots(uint64_t space)
{
    if (space == 0) {
        const uint64_t root = memory_physical(memory_root_table());
        spaces_left(memory.spaces);
        return (struct space_roots){.open = root, .closed = root};
    }
    (void)spaces_enter(memory.spaces, space);
    return spaces_roots(memory.spaces);
}

void world_memory_settle(uint64_t root, bool all)
{
    if (all || root != read_cr3() || memory.stale.count > STALE_ADDRESSES_MAX) {
        use_tables(root);
        return;
    }
    for (uint32_t i = 0; i < memory.stale.count; i++) {
        invalidate_page(memory.stale.addresses[i]);
    }
    memory.stale.count = 0;
}
