#include "objects/linux/files/file.h"

#include <asm-generic/errno.h>
#include <asm/ioctls.h>
#include <asm/signal.h>
#include <linux/close_range.h>
#include <linux/fcntl.h>
#include <linux/fs.h>
#include <linux/poll.h>
#include <linux/sched.h>
#include <linux/stat.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/linux/entry/hooks.h"
#include "objects/linux/events/epoll.h"
#include "objects/linux/events/fasync.h"
#include "objects/linux/events/inotify.h"
#include "objects/linux/files/calls.h"
#include "objects/linux/files/fdtable.h"
#include "objects/linux/files/ficlone.h"
#include "objects/linux/files/leases.h"
#include "objects/linux/files/limits.h"
#include "objects/linux/files/locks.h"
#include "objects/linux/files/pipes.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/lib/sysctl.h"
#include "objects/linux/memory/pause.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/namespaces/context.h"
#include "objects/linux/namespaces/namespace.h"
#include "objects/linux/paging/prefault.h"
#include "objects/linux/process/census.h"
#include "objects/linux/process/load.h"
#include "objects/linux/process/shortage.h"
#include "objects/linux/process/throttle.h"

/* --- Numbers ---------------------------------------------------------------------------------- */

struct file *file_new(const struct file_operations *kind, uint32_t flags, void *state)
{
    struct file *file = calloc(1, sizeof *file);
    if (file != NULL)
        *file = (struct file){
            .kind = kind, .references = 1, .flags = flags, .state = state, .awaited = state};
    load_counters()->open_files += file != NULL;
    return file;
}

void file_release(struct file *file)
{
    if (--file->references > 0)
        return;
    epolls_forget(file);
    lease_drop(file);
    listener_forget(file);
    if (file->inode != NULL) {
        file->inode->writers -= file_is_writer(file);
        locks_drop(file->inode, file);
        if (!file_is_path(file))
            inotify_notify(file->inode, (file->flags & O_ACCMODE) == O_RDONLY ? IN_CLOSE_NOWRITE
                                                                              : IN_CLOSE_WRITE);
    }
    if (file->kind->close != NULL)
        file->kind->close(file);
    if (file->inode != NULL) {
        file->inode->open_count--;
        inode_release(file->inode);
    }
    mount_release(file->mount);
    load_counters()->open_files -= load_counters()->open_files > 0;
    shortage_released(SHORTAGE_OPEN_FILES, load_counters()->open_files,
                      sysctl_get(SYSCTL_FILE_MAX));
    free(file);
}

struct file *file_or_path_of(int number)
{
    return number_file(process_current(), number);
}

struct file *file_of(int fd)
{
    struct file *file = file_or_path_of(fd);
    return file == NULL || file_is_path(file) ? NULL : file;
}

bool file_allows(const struct file *file, bool writes)
{
    const uint32_t mode = file->flags & O_ACCMODE;
    return mode == O_RDWR || mode == (writes ? O_WRONLY : O_RDONLY);
}

struct inode *file_inode(struct file *file)
{
    if (file->inode == NULL && (file->inode = inode_new(file->kind->mode)) != NULL)
        file->inode->open_count++;
    return file->inode;
}

int64_t file_location(struct file *file, struct path *location)
{
    if (file == NULL)
        return -EBADF;
    *location = (struct path){file->mount, file_inode(file)};
    return location->inode == NULL ? -ENOMEM : 0;
}

static uint64_t weigh_file(const struct file *file)
{
    return CENSUS_WHOLE / file->references;
}

static uint64_t count_files(uint32_t user)
{
    return census_sum_files(user, weigh_file) / CENSUS_WHOLE;
}

/* The new file is counted already. As on Linux, CAP_SYS_ADMIN may exceed fs.file-max. */
static bool admits_new_file(void)
{
    return credentials_capable(credentials_current(), CAP_SYS_ADMIN) ||
           shortage_admits(SHORTAGE_OPEN_FILES, load_counters()->open_files - 1, 1,
                           sysctl_get(SYSCTL_FILE_MAX), count_files);
}

