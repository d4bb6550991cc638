#include "objects/linux/procfs/proc.h"

#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/poll.h>
#include <linux/stat.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/gates.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/inode_operations.h"
#include "objects/linux/files/kmsg.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/lib/text.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/mounts/attach.h"
#include "objects/linux/mounts/calls.h"
#include "objects/linux/mounts/volume.h"
#include "objects/linux/namespaces/namespace.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/task.h"
#include "objects/linux/procfs/limits.h"

static void list_process(struct inode *dir);
static void list_processes(struct inode *dir);
static void list_tasks(struct inode *dir);
static int64_t fill_self(struct text *text, const struct inode *inode);
static int64_t fill_own_task(struct text *text, const struct inode *inode);

enum { SELF = PROC_A_FILE_STATE + 1, OWN_TASK, TASKS, ALL };

static const struct proc_file directories[] = {
    [PROC_A_PROCESS] = {.mode = S_IFDIR | 0555, .list = list_process},
    [PROC_A_TASK] = {.mode = S_IFDIR | 0555, .list = proc_list_task},
    [PROC_A_FILE] = {.mode = S_IFLNK | 0700, .fill = proc_fill_file, .target = proc_target_file},
    [PROC_A_FILE_STATE] = {.mode = S_IFREG | 0400, .fill = proc_fill_file_state, .secret = true},
    [SELF] = {"self", S_IFLNK | 0777, .fill = fill_self},
    [OWN_TASK] = {"thread-self", S_IFLNK | 0777, .fill = fill_own_task},
    [TASKS] = {"task", S_IFDIR | 0555, .list = list_tasks},
    [ALL] = {.mode = S_IFDIR | 0555, .list = list_processes}};

static const struct proc_file none[1];
static const struct proc_file *const tables[] = {[PROC_NONE] = none,
                                                 [PROC_DIRECTORIES] = directories,
                                                 [PROC_PROCESS] = proc_process_files,
                                                 [PROC_SYSTEM] = proc_system_files,
                                                 [PROC_NETWORK] = proc_network_files,
                                                 [PROC_SYSCTL] = proc_sysctl_files,
                                                 [PROC_SYSFS] = proc_sysfs_files,
                                                 [PROC_NET_SYSCTL] = proc_net_sysctl_files,
                                                 [PROC_SYSFS_CPU] = proc_sysfs_cpu_files};

const struct proc_file *proc_file_of(const struct inode *inode)
{
    return &tables[inode->generator >> 8][inode->generator & 255];
}

int proc_pid(const struct inode *inode, int id)
{
    return pid_in(volume_pid_namespace(inode), id);
}

/* The id may belong to a process outside the namespace by now. */
struct process *proc_process(const struct inode *inode)
{
    return proc_pid(inode, inode->owner) == 0 ? NULL : process_of(inode->owner);
}

struct task *proc_task(const struct inode *inode)
{
    struct task *task = task_of(inode->item != 0 ? inode->item : inode->owner);
    return task != NULL && task->process->id == inode->owner && proc_pid(inode, task->id) != 0
               ? task
               : NULL;
}

/* --- Text that is made when it is read -------------------------------------------------------- */

struct filled {
    struct text text; /* first: `state` is both */
    uint32_t changes; /* the count last reported */
};

bool proc_may_ptrace(const struct inode *inode)
{
    const struct process *process = proc_process(inode);
    return process == NULL || process_may_access(process, FILE_SYSTEM);
}

/* Asked at each reading, too: the process may have begun a program with more rights since the file
 * was opened. The file is empty then, as on Linux. */
static bool is_kept_secret(const struct inode *inode)
{
    return proc_file_of(inode)->secret && !proc_may_ptrace(inode);
}

static int64_t give_text(struct file *file, const struct text *text, void *buffer, size_t bytes)
{
    if (text->bytes <= file->position)
        return 0;
    size_t left = text->bytes - file->position, got = bytes < left ? bytes : left;
    memcpy(buffer, text->at + file->position, got);
    file->position += got;
    return (int64_t)got;
}

