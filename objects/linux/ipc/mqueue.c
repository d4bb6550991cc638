/* POSIX message queues (mq_overview(7)). Each is an inode of the volume at /dev/mqueue. */
#include <asm-generic/errno.h>
#include <asm/siginfo.h>
#include <linux/fcntl.h>
#include <linux/mqueue.h>
#include <linux/poll.h>
#include <linux/stat.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/core/gates.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/paths.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/ipc/calls.h"
#include "objects/linux/ipc/ipc_message.h"
#include "objects/linux/ipc/ipc_namespace.h"
#include "objects/linux/ipc/limits.h"
#include "objects/linux/lib/sysctl.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/mounts/volume.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/census.h"
#include "objects/linux/process/shortage.h"
#include "objects/linux/time/clock.h"

#define STATE_BYTES 80 /* of the line that is read there */

/* struct sigevent */
struct notice {
    uint64_t value;
    int32_t signal, how;
};

struct mqueue {
    struct ipc_messages ipc_messages;
    uint64_t count_max, message_bytes_max;
    unsigned receivers; /* that wait */
    int noticed;        /* the process registered by mq_notify; 0: none */
    struct notice notice;
    uint32_t noticed_program; /* `exec_id` of that process when it asked; 0: not known */
    uint64_t reserved[1];
};

static uint64_t queues_limit(void)
{
    return shortage_limit_for_user(sysctl_get(SYSCTL_MQUEUE_QUEUES_MAX));
}

/* --- As a file -------------------------------------------------------------------------------- */

static int64_t queue_open(struct file *file)
{
    file->awaited = file->state = file->inode->bound;
    return 0;
}

static int64_t queue_read(struct file *file, void *buffer, size_t bytes)
{
    const struct mqueue *queue = file->state;
    const struct notice notice = queue->noticed != 0 ? queue->notice : (struct notice){0};
    char line[STATE_BYTES];
    size_t all =
        (size_t)snprintf(line, sizeof line, "QSIZE:%-10lu NOTIFY:%-5d SIGNO:%-5d NOTIFY_PID:%-6d\n",
                         queue->ipc_messages.bytes, notice.how,
                         notice.how == SIGEV_SIGNAL ? notice.signal : 0, pid_of(queue->noticed));
    if (file->position >= all)
        return 0;
    bytes = bytes < all - file->position ? bytes : all - file->position;
    memcpy(buffer, line + file->position, bytes);
    file->position += bytes;
    return (int64_t)bytes;
}

static unsigned queue_ready(struct file *file)
{
    const struct mqueue *queue = file->state;
    return (queue->ipc_messages.count > 0 ? POLLIN : 0u) |
           (queue->ipc_messages.count < queue->count_max ? POLLOUT : 0u);
}

static void queue_leave(struct file *file, const struct process *process)
{
    struct mqueue *queue = file->state;
    if (queue->noticed == process->id)
        queue->noticed = 0;
}

static void queue_end(struct inode *inode)
{
    struct mqueue *queue = inode->bound;
    ipc_messages_clear(&queue->ipc_messages);
    free(queue);
    shortage_released(SHORTAGE_POSIX_QUEUES, inode->volume->inodes, queues_limit());
}

KEPT(180)
static const struct file_operations queue_kind = {.seeks = true,
                                                  .mode = S_IFREG,
                                                  .open = queue_open,
                                                  .read = queue_read,
                                                  .poll = queue_ready,
                                                  .flush = queue_leave,
                                                  .evict = queue_end};

/* --- What a user holds ------------------------------------------------------------------------ */

static uint64_t weight_of(const struct inode *inode, bool in_bytes)
{
    if (inode->device != &queue_kind)
        return 0;
    return in_bytes ? ipc_messages_cost(&((const struct mqueue *)inode->bound)->ipc_messages) : 1;
}

/* In the caller's namespace. */
static uint64_t sum_named(uint32_t user, bool in_bytes)
{
    uint64_t sum = 0;
    for (const struct dentry *at = ipc_namespace_queues()->root->first; at != NULL; at = at->next)
        sum += at->inode->uid == user ? weight_of(at->inode, in_bytes) : 0;
    return sum;
}