int64_t file_install_fd(struct file *file, int least, bool cloexec)
{
    if (file == NULL)
        return -ENOMEM;
    const bool is_refused = file->references == 1 && !admits_new_file();
    int64_t number = is_refused ? -ENFILE : number_give(process_current(), file, least, cloexec);
    if (number < 0)
        file_release(file);
    return number;
}

void file_leave(struct file *file, const struct process *process)
{
    if (file->inode != NULL && !file_is_path(file))
        locks_drop(file->inode, process);
    if (file->kind->flush != NULL)
        file->kind->flush(file, process);
}

static void close_number(struct process *process, int number)
{
    struct file *file = number_take(process, number);
    file_leave(file, process);
    context_note_close(process, file);
    file_release(file);
}

void files_close_all(struct process *process)
{
    context_end_process(process);
    for (int i = number_next(process, 0); i >= 0; i = number_next(process, i + 1))
        close_number(process, i);
    fdtable_free(process);
}

/* For the current process. `closed` counts, so that few descriptors are closed at once. */
static void close_and_pause(int number, unsigned *closed)
{
    close_number(process_current(), number);
    if (++*closed % CLOSES_AT_ONCE == 0)
        pause_if_overdue();
}

void files_close_for_exec(struct process *process)
{
    if (context_shares_files(process) && context_unshare(CLONE_FILES) == NULL) {
        process_end(process, SIGKILL);
        return;
    }
    unsigned closed = 0;
    for (int i = number_next(process, 0); i >= 0; i = number_next(process, i + 1)) {
        if (number_closes(process, i))
            close_and_pause(i, &closed);
    }
}

void files_close_for_exit(void)
{
    const struct process *process = process_current();
    unsigned closed = 0;
    if (context_shares_files(process))
        return;
    for (int i = number_next(process, 0); i >= 0 && process->tasks == 1;
         i = number_next(process, i + 1))
        close_and_pause(i, &closed);
}

int64_t linux_close(int fd)
{
    struct file *file = file_or_path_of(fd);
    if (file == NULL)
        return -EBADF;
    if (process_current()->is_builtin)
        syscall_hooks.close(file);
    const bool lingers = file->kind->must_linger != NULL && file->kind->must_linger(file);
    if (lingers)
        file_hold(file);
    close_number(process_current(), fd);
    if (lingers)
        file->kind->linger(file);
    return 0;
}

int64_t linux_close_range(unsigned first, unsigned last, unsigned flags)
{
    struct process *process = process_current();
    if ((flags & ~(unsigned)(CLOSE_RANGE_UNSHARE | CLOSE_RANGE_CLOEXEC)) != 0 || first > last)
        return -EINVAL;
    int64_t error = (flags & CLOSE_RANGE_UNSHARE) != 0 ? linux_unshare(CLONE_FILES) : 0;
    if (error != 0 || first >= FILES_MAX)
        return error;
    unsigned closed = 0;
    for (int i = number_next(process, (int)first); i >= 0 && (unsigned)i <= last;
         i = number_next(process, i + 1)) {
        if ((flags & CLOSE_RANGE_CLOEXEC) != 0)
            number_set_closes(process, i, true);
        else
            close_and_pause(i, &closed);
    }
    return 0;
}

int64_t linux_dup(int number)
{
    return linux_fcntl(number, F_DUPFD, 0);
}

int64_t linux_dup3(int from, int to, uint32_t flags)
{
    struct process *process = process_current();
    struct file *file = file_or_path_of(from);
    if (from == to || (flags & ~(uint32_t)O_CLOEXEC) != 0)
        return -EINVAL;
    if (file == NULL || to < 0 || (uint64_t)to >= process_limit(process, RLIMIT_NOFILE))
        return -EBADF;
    if (file_or_path_of(to) != NULL)
        close_number(process, to);
    int64_t given = number_set(process, to, file, (flags & O_CLOEXEC) != 0);
    file->references += given >= 0;
    return given;
}