static int64_t fill_whole(struct text *text, const struct inode *inode)
{
    const struct proc_file *file = proc_file_of(inode);
    if (is_kept_secret(inode))
        return 0;
    if (file->fill != NULL)
        return file->fill(text, inode);
    int64_t more = 1; /* an earlier release has opened it */
    for (uint64_t next = 0; more > 0 && !text->failed;)
        more = file->fill_part(text, inode, &next);
    return more < 0 ? more : 0;
}

/* Regenerates only at offset 0, so that successive reads see one snapshot. */
static int64_t filled_read(struct file *file, void *buffer, size_t bytes)
{
    struct text *text = file->state;
    if (file->position == 0 || text->at == NULL) {
        text_free(text);
        int64_t error = fill_whole(text, file->inode);
        if (error != 0 || text->failed) {
            text_free(text);
            return error != 0 ? error : -ENOMEM;
        }
    }
    return give_text(file, text, buffer, bytes);
}

static int64_t filled_open(struct file *file)
{
    if (is_kept_secret(file->inode))
        return -EACCES;
    file->state = calloc(1, sizeof(struct filled));
    return file->state == NULL ? -ENOMEM : 0;
}

static int64_t filled_write(struct file *file, const void *data, size_t bytes)
{
    const struct proc_file *made = proc_file_of(file->inode);
    return made->store == NULL ? -EIO : made->store(file->inode, data, bytes);
}

static void filled_close(struct file *file)
{
    text_free(file->state);
    free(file->state);
}

KEPT(070)
const struct file_operations file_filled = {.seeks = true,
                                            .mode = S_IFREG | 0444,
                                            .open = filled_open,
                                            .read = filled_read,
                                            .write = filled_write,
                                            .close = filled_close};

static int64_t changing_open(struct file *file)
{
    const uint32_t *changes = proc_file_of(file->inode)->changes;
    if (changes == &mounts_changes)
        changes = mounts_changes_of(namespace_of(proc_process(file->inode), NAMESPACE_MOUNT));
    int64_t error = filled_open(file);
    if (error == 0)
        ((struct filled *)file->state)->changes = *changes;
    file_await(file, changes, NULL);
    return error;
}

/* Reports each change once, as on Linux. */
static unsigned changing_ready(struct file *file)
{
    struct filled *filled = file->state;
    uint32_t before = filled->changes;
    filled->changes = *(const uint32_t *)file->awaited;
    return POLLIN | (filled->changes != before ? POLLERR | POLLPRI : 0u);
}

KEPT(183)
const struct file_operations file_changing = {.seeks = true,
                                              .mode = S_IFREG | 0444,
                                              .open = changing_open,
                                              .read = filled_read,
                                              .write = filled_write,
                                              .poll = changing_ready,
                                              .close = filled_close};

/* --- Long text, which is made in parts -------------------------------------------------------- */

struct parts {
    struct text text; /* first: `state` is both */
    uint64_t next;
    bool is_whole;
    uint64_t reserved[2];
};

static int64_t parts_open(struct file *file)
{
    if (is_kept_secret(file->inode))
        return -EACCES;
    file->state = calloc(1, sizeof(struct parts));
    return file->state == NULL ? -ENOMEM : 0;
}

static void parts_reset(struct parts *parts)
{
    text_free(&parts->text);
    *parts = (struct parts){0};
}

/* Gives a page or more, like Linux. -EAGAIN: the position is far ahead, and was not reached yet. */
static int64_t parts_read(struct file *file, void *buffer, size_t bytes)
{
    struct parts *parts = file->state;
    bool continues = !parts->is_whole && parts->text.bytes == 0; /* after -EAGAIN */
    if (file->position == 0 && !continues)
        parts_reset(parts);
    uint64_t wanted = file->position + PAGE_BYTES;
    for (unsigned i = 0; i < PROC_PARTS_A_READ && !parts->is_whole && parts->text.bytes < wanted;
         i++) {
        int64_t more =
            is_kept_secret(file->inode)
                ? 0
                : proc_file_of(file->inode)->fill_part(&parts->text, file->inode, &parts->next);
        if (more < 0 || parts->text.failed) {
            parts_reset(parts);
            return more < 0 ? more : -ENOMEM;
        }
        parts->is_whole = more == 0;
    }
    if (!parts->is_whole && parts->text.bytes <= file->position)
        return -EAGAIN;
    return give_text(file, &parts->text, buffer, bytes);
}

