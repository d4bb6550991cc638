/* Everything that the built-in agent knows of its machine.
 *
 * kernel/agent/ implements it, and tests/unit/support/fake_agent.h fakes it. No function may call
 * back into the agent, except builtin_agent_log. */
#ifndef EIDOLON_REPLICATE_AGENT_PLATFORM_H
#define EIDOLON_REPLICATE_AGENT_PLATFORM_H

#include "include/disk/layout.h"
#include "include/machine.h"

struct owner_keys;
struct roster;

struct builtin_platform {
    void *context; /* passed to every function */

    struct disk_layout layout; /* zeros: there is no usable disk */
    uint64_t memory_bytes;     /* the machine's RAM */
    uint8_t cpu_level_max;     /* enum boot_cpu_level, of its processor */
    const char *command_line;  /* the kernel's (kernel_slot.h); may be NULL */
    const char *watchdog;      /* the name of the one that runs, or NULL */
    bool watchdog_has_fired;   /* it claims the last reset */

    /* As in struct machine. `log` must pass the line on to builtin_agent_log. Memory from `reserve`
     * must be fit for disk requests. */
    uint64_t (*now_ns)(void *context);
    uint64_t (*wall_clock_ns)(void *context);
    void (*entropy)(void *context, void *buffer, size_t bytes);
    void (*log)(void *context, enum log_level level, const char *line);
    void *(*reserve)(void *context, size_t bytes, size_t alignment);

    /* As in struct machine, but offsets count from the start of the whole disk. Only
     * builtin_agent_create calls `block_read`. At most two requests are in flight. */
    enum status (*block_read)(void *context, uint64_t offset, void *buffer, size_t bytes);
    enum status (*block_submit)(void *context, struct block_request *request);
    /* The size of the store at the start of `data`, even while the node is down. */
    uint64_t (*store_bytes)(void *context);

    /* Send the reply to request `ticket`, whose client may be gone. `text` and `data` are
     * borrowed. */
    void (*reply)(void *context, uint64_t ticket, const char *text, const void *data, size_t bytes);
    /* Replace the monitor's public key, and close the previous one's connections. NULL: none. */
    void (*set_monitor)(void *context, const uint8_t *key);
    void (*set_follow_key)(void *context, const uint8_t *key); /* likewise */
    /* Replace the server's identity and its owners, and close the connections of former ones. */
    void (*set_keys)(void *context, const uint8_t seed[32], const struct owner_keys *owners);

    /* node_roster of the running node. */
    const struct roster *(*roster)(void *context);
    /* node_management_line of the running node. `line` is printable, and within the bound. */
    void (*manage)(void *context, const char *line, size_t bytes,
                   void (*answer)(void *user, const char *text), void *user);
    /* End Raft and the world, and release the world's address. Called until it returns true: the
     * node has no disk request in flight any more. */
    bool (*stop_node)(void *context);
    void (*reboot)(void *context, const char *why);
};

#endif
