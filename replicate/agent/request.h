/* The built-in agent's state, and what the handlers of requests use. Private to replicate/agent/.
 *
 * dispatch.c has the table of handlers. An immediate handler replies before it returns. Queued
 * requests run one at a time, in order, as a chain of steps. Each step does bounded work, and ends
 * with exactly one call that either replies or names the next step. */
#ifndef EIDOLON_REPLICATE_AGENT_REQUEST_H
#define EIDOLON_REPLICATE_AGENT_REQUEST_H

#include "include/agent/agent.h"
#include "include/disk/boot_config.h"
#include "replicate/agent/agent.h"
#include "replicate/agent/arguments.h"
#include "replicate/agent/journal.h"
#include "replicate/agent/limits.h"
#include "replicate/agent/slots.h"
#include "replicate/agent/state_format.h"

struct builtin_request;
typedef void builtin_step(struct builtin_agent *agent, struct builtin_request *request);

struct builtin_request {
    uint64_t ticket;
    const char *arguments; /* what follows the request's name and a space; may be empty */
    /* Only if queued: a buffer of BUILTIN_DATA_BYTES_MAX, fit for disk requests and free for the
     * handler's use. It begins with the request's binary data. */
    uint8_t *data;
    size_t data_bytes;
    uint64_t position, count; /* the handler's; 0 at first */
    /* Runs in place of the next step after a disk error. NULL: the reply is IO_ERROR. */
    builtin_step *on_error;
    bool is_internal; /* nobody gets the reply; an error is logged */
};

/* Private to queue.c. */
struct builtin_queue {
    struct builtin_queue_entry {
        struct builtin_request request;
        builtin_step *step;
        char arguments[OWNER_LINE_BYTES_MAX + 1];
        uint8_t data[OWNER_DATA_BYTES_MAX];
    } entries[BUILTIN_QUEUE_MAX];
    uint8_t *buffer; /* the current request's */
    unsigned first, count;
    enum { QUEUE_READY, QUEUE_SUBMITTING, QUEUE_IN_FLIGHT } state;
    uint64_t due_ns;
    struct block_request io;
};

/* The draft of the settings. The rest is private to settings.c. */
struct builtin_settings_writer {
    struct builtin_settings draft;
    uint8_t *record;
    struct builtin_rosters *rosters; /* of the draft; they follow `record` */
    unsigned copy;                   /* to be written next: the other one is intact */
    uint64_t sequence;               /* the highest that may be on the disk */
    builtin_step *next, *on_error;
};

/* Private to erase.c: what to zero, in this order. */
enum { BUILTIN_ERASE_EXTENTS = 4 };
struct builtin_eraser {
    struct disk_extent extents[BUILTIN_ERASE_EXTENTS];
    builtin_step *next;
};

/* See roster.h. */
struct builtin_roster {
    struct roster newest, offered;
    uint8_t proposer[32];
    bool is_removed;
    uint64_t due_ns; /* of the next attempt to store it */
};

enum builtin_node_state { BUILTIN_NODE_STOPPED, BUILTIN_NODE_RUNNING, BUILTIN_NODE_FAILED };

struct builtin_agent {
    const struct builtin_platform *platform;
    struct builtin_settings settings; /* as on the disk; see builtin_settings_edit */
    struct builtin_module booted;     /* the effective module when the machine booted */
    bool has_state;                   /* the state region may be written */
    uint8_t key[32], key_id[8];       /* of that region */

    enum builtin_node_state node;
    char absence[MACHINE_LOG_BYTES_MAX]; /* why it does not run */
    const char *reboot_why;              /* NULL: no reboot is pending */
    uint64_t reboot_asked_ns;
    uint64_t lease_end_ns; /* of the operation in progress */
    char follow[AGENT_FOLLOW_BYTES];
    uint64_t follow_ns; /* when it came */

    struct builtin_rosters rosters;         /* as on the disk */
    struct builtin_full_module booted_full; /* `booted` with its trailer */
    struct builtin_roster roster;
    struct builtin_queue queue;
    struct builtin_settings_writer writer;
    struct builtin_journal journal;
    struct builtin_slots slots;
    struct builtin_eraser eraser;
    struct builtin_bundle *bundle;
    char text[OWNER_ANSWER_BYTES_MAX + 1]; /* the reply so far */
    size_t text_bytes;
};