/* At once: read(2) only yields before it continues. */
static uint64_t parts_due_ns(const struct file *file)
{
    (void)file;
    return 1;
}

KEPT(077)
static const struct file_operations file_parts = {.seeks = true,
                                                  .mode = S_IFREG | 0444,
                                                  .open = parts_open,
                                                  .read = parts_read,
                                                  .write = filled_write,
                                                  .due_ns = parts_due_ns,
                                                  .close = filled_close};

/* --- Inode operations ------------------------------------------------------------------------- */

static void note_listed(unsigned cost)
{
    if (task_current() != NULL)
        task_current()->record.proc_listed += cost;
}

static void list(struct inode *dir)
{
    if (task_current() != NULL && task_current()->record.proc_listed >= PROC_LISTED_MAX)
        return;
    note_listed(PROC_COST_OF_LISTING);
    proc_file_of(dir)->list(dir);
}

/* Whether `name` is up to date, or could be made so without a listing. */
static bool refresh_one(struct inode *dir, const char *name)
{
    const struct proc_file *file = proc_file_of(dir);
    long number = 0;
    const bool is_numeric = proc_parse_number(name, strlen(name), &number) && number == (int)number;
    if (file->list == proc_list_files || file->list == proc_list_file_states) {
        const struct process *process = proc_process(dir);
        const enum proc_numbered what =
            file->list == proc_list_files ? PROC_A_FILE : PROC_A_FILE_STATE;
        return is_numeric && process != NULL && number_file(process, (int)number) != NULL &&
               proc_add_number(dir, (int)number, what, process, (int)number) != NULL;
    }
    if (file != &directories[ALL])
        return false;
    const struct dentry *dentry = directory_lookup(dir, name);
    if (!is_numeric)
        return dentry != NULL;
    if (dentry == NULL && dir->entries % PROC_ADDED_MAX == 0)
        return false;
    /* Many programs look into /proc/self when they start. */
    const struct process *process =
        dentry != NULL ? proc_process(dentry->inode) : process_current();
    return process != NULL && number > 0 && proc_pid(dir, process->id) == number &&
           proc_add_number(dir, (int)number, PROC_A_PROCESS, process, 0) != NULL;
}

static void lookup(struct inode *dir, const char *name)
{
    if (dir->entries > PROC_RELISTED_MAX && refresh_one(dir, name))
        return;
    list(dir);
    if (dir->entries >= PROC_DESCRIPTORS_MAX)
        (void)refresh_one(dir, name);
}

static int64_t read_link(const struct inode *link, char *reported, size_t bytes_max)
{
    struct text text = {0};
    if (proc_file_of(link)->target != NULL && !proc_may_ptrace(link))
        return -EACCES;
    int64_t result = proc_file_of(link)->fill(&text, link);
    if (result == 0 && text.failed)
        result = -ENOMEM;
    if (result == 0) {
        result = (int64_t)(text.bytes < bytes_max ? text.bytes : bytes_max);
        if (result > 0)
            memcpy(reported, text.at, (size_t)result);
    }
    text_free(&text);
    return result;
}

static int64_t follow(const struct inode *link, struct path *target)
{
    if (!proc_may_ptrace(link))
        return -EACCES;
    *target = proc_file_of(link)->target(link);
    return target->inode == NULL ? -ENOENT : 0;
}

static int process_id(const struct inode *inode)
{
    return proc_file_of(inode) == &directories[PROC_A_PROCESS] ? inode->owner : 0;
}

