#include "kernel/memory/memory.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "drivers/processor.h"
#include "drivers/watchdog/watchdog.h"
#include "include/check.h"
#include "kernel/epitaph.h"
#include "kernel/layout.h"
#include "kernel/limits.h"
#include "kernel/memory/paging.h"

/* Below it is the firmware's. */
#define RESERVED_LOW_END 0x100000

extern char kernel_image_start[], kernel_image_end[];
extern char kernel_text_start[], kernel_text_end[];
extern char kernel_rodata_start[], kernel_rodata_end[];
extern char kernel_data_start[], kernel_stack_guard[];

static struct boot_range ram[BOOT_RAM_RANGES_MAX]; /* as the loader told, whole pages */
static unsigned ram_count;
static struct boot_range free_regions[MEMORY_REGIONS_MAX];
static unsigned free_count;
static uint64_t *root;
static uint64_t mapped_end = BOOT_MAP_END; /* until the final tables stand */

void *memory_direct(uint64_t physical)
{
    return (void *)(DIRECT_MAP_BASE + physical);
}

static uint64_t image_physical(const void *address)
{
    return (uint64_t)address - KERNEL_VIRTUAL_BASE;
}

/* Take [start, end) out of the free regions. */
static void free_regions_cut(uint64_t start, uint64_t end)
{
    unsigned count = free_count;
    for (unsigned i = 0; i < count; i++) {
        struct boot_range *region = &free_regions[i];
        if (start >= region->end || end <= region->start) {
            continue;
        }
        if (end < region->end) {
            CHECK(free_count < MEMORY_REGIONS_MAX);
            free_regions[free_count++] = (struct boot_range){end, region->end};
        }
        region->end = start > region->start ? start : region->start;
    }
}

static void take_ranges(const struct boot_info *info)
{
    for (unsigned i = 0; i < info->ram_count; i++) {
        uint64_t start = (info->ram[i].start + PAGE_BYTES - 1) & ~(PAGE_BYTES - 1);
        uint64_t end = info->ram[i].end & ~(PAGE_BYTES - 1);
        if (start < end) {
            ram[ram_count++] = (struct boot_range){start, end};
            free_regions[free_count++] = (struct boot_range){start, end};
        }
    }
    free_regions_cut(0, RESERVED_LOW_END);
    free_regions_cut(EPITAPH_PHYSICAL, image_physical(kernel_image_end));
}

uint64_t memory_total(void)
{
    uint64_t bytes = 0;
    for (unsigned i = 0; i < ram_count; i++) {
        bytes += ram[i].end - ram[i].start;
    }
    return bytes;
}

void memory_too_small(void)
{
    const uint64_t bytes = memory_total();
    char sentence[EPITAPH_TEXT_BYTES_MAX];
    snprintf(sentence, sizeof sentence,
             "boot: this machine has too little memory (%lu MiB) for the kernel itself; give the node more: `eidolon create` says how much it needs with its world",
             (unsigned long)(bytes >> 20));
    epitaph_write_and_reset(sentence);
}

static uint64_t *table_new(void)
{
    uint64_t *table = memory_reserve(PAGE_BYTES, PAGE_BYTES);
    if (table == NULL) {
        memory_too_small();
    }
    return table;
}

/* The table that entry `index` of `table` points to, made if it is absent. Rights are narrowed by the leaf entries alone. */
static uint64_t *table_below(uint64_t *table, uint64_t index)
{
    if ((table[index] & ENTRY_PRESENT) == 0) {
        table[index] = memory_physical(table_new()) | ENTRY_PRESENT | ENTRY_WRITABLE;
    }
    CHECK((table[index] & ENTRY_LARGE) == 0);
    return memory_direct(table[index] & ENTRY_ADDRESS);
}

