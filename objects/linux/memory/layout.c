#include "objects/linux/memory/layout.h"

#include <linux/personality.h>

#include "objects/core/abi_calls.h"
#include "objects/linux/lib/sysctl.h"
#include "objects/linux/memory/kernel_calls.h"
#include "objects/linux/memory/limits.h"
#include "objects/linux/process/process.h"

/* The addresses between the top and the mappings, into which the stack can grow. */
static uint64_t stack_room(const struct process *process, uint64_t end)
{
    const uint64_t limit = process_limit(process, RLIMIT_STACK), most = end / 6 * 5;
    return (limit < most ? limit : most) + STACK_RANDOM_BYTES + STACK_GAP_BYTES;
}

struct layout layout_choose(const struct process *process)
{
    const uint64_t level =
        (process->personality & ADDR_NO_RANDOMIZE) != 0 ? 0 : sysctl_get(SYSCTL_RANDOMIZE_VA_SPACE);
    const uint64_t end = kernel_programs_end(), pages = ~(ABI_PAGE_BYTES - 1);
    uint64_t random[4] = {0};
    if (level > 0)
        abi_entropy(random, sizeof random);
    return (struct layout){
        .stack_end = end - (random[0] % STACK_RANDOM_BYTES & pages),
        .stack_padding = random[0] % ABI_PAGE_BYTES,
        .mmap_base = (end - stack_room(process, end) - random[1] % MMAP_RANDOM_BYTES) & pages,
        .pie_base = (end / 3 * 2 + random[2] % MMAP_RANDOM_BYTES) & pages,
        .brk_offset = level > 1 ? random[3] % BRK_RANDOM_BYTES & pages : 0,
    };
}
