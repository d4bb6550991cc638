/* Crash points: restore points that a world asks for before it releases the memory of its objects.
 *
 * Bound: there are at most CRASH_POINTS_MAX. A further one replaces the newest. So a world that
 * crashes again and again keeps the first ones, which hold the objects, and it costs the other
 * restore points no more than these rows.
 *
 * Format: a crash point is stored as MOMENT_BEFORE_REWIND, with which it ranks, and with 999 as the
 * milliseconds of its time. No other new restore point gets that combination. Use moment_kind_of
 * wherever a kind is shown. */
#ifndef EIDOLON_REPLICATE_CRASH_POINTS_H
#define EIDOLON_REPLICATE_CRASH_POINTS_H

#include "replicate/world/restore_point_list.h"

/* With those of the schedule they fit into the list. */
enum { CRASH_POINTS_MAX = 6 };

/* As `moment->kind`, but MOMENT_BEFORE_CRASH for a crash point. */
enum moment_kind moment_kind_of(const struct moment *moment);

/* Each result is borrowed until the list changes; NULL: there is none. */
const struct moment *crash_points_newest(const struct moment_list *list);
/* The one that a further crash point would replace. */
const struct moment *crash_points_replaced(const struct moment_list *list);
/* The newest restore point of any other kind. */
const struct moment *crash_points_newest_other(const struct moment_list *list);

/* `moment`, of any kind, is about to be added to `list`. Gives it its stored form, and removes the
 * crash point that it replaces. */
void crash_points_admit(struct moment_list *list, struct moment *moment);

#endif
