#include "objects/linux/memory/exec.h"

#include <asm-generic/errno.h>
#include <linux/fcntl.h>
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
#include "objects/linux/process/signal_numbers.h"
#include "objects/linux/tracing/stops.h"

#define PIE_FIRST 0x200000000000ull
#define LOADER_FIRST (PIE_FIRST + BREAK_BYTES * 4)

/* What is known before the process changes. */
struct loading {
    struct start start;
    struct node *node, *loader;
    struct spot image;            /* `node` with its mount, which stays while the call waits */
    char path[PATH_BYTES_MAX];    /* as it was named */
    char program[PATH_BYTES_MAX]; /* that runs: of a script, what its first line names */
};

static int64_t may_run(const struct place *place)
{
    if (!S_ISREG(place->node->mode) || mount_has(place->mount, ST_NOEXEC))
        return S_ISLNK(place->node->mode) ? -ELOOP : -EACCES;
    int64_t error = identity_may(identity_current(), place->node, MAY_EXEC);
    return error == 0 && place->node->writers > 0 ? -ETXTBSY : error;
}

static void set_program(struct loading *loading, struct spot spot)
{
    loading->node = spot.node;
    spot_set(&loading->image, spot);
}

/* The program itself, or its loader. */
static int64_t find_program(const struct process *process, const char *path, bool is_loader,
                            struct loading *loading)
{
    struct place place;
    int64_t error = path_find_own(process, path, &place);
    if (error == 0)
        error = may_run(&place);
    if (error == 0 && is_loader)
        loading->loader = place.node;
    else if (error == 0)
        set_program(loading, place_spot(&place));
    return error;
}

/* --- Scripts ---------------------------------------------------------------------------------- */

static bool is_script(const struct node *node)
{
    char mark[2];
    return node_read(node, 0, mark, sizeof mark) == sizeof mark && memcmp(mark, "#!", 2) == 0;
}

/* `#!`: the script's own first line names the program, and what it gets before the script's path. A
 * line that is too long may lose of the latter, but not of the program's name. */
static int64_t begin_script(const struct node *script, struct loading *loading)
{
    char line[SCRIPT_LINE_BYTES_MAX + 1];
    size_t bytes = node_read(script, 0, line, SCRIPT_LINE_BYTES_MAX);
    line[bytes] = 0;
    size_t end = strcspn(line, "\n");
    bool is_whole = end < bytes || bytes == script->bytes;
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
    struct texts *texts = &loading->start.texts;
    texts_drop_first(texts);
    int64_t error = texts_put_first(texts, loading->program);
    if (error == 0 && *argument != 0)
        error = texts_put_first(texts, argument);
    if (error == 0)
        error = texts_put_first(texts, name);
    strcpy(loading->program, name);
    return error;
}

/* The program behind any scripts, and the one that loads it. Only arguments are there yet. */
static int64_t find_all(const struct process *process, struct loading *loading)
{
    int64_t error = 0;
    struct texts *texts = &loading->start.texts;
    if (texts->count == 0) /* programs rely on having a name */
        error = texts_add(texts, "");
    for (unsigned scripts = 0; error == 0 && is_script(loading->node); scripts++) {
        error = scripts == SCRIPTS_MAX ? -ELOOP : begin_script(loading->node, loading);
        if (error == 0)
            error = find_program(process, loading->program, false, loading);
    }
    char path[PATH_BYTES_MAX];
    if (error == 0)
        error = image_check(loading->node);
    if (error == 0)
        error = image_loader(loading->node, path, sizeof path);
    if (error != 0 || *path == 0)
        return error;
    error = find_program(process, path, true, loading);
    return error != 0 ? error : image_check(loading->loader) != 0 ? -ELIBBAD : 0;
}

/* --- Loading ---------------------------------------------------------------------------------- */

static void name_process(struct process *process, const struct loading *loading)
{
    if (node_path(loading->node, process->program, sizeof process->program) == 0)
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
    struct image *program = &start->program, *loader = &start->loader;
    int64_t error = image_map(process->space, loading->node, PIE_FIRST, program);
    if (error == 0 && loading->loader != NULL)
        error = image_map(process->space, loading->loader, LOADER_FIRST, loader);
    int64_t stack =
        error != 0 ? error : stack_make(process, start, image_executes_stack(loading->node));
    if (stack < 0)
        return stack;
    process->break_first = process->break_end = program->end;
    *registers = (struct registers){.rip = loading->loader != NULL ? loader->entry : program->entry,
                                    .rsp = (uint64_t)stack,
                                    .flags = 0x202};
    return 0;
}