int64_t linux_dup2(int from, int to)
{
    if (from == to)
        return file_or_path_of(from) == NULL ? -EBADF : to;
    return linux_dup3(from, to, 0);
}

#define CHANGEABLE (O_NONBLOCK | O_APPEND | O_DIRECT | O_NOATIME)

/* What can be asked of a name, too. -ENOSYS: the command is another one. */
static int64_t control_number(struct file *file, int number, int command, uint64_t argument)
{
    switch (command) {
    case F_DUPFD:
    case F_DUPFD_CLOEXEC:
        if (argument >= process_limit(process_current(), RLIMIT_NOFILE))
            return -EINVAL;
        file->references++;
        return file_install_fd(file, (int)argument, command == F_DUPFD_CLOEXEC);
    case F_GETFD:
        return number_closes(process_current(), number);
    case F_SETFD:
        number_set_closes(process_current(), number, (argument & FD_CLOEXEC) != 0);
        return 0;
    case F_GETFL:
        return file->flags;
    default:
        return -ENOSYS;
    }
}

int64_t linux_fcntl(int fd, int command, uint64_t argument)
{
    struct file *file = file_or_path_of(fd);
    if (file == NULL)
        return -EBADF;
    int64_t result = control_number(file, fd, command, argument);
    if (result != -ENOSYS)
        return result;
    if (file_is_path(file))
        return -EBADF;
    switch (command) {
    case F_GETLEASE:
        return lease_get(file);
    case F_SETLEASE:
        return lease_set(file, fd, (int)argument);
    case F_SETFL:
        if ((argument & ~file->flags & O_NOATIME) != 0 && file->inode != NULL &&
            !credentials_own_inode(file->inode))
            return -EPERM;
        file->flags = (file->flags & ~(uint32_t)(CHANGEABLE | FASYNC)) |
                      ((uint32_t)argument & (CHANGEABLE | FASYNC));
        return listener_switch(file, fd, (argument & FASYNC) != 0);
    case F_SETPIPE_SZ:
    case F_GETPIPE_SZ:
        return pipe_control_bytes(file, command == F_SETPIPE_SZ, argument);
    case F_GETLK:
    case F_SETLK:
    case F_SETLKW:
    case F_OFD_GETLK:
    case F_OFD_SETLK:
    case F_OFD_SETLKW:
        return locks_control(file, command, argument);
    case F_GET_SEALS:
    case F_ADD_SEALS:
        return file_control_seals(file, command == F_ADD_SEALS, (uint32_t)argument);
    default:
        return listener_control(file, command, argument);
    }
}

/* --- Bytes ------------------------------------------------------------------------------------ */

uint64_t file_deadline(uint64_t timeout_ns)
{
    return timeout_ns == 0 ? ABI_NEVER : abi_clock() + timeout_ns;
}

void file_hold(struct file *file)
{
    struct file **held = task_current()->held;
    if (held[0] == file || held[1] == file)
        return;
    struct file **place = held[0] == NULL ? &held[0] : &held[1];
    if (*place != NULL)
        file_release(*place);
    file->references++;
    *place = file;
}

void files_release_held(struct task *task)
{
    for (unsigned i = 0; i < 2; i++) {
        struct file *file = task->held[i];
        task->held[i] = NULL;
        if (file != NULL)
            file_release(file);
    }
}

int64_t file_wait(struct file *file, const void *what, uint64_t deadline_ns)
{
    if (task_current()->record.must_not_wait)
        return -EAGAIN;
    file_hold(file);
    return task_wait(what, deadline_ns) != 0 ? -ERESTARTSYS : 0;
}

int64_t file_wait_for_change(struct file *file, uint64_t deadline_ns)
{
    struct observer observer = {.kind = OBSERVER_TASK, .task = task_current()};
    file_hold(file);
    observer_join(&observer, file);
    int64_t error = task_wait(task_current(), deadline_ns);
    observer_leave(&observer);
    return error;
}

