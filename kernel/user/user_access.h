/* Reads a world's memory as ring 3 sees it, through the world's page tables.
 *
 * Any page on the way may lack a frame. That never means zeros or a bad address: the node is asked
 * for the page, and if it cannot give it at once, `outcome` says so. The results of this and all
 * later calls then mean nothing, and the instruction is repeated. Asking may evict other pages, so
 * no pointer to a frame is kept. Called by kernel/user/programs.c. */
#ifndef EIDOLON_KERNEL_USER_ACCESS_H
#define EIDOLON_KERNEL_USER_ACCESS_H

#include "include/abi/overlap.h"
#include "kernel/user/user.h"
#include "replicate/node/node.h"
#include "replicate/world/world_rules.h"

enum user_miss {
    USER_MISS_WAITS,      /* the world waits for the page */
    USER_MISS_MAY_REPORT, /* it waits, unless its handler takes the miss */
    USER_MISS_GIVES_UP,   /* the node is not asked; the outcome is NODE_TOUCH_WAITS */
};

struct user_access {
    struct node *node;
    const struct user_registers *registers;
    struct heap_pages heap; /* the pages that a space may map */
    enum user_miss at_miss;
    bool only_grants; /* on another core: nothing may be evicted, read from disk or waited for */
    enum node_touch outcome;
    uint32_t missed_page; /* with NODE_TOUCH_MISS and NODE_TOUCH_LOST */
    bool missed_write;
};

static inline struct user_access
user_access_begin(struct node *node, const struct user_registers *registers, enum user_miss at_miss)
{
    struct user_access access = {.node = node, .registers = registers, .at_miss = at_miss};
    node_world_heap(node, &access.heap.first, &access.heap.end);
    return access;
}

static inline bool user_access_missed(const struct user_access *access)
{
    return access->outcome != NODE_TOUCH_READY;
}

static inline bool user_access_must_report(const struct user_access *access)
{
    return access->outcome == NODE_TOUCH_MISS || access->outcome == NODE_TOUCH_LOST;
}

/* An address that ring 3 has used, as the world's tables know it. */
struct user_target {
    uint64_t address;
    bool overlaps; /* only an overlapping space can map it */
};

static inline struct user_target user_target_of(const struct user_registers *registers,
                                                uint64_t address)
{
    if (registers->keys == 0 && address - ABI_OVERLAP_WINDOW < ABI_OVERLAP_END) {
        return (struct user_target){address - ABI_OVERLAP_WINDOW, true};
    }
    return (struct user_target){address, registers->keys != 0 && abi_overlaps(address, 1)};
}

static inline uint32_t user_page_of(uint64_t entry)
{
    return (uint32_t)((entry & ABI_ENTRY_PLACE) / ABI_PAGE_BYTES);
}

/* Entry `number` of a table of the world, read once: another core may be writing to it. */
static inline uint64_t user_entry_at(const uint8_t *table, uint64_t number)
{
    const uint64_t *entries = (const void *)table;
    return __atomic_load_n(&entries[number % (ABI_PAGE_BYTES / sizeof *entries)], __ATOMIC_ACQUIRE);
}

/* Asks the node for `page`, which the world's segments allow. True: it is ready. */
bool user_access_touch(struct user_access *access, uint32_t page, bool write);
/* The world's entry for `target`, and the page of its table. 0: no valid entry maps it. */
uint64_t user_access_entry(struct user_access *access, struct user_target target, uint32_t *table);
/* False: ring 3 cannot read all of that, or there was a miss. */
bool user_access_read(struct user_access *access, uint64_t address, void *data, size_t bytes);
/* As user_access_read, for the world's own memory, even while a program runs. */
bool user_access_read_own(struct user_access *access, uint64_t address, void *data, size_t bytes);
/* The last byte of the instruction that has just trapped, or 0. Never waits, so it has to be called
 * before anything that may evict a page. */
uint8_t user_access_last_byte(struct node *node, const struct user_registers *registers);

#endif
