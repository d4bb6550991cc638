/* The list of a cluster's restore points, identical on all nodes at the same log index.
 *
 * A restore point (`moment` in identifiers) is the world's image at the end of an epoch, stored on
 * the nodes' disks. This file defines the list's format for log, disk and network, and the
 * retention policy. Fixed size, little-endian, no padding. Validate input from peers and disks with
 * moment_list_check.
 *
 * Each change is one log entry with the whole new list. To Raft it is a one-part epoch of the world
 * MOMENT_LIST_WORLD. A blank list is not stored on disk. */
#ifndef REPLICATE_WORLD_RESTORE_POINT_LIST_H
#define REPLICATE_WORLD_RESTORE_POINT_LIST_H

#include <assert.h>
#include <stdbool.h>
#include <stdint.h>

#include "include/status.h"
#include "replicate/limits.h"
#include "replicate/world/image/world_record.h"
#include "replicate/world/retention.h"

#define MOMENT_LIST_WORLD UINT32_MAX
/* Begins the name of the restore point that holds the old world during a cold reboot. */
#define COLD_MARKER_PREFIX "cold-reboot.pending."

enum {
    DEFAULT_LIST_VERSION = 2,
    RETENTION_LIST_VERSION = 3, /* only while the retention is not the default */
    MOMENT_NAME_BYTES = 32,
};

/* Numbers are part of the format. All but named ones expire automatically. */
enum moment_kind {
    MOMENT_SCHEDULED = 1,
    MOMENT_NAMED = 2,
    MOMENT_BEFORE_UPGRADE = 3,
    MOMENT_BEFORE_REWIND = 4,
    MOMENT_BEFORE_CRASH = 5, /* never stored as such: replicate/world/crash_points.h */
};

struct moment {
    uint32_t number; /* ascending from 1; restarts only if the list was empty */
    uint16_t kind;   /* enum moment_kind */
    uint16_t world;  /* WORLD_NUMBER */
    uint64_t epoch, digest;
    uint64_t time_ms;             /* creation, by the world's wall clock: since 1970, UTC */
    char name[MOMENT_NAME_BYTES]; /* of a named one; the rest is zeros */
};

/* The most recent rewind. */
struct moment_rewind {
    uint64_t epoch;                   /* the one with the target's pages; 0: no rewind yet */
    uint64_t token;                   /* of the request */
    uint64_t time_ms;                 /* of the target */
    uint64_t clock_ns, wall_clock_ns; /* the world's clocks at the rewind; they continue */
    uint64_t off_ns;                  /* the same, as the ABI page has it */
    uint32_t number;                  /* of the target */
    uint32_t present;                 /* the undo point; 0: none, and `off_ns` is not known */
};

struct moment_list {
    uint32_t version; /* DEFAULT_LIST_VERSION, at the offset of a delta's version */
    uint32_t count;
    uint32_t last_number;  /* the last one assigned */
    uint32_t asked_number; /* the last restore point created on request */
    uint64_t asked_token;  /* that request's token */
    uint64_t short_ms;     /* when one was last dropped for space; 0: never */
    struct moment_rewind rewind;
    struct retention retention;         /* zeros in version 2 */
    uint8_t reserved[160];              /* zeros */
    struct moment moments[MOMENTS_MAX]; /* oldest first; zeros behind `count` */
};

static_assert(sizeof(struct moment) == 64, "restore point layout");
static_assert(sizeof(struct moment_list) == 4096, "a list is a block");

/* The restore points that are in use. Not stored. 0 means none. */
struct restore_point_uses {
    uint32_t target; /* of a rewind */
    uint32_t read[MOMENTS_READERS_MAX];
    /* The newest one's least age by a clock that cannot step. Thinning counts that in full. */
    uint64_t idle_ms;
};

/* The order in which restore points are dropped for room. */
enum moment_rank {
    MOMENT_RANK_SCHEDULED,
    MOMENT_RANK_READ, /* a scheduled one that is being read */
    MOMENT_RANK_UNDO, /* any kind that is neither scheduled nor named */
    MOMENT_RANK_NAMED,
    MOMENT_RANK_TARGET, /* never dropped */
};

void moment_list_clear(struct moment_list *list);
/* UNKNOWN_VERSION: a later release's. INVALID: a field is out of range, or out of order. */
MUST_CHECK enum status moment_list_check(const struct moment_list *list);

/* Is its retention other than the default? */
bool retention_is_set(const struct moment_list *list);
/* Has it neither that nor restore points? */
bool moment_list_is_blank(const struct moment_list *list);
/* The one in effect, without zeros. */
struct retention retention_of(const struct moment_list *list);
/* `retention` must be valid. */
void retention_set(struct moment_list *list, struct retention retention);
/* The time between scheduled restore points. `scale_ms` is how long ten minutes last:
 * MOMENTS_EVERY_MS, or less in tests. */
uint64_t retention_every_ms(const struct moment_list *list, uint64_t scale_ms);

/* A letter, then letters, digits, '.', '_' and '-': at most MOMENT_NAME_BYTES - 1 in all. */
bool moment_name_valid(const char *name);
/* "scheduled", "named", "upgrade", "rewind" or "crash". */
const char *moment_kind_word(enum moment_kind kind);

/* Borrowed until the list changes. NULL: there is none. */
const struct moment *restore_point_in(const struct moment_list *list, uint32_t number);
const struct moment *moment_list_find_name(const struct moment_list *list, const char *name);
uint32_t moment_list_named(const struct moment_list *list);
/* The restore point of an unfinished cold reboot. 0: there is none, or the last rewind has
 * returned to the old world. */
uint32_t restore_point_of_cold_reboot(const struct moment_list *list);

/* Here and below, `uses` may be NULL. */
enum moment_rank moment_rank(const struct moment *moment, const struct restore_point_uses *uses);
/* The one that moment_list_add would remove: the oldest of the lowest rank, which is never a named
 * one. NULL: the list is not full. */
const struct moment *moment_list_displaced(const struct moment_list *list,
                                           const struct restore_point_uses *uses);
/* Append `moment` under the next number, which is returned. The caller ensures that at most
 * MOMENTS_NAMED_MAX have a name. */
uint32_t moment_list_add(struct moment_list *list, const struct moment *moment,
                         const struct restore_point_uses *uses);
/* Does nothing if `number` is not listed. */
void moment_list_remove(struct moment_list *list, uint32_t number);
/* Apply the list's retention at `now_ms`. After six intervals only the last of each hour stays,
 * after 24 hours the last of each day, after 14 days that of each sixth of the remaining time.
 * Age counts from the next restore point, as the world may have been idle until then. A long
 * gap, such as a clock step, counts as one interval. Those in use stay. */
void retention_thin(struct moment_list *list, uint64_t now_ms, uint64_t scale_ms,
                    const struct restore_point_uses *uses);

/* Convert a restore point's `record` and image `digest` to those of the rewind's epoch. */
void moment_rewind_record(const struct moment_rewind *rewind, struct world_record *record,
                          uint64_t *digest);

#endif
