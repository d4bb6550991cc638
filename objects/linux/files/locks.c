/* An inode's locks form a list, which is also the wait channel. One owner's locks are disjoint, and
 * merged where possible. */
#include "objects/linux/files/locks.h"

#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/fs.h>
#include <stdlib.h>

#include "objects/core/abi_calls.h"
#include "objects/core/state.h"
#include "objects/linux/files/calls.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/lib/table_use.h"
#include "objects/linux/lib/text.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/mounts/volume.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/census.h"
#include "objects/linux/process/shortage.h"

#define END INT64_MAX

struct lock {
    struct lock *next;
    const void *owner; /* a process, or a file */
    int process;       /* if it is the file's, the complement of who took it; -1: not known */
    bool whole;        /* flock's, which know nothing of the others */
    bool writes;
    int64_t first, end;
};

/* A process that waits, and for what: so that two do not wait for each other. */
struct waiting {
    struct waiting *next;
    const struct inode *inode;
    const struct lock *wanted;
};

static struct waiting *all_waiting;
static uint32_t lock_count;

/* --- All files that have locks ---------------------------------------------------------------- */

enum { BUCKETS = 251, PART_LINES = 64 };

struct locked_inode {
    struct locked_inode *next;
    struct inode *inode; /* held */
};

/* Without those for which there was no memory, or that an earlier release has locked. */
STATE_VARIABLE(struct locked_inode *[BUCKETS], locked_inodes);

/* The inode's locks have changed. The caller has it open. */
static void note_change(struct inode *inode)
{
    struct locked_inode **link = &STATE(locked_inodes)[(uintptr_t)inode % BUCKETS];
    while (*link != NULL && (*link)->inode != inode)
        link = &(*link)->next;
    struct locked_inode *found = *link;
    if (found != NULL && inode->locks == NULL) {
        *link = found->next;
        free(found);
        inode->open_count--;
    } else if (found == NULL && inode->locks != NULL && (*link = malloc(sizeof **link)) != NULL) {
        **link = (struct locked_inode){.inode = inode};
        inode->open_count++;
    }
    task_event(&inode->locks);
}

/* As programs see it: a file's record lock has none. */
static int process_shown(const struct lock *lock)
{
    return lock->whole ? ~lock->process : lock->process < 0 ? -1 : lock->process;
}

static void add_line(struct text *text, uint64_t line, const struct inode *inode,
                     const struct lock *lock, const struct pid_namespace *pids)
{
    const int pid = pid_in(pids, process_shown(lock));
    if (pid == 0 && pids != NULL)
        return;
    const char *kind = lock->whole ? "FLOCK " : lock->process < 0 ? "OFDLCK" : "POSIX ";
    text_add(text, "%lu: %s ADVISORY  %s %d 00:%02x:%lu %ld ", line, kind,
             lock->writes ? "WRITE" : "READ", pid, volume_of(inode)->number, inode->ino,
             lock->first);
    if (lock->end == END)
        text_add(text, "EOF\n");
    else
        text_add(text, "%ld\n", lock->end - 1);
}

int64_t proc_fill_locks(struct text *text, const struct inode *inode, uint64_t *next)
{
    uint64_t line = 0, first = *next;
    for (unsigned i = 0; i < BUCKETS; i++) {
        for (const struct locked_inode *at = STATE(locked_inodes)[i]; at != NULL; at = at->next) {
            for (const struct lock *lock = at->inode->locks; lock != NULL; lock = lock->next) {
                if (line++ >= first)
                    add_line(text, ++*next, at->inode, lock, volume_pid_namespace(inode));
                if (*next == first + PART_LINES)
                    return 1;
            }
        }
    }
    return 0;
}

/* --- One file's ------------------------------------------------------------------------------- */

static bool is_kin(const struct lock *lock, const struct lock *other)
{
    return lock->owner == other->owner && lock->whole == other->whole;
}

static const struct lock *find_other(const struct inode *inode, const struct lock *wanted)
{
    const struct lock *lock = inode->locks;
    while (lock != NULL && (lock->owner == wanted->owner || lock->whole != wanted->whole ||
                            lock->first >= wanted->end || wanted->first >= lock->end ||
                            (!lock->writes && !wanted->writes)))
        lock = lock->next;
    return lock;
}

/* A lock whose taker is gone counts for the file's owner. */
static uint64_t count_locks_on(const struct inode *inode, uint32_t user)
{
    uint64_t count = 0;
    int taker = 0;
    uint32_t holder = inode->uid;
    for (const struct lock *lock = inode->locks; lock != NULL; lock = lock->next) {
        if (lock->process != taker) {
            taker = lock->process;
            const struct process *process = process_of(taker < 0 ? ~taker : taker);
            holder = process == NULL ? inode->uid : census_user(process);
        }
        count += holder == user;
    }
    return count;
}

