/* System V's queues of messages: msgget and its like. */
#include <asm-generic/errno.h>
#include <linux/msg.h>
#include <stdlib.h>

#include "objects/core/abi_calls.h"
#include "objects/linux/ipc/calls.h"
#include "objects/linux/ipc/keys.h"
#include "objects/linux/ipc/letters.h"
#include "objects/linux/lib/sysctl.h"
#include "objects/linux/lib/table_use.h"
#include "objects/linux/lib/text.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/shortage.h"
#include "objects/linux/process/task.h"

struct keyed_queue {
    struct keyed keyed;
    struct letters letters;
    uint64_t bytes_max; /* and so many messages, as they may be empty */
    uint64_t sent_s, received_s;
    int sender, receiver;
    uint64_t reserved[2];
};

static struct keyed_table keyed_queues;

int64_t linux_msgget(int32_t key, int flags)
{
    struct keyed *found;
    int64_t error = keyed_find(&keyed_queues, key, flags, &found);
    if (error != 0 || found != NULL)
        return error != 0 ? error : found->number;
    if (!shortage_admits(SHORTAGE_MESSAGE_QUEUES, keyed_queues.count, sysctl_get(SYSCTL_MSGMNI)))
        return -ENOSPC;
    struct keyed_queue *queue = calloc(1, sizeof *queue);
    if (queue == NULL)
        return -ENOMEM;
    queue->bytes_max = sysctl_get(SYSCTL_MSGMNB);
    return keyed_add(&keyed_queues, &queue->keyed, key, flags);
}

/* Until something has happened to it. */
static int64_t await(const struct keyed_queue *queue)
{
    int number = queue->keyed.number;
    int64_t error = task_wait(queue, ABI_NEVER) != 0 ? -ERESTARTNOHAND : 0;
    return keyed_of(&keyed_queues, number) == NULL ? -EIDRM : error;
}

static int64_t await_room(const struct keyed_queue *queue, size_t bytes, int flags)
{
    int64_t error;
    while ((error = keyed_may(&queue->keyed, MAY_WRITE)) == 0 &&
           (queue->letters.bytes + bytes > queue->bytes_max ||
            queue->letters.count >= queue->bytes_max)) {
        error = (flags & IPC_NOWAIT) != 0 ? -EAGAIN : await(queue);
        if (error != 0)
            break;
    }
    return error;
}

int64_t linux_msgsnd(int number, uint64_t from, size_t bytes, int flags)
{
    int64_t type;
    struct letter *letter;
    if (!program_take(&type, from, sizeof type))
        return -EFAULT;
    if (bytes > sysctl_get(SYSCTL_MSGMAX) || number < 0 || type < 1)
        return -EINVAL;
    int64_t error = letter_new(from + sizeof type, bytes, type, &letter);
    if (error != 0)
        return error;
    struct keyed_queue *queue = keyed_of(&keyed_queues, number);
    error = queue == NULL ? -EINVAL : await_room(queue, bytes, flags);
    if (error != 0) {
        letter_free(letter);
        return error;
    }
    letters_put(&queue->letters, queue->letters.last, letter);
    queue->sender = process_current()->id;
    queue->sent_s = keyed_now_s();
    task_event(queue);
    return 0;
}

/* Of that type, of any other, the first of the lowest up to -type, or the one at that place. */
static struct letter *choose(const struct letters *letters, int64_t type, int flags,
                             struct letter **before)
{
    struct letter *chosen = NULL, *previous = NULL;
    int64_t place = 0;
    bool copies = (flags & MSG_COPY) != 0, lowest = type < 0 && !copies;
    for (struct letter *letter = letters->first; letter != NULL; letter = letter->next) {
        bool fits = copies ? place++ == type
                    : lowest
                        ? -letter->mark >= type && (chosen == NULL || letter->mark < chosen->mark)
                        : type == 0 || (letter->mark == type) != ((flags & MSG_EXCEPT) != 0);
        if (fits) {
            chosen = letter;
            *before = previous;
            if (!lowest)
                break;
        }
        previous = letter;
    }
    return chosen;
}

int64_t linux_msgrcv(int number, uint64_t to, size_t room, int64_t type, int flags)
{
    struct keyed_queue *queue = keyed_of(&keyed_queues, number);
    bool copies = (flags & MSG_COPY) != 0;
    if (queue == NULL || (int64_t)room < 0 ||
        (copies && (flags & (MSG_EXCEPT | IPC_NOWAIT)) != IPC_NOWAIT))
        return -EINVAL;
    struct letter *letter, *before = NULL;
    for (;;) {
        int64_t error = keyed_may(&queue->keyed, MAY_READ);
        if (error == 0 && (letter = choose(&queue->letters, type, flags, &before)) != NULL)
            break;
        if (error == 0)
            error = (flags & IPC_NOWAIT) != 0 ? -ENOMSG : await(queue);
        if (error != 0)
            return error;
    }
    if (letter->bytes > room && (flags & MSG_NOERROR) == 0)
        return -E2BIG;
    size_t bytes = letter->bytes < room ? letter->bytes : room;
    bool is_given = program_give(to, &letter->mark, sizeof letter->mark) &&
                    program_give(to + sizeof letter->mark, letter->data, bytes);
    if (!copies) {
        letter_free(letters_take(&queue->letters, before));
        queue->receiver = process_current()->id;
        queue->received_s = keyed_now_s();
        task_event(queue);
    }
    return is_given ? (int64_t)bytes : -EFAULT;
}

