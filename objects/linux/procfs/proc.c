#include "objects/linux/procfs/proc.h"

#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/poll.h>
#include <linux/stat.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/gates.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/kmsg.h"
#include "objects/linux/files/node_operations.h"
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

static void list_process(struct node *folder);
static void list_processes(struct node *folder);
static void list_tasks(struct node *folder);
static int64_t fill_self(struct text *text, const struct node *node);
static int64_t fill_own_task(struct text *text, const struct node *node);

enum { SELF = PROC_A_FILE_STATE + 1, OWN_TASK, TASKS, ALL };

static const struct proc_file folders[] = {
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
                                                 [PROC_FOLDERS] = folders,
                                                 [PROC_PROCESS] = proc_process_files,
                                                 [PROC_SYSTEM] = proc_system_files,
                                                 [PROC_NETWORK] = proc_network_files,
                                                 [PROC_SYSCTL] = proc_sysctl_files,
                                                 [PROC_SYSFS] = proc_sysfs_files,
                                                 [PROC_NET_SYSCTL] = proc_net_sysctl_files};

const struct proc_file *proc_file_of(const struct node *node)
{
    return &tables[node->made >> 8][node->made & 255];
}

int proc_pid(const struct node *node, int id)
{
    return pid_in(volume_pid_namespace(node), id);
}

/* The id may belong to a process outside the namespace by now. */
struct process *proc_process(const struct node *node)
{
    return proc_pid(node, node->owner) == 0 ? NULL : process_of(node->owner);
}

struct task *proc_task(const struct node *node)
{
    struct task *task = task_of(node->item != 0 ? node->item : node->owner);
    return task != NULL && task->process->id == node->owner && proc_pid(node, task->id) != 0 ? task
                                                                                             : NULL;
}

/* --- Text that is made when it is read -------------------------------------------------------- */

struct filled {
    struct text text; /* first: `state` is both */
    uint32_t changes; /* of which it has told */
};

bool proc_may_look_into(const struct node *node)
{
    const struct process *process = proc_process(node);
    return process == NULL || process_may_access(process, FOR_FILES);
}

/* Asked at each reading, too: the process may have begun a program with more rights since the file
 * was opened. The file is empty then, as on Linux. */
