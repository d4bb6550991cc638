/* Kernel upgrades of an installed node: the requests `agent kernel ...` (include/agent/agent.h).
 *
 *   1. The running slot's kernel is never written, and during a trial neither is the other slot.
 *   2. A slot is durably void before its kernel changes, and until that is durable and verified.
 *   3. Only the kernel on trial makes its own slot good, with one write of its header.
 *
 * So after a power cut, GRUB finds an intact good slot (kernel_slot.h). */
#ifndef EIDOLON_REPLICATE_AGENT_SLOTS_H
#define EIDOLON_REPLICATE_AGENT_SLOTS_H

#include <sodium.h>

#include "replicate/agent/kernel_slot.h"

struct builtin_agent;
struct builtin_request;

struct builtin_slots {
    bool is_booted; /* from a slot of this disk */
    struct kernel_slot_boot boot;
    uint64_t trial_end_ns;
    char next[KERNEL_HASH_TEXT_BYTES]; /* the next boot tries this kernel */
    uint64_t received;                 /* of the upload; 0: there is none */
    uint8_t section_count[2];          /* as uploaded */
    crypto_generichash_state hash;
    void (*after_flush)(struct builtin_agent *agent, struct builtin_request *request);
};

/* Once, when events can be logged. */
void builtin_slots_start(struct builtin_agent *agent);
/* End a trial that has lasted too long. Returns when it is due again, or UINT64_MAX. */
uint64_t builtin_slots_poll(struct builtin_agent *agent);
/* Add the line `kernel` of `agent status`. */
void builtin_slots_add_status(struct builtin_agent *agent);
/* The queued handler of `agent kernel`. */
void builtin_slots_request(struct builtin_agent *agent, struct builtin_request *request);

#endif
