/* NUMA memory policies. A world has one memory node, so every valid policy is met as it is.
 *
 * A policy is stored in five bits: its mode, and above it the two flags for node numbers. */
#include <asm-generic/errno.h>
#include <linux/mempolicy.h>

#include "objects/linux/memory/calls.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/process/task.h"

enum {
    MODE_MASK = 7,
    NODE_FLAGS = MPOL_F_STATIC_NODES | MPOL_F_RELATIVE_NODES,
    NODE_FLAGS_SHIFT = 11,
    MASK_BITS_MAX = PAGE_BYTES * 8,
    NODES_MAX = 1024, /* Linux's MAX_NUMNODES */
};

/* As on Linux, a mask has one bit less than `maxnode` says. */
static int64_t take_mask(uint64_t mask, uint64_t maxnode, bool *has_any, bool *has_ours)
{
    const uint64_t bits = mask == 0 ? 0 : maxnode - 1;
    *has_any = *has_ours = false;
    if (bits > MASK_BITS_MAX)
        return -EINVAL;
    for (uint64_t bit = 0, word; bit < bits; bit += 64) {
        if (!program_take(&word, mask + bit / 8, sizeof word))
            return -EFAULT;
        word &= bits - bit < 64 ? (1ull << (bits - bit)) - 1 : UINT64_MAX;
        if (word != 0 && bit >= NODES_MAX)
            return -EINVAL;
        *has_any = *has_any || word != 0;
        *has_ours = *has_ours || (bit == 0 && (word & 1) != 0);
    }
    return 0;
}

/* The policy as it is stored, or a negative error number. */
static int64_t take_policy(uint32_t wanted, uint64_t mask, uint64_t maxnode)
{
    const uint32_t flags = wanted & NODE_FLAGS, mode = wanted - flags;
    bool has_any, has_ours;
    if (mode > MPOL_PREFERRED_MANY || flags == NODE_FLAGS)
        return -EINVAL;
    const int64_t error = take_mask(mask, maxnode, &has_any, &has_ours);
    if (error != 0)
        return error;
    if (mode == MPOL_DEFAULT)
        return has_any ? -EINVAL : MPOL_DEFAULT;
    if (mode == MPOL_LOCAL || (mode == MPOL_PREFERRED && !has_any))
        return has_any || flags != 0 ? -EINVAL : MPOL_LOCAL;
    if (flags == MPOL_F_RELATIVE_NODES ? !has_any : !has_ours)
        return -EINVAL;
    return mode | flags >> NODE_FLAGS_SHIFT;
}

int64_t linux_set_mempolicy(uint32_t mode, uint64_t mask, uint64_t maxnode)
{
    const int64_t policy = take_policy(mode, mask, maxnode);
    if (policy < 0)
        return policy;
    task_current()->memory_policy = (uint8_t)policy;
    return 0;
}

static bool is_mapped(const struct space *space, uint64_t at, uint64_t end)
{
    for (const struct region *region = space_region(space, at);
         at < end && region != NULL && region->first <= at; region = region->next)
        at = region->end;
    return at >= end;
}

int64_t linux_mbind(uint64_t at, uint64_t bytes, uint32_t mode, uint64_t mask, uint64_t maxnode,
                    uint32_t flags)
{
    struct space *space = process_current()->space;
    const uint64_t end = at + PAGE_UP(bytes);
    const int64_t policy = take_policy(mode, mask, maxnode);
    if (policy < 0)
        return policy;
    if ((flags & ~(uint32_t)(MPOL_MF_STRICT | MPOL_MF_MOVE | MPOL_MF_MOVE_ALL)) != 0)
        return -EINVAL;
    if ((flags & MPOL_MF_MOVE_ALL) != 0 &&
        !credentials_capable(credentials_current(), CAP_SYS_NICE))
        return -EPERM;
    if (at % PAGE_BYTES != 0 || end < at)
        return -EINVAL;
    if (!is_mapped(space, at, end))
        return -EFAULT;
    const struct region_change change = {.cleared = REGION_POLICY,
                                         .set = (unsigned)policy << REGION_POLICY_SHIFT};
    return space_change(space, at, end, change);
}

static int64_t give_policy(uint64_t to, uint32_t value, uint64_t mask, uint64_t maxnode,
                           uint64_t nodes)
{
    if (to != 0 && !program_give(to, &value, sizeof value))
        return -EFAULT;
    for (uint64_t bit = 0; mask != 0 && bit < maxnode - 1; bit += 64, nodes = 0) {
        if (!program_give(mask + bit / 8, &nodes, sizeof nodes))
            return -EFAULT;
    }
    return 0;
}

int64_t linux_get_mempolicy(uint64_t to, uint64_t mask, uint64_t maxnode, uint64_t address,
                            uint64_t flags)
{
    const bool by_address = (flags & MPOL_F_ADDR) != 0, wants_node = (flags & MPOL_F_NODE) != 0;
    uint32_t policy = task_current()->memory_policy;
    if (mask != 0 && maxnode - 1 > MASK_BITS_MAX)
        return -EINVAL;
    if (flags == MPOL_F_MEMS_ALLOWED)
        return give_policy(to, 0, mask, maxnode, 1);
    if ((flags & ~(uint64_t)(MPOL_F_ADDR | MPOL_F_NODE)) != 0)
        return -EINVAL;
    if (by_address) {
        const struct region *region = space_region(process_current()->space, address);
        char byte;
        if (region == NULL || region->first > address)
            return -EFAULT;
        policy = (region->flags & REGION_POLICY) >> REGION_POLICY_SHIFT;
        if (wants_node && !program_take(&byte, address, 1))
            return -EFAULT;
    } else if (address != 0 || (wants_node && (policy & MODE_MASK) != MPOL_INTERLEAVE)) {
        return -EINVAL;
    }
    const uint32_t mode = policy & MODE_MASK;
    return give_policy(to, wants_node ? 0 : mode | (policy - mode) << NODE_FLAGS_SHIFT, mask,
                       maxnode, mode != MPOL_DEFAULT && mode != MPOL_LOCAL);
}
