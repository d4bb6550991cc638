#include "objects/linux/process/credentials.h"

#include <asm-generic/errno.h>
#include <linux/stat.h>

#include "objects/linux/files/acl.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/namespaces/context.h"
#include "objects/linux/process/calls.h"
#include "objects/linux/process/capabilities.h"

#define NOBODY UINT32_MAX /* leaves an id as it is */
/* Those that go and come with the file system user id. */
#define FILE_CAPABILITIES                                                                        \
    (1ull << CAP_CHOWN | 1ull << CAP_DAC_OVERRIDE | 1ull << CAP_DAC_READ_SEARCH |                \
     1ull << CAP_FOWNER | 1ull << CAP_FSETID | 1ull << CAP_LINUX_IMMUTABLE | 1ull << CAP_MKNOD | \
     1ull << CAP_MAC_OVERRIDE)

const struct credentials credentials_root = {
    .effective = ALL_CAPABILITIES, .permitted = ALL_CAPABILITIES, .bounding = ALL_CAPABILITIES};

const struct credentials *credentials_current(void)
{
    const struct task *task = task_current();
    return task == NULL ? &credentials_root : &task->cred;
}

bool credentials_capable(const struct credentials *cred, int capability)
{
    return (cred->effective >> capability & 1) != 0;
}

int64_t credentials_permit(const struct credentials *cred, const struct inode *inode,
                           unsigned wanted)
{
    unsigned shift = inode->uid == cred->uids[FILE_SYSTEM]     ? 6
                     : credentials_has_group(cred, inode->gid) ? 3
                                                               : 0;
    bool allows;
    if (inode->xattrs == NULL || shift == 6 || !acl_decides(inode, cred, wanted, &allows))
        allows = (wanted & ~(inode->mode >> shift)) == 0;
    if (allows)
        return 0;
    bool runs = S_ISDIR(inode->mode) || (inode->mode & 0111) != 0;
    if (credentials_capable(cred, CAP_DAC_OVERRIDE) && ((wanted & MAY_EXEC) == 0 || runs))
        return 0;
    bool looks = wanted == MAY_READ || (S_ISDIR(inode->mode) && (wanted & MAY_WRITE) == 0);
    return credentials_capable(cred, CAP_DAC_READ_SEARCH) && looks ? 0 : -EACCES;
}

bool credentials_own_inode(const struct inode *inode)
{
    const struct credentials *cred = credentials_current();
    return inode->uid == cred->uids[FILE_SYSTEM] || credentials_capable(cred, CAP_FOWNER);
}

bool credentials_is_same_user(const struct credentials *other, unsigned by)
{
    const struct credentials *own = credentials_current();
    for (unsigned id = REAL; id <= SAVED; id++) {
        if (other->uids[id] != own->uids[by] || other->gids[id] != own->gids[by])
            return false;
    }
    return true;
}

bool credentials_may_ptrace(const struct credentials *other, unsigned by)
{
    const struct credentials *own = credentials_current();
    uint64_t capabilities = by == FILE_SYSTEM ? own->effective : own->permitted;
    return credentials_capable(own, CAP_SYS_PTRACE) ||
           (!other->not_dumpable && (other->permitted & ~capabilities) == 0 &&
            credentials_is_same_user(other, by));
}

/* --- Changes ---------------------------------------------------------------------------------- */

/* A new effective or file system id clears the dumpable flag and the parent-death signal. */
static void note_ids(struct credentials *cred, const uint32_t ids[IDS], uint32_t effective,
                     uint32_t for_files)
{
    if (effective == ids[EFFECTIVE] && for_files == ids[FILE_SYSTEM])
        return;
    cred->not_dumpable = true;
    if (cred == credentials_current())
        process_current()->pdeath_signal = 0;
}

/* Who stops being root loses what only root can. */
static void set_users(struct credentials *cred, uint32_t real, uint32_t effective, uint32_t saved)
{
    const uint32_t *users = cred->uids;
    bool was_root = users[REAL] == 0 || users[EFFECTIVE] == 0 || users[SAVED] == 0;
    bool counted = users[EFFECTIVE] == 0;
    note_ids(cred, users, effective, effective);
    cred->uids[REAL] = real;
    cred->uids[EFFECTIVE] = cred->uids[FILE_SYSTEM] = effective;
    cred->uids[SAVED] = saved;
    if ((cred->secure_bits & SECBIT_NO_SETUID_FIXUP) != 0)
        return;
    if (was_root && real != 0 && effective != 0 && saved != 0) {
        cred->ambient = 0;
        if ((cred->secure_bits & SECBIT_KEEP_CAPS) == 0)
            cred->permitted = cred->effective = 0;
    }
    if (counted && effective != 0)
        cred->effective = 0;
    if (!counted && effective == 0)
        cred->effective = cred->permitted;
}