static uint64_t weigh_unlinked(const struct file *file)
{
    if (file->kind != &queue_kind || file->inode->nlink > 0)
        return 0;
    return CENSUS_WHOLE / file->references / file->inode->open_count;
}

static uint64_t weigh_unlinked_bytes(const struct file *file)
{
    return file->kind == &queue_kind ? weigh_unlinked(file) * weight_of(file->inode, true) : 0;
}

static uint64_t count_queues(uint32_t user)
{
    return sum_named(user, false) + census_sum_files(user, weigh_unlinked) / CENSUS_WHOLE;
}

uint64_t mqueues_count_bytes(uint32_t user)
{
    return sum_named(user, true) + census_sum_files(user, weigh_unlinked_bytes) / CENSUS_WHOLE;
}

/* --- Names ------------------------------------------------------------------------------------ */

static int64_t look_for(uint64_t name, struct path_lookup *lookup)
{
    char text[PATH_BYTES_MAX];
    int64_t bytes = program_take_text(text, name, sizeof text);
    if (bytes <= 0)
        return bytes == 0 ? -ENOENT : bytes;
    if (strchr(text, '/') != NULL || strcmp(text, ".") == 0 || strcmp(text, "..") == 0)
        return -EACCES;
    if (bytes > NAME_BYTES_MAX)
        return -ENAMETOOLONG;
    struct inode *dir = ipc_namespace_queues()->root;
    const struct dentry *dentry = directory_lookup(dir, text);
    *lookup = (struct path_lookup){.dir = dir, .inode = dentry == NULL ? NULL : dentry->inode};
    strcpy(lookup->name, text);
    return 0;
}

static int64_t check_sizes(const struct mq_attr *sizes)
{
    bool is_free = credentials_capable(credentials_current(), CAP_SYS_RESOURCE);
    const uint64_t queues = ipc_namespace_queues()->inodes - 1; /* without the directory */
    if (!is_free &&
        !shortage_admits(SHORTAGE_POSIX_QUEUES, queues, 1, queues_limit(), count_queues))
        return -ENOSPC;
    if (sizes->mq_maxmsg <= 0 || sizes->mq_msgsize <= 0 ||
        sizes->mq_maxmsg >
            (is_free ? QUEUE_MESSAGES_MAX : (int64_t)sysctl_get(SYSCTL_MQUEUE_MSG_MAX)) ||
        sizes->mq_msgsize >
            (is_free ? QUEUE_MESSAGE_BYTES_MAX : (int64_t)sysctl_get(SYSCTL_MQUEUE_MSGSIZE_MAX)))
        return -EINVAL;
    uint64_t bytes = (uint64_t)(sizes->mq_maxmsg * sizes->mq_msgsize);
    return bytes > process_limit(process_current(), RLIMIT_MSGQUEUE) ? -EMFILE : 0;
}

static int64_t make_queue(struct path_lookup *lookup, uint32_t mode, const struct mq_attr *sizes)
{
    int64_t error = check_sizes(sizes);
    if (error != 0)
        return error;
    struct mqueue *queue = malloc(sizeof *queue);
    mode = directory_mode_for_new(lookup->dir, S_IFREG | (mode & 07777));
    lookup->inode = queue == NULL ? NULL : tree_add(lookup, mode);
    if (lookup->inode == NULL) {
        free(queue);
        return -ENOMEM;
    }
    *queue = (struct mqueue){.count_max = (uint64_t)sizes->mq_maxmsg,
                             .message_bytes_max = (uint64_t)sizes->mq_msgsize};
    lookup->inode->device = &queue_kind;
    lookup->inode->bound = queue;
    lookup->inode->size = STATE_BYTES;
    return 0;
}