bool file_pause(struct file *file, uint64_t done, uint64_t moved)
{
    const struct task *task = task_current();
    /* A key at a terminal can cost as much as a page of a file. Short writes stay whole. */
    const bool is_overdue =
        entry_watch.tick_is_due && S_ISCHR(file->kind->mode) && done > PIPE_WHOLE_BYTES;
    if ((done / READ_CHUNK_BYTES == (done - moved) / READ_CHUNK_BYTES && !is_overdue) ||
        !thread_yield_is_due())
        return true;
    file_hold(file);
    throttle_yield();
    return !task->ends && !task->process->ending;
}

/* Programs may have much more room than there is to read: only so much of their memory is brought as
 * one piece can need. Of what has no positions one piece is enough. */
static int64_t read_once(struct file *file, uint64_t to, size_t bytes)
{
    for (size_t done = 0;;) {
        size_t chunk = bytes - done < READ_CHUNK_BYTES ? bytes - done : READ_CHUNK_BYTES;
        size_t room = chunk;
        void *buffer = program_write(to + done, &room);
        int64_t got = room == 0 && chunk > 0 ? -EFAULT : file->kind->read(file, buffer, room);
        if (got < 0)
            return done > 0 ? (int64_t)done : got;
        done += (size_t)got;
        if ((size_t)got < chunk || done == bytes || !file->kind->seeks ||
            !file_pause(file, done, chunk) ||
            prefault_chunk(file, file->position, to + done, bytes - done, false) == -EIO)
            return (int64_t)done;
    }
}

int64_t file_read(struct file *file, uint64_t to, size_t bytes)
{
    if (file->kind->read == NULL)
        return -EINVAL;
    if (!program_could_have(to, bytes))
        return -EFAULT;
    bytes = bytes < CALL_BYTES_MAX ? bytes : CALL_BYTES_MAX;
    uint64_t deadline_ns = file_deadline(file->read_timeout_ns);
    for (;;) {
        int64_t got = read_once(file, to, bytes);
        if (got > 0 && file->inode != NULL)
            inotify_notify(file->inode, IN_ACCESS);
        if (got != -EAGAIN || (file->flags & O_NONBLOCK) != 0)
            return got;
        if (deadline_ns != ABI_NEVER && abi_clock() >= deadline_ns)
            return got;
        uint64_t due_ns = file_due_ns(file);
        int64_t error = file_wait(file, file->awaited, due_ns < deadline_ns ? due_ns : deadline_ns);
        if (error != 0)
            return error;
    }
}

/* One try. What is written as a whole is read as a whole: of others a part will do. */
static int64_t write_once(struct file *file, const void *own, uint64_t from, size_t bytes)
{
    bool in_parts = file->kind->seeks || file->kind == &file_pipe;
    if ((in_parts || file->kind == &file_terminal) && bytes > READ_CHUNK_BYTES)
        bytes = READ_CHUNK_BYTES;
    size_t reached = bytes;
    const void *data = own != NULL ? own : program_read(from, &reached);
    if (reached < bytes && (reached == 0 || !in_parts))
        return -EFAULT;
    if (own == NULL && !file->kind->tolerates_races)
        programs_stop_writing(data, reached);
    int64_t taken = file->kind->write(file, data, reached);
    if (taken > 0 && file->inode != NULL)
        inotify_notify(file->inode, IN_MODIFY);
    return taken;
}

/* How many of these bytes the call wrote before it was restarted; it skips them. */
static size_t written_before(size_t bytes)
{
    struct call_record *record = &task_current()->record;
    size_t before = record->done - record->passed;
    before = before < bytes ? before : bytes;
    record->passed += before;
    return before;
}

/* Like an eventfd, which takes one value from each buffer. */
static bool is_anonymous(const struct file *file)
{
    return (file->kind->mode & S_IFMT) == 0;
}