static uint64_t count_locks(uint32_t user)
{
    uint64_t count = 0;
    for (unsigned i = 0; i < BUCKETS; i++) {
        for (const struct locked_inode *at = STATE(locked_inodes)[i]; at != NULL; at = at->next)
            count += count_locks_on(at->inode, user);
    }
    return count;
}

static struct lock *lock_new(void)
{
    const bool has_room = shortage_admits(SHORTAGE_LOCKS, lock_count, 1, LOCKS_MAX, count_locks);
    struct lock *lock = has_room ? malloc(sizeof *lock) : NULL;
    lock_count += lock != NULL;
    return lock;
}

static void lock_free(struct lock *lock)
{
    if (lock == NULL)
        return;
    lock_count--;
    free(lock);
    shortage_released(SHORTAGE_LOCKS, lock_count, LOCKS_MAX);
}

/* Whether `wanted` lies strictly inside a lock of its owner, which may become two. */
static bool splits(const struct inode *inode, const struct lock *wanted)
{
    const struct lock *lock = inode->locks;
    while (lock != NULL &&
           !(is_kin(lock, wanted) && lock->first < wanted->first && lock->end > wanted->end))
        lock = lock->next;
    return lock != NULL;
}

/* Inserts after the owner's lower locks: F_GETLK reports the lowest, as on Linux. */
static void add(struct inode *inode, struct lock *lock, const struct lock *what)
{
    struct lock **link = &inode->locks;
    while (*link != NULL && !is_kin(*link, what))
        link = &(*link)->next;
    while (*link != NULL && is_kin(*link, what) && (*link)->first < what->first)
        link = &(*link)->next;
    *lock = *what;
    lock->next = *link;
    *link = lock;
}

/* Cuts `wanted` out of the owner's locks. Splitting one consumes *rest and sets it to NULL.
 * Adjacent locks of the same type merge into `wanted`, unless it unlocks. */
static void cut(struct inode *inode, struct lock *wanted, bool unlocks, struct lock **rest)
{
    for (struct lock **link = &inode->locks; *link != NULL;) {
        struct lock *lock = *link;
        bool joins = !unlocks && lock->writes == wanted->writes;
        if (!is_kin(lock, wanted) || lock->first > wanted->end || wanted->first > lock->end ||
            (!joins && (lock->first == wanted->end || wanted->first == lock->end))) {
            link = &lock->next;
            continue;
        }
        if (joins) {
            wanted->first = lock->first < wanted->first ? lock->first : wanted->first;
            wanted->end = lock->end > wanted->end ? lock->end : wanted->end;
        } else if (lock->first < wanted->first) {
            struct lock behind = *lock;
            behind.first = wanted->end;
            lock->end = wanted->first;
            link = &lock->next;
            if (behind.first < behind.end && *rest != NULL) {
                add(inode, *rest, &behind);
                *rest = NULL;
            }
            continue;
        } else if (lock->end > wanted->end) {
            lock->first = wanted->end;
            link = &lock->next;
            continue;
        }
        *link = lock->next;
        lock_free(lock);
    }
}

void locks_drop(struct inode *inode, const void *owner)
{
    bool dropped = false;
    for (struct lock **link = &inode->locks; *link != NULL;) {
        struct lock *lock = *link;
        if (lock->owner != owner) {
            link = &lock->next;
            continue;
        }
        *link = lock->next;
        lock_free(lock);
        dropped = true;
    }
    if (dropped)
        note_change(inode);
}

/* --- Waiting ---------------------------------------------------------------------------------- */

/* Who has what is wanted waits for somebody who waits ... for who wants it. As on Linux files' own
 * locks do not count, nor do longer circles. */
static bool is_circle(const struct inode *inode, const struct lock *wanted)
{
    const struct lock *other = find_other(inode, wanted);
    for (unsigned i = 0; i < CIRCLE_MAX && other != NULL && other->process >= 0; i++) {
        if (other->owner == wanted->owner)
            return true;
        const struct waiting *waiting = all_waiting;
        while (waiting != NULL && waiting->wanted->owner != other->owner)
            waiting = waiting->next;
        if (waiting == NULL)
            return false;
        const struct lock *theirs = waiting->wanted;
        other = find_other(waiting->inode, theirs);
    }
    return false;
}

static int64_t wait(struct file *file, const struct lock *wanted)
{
    if (wanted->process >= 0 && is_circle(file->inode, wanted))
        return -EDEADLK;
    struct waiting waiting = {.next = all_waiting, .inode = file->inode, .wanted = wanted};
    all_waiting = &waiting;
    int64_t error = file_wait(file, &file->inode->locks, ABI_NEVER);
    struct waiting **link = &all_waiting;
    while (*link != &waiting)
        link = &(*link)->next;
    *link = waiting.next;
    return error;
}

