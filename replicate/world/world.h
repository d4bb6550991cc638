/* One world on this node: standby or host.
 *
 * Owns the image, the world record, the gate, the pipeline of closed epochs that are on their way to commit, and the world's clock. Promises: GATE
 * (through the gate), NO-TEAR (resumes only at the end of an epoch; pages and record change together), BOUND (at most EPOCHS_IN_FLIGHT_MAX
 * epochs in flight; past it the world waits), IDLE (nothing dirty: no epoch), RING (what the world says is checked, and at worst stops it).
 * Called by replicate/node from the event loop only. Files: world.c standby side and life; world_epoch.c freeze to commit; world_call.c calls,
 * faults, frames; world_defects.c undo and reports; world_first_boot.c the fresh world. */
#ifndef EIDOLON_REPLICATE_WORLD_H
#define EIDOLON_REPLICATE_WORLD_H

#include <stdbool.h>
#include <stdint.h>

#include "consensus/group.h"
#include "crypto/seal.h"
#include "include/abi/abi.h"
#include "include/disk/boot_config.h"
#include "include/disk/boot_network.h"
#include "include/disk/boot_ssh.h"
#include "include/histogram.h"
#include "include/machine.h"
#include "include/status.h"
#include "replicate/world/clock/clocks.h"
#include "replicate/world/image/image.h"
#include "replicate/world/restore_point_list.h"
#include "replicate/world/image/world_record.h"

struct world;

struct world_ops {
    void *context;
    /* As group_submit. */
    enum status (*submit)(void *context, const struct group_entry *entry, const uint8_t *body);
    /* Could this many entries of so many bytes in all be submitted now? */
    bool (*room)(void *context, uint32_t entries, size_t bytes);
    /* The pages of the largest epoch that all nodes can apply. NULL: DIRTY_PAGES_MAX. */
    uint32_t (*epoch_pages)(void *context);
    /* Can before_change take DIRTY_PAGES_MAX more pages now? Needed only with `epoch_pages`. */
    bool (*may_change)(void *context);
    /* The round trip to a majority. NULL: 0. */
    uint64_t (*round_trip_ns)(void *context);
    /* Fill in what the world may know of the cluster; epochs are the world's to fill. */
    void (*describe)(void *context, struct abi_status *out);
    /* The world asks to be moved to `node`; result as ABI_CALL_MOVE. */
    int64_t (*move)(void *context, uint64_t node);
    /* The captured content of a page is about to change: for the page store. */
    image_before_change_fn *before_change;
    /* Could every node of the cluster take over a world that speaks this ABI? One is born only then. NULL: each could. */
    bool (*all_serve)(void *context, uint32_t abi);
    /* Will this node never run the world, so that any processor will do? NULL: it may. */
    bool (*only_stores)(void *context);
    /* The time for a new world's wall clock; unchanged if no node has one. False: most nodes have
     * not reported theirs yet, and the first boot waits. NULL: the clock is set later. */
    bool (*first_time)(void *context, uint64_t *wall_ns);
    /* The cluster's moments, as of the last applied entry; borrowed for the call. NULL: it has none. */
    const struct moment_list *(*moments)(void *context);
    /* Log the world's report of a defect: printable ASCII, borrowed. NULL: nobody does. */
    void (*report)(void *context, const char *text);
    /* The calls of include/abi/crashes.h; `text` is printable ASCII, borrowed. NULL: not served. */
    int64_t (*crash_point)(void *context, uint64_t epoch, uint64_t spared);
    int64_t (*crash_event)(void *context, const char *text, bool is_loss);
    /* ABI_CALL_OUTAGE_EVENT, likewise. NULL: include/abi/outages.h is not served. */
    int64_t (*outage_event)(void *context, const char *text);
    /* Does this node hear a majority? Needed only with `outage_event`. */
    bool (*has_majority)(void *context);
};

struct world_config {
    const struct machine *machine;      /* borrowed for the world's life */
    const struct boot_config *boot;     /* borrowed for the world's life */
    const struct seal_keys *keys;       /* borrowed for the world's life */
    struct world_ops ops;
    struct page_source source;          /* as the image's; with one, see world_paging.h */
};

/* Reserve everything; the image is empty at epoch 0. NO_MEMORY. */
MUST_CHECK enum status world_create(struct world **out, const struct world_config *config);
/* What the world is told for ssh and of its network, at its birth and at each resume. Borrowed for the
 * world's life. */
void world_set_ssh(struct world *world, const struct boot_ssh *ssh);
void world_set_network(struct world *world, const struct boot_network *network);
struct image *world_image(struct world *world);
/* The record at the end of the last committed epoch. */
const struct world_record *world_committed_record(const struct world *world);