static bool is_kept_secret(const struct node *node)
{
    return proc_file_of(node)->secret && !proc_may_look_into(node);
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

static int64_t fill_whole(struct text *text, const struct node *node)
{
    const struct proc_file *file = proc_file_of(node);
    if (is_kept_secret(node))
        return 0;
    if (file->fill != NULL)
        return file->fill(text, node);
    int64_t more = 1; /* an earlier release has opened it */
    for (uint64_t next = 0; more > 0 && !text->failed;)
        more = file->fill_part(text, node, &next);
    return more < 0 ? more : 0;
}

/* Anew at the beginning; then it stays, so that a program reads one state in several pieces. */
static int64_t filled_read(struct file *file, void *buffer, size_t bytes)
{
    struct text *text = file->state;
    if (file->position == 0 || text->at == NULL) {
        text_free(text);
        int64_t error = fill_whole(text, file->node);
        if (error != 0 || text->failed) {
            text_free(text);
            return error != 0 ? error : -ENOMEM;
        }
    }
    return give_text(file, text, buffer, bytes);
}

static int64_t filled_open(struct file *file)
{
    if (is_kept_secret(file->node))
        return -EACCES;
    file->state = calloc(1, sizeof(struct filled));
    return file->state == NULL ? -ENOMEM : 0;
}

static int64_t filled_write(struct file *file, const void *data, size_t bytes)
{
    const struct proc_file *made = proc_file_of(file->node);
    return made->store == NULL ? -EIO : made->store(file->node, data, bytes);
}

static void filled_close(struct file *file)
{
    text_free(file->state);
    free(file->state);
}

KEPT(070)
const struct file_kind file_filled = {.seeks = true,
                                      .mode = S_IFREG | 0444,
                                      .open = filled_open,
                                      .read = filled_read,
                                      .write = filled_write,
                                      .close = filled_close};

static int64_t changing_open(struct file *file)
{
    const uint32_t *changes = proc_file_of(file->node)->changes;
    if (changes == &mounts_changes)
        changes = mounts_changes_of(namespace_of(proc_process(file->node), NAMESPACE_MOUNT));
    int64_t error = filled_open(file);
    if (error == 0)
        ((struct filled *)file->state)->changes = *changes;
    file_await(file, changes, NULL);
    return error;
}

/* Who asks is told once, as on Linux. */
static unsigned changing_ready(struct file *file)
{
    struct filled *filled = file->state;
    uint32_t before = filled->changes;
    filled->changes = *(const uint32_t *)file->awaited;
    return POLLIN | (filled->changes != before ? POLLERR | POLLPRI : 0u);
}

KEPT(183)
const struct file_kind file_changing = {.seeks = true,
                                        .mode = S_IFREG | 0444,
                                        .open = changing_open,
                                        .read = filled_read,
                                        .write = filled_write,
                                        .ready = changing_ready,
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
    if (is_kept_secret(file->node))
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
            is_kept_secret(file->node)
                ? 0
                : proc_file_of(file->node)->fill_part(&parts->text, file->node, &parts->next);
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

/* At once: read(2) only lets others run before it goes on. */
static uint64_t parts_due_ns(const struct file *file)
{
    (void)file;
    return 1;
}

KEPT(077)
static const struct file_kind file_parts = {.seeks = true,
                                            .mode = S_IFREG | 0444,
                                            .open = parts_open,
                                            .read = parts_read,
                                            .write = filled_write,
                                            .due_ns = parts_due_ns,
                                            .close = filled_close};

/* --- Operations of nodes ---------------------------------------------------------------------- */

static void note_listed(unsigned cost)
{
    if (task_current() != NULL)
        task_current()->record.proc_listed += cost;
}

static void list(struct node *folder)
{
    if (task_current() != NULL && task_current()->record.proc_listed >= PROC_LISTED_MAX)
        return;
    note_listed(PROC_COST_OF_LISTING);
    proc_file_of(folder)->list(folder);
}

/* Whether `name` is up to date, or could be made so without a listing. */
static bool refresh_one(struct node *folder, const char *name)
{
    const struct proc_file *file = proc_file_of(folder);
    long number = 0;
    const bool is_numeric = proc_parse_number(name, strlen(name), &number) && number == (int)number;
    if (file->list == proc_list_files || file->list == proc_list_file_states) {
        const struct process *process = proc_process(folder);
        const enum proc_numbered what =
            file->list == proc_list_files ? PROC_A_FILE : PROC_A_FILE_STATE;
        return is_numeric && process != NULL && number_file(process, (int)number) != NULL &&
               proc_add_number(folder, (int)number, what, process, (int)number) != NULL;
    }
    const struct entry *entry = file == &folders[ALL] ? folder_entry(folder, name) : NULL;
    if (entry == NULL || !is_numeric)
        return entry != NULL;
    const struct process *process = proc_process(entry->node);
    return process != NULL && proc_pid(folder, process->id) == number &&
           proc_add_number(folder, (int)number, PROC_A_PROCESS, process, 0) != NULL;
}

static void lookup(struct node *folder, const char *name)
{
    if (folder->entries > PROC_RELISTED_MAX && refresh_one(folder, name))
        return;
    list(folder);
    if (folder->entries >= PROC_DESCRIPTORS_MAX)
        (void)refresh_one(folder, name);
}

static int64_t read_link(const struct node *link, char *told, size_t bytes_max)
{
    struct text text = {0};
    if (proc_file_of(link)->target != NULL && !proc_may_look_into(link))
        return -EACCES;
    int64_t result = proc_file_of(link)->fill(&text, link);
    if (result == 0 && text.failed)
        result = -ENOMEM;
    if (result == 0) {
        result = (int64_t)(text.bytes < bytes_max ? text.bytes : bytes_max);
        if (result > 0)
            memcpy(told, text.at, (size_t)result);
    }
    text_free(&text);
    return result;
}

static int64_t follow(const struct node *link, struct spot *target)
{
    if (!proc_may_look_into(link))
        return -EACCES;
    *target = proc_file_of(link)->target(link);
    return target->node == NULL ? -ENOENT : 0;
}

static int process_id(const struct node *node)
{
    return proc_file_of(node) == &folders[PROC_A_PROCESS] ? node->owner : 0;
}

const struct node_operations *proc_node_operations(const struct node *node)
{
    static const struct node_operations stored = {0};
    static const struct node_operations folder = {
        .list = list, .lookup = lookup, .process_id = process_id};
    static const struct node_operations text = {.kind = &file_filled, .read_link = read_link};
    static const struct node_operations magic_link = {
        .kind = &file_filled, .read_link = read_link, .follow = follow};
    static const struct node_operations long_text = {.kind = &file_parts};
    const struct proc_file *file = proc_file_of(node);
    if (file->fill_part != NULL)
        return &long_text;
    if (file->fill != NULL)
        return file->target != NULL ? &magic_link : &text;
    return file->list != NULL ? &folder : &stored;
}

/* --- Folders that are listed anew ------------------------------------------------------------- */

/* Linux lets a process that is not dumpable into its own fd/, whoever owns that. */
static bool is_owned_by_root(const struct process *process)
{
    return process->identity.hides && process != process_current();
}

uint32_t proc_user_of(const struct process *process)
{
    return is_owned_by_root(process) ? 0 : process->identity.users[EFFECTIVE];
}

/* lsof reads from it how the file was opened. */
static uint32_t mode_of_link(const struct file *file)
{
    static const uint32_t rights[4] = {[O_RDONLY] = 0500, [O_WRONLY] = 0300, [O_RDWR] = 0700};
    return S_IFLNK | (file_is_path(file) ? 0 : rights[file->flags & O_ACCMODE]);
}

/* For the process as it is now: its ids change, and its own id may have been another's. */
static void refresh(struct node *node, const struct process *process, int item)
{
    const struct proc_file *file = proc_file_of(node);
    bool is_closed = file->secret && S_ISDIR(file->mode) && process != process_current() &&
                     !identity_may_look_into(&process->identity, FOR_FILES);
    bool is_roots = is_closed || (file->mode != (S_IFDIR | 0555) && is_owned_by_root(process));
    uint32_t user = is_roots ? 0 : process->identity.users[EFFECTIVE];
    uint32_t group = is_roots ? 0 : process->identity.groups[EFFECTIVE];
    uint32_t mode = is_closed ? file->mode & ~077u : file->mode;
    if (file->list == proc_list_files && process == process_current())
        user = identity_current()->users[FOR_FILES];
    if (file == &folders[PROC_A_FILE])
        mode = mode_of_link(number_file(process, item));
    if (node->owner == process->id && node->item == item && node->user == user &&
        node->group == group && node->mode == mode)
        return; /* no page is written for nothing */
    node->owner = process->id;
    node->item = item;
    node->user = user;
    node->group = group;
    node->mode = mode;
}

/* Finds the entry, or makes it. `process` NULL: it is of none. */
static struct node *add(struct node *folder, const char *name, enum proc_table table,
                        unsigned which, const struct process *process, int item)
{
    const struct proc_file *file = &tables[table][which];
    const struct entry *entry = folder_entry(folder, name);
    struct node *node = entry != NULL ? entry->node : folder_add(folder, name, file->mode);
    note_listed(entry != NULL ? 1 : 1 + PROC_COST_OF_NEW_NODE);
    if (node == NULL)
        return NULL;
    if (entry == NULL) {
        node->made = (uint16_t)((unsigned)table << 8 | which);
        node->device = file->kind;
        node->user = node->group = 0;
    }
    if (process != NULL)
        refresh(node, process, item);
    return node;
}

void proc_add_files(struct node *folder, enum proc_table table, unsigned first, unsigned end,
                    int owner, int item)
{
    const struct process *process = process_of(owner);
    for (unsigned i = first; i < end; i++) {
        struct node *node = add(folder, tables[table][i].name, table, i, process, item);
        if (node != NULL && node->owner != owner)
            node->owner = owner; /* it is gone, which its files report as ESRCH */
    }
}

struct node *proc_make_path(struct node *folder, const char *path, uint32_t mode)
{
    struct node *node = folder;
    while (node != NULL && *path != 0) {
        char name[NAME_BYTES_MAX + 1] = {0};
        const size_t bytes = strcspn(path, "/");
        memcpy(name, path, bytes);
        path += bytes + (path[bytes] != 0);
        if (!S_ISDIR(node->mode))
            return NULL;
        const struct entry *entry = folder_entry(node, name);
        node = entry != NULL ? entry->node
                             : folder_add(node, name, *path == 0 ? mode : S_IFDIR | 0555);
        if (entry == NULL && node != NULL)
            node->user = node->group = 0;
    }
    return node != NULL && (node->mode & S_IFMT) == (mode & S_IFMT) ? node : NULL;
}

void proc_add_path(struct node *folder, const char *path, enum proc_table table, unsigned which,
                   int item)
{
    struct node *node = proc_make_path(folder, path, tables[table][which].mode);
    if (node == NULL || node->made != 0 || (node->bytes != 0 && table != PROC_SYSCTL))
        return;
    if (node->bytes != 0) /* earlier releases stored some settings as plain files */
        (void)node_resize(node, 0);
    node->made = (uint16_t)((unsigned)table << 8 | which);
    node->item = item;
}

struct node *proc_add_number(struct node *folder, int number, enum proc_numbered what,
                             const struct process *process, int item)
{
    char digits[16] = {0}, *name = digits + sizeof digits - 1; /* snprintf is ten times slower */
    for (int rest = number; rest > 0 || *name == 0; rest /= 10)
        *--name = (char)('0' + rest % 10);
    struct node *node = add(folder, name, PROC_FOLDERS, what, process, item);
    /* Tasks besides the first of each process are found in /proc, but not listed. */
    bool hidden = what == PROC_A_PROCESS && item != 0;
    if (node != NULL && node->names->hidden != hidden)
        node->names->hidden = hidden;
    return node;
}

static bool is_number(const struct entry *entry)
{
    return *entry->name >= '0' && *entry->name <= '9';
}

/* From the leaves up, until *removed reaches its bound. */
static void remove_tree(struct entry *top, uint32_t *removed)
{
    top->hidden = true;
    for (struct entry *entry = top; entry != NULL && *removed < PROC_REMOVED_MAX; ++*removed) {
        while (S_ISDIR(entry->node->mode) && entry->node->first != NULL)
            entry = entry->node->first;
        struct entry *above = entry == top ? NULL : entry->folder->names;
        entry_remove(entry);
        entry = above;
    }
}

void proc_drop_gone(struct node *folder, unsigned needed, bool (*exists)(const struct node *node))
{
    uint32_t outside_of_calls = 0, numbers = 0;
    uint32_t *removed =
        task_current() != NULL ? &task_current()->record.proc_removed : &outside_of_calls;
    if (*removed >= PROC_REMOVED_MAX)
        return;
    for (const struct entry *entry = folder->first; entry != NULL; entry = entry->next)
        numbers += is_number(entry);
    if (numbers == needed)
        return;
    for (struct entry *entry = folder->first, *next; entry != NULL; entry = next) {
        next = entry->next;
        if (is_number(entry) && !exists(entry->node))
            remove_tree(entry, removed);
    }
    *removed += numbers * PROC_COST_OF_CHECK;
}

/* --- Processes and their tasks ---------------------------------------------------------------- */

static bool has_task(const struct node *node)
{
    if (node->item == 0 || node->item == node->owner)
        return proc_process(node) != NULL;
    return proc_task(node) != NULL;
}

/* `task` is an id; 0: the directory is for the whole process. False: there is no memory. */
static bool add_task(struct node *folder, enum proc_numbered what, const struct process *process,
                     int task)
{
    const int pid = proc_pid(folder, task != 0 ? task : process->id);
    return proc_add_number(folder, pid, what, process, task) != NULL;
}

static void list_tasks(struct node *folder)
{
    const struct process *process = proc_process(folder);
    unsigned needed = 0;
    if (process != NULL && task_of(process->id) == NULL) /* its first task is a zombie */
        needed += add_task(folder, PROC_A_TASK, process, process->id);
    for (const struct task *task = process == NULL ? NULL : process->first; task != NULL;
         task = task->next)
        needed += add_task(folder, PROC_A_TASK, process, task->id);
    proc_drop_gone(folder, needed, has_task);
}

static void list_process(struct node *folder)
{
    proc_list_task(folder);
    proc_add_files(folder, PROC_FOLDERS, TASKS, TASKS + 1, folder->owner, folder->item);
}

static void list_processes(struct node *folder)
{
    unsigned needed = 0;
    for (const struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process)) {
        if (proc_pid(folder, process->id) == 0)
            continue;
        needed += add_task(folder, PROC_A_PROCESS, process, 0);
        for (const struct task *task = process->first; task != NULL; task = task->next) {
            if (task->id != process->id)
                needed += add_task(folder, PROC_A_PROCESS, process, task->id);
        }
    }
    proc_drop_gone(folder, needed, has_task);
}

/* There is no caller when the world itself looks for a file. */
static bool shows_caller(const struct node *node)
{
    return process_current() != NULL && proc_pid(node, process_current()->id) != 0;
}

static int64_t fill_self(struct text *text, const struct node *node)
{
    if (!shows_caller(node))
        return -ENOENT;
    text_add(text, "%d", proc_pid(node, process_current()->id));
    return 0;
}

static int64_t fill_own_task(struct text *text, const struct node *node)
{
    if (!shows_caller(node))
        return -ENOENT;
    text_add(text, "%d/task/%d", proc_pid(node, process_current()->id),
             proc_pid(node, task_current()->id));
    return 0;
}

static void fill_root(struct node *root)
{
    proc_add_files(root, PROC_FOLDERS, SELF, OWN_TASK + 1, 0, 0);
    proc_add_system(root);
    root->made = PROC_FOLDERS << 8 | ALL; /* from now on nobody else makes anything here */
}

struct node *generated_nodes_new_proc(void)
{
    struct volume *volume = volume_new_of_type(VOLUME_PROC);
    if (volume == NULL)
        return NULL;
    volume->pid_namespace = pid_namespace_node(pid_namespace_current());
    volume->pid_namespace->opened++;
    fill_root(volume->root);
    proc_add_sysctl(volume->root);
    return volume->root;
}

void generated_nodes_init(void)
{
    struct node *folder = tree_make("/proc", S_IFDIR | 0555, NULL, 0);
    if (folder == NULL || folder->made != 0)
        return;
    fill_root(folder);
    generated_nodes_update();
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

void generated_nodes_update(void)
{
    update_other_procs();
    proc_add_sysctl(volume_of_type(VOLUME_PROC)->root);
    sysfs_add(volume_of_type(VOLUME_SYSTEM)->root);
    (void)proc_make_path(volume_of_type(VOLUME_SYSTEM)->root, "fs/cgroup", S_IFDIR | 0555);
    struct node *kmsg =
        proc_make_path(volume_of_type(VOLUME_DEVICES)->root, "kmsg", file_kmsg.mode);
    if (kmsg != NULL && kmsg->device == NULL) {
        kmsg->device = &file_kmsg;
        kmsg->device_number = KMSG_DEVICE;
    }
}
