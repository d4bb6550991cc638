/* What the files of replicate/world share. Nobody else includes this. */
#ifndef EIDOLON_REPLICATE_WORLD_INTERNAL_H
#define EIDOLON_REPLICATE_WORLD_INTERNAL_H

#include "replicate/limits.h"
#include "replicate/world/image/delta.h"
#include "replicate/world/epoch/epoch_size.h"
#include "replicate/world/gate/gate.h"
#include "replicate/world/image/lookahead.h"
#include "replicate/world/clock/shared_clock.h"
#include "replicate/world/world.h"
#include "replicate/world/world_access.h"
#include "replicate/world/clock/world_clock.h"
#include "replicate/world/world_cluster.h"
#include "replicate/world/world_cores.h"
#include "replicate/world/world_keys.h"
#include "replicate/world/clock/world_outage.h"
#include "replicate/world/world_paging.h"
#include "replicate/world/world_rules.h"

/* A closed epoch on its way: CAPTURING -> SUBMITTING -> COMMITTING -> (committed: gone). Only the newest is not COMMITTING. */
enum flight_state { FLIGHT_CAPTURING, FLIGHT_SUBMITTING, FLIGHT_COMMITTING };

struct flight {
    enum flight_state state;
    uint64_t epoch;
    uint64_t digest;                 /* after it; known when captured */
    uint64_t frozen_ns;              /* machine time of the freeze */
    uint64_t capture_ns, seal_ns;    /* processor time so far */
    struct world_record record;
};

struct dry_runs {
    uint64_t count;
    uint64_t due_ns;
    uint64_t epoch;                  /* at which the last series ended */
    uint32_t in_series, misses;
};

enum world_awaits { WORLD_AWAITS_NOTHING, WORLD_AWAITS_PAGE, WORLD_AWAITS_FRAMES };
/* Of a page. OWN: its content, for the world's own code where that cannot take a miss. */
enum world_need { WORLD_NEEDS_SUMS, WORLD_NEEDS_CONTENT, WORLD_NEEDS_OWN };

struct world {
    const struct machine *machine;
    const struct boot_config *boot;
    const struct boot_ssh *ssh;      /* NULL: the cluster has none */
    const struct boot_network *network; /* the same */
    struct world_keys roster_keys;
    struct world_access access;
    const struct seal_keys *keys;
    struct world_ops ops;
    struct image *image;
    struct gate *gate;
    struct world_paging *paging;     /* apart, so that the reads of a dry run outlast it */

    _Alignas(64) uint8_t registers[WORLD_REGISTERS_BYTES]; /* the live ones of a host; `record` has those of the last freeze */
    struct world_record record;      /* of the running world or, on a standby, of the last applied epoch */
    struct world_record committed_record;
    uint64_t epoch;                  /* last closed or applied; the open one is epoch + 1 */
    uint64_t committed;
    uint64_t committed_digest;
    uint64_t committed_checks;       /* image_checks then */
    uint64_t came_ns;                /* machine time when `committed` came here, or was read from the disk */
    uint64_t reset_epoch;            /* the world began anew then; 0: not in this boot */
    bool clock_guessed;              /* when it was resumed last, nobody knew what its clocks showed */
    struct world_clock clock;        /* of the running world or, on a standby, of what its host runs */
    _Atomic unsigned clock_sequence; /* shared_clock.h */
    struct world_outage outage;
    struct world_cores cores;
    struct world_cluster cluster;

    bool is_withdrawn;               /* within world_host_withdrawn */
    bool is_dry_run;                 /* then `hosting` is set, too */
    struct world *before_dry_run;    /* a copy of all this */
    struct dry_runs dry_runs;

    /* Host. */
    bool hosting;
    bool hosted_before;              /* in this boot */
    const char *unborn_reason;       /* why there is no world yet; NULL: nothing keeps it */
    bool paused;                     /* a move is under way */
    bool freezes_held;               /* a checkpoint waits for the pipeline */
    bool held_for_moment;            /* the same for the entry of a moment, or its checkpoint */
    bool blocked;                    /* a write fault found no room: the world waits for a freeze, or a commit */
    uint64_t blocked_ns;             /* since then */
    enum world_awaits awaits;        /* the world stands still for that, too */
    bool freeze_asked;               /* commit, stop or no room: close the epoch as soon as the pipeline allows */
    bool wake;                       /* something happened that ends a wait */
    uint64_t dirty_since_ns;         /* first write of the open epoch; 0: nothing dirty */
    bool heard;                      /* a frame came since the last freeze */
    uint64_t heard_ns;               /* when the last one came */
    uint64_t woke_ns;                /* when the last wait ended */
    uint64_t gathers_since_ns;       /* the last freeze or submission, or a later wake with nothing to say yet */
    struct epoch_size size;
    uint64_t hosted_ns;              /* when this node resumed it */
    uint64_t commit_ns;              /* from freeze to commit, smoothed */
    uint64_t last_freeze_ns;
    uint64_t dirty_age_us;           /* 0: RUNNING_DIRTY_AGE_MS */
    uint64_t resumed;                /* as the ABI page says */
    uint32_t progress_written;       /* transmit_released as the ABI page says */
    uint32_t console_progress_written;
    uint32_t receive_produced;
    uint64_t frames_in_frozen;       /* frames_in at the last freeze */
    uint64_t stalled_ns;             /* world_stalls, */
    uint64_t stalled_at;             /* ... and its address */
    uint64_t stall_logged_ns;        /* when the last long one was logged */
    uint64_t undo_epoch;             /* ABI_CALL_UNDO last went back to its end, */
    uint32_t undo_repeats;           /* ... so many times */
    uint64_t reports_since_ns;       /* ABI_CALL_REPORT: the current minute began then, */
    uint32_t reports;                /* ... and had so many calls */

