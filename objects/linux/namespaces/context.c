#include "objects/linux/namespaces/context.h"

#include <asm-generic/errno.h>
#include <linux/sched.h>
#include <stdlib.h>

#include "objects/core/state.h"
#include "objects/linux/files/file.h"
#include "objects/linux/namespaces/namespace.h"

#define SHARED_BY_THREADS (CLONE_FS | CLONE_FILES)

STATE_VARIABLE(uint64_t, last_fs_number);

/* A thread's context moves to the front, so it is searched for once a turn. */
struct context *context_of(const struct process *process)
{
    struct context *common = process->context;
    if (common == NULL || common->next == NULL || process != process_current())
        return common;
    const struct task *task = task_current();
    struct context **link = &common->next;
    while (*link != NULL && (*link)->task != task)
        link = &(*link)->next;
    struct context *own = *link;
    if (own != NULL && own != common->next) {
        *link = own->next;
        own->next = common->next;
        common->next = own;
    }
    return own != NULL ? own : common;
}

const struct context *context_of_task(const struct task *task)
{
    const struct context *own = task->process->context;
    while (own != NULL && own->task != task)
        own = own->next;
    return own != NULL ? own : task->process->context;
}

/* Lists the contexts of all processes; begin with NULL for both. */
static struct context *next_context(const struct context *previous, struct process **process)
{
    struct context *context = previous == NULL ? NULL : previous->next;
    while (context == NULL && (*process = processes_next(*process)) != NULL)
        context = (*process)->context;
    return context;
}

void context_set_namespace(struct context *context, unsigned kind, struct inode *inode)
{
    struct path kept = {.inode = context->namespaces[kind]};
    context->namespaces[kind] = inode;
    path_set(&kept, (struct path){.inode = inode});
}

/* --- Root, working directory and umask -------------------------------------------------------- */

struct path *process_root(struct process *process)
{
    return process->context == NULL ? &process->root : context_of(process)->root;
}

uint32_t *process_umask(struct process *process)
{
    return process->context == NULL ? &process->umask : context_of(process)->umask;
}

static void copy_fs(struct context *to, const struct context *from)
{
    path_set(to->root, *from->root);
    path_set(to->cwd, *from->cwd);
    *to->umask = *from->umask;
    to->fs_number = from->fs_number;
}

void context_note_fs_change(void)
{
    const struct context *own = context_of(process_current());
    struct process *process = NULL;
    for (struct context *other = NULL;
         own != NULL && (other = next_context(other, &process)) != NULL;) {
        if (other->fs_number == own->fs_number)
            copy_fs(other, own);
    }
}

bool context_shares_fs(bool threads_count)
{
    struct process *self = process_current(), *process = NULL;
    if (self == NULL)
        return false;
    const struct context *own = context_of(self);
    for (const struct context *other = NULL;
         own != NULL && (other = next_context(other, &process)) != NULL;) {
        if (other != own && other->fs_number == own->fs_number &&
            (threads_count || process != self))
            return true;
    }
    return threads_count && own == self->context && self->tasks > 1;
}

static void replace_path(struct path *kept, struct path from, struct path to)
{
    if (path_equal(*kept, from))
        path_set(kept, to);
}

void contexts_replace_path(struct path from, struct path to)
{
    for (struct process *process = NULL; (process = processes_next(process)) != NULL;) {
        replace_path(&process->root, from, to);
        replace_path(&process->cwd, from, to);
        for (struct context *context = process->context; context != NULL; context = context->next) {
            replace_path(&context->own_root, from, to);
            replace_path(&context->own_cwd, from, to);
        }
    }
}

/* --- File descriptors ------------------------------------------------------------------------- */

bool context_shares_files(const struct process *process)
{
    return process->context != NULL && context_of(process)->files->users > 1;
}

void context_note_close(const struct process *process, struct file *file)
{
    if (!context_shares_files(process))
        return;
    const struct shared_fdtable *files = context_of(process)->files;
    struct process *sharer = NULL;
    for (const struct context *other = NULL; (other = next_context(other, &sharer)) != NULL;) {
        if (other->files == files && sharer != process)
            file_leave(file, sharer);
    }
}

/* Record locks belong to the process, and go when its last context lets go of the table. */
static void release_files(const struct process *process, struct shared_fdtable *files)
{
    files->users--;
    for (const struct context *other = process->context; other != NULL; other = other->next) {
        if (other->files == files)
            return;
    }
    for (int i = 0; i < files->table.room; i++) {
        struct file *file = fdtable_file(&files->table, i);
        if (file != NULL)
            file_leave(file, process);
        if (file != NULL && files->users == 0)
            file_release(file);
    }
    if (files->users == 0) {
        free(files->table.first);
        free(files);
    }
}

