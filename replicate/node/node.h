/* The orchestrator of one node: binds group (consensus), peers and channels (crypto), image, store, catch-up, world and gate.
 *
 * The kernel and the simulator own the event loop and call it; nothing here blocks, except reads at boot. The loop's shape:
 *
 *     deliver completions and arrivals (node_link_*, node_world_frame_received, block_request.done)
 *     node_tick
 *     if node_world_runnable: enter ring 3 with node_world_registers until a trap, or until node_deadline_ns;
 *                             then node_world_page_fault / node_world_call / node_world_faulted, or nothing for an interrupt
 *     else halt until an interrupt or node_deadline_ns
 *
 * All functions are called from the loop only, never from a trap handler and never from inside a function of `struct machine`. */
#ifndef EIDOLON_REPLICATE_NODE_H
#define EIDOLON_REPLICATE_NODE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "include/disk/boot_config.h"
#include "include/disk/boot_first.h"
#include "include/disk/boot_network.h"
#include "include/disk/boot_ssh.h"
#include "include/machine.h"
#include "include/disk/roster.h"
#include "include/status.h"

struct node;

/* INVALID or UNKNOWN_VERSION: the boot configuration is not usable, `reason` says why. Callable on the raw bytes of the module, before
 * node_create. */
MUST_CHECK enum status boot_config_check(const void *bytes, size_t length, char reason[REASON_BYTES_MAX]);

/* Reserve all memory. `machine` and `boot` are borrowed for the node's life. NO_MEMORY: `reason` says how much is needed. */
MUST_CHECK enum status node_create(struct node **out, const struct machine *machine, const struct boot_config *boot, char reason[REASON_BYTES_MAX]);
/* Read the disk, recover, join the group. Always leaves a node that answers management; what is wrong with its disk shows in `status`. */
void node_start(struct node *node);

/* -- the loop -- */
void node_tick(struct node *node);
/* When node_tick is due next, machine time in ns; may be in the past (work is pending). */
uint64_t node_deadline_ns(const struct node *node);
/* Has a majority been heard within the election timeout? The kernel answers ARP for the world only then. */
bool node_majority(const struct node *node);

/* -- links (struct machine, peers 1..5, lanes 0..1) -- */
void node_link_up(struct node *node, unsigned peer, unsigned lane);
void node_link_data(struct node *node, unsigned peer, unsigned lane, const void *data, size_t bytes);
void node_link_down(struct node *node, unsigned peer, unsigned lane);

/* The time server has answered. What cannot be is not believed. */
void node_time_told(struct node *node, const struct machine_time *time);
/* Any ARP packet has arrived. */
void node_arp_received(struct node *node, const struct machine_arp *packet);

/* -- the world, while this node is its host -- */
/* May ring 3 be entered now? */
bool node_world_runnable(const struct node *node);
/* Has the world yet to handle an outage (include/abi/outages.h)? Then no program may run. */
bool node_world_has_outage(const struct node *node);
/* As replicate/world/dry_run.h, if this node has time for one. Nothing of the node but node_world_*
 * may be called between the two. */
bool node_dry_run_begin(struct node *node);
void node_dry_run_end(struct node *node);
/* The saved registers: WORLD_REGISTERS_BYTES (replicate/world/image/world_record.h), 64-byte aligned. The kernel saves into and loads from it, and sanitises what
 * it loads. Their layout is the kernel's: machine_registers_init (include/machine.h) makes those of a birth. */
uint8_t *node_world_registers(struct node *node);
/* A ring-3 page fault at an address inside [ABI_WORLD_BASE, + memory). Afterwards the world is run again if runnable (the access is repeated): the
 * page was made accessible, or the world waits for room, or it was stopped because its segments do not allow this. */
void node_world_page_fault(struct node *node, uint64_t address, bool write, bool execute);
/* Any other fault of the world: it is stopped by an epoch with this reason (at most 200 bytes, text). */
void node_world_faulted(struct node *node, const char *reason);
/* A call (include/abi/abi.h). True: done, *result goes to rax. False: the world does not go on now; leave rip at the instruction so that it is executed
 * again when the world runs next. */
bool node_world_call(struct node *node, uint64_t number, const uint64_t arguments[4], uint64_t *result);
/* ABI_CALL_CLOCK or _WALL_CLOCK for a lent thread, on any core and without the node lock. False:
 * core 0 is adjusting the clocks; repeat the instruction. */
