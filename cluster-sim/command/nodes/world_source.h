/* A world that stands still: where a backup has it from.
 *
 * Of a running cluster it is the checkpoint that a node keeps; of a stopped one what the disks tell:
 * the checkpoint of the one that knows most, and the epochs of its log, applied as a standby does it.
 * Where most disks are lost, it is the same of what is left. A damaged block comes from any other
 * disk (disks/page_rescue.h). */
#ifndef EIDOLON_COMMAND_WORLD_SOURCE_H
#define EIDOLON_COMMAND_WORLD_SOURCE_H

#include <signal.h>
#include <stdbool.h>
#include <stdint.h>

#include "cluster-sim/command/disks/backup_content.h"
#include "cluster-sim/command/disks/page_view.h"
#include "cluster-sim/command/disks/store_file.h"
#include "cluster-sim/command/nodes/host_disk.h"
#include "cluster-sim/command/state/cluster.h"
#include "include/boot_config.h"
#include "replicate/world/restore_point_list.h"
#include "replicate/world/world_record.h"

struct world_source {
    struct boot_config boot; /* of the node that it comes from; secret */
    struct world_record record;
    uint64_t digest;
    uint64_t term;             /* of a stopped cluster: that of the last entry which a disk knows */
    uint64_t restore_point_ms; /* of a moment: when it was kept, since 1970; else 0 */
    uint64_t keep_ms;          /* when the node is to be asked again to keep the checkpoint */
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
};

/* The checkpoint on the disk of `node`, which keeps it. `reason`: what was found. CORRUPT, EMPTY (there
 * is no world), IO_ERROR, NO_MEMORY. */
MUST_CHECK enum status world_source_open(struct world_source *out, const struct cluster *cluster,
                                         unsigned node, char reason[REASON_BYTES_MAX]);

/* The same of the moment `number`, which needs no keeping; the node may be down. NOT_FOUND: that disk
 * does not have it. */
MUST_CHECK enum status world_source_of_restore_point(struct world_source *out,
                                                     const struct cluster *cluster, unsigned node,
                                                     uint32_t number,
                                                     char reason[REASON_BYTES_MAX]);

/* The moments that the newest checkpoint of a stopped cluster knows. Fails as its last disk does if
 * none can be read. */
MUST_CHECK enum status world_source_restore_points(const struct cluster *cluster,
                                                   struct moment_list *list,
                                                   char reason[REASON_BYTES_MAX]);

/* The world of a stopped cluster, which nobody starts meanwhile: all that was ever committed. REFUSED:
 * too few of its disks are whole to know that. */
MUST_CHECK enum status world_source_of_stopped(struct world_source *out,
                                               const struct cluster *cluster,
                                               char reason[REASON_BYTES_MAX]);

/* What the disks tell of a cluster that may have lost most of them. */
struct world_survivors {
    unsigned node; /* whose disk knows most; 0: none is whole */
    unsigned voters,
        whole;            /* by the newest list of members there; those of them with whole disks */
    bool checkpoint_only; /* its log is damaged: the world is that of its last checkpoint */
    bool is_whole_voter[COMMAND_NODES_MAX + 1];
    char reasons[COMMAND_NODES_MAX + 1]
                [REASON_BYTES_MAX]; /* [node]: why its disk is not; or empty */
};

/* The world as the disk has it that knows most, with all of its log: also what no majority may
 * have had. Nobody starts the nodes meanwhile. `absent`: nodes whose disks cannot be asked for.
 * EMPTY: no disk is whole, or there never was a world. CORRUPT, IO_ERROR, NO_MEMORY. */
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

/* Read all pages, to find the lost ones. Sets `may_lose`. Fails as world_source_next does. */
MUST_CHECK enum status world_source_verify(struct world_source *source);

/* After a whole pass: name the lost pages and their files on stderr, if there are any. */
void world_source_print_loss(const struct world_source *source);

struct cluster_secrets;

/* As first_world_write, with the whole world of `source`. struct first_world explains `term` and
 * `alone`. ECANCELED: interrupted, or the source cannot be read; reported. */
MUST_CHECK int world_source_copy(const struct cluster *cluster,
                                 const struct cluster_secrets *secrets, struct world_source *source,
                                 uint64_t term, unsigned alone);

void world_source_close(struct world_source *source);

#endif
