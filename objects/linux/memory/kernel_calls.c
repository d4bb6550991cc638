#include "objects/linux/memory/kernel_calls.h"

#include "include/abi/locks.h"
#include "include/abi/overlap.h"
#include "objects/core/abi_calls.h"
#include "objects/core/console.h"

void kernel_use_space(uint64_t root)
{
    CHECK(abi_call(ABI_CALL_SPACE, root, 0, 0) == 0);
}

void kernel_forget(uint64_t at, uint64_t bytes)
{
    CHECK(abi_call(ABI_CALL_FORGET, at, bytes, 0) == 0);
}

uint64_t kernel_discard(uint64_t at, uint64_t bytes)
{
    int64_t done = abi_call(ABI_CALL_DISCARD, at, bytes, 0);
    return done > 0 ? (uint64_t)done : 0;
}

void kernel_note_locks(uint32_t root)
{
    volatile struct abi_locks *locks = (volatile struct abi_locks *)ABI_LOCKS_ADDRESS;
    __asm__ volatile("" ::: "memory"); /* the kernel may look between any two stores */
    locks->root = root;
    locks->changes++;
}

bool kernel_allows_overlap(void)
{
    return abi_call(ABI_CALL_OVERLAP, 0, 0, 0) == 1;
}

uint64_t kernel_programs_end(void)
{
    const uint64_t end = abi_info()->programs_end;
    return end != 0 ? end : ABI_PROGRAMS_END;
}
