/* System V message queues (sysvipc(7)). */
#include <asm-generic/errno.h>
#include <linux/msg.h>
#include <stdlib.h>

#include "objects/core/abi_calls.h"
#include "objects/linux/ipc/calls.h"
#include "objects/linux/ipc/ipc_message.h"
#include "objects/linux/ipc/keys.h"
#include "objects/linux/lib/sysctl.h"
#include "objects/linux/lib/table_use.h"
#include "objects/linux/lib/text.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/shortage.h"
#include "objects/linux/process/task.h"

struct msg_queue {
    struct kern_ipc_perm perm;
    struct ipc_messages ipc_messages;
    uint64_t bytes_max; /* and so many messages, as they may be empty */
    uint64_t sent_s, received_s;
    int sender, receiver;
    uint64_t reserved[2];
};

static struct ipc_ids msg_queues;

static uint64_t count_queues(uint32_t user)
{
    return ipc_ids_sum(&msg_queues, user, NULL);
}

static uint64_t weigh_messages(const void *queue)
{
    return ipc_messages_cost(&((const struct msg_queue *)queue)->ipc_messages);
}

uint64_t msg_queues_count_bytes(uint32_t user)
{
    return ipc_ids_sum(&msg_queues, user, weigh_messages);
}

int64_t linux_msgget(int32_t key, int flags)
{
    struct kern_ipc_perm *found;
    int64_t error = ipc_ids_find(&msg_queues, key, flags, &found);
    if (error != 0 || found != NULL)
        return error != 0 ? error : found->number;
    if (!shortage_admits(SHORTAGE_MESSAGE_QUEUES, msg_queues.count, 1, sysctl_get(SYSCTL_MSGMNI),
                         count_queues))
        return -ENOSPC;
    struct msg_queue *queue = calloc(1, sizeof *queue);
    if (queue == NULL)
        return -ENOMEM;
    queue->bytes_max = sysctl_get(SYSCTL_MSGMNB);
    return ipc_ids_add(&msg_queues, &queue->perm, key, flags);
}

/* Until something has happened to it. */
static int64_t await(const struct msg_queue *queue)
{
    int number = queue->perm.number;
    int64_t error = task_wait(queue, ABI_NEVER) != 0 ? -ERESTARTNOHAND : 0;
    return ipc_ids_lookup(&msg_queues, number) == NULL ? -EIDRM : error;
}

static int64_t await_room(const struct msg_queue *queue, size_t bytes, int flags)
{
    int64_t error;
    while ((error = ipc_perm_check(&queue->perm, MAY_WRITE)) == 0 &&
           (queue->ipc_messages.bytes + bytes > queue->bytes_max ||
            queue->ipc_messages.count >= queue->bytes_max)) {
        error = (flags & IPC_NOWAIT) != 0 ? -EAGAIN : await(queue);
        if (error != 0)
            break;
    }
    return error;
}

int64_t linux_msgsnd(int number, uint64_t from, size_t bytes, int flags)
{
    int64_t type;
    struct ipc_message *message;
    if (!program_take(&type, from, sizeof type))
        return -EFAULT;
    if (bytes > sysctl_get(SYSCTL_MSGMAX) || number < 0 || type < 1)
        return -EINVAL;
    int64_t error = ipc_message_new(from + sizeof type, bytes, type, &message);
    if (error != 0)
        return error;
    struct msg_queue *queue = ipc_ids_lookup(&msg_queues, number);
    error = queue == NULL ? -EINVAL : await_room(queue, bytes, flags);
    if (error != 0) {
        ipc_message_free(message);
        return error;
    }
    ipc_messages_insert(&queue->ipc_messages, queue->ipc_messages.last, message);
    queue->sender = process_current()->id;
    queue->sent_s = ipc_now_s();
    task_event(queue);
    return 0;
}

