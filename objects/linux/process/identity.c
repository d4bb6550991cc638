#include "objects/linux/process/identity.h"

#include <asm-generic/errno.h>
#include <linux/stat.h>
#include <string.h>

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

const struct identity identity_root = {
    .effective = ALL_CAPABILITIES, .permitted = ALL_CAPABILITIES, .bounding = ALL_CAPABILITIES};

const struct identity *identity_current(void)
{
    const struct task *task = task_current();
    return task == NULL ? &identity_root : &task->identity;
}

bool identity_can(const struct identity *identity, int capability)
{
    return (identity->effective >> capability & 1) != 0;
}

int64_t identity_may(const struct identity *identity, const struct node *node, unsigned wanted)
{
    unsigned shift = node->user == identity->users[FOR_FILES]    ? 6
                     : identity_has_group(identity, node->group) ? 3
                                                                 : 0;
    bool allows;
    if (node->attributes == NULL || shift == 6 || !acl_decides(node, identity, wanted, &allows))
        allows = (wanted & ~(node->mode >> shift)) == 0;
    if (allows)
        return 0;
    bool runs = S_ISDIR(node->mode) || (node->mode & 0111) != 0;
    if (identity_can(identity, CAP_DAC_OVERRIDE) && ((wanted & MAY_EXEC) == 0 || runs))
        return 0;
    bool looks = wanted == MAY_READ || (S_ISDIR(node->mode) && (wanted & MAY_WRITE) == 0);
    return identity_can(identity, CAP_DAC_READ_SEARCH) && looks ? 0 : -EACCES;
}

bool identity_owns(const struct node *node)
{
    const struct identity *identity = identity_current();
    return node->user == identity->users[FOR_FILES] || identity_can(identity, CAP_FOWNER);
}

bool identity_is_same_user(const struct identity *other, unsigned by)
{
    const struct identity *own = identity_current();
    for (unsigned id = REAL; id <= SAVED; id++) {
        if (other->users[id] != own->users[by] || other->groups[id] != own->groups[by])
            return false;
    }
    return true;
}

bool identity_may_look_into(const struct identity *other, unsigned by)
{
    const struct identity *own = identity_current();
    uint64_t capabilities = by == FOR_FILES ? own->effective : own->permitted;
    return identity_can(own, CAP_SYS_PTRACE) ||
           (!other->hides && (other->permitted & ~capabilities) == 0 &&
            identity_is_same_user(other, by));
}

/* --- Changes ---------------------------------------------------------------------------------- */

/* A new effective or file system id clears the dumpable flag and the parent-death signal. */
static void note_ids(struct identity *identity, const uint32_t ids[IDS], uint32_t effective,
                     uint32_t for_files)
{
    if (effective == ids[EFFECTIVE] && for_files == ids[FOR_FILES])
        return;
    identity->hides = true;
    if (identity == identity_current())
        process_current()->orphan_signal = 0;
}

/* Who stops being root loses what only root can. */
static void set_users(struct identity *identity, uint32_t real, uint32_t effective, uint32_t saved)
{
    const uint32_t *users = identity->users;
    bool was_root = users[REAL] == 0 || users[EFFECTIVE] == 0 || users[SAVED] == 0;
    bool counted = users[EFFECTIVE] == 0;
    note_ids(identity, users, effective, effective);
    identity->users[REAL] = real;
    identity->users[EFFECTIVE] = identity->users[FOR_FILES] = effective;
    identity->users[SAVED] = saved;
    if ((identity->secure_bits & SECBIT_NO_SETUID_FIXUP) != 0)
        return;
    if (was_root && real != 0 && effective != 0 && saved != 0) {
        identity->ambient = 0;
        if ((identity->secure_bits & SECBIT_KEEP_CAPS) == 0)
            identity->permitted = identity->effective = 0;
    }
    if (counted && effective != 0)
        identity->effective = 0;
    if (!counted && effective == 0)
        identity->effective = identity->permitted;
}

static void set_groups(struct identity *identity, uint32_t real, uint32_t effective, uint32_t saved)
{
    note_ids(identity, identity->groups, effective, effective);
    identity->groups[REAL] = real;
    identity->groups[EFFECTIVE] = identity->groups[FOR_FILES] = effective;
    identity->groups[SAVED] = saved;
}

void identity_become(struct identity *identity, uint32_t user, uint32_t group)
{
    set_groups(identity, group, group, group);
    set_users(identity, user, user, user);
}

void identity_begin(struct identity *identity, const struct node *program, bool lends, bool traced)
{
    traced = traced || context_shares_fs(false); /* another process could change its directory */
    bool sets_ids =
        lends && !identity->gains_nothing && (!traced || identity_can(identity, CAP_SETUID));
    bool is_unreadable = identity_may(identity, program, MAY_READ) != 0;
    uint32_t user = identity->users[EFFECTIVE], group = identity->groups[EFFECTIVE];
    if ((program->mode & S_ISUID) != 0 && sets_ids)
        user = program->user;
    if ((program->mode & (S_ISGID | S_IXGRP)) == (S_ISGID | S_IXGRP) && sets_ids)
        group = program->group;
    set_groups(identity, identity->groups[REAL], group, group);
    identity->hides =
        is_unreadable || user != identity->users[REAL] || group != identity->groups[REAL];
    identity->users[EFFECTIVE] = identity->users[SAVED] = identity->users[FOR_FILES] = user;
    capabilities_begin(identity, lends ? program : NULL, traced || identity->gains_nothing);
}

