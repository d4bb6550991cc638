/* A consistent snapshot of the world, read from the nodes' disks, as for a backup.
 *
 * In a running cluster it is a checkpoint that a node pins. In a stopped one, or one that has lost
 * most disks, it is the checkpoint of the most up-to-date disk, with its log replayed as a follower
 * would. A damaged block is read from any other disk (disks/page_rescue.h). */
#ifndef EIDOLON_COMMAND_WORLD_SOURCE_H
#define EIDOLON_COMMAND_WORLD_SOURCE_H

#include <signal.h>
#include <stdbool.h>
#include <stdint.h>

#include "cluster-sim/command/disks/backup_content.h"
#include "cluster-sim/command/disks/key_ring.h"
#include "cluster-sim/command/disks/page_view.h"
#include "cluster-sim/command/disks/store_file.h"
#include "cluster-sim/command/nodes/hosts/disk.h"
#include "cluster-sim/command/state/cluster.h"
#include "include/disk/boot_config.h"
#include "include/disk/boot_ssh.h"
#include "replicate/world/image/world_record.h"
#include "replicate/world/restore_point_list.h"

struct world_source {
    struct boot_config boot; /* of the node that it comes from; secret */
    struct boot_ssh ssh;     /* with a follow key: the world's, from that node's agent */
    struct key_ring ring;
    struct world_record record;
    uint64_t digest;
    struct retention retention; /* zeros: the default */
    struct moment_list points;  /* the restore points that this disk lists */
    uint64_t term;              /* stopped cluster: the Raft term of the last entry on disk */
    uint64_t restore_point_ms;  /* when the restore point was taken, since 1970; else 0 */
    uint64_t keep_ms;           /* when to refresh the pin on the checkpoint */
    struct store_file *file;
    struct page_view pages;
    struct page_rescue *rescue;
    struct donor_disks *donors;
    /* If its user sets this, pages that no disk has are zeros. At the end of a pass that has found
     * more of them, `lost_count`, `record`, `digest` and the count of pages change. */
    bool may_lose;
    uint32_t lost_count;
    bool may_be_behind; /* too few logs are intact to know that it has all that was committed */
    const volatile sig_atomic_t *interrupted; /* ends world_source_copy; may be NULL */
    uint32_t next_page;                       /* of world_source_next */
    int disk;                                 /* descriptor; -1: the node is on another host, */
    struct host_disk *host_disk;              /* ... and this is its disk */
    struct store_source raw;                  /* reads either */
};

/* Open only the disk and its keys, which need have no world. Close it, also after a failure. */
MUST_CHECK enum status world_source_open_disk(struct world_source *source,
                                              const struct cluster *cluster, unsigned node,
                                              char reason[REASON_BYTES_MAX]);

/* Open the checkpoint that `node` pins. CORRUPT, EMPTY (no world), IO_ERROR, NO_MEMORY: `reason`
 * has the details. */
MUST_CHECK enum status world_source_open(struct world_source *out, const struct cluster *cluster,
                                         unsigned node, char reason[REASON_BYTES_MAX]);

/* Open restore point `number`, which needs no pin; `node` may be down. NOT_FOUND: not on its
 * disk. */
MUST_CHECK enum status world_source_of_restore_point(struct world_source *out,
                                                     const struct cluster *cluster, unsigned node,
                                                     uint32_t number,
                                                     char reason[REASON_BYTES_MAX]);

/* List the restore points (`moment_list`) in a stopped cluster's newest checkpoint. If no disk is
 * readable, returns the last one's error. */
MUST_CHECK enum status world_source_restore_points(const struct cluster *cluster,
                                                   struct moment_list *list,
                                                   char reason[REASON_BYTES_MAX]);

/* Open the world with all committed epochs. The cluster must stay stopped. REFUSED: too few disks
 * are intact to guarantee that. */
MUST_CHECK enum status world_source_of_stopped(struct world_source *out,
                                               const struct cluster *cluster,
                                               char reason[REASON_BYTES_MAX]);

/* The state of the disks of a cluster that may have lost most of them. */
struct world_survivors {
    unsigned node;          /* has the most up-to-date disk; 0: none is intact */
    unsigned voters, whole; /* voters in its latest membership; those with intact disks */
    unsigned forked;        /* has commits that exclude those of `node`; 0: none has */
    bool checkpoint_only;   /* its log is damaged: the world is that of its last checkpoint */
    bool lacks_entries;     /* a damaged log had entries that the world lacks, maybe committed */
    bool is_whole_voter[COMMAND_NODES_MAX + 1];
    char reasons[COMMAND_NODES_MAX + 1][REASON_BYTES_MAX]; /* [node]: its disk's fault, or "" */
};

/* Open the world of the most up-to-date disk with its whole log, even uncommitted entries. The
 * nodes must stay stopped. `absent`: nodes whose disks are unreachable. EMPTY: no disk is intact,
 * or there never was a world. CORRUPT, IO_ERROR, NO_MEMORY. */
MUST_CHECK enum status world_source_of_survivor(struct world_source *out,
                                                const struct cluster *cluster,
                                                const bool absent[COMMAND_NODES_MAX + 1],
                                                struct world_survivors *survivors,
                                                char reason[REASON_BYTES_MAX]);

/* The next page that is not zeros, from `next_page` on. `sums` and `content` may be NULL.
 * EMPTY: there are no more. CORRUPT: it is damaged, or was overwritten meanwhile. IO_ERROR. */
MUST_CHECK enum status world_source_next(struct world_source *source, uint32_t *page,
                                         struct page_sums *sums, uint8_t *content);

/* Any page; a lost one is zeros (disks/page_rescue.h). CORRUPT, IO_ERROR. */
MUST_CHECK enum status world_source_read(struct world_source *source, uint32_t page,
                                         uint8_t *content);

/* For a reader that uses `pages` and `rescue` itself. Call it often: nodes then keep the state. */
void world_source_keep(struct world_source *source);
/* Such a reader ends with the sum of its pages' hashes, and their number. After a loss they define
 * the world, as with `may_lose`. CORRUPT: nothing is left, or they do not match the digest. */
MUST_CHECK enum status world_source_settle(struct world_source *source, uint64_t hashes,
                                           uint32_t pages);

/* Read all pages, to find the lost ones. Sets `may_lose`. Fails as world_source_next does. */
MUST_CHECK enum status world_source_verify(struct world_source *source);

/* After a whole pass: name the lost pages and their files on stderr, if there are any. */
void world_source_print_loss(const struct world_source *source);

struct cluster_secrets;
struct first_world_survivor;

/* As first_world_write, with the whole world of `source`. struct first_world explains `term` and
 * `survivor`. ECANCELED: interrupted, or the source cannot be read; reported. */
MUST_CHECK int world_source_copy(const struct cluster *cluster,
                                 const struct cluster_secrets *secrets, struct world_source *source,
                                 uint64_t term, const struct first_world_survivor *survivor);

void world_source_close(struct world_source *source);

/* How much this process has read from the disks of all sources that it has closed. */
uint64_t world_source_read_bytes(void);

#endif
