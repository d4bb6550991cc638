/* The backups of a repository: its root files, below backups/. */
#ifndef EIDOLON_COMMAND_REPOSITORY_CATALOG_H
#define EIDOLON_COMMAND_REPOSITORY_CATALOG_H

#include "cluster-sim/command/backup/repository/repository.h"

enum { CATALOG_ID_BYTES = 17 };

struct catalog_entry {
    uint64_t run;
    char id[CATALOG_ID_BYTES];
    bool is_unfinished;
    bool is_unreadable; /* then `root` is zeros */
    bool is_damaged;    /* set by check.h */
    bool is_unwanted;   /* for prune.h */
    uint64_t epoch;     /* of its world; 0: unknown */
    /* Set by segments.h: its segments without a gap, the last one's time, and whether the next one
     * is missing or damaged. */
    uint32_t segment_count, segment_end; /* the second also counts those after a missing one */
    uint64_t until_ms;
    bool lacks_segment;
    struct repository_root root;
};

/* The settings, keys and registers of a backup. Secret; only its epoch is read here. */
struct catalog_head {
    size_t bytes;
    uint8_t data[REPOSITORY_HEAD_BYTES_MAX];
};

/* For repository_open. Later writes and deletions do not change the list. */
MUST_CHECK enum outcome catalog_load(struct repository *repository);

/* Does the root of this finished backup exist now? */
bool catalog_has(const struct repository *repository, uint64_t run);

/* An unfinished entry with a new ID and the next sequence number. */
struct catalog_entry catalog_new_entry(const struct repository *repository);
/* `head` is NULL for an unfinished entry. */
MUST_CHECK enum outcome catalog_write(struct repository *repository,
                                      const struct catalog_entry *entry,
                                      const struct catalog_head *head);
/* For an unfinished entry, the root that its run may have written since stays. */
MUST_CHECK enum outcome catalog_delete(struct repository *repository,
                                       const struct catalog_entry *entry);

/* The only entry whose ID begins with `id`. NULL: the newest finished backup, if there is no doubt
 * which that is. Those after the second `until_s` do not count. NOT_FOUND, USAGE, FAILED. */
MUST_CHECK enum outcome catalog_find_until(const struct repository *repository, const char *id,
                                           uint64_t until_s, struct catalog_entry **out);
#define catalog_find(repository, id, out) catalog_find_until(repository, id, UINT64_MAX, out)
/* FAILED: it is unfinished or unreadable. */
MUST_CHECK enum outcome catalog_read_head(struct repository *repository,
                                          const struct catalog_entry *entry,
                                          struct catalog_head *head);

/* The top of its tree; for an unfinished one, as far as it got. Run 0: there is none. */
struct blob_address catalog_top(struct repository *repository, const struct catalog_entry *entry);
/* A copy of a local cluster is another one. */
bool catalog_same_cluster(const struct catalog_entry *one, const struct catalog_entry *other);

#endif
