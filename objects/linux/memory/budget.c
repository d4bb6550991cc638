#include "objects/linux/memory/budget.h"

#include <stddef.h>

#include "include/abi/paging.h"
#include "objects/core/abi_calls.h"
#include "objects/core/console.h"
#include "objects/core/limits.h"
#include "objects/core/state.h"
#include "objects/linux/files/pages.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/memory/limits.h"
#include "objects/linux/memory/own_heap.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/paging/paging.h"
#include "objects/linux/process/task.h"
#include "objects/session/screen.h"

void *sbrk(ptrdiff_t more);

static uint8_t *own_heap, *own_heap_end;
static uint64_t own_heap_bytes; /* its share of the world's memory */
static uint64_t
    own_heap_owed;          /* ... of them not in its arena: it takes frames when it needs them */
static uint64_t own_frames; /* that budget_take has given */
static uint64_t far_bytes;  /* of the world, behind entry_memory_end */
static bool promise_waits;  /* for budget_begin_promise */

static void set_end(uint64_t end)
{
    const uint64_t near_end = ABI_WORLD_BASE + ABI_NEAR_BYTES;
    entry_memory_end = end < near_end ? end : near_end;
    far_bytes = end - entry_memory_end;
}

static uint64_t own_heap_of(uint64_t heap_bytes)
{
    uint64_t share = heap_bytes / OWN_HEAP_SHARE;
    return share < OWN_HEAP_BYTES_MAX ? share : OWN_HEAP_BYTES_MAX;
}

void *budget_take(uint64_t bytes)
{
    uint64_t pages = PAGE_UP(bytes) / PAGE_BYTES, frames = frames_take_near(pages);
    own_frames += frames == 0 ? 0 : pages;
    return (void *)frames;
}

/* For the C library's malloc. */
void *sbrk(ptrdiff_t more)
{
    if (more > 0 && !own_heap_may_extend((uint64_t)more, (uint64_t)(own_heap_end - own_heap),
                                         own_heap_bytes - own_heap_owed))
        return (void *)-1;
    own_heap += more;
    return own_heap - more;
}

/* Earlier releases did not count the heap's blocks. */
static void estimate_heap_use(struct state_memory *memory)
{
    (void)memory;
    own_heap_assume_used(own_heap_bytes - own_heap_owed - (uint64_t)(own_heap_end - own_heap));
}

STATE_CONVERSION(15, heap_use, NULL, estimate_heap_use);

void budget_init(const struct threads_hooks *hooks)
{
    const volatile struct abi_info *info = abi_info();
    uint64_t bytes = info->heap_bytes;
    uint8_t *heap = (uint8_t *)info->heap_base;
    set_end(info->heap_base + bytes);
    if (bytes < HEAP_BYTES_MIN)
        world_stop("the world's memory is too small: one of Linux programs needs 64 MiB and its "
                   "system's files");
    promise_waits = true;
    own_heap_bytes = own_heap_of(bytes);
    if (bytes >= threads_stack_bytes() + OTHER_BYTES_AMPLE) {
        heap += threads_init(heap, bytes, hooks);
    } else if (bytes >= SESSIONS_HEAP_BYTES_MIN) {
        heap += threads_init_few(heap, FEW_THREADS_FIRST, true, hooks);
        own_heap_owed = own_heap_bytes / 2 & ~(PAGE_BYTES - 1);
    } else {
        heap += threads_init_few(heap, (unsigned)(bytes / FEW_THREAD_BYTES), false, hooks);
    }
    screens_init(heap, SCREENS_BYTES);
    own_heap = heap + SCREENS_BYTES;
    own_heap_end = own_heap + own_heap_bytes - own_heap_owed;
    frames_init((uint64_t)own_heap_end, entry_memory_end + far_bytes);
}

void budget_poll(void)
{
    uint64_t end = ABI_WORLD_BASE + abi_info()->memory_bytes;
    if (end == entry_memory_end + far_bytes || !frames_grow(end))
        return;
    set_end(end);
    budget_add_session_stacks();
}

void budget_add_session_stacks(void)
{
    while (threads_lack_session_stack() &&
           entry_memory_end - abi_info()->heap_base >= SESSIONS_HEAP_BYTES_MIN) {
        uint8_t *stack = budget_take(THREAD_PROGRAM_STACK_BYTES);
        if (stack == NULL)
            return;
        threads_give_session_stack(stack);
    }
}

