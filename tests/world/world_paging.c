/* A node's cache of the heap (include/abi/paging.h). An evicted page keeps its content and loses
 * its rights, so that the next access is a miss. Without `cache` the kernel is one that does not
 * page.
 *
 * Commands, which are refused with carriers:
 *   cache MIB PROGRAM_MIB   the world resumes on a node that tells these; 0 0: on an older one
 *   evict CALLS   no page is resident: now, and after every so many calls of programs unless 0
 *   disk 0|1      whether reads end. One for which the whole world waits always does
 *   throttle 0|1  whether programs' first writes to pages are told as misses
 *   lose TEXT     no node can read the pages that begin with this text
 *   grow MIB      the world has this size from now on
 *   paging        "told N stalls N fetches N reads N": misses of a thread and of the whole world,
 *                 ABI_CALL_FETCH, and pages */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "tests/world/world_run.h"

#define READS_MAX 1024

enum page_state { STORED, READING, RESIDENT, UNSAVED };

struct page {
    uint32_t eviction; /* before the last one, it is STORED whatever `state` says */
    uint8_t state;
    bool is_lost;
};

static struct {
    struct page *pages;
    uint64_t frames, program_mib;
    uint32_t evictions;
    uint64_t eviction_calls;
    bool disk_stands, throttles;
    uint64_t reading[READS_MAX];
    unsigned reading_count;
    uint64_t arrivals, told, stalls, fetches, reads, resident;
} cache;

/* --- The heap --------------------------------------------------------------------------------- */

off_t heap_offset(uint64_t address)
{
    return (off_t)(abi_place_of(address) - abi_place_of(run.info->heap_base));
}

static void map_places(uint64_t first, uint64_t end)
{
    const uint64_t address = abi_address_of(first);
    const int rights = cache.evictions > 0 ? PROT_NONE : PROT_READ | PROT_WRITE;
    if (first < end && mmap((void *)address, end - first, rights, MAP_SHARED | MAP_FIXED,
                            run.heap_fd, heap_offset(address)) == MAP_FAILED)
        fail("mmap of the heap");
}

void heap_map(void)
{
    if (ftruncate(run.heap_fd, (off_t)run.info->heap_bytes) != 0)
        fail("ftruncate");
    map_places(abi_place_of(run.info->heap_base),
               run.memory_bytes < ABI_NEAR_BYTES ? run.memory_bytes : ABI_NEAR_BYTES);
    map_places(ABI_NEAR_BYTES, run.memory_bytes);
}

static const struct abi_paging *supported(void)
{
    return (const struct abi_paging *)ABI_PAGING_ADDRESS;
}

static void grow(uint64_t bytes)
{
    if (bytes < run.memory_bytes ||
        (bytes > ABI_WORLD_BYTES_MAX_UNPAGED && bytes > supported()->bytes_max))
        stop_world("the world cannot grow to this size");
    const uint64_t more = bytes - run.memory_bytes;
    run.record.segments[run.record.segment_count - 1].pages += (uint32_t)(more / ABI_PAGE_BYTES);
    run.record.memory_bytes = run.info->memory_bytes = run.memory_bytes = bytes;
    run.info->heap_bytes += more;
    run.heap = world_rules_heap(&run.record);
    free(run.written);
    run.written = calloc(bytes / ABI_PAGE_BYTES, 1);
    heap_map();
}

/* --- Pages ------------------------------------------------------------------------------------ */

/* A page of zeros needs no read. */
static struct page *page_at(uint64_t address)
{
    struct page *page = &cache.pages[abi_place_of(address) / ABI_PAGE_BYTES];
    if (page->eviction != cache.evictions) {
        uint8_t has_data;
        if (mincore((void *)(address & ~(ABI_PAGE_BYTES - 1)), ABI_PAGE_BYTES, &has_data) != 0)
            fail("mincore");
        page->eviction = cache.evictions;
        page->state = (has_data & 1) != 0 ? STORED : RESIDENT;
    }
    return page;
}

static void begin_read(uint64_t address)
{
    if (page_at(address)->state == STORED && cache.reading_count < READS_MAX) {
        page_at(address)->state = READING;
        cache.reading[cache.reading_count++] = address;
    }
}

static void end_read(struct page *page)
{
    page->state = page->state == UNSAVED ? UNSAVED : RESIDENT;
    cache.reads++;
    cache.resident += cache.resident < cache.frames;
}

static void note_arrival(void)
{
    cache.arrivals++;
    run.wake_is_asked = 1;
}

void paging_end_reads(void)
{
    if (cache.reading_count == 0 || cache.disk_stands)
        return;
    while (cache.reading_count > 0)
        end_read(page_at(cache.reading[--cache.reading_count]));
    note_arrival();
}

bool paging_has_evicted(void)
{
    return cache.evictions > 0;
}

bool paging_throttles(void)
{
    return cache.throttles;
}

