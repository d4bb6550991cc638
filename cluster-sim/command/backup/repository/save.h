/* Adds a backup to a repository.
 *
 * The world is compared with a *parent*: the cluster's last backup, finished or not. Equal
 * summaries end the descent on the node's disk. The parent's tree is always read in full (0.5 % of
 * the world), so that whatever is in a missing or damaged pack is stored again.
 *
 * A program can construct two pages with equal sums. So for a parent from another cluster, and on
 * request, each page is read and compared with the stored one byte for byte. */
#ifndef EIDOLON_COMMAND_REPOSITORY_SAVE_H
#define EIDOLON_COMMAND_REPOSITORY_SAVE_H

#include "cluster-sim/command/backup/repository/catalog.h"
#include "replicate/store/store_transfer.h"

struct save_source {
    void *context;
    uint32_t pages; /* for progress */
    /* A child that is present may turn out to be empty. */
    enum status (*outline)(void *context, uint32_t level, uint32_t index,
                           struct store_outline *out);
    /* A lost page is zeros. The `ahead` pages after it are read next. */
    enum status (*read)(void *context, uint32_t page, uint32_t ahead, uint8_t *content);
    /* Has any page been lost so far? Then summaries may not describe what is read. */
    bool (*has_loss)(void *context);
    /* Called for each node, even if nothing is read. */
    void (*keep)(void *context);
};

struct save {
    struct repository *repository;
    struct pack_writer *writer;
    uint32_t pack_blobs;                /* at which a pack is full; tests lower it */
    struct catalog_entry entry;         /* `root.top`: the last tree that is durable */
    const struct catalog_entry *parent; /* NULL: none */
    bool reads_all;
    bool met_damage;       /* in the parent */
    uint64_t stored_pages; /* by this run */
};

/* Choose the parent, and record the run as unfinished. `about` has the cluster's ID, name and
 * instance, the time, and ROOT_READS_ALL if that is asked for. Call save_free, also after a
 * failure. */
MUST_CHECK enum outcome save_begin(struct save *save, struct repository *repository,
                                   const struct repository_root *about);
/* Store the pages, and set `top`, `hashes` and `pages` of the root. Returns the source's status; it
 * may be called again with any source. Sets *failed after reporting a failed write. */
MUST_CHECK enum status save_pages(struct save *save, const struct save_source *source,
                                  bool *failed);
/* Write the root, whose time and flags the caller has set. */
MUST_CHECK enum outcome save_finish(struct save *save, const struct catalog_head *head);
void save_free(struct save *save);

#endif
