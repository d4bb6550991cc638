/* futex(2), with priority-inheritance and robust futexes. */
#include <asm-generic/errno.h>
#include <linux/futex.h>

#include "objects/core/abi_calls.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/calls.h"
#include "objects/linux/process/lending.h"
#include "objects/linux/process/realtime.h"
#include "objects/linux/time/clock.h"

#define LISTS 256 /* a thousand threads at most wait: few words share one */

static struct waiting {
    struct task *first, *last; /* by falling futex_priority, then by arrival */
} waiting[LISTS];

/* Of memory that is shared the place counts, of other memory the program's address. */
static bool find_key(uint64_t word, bool private, struct futex_key *key)
{
    const struct space *space = process_current()->space;
    const struct region *region = private ? NULL : space_region(space, word);
    if (!private && (region == NULL || region->first > word))
        return false;
    bool shared = region != NULL && region->shared;
    *key = shared
               ? (struct futex_key){region->inode, region->offset + (word - region->first), false}
               : (struct futex_key){space, word, private};
    return true;
}

static bool is_same(const struct futex_key *one, const struct futex_key *other)
{
    return one->where == other->where && one->at == other->at && one->private == other->private;
}

static struct waiting *list_of(const struct futex_key *key)
{
    return &waiting[((uint64_t)key->where / 16 + key->at / sizeof(uint32_t)) % LISTS];
}

static void enter(struct task *task, const struct futex_key *key)
{
    struct waiting *list = list_of(key);
    task->futex = *key;
    task->futex_priority = realtime_base_priority(task->thread);
    struct task *previous = list->last, *next = NULL;
    while (previous != NULL && previous->futex_priority < task->futex_priority) {
        next = previous;
        previous = previous->previous_waiting;
    }
    task->next_waiting = next;
    task->previous_waiting = previous;
    *(previous != NULL ? &previous->next_waiting : &list->first) = task;
    *(next != NULL ? &next->previous_waiting : &list->last) = task;
}

static void leave(struct task *task)
{
    struct waiting *list = list_of(&task->futex);
    struct task *next = task->next_waiting, *previous = task->previous_waiting;
    *(previous != NULL ? &previous->next_waiting : &list->first) = next;
    *(next != NULL ? &next->previous_waiting : &list->last) = previous;
    task->futex.where = NULL;
    realtime_set_lock_owner(task->thread, NULL);
}

static bool is_pi_waiter(const struct task *task)
{
    return task->record.pi_futex != NULL || task->thread->lock_owner != NULL;
}

/* The next behind `task` that waits for the word; of NULL the first. */
static struct task *next_of(struct task *task, const struct futex_key *key)
{
    task = task == NULL ? list_of(key)->first : task->next_waiting;
    while (task != NULL && !is_same(&task->futex, key))
        task = task->next_waiting;
    return task;
}

/* Who was woken hears that, whatever came besides. */
static int64_t wait(const struct futex_key *key, uint64_t deadline_ns, uint32_t bits)
{
    struct task *task = task_current();
    int64_t error = 0;
    task->futex_bits = bits;
    enter(task, key);
    while (task->futex.where != NULL && error == 0)
        error = deadline_left_ns(deadline_ns) == 0 ? -ETIMEDOUT : task_wait(task, deadline_ns);
    if (task->futex.where == NULL)
        return 0;
    leave(task);
    return error == -ETIMEDOUT ? error : deadline_ns == ABI_NEVER ? -ERESTARTSYS : -ERESTARTNOHAND;
}

static int64_t wait_while(uint64_t word, const struct futex_key *key, uint32_t value,
                          uint64_t deadline_ns, uint32_t bits)
{
    uint32_t now;
    if (bits == 0)
        return -EINVAL;
    __atomic_thread_fence(__ATOMIC_SEQ_CST); /* a waker sees what the caller stored before */
    if (!program_take(&now, word, sizeof now))
        return -EFAULT;
    return now != value ? -EAGAIN : wait(key, deadline_ns, bits);
}

static int64_t wake(const struct futex_key *key, uint32_t count, uint32_t bits)
{
    uint32_t woken = 0;
    for (struct task *task = next_of(NULL, key), *next; task != NULL && woken < count;
         task = next) {
        next = next_of(task, key);
        if (is_pi_waiter(task))
            return -EINVAL;
        if ((task->futex_bits & bits) == 0)
            continue;
        leave(task);
        thread_wake(task->thread);
        woken++;
    }
    return woken;
}

