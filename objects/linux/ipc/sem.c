/* System V semaphore sets (sysvipc(7)). */
#include <asm-generic/errno.h>
#include <linux/sem.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/core/state.h"
#include "objects/linux/ipc/calls.h"
#include "objects/linux/ipc/keys.h"
#include "objects/linux/lib/sysctl.h"
#include "objects/linux/lib/table_use.h"
#include "objects/linux/lib/text.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/census.h"
#include "objects/linux/process/shortage.h"
#include "objects/linux/time/clock.h"

struct semaphore {
    uint16_t value;
    int process; /* that changed it last */
    unsigned semncnt, semzcnt;
};

/* What is added to each semaphore of a set when the process ends. */
struct sem_undo {
    struct sem_undo *next;
    int process;
    int16_t amounts[];
};

struct set {
    struct kern_ipc_perm perm;
    unsigned count;
    uint64_t operated_s;
    struct sem_undo *undo_list;
    uint64_t reserved[2];
    struct semaphore semaphores[];
};

static struct ipc_ids sets;
static unsigned semaphore_count;
STATE_VARIABLE(uint64_t, undo_bytes); /* without the records of an earlier release */

/* Sets, semaphores and undo records have three limits, but are one shortage. */
static bool admits(enum shortage table, uint64_t used, uint64_t more, uint64_t limit,
                   uint64_t (*count)(uint32_t user))
{
    if (shortage_admits(table, used, more, limit, count))
        return true;
    shortage_set(SHORTAGE_SEMAPHORES, true);
    return false;
}

static void note_release(void)
{
    uint64_t of_sets = (uint64_t)sets.count * SEMAPHORES_ALL_MAX / IPC_IDS_MAX;
    uint64_t of_undo = STATE(undo_bytes) * SEMAPHORES_ALL_MAX / UNDO_ALL_BYTES_MAX;
    uint64_t used = of_sets > of_undo ? of_sets : of_undo;
    shortage_released(SHORTAGE_SEMAPHORES, used > semaphore_count ? used : semaphore_count,
                      SEMAPHORES_ALL_MAX);
}

static struct set *set_of(int number)
{
    return ipc_ids_lookup(&sets, number);
}

static uint64_t count_sets(uint32_t user)
{
    return ipc_ids_sum(&sets, user, NULL);
}

static uint64_t weigh_set(const void *set)
{
    return ((const struct set *)set)->count;
}

static uint64_t count_semaphores(uint32_t user)
{
    return ipc_ids_sum(&sets, user, weigh_set);
}

int64_t linux_semget(int32_t key, int count, int flags)
{
    struct kern_ipc_perm *found;
    if (count < 0 || count > (int)sysctl_get(SYSCTL_SEMMSL))
        return -EINVAL;
    int64_t error = ipc_ids_find(&sets, key, flags, &found);
    if (error != 0)
        return error;
    if (found != NULL)
        return (unsigned)count > ((struct set *)found)->count ? -EINVAL : found->number;
    if (count == 0)
        return -EINVAL;
    if (!admits(SHORTAGE_SEMAPHORE_SETS, sets.count, 1, sysctl_get(SYSCTL_SEMMNI), count_sets) ||
        semaphore_count + (unsigned)count > sysctl_get(SYSCTL_SEMMNS))
        return -ENOSPC;
    if (!admits(SHORTAGE_SEMAPHORE_VALUES, semaphore_count, (unsigned)count, SEMAPHORES_ALL_MAX,
                count_semaphores))
        return -ENOMEM;
    struct set *set = calloc(1, sizeof *set + (size_t)count * sizeof *set->semaphores);
    if (set == NULL)
        return -ENOMEM;
    set->count = (unsigned)count;
    semaphore_count += set->count;
    return ipc_ids_add(&sets, &set->perm, key, flags);
}

/* --- What is undone ----------------------------------------------------------------------------- */

static struct sem_undo **find_undoing(struct set *set, int process)
{
    struct sem_undo **link = &set->undo_list;
    while (*link != NULL && (*link)->process != process)
        link = &(*link)->next;
    return link;
}

static uint64_t undo_cost(const struct set *set)
{
    return UNDO_RECORD_BYTES + set->count * sizeof(int16_t);
}

static void free_undoing(const struct set *set, struct sem_undo *sem_undo)
{
    STATE(undo_bytes) -= STATE(undo_bytes) < undo_cost(set) ? STATE(undo_bytes) : undo_cost(set);
    free(sem_undo);
    note_release();
}

