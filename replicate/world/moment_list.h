/* The list of a cluster's moments: the same on all nodes at the same place of the log.
 *
 * A *moment* is the image of the world at the end of an epoch, kept on the nodes' disks. This is the
 * format of their list in the log, on the disk and on the wire, and the rules for which ones stay.
 * Pure data: fixed size, little-endian, no padding. It comes from peers and disks: moment_list_check
 * before use.
 *
 * Each change is one entry of the log with the whole new list. To Raft and to older releases that is
 * an epoch of one part, of the world MOMENT_LIST_WORLD, whose delta has a version that they do not
 * know: so they stand aside there. Of a list without moments nothing is kept on the disk. */
#ifndef EIDOLON_REPLICATE_MOMENT_LIST_H
#define EIDOLON_REPLICATE_MOMENT_LIST_H

#include <assert.h>
#include <stdbool.h>
#include <stdint.h>

#include "include/status.h"
#include "replicate/limits.h"
#include "replicate/world/world_record.h"

#define MOMENT_LIST_WORLD UINT32_MAX

enum { MOMENT_LIST_VERSION = 2, MOMENT_NAME_BYTES = 32 };

/* Numbers are part of the format. All but named ones go by themselves. */
enum moment_kind {
    MOMENT_SCHEDULED = 1,
    MOMENT_NAMED = 2,
    MOMENT_BEFORE_UPGRADE = 3,
    MOMENT_BEFORE_REWIND = 4,
    MOMENT_BEFORE_CRASH = 5, /* never stored as such: replicate/world/crash_points.h */
};

struct moment {
    uint32_t number; /* from 1, ascending; they begin anew only where the list was empty */
    uint16_t kind;   /* enum moment_kind */
    uint16_t world;  /* WORLD_NUMBER */
    uint64_t epoch, digest;
    uint64_t time_ms;             /* when it was kept, by the world's wall clock: since 1970, UTC */
    char name[MOMENT_NAME_BYTES]; /* of a named one; the rest is zeros */
};

/* The last time that the world went back. */
struct moment_rewind {
    uint64_t epoch;                   /* that has the moment's pages; 0: it never did */
    uint64_t token;                   /* of who asked for it */
    uint64_t time_ms;                 /* of the moment */
    uint64_t clock_ns, wall_clock_ns; /* of the world when it went back: they go on */
    uint64_t off_ns;                  /* the same, as the ABI page has it */
    uint32_t number;                  /* of the moment */
    uint32_t present;                 /* of the moment that was kept before */
};

struct moment_list {
    uint32_t version; /* MOMENT_LIST_VERSION, where a delta has its own */
    uint32_t count;
    uint32_t last_number;  /* that was given */
    uint32_t asked_number; /* of the last moment that somebody asked for, */
    uint64_t asked_token;  /* and by which token */
    uint64_t short_ms;     /* when a moment last went for lack of room; 0: none did */
    struct moment_rewind rewind;
    uint8_t reserved[168];              /* zeros */
    struct moment moments[MOMENTS_MAX]; /* oldest first; zeros behind `count` */
};

static_assert(sizeof(struct moment) == 64, "moment layout");
static_assert(sizeof(struct moment_list) == 4096, "a list is a block");

/* The restore points that are in use. Not stored. 0 stands for none. */
struct moment_uses {
    uint32_t target; /* of a rewind */
    uint32_t read[MOMENTS_READERS_MAX];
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

/* A letter, then letters, digits, '.', '_' and '-': at most MOMENT_NAME_BYTES - 1 in all. */
bool moment_name_valid(const char *name);
/* "scheduled", "named", "upgrade", "rewind" or "crash". */
const char *moment_kind_word(enum moment_kind kind);

/* Borrowed until the list changes. NULL: there is none. */
const struct moment *moment_list_find(const struct moment_list *list, uint32_t number);
const struct moment *moment_list_find_name(const struct moment_list *list, const char *name);
uint32_t moment_list_named(const struct moment_list *list);

/* Here and below, `uses` may be NULL. */
enum moment_rank moment_rank(const struct moment *moment, const struct moment_uses *uses);
/* The one that moment_list_add would remove: the oldest of the lowest rank, which is never a named
 * one. NULL: the list is not full. */
const struct moment *moment_list_displaced(const struct moment_list *list,
                                           const struct moment_uses *uses);
/* Append `moment` under the next number, which is returned. The caller ensures that at most
 * MOMENTS_NAMED_MAX have a name. */
uint32_t moment_list_add(struct moment_list *list, const struct moment *moment,
                         const struct moment_uses *uses);
/* Nothing if there is none. */
void moment_list_remove(struct moment_list *list, uint32_t number);
/* Remove what the schedule no longer keeps at `now_ms`, where a moment is due each `every_ms`: after
 * six times as long only the last of each such "hour" stays, after 24 of these the last of each
 * "day", after 14 days none. A moment ages from the next one on, as the world may have rested in it
 * until then. A long gap, such as a step of the clock, counts as one interval. Those in use stay. */
void moment_list_thin(struct moment_list *list, uint64_t now_ms, uint64_t every_ms,
                      const struct moment_uses *uses);

/* Make a moment's `record`, and the `digest` of its image with it, those of the epoch in which the
 * world goes back to it. */
void moment_rewind_record(const struct moment_rewind *rewind, struct world_record *record,
                          uint64_t *digest);

#endif