/* -- standby -- */
/* The image now has the content of `epoch` (that of the page store); take its record. CORRUPT: image and record do not have `digest`. UNKNOWN_VERSION: this
 * machine cannot run the world's programs. */
MUST_CHECK enum status world_load(struct world *world, const struct world_record *record, uint64_t epoch, uint64_t digest);
/* The pages of the largest epoch for which this node has memory. */
uint32_t world_epoch_pages_max(const struct world *world);
/* A buffer of DELTA_BYTES_FOR so many pages, to assemble a delta in; free while this node does not host. Borrowed. */
uint8_t *world_delta_buffer(struct world *world);
/* Apply a complete plain delta that stands in the delta buffer. REFUSED: it was applied to an image that was exact, and the digest after it is not what
 * its host says: the host's image was not what the log tells (replicate/node/agreement.h). The digest here is this image's. CORRUPT: memory of this node has
 * flipped, nothing changed. INVALID, TRUNCATED, UNKNOWN_VERSION: malformed, nothing changed. UNSUPPORTED: the world has more memory than this node has for
 * it. STALE: not the next epoch. BUSY: pages are being read, steps are left, or world_paging_failure; FULL: a
 * checkpoint has to make room: call again. NO_MEMORY: none would be enough. */
MUST_CHECK enum status world_apply_delta(struct world *world, size_t bytes);
/* The world is gone as of `epoch`: an empty image. If this node hosts, a fresh one is born. STALE: not the next epoch; nothing changed. */
MUST_CHECK enum status world_reset(struct world *world, uint64_t epoch);

/* -- host -- */
/* Everything committed is applied and this node leads: resume the world, or give birth to it if there is none. One that went back to
 * a moment in the last epoch lives a new history from here on. */
void world_host(struct world *world);
/* This node no longer leads: take back everything that is not committed.
 * The image is that of the committed epoch once world_is_settled. */
void world_step_down(struct world *world);
bool world_hosting(const struct world *world);
/* The last part of `epoch`, which this node submitted, is committed. */
void world_epoch_committed(struct world *world, uint64_t epoch);
/* Delta parts that other cores have encrypted. */
uint64_t world_jobs_count(const struct world *world);
/* Do what is due: capture, sealing, submission, a freeze. Bounded. */
void world_tick(struct world *world);
uint64_t world_deadline_ns(const struct world *world);
/* For a planned move: the world does not run, and the open epoch is closed as soon as possible; false: it goes on. */
void world_pause(struct world *world, bool pause);
/* Stop a running world on all nodes, so that it can resume: by world_resume, or when this state
 * begins another history, after a rewind or in a copy. `only_if_idle`: not while its own code runs.
 * OK: it is stopped, for whatever reason, and that is committed. BUSY: call again. REFUSED: there
 * is no world. */
MUST_CHECK enum status world_suspend(struct world *world, const char *reason, bool only_if_idle);
/* Suspend it at once if it runs, and give up its address. */
void world_withdraw(struct world *world, const char *reason);
/* world_host and world_withdraw as one step, which announces no address. */
void world_host_withdrawn(struct world *world, const char *reason);
/* Is it suspended for this reason, and would world_host leave it so? Needs a settled image. */
bool world_stays_suspended(const struct world *world, const char *reason);
/* OK: it runs, and that is committed. BUSY: call again. REFUSED: it cannot run. */
MUST_CHECK enum status world_resume(struct world *world);
/* For a checkpoint: no new freeze, so that the pipeline drains. */
void world_hold_freezes(struct world *world, bool hold);
/* The same for a moment, whatever the other one says. */
void world_hold_for_moment(struct world *world, bool hold);
/* The last epoch that was closed, and its digest. False: not all of it is submitted yet. */
bool world_last_closed(const struct world *world, uint64_t *epoch, uint64_t *digest);
/* While the world runs, close an epoch that has been dirty for `age_us` (DIRTY_AGE_US_MIN..MAX; 0: RUNNING_DIRTY_AGE_MS again). Until this node's next
 * boot. INVALID: out of range. */
MUST_CHECK enum status world_set_dirty_age(struct world *world, uint64_t age_us);
/* No epoch is in flight or being captured. */
bool world_pipeline_empty(const struct world *world);
/* Nothing is dirty either. */
bool world_drained(const struct world *world);