static uint64_t count_undo_bytes(uint32_t user)
{
    uint64_t bytes = 0;
    for (uint32_t place = 0; place < sets.end; place++) {
        const struct set *set = (const struct set *)sets.places[place];
        for (const struct sem_undo *at = set == NULL ? NULL : set->undo_list; at != NULL;
             at = at->next)
            bytes += census_user(process_of(at->process)) == user ? undo_cost(set) : 0;
    }
    return bytes;
}

/* NULL: there is no memory. */
static struct sem_undo *own_undoing(struct set *set)
{
    struct sem_undo **link = find_undoing(set, process_current()->id);
    if (*link != NULL || !admits(SHORTAGE_SEMAPHORE_UNDO, STATE(undo_bytes), undo_cost(set),
                                 UNDO_ALL_BYTES_MAX, count_undo_bytes))
        return *link;
    *link = calloc(1, sizeof **link + set->count * sizeof(int16_t));
    if (*link != NULL) {
        (*link)->process = process_current()->id;
        STATE(undo_bytes) += undo_cost(set);
    }
    return *link;
}

void semaphores_end(const struct process *process)
{
    for (int place = 0; place < (int)sets.end; place++) {
        struct set *set = (struct set *)sets.places[place]; /* of any namespace */
        struct sem_undo **link = set == NULL ? NULL : find_undoing(set, process->id);
        if (link == NULL || *link == NULL)
            continue;
        struct sem_undo *sem_undo = *link;
        for (unsigned i = 0; i < set->count; i++) {
            struct semaphore *semaphore = &set->semaphores[i];
            int value = semaphore->value + sem_undo->amounts[i];
            value = value > SEMAPHORE_VALUE_MAX ? SEMAPHORE_VALUE_MAX : value;
            semaphore->value = (uint16_t)(value < 0 ? 0 : value);
            semaphore->process = sem_undo->amounts[i] != 0 ? process->id : semaphore->process;
        }
        *link = sem_undo->next;
        free_undoing(set, sem_undo);
        task_event(set);
    }
}

/* Nothing that came before is undone any more. */
static void set_values(struct set *set, unsigned first, const uint16_t *values, unsigned count)
{
    int process = process_current()->id;
    for (unsigned i = 0; i < count; i++) {
        set->semaphores[first + i].value = values[i];
        set->semaphores[first + i].process = process;
    }
    for (struct sem_undo *sem_undo = set->undo_list; sem_undo != NULL; sem_undo = sem_undo->next)
        memset(sem_undo->amounts + first, 0, count * sizeof *sem_undo->amounts);
}

/* --- Operations ------------------------------------------------------------------------------- */

/* `sign` -1 takes it back. */
static void apply(struct set *set, struct sem_undo *sem_undo, const struct sembuf *operation,
                  int sign)
{
    uint16_t *value = &set->semaphores[operation->sem_num].value;
    *value = (uint16_t)(*value + sign * operation->sem_op);
    if ((operation->sem_flg & SEM_UNDO) != 0)
        sem_undo->amounts[operation->sem_num] =
            (int16_t)(sem_undo->amounts[operation->sem_num] - sign * operation->sem_op);
}

/* All of them, or none: returns the one that has to wait or fails, or `count`. */
static size_t try(struct set *set, const struct sembuf *operations, size_t count, int64_t *error)
{
    struct sem_undo *sem_undo = NULL;
    size_t done = 0;
    *error = 0;
    for (; done < count; done++) {
        const struct sembuf *operation = &operations[done];
        bool undoes = (operation->sem_flg & SEM_UNDO) != 0;
        int value = set->semaphores[operation->sem_num].value + operation->sem_op;
        if (operation->sem_op == 0 ? value != 0 : value < 0)
            break;
        if (undoes && sem_undo == NULL && (sem_undo = own_undoing(set)) == NULL) {
            *error = -ENOMEM;
            break;
        }
        int amount = undoes ? sem_undo->amounts[operation->sem_num] - operation->sem_op : 0;
        if (value > SEMAPHORE_VALUE_MAX || amount != (int16_t)amount) {
            *error = -ERANGE;
            break;
        }
        apply(set, sem_undo, operation, 1);
    }
    for (size_t i = done; i > 0 && done < count; i--)
        apply(set, sem_undo, &operations[i - 1], -1);
    return done;
}

