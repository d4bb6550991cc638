/* What the disk of a node that is down knows of the world: its checkpoint, and the log behind it. */
#ifndef EIDOLON_COMMAND_DISK_KNOWLEDGE_H
#define EIDOLON_COMMAND_DISK_KNOWLEDGE_H

#include <stdint.h>

#include "cluster-sim/command/disks/page_view.h"
#include "cluster-sim/command/disks/store_file.h"
#include "include/disk_format.h"
#include "replicate/world/world_record.h"

/* Who has the higher last term, then the higher last index, knows more. The one that knows most of a
 * majority of disks knows all that was committed, as it could lead them (Raft, section 5.4.1). */
struct disk_knowledge {
    struct log *log; /* lives as long as the store file */
    uint64_t term, index;
    uint64_t raft_id;      /* whose disk it is */
    bool may_lack_entries; /* bad sectors may hide the end of its log */
};

/* CORRUPT, IO_ERROR, NO_MEMORY; `reason` says what was found. */
MUST_CHECK enum status disk_knowledge_open(struct disk_knowledge *out, struct store_file *file,
                                           char reason[REASON_BYTES_MAX]);

/* Who belongs to the cluster, by the newest list that the disk has: it counts from when it is
 * written, not from its commit (Raft, section 6). CORRUPT, IO_ERROR. */
MUST_CHECK enum status disk_knowledge_members(const struct disk_knowledge *knowledge,
                                              struct store_file *file,
                                              struct disk_member members[DISK_MEMBERS_MAX],
                                              uint32_t *count);

/* Add the log's changes to `pages`, a view of the file's pinned image. No page is read, so the
 * caller verifies *digest. EMPTY: there is no world. Otherwise what does not apply. */
MUST_CHECK enum status disk_knowledge_apply(const struct disk_knowledge *knowledge,
                                            struct store_file *file, struct page_view *pages,
                                            struct world_record *record, uint64_t *digest);

#endif