int64_t linux_mq_open(uint64_t name, uint32_t flags, uint32_t mode, uint64_t sizes)
{
    static const unsigned rights[3] = {MAY_READ, MAY_WRITE, MAY_READ | MAY_WRITE};
    struct mq_attr wanted = {.mq_maxmsg = QUEUE_MESSAGES_USUAL, .mq_msgsize = MESSAGE_BYTES_MAX};
    struct path_lookup lookup;
    if (sizes != 0 && !program_take(&wanted, sizes, sizeof wanted))
        return -EFAULT;
    int64_t error = look_for(name, &lookup);
    if (error != 0)
        return error;
    if (lookup.inode == NULL)
        error = (flags & O_CREAT) == 0 ? -ENOENT : make_queue(&lookup, mode, &wanted);
    else if ((flags & (O_CREAT | O_EXCL)) == (O_CREAT | O_EXCL))
        error = -EEXIST;
    else if ((flags & O_ACCMODE) == O_ACCMODE)
        error = -EINVAL;
    else
        error = credentials_permit(credentials_current(), lookup.inode, rights[flags & O_ACCMODE]);
    return error != 0 ? error
                      : inode_open(lookup.inode, (flags & (O_ACCMODE | O_NONBLOCK)) | O_CLOEXEC);
}

int64_t linux_mq_unlink(uint64_t name)
{
    struct path_lookup lookup;
    int64_t error = look_for(name, &lookup);
    if (error == 0)
        error = lookup.inode == NULL ? -ENOENT : lookup_may_remove(&lookup);
    if (error == 0 && lookup_is_mount_point(&lookup))
        error = -EBUSY;
    if (error == 0)
        tree_unlink(&lookup);
    return error;
}

/* --- Messages --------------------------------------------------------------------------------- */

/* NULL: it is no queue, or was opened so. */
static struct file *queue_file(int fd, uint32_t unfit)
{
    struct file *file = file_of(fd);
    return file != NULL && file->kind == &queue_kind && (file->flags & O_ACCMODE) != unfit ? file
                                                                                           : NULL;
}

static int64_t take_deadline(uint64_t until, uint64_t *deadline_ns)
{
    struct linux_time time;
    *deadline_ns = ABI_NEVER;
    if (until == 0)
        return 0;
    if (!program_take(&time, until, sizeof time))
        return -EFAULT;
    if (!time_is_valid(&time))
        return -EINVAL;
    *deadline_ns = deadline_at(&time, true);
    return 0;
}

static int64_t await_ready(struct file *file, unsigned wanted, uint64_t deadline_ns)
{
    int64_t error = 0;
    while (error == 0 && (queue_ready(file) & wanted) == 0) {
        error = (file->flags & O_NONBLOCK) != 0      ? -EAGAIN
                : deadline_left_ns(deadline_ns) == 0 ? -ETIMEDOUT
                                                     : file_wait(file, file->state, deadline_ns);
    }
    return error;
}

static void give_notice(struct mqueue *queue)
{
    struct process *process = process_of(queue->noticed);
    const int sender = process == NULL ? 0 : pid_seen_by(process, process_current()->id);
    const struct signal_info info = {
        .number = queue->notice.signal,
        .code = SI_MESGQ,
        .words = {(uint32_t)sender | (uint64_t)credentials_current()->uids[REAL] << 32,
                  queue->notice.value}};
    queue->noticed = 0;
    /* A later program has not asked, and may have more rights than the one that did. */
    if (process != NULL && queue->noticed_program != 0 &&
        queue->noticed_program != process->exec_id)
        return;
    if (process != NULL && queue->notice.how == SIGEV_SIGNAL && info.number != 0)
        (void)signal_send_info(process, NULL, &info);
}

/* Behind all of the same or a higher priority. */
static void put_in_order(struct ipc_messages *messages, struct ipc_message *message)
{
    struct ipc_message *before = messages->last;
    if (before != NULL && before->mark < message->mark) {
        before = NULL;
        for (struct ipc_message *next = messages->first; next->mark >= message->mark;
             next = next->next)
            before = next;
    }
    ipc_messages_insert(messages, before, message);
}