uint64_t paging_touch(uint64_t address, uint64_t rip, bool writes)
{
    if (cache.evictions == 0)
        return 0;
    const bool is_program =
        rip < SPACE_END && (rip < run.told.own_first || rip >= run.told.own_end);
    const bool tells =
        cache.frames > 0 && supported()->probe_first < supported()->probe_end &&
        (is_program || (rip >= supported()->probe_first && rip < supported()->probe_end));
    struct page *page = page_at(address);
    if (page->is_lost && !tells)
        stop_world("the world needs a lost page, and cannot be told");
    if (page->is_lost)
        return ABI_FAULT_LOST;
    if (tells && (page->state < RESIDENT || (writes && cache.throttles && page->state < UNSAVED))) {
        begin_read(address);
        cache.told++;
        return ABI_FAULT_MISS;
    }
    if (page->state < RESIDENT) {
        cache.stalls++;
        if (getenv("WORLD_RUN_STALLS") != NULL)
            (void)fprintf(stderr, "stall at %lx for %lx\n", rip, address);
        end_read(page);
    }
    page->state = writes ? UNSAVED : page->state;
    const int rights = PROT_READ | (cache.throttles && page->state < UNSAVED ? 0 : PROT_WRITE);
    protect(address & ~(ABI_PAGE_BYTES - 1), ABI_PAGE_BYTES, rights);
    return 0;
}

void paging_discard(uint64_t address, uint64_t bytes)
{
    for (uint64_t at = address; cache.evictions > 0 && at < address + bytes; at += ABI_PAGE_BYTES)
        *page_at(at) = (struct page){.eviction = cache.evictions, .state = RESIDENT};
}

static void evict(void)
{
    if (cache.pages == NULL) {
        cache.pages =
            mmap(NULL, ABI_WORLD_BYTES_MAX / ABI_PAGE_BYTES * sizeof *cache.pages,
                 PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
        if (cache.pages == MAP_FAILED)
            fail("mmap");
    }
    cache.evictions++;
    cache.resident = 0;
    heap_map();
    space_drop();
}

void paging_note_call(void)
{
    if (cache.eviction_calls != 0 && run.foreign_calls % cache.eviction_calls == 0)
        evict();
}

static void lose(const char *text)
{
    char first[ABI_PAGE_BYTES];
    evict();
    for (off_t at = 0; (at = lseek(run.heap_fd, at, SEEK_DATA)) >= 0; at += (off_t)sizeof first) {
        if (pread(run.heap_fd, first, sizeof first, at) > 0 &&
            memcmp(first, text, strnlen(text, sizeof first)) == 0)
            cache.pages[run.heap.first + (uint64_t)at / ABI_PAGE_BYTES].is_lost = true;
    }
}

/* --- Calls and commands ----------------------------------------------------------------------- */

int64_t call_fetch(uint64_t address, uint64_t bytes)
{
    uint64_t resident = 0;
    cache.fetches++;
    if (cache.frames == 0 || cache.evictions == 0)
        return cache.frames == 0 ? -ABI_ENOSYS : (int64_t)bytes;
    for (uint64_t done = 0; done < bytes; done += ABI_PAGE_BYTES) {
        begin_read(address + done);
        if (resident == done && page_at(address + done)->state >= RESIDENT)
            resident += ABI_PAGE_BYTES;
    }
    return (int64_t)resident;
}

int64_t call_paging(uint64_t what)
{
    const uint64_t values[] = {
        [ABI_PAGING_ARRIVALS] = cache.arrivals,   [ABI_PAGING_FRAMES] = cache.frames,
        [ABI_PAGING_RESIDENT] = cache.resident,   [ABI_PAGING_PROGRAM_MIB] = cache.program_mib,
        [ABI_PAGING_THROTTLED] = cache.throttles, [ABI_PAGING_MISSES] = cache.told + cache.stalls};
    if (cache.frames == 0)
        return -ABI_ENOSYS;
    if (what == ABI_PAGING_LOCKS_MAX)
        return (int64_t)cache.frames / 2; /* `evict` takes them all the same */
    if (what == ABI_PAGING_WHOLE)
        return 0; /* a test may evict at any time */
    return what < sizeof values / sizeof *values ? (int64_t)values[what] : -ABI_EINVAL;
}

/* The new node knows nothing of the reads, and happens to have the same count of arrivals. */
static void change_node(uint64_t mib, uint64_t program_mib)
{
    cache.frames = (mib << 20) / ABI_PAGE_BYTES;
    cache.program_mib = program_mib;
    cache.reading_count = 0;
    if (cache.evictions > 0)
        evict();
    run.info->resumed++;
}

bool paging_answer(const char *command)
{
    char *rest;
    const uint64_t number = strtoull(command + strcspn(command, " "), &rest, 10);
    if (strcmp(command, "paging") == 0) {
        printf("told %lu stalls %lu fetches %lu reads %lu\n", cache.told, cache.stalls,
               cache.fetches, cache.reads);
        return true;
    }
    if (strncmp(command, "cache ", 6) == 0) {
        change_node(number, strtoull(rest, NULL, 10));
    } else if (strncmp(command, "evict ", 6) == 0) {
        cache.eviction_calls = number;
        evict();
    } else if (strncmp(command, "disk ", 5) == 0) {
        cache.disk_stands = number == 0;
    } else if (strncmp(command, "throttle ", 9) == 0) {
        cache.throttles = number != 0;
        evict();
        note_arrival();
    } else if (strncmp(command, "lose ", 5) == 0) {
        lose(command + 5);
    } else if (strncmp(command, "grow ", 5) == 0) {
        grow(number << 20);
    } else {
        return false;
    }
    puts("ok");
    return true;
}
