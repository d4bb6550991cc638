/* Magic links of /proc/PID: fd/, cwd, root, exe and ns/. */
#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/stat.h>
#include <string.h>

#include "objects/linux/files/file.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/lib/text.h"
#include "objects/linux/namespaces/context.h"
#include "objects/linux/namespaces/namespace.h"
#include "objects/linux/procfs/limits.h"
#include "objects/linux/procfs/proc.h"

/* NULL: it is closed, or the process has gone. */
static struct file *file_at(const struct inode *inode)
{
    const struct process *process = proc_process(inode);
    return process == NULL ? NULL : number_file(process, inode->item);
}

static int64_t add_path(struct text *text, struct path location)
{
    char path[PATH_BYTES_MAX];
    if (process_current() == NULL)
        return -ENOENT;
    size_t bytes = path_format(*process_root(process_current()), location, path, sizeof path);
    text_add(text, "%.*s", (int)bytes, path);
    return (int64_t)bytes;
}

struct path proc_target_file(const struct inode *link)
{
    struct file *file = file_at(link);
    return file == NULL ? (struct path){0} : (struct path){file->mount, file_inode(file)};
}

int64_t proc_fill_file(struct text *text, const struct inode *link)
{
    struct file *file = file_at(link);
    const struct inode *inode = file == NULL ? NULL : file_inode(file);
    if (inode == NULL)
        return -ENOENT;
    if (add_path(text, proc_target_file(link)) > 0)
        return 0;
    if (S_ISSOCK(inode->mode) || S_ISFIFO(inode->mode))
        text_add(text, "%s:[%lu]", S_ISSOCK(inode->mode) ? "socket" : "pipe", inode->ino);
    else if (file->kind->name != NULL)
        text_add(text, "anon_inode:%s", file->kind->name);
    else
        text_add(text, "/unnamed (deleted)");
    return 0;
}

int64_t proc_fill_file_state(struct text *text, const struct inode *inode)
{
    struct file *file = file_at(inode);
    const struct inode *opened = file == NULL ? NULL : file_inode(file);
    if (opened == NULL)
        return -ENOENT;
    bool closes = number_closes(proc_process(inode), inode->item);
    text_add(text, "pos:\t%lu\nflags:\t0%o\nmnt_id:\t%u\nino:\t%lu\n",
             file->kind->seeks ? file->position : 0, file->flags | (closes ? O_CLOEXEC : 0u),
             file->mount == NULL ? 0 : file->mount->number, opened->ino);
    if (file->kind->show_fdinfo != NULL)
        file->kind->show_fdinfo(file, text);
    return 0;
}

static bool has_file(const struct inode *inode)
{
    return file_at(inode) != NULL;
}

static void list_numbers(struct inode *dir, enum proc_numbered what)
{
    const struct process *process = proc_process(dir);
    unsigned needed = 0;
    for (int i = process == NULL ? -1 : number_next(process, 0);
         i >= 0 && needed < PROC_DESCRIPTORS_MAX; i = number_next(process, i + 1))
        needed += proc_add_number(dir, i, what, process, i) != NULL;
    proc_drop_gone(dir, needed, has_file);
}

void proc_list_files(struct inode *dir)
{
    list_numbers(dir, PROC_A_FILE);
}

void proc_list_file_states(struct inode *dir)
{
    list_numbers(dir, PROC_A_FILE_STATE);
}

struct path proc_target_cwd(const struct inode *link)
{
    struct process *process = proc_process(link);
    return process == NULL || process->ended ? (struct path){0} : *process_cwd(process);
}

int64_t proc_fill_directory(struct text *text, const struct inode *link)
{
    struct path dir = proc_file_of(link)->target(link);
    if (dir.inode == NULL)
        return proc_process(link) == NULL && proc_file_of(link)->target == proc_target_program
                   ? -ESRCH
                   : -ENOENT;
    (void)add_path(text, dir);
    return 0;
}

struct path proc_target_program(const struct inode *link)
{
    const struct process *process = proc_process(link);
    return process == NULL ? (struct path){0} : process->exe;
}

struct path proc_target_root(const struct inode *link)
{
    struct process *process = proc_process(link);
    return process == NULL || process->ended ? (struct path){0} : *process_root(process);
}

/* --- Namespaces ------------------------------------------------------------------------------- */

int64_t proc_fill_name_space(struct text *text, const struct inode *link)
{
    const struct process *process = proc_process(link);
    const char *name = proc_file_of(link)->name;
    if (process == NULL || process->ended)
        return process == NULL ? -ESRCH : -ENOENT;
    const struct inode *inode = proc_target_name_space(link).inode;
    if (inode == NULL)
        return -ENOENT;
    text_add(text, "%.*s:[%lu]", (int)strcspn(name, "_"), name, inode->ino);
    return 0;
}

struct path proc_target_name_space(const struct inode *link)
{
    static struct inode *all; /* the user namespace of all processes */
    if (link != NULL) {
        const struct process *process = proc_process(link);
        if (process == NULL || process->ended)
            return (struct path){0};
        struct inode *inode = namespace_inode(process, proc_file_of(link)->name);
        if (inode != NULL || strcmp(proc_file_of(link)->name, "user") != 0)
            return (struct path){NULL, inode};
    }
    if (all == NULL && (all = inode_new(S_IFREG | 0444)) != NULL)
        all->open_count++;
    if (all != NULL && all->device == NULL)
        namespace_describe_user(all);
    return (struct path){NULL, all};
}
