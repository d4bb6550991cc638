#include "replicate/world/restore_point_list.h"

#include <string.h>

#include "consensus/limits.h"
#include "include/check.h"
#include "replicate/world/crash_points.h"

/* How many restore points each tier of the schedule has. */
enum { INTERVALS = 6, HOURS = 24, DAYS = 14, LONG_SPANS = 6 };

static_assert(MOMENTS_MAX >= (INTERVALS + 1) + (HOURS + 1) + (DAYS + 1) + (LONG_SPANS + 1),
              "the schedule fits");
static_assert(MOMENTS_NAMED_MAX + 2 <= MOMENTS_MAX, "one without a name can always make room");

void moment_list_clear(struct moment_list *list)
{
    memset(list, 0, sizeof *list);
    list->version = DEFAULT_LIST_VERSION;
}

static bool is_zero(const void *bytes, size_t count)
{
    const uint8_t *at = bytes;
    return count == 0 || (at[0] == 0 && memcmp(at, at + 1, count - 1) == 0);
}

static bool is_letter(char character)
{
    return (character >= 'a' && character <= 'z') || (character >= 'A' && character <= 'Z');
}

bool moment_name_valid(const char *name)
{
    size_t length = 0;
    while (length < MOMENT_NAME_BYTES && name[length] != '\0') {
        char character = name[length++];
        if (!is_letter(character) && strchr("0123456789._-", character) == NULL) {
            return false;
        }
    }
    return length < MOMENT_NAME_BYTES && is_letter(name[0]);
}

static bool moment_valid(const struct moment *moment)
{
    if (moment->kind < MOMENT_SCHEDULED || moment->kind > MOMENT_BEFORE_REWIND ||
        moment->world != WORLD_NUMBER || moment->epoch == 0 || moment->epoch > GROUP_NUMBER_MAX) {
        return false;
    }
    if (moment->kind == MOMENT_NAMED && !moment_name_valid(moment->name)) {
        return false;
    }
    size_t length = moment->kind == MOMENT_NAMED ? strlen(moment->name) : 0;
    return is_zero(moment->name + length, sizeof moment->name - length);
}

enum status moment_list_check(const struct moment_list *list)
{
    if (list->version != DEFAULT_LIST_VERSION && !retention_is_set(list)) {
        return STATUS_UNKNOWN_VERSION;
    }
    if (retention_is_set(list) ? !retention_is_valid(list->retention)
                               : !is_zero(&list->retention, sizeof list->retention)) {
        return STATUS_INVALID;
    }
    if (list->count > MOMENTS_MAX || list->last_number == UINT32_MAX ||
        list->rewind.epoch > GROUP_NUMBER_MAX || !is_zero(list->reserved, sizeof list->reserved) ||
        !is_zero(list->moments + list->count,
                 (MOMENTS_MAX - list->count) * sizeof list->moments[0])) {
        return STATUS_INVALID;
    }
    uint32_t before = 0;
    for (uint32_t row = 0; row < list->count; row++) {
        const struct moment *moment = &list->moments[row];
        if (moment->number <= before || !moment_valid(moment)) {
            return STATUS_INVALID;
        }
        before = moment->number;
    }
    bool fits = before <= list->last_number && moment_list_named(list) <= MOMENTS_NAMED_MAX;
    return fits ? STATUS_OK : STATUS_INVALID;
}

bool retention_is_set(const struct moment_list *list)
{
    return list->version == RETENTION_LIST_VERSION;
}

bool moment_list_is_blank(const struct moment_list *list)
{
    return list->count == 0 && !retention_is_set(list);
}

struct retention retention_of(const struct moment_list *list)
{
    return retention_or(list->retention, RETENTION_DEFAULT);
}

void retention_set(struct moment_list *list, struct retention retention)
{
    const bool is_default = retention_equals(retention, RETENTION_DEFAULT);
    CHECK(retention_is_valid(retention));
    list->version = is_default ? DEFAULT_LIST_VERSION : RETENTION_LIST_VERSION;
    list->retention = is_default ? (struct retention){0} : retention;
}