static int64_t set(struct file *file, struct lock *wanted, bool unlocks, bool waits)
{
    struct inode *inode = file->inode;
    while (!unlocks && find_other(inode, wanted) != NULL) {
        int64_t error = waits ? wait(file, wanted) : -EAGAIN;
        if (error != 0)
            return error;
    }
    /* Only what is needed, so that unlocking works when the table is full. */
    bool needs_rest = splits(inode, wanted);
    struct lock *lock = unlocks ? NULL : lock_new(), *rest = needs_rest ? lock_new() : NULL;
    bool done = (unlocks || lock != NULL) && (!needs_rest || rest != NULL);
    if (done)
        cut(inode, wanted, unlocks, &rest);
    if (done && !unlocks) {
        add(inode, lock, wanted);
        lock = NULL;
    }
    lock_free(lock);
    lock_free(rest);
    note_change(inode);
    return done ? 0 : -ENOLCK;
}

/* --- Calls ------------------------------------------------------------------------------------ */

static int64_t range_of(const struct file *file, const struct flock *given, struct lock *lock)
{
    int64_t base = given->l_whence == SEEK_SET   ? 0
                   : given->l_whence == SEEK_CUR ? (int64_t)file->position
                                                 : (int64_t)file->inode->size;
    if (given->l_whence < SEEK_SET || given->l_whence > SEEK_END)
        return -EINVAL;
    if (__builtin_add_overflow(base, given->l_start, &lock->first))
        return -EOVERFLOW;
    lock->end = END;
    if (given->l_len != 0 && __builtin_add_overflow(lock->first, given->l_len, &lock->end))
        return given->l_len < 0 ? -EINVAL : -EOVERFLOW;
    if (given->l_len < 0) { /* the range precedes l_start */
        int64_t end = lock->first;
        lock->first = lock->end;
        lock->end = end;
    }
    return lock->first < 0 ? -EINVAL : 0;
}

static void report_lock(const struct lock *lock, struct flock *reported)
{
    if (lock == NULL) {
        reported->l_type = F_UNLCK;
        return;
    }
    /* Member by member, so that the padding stays the program's own. */
    reported->l_type = lock->writes ? F_WRLCK : F_RDLCK;
    reported->l_whence = SEEK_SET;
    reported->l_start = lock->first;
    reported->l_len = lock->end == END ? 0 : lock->end - lock->first;
    reported->l_pid = pid_of(process_shown(lock));
}

int64_t locks_control(struct file *file, int command, uint64_t at)
{
    struct flock given;
    bool by_file = command == F_OFD_GETLK || command == F_OFD_SETLK || command == F_OFD_SETLKW;
    bool asks = command == F_GETLK || command == F_OFD_GETLK;
    if (!program_take(&given, at, sizeof given))
        return -EFAULT;
    if (file_inode(file) == NULL)
        return -ENOLCK;
    if (given.l_type != F_RDLCK && given.l_type != F_WRLCK && given.l_type != F_UNLCK)
        return -EINVAL;
    if ((by_file && given.l_pid != 0) || (asks && given.l_type == F_UNLCK))
        return -EINVAL;
    struct lock wanted = {.owner = by_file ? (const void *)file : process_current(),
                          .process = by_file ? ~process_current()->id : process_current()->id,
                          .writes = given.l_type == F_WRLCK};
    int64_t error = range_of(file, &given, &wanted);
    if (error != 0)
        return error;
    if (asks) {
        report_lock(find_other(file->inode, &wanted), &given);
        return program_give(at, &given, sizeof given) ? 0 : -EFAULT;
    }
    if (given.l_type != F_UNLCK && !file_allows(file, given.l_type == F_WRLCK))
        return -EBADF;
    return set(file, &wanted, given.l_type == F_UNLCK,
               command == F_SETLKW || command == F_OFD_SETLKW);
}

int64_t linux_flock(int fd, int operation)
{
    struct file *file = file_of(fd);
    int kind = operation & ~LOCK_NB;
    if (kind != LOCK_SH && kind != LOCK_EX && kind != LOCK_UN)
        return -EINVAL;
    if (file == NULL || file_inode(file) == NULL ||
        (kind != LOCK_UN && (file->flags & O_ACCMODE) == O_ACCMODE))
        return -EBADF;
    struct lock wanted = {.owner = file,
                          .process = ~process_current()->id,
                          .whole = true,
                          .writes = kind == LOCK_EX,
                          .end = END};
    const struct lock *own = file->inode->locks;
    while (own != NULL && !is_kin(own, &wanted))
        own = own->next;
    if (own != NULL && own->writes == wanted.writes && kind != LOCK_UN)
        return 0;
    if (own != NULL) { /* it goes first, so that two who want more do not wait for each other */
        struct lock all = wanted;
        int64_t error = set(file, &all, true, false);
        if (error != 0)
            return error;
    }
    return kind == LOCK_UN ? 0 : set(file, &wanted, false, (operation & LOCK_NB) == 0);
}

struct table_use table_use_file_locks(void)
{
    return (struct table_use){lock_count, LOCKS_MAX};
}