/* Of that type, of any other, the first of the lowest up to -type, or the one at that place. */
static struct ipc_message *choose(const struct ipc_messages *messages, int64_t type, int flags,
                                  struct ipc_message **before)
{
    struct ipc_message *chosen = NULL, *previous = NULL;
    int64_t place = 0;
    bool copies = (flags & MSG_COPY) != 0, lowest = type < 0 && !copies;
    for (struct ipc_message *message = messages->first; message != NULL; message = message->next) {
        bool fits = copies ? place++ == type
                    : lowest
                        ? -message->mark >= type && (chosen == NULL || message->mark < chosen->mark)
                        : type == 0 || (message->mark == type) != ((flags & MSG_EXCEPT) != 0);
        if (fits) {
            chosen = message;
            *before = previous;
            if (!lowest)
                break;
        }
        previous = message;
    }
    return chosen;
}

int64_t linux_msgrcv(int number, uint64_t to, size_t room, int64_t type, int flags)
{
    struct msg_queue *queue = ipc_ids_lookup(&msg_queues, number);
    bool copies = (flags & MSG_COPY) != 0;
    if (queue == NULL || (int64_t)room < 0 ||
        (copies && (flags & (MSG_EXCEPT | IPC_NOWAIT)) != IPC_NOWAIT))
        return -EINVAL;
    struct ipc_message *message, *before = NULL;
    for (;;) {
        int64_t error = ipc_perm_check(&queue->perm, MAY_READ);
        if (error == 0 && (message = choose(&queue->ipc_messages, type, flags, &before)) != NULL)
            break;
        if (error == 0)
            error = (flags & IPC_NOWAIT) != 0 ? -ENOMSG : await(queue);
        if (error != 0)
            return error;
    }
    if (message->bytes > room && (flags & MSG_NOERROR) == 0)
        return -E2BIG;
    size_t bytes = message->bytes < room ? message->bytes : room;
    bool is_given = program_give(to, &message->mark, sizeof message->mark) &&
                    program_give(to + sizeof message->mark, message->data, bytes);
    if (!copies) {
        ipc_message_free(ipc_messages_remove(&queue->ipc_messages, before));
        queue->receiver = process_current()->id;
        queue->received_s = ipc_now_s();
        task_event(queue);
    }
    return is_given ? (int64_t)bytes : -EFAULT;
}

/* --- Control ---------------------------------------------------------------------------------- */

static int64_t report_queue(const struct msg_queue *queue, uint64_t to)
{
    struct msqid64_ds reported = {.msg_stime = (long)queue->sent_s,
                                  .msg_rtime = (long)queue->received_s,
                                  .msg_ctime = (long)queue->perm.ctime_s,
                                  .msg_cbytes = queue->ipc_messages.bytes,
                                  .msg_qnum = queue->ipc_messages.count,
                                  .msg_qbytes = queue->bytes_max,
                                  .msg_lspid = pid_of(queue->sender),
                                  .msg_lrpid = pid_of(queue->receiver)};
    ipc_perm_stat(&queue->perm, &reported.msg_perm);
    return program_give(to, &reported, sizeof reported) ? 0 : -EFAULT;
}

static int64_t report_of_all(bool now, uint64_t to)
{
    struct msginfo reported = {.msgpool = now ? (int)ipc_ids_count(&msg_queues) : MSGPOOL,
                               .msgmap = now ? 0 : MSGMAP,
                               .msgtql = now ? 0 : MSGTQL,
                               .msgmax = (int)sysctl_get(SYSCTL_MSGMAX),
                               .msgmnb = (int)sysctl_get(SYSCTL_MSGMNB),
                               .msgmni = (int)sysctl_get(SYSCTL_MSGMNI),
                               .msgssz = MSGSSZ,
                               .msgseg = MSGSEG};
    for (int i = 0; now && i < (int)msg_queues.end; i++) {
        const struct msg_queue *queue = ipc_ids_at(&msg_queues, i);
        reported.msgmap += queue == NULL ? 0 : (int)queue->ipc_messages.count;
        reported.msgtql += queue == NULL ? 0 : (int)queue->ipc_messages.bytes;
    }
    return program_give(to, &reported, sizeof reported) ? ipc_ids_last_place(&msg_queues) : -EFAULT;
}