bool node_world_read_clock(const struct node *node, bool wall, uint64_t *ns);
/* The ABI that the world was born under. */
uint32_t node_world_abi(const struct node *node);
/* The pages [*first, *end) of its heap, which reaches the end of its memory. */
void node_world_heap(const struct node *node, uint32_t *first, uint32_t *end);
/* May the world do that at `address`, by the rights of its memory? */
bool node_world_allows(const struct node *node, uint64_t address, bool write, bool execute);
/* Write into the world's memory where it may write itself. False: the world waits for room, or was stopped, as it may not. */
bool node_world_give(struct node *node, uint64_t address, const void *data, size_t bytes);
/* The world stands still until its epoch has ended. */
void node_world_wait_for_room(struct node *node);
/* For `status`: the world's own code has computed for so long without progress (ABI_CALL_WATCH),
 * and is at `address` now. */
void node_world_stalls(struct node *node, uint64_t for_ns, uint64_t address);
/* A frame for the world's address arrived. Dropped (counted) if this node does not run the world or the bounded queue is full. */
void node_world_frame_received(struct node *node, const void *frame, size_t bytes);
/* Should a program that has computed for so long since its last tick make way for a frame? */
bool node_world_frame_is_overdue(const struct node *node, uint64_t computed_ns);

/* -- management -- */
typedef void node_answer_fn(void *context, const char *line);
/* Execute one management command line (include/agent/management.h), without its newline; every answer line goes through `answer`, the last being
 * `ok` or `error ...`. */
void node_management_line(struct node *node, const char *line, size_t bytes, node_answer_fn *answer, void *context);
/* The epitaph of the previous boot, shown in status; borrowed text. */
void node_set_last_words(struct node *node, const char *text);

/* A person says that the cluster starts for the first time: a disk without any state may start it. Before node_start; borrowed for the node's life;
 * NULL: nobody does. */
void node_set_first(struct node *node, const struct boot_first *first);

/* This machine is to be switched off: give the world to another node. Ask again after each tick. True: nothing keeps it any more; the world is
 * elsewhere, or nobody could take it. */
bool node_leave(struct node *node);

/* What the world is told for ssh (include/disk/boot_ssh.h), before node_start; borrowed for the node's life. */
void node_set_ssh(struct node *node, const struct boot_ssh *ssh);

/* The network that the world is told of (include/disk/boot_network.h), in the same way. Without: that of
 * the nodes. */
void node_set_network(struct node *node, const struct boot_network *network);

/* -- the roster (include/disk/roster.h) -- */

/* The ROSTER_BYTES at the end of the boot module, before node_start; copied, of any alignment.
 * Returns NULL, or why they are refused: do not start the node then. */
MUST_CHECK const char *node_set_roster(struct node *node, const void *trailer);
/* A broadcast (machine.datagram_send) has arrived. Nothing in it is trusted. */
void node_datagram_received(struct node *node, const void *data, size_t bytes);
/* The roster in use, also at generation 0. The pointer lasts; its content changes. */
const struct roster_head *node_roster_head(const struct node *node);
/* The same as a whole; NULL at generation 0. */
const struct roster *node_roster(const struct node *node);
/* Does it lack this node's key? Then the node has halted. */
bool node_is_removed(const struct node *node);

/* -- paging (include/abi/paging.h) -- */

enum node_touch {
    NODE_TOUCH_READY, /* the page has its frame, and is writable if that was asked for */
    NODE_TOUCH_WAITS, /* the world is not runnable: it waits, or was stopped. Repeat the access */
    NODE_TOUCH_MISS,  /* tell the world's handler ABI_FAULT_MISS */
    NODE_TOUCH_LOST,  /* tell it ABI_FAULT_LOST */
};
/* Ring 3, or the kernel for it, needs `page`, which the world's segments allow. The last two results
 * come only with `may_tell`. */
enum node_touch node_world_touch(struct node *node, uint32_t page, bool write, bool may_tell);
/* Is the whole world stopped until a page has been read? */
bool node_world_awaits_page(const struct node *node);
/* Does the world want to be told of a miss of a program, or else of its own code at `rip`? */
bool node_world_takes_miss(const struct node *node, bool of_program, uint64_t rip);

#endif
