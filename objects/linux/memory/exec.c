#include "objects/linux/memory/exec.h"

#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/personality.h>
#include <linux/stat.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "objects/linux/events/inotify.h"
#include "objects/linux/files/fdtable.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/paths.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/calls.h"
#include "objects/linux/memory/image.h"
#include "objects/linux/memory/limits.h"
#include "objects/linux/memory/pause.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/memory/stack.h"
#include "objects/linux/process/fpu.h"
#include "objects/linux/process/outage.h"
#include "objects/linux/signals/numbers.h"
#include "objects/linux/tracing/stops.h"

/* What is known before the process changes. */
struct loading {
    struct start start;
    struct inode *inode, *loader;
    struct path image;            /* `inode` with its mount, held while the call waits */
    char path[PATH_BYTES_MAX];    /* as it was named */
    char program[PATH_BYTES_MAX]; /* that runs: of a script, what its first line names */
};

static int64_t may_run(const struct path_lookup *lookup)
{
    if (!S_ISREG(lookup->inode->mode) || mount_has(lookup->mount, ST_NOEXEC))
        return S_ISLNK(lookup->inode->mode) ? -ELOOP : -EACCES;
    int64_t error = credentials_permit(credentials_current(), lookup->inode, MAY_EXEC);
    return error == 0 && lookup->inode->writers > 0 ? -ETXTBSY : error;
}

static void set_program(struct loading *loading, struct path location)
{
    loading->inode = location.inode;
    path_set(&loading->image, location);
}

/* The program itself, or its loader. */
static int64_t find_program(const struct process *process, const char *path, bool is_loader,
                            struct loading *loading)
{
    struct path_lookup lookup;
    int64_t error = path_find_own(process, path, is_loader ? loading->inode->ino : 0, &lookup);
    if (error == 0)
        error = may_run(&lookup);
    if (error == 0 && is_loader)
        loading->loader = lookup.inode;
    else if (error == 0)
        set_program(loading, lookup_location(&lookup));
    return error;
}

/* --- Scripts ---------------------------------------------------------------------------------- */

static bool is_script(const struct inode *inode)
{
    char mark[2];
    return inode_read(inode, 0, mark, sizeof mark) == sizeof mark && memcmp(mark, "#!", 2) == 0;
}

/* `#!`: the script's own first line names the program, and what it gets before the script's path. A
 * line that is too long may lose of the latter, but not of the program's name. */
static int64_t begin_script(const struct inode *script, struct loading *loading)
{
    char line[SCRIPT_LINE_BYTES_MAX + 1];
    size_t bytes = inode_read(script, 0, line, SCRIPT_LINE_BYTES_MAX);
    line[bytes] = 0;
    size_t end = strcspn(line, "\n");
    bool is_whole = end < bytes || bytes == script->size;
    while (end > 2 && strchr(" \t", line[end - 1]) != NULL)
        end--;
    line[end] = 0;
    char *name = line + 2 + strspn(line + 2, " \t");
    char *argument = name + strcspn(name, " \t");
    if (*name == 0 || (*argument == 0 && !is_whole))
        return -ENOEXEC;
    if (*argument != 0)
        *argument++ = 0;
    argument += strspn(argument, " \t");
    struct argv *argv = &loading->start.argv;
    argv_drop_first(argv);
    int64_t error = argv_prepend(argv, loading->program);
    if (error == 0 && *argument != 0)
        error = argv_prepend(argv, argument);
    if (error == 0)
        error = argv_prepend(argv, name);
    strcpy(loading->program, name);
    return error;
}

/* The program behind any scripts, and the one that loads it. Only arguments are there yet. */
static int64_t find_all(const struct process *process, struct loading *loading)
{
    int64_t error = 0;
    struct argv *argv = &loading->start.argv;
    if (argv->count == 0) /* programs rely on having a name */
        error = argv_add(argv, "");
    for (unsigned scripts = 0; error == 0 && is_script(loading->inode); scripts++) {
        error = scripts == SCRIPTS_MAX ? -ELOOP : begin_script(loading->inode, loading);
        if (error == 0)
            error = find_program(process, loading->program, false, loading);
    }
    char path[PATH_BYTES_MAX];
    if (error == 0)
        error = image_check(loading->inode);
    if (error == 0)
        error = image_loader(loading->inode, path, sizeof path);
    if (error != 0 || *path == 0)
        return error;
    error = find_program(process, path, true, loading);
    return error != 0 ? error : image_check(loading->loader) != 0 ? -ELIBBAD : 0;
}

/* --- Loading ---------------------------------------------------------------------------------- */