    uint32_t flight_first, flight_count;
    struct flight flights[EPOCHS_IN_FLIGHT_MAX]; /* a ring */

    /* The delta under way (host), or being assembled (standby: node's). */
    uint8_t *delta_buffer;
    uint32_t epoch_pages_max;        /* that it holds */
    uint64_t apply_ns;               /* spent on the steps of its delta so far */
    uint8_t *part_buffer;            /* one sealed part */
    struct delta_writer delta;
    size_t delta_bytes;              /* complete delta, once finished */
    uint32_t parts, parts_submitted;
    bool part_sealed;                /* part `parts_submitted` is ready, but was refused so far */
    struct group_entry part_entry;
    const uint8_t *part_body;        /* in part_buffer, or in a job */
    struct lookahead *parts_ahead;

    uint32_t queue_first, queue_bytes;
    uint8_t *queue;                  /* a ring; kept by a step-down (world_frames.h), */
    uint64_t left_epoch;             /* ... at this committed epoch */

    uint64_t pages_written_ahead; /* made DIRTY without a fault of their own */
    uint64_t freezes, freeze_pages, delta_bytes_sum, delta_item_bytes, delta_pages, delta_runs, delta_changed_bytes, write_faults, undone_epochs, frames_in, frames_dropped;
    struct world_times times;
};

/* The flight `age` places behind the oldest. */
static inline struct flight *world_flight(struct world *world, uint32_t age)
{
    return &world->flights[(world->flight_first + age) % EPOCHS_IN_FLIGHT_MAX];
}
static inline const struct flight *world_newest_flight(const struct world *world)
{
    return &world->flights[(world->flight_first + world->flight_count - 1) % EPOCHS_IN_FLIGHT_MAX];
}

uint64_t world_clock_ns(const struct world *world);
uint64_t world_wall_clock_ns(const struct world *world);
/* A kernel write into the image; keeps dirty_since_ns. */
MUST_CHECK enum status world_write(struct world *world, uint64_t address, const void *data, size_t bytes);
/* Is there room for the kernel to dirty pages beside its reserve? */
bool world_has_room(const struct world *world);
/* Does the log take a delta of so many pages, whatever they hold? If not, it wants a checkpoint. */
bool world_log_takes(const struct world *world, uint32_t pages);
/* Note that the open epoch has dirty pages. */
void world_mark_dirty(struct world *world);
/* A wait of the world has ended. */
void world_note_wake(struct world *world);
/* Write release progress into the ABI page (the epoch is dirty anyway). */
void world_write_progress(struct world *world);
/* Stop the world by an epoch. `code`: struct world_record. Text is borrowed. */
void world_stop(struct world *world, uint32_t code, const char *reason);
/* Say in the node's log why the world was stopped. */
void world_log_stop(const struct world *world);
/* Capture all pages that are still frozen. O(those). */
void world_finish_capture(struct world *world);
/* world_defects.c: ABI_CALL_UNDO and ABI_CALL_REPORT with valid arguments, as world_call. */
bool world_undo(struct world *world, const uint64_t arguments[4], uint64_t *result);
bool world_report(struct world *world, const uint64_t arguments[4], uint64_t *result);
/* world_frames.c: move queued frames into the receive ring as far as there is room. */
void world_deliver_frames(struct world *world);
/* See FRAME_WAIT_PARTS. */
uint64_t world_frame_wait_ns(const struct world *world);
/* world_rings.c: frames in the receive ring, by the world's own count, which may be any number. */
uint32_t world_frames_pending(const struct world *world);
/* At a freeze, after the gate has copied the frames from `transmit_first` on. O(frames). */
void world_erase_frames(struct world *world, uint32_t transmit_first);
/* Does the world's wait end now? */
bool world_wait_over(const struct world *world);
/* Build the fresh world in the open epoch, if all nodes can take it over; else it is tried again. */
void world_try_birth(struct world *world);
/* world.c: fill in what the world is told of its network; what it was told before stays
 * if this node knows nothing. */
void world_tell_surroundings(const struct world *world, struct abi_info *info);

/* world.c: the rewind that made the last committed epoch; NULL: none did. */
const struct moment_rewind *world_last_rewind(const struct world *world);

/* world.c: the part of world_apply_delta that changes pages, with its statuses. */
MUST_CHECK enum status world_apply_items(struct world *world, const uint8_t *items, size_t bytes);

/* world_paging.c */
MUST_CHECK enum status world_paging_create(struct world *world);
/* The image has refused an access with `status`: the world stands still, and then repeats it. */
void world_wait_for(struct world *world, enum status status, enum world_need need);
/* The image's last read has failed for good: for world_paging_failure. */
void world_paging_fail(struct world *world, enum status status);
/* At most a page of bytes, from a valid range. False: the world waits, and repeats its call. */
bool world_read(struct world *world, uint64_t address, void *data, size_t bytes);
struct abi_paging world_paging_wishes(const struct world *world);
/* ABI_CALL_FETCH and ABI_CALL_PAGING with valid arguments. */
uint64_t world_paging_call_fetch(struct world *world, const uint64_t arguments[4]);
uint64_t world_paging_call_ask(struct world *world, uint64_t what);

/* world_parts.c */
MUST_CHECK enum status world_parts_create(struct world *world);
/* Sets part_entry and part_body to part `parts_submitted`. Other cores may serve faults in it. */
void world_parts_seal_next(struct world *world);

static inline uint64_t world_machine_ns(const struct world *world)
{
    return world->machine->now_ns(world->machine->context);
}

#endif