/* `own` NULL: from the program's memory. */
static int64_t write_all(struct file *file, const char *own, uint64_t from, size_t bytes)
{
    if (file->kind->write == NULL)
        return -EINVAL;
    if (own == NULL && !program_could_have(from, bytes))
        return -EFAULT;
    bytes = bytes < CALL_BYTES_MAX ? bytes : CALL_BYTES_MAX;
    uint64_t deadline_ns = file_deadline(file->write_timeout_ns);
    struct call_record *record = &task_current()->record;
    size_t done = written_before(bytes);
    if (done > 0 && done == bytes)
        return (int64_t)done;
    for (;;) {
        int64_t taken =
            write_once(file, own == NULL ? NULL : own + done, from + done, bytes - done);
        if (taken >= 0) {
            done += (size_t)taken;
            record->done += (size_t)taken;
            record->passed += (size_t)taken;
            if (done >= bytes || taken == 0 || is_anonymous(file) ||
                !file_pause(file, done, (size_t)taken))
                return (int64_t)done;
            if (own == NULL && taken == READ_CHUNK_BYTES &&
                prefault_chunk(file, file->position, from + done, bytes - done, true) == -EIO)
                return (int64_t)done;
            continue;
        }
        if (taken == -EPIPE && !file->no_sigpipe && (done == 0 || file->kind == &file_pipe))
            signal_send(process_current(), NULL, SIGPIPE);
        bool waits = taken == -EAGAIN && (file->flags & O_NONBLOCK) == 0 &&
                     (deadline_ns == ABI_NEVER || abi_clock() < deadline_ns);
        const void *room = file->awaited_too != NULL ? file->awaited_too : file->awaited;
        int64_t error = waits ? file_wait(file, room, deadline_ns) : taken;
        if (error != 0)
            return task_part((int64_t)done, error);
    }
}

int64_t file_write(struct file *file, uint64_t from, size_t bytes)
{
    return write_all(file, NULL, from, bytes);
}

int64_t file_write_own(struct file *file, const void *data, size_t bytes)
{
    return write_all(file, data, 0, bytes);
}

unsigned file_ready(struct file *file)
{
    unsigned ready = file->kind->poll == NULL ? POLLIN | POLLOUT : file->kind->poll(file);
    return ready | ((ready & POLLIN) != 0 ? POLLRDNORM : 0) |
           ((ready & POLLOUT) != 0 ? POLLWRNORM : 0);
}

uint64_t file_due_ns(const struct file *file)
{
    return file->kind->due_ns == NULL ? ABI_NEVER : file->kind->due_ns(file);
}

int64_t linux_read(int fd, uint64_t to, size_t bytes)
{
    struct file *file = file_of(fd);
    if (file == NULL || !file_allows(file, false))
        return -EBADF;
    if (file->kind->read_call != NULL)
        return file->kind->read_call(file, to, bytes);
    return file_read(file, to, bytes);
}

int64_t linux_write(int fd, uint64_t from, size_t bytes)
{
    struct file *file = file_of(fd);
    if (file == NULL || !file_allows(file, true))
        return -EBADF;
    return file_write(file, from, bytes);
}

/* --- Several pieces at once ------------------------------------------------------------------- */

int64_t iovecs_import(uint64_t at, int64_t count, struct user_iovec **iovecs)
{
    if (count < 0 || count > IOVECS_MAX)
        return -EINVAL;
    size_t bytes = (size_t)count * sizeof **iovecs, left = CALL_BYTES_MAX;
    struct user_iovec *taken = task_scratch(bytes);
    if (taken == NULL)
        return -ENOMEM;
    if (!program_take(taken, at, bytes))
        return -EFAULT;
    for (int64_t i = 0; i < count; i++) {
        if ((int64_t)taken[i].bytes < 0)
            return -EINVAL;
    }
    for (int64_t i = 0; i < count; i++) {
        if (!program_could_have(taken[i].base, taken[i].bytes))
            return -EFAULT;
        taken[i].bytes = taken[i].bytes < left ? taken[i].bytes : left;
        left -= taken[i].bytes;
    }
    *iovecs = taken;
    return 0;
}

/* What is written to a pipe at once stands there without a gap, whoever else writes. */
static int64_t write_together(struct file *file, const struct user_iovec *iovecs, int count,
                              size_t bytes)
{
    size_t taken = 0;
    char *all = task_scratch(bytes);
    if (all == NULL)
        return -ENOMEM;
    for (int i = 0; i < count; taken += iovecs[i++].bytes) {
        if (!program_take(all + taken, iovecs[i].base, iovecs[i].bytes))
            return -EFAULT;
    }
    return file_write_own(file, all, bytes);
}