static void set_groups(struct credentials *cred, uint32_t real, uint32_t effective, uint32_t saved)
{
    note_ids(cred, cred->gids, effective, effective);
    cred->gids[REAL] = real;
    cred->gids[EFFECTIVE] = cred->gids[FILE_SYSTEM] = effective;
    cred->gids[SAVED] = saved;
}

void credentials_become(struct credentials *cred, uint32_t user, uint32_t group)
{
    set_groups(cred, group, group, group);
    set_users(cred, user, user, user);
}

void credentials_exec(struct credentials *cred, const struct inode *program, bool lends,
                      bool traced)
{
    traced = traced || context_shares_fs(false); /* another process could change its directory */
    bool sets_ids =
        lends && !cred->no_new_privs && (!traced || credentials_capable(cred, CAP_SETUID));
    bool is_unreadable = credentials_permit(cred, program, MAY_READ) != 0;
    uint32_t user = cred->uids[EFFECTIVE], group = cred->gids[EFFECTIVE];
    if ((program->mode & S_ISUID) != 0 && sets_ids)
        user = program->uid;
    if ((program->mode & (S_ISGID | S_IXGRP)) == (S_ISGID | S_IXGRP) && sets_ids)
        group = program->gid;
    set_groups(cred, cred->gids[REAL], group, group);
    cred->not_dumpable = is_unreadable || user != cred->uids[REAL] || group != cred->gids[REAL];
    cred->uids[EFFECTIVE] = cred->uids[SAVED] = cred->uids[FILE_SYSTEM] = user;
    capabilities_begin(cred, lends ? program : NULL, traced || cred->no_new_privs);
}

int64_t credentials_changed(void)
{
    struct task *task = task_current();
    if (task->id == task->process->id)
        task->process->cred = task->cred;
    return 0;
}

/* Whether each id is one that the task has already, or need not be. */
static bool are_own(const uint32_t ids[IDS], const uint32_t *wanted, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        if (wanted[i] != NOBODY && wanted[i] != ids[REAL] && wanted[i] != ids[EFFECTIVE] &&
            wanted[i] != ids[SAVED])
            return false;
    }
    return true;
}

/* As setreuid(2) has it: the saved id cannot become the real one. */
static bool may_swap(const uint32_t ids[IDS], uint32_t real, uint32_t effective)
{
    return (real == NOBODY || real == ids[REAL] || real == ids[EFFECTIVE]) &&
           are_own(ids, &effective, 1);
}

#define NEW_OR(wanted, now) ((wanted) == NOBODY ? (now) : (wanted))

int64_t linux_setresuid(uint32_t real, uint32_t effective, uint32_t saved)
{
    struct credentials *cred = &task_current()->cred;
    const uint32_t *now = cred->uids, wanted[] = {real, effective, saved};
    if (!credentials_capable(cred, CAP_SETUID) && !are_own(now, wanted, 3))
        return -EPERM;
    set_users(cred, NEW_OR(real, now[REAL]), NEW_OR(effective, now[EFFECTIVE]),
              NEW_OR(saved, now[SAVED]));
    return credentials_changed();
}

int64_t linux_setreuid(uint32_t real, uint32_t effective)
{
    struct credentials *cred = &task_current()->cred;
    const uint32_t *now = cred->uids;
    if (!credentials_capable(cred, CAP_SETUID) && !may_swap(now, real, effective))
        return -EPERM;
    uint32_t counts = NEW_OR(effective, now[EFFECTIVE]);
    bool saves = real != NOBODY || (effective != NOBODY && effective != now[REAL]);
    set_users(cred, NEW_OR(real, now[REAL]), counts, saves ? counts : now[SAVED]);
    return credentials_changed();
}

int64_t linux_setuid(uint32_t user)
{
    struct credentials *cred = &task_current()->cred;
    const uint32_t *now = cred->uids;
    if (user == NOBODY)
        return -EINVAL;
    if (credentials_capable(cred, CAP_SETUID))
        set_users(cred, user, user, user);
    else if (user == now[REAL] || user == now[SAVED])
        set_users(cred, now[REAL], user, now[SAVED]);
    else
        return -EPERM;
    return credentials_changed();
}