/* Up to `count` wait for another word from now on. */
static int64_t move(const struct futex_key *key, uint32_t count, const struct futex_key *other)
{
    uint32_t moved = 0;
    for (struct task *task = next_of(NULL, key), *next; task != NULL && moved < count;
         task = next) {
        next = next_of(task, key);
        if (is_pi_waiter(task))
            return -EINVAL;
        moved++;
        if (is_same(key, other))
            continue;
        leave(task);
        enter(task, other);
    }
    return moved;
}

/* --- A word that changes, and wakes ----------------------------------------------------------- */

static int32_t part_of(uint32_t operation, unsigned shift)
{
    int32_t part = (int32_t)(operation >> shift & 0xfff);
    return part >= 0x800 ? part - 0x1000 : part;
}

static bool compare(int32_t before, unsigned how, int32_t with)
{
    switch (how) {
    case FUTEX_OP_CMP_EQ:
        return before == with;
    case FUTEX_OP_CMP_NE:
        return before != with;
    case FUTEX_OP_CMP_LT:
        return before < with;
    case FUTEX_OP_CMP_LE:
        return before <= with;
    case FUTEX_OP_CMP_GT:
        return before > with;
    default:
        return before >= with;
    }
}

/* 1: what stood there was as it should be; 0: it was not; or a negative error number. */
static int64_t change(uint64_t word, uint32_t operation)
{
    uint32_t before, kind = operation >> 28 & 7, how = operation >> 24 & 15;
    uint32_t argument = (uint32_t)part_of(operation, 12);
    if (kind > FUTEX_OP_XOR || how > FUTEX_OP_CMP_GE)
        return -ENOSYS;
    if ((operation >> 28 & FUTEX_OP_OPARG_SHIFT) != 0)
        argument = 1u << (argument & 31);
    int64_t error;
    do {
        if (!program_take(&before, word, sizeof before))
            return -EFAULT;
        uint32_t after = kind == FUTEX_OP_SET    ? argument
                         : kind == FUTEX_OP_ADD  ? before + argument
                         : kind == FUTEX_OP_OR   ? before | argument
                         : kind == FUTEX_OP_ANDN ? before & ~argument
                                                 : before ^ argument;
        error = program_compare_and_swap(word, before, after);
    } while (error == -EAGAIN);
    return error != 0 ? error : compare((int32_t)before, how, part_of(operation, 0));
}

/* --- Locks that have an owner ----------------------------------------------------------------- */

/* A lock names its owner as gettid(2) does. */
static uint32_t tid_of(const struct task *task)
{
    return (uint32_t)pid_seen_by(task->process, task->id);
}

/* After a wait that has made the caller the owner. */
static int64_t finish_lock(uint64_t word)
{
    const struct task *self = task_current();
    const uint32_t value = tid_of(self) | FUTEX_WAITERS | FUTEX_OWNER_DIED;
    return !self->record.pi_owner_died || program_give(word, &value, sizeof value) ? 0 : -EFAULT;
}

static int64_t wait_for_lock(uint64_t word, const struct futex_key *key, struct thread *owner,
                             uint64_t deadline_ns)
{
    if (realtime_would_deadlock(thread_current(), owner))
        return -EDEADLK;
    realtime_set_lock_owner(thread_current(), owner);
    const int64_t error = wait(key, deadline_ns, FUTEX_BITSET_MATCH_ANY);
    /* The C library would take EINTR for success. */
    return error == 0 ? finish_lock(word) : error == -ETIMEDOUT ? error : -ERESTARTNOINTR;
}

static int64_t lock(uint64_t word, const struct futex_key *key, bool waits, uint64_t deadline_ns)
{
    const struct task *self = task_current();
    uint32_t value, owner;
    int64_t error;
    do {
        if (!program_take(&value, word, sizeof value))
            return -EFAULT;
        owner = value & FUTEX_TID_MASK;
        if (owner == tid_of(self))
            return -EDEADLK;
        if (owner != 0 && !waits)
            return -EAGAIN;
        if (owner != 0 && pid_to_task((int)owner) == NULL)
            return -ESRCH;
        const uint32_t added = owner == 0 ? tid_of(self) : FUTEX_WAITERS;
        error = program_compare_and_swap(word, value, value | added);
    } while (error == -EAGAIN);
    if (error != 0 || owner == 0)
        return error;
    return wait_for_lock(word, key, pid_to_task((int)owner)->thread, deadline_ns);
}

