#include "objects/linux/paging/paging.h"

#include "include/abi/paging.h"
#include "objects/core/abi_calls.h"
#include "objects/core/state.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/memory/kernel_calls.h"
#include "objects/linux/paging/limits.h"
#include "objects/linux/process/side_table.h"
#include "objects/linux/process/task.h"

/* A static variable, because the scheduler writes to that page in each round anyway. */
static struct paging {
    uint64_t resumed, memory_bytes;    /* when the kernel was asked for the next two */
    uint64_t cache_pages, program_mib; /* 0: none */
    uint64_t misses, checked_ns;
    uint64_t active_until_ns; /* 0: it is not active */
    bool is_whole;
} paging;

/* A new task inherits this with its slot, so that many short processes count as one writer. */
struct spared_writes {
    uint16_t second, pages;
};

STATE_VARIABLE(struct spared_writes[THREADS_PROGRAM_STATIC], spared_writes);

/* --- The node's cache ------------------------------------------------------------------------- */

static uint64_t ask(uint64_t what)
{
    const int64_t value = abi_call(ABI_CALL_PAGING, what, 0, 0);
    return value < 0 ? 0 : (uint64_t)value;
}

static void meet_inode(void)
{
    paging.resumed = abi_info()->resumed;
    paging.memory_bytes = abi_info()->memory_bytes;
    paging.cache_pages = ask(ABI_PAGING_FRAMES);
    paging.program_mib = ask(ABI_PAGING_PROGRAM_MIB);
    paging.misses = ask(ABI_PAGING_MISSES);
    paging.active_until_ns = 0;
    paging.is_whole = false;
}

/* The kernel may look between any two stores. The range is empty while its end is 0. */
void paging_start(void)
{
    volatile struct abi_paging *reported = (volatile struct abi_paging *)ABI_PAGING_ADDRESS;
    reported->bytes_max = ABI_WORLD_BYTES_MAX;
    reported->probe_first = (uint64_t)&kernel_probe_first;
    reported->probe_end = (uint64_t)&kernel_probe_end;
    meet_inode();
}

void paging_stop(void)
{
    volatile struct abi_paging *reported = (volatile struct abi_paging *)ABI_PAGING_ADDRESS;
    reported->probe_end = 0;
    reported->probe_first = 0;
    reported->bytes_max = 0;
}

static void activate(void)
{
    paging.active_until_ns = paging.checked_ns + PAGING_ACTIVE_NS;
}

void paging_poll(uint64_t now_ns)
{
    if (paging.resumed != abi_info()->resumed || paging.memory_bytes != abi_info()->memory_bytes)
        meet_inode();
    if (paging.cache_pages == 0 || now_ns - paging.checked_ns < PAGING_CHECK_NS)
        return;
    paging.checked_ns = now_ns;
    paging.is_whole = ask(ABI_PAGING_WHOLE) != 0;
    const uint64_t misses = paging.is_whole ? paging.misses : ask(ABI_PAGING_MISSES);
    if (misses != paging.misses)
        activate();
    else if (paging.is_whole || now_ns >= paging.active_until_ns)
        paging.active_until_ns = 0;
    paging.misses = misses;
}

uint64_t paging_cache_pages(void)
{
    return paging.cache_pages;
}

uint64_t paging_locked_pages_max(void)
{
    const uint64_t pages = ask(ABI_PAGING_LOCKS_MAX);
    return pages == 0 && paging_world_fits() ? UINT64_MAX : pages;
}

uint64_t paging_resident_pages(void)
{
    return ask(ABI_PAGING_RESIDENT);
}

bool paging_is_throttled(void)
{
    return ask(ABI_PAGING_THROTTLED) != 0;
}

bool paging_world_fits(void)
{
    return paging.cache_pages == 0 || paging.memory_bytes / PAGE_BYTES <= paging.cache_pages;
}

uint64_t paging_program_pages_max(void)
{
    return paging.program_mib == 0 ? UINT64_MAX : (paging.program_mib << 20) / PAGE_BYTES;
}

bool paging_is_whole(void)
{
    return paging.is_whole;
}

bool paging_is_active(void)
{
    return paging.active_until_ns != 0;
}

/* --- Probing and fetching --------------------------------------------------------------------- */

bool paging_probe_mapped(struct probe *probe, uint64_t at, uint64_t frame)
{
    const uint64_t vector = kernel_probe(at);
    if (vector == 0)
        return true;
    activate();
    probe->missing = frame;
    probe->is_lost |= vector == ABI_FAULT_LOST;
    return false;
}

bool paging_probe(struct probe *probe, const void *at, size_t bytes)
{
    const uint64_t first = (uint64_t)at, last = first + bytes - 1;
    return paging_probe_mapped(probe, first, first) &&
           (first / PAGE_BYTES == last / PAGE_BYTES || paging_probe_mapped(probe, last, last));
}

void paging_fetch(struct fetch *fetch, uint64_t frame)
{
    if (fetch->bytes > 0 &&
        (frame != fetch->first + fetch->bytes || fetch->bytes == ABI_FETCH_BYTES_MAX)) {
        const int64_t resident = abi_call(ABI_CALL_FETCH, fetch->first, fetch->bytes, 0);
        fetch->reads |= resident >= 0 && (uint64_t)resident < fetch->bytes;
        fetch->bytes = 0;
    }
    fetch->first = fetch->bytes == 0 ? frame : fetch->first;
    fetch->bytes += frame == 0 ? 0 : PAGE_BYTES;
}

/* --- Waiting ---------------------------------------------------------------------------------- */

static bool may_wait(void)
{
    return !threads_rest && !task_is_ending(task_current());
}

bool paging_wait(void)
{
    if (may_wait())
        thread_park_for_page();
    return may_wait();
}

bool paging_wait_for(const struct probe *probe)
{
    while (kernel_probe(probe->missing) == ABI_FAULT_MISS) {
        if (!paging_wait())
            return false;
    }
    return true;
}

static bool is_spared(uint64_t pages)
{
    struct spared_writes *spared = TASK_ENTRY(STATE(spared_writes), task_current(), spared_writes);
    const uint16_t second = (uint16_t)(abi_clock() / 1000000000u);
    if (spared->second != second)
        *spared = (struct spared_writes){.second = second};
    if (spared->pages + pages > PAGING_SPARED_PAGES)
        return false;
    spared->pages += (uint16_t)pages;
    return true;
}

bool paging_admit_writes(uint64_t pages)
{
    struct task *task = task_current();
    pages += task->unchecked_pages;
    task->unchecked_pages = pages < PAGING_UNCHECKED_PAGES ? (uint8_t)pages : 0;
    if (pages < PAGING_UNCHECKED_PAGES || !paging_is_throttled() || is_spared(pages))
        return true;
    while (paging_wait()) {
        if (!paging_is_throttled())
            return true;
    }
    return false;
}

/* The kernel throttles only a page's first write, and never that of the world's own code. */
bool paging_spare_write(uint64_t frame)
{
    if (!is_spared(1))
        return false;
    volatile uint8_t *byte = (volatile uint8_t *)frame;
    *byte = *byte;
    return true;
}