const struct inode_operations *proc_inode_operations(const struct inode *inode)
{
    static const struct inode_operations stored = {0};
    static const struct inode_operations dir = {
        .list = list, .lookup = lookup, .process_id = process_id};
    static const struct inode_operations text = {.kind = &file_filled, .read_link = read_link};
    static const struct inode_operations magic_link = {
        .kind = &file_filled, .read_link = read_link, .follow = follow};
    static const struct inode_operations long_text = {.kind = &file_parts};
    const struct proc_file *file = proc_file_of(inode);
    if (file->fill_part != NULL)
        return &long_text;
    if (file->fill != NULL)
        return file->target != NULL ? &magic_link : &text;
    return file->list != NULL ? &dir : &stored;
}

/* --- Generated directories -------------------------------------------------------------------- */

/* Linux lets a process that is not dumpable into its own fd/, whoever owns that. */
static bool is_owned_by_root(const struct process *process)
{
    return process->cred.not_dumpable && process != process_current();
}

uint32_t proc_user_of(const struct process *process)
{
    return is_owned_by_root(process) ? 0 : process->cred.uids[EFFECTIVE];
}

/* lsof reads from it how the file was opened. */
static uint32_t mode_of_link(const struct file *file)
{
    static const uint32_t rights[4] = {[O_RDONLY] = 0500, [O_WRONLY] = 0300, [O_RDWR] = 0700};
    return S_IFLNK | (file_is_path(file) ? 0 : rights[file->flags & O_ACCMODE]);
}

/* For the process as it is now: its ids change, and its own id may have been another's. */
static void refresh(struct inode *inode, const struct process *process, int item)
{
    const struct proc_file *file = proc_file_of(inode);
    bool is_closed = file->secret && S_ISDIR(file->mode) && process != process_current() &&
                     !credentials_may_ptrace(&process->cred, FILE_SYSTEM);
    bool is_roots = is_closed || (file->mode != (S_IFDIR | 0555) && is_owned_by_root(process));
    uint32_t user = is_roots ? 0 : process->cred.uids[EFFECTIVE];
    uint32_t group = is_roots ? 0 : process->cred.gids[EFFECTIVE];
    uint32_t mode = is_closed ? file->mode & ~077u : file->mode;
    if (file->list == proc_list_files && process == process_current())
        user = credentials_current()->uids[FILE_SYSTEM];
    if (file == &directories[PROC_A_FILE])
        mode = mode_of_link(number_file(process, item));
    if (inode->owner == process->id && inode->item == item && inode->uid == user &&
        inode->gid == group && inode->mode == mode)
        return; /* no page is written for nothing */
    inode->owner = process->id;
    inode->item = item;
    inode->uid = user;
    inode->gid = group;
    inode->mode = mode;
}

/* Finds the entry, or makes it. `process` NULL: it is of none. */
static struct inode *add(struct inode *dir, const char *name, enum proc_table table, unsigned which,
                         const struct process *process, int item)
{
    const struct proc_file *file = &tables[table][which];
    const struct dentry *dentry = directory_lookup(dir, name);
    struct inode *inode = dentry != NULL ? dentry->inode : directory_add(dir, name, file->mode);
    note_listed(dentry != NULL ? 1 : 1 + PROC_COST_OF_NEW_INODE);
    if (inode == NULL)
        return NULL;
    if (dentry == NULL) {
        inode->generator = (uint16_t)((unsigned)table << 8 | which);
        inode->device = file->kind;
        inode->uid = inode->gid = 0;
    }
    if (process != NULL)
        refresh(inode, process, item);
    return inode;
}

void proc_add_files(struct inode *dir, enum proc_table table, unsigned first, unsigned end,
                    int owner, int item)
{
    const struct process *process = process_of(owner);
    for (unsigned i = first; i < end; i++) {
        struct inode *inode = add(dir, tables[table][i].name, table, i, process, item);
        if (inode != NULL && inode->owner != owner)
            inode->owner = owner; /* it is gone, which its files report as ESRCH */
    }
}

struct inode *proc_make_path(struct inode *dir, const char *path, uint32_t mode)
{
    struct inode *inode = dir;
    while (inode != NULL && *path != 0) {
        char name[NAME_BYTES_MAX + 1] = {0};
        const size_t bytes = strcspn(path, "/");
        memcpy(name, path, bytes);
        path += bytes + (path[bytes] != 0);
        if (!S_ISDIR(inode->mode))
            return NULL;
        const struct dentry *dentry = directory_lookup(inode, name);
        inode = dentry != NULL ? dentry->inode
                               : directory_add(inode, name, *path == 0 ? mode : S_IFDIR | 0555);
        if (dentry == NULL && inode != NULL)
            inode->uid = inode->gid = 0;
    }
    return inode != NULL && (inode->mode & S_IFMT) == (mode & S_IFMT) ? inode : NULL;
}

