/* Links of /proc: to open files, folders, programs and name spaces of a process. */
#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/stat.h>
#include <string.h>

#include "objects/linux/files/file.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/lib/text.h"
#include "objects/linux/namespaces/context.h"
#include "objects/linux/namespaces/namespace.h"
#include "objects/linux/process/task.h"
#include "objects/linux/procfs/limits.h"
#include "objects/linux/procfs/proc.h"

/* NULL: it is closed, or the process has gone. */
static struct file *file_at(const struct node *node)
{
    const struct process *process = proc_process(node);
    return process == NULL ? NULL : number_file(process, node->item);
}

static int64_t add_path(struct text *text, struct spot spot)
{
    char path[PATH_BYTES_MAX];
    if (process_current() == NULL)
        return -ENOENT;
    size_t bytes = spot_path(*process_root(process_current()), spot, path, sizeof path);
    text_add(text, "%.*s", (int)bytes, path);
    return (int64_t)bytes;
}

struct spot proc_target_file(const struct node *link)
{
    struct file *file = file_at(link);
    return file == NULL ? (struct spot){0} : (struct spot){file->mount, file_node(file)};
}

int64_t proc_fill_file(struct text *text, const struct node *link)
{
    struct file *file = file_at(link);
    const struct node *node = file == NULL ? NULL : file_node(file);
    if (node == NULL)
        return -ENOENT;
    if (add_path(text, proc_target_file(link)) > 0)
        return 0;
    if (S_ISSOCK(node->mode) || S_ISFIFO(node->mode))
        text_add(text, "%s:[%lu]", S_ISSOCK(node->mode) ? "socket" : "pipe", node->number);
    else if (file->kind->name != NULL)
        text_add(text, "anon_inode:%s", file->kind->name);
    else
        text_add(text, "/unnamed (deleted)");
    return 0;
}

int64_t proc_fill_file_state(struct text *text, const struct node *node)
{
    struct file *file = file_at(node);
    const struct node *opened = file == NULL ? NULL : file_node(file);
    if (opened == NULL)
        return -ENOENT;
    bool closes = number_closes(proc_process(node), node->item);
    text_add(text, "pos:\t%lu\nflags:\t0%o\nmnt_id:\t%u\nino:\t%lu\n",
             file->kind->seeks ? file->position : 0, file->flags | (closes ? O_CLOEXEC : 0u),
             file->mount == NULL ? 0 : file->mount->number, opened->number);
    if (file->kind->describe != NULL)
        file->kind->describe(file, text);
    return 0;
}

static bool has_file(const struct node *node)
{
    return file_at(node) != NULL;
}

static void list_numbers(struct node *folder, enum proc_numbered what)
{
    const struct process *process = proc_process(folder);
    unsigned needed = 0;
    for (int i = process == NULL ? -1 : number_next(process, 0);
         i >= 0 && needed < PROC_DESCRIPTORS_MAX; i = number_next(process, i + 1))
        needed += proc_add_number(folder, i, what, process, i) != NULL;
    proc_drop_gone(folder, needed, has_file);
}

void proc_list_files(struct node *folder)
{
    list_numbers(folder, PROC_A_FILE);
}

void proc_list_file_states(struct node *folder)
{
    list_numbers(folder, PROC_A_FILE_STATE);
}

struct spot proc_target_folder(const struct node *link)
{
    struct process *process = proc_process(link);
    return process == NULL || process->ended ? (struct spot){0} : *process_folder(process);
}

int64_t proc_fill_folder(struct text *text, const struct node *link)
{
    struct spot folder = proc_file_of(link)->target(link);
    if (folder.node == NULL)
        return proc_process(link) == NULL && proc_file_of(link)->target == proc_target_program
                   ? -ESRCH
                   : -ENOENT;
    (void)add_path(text, folder);
    return 0;
}

struct spot proc_target_program(const struct node *link)
{
    const struct process *process = proc_process(link);
    return process == NULL ? (struct spot){0} : process->image;
}

struct spot proc_target_root(const struct node *link)
{
    struct process *process = proc_process(link);
    return process == NULL || process->ended ? (struct spot){0} : *process_root(process);
}

/* --- Namespaces ------------------------------------------------------------------------------- */

int64_t proc_fill_name_space(struct text *text, const struct node *link)
{
    const struct process *process = proc_process(link);
    const char *name = proc_file_of(link)->name;
    if (process == NULL || process->ended)
        return process == NULL ? -ESRCH : -ENOENT;
    const struct node *node = proc_target_name_space(link).node;
    if (node == NULL)
        return -ENOENT;
    text_add(text, "%.*s:[%lu]", (int)strcspn(name, "_"), name, node->number);
    return 0;
}

struct spot proc_target_name_space(const struct node *link)
{
    static struct node *all; /* the user namespace of all processes */
    if (link != NULL) {
        const struct process *process = proc_process(link);
        if (process == NULL || process->ended)
            return (struct spot){0};
        struct node *node = namespace_node(process, proc_file_of(link)->name);
        if (node != NULL || strcmp(proc_file_of(link)->name, "user") != 0)
            return (struct spot){NULL, node};
    }
    if (all == NULL && (all = node_new(S_IFREG | 0444)) != NULL)
        all->opened++;
    if (all != NULL && all->device == NULL)
        namespace_describe_user(all);
    return (struct spot){NULL, all};
}
