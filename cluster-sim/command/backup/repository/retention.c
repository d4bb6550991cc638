#include "cluster-sim/command/backup/repository/retention.h"

#include <string.h>
#include <time.h>

enum { PERIOD_BYTES = 32 };

static void period_of(const struct catalog_entry *entry, unsigned rule, char period[PERIOD_BYTES])
{
    const time_t seconds = (time_t)entry->root.made_s;
    struct tm local;
    if (rule == KEEP_LAST || localtime_r(&seconds, &local) == NULL) {
        memcpy(period, entry->id, sizeof entry->id);
    } else {
        (void)strftime(period, PERIOD_BYTES,
                       rule == KEEP_DAILY    ? "%F"
                       : rule == KEEP_WEEKLY ? "%G-%V"
                                             : "%Y-%m",
                       &local);
    }
}

/* For the cluster of the first entry. Backups with any of `ignored_flags` do not count. */
static void apply_to_cluster(struct catalog_entry *entries, size_t count,
                             const unsigned keep[RETENTION_RULES], uint32_t ignored_flags)
{
    char periods[RETENTION_RULES][PERIOD_BYTES] = {""}, period[PERIOD_BYTES] = "";
    unsigned kept[RETENTION_RULES] = {0};
    uint64_t last_sequence = 0, next_s = UINT64_MAX;
    for (size_t at = count; at-- > 0;) {
        struct catalog_entry *entry = &entries[at];
        if (entry->is_unreadable || entry->is_unfinished || !catalog_same_cluster(entry, entries)) {
            continue;
        }
        last_sequence = entry->root.sequence > last_sequence ? entry->root.sequence : last_sequence;
        if ((entry->root.flags & ignored_flags) != 0) {
            continue;
        }
        const bool is_misdated = entry->root.made_s > next_s;
        next_s = entry->root.made_s;
        for (unsigned rule = 0; rule < RETENTION_RULES; rule++) {
            period_of(entry, rule, period);
            if (kept[rule] < keep[rule] && strcmp(period, periods[rule]) != 0) {
                memcpy(periods[rule], period, sizeof period);
                kept[rule] += rule == KEEP_LAST || !is_misdated;
                entry->is_unwanted = false;
            }
        }
    }
    for (size_t at = 0; at < count; at++) {
        if (catalog_same_cluster(&entries[at], entries) &&
            entries[at].root.sequence >= last_sequence) {
            entries[at].is_unwanted = false;
        }
    }
}

void retention_apply(struct catalog_entry *entries, size_t count,
                     const unsigned keep[RETENTION_RULES])
{
    tzset();
    for (size_t at = 0; at < count; at++) {
        entries[at].is_unwanted = !entries[at].is_unreadable;
    }
    for (size_t at = 0; at < count; at++) {
        size_t first = 0;
        while (!catalog_same_cluster(&entries[first], &entries[at])) {
            first++;
        }
        if (first == at) {
            apply_to_cluster(entries + at, count - at, keep, 0);
            apply_to_cluster(entries + at, count - at, keep, ROOT_INCOMPLETE);
        }
    }
}
