#include "cluster-sim/command/history/past.h"

#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/timestamp.h"
#include "cluster-sim/command/base/when.h"
#include "replicate/limits.h"
#include "replicate/world/crash_points.h"

/* --- The list --- */

enum { VALUE_BYTES = 64 };

/* What stands behind the word `key` of a line, which has pairs of keys and values from `pairs` on. */
static bool find_value(const char *pairs, const char *key, char value[VALUE_BYTES])
{
    while (*pairs != 0 && *pairs != '\n') {
        size_t key_bytes = strcspn(pairs, " \n");
        const char *at = pairs + key_bytes + (pairs[key_bytes] == ' ');
        size_t bytes = strcspn(at, " \n");
        if (key_bytes == strlen(key) && memcmp(pairs, key, key_bytes) == 0) {
            (void)snprintf(value, VALUE_BYTES, "%.*s", (int)bytes, at);
            return bytes > 0 && bytes < VALUE_BYTES;
        }
        pairs = at + bytes + (at[bytes] == ' ');
    }
    return false;
}

static bool find_number(const char *pairs, const char *key, uint64_t *number)
{
    char value[VALUE_BYTES];
    return find_value(pairs, key, value) && parse_number(value, 0, INT64_MAX, number);
}

static bool parse_restore_point(const char *line, struct restore_point *point)
{
    char kind[VALUE_BYTES], nodes[VALUE_BYTES], name[VALUE_BYTES];
    if (!find_number(line, "moment", &point->number) || point->number == 0 ||
        point->number > UINT32_MAX || !find_number(line, "time_ms", &point->time_ms) ||
        !find_number(line, "takes", &point->bytes) || !find_value(line, "kind", kind) ||
        !find_value(line, "nodes", nodes) || !find_value(line, "name", name)) {
        return false;
    }
    point->kind = MOMENT_SCHEDULED; /* a kind of a later release goes by itself, too */
    for (enum moment_kind known = MOMENT_NAMED; known <= MOMENT_BEFORE_CRASH; known++) {
        point->kind = strcmp(kind, moment_kind_word(known)) == 0 ? known : point->kind;
    }
    point->disks = strcmp(nodes, "-") != 0;
    for (const char *at = nodes; *at != 0; at++) {
        point->disks += *at == ',';
        point->nodes |= *at >= '1' && *at <= '9' ? 1u << (*at - '0') : 0;
    }
    if (point->kind != MOMENT_NAMED) {
        return true;
    }
    text_copy(point->name, sizeof point->name, name);
    return moment_name_valid(name);
}

bool past_parse(struct past *past, const char *answer)
{
    static const char head[] = "moments ";
    uint64_t count, counting, every, keep, damaged_rows = 0;
    *past = (struct past){.is_measured = true};
    if (strncmp(answer, head, sizeof head - 1) != 0) {
        return false;
    }
    const char *pairs = answer + sizeof head - 1;
    if (!find_number(pairs, "count", &count) || !find_number(pairs, "takes", &past->bytes) ||
        !find_number(pairs, "room", &past->bytes_max) ||
        !find_number(pairs, "short_ms", &past->short_ms)) {
        return false;
    }
    past->is_counting = find_number(pairs, "counting", &counting) && counting != 0;
    past->retention = RETENTION_DEFAULT;
    if (find_number(pairs, "every_min", &every) && find_number(pairs, "keep_min", &keep)) {
        past->retention = (struct retention){(uint32_t)every, (uint32_t)keep};
    }
    for (const char *line = answer; (line = strstr(line, "\nmoment ")) != NULL;) {
        if (past->count == MOMENTS_MAX ||
            !parse_restore_point(++line, &past->points[past->count++])) {
            return false;
        }
    }
    (void)find_number(pairs, "damaged_rows", &damaged_rows);
    for (unsigned row = 0; row < past->count; row++) {
        past->points[row].is_damaged = (damaged_rows >> row & 1) != 0;
    }
    return past->count == count;
}

