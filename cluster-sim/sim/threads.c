/* The threads that the world lends. Each adds to counters in its own pages, and reads those of a
 * thread in the other address space. Its registers determine the next instruction:
 *
 *   rax  instructions so far           rdx  instructions left in this batch
 *   rbx  the sum of its counters       rsi  pages that this batch uses; 0: it only computes
 *   rdi  its number                    rbp  its pace
 *
 * xmm0 has a copy of rbx. */
#include <string.h>

#include "cluster-sim/sim/sim.h"
#include "include/disk/hash64.h"

enum {
    SLOT_PAGE_FIRST = 1600,
    DATA_PAGE_FIRST = SLOT_PAGE_FIRST + SIM_THREADS,
    XMM0_OFFSET = 160,
    SYSCALL_ONE_OF = 1000,
    FEW_PAGES = 12,
    SHORT_BATCH = 400,
    LAST_BATCH = 10,
    FAST_PACE_NS = 50000,
    SLOW_PACE_NS = 6000000, /* or up to 16 times that: such a batch outlasts an election */
};

uint64_t sim_thread_slot(unsigned number)
{
    return ABI_WORLD_BASE + SLOT_PAGE_FIRST * ABI_PAGE_BYTES + (uint64_t)number * ABI_SLOT_BYTES;
}

unsigned sim_thread_space(unsigned number)
{
    return number % 2;
}

uint32_t sim_thread_page(unsigned number, uint32_t index)
{
    return DATA_PAGE_FIRST + number * SIM_THREAD_PAGES_MAX + index;
}

unsigned sim_thread_number(const struct abi_program *thread)
{
    return (unsigned)thread->rdi;
}

void sim_thread_begin_batch(struct sim *sim, unsigned number, struct abi_slot *slot)
{
    struct abi_program *thread = &slot->program;
    const uint32_t pages = sim->parallel.thread_pages;
    const bool is_wide = sim_chance(sim, 35);
    slot->space = sim_space_root(sim_thread_space(number));
    thread->rip = SIM_PROGRAM_RIP;
    thread->rdi = number;
    thread->rsi = is_wide ? pages : sim_below(sim, FEW_PAGES);
    thread->rdx = 1 + sim_below(sim, is_wide ? 4 * pages : SHORT_BATCH);
    thread->rbp = is_wide ? FAST_PACE_NS : (uint64_t)SLOW_PACE_NS << sim_below(sim, 3) * 2;
}

bool sim_thread_has_work(const struct abi_program *thread)
{
    return thread->rdx > 0;
}

uint64_t sim_thread_pace_ns(const struct abi_program *thread)
{
    return thread->rbp;
}

struct sim_instruction sim_thread_decode(const struct sim *sim, const struct abi_program *thread)
{
    const unsigned number = sim_thread_number(thread);
    const uint64_t pick = hash64(sim->seed + number, &thread->rax, sizeof thread->rax);
    if (thread->rdx <= 1 || pick % SYSCALL_ONE_OF == 0) {
        return (struct sim_instruction){.kind = SIM_SYSCALL};
    }
    if (thread->rsi == 0) {
        return (struct sim_instruction){.kind = SIM_COMPUTE};
    }
    const uint32_t index = (uint32_t)((pick >> 32) % thread->rsi);
    switch (pick % 8) {
    case 0:
        return (struct sim_instruction){SIM_READ, sim_thread_page(number ^ 1, index)};
    case 1:
        return (struct sim_instruction){SIM_READ, sim_thread_page(number, index)};
    case 2:
        return (struct sim_instruction){SIM_WRITE, sim_thread_page(number, index)};
    default: /* consecutive pages, for write-ahead */
        return (struct sim_instruction){
            SIM_WRITE, sim_thread_page(number, (uint32_t)(thread->rax * 5 / 8 % thread->rsi))};
    }
}

static void add(uint8_t *place, uint64_t amount)
{
    const uint64_t sum = hash64_load(place) + amount;
    memcpy(place, &sum, sizeof sum);
}

void sim_thread_retire(const struct sim *sim, struct abi_program *thread, uint8_t *fpu,
                       uint8_t *frame)
{
    if (frame != NULL && sim_thread_decode(sim, thread).kind == SIM_WRITE) {
        add(frame, thread->rax);
        add(fpu + XMM0_OFFSET, thread->rax);
        thread->rbx += thread->rax;
    }
    thread->rax++;
    thread->rdx = sim->quiet && thread->rdx > LAST_BATCH ? LAST_BATCH : thread->rdx - 1;
}

/* The node notices none of these reads. False: its disk is damaged. */
static bool peek(struct sim_node *node, uint32_t page, void *data, size_t bytes)
{
    if (node->frames[page] == NULL || node->rights[page] == PAGE_NONE) {
        return sim_page_peek(node, page, data, bytes);
    }
    memcpy(data, node->frames[page], bytes);
    return true;
}

void sim_thread_audit(struct sim_node *node, unsigned number)
{
    const uint64_t place = sim_thread_slot(number) - ABI_WORLD_BASE;
    uint8_t page[SIM_PAGE_BYTES];
    struct abi_slot slot;
    uint64_t sum = 0;
    if (!peek(node, (uint32_t)(place / SIM_PAGE_BYTES), page, sizeof page)) {
        return;
    }
    memcpy(&slot, page + place % SIM_PAGE_BYTES, sizeof slot);
    for (uint32_t index = 0; index < node->sim->parallel.thread_pages; index++) {
        uint64_t counter;
        if (!peek(node, sim_thread_page(number, index), &counter, sizeof counter)) {
            return;
        }
        sum += counter;
    }
    node->sim->parallel.audits++;
    if (slot.program.rbx != sum || hash64_load(slot.fpu + XMM0_OFFSET) != sum) {
        sim_fail(node->sim, SIM_EXIT_INVARIANT + SIM_NO_TEAR,
                 "NO-TEAR node %u: thread %u has %llu in its pages, %llu in rbx and %llu in xmm0",
                 node->number, number, (unsigned long long)sum,
                 (unsigned long long)slot.program.rbx,
                 (unsigned long long)hash64_load(slot.fpu + XMM0_OFFSET));
    }
}