/* Map whole pages, large ones where alignment allows and nothing smaller is there yet. */
static void map_range(uint64_t virtual, uint64_t physical, uint64_t bytes, uint64_t rights)
{
    for (uint64_t done = 0; done < bytes;) {
        uint64_t at = virtual + done;
        uint64_t from = physical + done;
        uint64_t *pointers = table_below(root, at >> 39 & 511);
        uint64_t *directory = table_below(pointers, at >> 30 & 511);
        uint64_t *entry = &directory[at >> 21 & 511];
        bool large = ((at | from) & (LARGE_PAGE_BYTES - 1)) == 0 && bytes - done >= LARGE_PAGE_BYTES;
        if (large && ((*entry & ENTRY_PRESENT) == 0 || (*entry & ENTRY_LARGE) != 0)) {
            *entry = from | rights | ENTRY_PRESENT | ENTRY_LARGE;
            done += LARGE_PAGE_BYTES;
            continue;
        }
        if ((*entry & ENTRY_LARGE) == 0 || (*entry & ENTRY_PRESENT) == 0) {
            uint64_t *table = table_below(directory, at >> 21 & 511);
            table[at >> 12 & 511] = from | rights | ENTRY_PRESENT;
        }
        done += PAGE_BYTES;
    }
}

static void map_image(const char *start, const char *end, uint64_t rights)
{
    map_range((uint64_t)start, image_physical(start), (uint64_t)(end - start), rights | ENTRY_GLOBAL);
}

static _Noreturn void refuse_memory_map(uint64_t ram_end)
{
    char sentence[EPITAPH_TEXT_BYTES_MAX];
    snprintf(sentence, sizeof sentence,
             "boot: the kernel needs the RAM from 0x%lx to 0x%lx, but the firmware offers none at "
             "0x%lx; try the other of BIOS and UEFI",
             image_physical(kernel_image_start), image_physical(kernel_image_end), ram_end);
    epitaph_write_and_reset(sentence);
}

/* All RAM but the image, whose pages must not have a second, writable name; and the epitaph's page, whatever the firmware calls it. */
static void map_direct(void)
{
    uint64_t image_start = image_physical(kernel_image_start);
    uint64_t image_end = image_physical(kernel_image_end);
    uint64_t rights = ENTRY_WRITABLE | ENTRY_NO_EXECUTE | ENTRY_GLOBAL;
    for (unsigned i = 0; i < ram_count; i++) {
        uint64_t start = ram[i].start;
        uint64_t end = ram[i].end;
        if (image_start >= start && image_start < end) {
            if (image_end > end) {
                refuse_memory_map(end);
            }
            if (start < EPITAPH_PHYSICAL) {
                map_range(DIRECT_MAP_BASE + start, start, EPITAPH_PHYSICAL - start, rights);
            }
            start = image_end;
        }
        map_range(DIRECT_MAP_BASE + start, start, end - start, rights);
    }
    map_range(DIRECT_MAP_BASE + EPITAPH_PHYSICAL, EPITAPH_PHYSICAL, PAGE_BYTES, rights);
}

void memory_init(const struct boot_info *info)
{
    take_ranges(info);
    root = table_new();
    map_image(kernel_text_start, kernel_text_end, 0);
    map_image(kernel_rodata_start, kernel_rodata_end, ENTRY_NO_EXECUTE);
    map_image(kernel_data_start, kernel_stack_guard, ENTRY_WRITABLE | ENTRY_NO_EXECUTE);
    map_image(kernel_stack_guard + PAGE_BYTES, kernel_image_end, ENTRY_WRITABLE | ENTRY_NO_EXECUTE);
    map_direct();
    write_cr4(read_cr4() | CR4_PGE);
    write_cr3(memory_physical(root));
    mapped_end = UINT64_MAX;
}

static uint64_t aligned_start(const struct boot_range *region, size_t alignment)
{
    return (region->start + alignment - 1) & ~(alignment - 1);
}

static bool region_holds(const struct boot_range *region, size_t bytes, size_t alignment)
{
    uint64_t start = aligned_start(region, alignment);
    return start < region->end && region->end - start >= bytes && start + bytes <= mapped_end;
}

/* Out of the smallest region that has it, so that the largest stays whole for the world's frames. */
void *memory_reserve_raw(size_t bytes, size_t alignment)
{
    CHECK((alignment & (alignment - 1)) == 0);
    CHECK(alignment <= LARGE_PAGE_BYTES);
    struct boot_range *best = NULL;
    for (unsigned i = 0; i < free_count; i++) {
        struct boot_range *region = &free_regions[i];
        if (region_holds(region, bytes, alignment) && (best == NULL || region->end - region->start < best->end - best->start)) {
            best = region;
        }
    }
    if (best == NULL) {
        return NULL;
    }
    uint64_t start = aligned_start(best, alignment);
    best->start = start + bytes;
    return memory_direct(start);
}

