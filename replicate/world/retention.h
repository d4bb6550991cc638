/* How often scheduled restore points are taken, and how long they stay. Part of the formats of the
 * list of restore points and of backups, where zeros mean the default. */
#ifndef EIDOLON_REPLICATE_WORLD_RETENTION_H
#define EIDOLON_REPLICATE_WORLD_RETENTION_H

#include <stdbool.h>
#include <stdint.h>

struct retention {
    uint32_t every_minutes, keep_minutes;
};

/* In minutes. */
enum {
    RETENTION_HOUR = 60,
    RETENTION_DAY = 24 * RETENTION_HOUR,
    RETENTION_EVERY_MAX = RETENTION_DAY,
    RETENTION_KEEP_MIN = RETENTION_HOUR, /* so that `6m`, meant as months, deletes nothing */
    RETENTION_KEEP_MAX = 365 * RETENTION_DAY,
};

#define RETENTION_DEFAULT ((struct retention){10, 14 * RETENTION_DAY})

static inline bool retention_equals(struct retention one, struct retention other)
{
    return one.every_minutes == other.every_minutes && one.keep_minutes == other.keep_minutes;
}

static inline bool retention_is_valid(struct retention retention)
{
    return retention.every_minutes >= 1 && retention.every_minutes <= RETENTION_EVERY_MAX &&
           retention.keep_minutes >= RETENTION_KEEP_MIN &&
           retention.keep_minutes <= RETENTION_KEEP_MAX &&
           retention.keep_minutes >= retention.every_minutes;
}

/* `given`, with the fields of `fallback` in place of zeros. */
static inline struct retention retention_or(struct retention given, struct retention fallback)
{
    given.every_minutes = given.every_minutes != 0 ? given.every_minutes : fallback.every_minutes;
    given.keep_minutes = given.keep_minutes != 0 ? given.keep_minutes : fallback.keep_minutes;
    return given;
}

#endif
