/* A cluster's list of restore points (`moment` in some identifiers), and how users select one.
 *
 * Nothing here asks a node or prints. Times are in the local time zone. */
#ifndef EIDOLON_COMMAND_PAST_H
#define EIDOLON_COMMAND_PAST_H

#include <stdbool.h>
#include <stdint.h>
#include <time.h>

#include "include/status.h"
#include "replicate/world/restore_point_list.h"

struct restore_point {
    uint64_t number;
    uint64_t time_ms; /* since 1970 */
    uint64_t bytes;   /* on a disk, not shared with any later state */
    enum moment_kind kind;
    unsigned disks;               /* how many nodes are known to have it */
    unsigned nodes;               /* which ones: bit N for node N */
    bool is_damaged;              /* a disk keeps it, but cannot read it */
    char name[MOMENT_NAME_BYTES]; /* empty but for MOMENT_NAMED */
};

struct past {
    bool is_measured;          /* false: stopped cluster; `bytes` and `disks` are unknown */
    bool is_counting;          /* bytes are not known yet */
    uint64_t bytes, bytes_max; /* disk space that all use, and its limit */
    uint64_t short_ms;         /* when one was last dropped for lack of space; 0: never */
    struct retention retention;
    unsigned count;
    struct restore_point points[MOMENTS_MAX]; /* the oldest first */
};

/* Parse a node's answer to `moments` (include/agent/management.h), ignoring words and lines that a
 * later release adds. False: malformed. */
MUST_CHECK bool past_parse(struct past *past, const char *answer);

/* Fill `past` from a list that was read from a node's disk and has passed moment_list_check. */
void past_take_list(struct past *past, const struct moment_list *list);

/* How many restore points a change to `retention`, which must be valid, deletes at most at
 * `now_ms`. The nodes also spare those that are in use. */
unsigned past_count_outlived(const struct past *past, struct retention retention, uint64_t now_ms);

/* Is `text` a valid name for a restore point? It must match `[A-Za-z][A-Za-z0-9._-]*`, and be
 * neither `last` nor `yesterday`. */
bool past_is_name(const char *text);

/* Find the restore point that `text` selects at the time `now`:
 *   17      by number          release-2   by name
 *   last    the newest one     yesterday   as 1d
 *   10m, 2026-01-31 14:30, 14:30 (base/when.h): the newest one at or before that time
 * INVALID: none of these forms. NOT_FOUND: no such number or name. EMPTY: none is that old. */
MUST_CHECK enum status past_find(const struct past *past, const char *text, time_t now,
                                 const struct restore_point **found);

/* Its name, or a reason such as `before a rewind`; empty for a scheduled one. */
const char *restore_point_label(const struct restore_point *point);

/* `restore point 17 (release-2) of 2026-01-31 12:00:00, 3 hours ago`. Returns `text`. */
enum { PAST_TEXT_BYTES = 200 };
const char *restore_point_text(const struct restore_point *point, char text[PAST_TEXT_BYTES]);

#endif
