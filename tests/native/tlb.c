#include "tests/native/tlb.h"

#include <string.h>
#include <sys/mman.h>

#include "include/abi/overlap.h"
#include "include/abi/paging.h"
#include "kernel/memory/paging.h"
#include "kernel/user/isolation.h"
#include "tests/native/host.h"
#include "tests/native/layout.h"
#include "tests/native/ram.h"

enum {
    ENTRIES = 512,
    GROUP_ENTRIES = 16, /* a fault maps at most these; a flush skips an empty group */
    SHADOWS_MAX = 4096, /* 8 GiB of addresses; beyond them the TLB is emptied */
};

/* An entry that loses ENTRY_ACCESSED is unmapped, so that the next access sets the bit again. */
#define COMPARED \
    (ENTRY_ADDRESS | ENTRY_PRESENT | ENTRY_WRITABLE | ENTRY_ACCESSED | ENTRY_NO_EXECUTE)

/* What is mapped of one last-level table. */
struct shadow {
    uint64_t address;
    uint32_t groups; /* a bit for each that may have entries */
    uint64_t *entries;
};

/* In private memory, like the mappings that it describes. */
static PERSISTENT struct tlb {
    unsigned count;
    struct shadow shadows[SHADOWS_MAX]; /* `entries` of the unused ones are NULL, or zeroed */
    uint64_t entries[SHADOWS_MAX][ENTRIES];
} * tlb;

static uint64_t loaded_root;
static bool needs_flush;

/* Adjacent pages that lose the same right, for one system call. */
static struct {
    uint64_t address, end;
    bool stays_readable;
} pending;
static bool has_failed; /* vm.max_map_count refuses to split a mapping */

void tlb_create(void)
{
    tlb = host_allocate(sizeof *tlb, MAP_PRIVATE);
}

/* --- The kernel's tables --- */

/* The entry at the level of `shift`. NULL: a table on the way is missing. */
static uint64_t *find_entry(uint64_t address, unsigned shift)
{
    uint64_t *entry = (uint64_t *)isolation_switch.to_open + (address >> 39) % ENTRIES;
    for (unsigned at = 30; at >= shift; at -= 9) {
        if ((*entry & (ENTRY_PRESENT | ENTRY_LARGE)) != ENTRY_PRESENT) {
            return NULL;
        }
        entry = (uint64_t *)(*entry & ENTRY_ADDRESS) + (address >> at) % ENTRIES;
    }
    return entry;
}

static uint64_t *find_present(uint64_t address)
{
    uint64_t *entry = find_entry(address, 12);
    return entry != NULL && (*entry & ENTRY_PRESENT) != 0 ? entry : NULL;
}

void *tlb_translate(uint64_t address)
{
    const uint64_t *entry = find_present(address);
    return entry != NULL ? (void *)((*entry & ENTRY_ADDRESS) + address % PAGE_BYTES) : NULL;
}

/* --- Invalidation --- */

void tlb_unmap_all(void)
{
    host_require(HOST(munmap, 0, native_start), "unmap", "programs");
    host_require(HOST(munmap, ABI_WORLD_BASE, NATIVE_RAM_BASE - ABI_WORLD_BASE), "unmap",
                 "the world");
    host_require(HOST(munmap, NATIVE_HIGH_BASE, ABI_PROGRAMS_END - NATIVE_HIGH_BASE), "unmap",
                 "the highest addresses");
    for (; tlb->count > 0; tlb->count--) {
        memset(tlb->shadows[tlb->count - 1].entries, 0, sizeof tlb->entries[0]);
    }
}

static void apply_pending(void)
{
    const uint64_t bytes = pending.end - pending.address;
    if (bytes != 0) {
        has_failed |= (pending.stays_readable ? HOST(mprotect, pending.address, bytes, PROT_READ)
                                              : HOST(munmap, pending.address, bytes)) != 0;
    }
    pending.address = pending.end = 0;
}

