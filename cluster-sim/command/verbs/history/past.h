/* The moments of a cluster, as the command knows them, and how people name one.
 *
 * Nothing here asks a node or prints. Times are those of this machine's zone. */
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
    uint64_t bytes;   /* of a disk, that neither the present nor a later moment has */
    enum moment_kind kind;
    unsigned disks;               /* of so many nodes have it, as far as it is known */
    unsigned nodes;               /* which ones: bit N for node N */
    char name[MOMENT_NAME_BYTES]; /* empty but for MOMENT_NAMED */
};

struct past {
    bool is_measured;   /* false: a stopped cluster's, of which no bytes and disks are known */
    bool is_counting;   /* bytes are not known yet */
    bool is_new_format; /* older releases cannot use the disk */
    unsigned older;     /* a node whose release knows no moments; 0: none */
    uint64_t bytes, bytes_max; /* of a disk, that all take, and may */
    uint64_t short_ms;         /* when one last went for lack of room; 0: never */
    unsigned count;
    struct restore_point points[MOMENTS_MAX]; /* the oldest first */
};

/* From a node's answer to `moments` (include/management.h). Words and lines that a later release
 * adds are passed over. False: it is no such answer. */
MUST_CHECK bool past_parse(struct past *past, const char *answer);

/* From a disk's list, which is checked. */
void past_take_list(struct past *past, const struct moment_list *list);

/* A letter, then letters, digits, `.`, `_` and `-`; and no word that past_find knows otherwise. */
bool past_is_name(const char *text);

/* The moment that `text` means at the time `now`:
 *   17         its number                    release-2   its name
 *   last       the newest one                yesterday   as 1d
 *   10m, 2026-01-31 14:30, 14:30 (base/when.h): the newest one that is not younger than that
 * INVALID: it is none of these forms. NOT_FOUND: no moment has that number or name. EMPTY: none is
 * that old. */
MUST_CHECK enum status past_find(const struct past *past, const char *text, time_t now,
                                 const struct restore_point **found);

/* Why it was kept, for people: its name, `before a rewind`; empty: by itself. */
const char *restore_point_label(const struct restore_point *point);

/* `moment 17 (release-2) of 2026-01-31 12:00:00, 3 hours ago`. Returns `text`. */
enum { PAST_TEXT_BYTES = 200 };
const char *restore_point_text(const struct restore_point *point, char text[PAST_TEXT_BYTES]);

#endif
