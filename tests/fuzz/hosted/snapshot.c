#include "tests/fuzz/hosted/snapshot.h"

#include <signal.h>
#include <stdbool.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "include/abi/abi.h"
#include "include/check.h"
#include "tests/fuzz/hosted/places.h"

#define PAGE ABI_PAGE_BYTES
#define WORLD_BYTES (HOSTED_HEAP_BASE + HOSTED_HEAP_BYTES - ABI_WORLD_BASE)
#define PROGRAMS_LOWEST 0x10000ull
#define RESERVED (MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE)
#define FAULT_WRITES 2 /* in a page fault's error code */
#define AREAS 3
#define AREA_PAGES_MAX 32768
#define MAPPED_MAX 1024
/* So many pages stay writable between inputs: a copy costs much less than a fault. */
#define DIRTY_KEPT_MAX 400

extern uint8_t hosted_data[], hosted_data_end[], hosted_bss[], hosted_bss_end[];

static struct area {
    uint8_t *first, *copy;
    size_t bytes;
    bool is_dirty[AREA_PAGES_MAX];
} areas[AREAS];
static bool is_taken;
static size_t dirty_count;

static int world_fd;
static uint64_t root, kept_root;
static uint64_t mapped[MAPPED_MAX]; /* pages of the program */
static size_t mapped_count;
static struct sigaction sanitizers_action;

static void map(uint64_t at, uint64_t bytes, int rights, int flags, int fd, uint64_t offset)
{
    CHECK(mmap((void *)at, bytes, rights, flags, fd, (off_t)offset) == (void *)at);
}

/* Not by memcpy, which would report the red zones between variables. */
static void copy_page(void *to, const void *from)
{
    size_t bytes = PAGE;
    __asm__ volatile("rep movsb" : "+D"(to), "+S"(from), "+c"(bytes) : : "memory");
}

/* --- The snapshot ----------------------------------------------------------------------------- */

/* False: the address is in no page that is protected for the snapshot. */
static bool make_dirty(uint64_t at)
{
    for (struct area *area = areas; area < areas + AREAS && is_taken; area++) {
        uint64_t offset = (at - (uint64_t)area->first) & ~(PAGE - 1);
        if (offset >= area->bytes || area->is_dirty[offset / PAGE])
            continue;
        copy_page(area->copy + offset, area->first + offset);
        CHECK(mprotect(area->first + offset, PAGE, PROT_READ | PROT_WRITE) == 0);
        area->is_dirty[offset / PAGE] = true;
        dirty_count++;
        return true;
    }
    return false;
}

static void protect_all(void)
{
    for (struct area *area = areas; area < areas + AREAS; area++) {
        CHECK(mprotect(area->first, area->bytes, PROT_READ) == 0);
        memset(area->is_dirty, 0, sizeof area->is_dirty);
    }
    dirty_count = 0;
}

static void set_area(struct area *area, uint8_t *first, size_t bytes)
{
    CHECK(bytes <= AREA_PAGES_MAX * PAGE);
    area->first = first;
    area->bytes = bytes;
    area->copy = mmap(NULL, bytes, PROT_READ | PROT_WRITE, RESERVED, -1, 0);
    CHECK(area->copy != MAP_FAILED);
}

void snapshot_take(void)
{
    set_area(&areas[0], hosted_data, (uintptr_t)hosted_data_end - (uintptr_t)hosted_data);
    set_area(&areas[1], hosted_bss, (uintptr_t)hosted_bss_end - (uintptr_t)hosted_bss);
    set_area(&areas[2], (uint8_t *)ABI_WORLD_BASE, WORLD_BYTES);
    snapshot_use_space(root);
    kept_root = root;
    is_taken = true;
    protect_all();
}

void snapshot_restore(void)
{
    snapshot_use_space(kept_root);
    for (struct area *area = areas; area < areas + AREAS; area++) {
        for (size_t page = 0; page < area->bytes / PAGE; page++) {
            if (area->is_dirty[page])
                copy_page(area->first + page * PAGE, area->copy + page * PAGE);
        }
    }
    if (dirty_count > DIRTY_KEPT_MAX)
        protect_all();
}