static void name_process(struct process *process, const struct loading *loading)
{
    if (inode_path(loading->inode, process->program, sizeof process->program) == 0)
        (void)snprintf(process->program, sizeof process->program, "%.255s", loading->program);
    const char *name = strrchr(loading->path, '/');
    memset(process->name, 0, sizeof process->name);
    (void)snprintf(process->name, sizeof process->name, "%.15s",
                   name == NULL ? loading->path : name + 1);
}

/* Into the process's new space, which was entered. */
static int64_t fill_space(struct process *process, struct loading *loading,
                          struct registers *registers)
{
    struct start *start = &loading->start;
    struct elf_image *program = &start->program, *loader = &start->loader;
    const struct layout layout = layout_choose(process);
    space_set_mmap_base(process->space, layout.mmap_base);
    int64_t error = image_map(process->space, loading->inode, layout.pie_base, program);
    if (error == 0 && loading->loader != NULL)
        error = image_map(process->space, loading->loader, 0, loader);
    if (error != 0)
        return error;
    int64_t stack = stack_make(process, start, &layout, image_executes_stack(loading->inode));
    if (stack < 0)
        return stack;
    /* A program that ends just below the world's own memory needs all the room for its heap. */
    const bool has_room = space_is_free(process->space, program->end, 2 * BRK_RANDOM_BYTES);
    process->brk_start = process->brk = program->end + (has_room ? layout.brk_offset : 0);
    *registers = (struct registers){.rip = loading->loader != NULL ? loader->entry : program->entry,
                                    .rsp = (uint64_t)stack,
                                    .flags = 0x202};
    return 0;
}

/* From here on there is no way back. */
static int64_t begin(struct process *process, struct loading *loading, struct space *space,
                     struct registers *registers)
{
    credentials_exec(&process->cred, loading->inode, !mount_has(loading->image.mount, ST_NOSUID),
                     process->tracer != 0 && !process->tracer_is_privileged);
    if (process->cred.has_gained || process->cred.uids[EFFECTIVE] != process->cred.uids[REAL] ||
        process->cred.gids[EFFECTIVE] != process->cred.gids[REAL]) {
        process->pdeath_signal = 0; /* its parent must not choose a signal for it (prctl(2)) */
        process->personality &= ~(uint32_t)PER_CLEAR_ON_SETID;
    }
    if (loading->loader != NULL &&
        credentials_permit(credentials_current(), loading->loader, MAY_READ) != 0)
        process->cred.not_dumpable = true;
    process_set_exe(process, loading->image);
    process_set_space(process, space);
    space_enter(space);
    int64_t error = fill_space(process, loading, registers);
    if (error == 0)
        name_process(process, loading);
    else
        process_end(process, error == -ENOMEM ? SIGKILL : SIGSEGV);
    return error;
}

/* All is found and taken. Others may remove the files while this one waits. */
static int64_t replace(struct process *process, struct loading *loading,
                       struct registers *registers)
{
    struct inode *const used[] = {loading->inode, loading->loader};
    const int64_t outage_limit_ms =
        outage_find_limit(&loading->start.argv, loading->start.arguments, loading->path);
    if (outage_limit_ms < 0)
        return outage_limit_ms;
    struct space *space = space_new();
    if (space == NULL)
        return -ENOMEM;
    for (unsigned i = 0; i < 2 && used[i] != NULL; i++)
        inode_get(used[i]);
    int64_t error = process == process_current() ? task_stay_alone() : 0;
    if (error == 0 && process == process_current()) {
        pause_to_free_memory();
        process->cred = task_current()->cred; /* now that no other thread can set it */
    }
    if (error == 0)
        error = begin(process, loading, space, registers);
    else
        space_release(space);
    if (error == 0)
        outage_set_limit(process, (uint32_t)outage_limit_ms);
    for (unsigned i = 0; i < 2 && used[i] != NULL; i++) {
        inode_put(used[i]);
    }
    return error;
}

static struct loading *loading_new(const char *path, struct path location)
{
    struct loading *loading = strlen(path) < PATH_BYTES_MAX ? malloc(sizeof *loading) : NULL;
    if (loading == NULL)
        return NULL;
    loading->start = (struct start){.path = loading->path};
    loading->loader = NULL;
    loading->image = (struct path){0};
    set_program(loading, location);
    strcpy(loading->path, path);
    strcpy(loading->program, path);
    return loading;
}

static void loading_free(struct loading *loading)
{
    argv_free(&loading->start.argv);
    path_set(&loading->image, (struct path){0});
    free(loading);
}