/* All of them, now or when it is possible. A set that is removed meanwhile is another one then. */
static int64_t operate(int number, const struct sembuf *operations, size_t count,
                       uint64_t deadline_ns)
{
    struct set *set = set_of(number);
    int64_t error;
    for (size_t stuck; (stuck = try(set, operations, count, &error)) < count;) {
        const struct sembuf *operation = &operations[stuck];
        if (error != 0 || (operation->sem_flg & IPC_NOWAIT) != 0)
            return error != 0 ? error : -EAGAIN;
        if (deadline_ns != ABI_NEVER && abi_clock() >= deadline_ns)
            return -EAGAIN;
        struct semaphore *semaphore = &set->semaphores[operation->sem_num];
        unsigned *waiting = operation->sem_op == 0 ? &semaphore->semzcnt : &semaphore->semncnt;
        ++*waiting;
        error = task_wait(set, deadline_ns);
        if (set_of(number) != set)
            return -EIDRM;
        --*waiting;
        if (error != 0)
            return error;
    }
    for (size_t i = 0; i < count; i++)
        set->semaphores[operations[i].sem_num].process = process_current()->id;
    set->operated_s = ipc_now_s();
    return 0;
}

int64_t linux_semtimedop(int number, uint64_t user_at, size_t count, uint64_t timeout)
{
    const struct set *set = set_of(number);
    struct sembuf operations[SEMAPHORE_OPERATIONS_MAX];
    struct linux_time time;
    if (timeout != 0 && !program_take(&time, timeout, sizeof time))
        return -EFAULT;
    if (count == 0 || (timeout != 0 && !time_is_valid(&time)))
        return -EINVAL;
    if (count > sysctl_get(SYSCTL_SEMOPM))
        return -E2BIG;
    if (!program_take(operations, user_at, count * sizeof *operations))
        return -EFAULT;
    if (set == NULL)
        return -EINVAL;
    bool changes = false;
    for (size_t i = 0; i < count; i++) {
        if (operations[i].sem_num >= set->count)
            return -EFBIG;
        changes = changes || operations[i].sem_op != 0;
    }
    int64_t error = ipc_perm_check(&set->perm, changes ? MAY_WRITE : MAY_READ);
    if (error == 0)
        error =
            operate(number, operations, count, timeout == 0 ? ABI_NEVER : deadline_after(&time));
    if (error == 0 && changes)
        task_event(set);
    return error;
}

int64_t linux_semop(int number, uint64_t operations, size_t count)
{
    return linux_semtimedop(number, operations, count, 0);
}

/* --- Control ---------------------------------------------------------------------------------- */

static int64_t report_state(const struct set *set, uint64_t at)
{
    struct semid64_ds reported = {.sem_otime = (long)set->operated_s,
                                  .sem_ctime = (long)set->perm.ctime_s,
                                  .sem_nsems = set->count};
    ipc_perm_stat(&set->perm, &reported.sem_perm);
    return program_give(at, &reported, sizeof reported) ? 0 : -EFAULT;
}

static int64_t report_limits(bool now, uint64_t at)
{
    const struct seminfo reported = {.semmap = SEMMAP,
                                     .semmni = (int)sysctl_get(SYSCTL_SEMMNI),
                                     .semmns = (int)sysctl_get(SYSCTL_SEMMNS),
                                     .semmnu = SEMMNU,
                                     .semmsl = (int)sysctl_get(SYSCTL_SEMMSL),
                                     .semopm = (int)sysctl_get(SYSCTL_SEMOPM),
                                     .semume = SEMAPHORE_OPERATIONS_MAX,
                                     .semusz = now ? (int)ipc_ids_count(&sets) : SEMUSZ,
                                     .semvmx = SEMAPHORE_VALUE_MAX,
                                     .semaem = now ? (int)semaphore_count : SEMAPHORE_VALUE_MAX};
    return program_give(at, &reported, sizeof reported) ? ipc_ids_last_place(&sets) : -EFAULT;
}

static void free_set(struct set *set)
{
    for (struct sem_undo *sem_undo = set->undo_list, *next; sem_undo != NULL; sem_undo = next) {
        next = sem_undo->next;
        free_undoing(set, sem_undo);
    }
    semaphore_count -= set->count;
    ipc_ids_remove(&sets, &set->perm);
    note_release();
    task_event(set);
    free(set);
}

void semaphores_remove_all(uint32_t namespace)
{
    uint64_t place = 0;
    for (struct set *set; (set = ipc_ids_take_next(&sets, namespace, &place)) != NULL;)
        free_set(set);
}

