/* A world with programs beside its own code, and as much of a node as kernel/user/programs.c asks:
 * the real cache of address spaces (kernel/memory/space.c) over plain memory, and a processor that
 * only looks up addresses. For unit tests and the fuzz target. */
#ifndef EIDOLON_TESTS_PROGRAMS_WORLD_H
#define EIDOLON_TESTS_PROGRAMS_WORLD_H

#include <stdbool.h>
#include <stdint.h>

#include "include/abi/abi.h"
#include "kernel/user/user.h"

/* Pages of the world: its own code is [OWN_FIRST, OWN_END), its heap [HEAP, PAGES). */
enum {
    WORLD_PAGES = 4096,
    WORLD_OWN_FIRST = 512,
    WORLD_OWN_END = 520,
    WORLD_HEAP = 1024,
    WORLD_DIRTY_MAX = 300,
};

extern struct user_registers world_registers;
/* Why it was stopped; empty: it was not. */
extern char world_stopped[256];

/* As node_world_stalls was told last. */
extern uint64_t world_stalled_ns;

/* What node_world_frame_is_overdue says. */
extern bool world_has_overdue_frame;

/* The instruction whose misses are told, besides those of programs; 0: none are. */
extern uint64_t world_probe;
/* Once evicted, this page cannot be read. */
extern uint32_t world_lost_page;

/* A fresh one, whose registers stand in a program: its handlers are in its own code, the words for
 * them in the heap's first page. */
void programs_world_begin(void);
/* What the world sees at `page`; it is there, and was written to. */
void *programs_world_page(uint32_t page);
/* The epoch ends: nothing can be written to without a fault. */
void programs_world_freeze(void);
/* `page` loses its frame, and keeps its content. */
void programs_world_evict(uint32_t page);
/* The read of the page that was missed last ends. */
void programs_world_arrive(void);
/* The memory is another one, as behind a takeover or an undo. */
void programs_world_replaced(void);

/* A table entry that shows `page`. */
uint64_t programs_world_entry(uint32_t page, uint64_t rights);
/* `page` stands at `address` of the space whose root is page `root`; missing tables are taken from
 * `*tables` on. */
void programs_world_map(uint32_t root, uint64_t address, uint32_t page, uint64_t rights,
                        uint32_t *tables);

enum programs_access { ACCESS_READ, ACCESS_WRITE, ACCESS_EXECUTE };
/* Ring 3 touches `address` in its space, with all faults that this takes. The memory that it reaches;
 * NULL: it was led to its handler, waits for room, or is stopped. */
uint8_t *programs_world_touch(uint64_t address, enum programs_access access);
/* All invariants of the cache, and no place gives more than the world's own entry for it. */
void programs_world_check(void);

#endif
