/* The Raft state on a stopped node's disk: its checkpoint, and the log that follows it. */
#ifndef EIDOLON_COMMAND_DISK_KNOWLEDGE_H
#define EIDOLON_COMMAND_DISK_KNOWLEDGE_H

#include <stdint.h>

#include "cluster-sim/command/disks/page_view.h"
#include "cluster-sim/command/disks/store_file.h"
#include "consensus/standing.h"
#include "include/disk/format.h"
#include "replicate/world/image/world_record.h"
#include "replicate/world/restore_point_list.h"

/* What a log had stored, by its mark: the last entry, and the last one known committed. */
struct disk_mark {
    uint64_t term, index, commit_index;
};

/* The log with the higher last term, then the higher last index, is more up to date. The most
 * up-to-date log of a majority has all committed entries (Raft, section 5.4.1). */
struct disk_knowledge {
    struct log *log; /* lives as long as the store file */
    uint64_t term, index;
    uint64_t raft_id;      /* whose disk it is */
    bool may_lack_entries; /* the end of its log is lost, or bad sectors may hide it */
    struct disk_mark mark; /* if `may_lack_entries`, also after a failure; else zeros */
    /* The restore points at the end of the log, after disk_knowledge_apply. */
    struct moment_list points;
};

/* CORRUPT, IO_ERROR, NO_MEMORY. `reason` says what was found, also with `may_lack_entries`. */
MUST_CHECK enum status disk_knowledge_open(struct disk_knowledge *out, struct store_file *file,
                                           char reason[REASON_BYTES_MAX]);

/* The cluster's members, from the latest configuration on the disk. A configuration takes effect
 * when it is written, not when it is committed (Raft, section 6). CORRUPT, IO_ERROR. */
MUST_CHECK enum status disk_knowledge_members(const struct disk_knowledge *knowledge,
                                              struct store_file *file,
                                              struct disk_member members[DISK_MEMBERS_MAX],
                                              uint32_t *count);

/* Add the log's changes to `pages`, a view of the file's pinned image. No page is read, so the
 * caller verifies *digest. EMPTY: there is no world. Other errors: an entry cannot be applied. */
MUST_CHECK enum status disk_knowledge_apply(struct disk_knowledge *knowledge,
                                            struct store_file *file, struct page_view *pages,
                                            struct world_record *record, uint64_t *digest);

/* What the disk's node would state to its peers. Zeros where the vote slots do not tell. */
void disk_knowledge_standing(const struct disk_knowledge *knowledge, struct store_file *file,
                             struct standing *out);

#endif