#define BUILTIN_PRINTF(at) __attribute__((format(printf, at, (at) + 1)))

/* --- Replies (reply.c) --- */

/* Add a line to the reply, which the same step must send. The newline is added. */
BUILTIN_PRINTF(2) void builtin_add_line(struct builtin_agent *agent, const char *format, ...);
/* Add the line `data BASE64`, unless `bytes` is 0. */
void builtin_add_base64(struct builtin_agent *agent, const void *data, size_t bytes);

/* End the request with `ok`, with `ok` and binary data, or with only `error NAME sentence`. */
builtin_step builtin_reply_ok;
void builtin_reply_data(struct builtin_agent *agent, struct builtin_request *request,
                        const void *data, size_t bytes);
BUILTIN_PRINTF(4)
void builtin_reply_error(struct builtin_agent *agent, struct builtin_request *request,
                         enum status status, const char *format, ...);
/* End it with the lines so far, of which the last is `ok` or an error. */
builtin_step builtin_reply_lines;

/* --- The next step of the current queued request (queue.c) --- */

/* Offsets count from the start of the whole disk. Bounds are those of struct block_request. */
void builtin_read(struct builtin_agent *agent, uint64_t offset, void *buffer, size_t bytes,
                  builtin_step *next);
void builtin_write(struct builtin_agent *agent, uint64_t offset, const void *buffer, size_t bytes,
                   builtin_step *next);
void builtin_flush(struct builtin_agent *agent, builtin_step *next);
/* The default for `on_error`. */
builtin_step builtin_reply_disk_error;
/* 0 ms: in the next round of the loop. */
void builtin_wait(struct builtin_agent *agent, unsigned delay_ms, builtin_step *next);

/* Queue work that no client asked for. False: the queue is full. */
bool builtin_queue_internal(struct builtin_agent *agent, builtin_step *first);

/* For the core only. builtin_queue_add copies arguments and `data`; false: the queue is full. */
bool builtin_queue_add(struct builtin_agent *agent, const struct builtin_request *request,
                       const void *data, builtin_step *first);
void builtin_queue_remove(struct builtin_agent *agent, const struct builtin_request *request);
uint64_t builtin_queue_poll(struct builtin_agent *agent);

/* --- Settings (settings.c) --- */

/* Returns a fresh copy of agent->settings. Change it, then save it. */
struct builtin_settings *builtin_settings_edit(struct builtin_agent *agent);
/* Store that copy atomically; at `next` it is durable, and in agent->settings. Without a state
 * region, it replies UNSUPPORTED with what to do. */
void builtin_settings_save(struct builtin_agent *agent, struct builtin_request *request,
                           builtin_step *next);
/* False: there is no state region, and the request got that reply. */
bool builtin_require_state(struct builtin_agent *agent, struct builtin_request *request);
/* For the core only. NO_MEMORY. */
MUST_CHECK enum status builtin_settings_load(struct builtin_agent *agent,
                                             const struct builtin_module *loaded);

/* --- The node and the machine (lifecycle.c, agent.c) --- */

/* False: the node runs, and the request got BUSY. */
bool builtin_require_down(struct builtin_agent *agent, struct builtin_request *request);
/* Reboot once replies and log are out. Queued requests get CLOSED meanwhile. `why` is static. */
void builtin_reboot(struct builtin_agent *agent, const char *why);

uint64_t builtin_now_ns(const struct builtin_agent *agent);
uint64_t builtin_wall_clock_ms(const struct builtin_agent *agent);
unsigned builtin_node_number(const struct builtin_agent *agent);
BUILTIN_PRINTF(3)
void builtin_log(struct builtin_agent *agent, enum log_level level, const char *format, ...);
/* Log an event (include/event.h). */
BUILTIN_PRINTF(4)
void builtin_event(struct builtin_agent *agent, enum log_level level, const char *kind,
                   const char *format, ...);

#endif