int64_t linux_setresgid(uint32_t real, uint32_t effective, uint32_t saved)
{
    struct credentials *cred = &task_current()->cred;
    const uint32_t *now = cred->gids, wanted[] = {real, effective, saved};
    if (!credentials_capable(cred, CAP_SETGID) && !are_own(now, wanted, 3))
        return -EPERM;
    set_groups(cred, NEW_OR(real, now[REAL]), NEW_OR(effective, now[EFFECTIVE]),
               NEW_OR(saved, now[SAVED]));
    return credentials_changed();
}

int64_t linux_setregid(uint32_t real, uint32_t effective)
{
    struct credentials *cred = &task_current()->cred;
    const uint32_t *now = cred->gids;
    if (!credentials_capable(cred, CAP_SETGID) && !may_swap(now, real, effective))
        return -EPERM;
    uint32_t counts = NEW_OR(effective, now[EFFECTIVE]);
    bool saves = real != NOBODY || (effective != NOBODY && effective != now[REAL]);
    set_groups(cred, NEW_OR(real, now[REAL]), counts, saves ? counts : now[SAVED]);
    return credentials_changed();
}

int64_t linux_setgid(uint32_t group)
{
    struct credentials *cred = &task_current()->cred;
    const uint32_t *now = cred->gids;
    if (group == NOBODY)
        return -EINVAL;
    if (credentials_capable(cred, CAP_SETGID))
        set_groups(cred, group, group, group);
    else if (group == now[REAL] || group == now[SAVED])
        set_groups(cred, now[REAL], group, now[SAVED]);
    else
        return -EPERM;
    return credentials_changed();
}

int64_t linux_setfsuid(uint32_t user)
{
    struct credentials *cred = &task_current()->cred;
    uint32_t before = cred->uids[FILE_SYSTEM];
    if (user == NOBODY ||
        (!credentials_capable(cred, CAP_SETUID) && !are_own(cred->uids, &user, 1)))
        return before;
    note_ids(cred, cred->uids, cred->uids[EFFECTIVE], user);
    cred->uids[FILE_SYSTEM] = user;
    bool fixes_up = (cred->secure_bits & SECBIT_NO_SETUID_FIXUP) == 0;
    if (fixes_up && before == 0 && user != 0)
        cred->effective &= ~(uint64_t)FILE_CAPABILITIES;
    if (fixes_up && before != 0 && user == 0)
        cred->effective |= cred->permitted & FILE_CAPABILITIES;
    (void)credentials_changed();
    return before;
}

int64_t linux_setfsgid(uint32_t group)
{
    struct credentials *cred = &task_current()->cred;
    uint32_t before = cred->gids[FILE_SYSTEM];
    if (group == NOBODY ||
        (!credentials_capable(cred, CAP_SETGID) && !are_own(cred->gids, &group, 1)))
        return before;
    note_ids(cred, cred->gids, cred->gids[EFFECTIVE], group);
    cred->gids[FILE_SYSTEM] = group;
    (void)credentials_changed();
    return before;
}

/* --- What it is ------------------------------------------------------------------------------- */

int64_t linux_getuid(void)
{
    return credentials_current()->uids[REAL];
}

int64_t linux_geteuid(void)
{
    return credentials_current()->uids[EFFECTIVE];
}

int64_t linux_getgid(void)
{
    return credentials_current()->gids[REAL];
}

int64_t linux_getegid(void)
{
    return credentials_current()->gids[EFFECTIVE];
}

static int64_t copy_out_three(const uint32_t ids[IDS], uint64_t real, uint64_t effective,
                              uint64_t saved)
{
    return program_give(real, &ids[REAL], sizeof *ids) &&
                   program_give(effective, &ids[EFFECTIVE], sizeof *ids) &&
                   program_give(saved, &ids[SAVED], sizeof *ids)
               ? 0
               : -EFAULT;
}

int64_t linux_getresuid(uint64_t real, uint64_t effective, uint64_t saved)
{
    return copy_out_three(credentials_current()->uids, real, effective, saved);
}

int64_t linux_getresgid(uint64_t real, uint64_t effective, uint64_t saved)
{
    return copy_out_three(credentials_current()->gids, real, effective, saved);
}