void proc_add_path(struct inode *dir, const char *path, enum proc_table table, unsigned which,
                   int item)
{
    struct inode *inode = proc_make_path(dir, path, tables[table][which].mode);
    const bool was_stored = table == PROC_SYSCTL || table == PROC_SYSFS_CPU; /* by older releases */
    if (inode == NULL || inode->generator != 0 || (inode->size != 0 && !was_stored))
        return;
    if (inode->size != 0 && !S_ISDIR(inode->mode))
        (void)inode_resize(inode, 0);
    inode->generator = (uint16_t)((unsigned)table << 8 | which);
    inode->item = item;
}

struct inode *proc_add_number(struct inode *dir, int number, enum proc_numbered what,
                              const struct process *process, int item)
{
    char digits[16] = {0}, *name = digits + sizeof digits - 1; /* snprintf is ten times slower */
    for (int rest = number; rest > 0 || *name == 0; rest /= 10)
        *--name = (char)('0' + rest % 10);
    struct inode *inode = add(dir, name, PROC_DIRECTORIES, what, process, item);
    /* Tasks besides the first of each process are found in /proc, but not listed. */
    bool hidden = what == PROC_A_PROCESS && item != 0;
    if (inode != NULL && inode->aliases->hidden != hidden)
        inode->aliases->hidden = hidden;
    return inode;
}

static bool is_number(const struct dentry *dentry)
{
    return *dentry->name >= '0' && *dentry->name <= '9';
}

/* From the leaves up, until *removed reaches its bound. */
static void remove_tree(struct dentry *top, uint32_t *removed)
{
    top->hidden = true;
    for (struct dentry *dentry = top; dentry != NULL && *removed < PROC_REMOVED_MAX; ++*removed) {
        while (S_ISDIR(dentry->inode->mode) && dentry->inode->first != NULL)
            dentry = dentry->inode->first;
        struct dentry *above = dentry == top ? NULL : dentry->dir->aliases;
        dentry_remove(dentry);
        dentry = above;
    }
}

void proc_remove(struct inode *dir, const char *name)
{
    struct dentry *dentry = directory_lookup(dir, name);
    uint32_t removed = 0;
    if (dentry != NULL)
        remove_tree(dentry, &removed);
}

void proc_drop_gone(struct inode *dir, unsigned needed, bool (*exists)(const struct inode *inode))
{
    uint32_t outside_of_calls = 0, numbers = 0;
    uint32_t *removed =
        task_current() != NULL ? &task_current()->record.proc_removed : &outside_of_calls;
    if (*removed >= PROC_REMOVED_MAX)
        return;
    for (const struct dentry *dentry = dir->first; dentry != NULL; dentry = dentry->next)
        numbers += is_number(dentry);
    if (numbers == needed)
        return;
    for (struct dentry *dentry = dir->first, *next; dentry != NULL; dentry = next) {
        next = dentry->next;
        if (is_number(dentry) && !exists(dentry->inode))
            remove_tree(dentry, removed);
    }
    *removed += numbers * PROC_COST_OF_CHECK;
}

/* --- Processes and their tasks ---------------------------------------------------------------- */

static bool has_task(const struct inode *inode)
{
    if (inode->item == 0 || inode->item == inode->owner)
        return proc_process(inode) != NULL;
    return proc_task(inode) != NULL;
}

/* `task` is an id; 0: the directory is for the whole process. False: there is no memory. */
static bool add_task(struct inode *dir, enum proc_numbered what, const struct process *process,
                     int task)
{
    const int pid = proc_pid(dir, task != 0 ? task : process->id);
    return proc_add_number(dir, pid, what, process, task) != NULL;
}