/* The first of those with the highest priority, which may have changed during the wait. */
static struct task *top_waiter(const struct futex_key *key)
{
    struct task *top = next_of(NULL, key);
    for (struct task *task = top; task != NULL; task = next_of(task, key))
        top = task->thread->priority > top->thread->priority ? task : top;
    return top;
}

/* Wakes `heir` as the owner of its futex, for which the other waiters now wait. */
static void make_owner(struct task *heir)
{
    const struct futex_key key = heir->futex;
    leave(heir);
    for (struct task *task = next_of(NULL, &key); task != NULL; task = next_of(task, &key))
        realtime_set_lock_owner(task->thread, heir->thread);
    thread_wake(heir->thread);
}

/* The top waiter owns it from now on. `marks` go into the word. A store suffices: in user mode,
 * only its owner changes a PI futex that has one. */
static int64_t hand_over(uint64_t word, const struct futex_key *key, uint32_t marks)
{
    struct task *next = top_waiter(key);
    if (next != NULL && next->record.pi_futex != NULL) /* it waits to be requeued */
        return -EINVAL;
    uint32_t value = marks | (next == NULL ? 0 : tid_of(next));
    if (next != NULL && next_of(next_of(NULL, key), key) != NULL)
        value |= FUTEX_WAITERS;
    if (!program_give(word, &value, sizeof value))
        return -EFAULT;
    if (next != NULL)
        make_owner(next);
    return 0;
}

static int64_t unlock(uint64_t word, const struct futex_key *key)
{
    uint32_t value;
    if (!program_take(&value, word, sizeof value))
        return -EFAULT;
    return (value & FUTEX_TID_MASK) == tid_of(task_current()) ? hand_over(word, key, 0) : -EPERM;
}

/* 0: the caller was requeued, and owns the lock. */
static int64_t wait_for_requeue(uint64_t word, const struct futex_key *key, uint32_t value,
                                uint64_t deadline_ns, const struct futex_key *lock_key)
{
    struct call_record *record = &task_current()->record;
    record->pi_futex = lock_key;
    const int64_t result = wait_while(word, key, value, deadline_ns, FUTEX_BITSET_MATCH_ANY);
    const bool was_requeued = record->pi_futex == NULL;
    record->pi_futex = NULL;
    /* A restart would wait for a wake-up that has already come. */
    return was_requeued && result != 0 && result != -ETIMEDOUT ? -EAGAIN : result;
}

/* The first waiter and `count` more wait for the lock at `word`. The first gets it if free. */
static int64_t requeue_to_lock(const struct futex_key *key, uint32_t count, uint64_t word,
                               const struct futex_key *lock_key)
{
    uint32_t value, moved = 0;
    lending_recall_all(); /* the lock must keep its owner while the waiters move */
    if (!program_take(&value, word, sizeof value) || !program_give(word, &value, sizeof value))
        return -EFAULT;
    const int owner = pid_to_id((int)(value & FUTEX_TID_MASK));
    int64_t error = 0;
    struct thread *holder = task_of(owner) == NULL ? NULL : task_of(owner)->thread;
    if (owner != 0 && next_of(NULL, key) != NULL && holder == NULL)
        return -ESRCH;
    for (struct task *task = next_of(NULL, key), *next; task != NULL && moved <= count;
         task = next) {
        const struct futex_key *wanted = task->record.pi_futex;
        const bool deadlocks = realtime_would_deadlock(task->thread, holder);
        if (wanted == NULL || !is_same(wanted, lock_key) || deadlocks) {
            error = wanted != NULL && deadlocks ? -EDEADLK : -EINVAL;
            break;
        }
        next = next_of(task, key);
        task->record.pi_futex = NULL;
        leave(task);
        enter(task, lock_key);
        realtime_set_lock_owner(task->thread, holder);
        moved++;
    }
    value |= FUTEX_WAITERS;
    if (moved > 0 && owner == 0)
        (void)hand_over(word, lock_key, value & FUTEX_OWNER_DIED);
    else if (moved > 0)
        (void)program_give(word, &value, sizeof value);
    return error != 0 ? error : moved;
}