/* -- time (replicate/world/clock/world_clock.h) -- */
struct world_time {
    uint64_t world_ns, wall_ns; /* 0: not known */
    uint64_t epoch;             /* the last that was committed where they were read */
};
/* What the world's clocks show when our machine time is `at_ns`. */
void world_time(const struct world *world, uint64_t at_ns, struct world_time *out);
/* They showed this `age` ago, says the host, or one who may itself know less than all. Nothing to a
 * host, or if the world has begun anew since. */
void world_follow_time(struct world *world, const struct world_time *time,
                       const struct clock_span *age, bool from_host);
/* The last part of `epoch` had come at came_ns, however long it took to be committed and applied; 0:
 * it was there before this life. Nothing if that epoch is not the last applied one. */
void world_epoch_came(struct world *world, uint64_t epoch, uint64_t came_ns);
/* For so long in all no node was on, as the ABI page says. */
uint64_t world_off_ns(const struct world *world);
/* Now it is `real_ns`, by the median of the nodes: the host leads the wall clock there. To be told
 * as soon as the world is resumed, and at least every CLOCK_STEER_MAX_MS.
 * False: not now, or the world does not run here. */
bool world_real_time(struct world *world, uint64_t real_ns);
/* Set the wall clock in either direction, and no other clock. False: as above. */
MUST_CHECK bool world_step_wall_clock(struct world *world, uint64_t wall_ns);

/* -- the running world: as node_world_* (replicate/node/node.h) -- */
/* Host: the world's heap reaches to the end of what this node has for it, from the open epoch on.
 * OK: that is committed. BUSY: not yet; call again. REFUSED: the world does not run.
 * UNSUPPORTED: its code cannot use that much. */
MUST_CHECK enum status world_grow(struct world *world);
bool world_runnable(const struct world *world);
uint8_t *world_registers(struct world *world);
void world_page_fault(struct world *world, uint64_t address, bool write, bool execute);
void world_faulted(struct world *world, const char *reason);
bool world_call(struct world *world, uint64_t number, const uint64_t arguments[4], uint64_t *result);
/* As node_world_read_clock. */
bool world_read_clock(const struct world *world, bool wall, uint64_t *ns);
/* After world_step_down the frame is only queued, for world_frames_take. */
void world_frame_received(struct world *world, const void *frame, size_t bytes);
bool world_frame_is_overdue(const struct world *world, uint64_t computed_ns);
uint32_t world_abi(const struct world *world);
void world_heap(const struct world *world, uint32_t *first, uint32_t *end);
bool world_allows(const struct world *world, uint64_t address, bool write, bool execute);
bool world_give(struct world *world, uint64_t address, const void *data, size_t bytes);
void world_wait_for_room(struct world *world);
void world_stalls(struct world *world, uint64_t for_ns, uint64_t address);

/* -- facts -- */
struct world_facts {
    uint32_t life;                    /* enum world_life */
    bool host, paused;
    bool only_looked_at;              /* a copy whose programs stand still (ABI_HISTORY_STILL) */
    uint64_t epoch;                   /* last closed (host) or applied epoch */
    uint64_t committed;
    uint64_t digest;                  /* of the last committed epoch */
    uint64_t checks;                  /* image_checks then */
    uint64_t resumed;
    uint64_t stalled_ns;              /* host: world_stalls */
    uint64_t memory_bytes;            /* that the world has */
    char reason[WORLD_REASON_BYTES];  /* why it is stopped, or not born yet */
    uint64_t freezes, freeze_pages, write_faults, undone_epochs, frames_in, frames_dropped, frames_out;
    uint64_t dry_runs;
    uint64_t delta_bytes, delta_item_bytes, delta_pages, delta_runs, delta_changed_bytes; /* before sealing; struct page_items */
    uint32_t in_flight, dirty_pages, present_pages;
};
void world_facts(struct world *world, struct world_facts *out);

/* What the world's programs have said for who asks for its status, as the world wrote it; NULL: it does not run here. Borrowed until the next call. */
const struct abi_notices *world_notices(const struct world *world);

/* How long things took since boot. */
struct world_times {
    struct histogram freeze;          /* host: the world stands still while an epoch is closed */
    struct histogram capture, seal;   /* host: processor time for one epoch */
    struct histogram full;            /* host: the world stands still, as its epoch has no room */
    struct histogram commit;          /* host: from the freeze to the opened gate */
    struct histogram apply;           /* standby: from the complete plain delta to the image and its digest */
};
/* Borrowed for the world's life. */
const struct world_times *world_times(const struct world *world);
void world_check(const struct world *world);

/* What the machine's processor lacks for a world of that ABI version. NULL: nothing. */
const char *world_processor_lacks(const struct machine *machine, uint32_t abi);

#endif
