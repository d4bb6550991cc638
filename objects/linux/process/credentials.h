/* Who a task is: its users and groups, and the capabilities of root that it has. What that lets it
 * do with files is decided here. */
#ifndef OBJECTS_LINUX_PROCESS_CREDENTIALS_H
#define OBJECTS_LINUX_PROCESS_CREDENTIALS_H

#include <linux/capability.h>
#include <stdbool.h>
#include <stdint.h>

#include "objects/linux/process/limits.h"

#define CAPABILITY_LAST CAP_CHECKPOINT_RESTORE /* that of Linux 6.1, whatever the headers have */
#define ALL_CAPABILITIES ((1ull << (CAPABILITY_LAST + 1)) - 1)

enum { MAY_EXEC = 1, MAY_WRITE = 2, MAY_READ = 4 };

/* Of users and groups: the real one, that which counts, the saved one, and that for files. */
enum { REAL, EFFECTIVE, SAVED, FILE_SYSTEM, IDS };

struct credentials {
    uint32_t uids[IDS], gids[IDS];
    uint32_t supplementary[GROUPS_MAX],
        supplementary_count; /* the first ones: see credentials_groups */
    uint32_t group_list;     /* all of them (group_lists.c); 0: there are no others */
    uint64_t effective, permitted, inheritable, bounding, ambient; /* capabilities */
    bool not_dumpable;   /* its memory from others of the same user */
    bool no_new_privs;   /* as prctl sets it */
    bool has_gained;     /* capabilities by its program's file */
    uint8_t secure_bits; /* capabilities.h */
};

struct group_ids {
    const uint32_t *ids;
    uint32_t count;
};

struct inode;

extern const struct credentials credentials_root;

/* Of the current task; root's while the personality works for itself. */
const struct credentials *credentials_current(void);
bool credentials_capable(const struct credentials *cred, int capability);
/* Its supplementary groups. They are borrowed until the caller waits. */
struct group_ids credentials_groups(const struct credentials *cred);
bool credentials_has_group(const struct credentials *cred, uint32_t group);
/* 0 or -EACCES. */
int64_t credentials_permit(const struct credentials *cred, const struct inode *inode,
                           unsigned wanted);
bool credentials_own_inode(const struct inode *inode);
/* Whether the current task may see another's memory and files, by its own ids REAL or FILE_SYSTEM. */
bool credentials_may_ptrace(const struct credentials *other, unsigned by);
/* Whether all real, effective and saved ids of `other` are the current task's ids `by`. */
bool credentials_is_same_user(const struct credentials *other, unsigned by);
/* The current task has changed its own: that of a process's first is what others see. Returns 0. */
int64_t credentials_changed(void);
/* A program of this file begins: it may bring another user, if its mount `lends` rights.
 * `traced`, by a tracer without CAP_SYS_PTRACE: it gains no ids and no capabilities (execve(2)). */
void credentials_exec(struct credentials *cred, const struct inode *program, bool lends,
                      bool traced);
void credentials_become(struct credentials *cred, uint32_t user, uint32_t group);

#endif