void past_take_list(struct past *past, const struct moment_list *list)
{
    *past = (struct past){
        .retention = retention_of(list), .short_ms = list->short_ms, .count = list->count};
    for (unsigned at = 0; at < past->count; at++) {
        const struct moment *from = &list->moments[at];
        past->points[at] = (struct restore_point){
            .number = from->number, .time_ms = from->time_ms, .kind = moment_kind_of(from)};
        memcpy(past->points[at].name, from->name, sizeof from->name);
    }
}

unsigned past_count_outlived(const struct past *past, struct retention retention, uint64_t now_ms)
{
    struct moment_list list;
    uint64_t newest_ms = now_ms;
    moment_list_clear(&list);
    for (; list.count < past->count; list.count++) {
        const struct restore_point *point = &past->points[list.count];
        newest_ms = point->time_ms;
        list.moments[list.count] = (struct moment){
            .number = (uint32_t)point->number, .kind = (uint16_t)point->kind, .time_ms = newest_ms};
    }
    now_ms = now_ms > newest_ms ? now_ms : newest_ms; /* the world's clock may be ahead */
    retention_set(&list, retention);
    retention_thin(&list, now_ms, MOMENTS_EVERY_MS,
                   &(struct restore_point_uses){.idle_ms = now_ms - newest_ms});
    return past->count - list.count;
}

/* --- Names --- */

bool past_is_name(const char *text)
{
    return moment_name_valid(text) && strcmp(text, "last") != 0 && strcmp(text, "yesterday") != 0;
}

static enum status find_one(const struct past *past, uint64_t number, const char *name,
                            const struct restore_point **found)
{
    for (unsigned at = 0; at < past->count; at++) {
        const struct restore_point *point = &past->points[at];
        if (name == NULL ? point->number == number : strcmp(point->name, name) == 0) {
            *found = point;
            return STATUS_OK;
        }
    }
    return STATUS_NOT_FOUND;
}

static enum status find_newest(const struct past *past, int64_t until_s,
                               const struct restore_point **found)
{
    for (unsigned at = past->count; at > 0; at--) {
        if ((int64_t)(past->points[at - 1].time_ms / 1000) <= until_s) {
            *found = &past->points[at - 1];
            return STATUS_OK;
        }
    }
    return STATUS_EMPTY;
}

enum status past_find(const struct past *past, const char *text, time_t now,
                      const struct restore_point **found)
{
    uint64_t number;
    struct when when;
    if (parse_number(text, 0, UINT64_MAX, &number)) {
        return find_one(past, number, NULL, found);
    }
    if (past_is_name(text)) {
        return find_one(past, 0, text, found);
    }
    if (strcmp(text, "last") == 0) {
        return find_newest(past, INT64_MAX, found);
    }
    return when_parse(strcmp(text, "yesterday") == 0 ? "1d" : text, now, &when)
               ? find_newest(past, when.last, found)
               : STATUS_INVALID;
}

const char *restore_point_label(const struct restore_point *point)
{
    switch (point->kind) {
    case MOMENT_BEFORE_REWIND:
        return "before a rewind";
    case MOMENT_BEFORE_CRASH:
        return "before Python ended";
    case MOMENT_BEFORE_UPGRADE:
        return "before an upgrade, reset or cold reboot";
    default:
        return point->name;
    }
}

const char *restore_point_text(const struct restore_point *point, char text[PAST_TEXT_BYTES])
{
    char when[TIMESTAMP_BYTES];
    const char *label = restore_point_label(point);
    (void)snprintf(text, PAST_TEXT_BYTES, "restore point %llu%s%s%s of %s",
                   (unsigned long long)point->number, *label != 0 ? " (" : "", label,
                   *label != 0 ? ")" : "", timestamp_text(point->time_ms / 1000, when));
    return text;
}
