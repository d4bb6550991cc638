/* Files of a cluster's directory (cluster.h) that several layers use, and its removal. */
#ifndef EIDOLON_COMMAND_STATE_FILES_H
#define EIDOLON_COMMAND_STATE_FILES_H

#include "cluster-sim/command/state/cluster.h"

#define OPERATION_FILE "operation"         /* operation_file.h */
#define OPERATION_LOCK_FILE "upgrade.lock" /* nodes/operation.h */
#define RESIZING_FILE "resizing"           /* an unfinished resize before release 0.16 */
#define SYSTEM_FILE "system.tar"
#define SETTINGS_FILE "system.settings" /* in the cluster's directory */
/* A tar that sets a cloned world's hostname. `start` unpacks it there, then deletes it. */
#define SETTINGS_RENAME_FILE "system.rename"
#define COMPOSE_LOCK_FILE "compose.lock" /* held by `up` and `down` */
/* Lists the persistent port forwards that `eidolon up` made for Compose services. */
#define COMPOSE_LISTEN_FILE "compose.listen"
#define COMPOSE_FORWARDS_FILE "compose.forwards"
#define RESTORED_FILE "restored"             /* exists: from `restore` until the first start */
#define GOES_ONLINE_FILE "goes-online"       /* exists: the next start takes a clone online */
#define INSTANCE_FILE "instance"             /* copied.h */
#define UPGRADE_POINTS_FILE "upgrade-points" /* the numbers of the undo points of `upgrade` */
#define FOLLOW_FILE "follow"                 /* follow_report.h */
#define FOLLOW_LOCK_FILE "follow.lock"       /* held by `backup --follow` */
#define REVOKED_GRANTS_FILE "revoked-grants"
#define REPOSITORIES_FILE "repositories"   /* backup/known_repositories.h */
#define BARRED_FILE "cluster.barred"       /* swap.h */
#define FIXED_PORT_FILE "fixed-agent-port" /* exists: --agent-port was given */
#define HOSTS_ACCEL_FILE "hosts-accel"     /* nodes/node_settings.h */
#define CHANGED_FILE "changed"             /* in nodeN: it runs with older settings */
#define DRAINED_FILE "drained"             /* in nodeN, left by earlier releases */
#define ROSTER_FILE "roster"
#define ROSTER_PENDING_FILE "roster.next"    /* being adopted: nodes/roster/adopt.h */
#define REMOVED_DISK_FILE "disk.img.removed" /* in nodeN: that of the number's previous holder */
#define NODE_CHANGE_FILE "node-change"       /* fleet/members/journal.h */
#define INSTALLING_FILE "installing"         /* in nodeN: install/machine.h */
#define ERASED_DISK_FILE "disk.img.erased"   /* in nodeN: the last disk that `lose-disk` replaced */
enum { REMOVED_DISKS_MAX = 99 };             /* earlier ones: REMOVED_DISK_FILE.1 and so on */

/* The name of a node's bundle, the file that installs it on its host (disks/bundle.h): HOST.node,
 * in the cluster's directory. Returns `name`. */
const char *bundle_name(const struct cluster *cluster, unsigned node,
                        char name[COMMAND_HOST_NAME_BYTES_MAX + 8]);

/* Copy or link `path`, the tar of the world's root file system, to SYSTEM_FILE in the working
 * directory. Returns 0 or an errno value. */
MUST_CHECK int system_file_keep(const char *path);

/* Make that durable. Returns 0 or an errno value. */
MUST_CHECK int system_file_sync(void);

/* FAILED, reported: the absolute `path` is, or leads to, a file that a cluster keeps in its
 * directory, whichever cluster that is. The file need not exist yet. */
MUST_CHECK enum outcome files_refuse_reserved(const char *path);

/* Remove the cluster's files, and the directory if it is then empty. Follows no symbolic link. The
 * caller must have ended the cluster's processes. */
MUST_CHECK enum outcome destroy_files(const struct cluster *cluster);

/* The same for the directory of an incomplete cluster, which has no processes. */
void destroy_leftovers(const char *path);

/* Remove nodeN of a former member from the working directory, unless it has a disk image. */
void files_remove_node(unsigned node);

/* Report that `path` in the directory cannot be written, for the errno value. Returns FAILED. */
MUST_CHECK enum outcome files_fail_write(const struct cluster *cluster, const char *path,
                                         int error);

/* Refuse the command `what` if the file system of DIR, or of a disk in it, is nearly full: a node
 * that is stopped there may not start again. FAILED: reported. */
MUST_CHECK enum outcome files_require_room(const struct cluster *cluster, const char *what);

#endif