static int64_t remove_set(struct set *set)
{
    int64_t error = ipc_perm_may_change(&set->perm);
    if (error == 0)
        free_set(set);
    return error;
}

static int64_t report_all(const struct set *set, uint64_t to)
{
    uint16_t *values = task_scratch(set->count * sizeof *values);
    if (values == NULL)
        return -ENOMEM;
    for (unsigned i = 0; i < set->count; i++)
        values[i] = set->semaphores[i].value;
    return program_give(to, values, set->count * sizeof *values) ? 0 : -EFAULT;
}

static int64_t set_all(struct set *set, uint64_t from)
{
    size_t bytes = set->count * sizeof(uint16_t);
    uint16_t *values = malloc(bytes);
    int64_t error = values == NULL ? -ENOMEM : program_take(values, from, bytes) ? 0 : -EFAULT;
    for (unsigned i = 0; i < set->count && error == 0; i++)
        error = values[i] > SEMAPHORE_VALUE_MAX ? -ERANGE : 0;
    if (error == 0)
        set_values(set, 0, values, set->count);
    free(values);
    if (error != 0)
        return error;
    set->perm.ctime_s = ipc_now_s();
    task_event(set);
    return 0;
}

static int64_t control_one(struct set *set, int which, int command, uint64_t argument)
{
    if (which < 0 || (unsigned)which >= set->count)
        return -EINVAL;
    struct semaphore *semaphore = &set->semaphores[which];
    switch (command) {
    case GETVAL:
        return semaphore->value;
    case GETPID:
        return pid_of(semaphore->process);
    case GETNCNT:
        return semaphore->semncnt;
    case GETZCNT:
        return semaphore->semzcnt;
    default: /* SETVAL */
        if ((int)argument < 0 || (int)argument > SEMAPHORE_VALUE_MAX)
            return -ERANGE;
        set_values(set, (unsigned)which, &(uint16_t){(uint16_t)argument}, 1);
        set->perm.ctime_s = ipc_now_s();
        task_event(set);
        return 0;
    }
}

int64_t linux_semctl(int number, int which, int command, uint64_t argument)
{
    struct semid64_ds wanted;
    if (number >= 0 && (command == IPC_INFO || command == SEM_INFO))
        return report_limits(command == SEM_INFO, argument);
    bool by_place = command == SEM_STAT || command == SEM_STAT_ANY;
    struct set *set = by_place ? ipc_ids_at(&sets, number) : set_of(number);
    if (set == NULL)
        return -EINVAL;
    if (command == IPC_RMID)
        return remove_set(set);
    if (command == IPC_SET)
        return program_take(&wanted, argument, sizeof wanted)
                   ? ipc_perm_set(&set->perm, &wanted.sem_perm)
                   : -EFAULT;
    bool changes = command == SETVAL || command == SETALL;
    int64_t error =
        command == SEM_STAT_ANY ? 0 : ipc_perm_check(&set->perm, changes ? MAY_WRITE : MAY_READ);
    if (error != 0)
        return error;
    switch (command) {
    case IPC_STAT:
    case SEM_STAT:
    case SEM_STAT_ANY:
        error = report_state(set, argument);
        return error != 0 || !by_place ? error : set->perm.number;
    case GETALL:
        return report_all(set, argument);
    case SETALL:
        return set_all(set, argument);
    case GETVAL:
    case GETPID:
    case GETNCNT:
    case GETZCNT:
    case SETVAL:
        return control_one(set, which, command, argument);
    default:
        return -EINVAL;
    }
}

int64_t proc_fill_semaphores(struct text *text, const struct inode *inode, uint64_t *next)
{
    (void)inode;
    if (*next == 0)
        text_add(text, "       key      semid perms      nsems   uid   gid  cuid  cgid      otime"
                       "      ctime\n");
    for (unsigned lines = 0; lines < IPC_IDS_PART_LINES; lines++) {
        const struct set *set = ipc_ids_next(&sets, next);
        if (set == NULL)
            return 0;
        const struct kern_ipc_perm *perm = &set->perm;
        text_add(text, "%10d %10d  %4o %10u %5u %5u %5u %5u %10lu %10lu\n", perm->key, perm->number,
                 ipc_perm_mode(perm), set->count, perm->user, perm->group, perm->cuid, perm->cgid,
                 set->operated_s, perm->ctime_s);
    }
    return 1;
}

struct table_use table_use_semaphores(void)
{
    return (struct table_use){semaphore_count, SEMAPHORES_ALL_MAX};
}