static int64_t set_queue(struct msg_queue *queue, uint64_t from)
{
    struct msqid64_ds wanted;
    if (!program_take(&wanted, from, sizeof wanted))
        return -EFAULT;
    if (queue == NULL)
        return -EINVAL;
    if (wanted.msg_qbytes > sysctl_get(SYSCTL_MSGMNB) &&
        !credentials_capable(credentials_current(), CAP_SYS_RESOURCE))
        return -EPERM;
    int64_t error = ipc_perm_set(&queue->perm, &wanted.msg_perm);
    if (error == 0) {
        queue->bytes_max = wanted.msg_qbytes;
        task_event(queue);
    }
    return error;
}

static void free_queue(struct msg_queue *queue)
{
    ipc_ids_remove(&msg_queues, &queue->perm);
    shortage_released(SHORTAGE_MESSAGE_QUEUES, msg_queues.count, sysctl_get(SYSCTL_MSGMNI));
    ipc_messages_clear(&queue->ipc_messages);
    task_event(queue);
    free(queue);
}

void msg_queues_remove_all(uint32_t namespace)
{
    uint64_t place = 0;
    for (struct msg_queue *queue;
         (queue = ipc_ids_take_next(&msg_queues, namespace, &place)) != NULL;)
        free_queue(queue);
}

static int64_t remove_queue(struct msg_queue *queue)
{
    int64_t error = ipc_perm_may_change(&queue->perm);
    if (error == 0)
        free_queue(queue);
    return error;
}

int64_t linux_msgctl(int number, int command, uint64_t user_at)
{
    bool by_place = command == MSG_STAT || command == MSG_STAT_ANY;
    struct msg_queue *queue = (by_place ? ipc_ids_at : ipc_ids_lookup)(&msg_queues, number);
    if (number >= 0 && (command == IPC_INFO || command == MSG_INFO))
        return report_of_all(command == MSG_INFO, user_at);
    if (number >= 0 && command == IPC_SET)
        return set_queue(queue, user_at);
    if (queue == NULL || (command != IPC_RMID && command != IPC_STAT && !by_place))
        return -EINVAL;
    if (command == IPC_RMID)
        return remove_queue(queue);
    int64_t error = command == MSG_STAT_ANY ? 0 : ipc_perm_check(&queue->perm, MAY_READ);
    if (error == 0)
        error = report_queue(queue, user_at);
    return error == 0 && by_place ? queue->perm.number : error;
}

int64_t proc_fill_queues(struct text *text, const struct inode *inode, uint64_t *next)
{
    (void)inode;
    if (*next == 0)
        text_add(text,
                 "       key      msqid perms      cbytes       qnum lspid lrpid   uid   gid  cuid"
                 "  cgid      stime      rtime      ctime\n");
    for (unsigned lines = 0; lines < IPC_IDS_PART_LINES; lines++) {
        const struct msg_queue *queue = ipc_ids_next(&msg_queues, next);
        if (queue == NULL)
            return 0;
        const struct kern_ipc_perm *perm = &queue->perm;
        text_add(text, "%10d %10d  %4o  %10lu %10lu %5d %5d %5u %5u %5u %5u %10lu %10lu %10lu\n",
                 perm->key, perm->number, ipc_perm_mode(perm), queue->ipc_messages.bytes,
                 queue->ipc_messages.count, pid_of(queue->sender), pid_of(queue->receiver),
                 perm->user, perm->group, perm->cuid, perm->cgid, queue->sent_s, queue->received_s,
                 perm->ctime_s);
    }
    return 1;
}

struct table_use table_use_message_queues(void)
{
    return (struct table_use){msg_queues.count, sysctl_get(SYSCTL_MSGMNI)};
}