/* One after the other; a short one is the last. Only the first one waits for something to read. */
static int64_t move_iovecs(int fd, uint64_t at, int count, bool writes)
{
    struct user_iovec *iovecs;
    size_t bytes = 0;
    struct file *file = file_of(fd);
    if (file == NULL || !file_allows(file, writes))
        return -EBADF;
    if (file->kind->readv_call != NULL)
        return (writes ? file->kind->writev_call : file->kind->readv_call)(file, at, count);
    int64_t done = 0, error = iovecs_import(at, count, &iovecs);
    if (error != 0)
        return error;
    for (int i = 0; i < count; i++)
        bytes += iovecs[i].bytes;
    if (writes && !file->kind->seeks && !is_anonymous(file) && bytes > 0 &&
        bytes <= PIPE_WHOLE_BYTES)
        return write_together(file, iovecs, count, bytes);
    struct call_record *record = &task_current()->record;
    record->has_read_packet = false;
    for (int i = 0; i < count; i++) {
        if (iovecs[i].bytes == 0)
            continue;
        if (!writes && done > 0 && (record->has_read_packet || (file_ready(file) & POLLIN) == 0))
            break;
        record->has_more_room = (size_t)done + iovecs[i].bytes < bytes;
        int64_t moved = writes ? file_write(file, iovecs[i].base, iovecs[i].bytes)
                               : file_read(file, iovecs[i].base, iovecs[i].bytes);
        if (moved < 0)
            return task_part(done, moved);
        done += moved;
        if ((size_t)moved < iovecs[i].bytes || !file_pause(file, (size_t)done, (size_t)moved))
            break;
    }
    return done;
}

int64_t linux_readv(int fd, uint64_t iovecs, int count)
{
    return move_iovecs(fd, iovecs, count, false);
}

int64_t linux_writev(int fd, uint64_t iovecs, int count)
{
    return move_iovecs(fd, iovecs, count, true);
}

int64_t linux_fsync(int fd)
{
    const struct file *file = file_of(fd);
    if (file == NULL)
        return -EBADF;
    bool is_kept = file->kind == &file_regular || file->kind == &file_directory;
    return is_kept ? 0 : -EINVAL; /* what a world has said is committed, all of it */
}

int64_t linux_syncfs(int fd)
{
    return file_of(fd) == NULL ? -EBADF : 0;
}

/* --- ioctl ------------------------------------------------------------------------------------ */

int64_t ioctl_put_int(uint64_t argument, int32_t value)
{
    return program_give(argument, &value, sizeof value) ? 0 : -EFAULT;
}

static int64_t set_flag(struct file *file, int number, uint32_t flag, uint64_t argument)
{
    int32_t on;
    if (!program_take(&on, argument, sizeof on))
        return -EFAULT;
    file->flags = (file->flags & ~flag) | (on != 0 ? flag : 0);
    return flag == FASYNC ? listener_switch(file, number, on != 0) : 0;
}

int64_t linux_ioctl(int fd, uint64_t request, uint64_t argument)
{
    struct file *file = file_of(fd);
    if (file == NULL)
        return -EBADF;
    switch ((uint32_t)request) {
    case FIONBIO:
        return set_flag(file, fd, O_NONBLOCK, argument);
    case FIOASYNC:
        return set_flag(file, fd, FASYNC, argument);
    case FICLONE:
    case FICLONERANGE:
        return ficlone_ioctl(file, (uint32_t)request, argument);
    case FIONCLEX:
    case FIOCLEX:
        number_set_closes(process_current(), fd, (uint32_t)request == FIOCLEX);
        return 0;
    default:
        break;
    }
    int64_t result = listener_ioctl(file, (uint32_t)request, argument);
    if (result != -ENOTTY || file->kind->ioctl == NULL)
        return result;
    return file->kind->ioctl(file, request, argument);
}