static void share_files(const struct process *process, struct context *to,
                        const struct context *from)
{
    struct shared_fdtable *before = to->files;
    to->files = from->files;
    to->files->users++;
    if (before != NULL)
        release_files(process, before);
}

/* --- Beginnings and ends ---------------------------------------------------------------------- */

/* Gives the process its first context, unless it has one. False: there is no memory. */
static bool begin(struct process *process)
{
    if (process->context != NULL)
        return true;
    struct context *context = malloc(sizeof *context);
    struct shared_fdtable *files = context == NULL ? NULL : malloc(sizeof *files);
    if (files == NULL) {
        free(context);
        return false;
    }
    *files = (struct shared_fdtable){.table = process->fdtable, .users = 1};
    *context = (struct context){.files = files,
                                .fs_number = ++STATE(last_fs_number),
                                .root = &process->root,
                                .cwd = &process->cwd,
                                .umask = &process->umask};
    process->fdtable = (struct fdtable){0};
    process->context = context;
    return true;
}

/* `to` gets the namespaces of `from`, and shares with it what `flags` name. */
static void share(const struct process *process, struct context *to, const struct context *from,
                  uint64_t flags)
{
    if ((flags & CLONE_FS) != 0)
        copy_fs(to, from);
    if ((flags & CLONE_FILES) != 0)
        share_files(process, to, from);
    for (unsigned kind = 0; kind < CONTEXT_NAMESPACES; kind++)
        context_set_namespace(to, kind, from->namespaces[kind]);
}

static bool separate(struct context *context, uint64_t flags)
{
    if ((flags & CLONE_FILES) != 0 && context->files->users > 1) {
        struct shared_fdtable *files = calloc(1, sizeof *files);
        if (files == NULL || !fdtable_copy(&files->table, &context->files->table)) {
            free(files);
            return false;
        }
        files->users = 1;
        context->files->users--;
        context->files = files;
    }
    if ((flags & CLONE_FS) != 0)
        context->fs_number = ++STATE(last_fs_number);
    return true;
}

/* Like the caller's, but with its own copy of what `flags` name. */
static struct context *add_for_thread(struct process *process, uint64_t flags)
{
    struct context *context = calloc(1, sizeof *context);
    if (context == NULL)
        return NULL;
    context->root = &context->own_root;
    context->cwd = &context->own_cwd;
    context->umask = &context->own_umask;
    share(process, context, context_of(process), SHARED_BY_THREADS);
    context->next = process->context->next;
    process->context->next = context;
    if (separate(context, flags))
        return context;
    context_remove(process, context);
    return NULL;
}

struct context *context_unshare(uint64_t flags)
{
    struct process *process = process_current();
    if (!begin(process))
        return NULL;
    struct context *context = context_of(process);
    if (context->task != NULL || process->tasks == 1)
        return separate(context, flags) ? context : NULL;
    context = add_for_thread(process, flags);
    if (context != NULL)
        context->task = task_current();
    return context;
}

int64_t context_clone(struct process *process, uint64_t flags, struct context **made)
{
    struct process *parent = process_current();
    bool is_thread = process == parent;
    bool is_usual =
        (flags & (SHARED_BY_THREADS | NAMESPACES_PRESENT)) == (is_thread ? SHARED_BY_THREADS : 0);
    *made = NULL;
    if (is_usual && context_of(parent) == process->context)
        return 0;
    if (!begin(parent) || !begin(process))
        return -ENOMEM;
    if (!is_thread)
        share(process, process->context, context_of(parent), flags);
    *made = is_thread ? add_for_thread(process, ~flags) : process->context;
    return *made == NULL ? -ENOMEM : 0;
}

void context_remove(struct process *process, struct context *context)
{
    struct context **link = &process->context;
    while (*link != context)
        link = &(*link)->next;
    *link = context->next;
    release_files(process, context->files);
    path_set(&context->own_root, (struct path){0});
    path_set(&context->own_cwd, (struct path){0});
    for (unsigned kind = 0; kind < CONTEXT_NAMESPACES; kind++)
        context_set_namespace(context, kind, NULL);
    free(context);
}

void context_end_task(const struct task *task)
{
    struct process *process = task->process;
    struct context *common = process->context, *own = context_of(process);
    if (own != common)
        context_remove(process, own);
    if (common != NULL && common->next != NULL && process->first->next == NULL) {
        share(process, common, common->next, SHARED_BY_THREADS);
        context_remove(process, common->next);
    }
}

void context_end_process(struct process *process)
{
    if (process->context != NULL)
        context_remove(process, process->context);
}