static uint64_t scaled_ms(uint32_t minutes, uint64_t scale_ms)
{
    return minutes * scale_ms / RETENTION_DEFAULT.every_minutes;
}

uint64_t retention_every_ms(const struct moment_list *list, uint64_t scale_ms)
{
    return scaled_ms(retention_of(list).every_minutes, scale_ms);
}

const char *moment_kind_word(enum moment_kind kind)
{
    static const char *const words[] = {"scheduled", "named", "upgrade", "rewind", "crash"};
    return words[kind - MOMENT_SCHEDULED];
}

const struct moment *restore_point_in(const struct moment_list *list, uint32_t number)
{
    for (uint32_t row = 0; row < list->count; row++) {
        if (list->moments[row].number == number) {
            return &list->moments[row];
        }
    }
    return NULL;
}

const struct moment *moment_list_find_name(const struct moment_list *list, const char *name)
{
    for (uint32_t row = 0; row < list->count; row++) {
        const struct moment *moment = &list->moments[row];
        if (moment->kind == MOMENT_NAMED && strcmp(moment->name, name) == 0) {
            return moment;
        }
    }
    return NULL;
}

uint32_t restore_point_of_cold_reboot(const struct moment_list *list)
{
    for (uint32_t row = list->count; row-- > 0;) {
        const struct moment *point = &list->moments[row];
        if (strncmp(point->name, COLD_MARKER_PREFIX, strlen(COLD_MARKER_PREFIX)) == 0) {
            const bool is_undone =
                list->rewind.epoch > point->epoch && list->rewind.number <= point->number;
            return is_undone ? 0 : point->number;
        }
    }
    return 0;
}

uint32_t moment_list_named(const struct moment_list *list)
{
    uint32_t named = 0;
    for (uint32_t row = 0; row < list->count; row++) {
        named += list->moments[row].kind == MOMENT_NAMED;
    }
    return named;
}

static void remove_row(struct moment_list *list, uint32_t row)
{
    list->count--;
    memmove(&list->moments[row], &list->moments[row + 1],
            (list->count - row) * sizeof list->moments[0]);
    memset(&list->moments[list->count], 0, sizeof list->moments[0]);
}

void moment_list_remove(struct moment_list *list, uint32_t number)
{
    const struct moment *moment = restore_point_in(list, number);
    if (moment != NULL) {
        remove_row(list, (uint32_t)(moment - list->moments));
    }
}

static bool is_in_use(const struct moment *moment, const struct restore_point_uses *uses)
{
    for (uint32_t i = 0; uses != NULL && i < MOMENTS_READERS_MAX; i++) {
        if (uses->read[i] == moment->number) {
            return true;
        }
    }
    return uses != NULL && uses->target == moment->number;
}

enum moment_rank moment_rank(const struct moment *moment, const struct restore_point_uses *uses)
{
    if (uses != NULL && uses->target == moment->number) {
        return MOMENT_RANK_TARGET;
    }
    if (moment->kind == MOMENT_SCHEDULED) {
        return is_in_use(moment, uses) ? MOMENT_RANK_READ : MOMENT_RANK_SCHEDULED;
    }
    return moment->kind == MOMENT_NAMED ? MOMENT_RANK_NAMED : MOMENT_RANK_UNDO;
}

const struct moment *moment_list_displaced(const struct moment_list *list,
                                           const struct restore_point_uses *uses)
{
    if (list->count < MOMENTS_MAX) {
        return NULL;
    }
    const struct moment *least = &list->moments[0];
    for (uint32_t row = 1; row < list->count; row++) {
        if (moment_rank(&list->moments[row], uses) < moment_rank(least, uses)) {
            least = &list->moments[row];
        }
    }
    CHECK(moment_rank(least, uses) < MOMENT_RANK_NAMED);
    return least;
}

