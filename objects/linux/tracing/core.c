#include "objects/linux/tracing/core.h"

#include <linux/stat.h>
#include <stdio.h>
#include <string.h>

#include "objects/core/state.h"
#include "objects/linux/events/inotify.h"
#include "objects/linux/files/paths.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/namespaces/context.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/namespaces/uname.h"
#include "objects/linux/process/task.h"
#include "objects/linux/signals/numbers.h"
#include "objects/linux/tracing/elf_core.h"
#include "objects/linux/tracing/limits.h"

#define CORE_SIGNALS                                                                        \
    (SIGNAL_BIT(SIGQUIT) | SIGNAL_BIT(SIGILL) | SIGNAL_BIT(SIGTRAP) | SIGNAL_BIT(SIGABRT) | \
     SIGNAL_BIT(SIGBUS) | SIGNAL_BIT(SIGFPE) | SIGNAL_BIT(SIGSEGV) | SIGNAL_BIT(SIGXCPU) |  \
     SIGNAL_BIT(SIGXFSZ) | SIGNAL_BIT(SIGSYS))
#define VALUE_BYTES 256 /* of one specifier */

struct core_settings {
    bool has_pattern, uses_pid;
    char pattern[CORE_PATTERN_BYTES];
};

STATE_VARIABLE(struct core_settings, core_settings);

/* --- The name --------------------------------------------------------------------------------- */

const char *core_pattern(void)
{
    return STATE(core_settings).has_pattern ? STATE(core_settings).pattern : "core";
}

void core_set_pattern(const char *text, size_t bytes)
{
    char *pattern = STATE(core_settings).pattern;
    memset(pattern, 0, CORE_PATTERN_BYTES);
    memcpy(pattern, text, bytes < CORE_PATTERN_BYTES ? bytes : CORE_PATTERN_BYTES - 1);
    pattern[strcspn(pattern, "\n")] = 0;
    STATE(core_settings).has_pattern = true;
}

bool core_uses_pid(void)
{
    return STATE(core_settings).uses_pid;
}

void core_set_uses_pid(bool on)
{
    STATE(core_settings).uses_pid = on;
}

/* A program chooses these texts, and they must not lead to another directory. */
static void escape(const char *text, char value[VALUE_BYTES])
{
    (void)snprintf(value, VALUE_BYTES, "%s", *text == 0 ? "!" : text);
    if (strcmp(value, ".") == 0 || strcmp(value, "..") == 0)
        *value = '!';
    for (char *slash; (slash = strchr(value, '/')) != NULL;)
        *slash = '!';
}

/* An unknown specifier stands for nothing. */
static void expand(char specifier, int signal, char value[VALUE_BYTES])
{
    static const char numeric[] = "pPiIugsdtc";
    const struct task *task = task_current();
    const struct process *process = task->process;
    const uint64_t numbers[] = {(uint32_t)pid_of(process->id),
                                (uint32_t)process->id,
                                (uint32_t)pid_of(task->id),
                                (uint32_t)task->id,
                                task->cred.uids[REAL],
                                task->cred.gids[REAL],
                                (uint32_t)signal,
                                1,
                                inode_now_ns() / 1000000000,
                                process_limit(process, RLIMIT_CORE)};
    const char *found = strchr(numeric, specifier), *slash = strrchr(process->program, '/');
    if (found != NULL)
        (void)snprintf(value, VALUE_BYTES, "%lu", numbers[found - numeric]);
    else if (specifier == 'e')
        escape(task->name, value);
    else if (specifier == 'E' || specifier == 'f')
        escape(specifier == 'f' && slash != NULL ? slash + 1 : process->program, value);
    else if (specifier == 'h')
        escape(system_name(0), value);
    else if (specifier != '%')
        *value = 0;
}

/* False: it is too long. */
static bool make_path(int signal, char path[PATH_BYTES_MAX])
{
    bool needs_pid = core_uses_pid();
    size_t bytes = 0;
    *path = 0;
    for (const char *at = core_pattern(); *at != 0 && bytes < PATH_BYTES_MAX; at++) {
        char value[VALUE_BYTES] = {*at};
        if (*at == '%') {
            if (*++at == 0)
                break;
            needs_pid = needs_pid && *at != 'p';
            expand(*at, signal, value);
        }
        bytes += (size_t)snprintf(path + bytes, PATH_BYTES_MAX - bytes, "%s", value);
    }
    if (needs_pid && bytes < PATH_BYTES_MAX)
        bytes += (size_t)snprintf(path + bytes, PATH_BYTES_MAX - bytes, ".%d",
                                  pid_of(process_current()->id));
    return bytes < PATH_BYTES_MAX;
}

/* --- The file --------------------------------------------------------------------------------- */

/* Always a new file, so that a link that somebody has planted leads nowhere. */
static bool create(struct process *process, int signal, struct path *file)
{
    const struct search search = {.root = *process_root(process), .from = *process_cwd(process)};
    char path[PATH_BYTES_MAX];
    struct path_lookup lookup;
    if (!make_path(signal, path) || tree_search(&search, path, &lookup) != 0 ||
        lookup.dir == NULL || lookup.slash || lookup_may_change(&lookup) != 0)
        return false;
    if (lookup.inode != NULL) {
        if (!(S_ISREG(lookup.inode->mode) || S_ISLNK(lookup.inode->mode)) ||
            lookup_may_remove(&lookup) != 0 || lookup_is_mount_point(&lookup))
            return false;
        inotify_notify_name(lookup.dir, lookup.name, lookup.inode, IN_DELETE, 0);
        tree_unlink(&lookup);
        lookup.inode = NULL;
    }
    struct inode *inode = tree_add(&lookup, directory_mode_for_new(lookup.dir, S_IFREG | 0600));
    if (inode == NULL)
        return false;
    inotify_notify_name(lookup.dir, lookup.name, inode, IN_CREATE, 0);
    path_set(file, (struct path){lookup.dir_mount, inode});
    return true;
}

bool core_is_wanted(const struct process *process, int signal)
{
    if ((SIGNAL_BIT(signal) & CORE_SIGNALS) == 0 ||
        process_limit(process, RLIMIT_CORE) < PAGE_BYTES)
        return false;
    for (const struct task *task = process->first; task != NULL; task = task->next) {
        if (task->cred.not_dumpable)
            return false;
    }
    return !process->cred.not_dumpable;
}

void core_end_process(const struct signal_info *info)
{
    struct process *process = process_current();
    struct path file = {0};
    if (process->ending)
        return;
    process_end(process, info->number);
    if (!core_is_wanted(process, info->number))
        return;
    if (*core_pattern() == '|' || !create(process, info->number, &file))
        return;
    process->dumps_core = true;
    if (elf_core_write(file.inode, info))
        process->status |= STATUS_CORE_DUMPED;
    process->dumps_core = false;
    task_event(&process->dumps_core);
    inotify_notify(file.inode, IN_CLOSE_WRITE);
    path_set(&file, (struct path){0});
}
