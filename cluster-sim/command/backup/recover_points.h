/* Copies the restore points of a cluster's remaining disks to the disk that `recover` writes.
 *
 * The new store takes them as a node takes them from a peer, newest first, so they share pages as
 * before. Each comes from any disk that has it. A page that no disk can read stays a lost page. If
 * room is short, scheduled ones give way, oldest first. One that is not copied stays in the list,
 * so `history` and `status` show the loss. */
#ifndef EIDOLON_COMMAND_BACKUP_RECOVER_POINTS_H
#define EIDOLON_COMMAND_BACKUP_RECOVER_POINTS_H

#include "cluster-sim/command/backup/recover_next.h"

/* For struct first_world_survivor; `recovery` is a struct recovery. Names each named or undo point
 * that is lost or damaged, and then sets `has_lost_point`. CLOSED: interrupted, a disk has stopped
 * answering, or such a point does not fit; reported. IO_ERROR: `file` cannot be written. */
MUST_CHECK enum status recover_copy_points(void *recovery, struct store_file *file);

#endif
