#include "objects/linux/procfs/proc.h"

#include <asm-generic/errno.h>
#include <linux/poll.h>
#include <linux/stat.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/gates.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/node_operations.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/misc/text.h"
#include "objects/linux/process/task.h"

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
static const struct proc_file *const tables[PROC_TABLES] = {[PROC_NONE] = none,
                                                            [PROC_FOLDERS] = folders,
                                                            [PROC_PROCESS] = proc_process_files,
                                                            [PROC_SYSTEM] = proc_system_files,
                                                            [PROC_NETWORK] = proc_network_files};

const struct proc_file *proc_file_of(const struct node *node)
{
    return &tables[node->made >> 8][node->made & 255];
}

struct process *proc_process(const struct node *node)
{
    return process_of(node->owner);
}

struct task *proc_task(const struct node *node)
{
    return task_of(node->item != 0 ? node->item : node->owner);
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

/* Anew at the beginning; then it stays, so that a program reads one state in several pieces. */
static int64_t filled_read(struct file *file, void *buffer, size_t bytes)
{
    struct text *text = file->state;
    if (file->position == 0 || text->at == NULL) {
        text_free(text);
        int64_t error = proc_file_of(file->node)->fill(text, file->node);
        if (error != 0 || text->failed) {
            text_free(text);
            return error != 0 ? error : -ENOMEM;
        }
    }
    if (text->bytes <= file->position)
        return 0;
    size_t left = text->bytes - file->position, got = bytes < left ? bytes : left;
    memcpy(buffer, text->at + file->position, got);
    file->position += got;
    return (int64_t)got;
}

static int64_t filled_open(struct file *file)
{
    if (proc_file_of(file->node)->secret && !proc_may_look_into(file->node))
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
    filled->changes = *proc_file_of(file->node)->changes;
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

/* --- Operations of nodes ---------------------------------------------------------------------- */

static void list(struct node *folder)
{
    proc_file_of(folder)->list(folder);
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

const struct node_operations *node_operations_of(const struct node *node)
{
    static const struct node_operations stored = {0};
    static const struct node_operations folder = {.list = list, .process_id = process_id};
    static const struct node_operations text = {.kind = &file_filled, .read_link = read_link};
    static const struct node_operations magic_link = {
        .kind = &file_filled, .read_link = read_link, .follow = follow};
    const struct proc_file *file = proc_file_of(node);
    if (file->fill != NULL)
        return file->target != NULL ? &magic_link : &text;
    return file->list != NULL ? &folder : &stored;
}

/* --- Folders that are listed anew ------------------------------------------------------------- */

static struct node *add(struct node *folder, const char *name, enum proc_table table,
                        unsigned which, int owner, int item)
{
    const struct proc_file *file = &tables[table][which];
    struct node *node = folder_add(folder, name, file->mode);
    if (node == NULL)
        return NULL;
    const struct process *process = process_of(owner);
    node->made = (uint16_t)((unsigned)table << 8 | which);
    node->device = file->kind;
    node->owner = owner;
    node->item = item;
    node->user = process == NULL ? 0 : process->identity.users[EFFECTIVE];
    node->group = process == NULL ? 0 : process->identity.groups[EFFECTIVE];
    return node;
}

void proc_add_files(struct node *folder, enum proc_table table, unsigned first, unsigned end,
                    int owner, int item)
{
    for (unsigned i = first; i < end; i++)
        (void)add(folder, tables[table][i].name, table, i, owner, item);
}

struct node *proc_add_number(struct node *folder, int number, enum proc_numbered what, int owner,
                             int item)
{
    char name[16];
    (void)snprintf(name, sizeof name, "%d", number);
    return folder_entry(folder, name) != NULL ? NULL
                                              : add(folder, name, PROC_FOLDERS, what, owner, item);
}

void proc_drop_gone(struct node *folder, bool (*exists)(const struct node *node, int number))
{
    for (const struct entry *entry = folder->first, *next; entry != NULL; entry = next) {
        next = entry->next;
        bool is_number = *entry->name >= '0' && *entry->name <= '9';
        if (is_number && !exists(entry->node, (int)strtol(entry->name, NULL, 10)))
            folder_remove(folder, entry->name);
    }
}

/* --- Processes and their tasks ---------------------------------------------------------------- */

static bool has_task(const struct node *node, int number)
{
    return task_of(number) != NULL || (number == node->owner && process_of(number) != NULL);
}

static void list_tasks(struct node *folder)
{
    proc_drop_gone(folder, has_task);
    const struct process *process = proc_process(folder);
    for (const struct task *task = tasks_next(NULL); task != NULL; task = tasks_next(task)) {
        if (task->process == process)
            (void)proc_add_number(folder, task->id, PROC_A_TASK, folder->owner, task->id);
    }
}

static void list_process(struct node *folder)
{
    if (folder->first != NULL)
        return;
    proc_list_task(folder);
    proc_add_files(folder, PROC_FOLDERS, TASKS, TASKS + 1, folder->owner, folder->item);
}

/* Tasks besides the first of each process are found, but not listed. */
static void list_processes(struct node *folder)
{
    proc_drop_gone(folder, has_task);
    for (const struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process))
        (void)proc_add_number(folder, process->id, PROC_A_PROCESS, process->id, 0);
    for (const struct task *task = tasks_next(NULL); task != NULL; task = tasks_next(task)) {
        int owner = task->process->id;
        const struct node *node =
            task->id == owner ? NULL
                              : proc_add_number(folder, task->id, PROC_A_PROCESS, owner, task->id);
        if (node != NULL)
            node->names->hidden = true;
    }
}

static int64_t fill_self(struct text *text, const struct node *node)
{
    (void)node;
    if (process_current() == NULL)
        return -ENOENT; /* the personality looks for a file of its own accord */
    text_add(text, "%d", process_current()->id);
    return 0;
}

static int64_t fill_own_task(struct text *text, const struct node *node)
{
    (void)node;
    if (process_current() == NULL)
        return -ENOENT;
    text_add(text, "%d/task/%d", process_current()->id, task_current()->id);
    return 0;
}

void generated_nodes_init(void)
{
    struct node *folder = tree_make("/proc", S_IFDIR | 0555, NULL, 0);
    if (folder == NULL || folder->made != 0)
        return;
    proc_add_files(folder, PROC_FOLDERS, SELF, OWN_TASK + 1, 0, 0);
    proc_add_system(folder);
    folder->made = PROC_FOLDERS << 8 | ALL; /* from now on nobody else makes anything here */
}
