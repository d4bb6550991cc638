/* Worlds that are born once, as files in ~/.cache/eidolon/worlds (or below XDG_CACHE_HOME).
 *
 * Promises:
 * - A file is whole or missing. One that is damaged counts as missing, and any may be removed at any time.
 * - A world gets its cluster's keys, so only a folder is used that is the user's own and nobody else's
 *   to write to.
 * - FIRST_BOOT_WORLDS_KEPT stay: those that were used last. */
#ifndef EIDOLON_COMMAND_READY_CACHE_H
#define EIDOLON_COMMAND_READY_CACHE_H

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

#include "include/disk_format.h"
#include "replicate/world/world_record.h"

/* As its file has it. Behind it stand the numbers of its pages, ascending, then their contents. */
struct ready_head {
    struct world_record record;
    uint64_t key;    /* of all that it was born of */
    uint64_t digest; /* of record and pages, as the nodes have it */
    uint64_t page_count;
    uint64_t reserved[5]; /* zeros; a record is aligned */
};

struct ready_world {
    struct ready_head *head; /* NULL: there is none. Changes are nobody else's */
    size_t bytes;
    uint64_t *numbers;
    uint8_t (*contents)[DISK_BLOCK_BYTES];
};

struct ready_cache {
    char path[PATH_MAX]; /* of the world's file */
    uint64_t key;
    int directory;
};

/* Makes the folder. False: there is none that can be used. */
MUST_CHECK bool ready_cache_open(struct ready_cache *cache, uint64_t key);
void ready_cache_close(struct ready_cache *cache);

/* False: it is missing. */
MUST_CHECK bool ready_cache_load(const struct ready_cache *cache, struct ready_world *world);

/* Be the only one who stores, until the cache is closed. False: interrupted, or waited too long. */
MUST_CHECK bool ready_cache_lock(const struct ready_cache *cache);
/* Under that lock. A cache without room stays as it is. */
void ready_cache_store(const struct ready_cache *cache, const struct ready_world *world);

/* Zeros but for the count. False: there is no memory. */
MUST_CHECK bool ready_world_new(struct ready_world *world, uint64_t page_count);
void ready_world_free(struct ready_world *world);

#endif