/* --- Ends ------------------------------------------------------------------------------------- */

static void wake_one(uint64_t word)
{
    struct futex_key key;
    if (find_key(word, false, &key))
        (void)wake(&key, 1, FUTEX_BITSET_MATCH_ANY);
}

/* `pending`: the task may have been about to take the lock, or to give it up. */
static void leave_lock(const struct task *task, uint64_t word, bool has_heir, bool pending)
{
    uint32_t value;
    struct futex_key key;
    int64_t error;
    do {
        if (word % sizeof value != 0 || !program_take(&value, word, sizeof value))
            return;
        if (pending && !has_heir && value == 0)
            wake_one(word);
        if ((value & FUTEX_TID_MASK) != tid_of(task))
            return;
        if (has_heir && find_key(word, false, &key)) {
            (void)hand_over(word, &key, FUTEX_OWNER_DIED);
            return;
        }
        error = program_compare_and_swap(word, value, (value & FUTEX_WAITERS) | FUTEX_OWNER_DIED);
    } while (error == -EAGAIN);
    if (error == 0 && (value & FUTEX_WAITERS) != 0)
        wake_one(word);
}

/* Walks the C library's robust list. Bit 0 of an address marks a PI futex. */
static void leave_locks(const struct task *task)
{
    struct robust {
        uint64_t next, offset, pending;
    } head;
    if (task->robust_list == 0 || !program_take(&head, task->robust_list, sizeof head))
        return;
    uint64_t entry = head.next, next;
    for (unsigned i = 0; i < ROBUST_LOCKS_MAX && (entry & ~1ull) != task->robust_list; i++) {
        bool is_there = program_take(&next, entry & ~1ull, sizeof next);
        if ((entry & ~1ull) != (head.pending & ~1ull))
            leave_lock(task, (entry & ~1ull) + head.offset, (entry & 1) != 0, false);
        if (!is_there)
            break;
        entry = next;
    }
    if (head.pending != 0)
        leave_lock(task, (head.pending & ~1ull) + head.offset, (head.pending & 1) != 0, true);
}

void futexes_release_waiters(struct task *task)
{
    if (task->futex.where != NULL) /* its call was abandoned after a defect */
        leave(task);
    while (task->thread->first_waiter != NULL) {
        struct task *heir = top_waiter(&task_of_thread(task->thread->first_waiter)->futex);
        heir->record.pi_owner_died = true; /* only the heir knows the word's address */
        make_owner(heir);
    }
}

void futexes_leave(struct task *task)
{
    const uint32_t none = 0;
    leave_locks(task);
    futexes_release_waiters(task);
    bool others = task->process->tasks > 1 || task->process->shares_space;
    if (task->clear_child_tid != 0 && others &&
        program_give(task->clear_child_tid, &none, sizeof none))
        wake_one(task->clear_child_tid);
    task->robust_list = task->clear_child_tid = 0;
}

/* --- The calls -------------------------------------------------------------------------------- */

static int64_t find_deadline(int operation, uint64_t timeout, uint64_t *deadline_ns)
{
    int command = operation & FUTEX_CMD_MASK;
    bool by_wall_clock = (operation & FUTEX_CLOCK_REALTIME) != 0 || command == FUTEX_LOCK_PI;
    bool waits = command == FUTEX_WAIT || command == FUTEX_WAIT_BITSET ||
                 command == FUTEX_LOCK_PI || command == FUTEX_LOCK_PI2 ||
                 command == FUTEX_WAIT_REQUEUE_PI;
    struct linux_time time;
    *deadline_ns = ABI_NEVER;
    if ((!waits || command == FUTEX_LOCK_PI) && (operation & FUTEX_CLOCK_REALTIME) != 0)
        return -ENOSYS;
    if (!waits || timeout == 0)
        return 0;
    if (!program_take(&time, timeout, sizeof time))
        return -EFAULT;
    if (!time_is_valid(&time))
        return -EINVAL;
    *deadline_ns =
        command == FUTEX_WAIT ? deadline_after(&time) : deadline_at(&time, by_wall_clock);
    return 0;
}