int64_t identity_changed(void)
{
    struct task *task = task_current();
    if (task->id == task->process->id)
        task->process->identity = task->identity;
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
    struct identity *identity = &task_current()->identity;
    const uint32_t *now = identity->users, wanted[] = {real, effective, saved};
    if (!identity_can(identity, CAP_SETUID) && !are_own(now, wanted, 3))
        return -EPERM;
    set_users(identity, NEW_OR(real, now[REAL]), NEW_OR(effective, now[EFFECTIVE]),
              NEW_OR(saved, now[SAVED]));
    return identity_changed();
}

int64_t linux_setreuid(uint32_t real, uint32_t effective)
{
    struct identity *identity = &task_current()->identity;
    const uint32_t *now = identity->users;
    if (!identity_can(identity, CAP_SETUID) && !may_swap(now, real, effective))
        return -EPERM;
    uint32_t counts = NEW_OR(effective, now[EFFECTIVE]);
    bool saves = real != NOBODY || (effective != NOBODY && effective != now[REAL]);
    set_users(identity, NEW_OR(real, now[REAL]), counts, saves ? counts : now[SAVED]);
    return identity_changed();
}

int64_t linux_setuid(uint32_t user)
{
    struct identity *identity = &task_current()->identity;
    const uint32_t *now = identity->users;
    if (user == NOBODY)
        return -EINVAL;
    if (identity_can(identity, CAP_SETUID))
        set_users(identity, user, user, user);
    else if (user == now[REAL] || user == now[SAVED])
        set_users(identity, now[REAL], user, now[SAVED]);
    else
        return -EPERM;
    return identity_changed();
}

int64_t linux_setresgid(uint32_t real, uint32_t effective, uint32_t saved)
{
    struct identity *identity = &task_current()->identity;
    const uint32_t *now = identity->groups, wanted[] = {real, effective, saved};
    if (!identity_can(identity, CAP_SETGID) && !are_own(now, wanted, 3))
        return -EPERM;
    set_groups(identity, NEW_OR(real, now[REAL]), NEW_OR(effective, now[EFFECTIVE]),
               NEW_OR(saved, now[SAVED]));
    return identity_changed();
}

int64_t linux_setregid(uint32_t real, uint32_t effective)
{
    struct identity *identity = &task_current()->identity;
    const uint32_t *now = identity->groups;
    if (!identity_can(identity, CAP_SETGID) && !may_swap(now, real, effective))
        return -EPERM;
    uint32_t counts = NEW_OR(effective, now[EFFECTIVE]);
    bool saves = real != NOBODY || (effective != NOBODY && effective != now[REAL]);
    set_groups(identity, NEW_OR(real, now[REAL]), counts, saves ? counts : now[SAVED]);
    return identity_changed();
}

int64_t linux_setgid(uint32_t group)
{
    struct identity *identity = &task_current()->identity;
    const uint32_t *now = identity->groups;
    if (group == NOBODY)
        return -EINVAL;
    if (identity_can(identity, CAP_SETGID))
        set_groups(identity, group, group, group);
    else if (group == now[REAL] || group == now[SAVED])
        set_groups(identity, now[REAL], group, now[SAVED]);
    else
        return -EPERM;
    return identity_changed();
}

int64_t linux_setfsuid(uint32_t user)
{
    struct identity *identity = &task_current()->identity;
    uint32_t before = identity->users[FOR_FILES];
    if (user == NOBODY ||
        (!identity_can(identity, CAP_SETUID) && !are_own(identity->users, &user, 1)))
        return before;
    note_ids(identity, identity->users, identity->users[EFFECTIVE], user);
    identity->users[FOR_FILES] = user;
    bool fixes_up = (identity->secure_bits & SECBIT_NO_SETUID_FIXUP) == 0;
    if (fixes_up && before == 0 && user != 0)
        identity->effective &= ~(uint64_t)FILE_CAPABILITIES;
    if (fixes_up && before != 0 && user == 0)
        identity->effective |= identity->permitted & FILE_CAPABILITIES;
    (void)identity_changed();
    return before;
}

int64_t linux_setfsgid(uint32_t group)
{
    struct identity *identity = &task_current()->identity;
    uint32_t before = identity->groups[FOR_FILES];
    if (group == NOBODY ||
        (!identity_can(identity, CAP_SETGID) && !are_own(identity->groups, &group, 1)))
        return before;
    note_ids(identity, identity->groups, identity->groups[EFFECTIVE], group);
    identity->groups[FOR_FILES] = group;
    (void)identity_changed();
    return before;
}

/* --- What it is ------------------------------------------------------------------------------- */

int64_t linux_getuid(void)
{
    return identity_current()->users[REAL];
}

int64_t linux_geteuid(void)
{
    return identity_current()->users[EFFECTIVE];
}

int64_t linux_getgid(void)
{
    return identity_current()->groups[REAL];
}

int64_t linux_getegid(void)
{
    return identity_current()->groups[EFFECTIVE];
}

static int64_t tell_three(const uint32_t ids[IDS], uint64_t real, uint64_t effective,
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
    return tell_three(identity_current()->users, real, effective, saved);
}

int64_t linux_getresgid(uint64_t real, uint64_t effective, uint64_t saved)
{
    return tell_three(identity_current()->groups, real, effective, saved);
}