int64_t linux_mq_timedsend(int number, uint64_t from, size_t bytes, uint32_t priority,
                           uint64_t until)
{
    uint64_t deadline_ns;
    struct ipc_message *message;
    int64_t error = take_deadline(until, &deadline_ns);
    if (error != 0 || priority >= QUEUE_PRIORITIES)
        return error != 0 ? error : -EINVAL;
    struct file *file = queue_file(number, O_RDONLY);
    if (file == NULL)
        return -EBADF;
    struct mqueue *queue = file->state;
    error = bytes > queue->message_bytes_max ? -EMSGSIZE
                                             : ipc_message_new(from, bytes, priority, &message);
    if (error != 0)
        return error;
    error = await_ready(file, POLLOUT, deadline_ns);
    if (error != 0) {
        ipc_message_free(message);
        return error;
    }
    put_in_order(&queue->ipc_messages, message);
    if (queue->noticed != 0 && queue->ipc_messages.count == queue->receivers + 1)
        give_notice(queue);
    inode_touch(file->inode);
    task_event(queue);
    return 0;
}

int64_t linux_mq_timedreceive(int number, uint64_t to, size_t room, uint64_t priority,
                              uint64_t until)
{
    uint64_t deadline_ns;
    int64_t error = take_deadline(until, &deadline_ns);
    struct file *file = queue_file(number, O_WRONLY);
    if (error != 0 || file == NULL)
        return error != 0 ? error : -EBADF;
    struct mqueue *queue = file->state;
    if (room < queue->message_bytes_max)
        return -EMSGSIZE;
    queue->receivers++;
    error = await_ready(file, POLLIN, deadline_ns);
    queue->receivers--;
    if (error != 0)
        return error;
    struct ipc_message *message = ipc_messages_remove(&queue->ipc_messages, NULL);
    uint32_t mark = (uint32_t)message->mark;
    bool is_given = (priority == 0 || program_give(priority, &mark, sizeof mark)) &&
                    program_give(to, message->data, message->bytes);
    int64_t bytes = (int64_t)message->bytes;
    ipc_message_free(message);
    inode_touch(file->inode);
    task_event(queue);
    return is_given ? bytes : -EFAULT;
}

/* --- Control ---------------------------------------------------------------------------------- */

int64_t linux_mq_notify(int number, uint64_t event)
{
    struct notice notice = {0};
    if (event != 0 && !program_take(&notice, event, sizeof notice))
        return -EFAULT;
    if (notice.how != SIGEV_NONE &&
        (notice.how != SIGEV_SIGNAL || (unsigned)notice.signal >= SIGNALS))
        return -EINVAL;
    struct file *file = queue_file(number, O_ACCMODE);
    if (file == NULL)
        return -EBADF;
    struct mqueue *queue = file->state;
    if (event == 0) {
        queue_leave(file, process_current());
        return 0;
    }
    if (queue->noticed != 0)
        return -EBUSY;
    queue->noticed = process_current()->id;
    queue->noticed_program = process_current()->exec_id;
    queue->notice = notice;
    return 0;
}

int64_t linux_mq_getsetattr(int number, uint64_t new, uint64_t old)
{
    struct mq_attr wanted = {0};
    if (new != 0 && !program_take(&wanted, new, sizeof wanted))
        return -EFAULT;
    if ((wanted.mq_flags & ~O_NONBLOCK) != 0)
        return -EINVAL;
    struct file *file = queue_file(number, O_ACCMODE);
    if (file == NULL)
        return -EBADF;
    const struct mqueue *queue = file->state;
    const struct mq_attr reported = {.mq_flags = file->flags & O_NONBLOCK,
                                     .mq_maxmsg = (long)queue->count_max,
                                     .mq_msgsize = (long)queue->message_bytes_max,
                                     .mq_curmsgs = (long)queue->ipc_messages.count};
    if (new != 0)
        file->flags = (file->flags & ~(uint32_t)O_NONBLOCK) | (uint32_t)wanted.mq_flags;
    return old == 0 || program_give(old, &reported, sizeof reported) ? 0 : -EFAULT;
}