uint32_t moment_list_add(struct moment_list *list, const struct moment *moment,
                         const struct restore_point_uses *uses)
{
    const struct moment *displaced = moment_list_displaced(list, uses);
    if (displaced != NULL) {
        moment_list_remove(list, displaced->number);
    }
    struct moment *added = &list->moments[list->count++];
    *added = *moment;
    added->number = ++list->last_number;
    return added->number;
}

static uint64_t later(uint64_t one, uint64_t other)
{
    return one > other ? one : other;
}

/* The age of the restore point in `row`, for a rule that keeps one in each `span_ms`. A longer gap
 * than that rule leaves may be a step of the clock, so it counts as one span. */
static uint64_t age_of(const struct moment_list *list, uint32_t row, uint64_t now_ms,
                       uint64_t span_ms)
{
    uint64_t age_ms = 0;
    for (; row < list->count; row++) {
        const uint64_t from_ms = list->moments[row].time_ms;
        const uint64_t to_ms = row + 1 < list->count ? list->moments[row + 1].time_ms : now_ms;
        const uint64_t gap_ms = to_ms > from_ms ? to_ms - from_ms : 0;
        age_ms += gap_ms > 2 * span_ms ? span_ms : gap_ms;
    }
    return age_ms;
}

/* Does the schedule do without the one in `row`, which is not the last? */
static bool is_outlived(const struct moment_list *list, uint32_t row, uint64_t now_ms,
                        uint64_t scale_ms, uint64_t idle_ms)
{
    const struct moment *moment = &list->moments[row], *next = moment + 1;
    const uint64_t every_ms = retention_every_ms(list, scale_ms);
    const uint64_t keep_ms = scaled_ms(retention_of(list).keep_minutes, scale_ms);
    const uint64_t hour_ms = later(scaled_ms(RETENTION_HOUR, scale_ms), every_ms);
    const uint64_t day_ms = scaled_ms(RETENTION_DAY, scale_ms), daily_ms = DAYS * day_ms;
    const uint64_t long_ms = later(day_ms, (later(keep_ms, daily_ms) - daily_ms) / LONG_SPANS);
    const bool is_old = age_of(list, row + 1, now_ms, day_ms) >= daily_ms;
    if (moment->kind != MOMENT_SCHEDULED) {
        return moment->kind != MOMENT_NAMED && is_old;
    }
    if (later(age_of(list, row + 1, now_ms, long_ms), idle_ms) >= keep_ms) {
        return true;
    }
    if (is_old) { /* an undo point is about to expire, and cannot stand in */
        return moment->time_ms / long_ms == next->time_ms / long_ms &&
               moment_rank(next, NULL) != MOMENT_RANK_UNDO;
    }
    const uint64_t span_ms = age_of(list, row + 1, now_ms, hour_ms) >= day_ms ? day_ms : hour_ms;
    return age_of(list, row + 1, now_ms, every_ms) >= INTERVALS * every_ms &&
           moment->time_ms / span_ms == next->time_ms / span_ms &&
           moment_kind_of(next) != MOMENT_BEFORE_CRASH;
}

void retention_thin(struct moment_list *list, uint64_t now_ms, uint64_t scale_ms,
                    const struct restore_point_uses *uses)
{
    for (uint32_t row = 0; row + 1 < list->count;) {
        if (!is_in_use(&list->moments[row], uses) &&
            is_outlived(list, row, now_ms, scale_ms, uses != NULL ? uses->idle_ms : 0)) {
            remove_row(list, row);
        } else {
            row++;
        }
    }
}

void moment_rewind_record(const struct moment_rewind *rewind, struct world_record *record,
                          uint64_t *digest)
{
    *digest -= world_record_hash(record);
    record->checks_epoch = record->checks_epoch == record->epoch ? rewind->epoch : 0;
    record->epoch = rewind->epoch;
    record->clock_ns = later(record->clock_ns, rewind->clock_ns);
    record->wall_clock_ns = later(record->wall_clock_ns, rewind->wall_clock_ns);
    *digest += world_record_hash(record);
}