int64_t exec_load(struct process *process, struct inode *inode, const char *path,
                  const char *const *arguments, const char *const *environment,
                  struct registers *registers)
{
    struct loading *loading = loading_new(path, (struct path){NULL, inode});
    if (loading == NULL)
        return -ENOMEM;
    struct start *start = &loading->start;
    int64_t error = inode != NULL ? 0 : find_program(process, path, false, loading);
    if (error == 0)
        error = argv_add_all(&start->argv, arguments);
    if (error == 0)
        error = find_all(process, loading);
    start->arguments = start->argv.count;
    if (error == 0)
        error = argv_add_all(&start->argv, environment);
    if (error == 0)
        error = replace(process, loading, registers);
    loading_free(loading);
    return error;
}

/* --- Calls ------------------------------------------------------------------------------------ */

/* What a program had and its successor does not get. */
static void forget_program(struct task *task)
{
    struct process *process = task->process;
    files_close_for_exec(process);
    for (unsigned i = 1; i < SIGNALS; i++) {
        if (process->actions[i].handler != HANDLER_IGNORE)
            process->actions[i] = (struct signal_action){0};
    }
    process->did_exec = true;
    stops_note_exec(task);
    task->cred = process->cred;
    memcpy(task->name, process->name, sizeof task->name);
    task->sigaltstack = (struct alternate_stack){0};
    task_save_bases(task);
    task->fs_base = task->gs_base = 0;
    task_load_bases(task);
    fpu_reset(task->registers);
}

/* The name of what was opened, for scripts. */
static const char *name_of(int from, const char *path, char name[PATH_BYTES_MAX])
{
    if (from == AT_FDCWD || *path == '/')
        return path;
    (void)snprintf(name, PATH_BYTES_MAX, *path == 0 ? "/dev/fd/%d" : "/dev/fd/%d/%s", from, path);
    return name;
}

static int64_t take_and_load(struct loading *loading, uint64_t arguments, uint64_t environment,
                             struct registers *begins)
{
    struct process *process = process_current();
    struct start *start = &loading->start;
    int64_t error = argv_import_all(&start->argv, arguments);
    if (error == 0)
        error = find_all(process, loading);
    start->arguments = start->argv.count;
    if (error != 0)
        return error;
    struct inode *loader = loading->loader;
    if (loader != NULL)
        inode_get(loader); /* others run while many texts are taken, and may remove it */
    error = argv_import_all(&start->argv, environment);
    if (error == 0)
        error = replace(process, loading, begins);
    inode_put(loader);
    return error;
}

/* The file, and its name for the program. */
static int64_t find_file(int from, uint64_t user_at, int flags, struct loading **loading)
{
    struct path_lookup lookup;
    char path[PATH_BYTES_MAX], name[PATH_BYTES_MAX];
    int64_t bytes = program_take_text(path, user_at, sizeof path);
    if (bytes < 0)
        return bytes;
    int64_t error = path_find_copied(from, path, flags | PATH_WITHOUT_VIEW, &lookup);
    if (error == 0)
        error = may_run(&lookup);
    if (error != 0)
        return error;
    const char *named = name_of(from, path, name);
    if (named == name && is_script(lookup.inode) && number_closes(process_current(), from))
        return -ENOENT; /* the script could not be read any more */
    *loading = loading_new(named, lookup_location(&lookup));
    return *loading == NULL ? -ENOMEM : 0;
}

int64_t linux_execveat(int from, uint64_t path, uint64_t arguments, uint64_t environment, int flags)
{
    if ((flags & ~(AT_EMPTY_PATH | AT_SYMLINK_NOFOLLOW)) != 0)
        return -EINVAL;
    if (process_current()->is_builtin) /* its memory holds the world's data */
        return -EPERM;
    struct loading *loading;
    int64_t error = find_file(from, path, flags, &loading);
    if (error != 0)
        return error;
    struct task *task = task_current();
    struct inode *inode = loading->inode;
    struct registers begins;
    inode_get(inode); /* others may remove it while this one waits */
    error = take_and_load(loading, arguments, environment, &begins);
    loading_free(loading);
    if (error == 0) {
        inotify_notify(inode, IN_OPEN);
        inotify_notify(inode, IN_ACCESS);
        inotify_notify(inode, IN_CLOSE_NOWRITE);
        forget_program(task);
        *task->registers = begins;
    }
    inode_put(inode);
    return error;
}

int64_t linux_execve(uint64_t path, uint64_t arguments, uint64_t environment)
{
    return linux_execveat(AT_FDCWD, path, arguments, environment, 0);
}
