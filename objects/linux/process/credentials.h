/* A task's user ids, group ids and capabilities (credentials(7)), and permission checks. */
#ifndef OBJECTS_LINUX_PROCESS_CREDENTIALS_H
#define OBJECTS_LINUX_PROCESS_CREDENTIALS_H

#include <linux/capability.h>
#include <stdbool.h>
#include <stdint.h>

#include "objects/linux/process/limits.h"

#define CAPABILITY_LAST CAP_CHECKPOINT_RESTORE /* that of Linux 6.1, whatever the headers have */
#define ALL_CAPABILITIES ((1ull << (CAPABILITY_LAST + 1)) - 1)

enum { MAY_EXEC = 1, MAY_WRITE = 2, MAY_READ = 4 };

/* Indexes of `uids` and `gids`. */
enum { REAL, EFFECTIVE, SAVED, FILE_SYSTEM, IDS };

struct credentials {
    uint32_t uids[IDS], gids[IDS];
    uint32_t supplementary[GROUPS_MAX], supplementary_count; /* see credentials_groups */
    uint32_t group_list; /* the full list (group_lists.c); 0: all fit in `supplementary` */
    uint64_t effective, permitted, inheritable, bounding, ambient; /* capabilities */
    bool not_dumpable;                                             /* inverse of PR_SET_DUMPABLE */
    bool no_new_privs;
    bool has_gained;     /* execve(2) granted file capabilities */
    uint8_t secure_bits; /* SECBIT_... */
};

struct group_ids {
    const uint32_t *ids;
    uint32_t count;
};

struct inode;

extern const struct credentials credentials_root;

/* The current task's credentials; root's when the Linux layer acts on its own behalf. */
const struct credentials *credentials_current(void);
bool credentials_capable(const struct credentials *cred, int capability);
/* Its supplementary groups. They are borrowed until the caller waits. */
struct group_ids credentials_groups(const struct credentials *cred);
bool credentials_has_group(const struct credentials *cred, uint32_t group);
/* Checks the MAY_... bits in `wanted`, like Linux's inode_permission. 0 or -EACCES. */
int64_t credentials_permit(const struct credentials *cred, const struct inode *inode,
                           unsigned wanted);
bool credentials_own_inode(const struct inode *inode);
/* Whether the current task may see another's memory and files, by its ids REAL or FILE_SYSTEM. */
bool credentials_may_ptrace(const struct credentials *other, unsigned by);
/* Whether all real, effective and saved ids of `other` are the current task's ids `by`. */
bool credentials_is_same_user(const struct credentials *other, unsigned by);
/* Call after changing the current task's: a process shows those of its first task. Returns 0. */
int64_t credentials_changed(void);
/* Applies execve(2)'s rules. `lends`: the mount honours set-ID bits. `traced`: the tracer lacks
 * CAP_SYS_PTRACE, so no ids or capabilities are gained. */
void credentials_exec(struct credentials *cred, const struct inode *program, bool lends,
                      bool traced);
void credentials_become(struct credentials *cred, uint32_t user, uint32_t group);

#endif
