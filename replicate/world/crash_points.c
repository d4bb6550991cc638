#include "replicate/world/crash_points.h"

#include <stddef.h>

enum { SECOND_MS = 1000, MARK_MS = 999 };

static bool is_crash_point(const struct moment *moment)
{
    return moment->kind == MOMENT_BEFORE_REWIND && moment->time_ms % SECOND_MS == MARK_MS;
}

enum moment_kind moment_kind_of(const struct moment *moment)
{
    return is_crash_point(moment) ? MOMENT_BEFORE_CRASH : (enum moment_kind)moment->kind;
}

static const struct moment *newest(const struct moment_list *list, bool of_crash)
{
    for (uint32_t row = list->count; row > 0; row--) {
        if (is_crash_point(&list->moments[row - 1]) == of_crash) {
            return &list->moments[row - 1];
        }
    }
    return NULL;
}

const struct moment *crash_points_newest(const struct moment_list *list)
{
    return newest(list, true);
}

const struct moment *crash_points_replaced(const struct moment_list *list)
{
    uint32_t count = 0;
    for (uint32_t row = 0; row < list->count; row++) {
        count += is_crash_point(&list->moments[row]);
    }
    return count >= CRASH_POINTS_MAX ? newest(list, true) : NULL;
}

const struct moment *crash_points_newest_other(const struct moment_list *list)
{
    return newest(list, false);
}

void crash_points_admit(struct moment_list *list, struct moment *moment)
{
    if (moment->kind != MOMENT_BEFORE_CRASH) {
        moment->time_ms -= is_crash_point(moment);
        return;
    }
    const struct moment *replaced = crash_points_replaced(list);
    if (replaced != NULL) {
        moment_list_remove(list, replaced->number);
    }
    moment->kind = MOMENT_BEFORE_REWIND;
    moment->time_ms += MARK_MS - moment->time_ms % SECOND_MS;
}
