/* The cache of template worlds (ready.h), in ~/.cache/eidolon/worlds or below XDG_CACHE_HOME.
 *
 * - Files appear atomically. A damaged one counts as missing, and any may be removed at any time.
 * - A world gets its cluster's keys, so the user must own the directory and be its only writer.
 * - The FIRST_BOOT_WORLDS_KEPT most recently used files are kept. */
#ifndef EIDOLON_COMMAND_READY_CACHE_H
#define EIDOLON_COMMAND_READY_CACHE_H

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

#include "include/disk/format.h"
#include "replicate/world/image/world_record.h"

/* The file's header. The page numbers follow, ascending, then the pages' contents. */
struct ready_head {
    struct world_record record;
    uint64_t key;    /* hash of all inputs of its first boot */
    uint64_t digest; /* of record and pages, as the nodes have it */
    uint64_t page_count;
    uint64_t reserved[5]; /* zeros; a record is aligned */
};

struct ready_world {
    struct ready_head *head; /* NULL: none. Changes are private to this process */
    size_t bytes;
    uint64_t *numbers;
    uint8_t (*contents)[DISK_BLOCK_BYTES];
};

struct ready_cache {
    char path[PATH_MAX]; /* of the world's file */
    uint64_t key;
    int directory;
};

/* Creates the directory if needed. False: no usable one. */
MUST_CHECK bool ready_cache_open(struct ready_cache *cache, uint64_t key);
void ready_cache_close(struct ready_cache *cache);

/* False: it is missing. */
MUST_CHECK bool ready_cache_load(const struct ready_cache *cache, struct ready_world *world);

/* Take the writer's lock, until the cache is closed. False: interrupted or timed out. */
MUST_CHECK bool ready_cache_lock(const struct ready_cache *cache);
/* Requires that lock. On a full disk the cache stays unchanged. */
void ready_cache_store(const struct ready_cache *cache, const struct ready_world *world);

/* Allocate a zeroed world of `page_count` pages. False: no memory. */
MUST_CHECK bool ready_world_new(struct ready_world *world, uint64_t page_count);
void ready_world_free(struct ready_world *world);

#endif