/* From here on there is no way back. */
static int64_t begin(struct process *process, struct loading *loading, struct space *space,
                     struct registers *registers)
{
    identity_begin(&process->identity, loading->node, !mount_has(loading->image.mount, ST_NOSUID),
                   process->tracer != 0 && !process->tracer_is_privileged);
    if (process->identity.has_gained ||
        process->identity.users[EFFECTIVE] != process->identity.users[REAL] ||
        process->identity.groups[EFFECTIVE] != process->identity.groups[REAL])
        process->orphan_signal = 0; /* its parent must not choose a signal for it (prctl(2)) */
    if (loading->loader != NULL && identity_may(identity_current(), loading->loader, MAY_READ) != 0)
        process->identity.hides = true;
    process_set_image(process, loading->image);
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
    struct node *const used[] = {loading->node, loading->loader};
    struct space *space = space_new();
    if (space == NULL)
        return -ENOMEM;
    for (unsigned i = 0; i < 2 && used[i] != NULL; i++)
        used[i]->opened++;
    int64_t error = process == process_current() ? task_stay_alone() : 0;
    if (error == 0 && process == process_current()) {
        pause_to_free_memory();
        process->identity = task_current()->identity; /* now that no other thread can set it */
    }
    if (error == 0)
        error = begin(process, loading, space, registers);
    else
        space_release(space);
    for (unsigned i = 0; i < 2 && used[i] != NULL; i++) {
        used[i]->opened--;
        node_release(used[i]);
    }
    return error;
}

static struct loading *loading_new(const char *path, struct spot spot)
{
    struct loading *loading = strlen(path) < PATH_BYTES_MAX ? malloc(sizeof *loading) : NULL;
    if (loading == NULL)
        return NULL;
    loading->start = (struct start){.path = loading->path};
    loading->loader = NULL;
    loading->image = (struct spot){0};
    set_program(loading, spot);
    strcpy(loading->path, path);
    strcpy(loading->program, path);
    return loading;
}

static void loading_free(struct loading *loading)
{
    texts_free(&loading->start.texts);
    spot_set(&loading->image, (struct spot){0});
    free(loading);
}

int64_t exec_load(struct process *process, struct node *node, const char *path,
                  const char *const *arguments, const char *const *environment,
                  struct registers *registers)
{
    struct loading *loading = loading_new(path, (struct spot){NULL, node});
    if (loading == NULL)
        return -ENOMEM;
    struct start *start = &loading->start;
    int64_t error = node != NULL ? 0 : find_program(process, path, false, loading);
    if (error == 0)
        error = texts_add_all(&start->texts, arguments);
    if (error == 0)
        error = find_all(process, loading);
    start->arguments = start->texts.count;
    if (error == 0)
        error = texts_add_all(&start->texts, environment);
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
    process->has_begun = true;
    stops_note_exec(task);
    task->identity = process->identity;
    memcpy(task->name, process->name, sizeof task->name);
    task->alternate = (struct alternate_stack){0};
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
    int64_t error = texts_take_all(&start->texts, arguments);
    if (error == 0)
        error = find_all(process, loading);
    start->arguments = start->texts.count;
    if (error != 0)
        return error;
    struct node *loader = loading->loader;
    if (loader != NULL)
        loader->opened++; /* others run while many texts are taken, and may remove it */
    error = texts_take_all(&start->texts, environment);
    if (error == 0)
        error = replace(process, loading, begins);
    if (loader != NULL) {
        loader->opened--;
        node_release(loader);
    }
    return error;
}

/* The file, and its name for the program. */
static int64_t find_file(int from, uint64_t told, int flags, struct loading **loading)
{
    struct place place;
    char path[PATH_BYTES_MAX], name[PATH_BYTES_MAX];
    int64_t bytes = program_take_text(path, told, sizeof path);
    if (bytes < 0)
        return bytes;
    int64_t error = path_find_flags(from, told, flags, &place);
    if (error == 0)
        error = may_run(&place);
    if (error != 0)
        return error;
    const char *named = name_of(from, path, name);
    if (named == name && is_script(place.node) && number_closes(process_current(), from))
        return -ENOENT; /* the script could not be read any more */
    *loading = loading_new(named, place_spot(&place));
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
    struct node *node = loading->node;
    struct registers begins;
    node->opened++; /* others may remove it while this one waits */
    error = take_and_load(loading, arguments, environment, &begins);
    loading_free(loading);
    if (error == 0) {
        inotify_notify(node, IN_OPEN);
        inotify_notify(node, IN_ACCESS);
        inotify_notify(node, IN_CLOSE_NOWRITE);
        forget_program(task);
        *task->registers = begins;
    }
    node->opened--;
    node_release(node);
    return error;
}

int64_t linux_execve(uint64_t path, uint64_t arguments, uint64_t environment)
{
    return linux_execveat(AT_FDCWD, path, arguments, environment, 0);
}
