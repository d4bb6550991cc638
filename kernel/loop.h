/* The event loop: everything that a node does after its boot, one thing at a time.
 *
 * A round: completions and arrivals, the node's own work and once more what that made due, then the world until an interrupt or the next deadline. When
 * the world has nothing to do either, the processor halts until an interrupt or the next deadline: nothing polls (IDLE). A round in which an interrupt
 * was taken, as in a synchronous read, is followed by another. */
#ifndef EIDOLON_KERNEL_LOOP_H
#define EIDOLON_KERNEL_LOOP_H

#include "include/disk/boot_network.h"
#include "replicate/node/node.h"

/* Start the network for `node`; what arrives is told to it from loop_run. `boot` (checked) and
 * `network` (NULL: none) are borrowed for ever.
 * NOT_FOUND, UNSUPPORTED, INVALID: the network device, as drivers/net/net.h says. */
MUST_CHECK enum status loop_start(struct node *node, const struct boot_config *boot,
                                  const struct boot_network *network);

struct lending;
/* On a node with several cores, before loop_run. Both are borrowed for ever. */
void loop_set_cores(struct lending *threads, struct machine_cores *cores);

/* The built-in agent, as the loop sees it. */
struct loop_agent {
    /* Once in each round, as in loop_run_without_node. */
    uint64_t (*poll)(uint64_t now_ns);
    /* Asked in each round before a power-off, until it returns true. */
    bool (*sync)(void);
};

/* `built_in` is borrowed for ever. */
void loop_set_agent(const struct loop_agent *built_in);

/* From the agent's poll: take the node off the network, and never call it again. loop_run goes on
 * as loop_run_without_node. */
void loop_end_node(void);

/* Run `node` for ever. `is_emulated`: a follower makes dry runs (replicate/world/dry_run.h). */
_Noreturn void loop_run(struct node *node, bool is_emulated);

/* The loop of the installer and of maintenance mode, after net_open. It serves the disk (if one is
 * started), the network, the log and the power button. `poll` runs once in each round, and returns
 * when it is due again (timer_now_ns); 0: at once. */
_Noreturn void loop_run_without_node(uint64_t (*poll)(uint64_t now_ns));

/* Shut the disk down and reset the machine. The next boot reports no crash. */
_Noreturn void loop_reboot(void);

#endif