static void list_tasks(struct inode *dir)
{
    const struct process *process = proc_process(dir);
    unsigned needed = 0;
    if (process != NULL && task_of(process->id) == NULL) /* its first task is a zombie */
        needed += add_task(dir, PROC_A_TASK, process, process->id);
    for (const struct task *task = process == NULL ? NULL : process->first; task != NULL;
         task = task->next)
        needed += add_task(dir, PROC_A_TASK, process, task->id);
    proc_drop_gone(dir, needed, has_task);
}

static void list_process(struct inode *dir)
{
    proc_list_task(dir);
    proc_add_files(dir, PROC_DIRECTORIES, TASKS, TASKS + 1, dir->owner, dir->item);
}

static void list_processes(struct inode *dir)
{
    unsigned needed = 0;
    for (const struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process)) {
        if (proc_pid(dir, process->id) == 0)
            continue;
        needed += add_task(dir, PROC_A_PROCESS, process, 0);
        for (const struct task *task = process->first; task != NULL; task = task->next) {
            if (task->id != process->id)
                needed += add_task(dir, PROC_A_PROCESS, process, task->id);
        }
    }
    proc_drop_gone(dir, needed, has_task);
}

/* There is no caller when the world itself looks for a file. */
static bool shows_caller(const struct inode *inode)
{
    return process_current() != NULL && proc_pid(inode, process_current()->id) != 0;
}

static int64_t fill_self(struct text *text, const struct inode *inode)
{
    if (!shows_caller(inode))
        return -ENOENT;
    text_add(text, "%d", proc_pid(inode, process_current()->id));
    return 0;
}

static int64_t fill_own_task(struct text *text, const struct inode *inode)
{
    if (!shows_caller(inode))
        return -ENOENT;
    text_add(text, "%d/task/%d", proc_pid(inode, process_current()->id),
             proc_pid(inode, task_current()->id));
    return 0;
}

static void fill_root(struct inode *root)
{
    proc_add_files(root, PROC_DIRECTORIES, SELF, OWN_TASK + 1, 0, 0);
    proc_add_system(root);
    root->generator = PROC_DIRECTORIES << 8 | ALL; /* from now on nobody else makes anything here */
}

struct inode *generated_inodes_new_proc(void)
{
    struct volume *volume = volume_new_of_type(VOLUME_PROC);
    if (volume == NULL)
        return NULL;
    volume->pid_namespace = pid_namespace_inode(pid_namespace_current());
    volume->pid_namespace->open_count++;
    fill_root(volume->root);
    proc_add_sysctl(volume->root);
    return volume->root;
}

void generated_inodes_init(void)
{
    struct inode *dir = tree_make("/proc", S_IFDIR | 0555, NULL, 0);
    if (dir == NULL || dir->generator != 0)
        return;
    fill_root(dir);
    generated_inodes_update();
}

/* Each PID namespace has a proc of its own. */
static void update_other_procs(void)
{
    for (struct process *process = NULL; (process = processes_next(process)) != NULL;) {
        if (process->ended || !pid_namespace_is_init(process))
            continue;
        for (const struct mount *mount = mount_root_of(namespace_of(process, NAMESPACE_MOUNT));
             mount != NULL; mount = mount->next) {
            if (mount->volume->pid_namespace != NULL && mount->root == mount->volume->root)
                proc_add_sysctl(mount->root);
        }
    }
}

void generated_inodes_update(void)
{
    update_other_procs();
    proc_add_sysctl(volume_of_type(VOLUME_PROC)->root);
    sysfs_add(volume_of_type(VOLUME_SYSTEM)->root);
    sysfs_add_cpus(volume_of_type(VOLUME_SYSTEM)->root);
    (void)proc_make_path(volume_of_type(VOLUME_SYSTEM)->root, "fs/cgroup", S_IFDIR | 0555);
    struct inode *kmsg =
        proc_make_path(volume_of_type(VOLUME_DEVICES)->root, "kmsg", file_kmsg.mode);
    if (kmsg != NULL && kmsg->device == NULL) {
        kmsg->device = &file_kmsg;
        kmsg->rdev = KMSG_DEVICE;
    }
}