/* --- Programs' pages -------------------------------------------------------------------------- */

void snapshot_forget(uint64_t at, uint64_t bytes)
{
    for (size_t i = mapped_count; i-- > 0;) {
        if (mapped[i] - at >= bytes)
            continue;
        map(mapped[i], PAGE, PROT_NONE, RESERVED | MAP_FIXED, -1, 0);
        mapped[i] = mapped[--mapped_count];
    }
}

void snapshot_use_space(uint64_t new_root)
{
    snapshot_forget(0, UINT64_MAX);
    root = new_root;
}

void snapshot_discard(uint64_t at, uint64_t bytes)
{
    static const uint8_t zeros[PAGE];
    for (uint64_t page = at; page < at + bytes; page += PAGE) {
        if (memcmp((const void *)page, zeros, PAGE) != 0)
            memset((void *)page, 0, PAGE);
    }
}

/* False: the program has no such page, or may not write to it. */
static bool map_page(uint64_t at, bool writes)
{
    bool is_programs = (at >= PROGRAMS_LOWEST && at < ABI_WORLD_BASE) ||
                       (at >= HOSTED_PROGRAMS_FIRST && at < HOSTED_PROGRAMS_END);
    if (!is_programs || root == 0)
        return false;
    uint64_t frame = root, entry = 0;
    for (int shift = 39; shift >= 12; shift -= 9) {
        entry = ((const uint64_t *)frame)[at >> shift & 511];
        if ((entry & ABI_ENTRY_PRESENT) == 0)
            return false;
        frame = ABI_WORLD_BASE + (entry & ABI_ENTRY_PLACE);
        CHECK(frame - HOSTED_HEAP_BASE < HOSTED_HEAP_BYTES);
    }
    bool is_writable = (entry & ABI_ENTRY_WRITABLE) != 0;
    if (writes && !is_writable)
        return false;
    if (is_writable)
        (void)make_dirty(frame);
    if (mapped_count == MAPPED_MAX)
        snapshot_forget(0, UINT64_MAX);
    uint64_t page = mapped[mapped_count++] = at & ~(PAGE - 1);
    map(page, PAGE, PROT_READ | (is_writable ? PROT_WRITE : 0),
        MAP_SHARED | MAP_FIXED | MAP_POPULATE, world_fd, frame - ABI_WORLD_BASE);
    return true;
}

static void on_fault(int number, siginfo_t *info, void *context)
{
    bool writes = (((ucontext_t *)context)->uc_mcontext.gregs[REG_ERR] & FAULT_WRITES) != 0;
    uint64_t at = (uint64_t)info->si_addr;
    if (!make_dirty(at) && !map_page(at, writes))
        sanitizers_action.sa_sigaction(number, info, context);
}

void snapshot_init(void)
{
    world_fd = memfd_create("world", MFD_CLOEXEC);
    CHECK(world_fd >= 0);
    CHECK(ftruncate(world_fd, WORLD_BYTES) == 0);
    map(ABI_WORLD_BASE, WORLD_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED_NOREPLACE,
        world_fd, 0);
    map(PROGRAMS_LOWEST, ABI_WORLD_BASE - PROGRAMS_LOWEST, PROT_NONE,
        RESERVED | MAP_FIXED_NOREPLACE, -1, 0);
    map(HOSTED_PROGRAMS_FIRST, HOSTED_PROGRAMS_END - HOSTED_PROGRAMS_FIRST, PROT_NONE,
        RESERVED | MAP_FIXED_NOREPLACE, -1, 0);

    /* A thread's stack may be write-protected, so all handlers run on the sanitizer's own. */
    struct sigaction action = {.sa_sigaction = on_fault, .sa_flags = SA_SIGINFO | SA_ONSTACK};
    CHECK(sigaction(SIGSEGV, &action, &sanitizers_action) == 0);
    CHECK((sanitizers_action.sa_flags & SA_SIGINFO) != 0);
    CHECK(sigaction(SIGALRM, NULL, &action) == 0);
    action.sa_flags |= SA_ONSTACK;
    CHECK(sigaction(SIGALRM, &action, NULL) == 0);
}