unsigned budget_processes_max(void)
{
    const uint64_t bytes = entry_memory_end - ABI_WORLD_BASE;
    const uint64_t more =
        bytes > TABLES_GROW_BYTES ? (bytes - TABLES_GROW_BYTES) / PROCESS_BYTES : 0;
    return more < PROCESSES_MAX - PROCESSES_STATIC ? PROCESSES_STATIC + (unsigned)more
                                                   : PROCESSES_MAX;
}

unsigned budget_threads_max(void)
{
    const uint64_t bytes = entry_memory_end - abi_info()->heap_base;
    if (bytes < threads_stack_bytes() + OTHER_BYTES_MIN)
        return (unsigned)(bytes / FEW_THREAD_BYTES);
    const unsigned count = THREADS_PROGRAM_STATIC + budget_processes_max() - PROCESSES_STATIC;
    return count < THREADS_PROGRAM_MAX ? count : THREADS_PROGRAM_MAX;
}

void budget_add_stacks(unsigned spare)
{
    while (threads_left(THREAD_PROGRAM) < spare) {
        struct thread *slot = threads_find_stackless(budget_threads_max());
        uint8_t *stack = slot == NULL ? NULL : budget_take(THREAD_PROGRAM_STACK_BYTES);
        if (stack == NULL)
            return;
        threads_give_stack(slot, stack);
    }
}

void budget_release_stack(struct thread *thread)
{
    const uint64_t pages = THREAD_PROGRAM_STACK_BYTES / PAGE_BYTES;
    if (thread->place != THREAD_PROGRAM || thread->stack < own_heap_end ||
        threads_left(THREAD_PROGRAM) <= STACKS_SPARE)
        return;
    frames_release((uint64_t)threads_take_stack(thread), pages);
    own_frames -= pages;
}

struct table_use budget_arena_use(void)
{
    const uint64_t bytes = own_heap_use().bytes, grown = own_heap_frames() * PAGE_BYTES;
    return (struct table_use){bytes > grown ? bytes - grown : 0, own_heap_bytes - own_heap_owed};
}

/* --- Who has what ----------------------------------------------------------------------------- */

static uint64_t bytes_of(const struct process *process)
{
    return process->space == NULL ? 0 : space_frames(process->space) * PAGE_BYTES;
}

/* Puts `process` among the `*count` largest ones, which stand in order. */
static void rank(const struct process *largest[], unsigned *count, const struct process *process)
{
    unsigned at = *count;
    for (; at > 0 && bytes_of(largest[at - 1]) < bytes_of(process); at--)
        largest[at] = largest[at - 1];
    largest[at] = process;
    *count += *count < BUDGET_PROGRAMS_MAX;
}

static void report_process(struct text *text, const struct process *process)
{
    text_add(text, "q %d %lu ", process->id, bytes_of(process));
    for (const char *at = process->name; *at != 0; at++)
        text_add(text, "%c", *at >= ' ' && *at <= '~' ? *at : '?');
    text_add(text, "\n");
}

uint64_t budget_program_frames(void)
{
    return frames_used() - own_frames - own_heap_frames() - pages_with_tables();
}

uint64_t budget_program_allowance(uint64_t extra)
{
    const uint64_t most = paging_program_pages_max();
    if (most == UINT64_MAX)
        return most;
    const uint64_t used = budget_program_frames();
    return used < most + extra ? most + extra - used : 0;
}

bool budget_has_promise(void)
{
    const uint64_t half = abi_info()->memory_bytes / PAGE_BYTES / 2;
    return paging_program_pages_max() <= half && !promise_waits;
}

void budget_begin_promise(void)
{
    promise_waits = false;
}

uint64_t budget_program_room(void)
{
    const uint64_t allowed = budget_program_allowance(0);
    return allowed < frames_free() ? allowed : frames_free();
}

uint64_t budget_program_frames_max(void)
{
    const uint64_t all = frames_free() + frames_used();
    return paging_program_pages_max() < all ? paging_program_pages_max() : all;
}

void budget_report(struct text *text)
{
    const struct process *largest[BUDGET_PROGRAMS_MAX + 1];
    unsigned count = 0, all = 0;
    for (const struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process)) {
        if (process->space != NULL) {
            rank(largest, &count, process);
            all++;
        }
    }
    uint64_t files = pages_of_all_files() * PAGE_BYTES, free = frames_free() * PAGE_BYTES;
    uint64_t programs = budget_program_frames() * PAGE_BYTES;
    uint64_t own = entry_memory_end + far_bytes - ABI_WORLD_BASE - files - programs - free;
    text_add(text, "m %lu %lu %lu %lu %u\n", files, programs, own, free, all);
    for (unsigned i = 0; i < count; i++)
        report_process(text, largest[i]);
}