/* Those that concern a second word. */
static int64_t with_other(int command, const struct futex_key *key, uint32_t count, uint32_t count2,
                          uint64_t other, const struct futex_key *other_key, uint32_t value3)
{
    const uint32_t any = FUTEX_BITSET_MATCH_ANY;
    if (command == FUTEX_WAKE_OP) {
        int64_t both = change(other, value3);
        int64_t woken = both < 0 ? both : wake(key, count == 0 ? 1 : count, any);
        int64_t more = both > 0 && woken >= 0 ? wake(other_key, count2 == 0 ? 1 : count2, any) : 0;
        return more < 0 ? more : woken + more;
    }
    if ((int32_t)count < 0 || (int32_t)count2 < 0)
        return -EINVAL;
    if (command == FUTEX_CMP_REQUEUE_PI)
        return count != 1 ? -EINVAL : requeue_to_lock(key, count2, other, other_key);
    int64_t woken = wake(key, count, any), moved = woken < 0 ? woken : move(key, count2, other_key);
    return moved < 0 ? moved : woken + moved;
}

int64_t linux_futex(uint64_t word, int operation, uint32_t value, uint64_t timeout, uint64_t other,
                    uint32_t value3)
{
    const uint32_t any = FUTEX_BITSET_MATCH_ANY;
    int command = operation & FUTEX_CMD_MASK;
    bool private = (operation & FUTEX_PRIVATE_FLAG) != 0;
    bool to_lock = command == FUTEX_WAIT_REQUEUE_PI || command == FUTEX_CMP_REQUEUE_PI;
    bool has_other = to_lock || command == FUTEX_REQUEUE || command == FUTEX_CMP_REQUEUE ||
                     command == FUTEX_WAKE_OP;
    struct futex_key key, other_key;
    uint64_t deadline_ns;
    uint32_t now, count = value == 0 ? 1 : value;
    int64_t error = find_deadline(operation, timeout, &deadline_ns);
    if (error != 0 || word % sizeof now != 0 || (has_other && other % sizeof now != 0))
        return error != 0 ? error : -EINVAL;
    if (!find_key(word, private, &key) || (has_other && !find_key(other, private, &other_key)))
        return -EFAULT;
    if (to_lock && is_same(&key, &other_key))
        return -EINVAL;
    switch (command) {
    case FUTEX_WAIT:
        return wait_while(word, &key, value, deadline_ns, any);
    case FUTEX_WAIT_BITSET:
        return wait_while(word, &key, value, deadline_ns, value3);
    case FUTEX_WAKE:
        return wake(&key, count, any);
    case FUTEX_WAKE_BITSET:
        return value3 == 0 ? -EINVAL : wake(&key, count, value3);
    case FUTEX_WAIT_REQUEUE_PI:
        error = wait_for_requeue(word, &key, value, deadline_ns, &other_key);
        return error != 0 ? error : finish_lock(other);
    case FUTEX_CMP_REQUEUE_PI:
    case FUTEX_CMP_REQUEUE:
        if (!program_take(&now, word, sizeof now))
            return -EFAULT;
        if (now != value3)
            return -EAGAIN;
        return with_other(command, &key, value, (uint32_t)timeout, other, &other_key, value3);
    case FUTEX_REQUEUE:
    case FUTEX_WAKE_OP:
        return with_other(command, &key, value, (uint32_t)timeout, other, &other_key, value3);
    case FUTEX_LOCK_PI:
    case FUTEX_LOCK_PI2:
        return lock(word, &key, true, deadline_ns);
    case FUTEX_TRYLOCK_PI:
        return lock(word, &key, false, 0);
    case FUTEX_UNLOCK_PI:
        return unlock(word, &key);
    default:
        return -ENOSYS;
    }
}

#define ROBUST_HEAD_BYTES 24

int64_t linux_set_robust_list(uint64_t head, uint64_t bytes)
{
    if (bytes != ROBUST_HEAD_BYTES)
        return -EINVAL;
    task_current()->robust_list = head;
    return 0;
}

int64_t linux_get_robust_list(int id, uint64_t head, uint64_t bytes)
{
    const struct task *task = pid_to_task(id);
    const uint64_t reported = ROBUST_HEAD_BYTES;
    if (task == NULL)
        return -ESRCH;
    if (!process_may_access(task->process, REAL))
        return -EPERM;
    return program_give(bytes, &reported, sizeof reported) &&
                   program_give(head, &task->robust_list, sizeof task->robust_list)
               ? 0
               : -EFAULT;
}