static void finish_invalidation(void)
{
    apply_pending();
    if (has_failed) {
        tlb_unmap_all();
    }
    has_failed = false;
}

/* The tables have `entry` for `address` now. */
static void revalidate(uint64_t address, uint64_t *mapped, uint64_t entry)
{
    entry &= COMPARED;
    if (*mapped == 0 || entry == *mapped || entry == (*mapped | ENTRY_WRITABLE)) {
        return;
    }
    const bool stays_readable =
        entry == (*mapped & ~ENTRY_WRITABLE) && (entry & ENTRY_NO_EXECUTE) != 0;
    if (address != pending.end || stays_readable != pending.stays_readable) {
        apply_pending();
        pending.address = address;
        pending.stays_readable = stays_readable;
    }
    pending.end = address + PAGE_BYTES;
    *mapped = stays_readable ? entry : 0;
}

/* Without branches, so that it is vectorized: nearly all groups are unchanged. */
static bool differs(const uint64_t *mapped, const uint64_t *entries)
{
    uint64_t changes = 0;
    for (unsigned at = 0; at < GROUP_ENTRIES; at++) {
        changes |= (mapped[at] ^ entries[at]) & -(mapped[at] & ENTRY_PRESENT);
    }
    return (changes & COMPARED) != 0;
}

static void revalidate_table(struct shadow *shadow)
{
    static const uint64_t absent[ENTRIES];
    const uint64_t *table = find_entry(shadow->address, 12);
    table = table != NULL ? table : absent;
    for (uint32_t left = shadow->groups; left != 0; left &= left - 1) {
        const unsigned first = (unsigned)__builtin_ctz(left) * GROUP_ENTRIES;
        if (!differs(shadow->entries + first, table + first)) {
            continue;
        }
        uint64_t kept = 0;
        for (unsigned at = first; at < first + GROUP_ENTRIES; at++) {
            revalidate(shadow->address + at * PAGE_BYTES, &shadow->entries[at], table[at]);
            kept |= shadow->entries[at];
        }
        shadow->groups &= ~((uint32_t)(kept == 0) << first / GROUP_ENTRIES);
    }
}

static struct shadow *find_shadow(uint64_t address)
{
    for (struct shadow *shadow = tlb->shadows; shadow < tlb->shadows + tlb->count; shadow++) {
        if (shadow->address == (address & ~(LARGE_PAGE_BYTES - 1))) {
            return shadow;
        }
    }
    return NULL;
}

/* Opening and closing change nothing here, so the kernel is spared their flush. */
uint64_t tlb_root(void)
{
    if (loaded_root != isolation_switch.to_open && loaded_root != isolation_switch.to_close) {
        return loaded_root;
    }
    return isolation_switch.closed ? isolation_switch.to_close : isolation_switch.to_open;
}

void tlb_load_root(uint64_t root)
{
    loaded_root = root;
    needs_flush = true;
}

void tlb_invalidate_page(uintptr_t address)
{
    struct shadow *shadow = needs_flush ? NULL : find_shadow(address);
    if (shadow != NULL) {
        const uint64_t *entry = find_present(address);
        revalidate(address & ~(PAGE_BYTES - 1), &shadow->entries[address / PAGE_BYTES % ENTRIES],
                   entry != NULL ? *entry : 0);
    }
}

static bool is_own(uint64_t address)
{
    return (address >= ABI_WORLD_BASE && address < ABI_OWN_END) ||
           (address >= ABI_FAR_BASE && address < ABI_FAR_END);
}

static void flush(bool has_space)
{
    for (unsigned at = tlb->count; at-- > 0;) {
        struct shadow *shadow = &tlb->shadows[at];
        if (has_space || is_own(shadow->address)) {
            revalidate_table(shadow);
        }
        if (shadow->groups == 0) {
            const struct shadow empty = *shadow;
            *shadow = tlb->shadows[--tlb->count];
            tlb->shadows[tlb->count] = empty;
        }
    }
}