/* --- Control ---------------------------------------------------------------------------------- */

static int64_t tell_queue(const struct keyed_queue *queue, uint64_t to)
{
    struct msqid64_ds told = {.msg_stime = (long)queue->sent_s,
                              .msg_rtime = (long)queue->received_s,
                              .msg_ctime = (long)queue->keyed.changed_s,
                              .msg_cbytes = queue->letters.bytes,
                              .msg_qnum = queue->letters.count,
                              .msg_qbytes = queue->bytes_max,
                              .msg_lspid = pid_of(queue->sender),
                              .msg_lrpid = pid_of(queue->receiver)};
    keyed_tell(&queue->keyed, &told.msg_perm);
    return program_give(to, &told, sizeof told) ? 0 : -EFAULT;
}

static int64_t tell_of_all(bool now, uint64_t to)
{
    struct msginfo told = {.msgpool = now ? (int)keyed_count(&keyed_queues) : MSGPOOL,
                           .msgmap = now ? 0 : MSGMAP,
                           .msgtql = now ? 0 : MSGTQL,
                           .msgmax = (int)sysctl_get(SYSCTL_MSGMAX),
                           .msgmnb = (int)sysctl_get(SYSCTL_MSGMNB),
                           .msgmni = (int)sysctl_get(SYSCTL_MSGMNI),
                           .msgssz = MSGSSZ,
                           .msgseg = MSGSEG};
    for (int i = 0; now && i < (int)keyed_queues.end; i++) {
        const struct keyed_queue *queue = keyed_at(&keyed_queues, i);
        told.msgmap += queue == NULL ? 0 : (int)queue->letters.count;
        told.msgtql += queue == NULL ? 0 : (int)queue->letters.bytes;
    }
    return program_give(to, &told, sizeof told) ? keyed_last_place(&keyed_queues) : -EFAULT;
}

static int64_t set_queue(struct keyed_queue *queue, uint64_t from)
{
    struct msqid64_ds wanted;
    if (!program_take(&wanted, from, sizeof wanted))
        return -EFAULT;
    if (queue == NULL)
        return -EINVAL;
    if (wanted.msg_qbytes > sysctl_get(SYSCTL_MSGMNB) &&
        !identity_can(identity_current(), CAP_SYS_RESOURCE))
        return -EPERM;
    int64_t error = keyed_set(&queue->keyed, &wanted.msg_perm);
    if (error == 0) {
        queue->bytes_max = wanted.msg_qbytes;
        task_event(queue);
    }
    return error;
}

static void free_queue(struct keyed_queue *queue)
{
    keyed_remove(&keyed_queues, &queue->keyed);
    shortage_released(SHORTAGE_MESSAGE_QUEUES, keyed_queues.count, sysctl_get(SYSCTL_MSGMNI));
    letters_clear(&queue->letters);
    task_event(queue);
    free(queue);
}

void keyed_queues_remove_all(uint32_t namespace)
{
    uint64_t place = 0;
    for (struct keyed_queue *queue;
         (queue = keyed_take_next(&keyed_queues, namespace, &place)) != NULL;)
        free_queue(queue);
}

static int64_t remove_queue(struct keyed_queue *queue)
{
    int64_t error = keyed_may_change(&queue->keyed);
    if (error == 0)
        free_queue(queue);
    return error;
}

int64_t linux_msgctl(int number, int command, uint64_t told)
{
    bool by_place = command == MSG_STAT || command == MSG_STAT_ANY;
    struct keyed_queue *queue = (by_place ? keyed_at : keyed_of)(&keyed_queues, number);
    if (number >= 0 && (command == IPC_INFO || command == MSG_INFO))
        return tell_of_all(command == MSG_INFO, told);
    if (number >= 0 && command == IPC_SET)
        return set_queue(queue, told);
    if (queue == NULL || (command != IPC_RMID && command != IPC_STAT && !by_place))
        return -EINVAL;
    if (command == IPC_RMID)
        return remove_queue(queue);
    int64_t error = command == MSG_STAT_ANY ? 0 : keyed_may(&queue->keyed, MAY_READ);
    if (error == 0)
        error = tell_queue(queue, told);
    return error == 0 && by_place ? queue->keyed.number : error;
}

int64_t proc_fill_queues(struct text *text, const struct node *node, uint64_t *next)
{
    (void)node;
    if (*next == 0)
        text_add(text,
                 "       key      msqid perms      cbytes       qnum lspid lrpid   uid   gid  cuid"
                 "  cgid      stime      rtime      ctime\n");
    for (unsigned lines = 0; lines < KEYED_PART_LINES; lines++) {
        const struct keyed_queue *queue = keyed_next(&keyed_queues, next);
        if (queue == NULL)
            return 0;
        const struct keyed *keyed = &queue->keyed;
        text_add(text, "%10d %10d  %4o  %10lu %10lu %5d %5d %5u %5u %5u %5u %10lu %10lu %10lu\n",
                 keyed->key, keyed->number, keyed_mode(keyed), queue->letters.bytes,
                 queue->letters.count, pid_of(queue->sender), pid_of(queue->receiver), keyed->user,
                 keyed->group, keyed->maker, keyed->maker_group, queue->sent_s, queue->received_s,
                 keyed->changed_s);
    }
    return 1;
}

struct table_use table_use_message_queues(void)
{
    return (struct table_use){keyed_queues.count, sysctl_get(SYSCTL_MSGMNI)};
}
