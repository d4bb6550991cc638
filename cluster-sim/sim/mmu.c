/* The MMU of a core other than core 0. It walks the real shadow tables, and keeps each translation
 * in its TLB until a flush. Like a processor, it sets a dirty bit only if its cached copy is clear.
 * Every access is checked against what the node believes about the page. */
#include "cluster-sim/sim/sim.h"
#include "kernel/memory/paging.h"
#include "kernel/trap.h"
#include "replicate/node/node_internal.h"
#include "replicate/world/image/image_private.h"

static bool is_dirty(const struct sim_node *node, uint32_t page)
{
    const struct page *entry = image_entry(world_image(node->node->world), page);
    return entry != NULL && entry->state == PAGE_DIRTY;
}

static const struct sim_tlb_entry *translate(const struct sim_node *node, struct sim_mmu *mmu,
                                             uint32_t page, uint64_t needed)
{
    const uint64_t address = SIM_WINDOW + page * ABI_PAGE_BYTES;
    struct sim_tlb_entry *cached = &mmu->tlb[page % SIM_TLB_ENTRIES];
    if (cached->address != address || (cached->entry & needed) != needed) {
        *cached = (struct sim_tlb_entry){
            .address = address,
            .entry = sim_space_walk(mmu->root, address, (needed & ENTRY_WRITABLE) != 0),
            .frame_serial = sim_frame_serial(node, page),
        };
    }
    return cached;
}

bool sim_mmu_caches(const struct sim_mmu *mmu, uint32_t page)
{
    const uint64_t entry = mmu->tlb[page % SIM_TLB_ENTRIES].entry;
    return (entry & ENTRY_ADDRESS) == SIM_FRAMES + page * ABI_PAGE_BYTES;
}

/* NULL: the access is allowed. */
static const char *find_violation(const struct sim_node *node, const struct sim_tlb_entry *cached,
                                  unsigned thread, struct sim_instruction instruction)
{
    const uint32_t page = instruction.page;
    if ((cached->entry & ENTRY_ADDRESS) != SIM_FRAMES + page * ABI_PAGE_BYTES) {
        return "through tables that were freed";
    }
    if (node->rights[page] == PAGE_NONE || cached->frame_serial != sim_frame_serial(node, page)) {
        return "after its eviction";
    }
    if (node->forgotten_pages[thread] == page) {
        return "after ABI_CALL_FORGET";
    }
    if (instruction.kind == SIM_WRITE &&
        (node->rights[page] != PAGE_WRITE || !is_dirty(node, page))) {
        return "for a write outside the open epoch";
    }
    return NULL;
}

/* NULL: a page fault. */
static uint8_t *access_page(struct sim_node *node, struct sim_mmu *mmu, unsigned thread,
                            struct sim_instruction instruction, struct user_exit *exit)
{
    const bool write = instruction.kind == SIM_WRITE;
    const uint64_t needed = ENTRY_PRESENT | (write ? ENTRY_WRITABLE | ENTRY_DIRTY : 0);
    const struct sim_tlb_entry *cached = translate(node, mmu, instruction.page, needed);
    *exit = (struct user_exit){
        .vector = TRAP_VECTOR_PAGE_FAULT,
        .error = FAULT_USER | (write ? FAULT_WRITE : 0u) | (cached->entry & ENTRY_PRESENT),
        .address = cached->address,
    };
    if ((cached->entry & needed) != needed) {
        return NULL;
    }
    const char *violation = find_violation(node, cached, thread, instruction);
    if (violation != NULL) {
        sim_fail(node->sim, SIM_EXIT_INVARIANT + SIM_NO_TEAR,
                 "NO-TEAR node %u: core %u uses page %u %s", node->number, core_self(),
                 instruction.page, violation);
        return NULL;
    }
    node->sim->parallel.accesses++;
    return node->frames[instruction.page];
}

bool sim_mmu_execute(struct sim_node *node, struct sim_mmu *mmu, struct abi_program *thread,
                     uint8_t *fpu, struct user_exit *exit)
{
    const struct sim_instruction instruction = sim_thread_decode(node->sim, thread);
    const unsigned number = sim_thread_number(thread);
    uint8_t *frame = NULL;
    if (!is_dirty(node, (uint32_t)((sim_thread_slot(number) - ABI_WORLD_BASE) / ABI_PAGE_BYTES))) {
        sim_fail(node->sim, SIM_EXIT_INVARIANT + SIM_CORES,
                 "CORES node %u: thread %u runs while its slot is not in the open epoch",
                 node->number, number);
    }
    if (instruction.kind == SIM_SYSCALL) {
        *exit = (struct user_exit){.vector = TRAP_VECTOR_SYSCALL};
        return false;
    }
    if (instruction.kind != SIM_COMPUTE) {
        frame = access_page(node, mmu, number, instruction, exit);
        if (frame == NULL) {
            return false;
        }
    }
    sim_thread_retire(node->sim, thread, fpu, frame);
    return true;
}