void tlb_settle(bool has_space)
{
    if (*find_entry(ABI_OVERLAP_WINDOW, 39) != 0) {
        host_fail("a program overlaps the world's own memory; mark the test with @on_qemu");
    }
    if (needs_flush) {
        flush(has_space);
    }
    needs_flush = false;
    finish_invalidation();
}

/* --- Filling --- */

static struct shadow *obtain_shadow(uint64_t address)
{
    struct shadow *shadow = find_shadow(address);
    if (shadow != NULL) {
        return shadow;
    }
    if (tlb->count == SHADOWS_MAX) {
        tlb_unmap_all();
    }
    shadow = &tlb->shadows[tlb->count];
    *shadow = (struct shadow){
        .address = address & ~(LARGE_PAGE_BYTES - 1),
        .entries = shadow->entries != NULL ? shadow->entries : tlb->entries[tlb->count],
    };
    tlb->count++;
    return shadow;
}

/* Does it continue the entry before it, in the same group? */
static bool continues(const uint64_t *entry)
{
    return (uintptr_t)entry / sizeof *entry % GROUP_ENTRIES != 0 &&
           (((entry[-1] + PAGE_BYTES) ^ entry[0]) & COMPARED & ~ENTRY_ACCESSED) == 0;
}

static void map(uint64_t address, uint64_t *entries, unsigned count)
{
    const int rights = PROT_READ | ((*entries & ENTRY_WRITABLE) != 0 ? PROT_WRITE : 0) |
                       ((*entries & ENTRY_NO_EXECUTE) != 0 ? 0 : PROT_EXEC);
    const uint64_t physical = *entries & ENTRY_ADDRESS;
    (void)obtain_shadow(address); /* it may empty the TLB */
    if (ram_map(address, physical, count * PAGE_BYTES, rights) < 0) {
        tlb_unmap_all(); /* vm.max_map_count */
        host_require(ram_map(address, physical, count * PAGE_BYTES, rights), "map", "a page");
    }
    struct shadow *shadow = obtain_shadow(address);
    const unsigned first = address / PAGE_BYTES % ENTRIES;
    for (unsigned at = 0; at < count; at++) {
        entries[at] |= ENTRY_ACCESSED;
        shadow->entries[first + at] = entries[at] & COMPARED;
    }
    shadow->groups |= 1u << first / GROUP_ENTRIES;
}

/* It is the only large page, and never changes. Its content has no meaning. */
static bool fill_flush_page(uint64_t address, uint64_t error)
{
    const uint64_t *entry = find_entry(address, 21);
    if (entry == NULL || (*entry & ENTRY_LARGE) == 0 || (error & (FAULT_WRITE | FAULT_FETCH))) {
        return false;
    }
    return ram_map(address & ~(PAGE_BYTES - 1), *entry & ENTRY_ADDRESS, PAGE_BYTES, PROT_READ) >= 0;
}

bool tlb_fill(uint64_t address, uint64_t error)
{
    uint64_t *const entry = find_present(address);
    if (entry == NULL) {
        return fill_flush_page(address, error);
    }
    if (((error & FAULT_WRITE) != 0 && (*entry & ENTRY_WRITABLE) == 0) ||
        ((error & FAULT_FETCH) != 0 && (*entry & ENTRY_NO_EXECUTE) != 0)) {
        return false;
    }
    if ((address >= NATIVE_RAM_BASE && address < NATIVE_HIGH_BASE) ||
        (address >= (uint64_t)native_start && address < ABI_WORLD_BASE)) {
        host_fail("a program uses the node's address %#lx; mark the test with @on_qemu", address);
    }
    uint64_t *first = entry, *end = entry + 1;
    while ((error & FAULT_WRITE) == 0 && continues(first)) {
        first--;
    }
    while (continues(end)) {
        end++;
    }
    map((address / PAGE_BYTES - (uint64_t)(entry - first)) * PAGE_BYTES, first,
        (unsigned)(end - first));
    return true;
}