static bool is_zero(const uint64_t *words, size_t count)
{
    uint64_t any = 0;
#pragma GCC unroll 32 /* the emulator takes longer for a jump than for a load */
    for (size_t at = 0; at < count; at++) {
        any |= words[at];
    }
    return any == 0;
}

/* Memory that was never written to costs the machine below nothing: so what reads as zero is left alone. */
void *memory_reserve(size_t bytes, size_t alignment)
{
    uint8_t *reserved = memory_reserve_raw(bytes, alignment);
    for (size_t done = 0, part; reserved != NULL && done < bytes; done += part) {
        watchdog_feed();
        uint8_t *at = reserved + done;
        part = PAGE_BYTES - (uint64_t)at % PAGE_BYTES;
        part = part < bytes - done ? part : bytes - done;
        bool whole = ((uint64_t)at | part) % sizeof(uint64_t) == 0;
        if (!whole || !is_zero((const uint64_t *)(const void *)at, part / sizeof(uint64_t))) {
            memset(at, 0, part);
        }
    }
    return reserved;
}

void memory_reserve_at(uint64_t address, size_t bytes)
{
    CHECK(address >= (uint64_t)kernel_image_end);
    const void *pages = memory_reserve(bytes, PAGE_BYTES);
    if (pages == NULL) {
        memory_too_small();
    }
    map_range(address, memory_physical(pages), bytes,
              ENTRY_WRITABLE | ENTRY_NO_EXECUTE | ENTRY_GLOBAL);
}

static bool is_ram(uint64_t page)
{
    for (unsigned i = 0; i < ram_count; i++) {
        if (page >= ram[i].start && page < ram[i].end) {
            return true;
        }
    }
    return false;
}

/* Some firmware uses the first 64 KiB or the EBDA (from 512 KiB up) without reserving them. */
uint64_t memory_low_page(void)
{
    uint64_t page = (512 << 10) - PAGE_BYTES;
    while (page != 0 && !is_ram(page)) {
        page -= PAGE_BYTES;
    }
    return page;
}

size_t memory_left(void)
{
    uint64_t left = 0;
    for (unsigned i = 0; i < free_count; i++) {
        left += free_regions[i].end - free_regions[i].start;
    }
    return left;
}

size_t memory_largest(void)
{
    uint64_t largest = 0;
    for (unsigned i = 0; i < free_count; i++) {
        uint64_t bytes = free_regions[i].end - free_regions[i].start;
        largest = bytes > largest ? bytes : largest;
    }
    return largest;
}

uint64_t memory_physical(const void *address)
{
    uint64_t at = (uint64_t)address;
    if (at >= KERNEL_VIRTUAL_BASE) {
        return at - KERNEL_VIRTUAL_BASE;
    }
    CHECK(at >= DIRECT_MAP_BASE);
    CHECK(at < DEVICE_MAP_BASE);
    return at - DIRECT_MAP_BASE;
}

static uint64_t device_map_end(void)
{
    uint64_t addresses_end = 1ull << (cpuid(0x80000008, 0).eax & 0x3f); /* physical address bits */
    return addresses_end < DEVICE_MAP_BYTES ? addresses_end : DEVICE_MAP_BYTES;
}

void *memory_map_device(uint64_t physical, size_t bytes)
{
    uint64_t limit = device_map_end();
    if (bytes > limit || physical > limit - bytes) {
        return NULL;
    }
    uint64_t start = physical & ~(PAGE_BYTES - 1);
    uint64_t end = (physical + bytes + PAGE_BYTES - 1) & ~(PAGE_BYTES - 1);
    map_range(DEVICE_MAP_BASE + start, start, end - start,
              ENTRY_WRITABLE | ENTRY_NO_EXECUTE | ENTRY_CACHE_DISABLE | ENTRY_WRITE_THROUGH | ENTRY_GLOBAL);
    return (void *)(DEVICE_MAP_BASE + physical);
}

uint64_t *memory_root_table(void)
{
    return root;
}
