#include "objects/linux/cgroups/interface.h"

#include <asm-generic/errno.h>
#include <asm/signal.h>
#include <linux/fcntl.h>
#include <linux/poll.h>
#include <linux/stat.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/gates.h"
#include "objects/linux/cgroups/cgroupfs.h"
#include "objects/linux/cgroups/limits.h"
#include "objects/linux/events/inotify.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/lib/text.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/memory/oom.h"
#include "objects/linux/mounts/attach.h"
#include "objects/linux/mounts/options.h"
#include "objects/linux/namespaces/pid_namespace.h"

#define SPACES " \t\n"

/* One write. */
struct setting {
    struct cgroup *group;
    const struct credentials *opener;
    const char *text; /* without spaces at its ends */
    uint64_t *value;  /* the member of the group that the file stands for */
};

struct interface_file {
    const char *name;
    void (*show)(struct text *text, const struct cgroup *group);
    int64_t (*store)(const struct setting *setting);
    uint16_t value;     /* in place of `show`: the offset of a number in struct cgroup */
    uint8_t controller; /* 0: it is part of the core */
    bool is_in_root;
};

/* In the inode, `item` indexes `files`, and `dentries_created` counts changes of the content. */
struct open_interface {
    struct text text;
    uint64_t changes_read;
    struct credentials
        opener; /* decides, so that a privileged program cannot be tricked to write */
    uint64_t reserved[2];
};

static const char *const controller_names[] = {"memory", "pids"}; /* by their bits */
#define CONTROLLERS (sizeof controller_names / sizeof *controller_names)

/* --- Numbers ---------------------------------------------------------------------------------- */

/* 0, -EINVAL or -ERANGE. */
static int64_t parse_number(const char *text, int64_t most, uint64_t *number)
{
    char *end;
    int64_t value = strtol(text, &end, 0);
    if (end == text || *end != 0)
        return -EINVAL;
    if (value < 0 || value > most)
        return -ERANGE;
    *number = (uint64_t)value;
    return 0;
}

static int64_t parse_limit(const char *text, int64_t most, uint64_t *limit)
{
    if (strcmp(text, "max") != 0)
        return parse_number(text, most, limit);
    *limit = CGROUP_UNLIMITED;
    return 0;
}

static int64_t store_limit(const struct setting *setting)
{
    return parse_limit(setting->text, INT32_MAX, setting->value);
}

static int64_t store_switch(const struct setting *setting)
{
    return parse_number(setting->text, 1, setting->value);
}

/* --- Members ---------------------------------------------------------------------------------- */

static const struct process *next_member(const struct cgroup *group, const struct process *process)
{
    do {
        process = cgroup_next_process(group, process);
    } while (process != NULL && cgroup_of(process) != group);
    return process;
}

static void show_procs(struct text *text, const struct cgroup *group)
{
    for (const struct process *process = NULL; (process = next_member(group, process)) != NULL;)
        text_add(text, "%d\n", pid_of(process->id));
}

static void show_threads(struct text *text, const struct cgroup *group)
{
    for (const struct task *task = tasks_next(NULL); task != NULL; task = tasks_next(task)) {
        if (cgroup_of(task->process) == group)
            text_add(text, "%d\n", pid_of(task->id));
    }
}

static int64_t move(const struct setting *setting, bool is_whole)
{
    uint64_t id;
    if (parse_number(setting->text, INT32_MAX, &id) != 0)
        return -EINVAL;
    const struct task *task = pid_to_task((int)id);
    struct process *process = task != NULL ? task->process : process_of(pid_to_id((int)id));
    if (process == NULL)
        return -ESRCH;
    int64_t error = cgroupfs_may_move(setting->opener, cgroup_of(process), setting->group);
    if (error != 0 || process->ended || cgroup_of(process) == setting->group)
        return error;
    if (!is_whole)
        return -EOPNOTSUPP;
    cgroup_move(process, setting->group);
    return 0;
}

static int64_t store_procs(const struct setting *setting)
{
    return move(setting, true);
}

static int64_t store_threads(const struct setting *setting)
{
    return move(setting, false);
}

static void show_events(struct text *text, const struct cgroup *group)
{
    text_add(text, "populated %d\nfrozen %d\n", group->living > 0, group->is_frozen);
}

static int64_t store_freeze(const struct setting *setting)
{
    struct cgroup *group = setting->group;
    const uint64_t before = group->freeze;
    const int64_t error = store_switch(setting);
    if (error != 0)
        return error;
    cgroup_apply_freeze(group);
    /* The writer waits for an event, also if a frozen parent keeps the state from changing. */
    if (group->freeze != before && group->parent != NULL && group->parent->is_frozen)
        interface_notify(group, "cgroup.events");
    return 0;
}

static int64_t store_kill(const struct setting *setting)
{
    uint64_t number;
    int64_t error = parse_number(setting->text, 1, &number);
    if (error != 0 || number != 1)
        return error != 0 ? error : -ERANGE;
    for (struct process *process = NULL;
         (process = cgroup_next_process(setting->group, process)) != NULL;)
        signal_send(process, NULL, SIGKILL);
    return 0;
}

/* --- The hierarchy ---------------------------------------------------------------------------- */

static void show_type(struct text *text, const struct cgroup *group)
{
    (void)group;
    text_add(text, "domain\n");
}

static int64_t store_type(const struct setting *setting)
{
    return strcmp(setting->text, "threaded") == 0 ? -EOPNOTSUPP : -EINVAL;
}

static void show_stat(struct text *text, const struct cgroup *group)
{
    text_add(text, "nr_descendants %lu\n", group->descendants);
}

static void show_names(struct text *text, uint32_t controllers)
{
    for (unsigned i = 0; i < CONTROLLERS; i++) {
        if ((controllers >> i & 1) != 0)
            text_add(text, "%s%c", controller_names[i], controllers >> i > 1 ? ' ' : '\n');
    }
}

static void show_controllers(struct text *text, const struct cgroup *group)
{
    show_names(text, cgroup_controllers(group));
}

static void show_subtree_control(struct text *text, const struct cgroup *group)
{
    show_names(text, group->subtree_control);
}

/* Applies words such as `+pids -memory` to *controllers. */
static bool parse_controllers(const char *text, uint32_t *controllers)
{
    for (size_t bytes; (bytes = strcspn(text, " ")) > 0;
         text += bytes + strspn(text + bytes, " ")) {
        unsigned i = 0;
        while (i < CONTROLLERS && (strlen(controller_names[i]) != bytes - 1 ||
                                   memcmp(controller_names[i], text + 1, bytes - 1) != 0))
            i++;
        if (i == CONTROLLERS || (*text != '+' && *text != '-'))
            return false;
        *controllers = *text == '+' ? *controllers | 1u << i : *controllers & ~(1u << i);
    }
    return true;
}

static int64_t set_subtree_control(struct cgroup *group, uint32_t controllers)
{
    int64_t error = 0;
    if (group->subtree_control == controllers)
        return 0;
    group->subtree_control = controllers;
    for (struct cgroup *child = NULL; error == 0 && (child = cgroups_next(child)) != NULL;) {
        if (child->parent == group) {
            cgroup_reset_controllers(child, controllers);
            error = interface_update(child);
        }
    }
    return error;
}

static int64_t store_subtree_control(const struct setting *setting)
{
    struct cgroup *group = setting->group;
    uint32_t before = group->subtree_control, wanted = before;
    if (!parse_controllers(setting->text, &wanted))
        return -EINVAL;
    if ((wanted & ~cgroup_controllers(group)) != 0)
        return -ENOENT;
    if ((wanted & CONTROLLER_MEMORY) != 0 && group->parent != NULL &&
        next_member(group, NULL) != NULL)
        return -EBUSY;
    for (const struct cgroup *child = NULL; (child = cgroups_next(child)) != NULL;) {
        if (child->parent == group && (child->subtree_control & ~wanted) != 0)
            return -EBUSY;
    }
    /* Only adding can fail, and taking that back cannot. */
    int64_t error = set_subtree_control(group, before | wanted);
    (void)set_subtree_control(group, error == 0 ? wanted : before);
    return error;
}

/* --- Controllers ------------------------------------------------------------------------------ */

static void show_cpu_stat(struct text *text, const struct cgroup *group)
{
    const struct cgroup_times times = cgroup_times_of(group);
    text_add(text, "usage_usec %lu\nuser_usec %lu\nsystem_usec %lu\n",
             (times.user_ns + times.system_ns) / 1000, times.user_ns / 1000,
             times.system_ns / 1000);
}

static void show_pids_current(struct text *text, const struct cgroup *group)
{
    text_add(text, "%lu\n", cgroup_count_tasks(group));
}

static void show_pids_events(struct text *text, const struct cgroup *group)
{
    text_add(text, "max %lu\n", group->pids.refused);
}

static int64_t store_pids_max(const struct setting *setting)
{
    return parse_limit(setting->text, CGROUP_PIDS_MAX, setting->value) == 0 ? 0 : -EINVAL;
}

static int64_t store_memory_max(const struct setting *setting)
{
    struct cgroup_memory *memory = &setting->group->memory;
    uint64_t bytes = CGROUP_UNLIMITED;
    if (strcmp(setting->text, "max") != 0 && !options_take_amount(setting->text, 0, &bytes))
        return -EINVAL;
    memory->max = bytes >= INT64_MAX ? CGROUP_UNLIMITED : bytes & ~(PAGE_BYTES - 1);
    for (unsigned i = 0; i < CGROUP_OOM_STEPS_MAX && memory->current > memory->max; i++) {
        if (!oom_kill_within(setting->group, NULL))
            break;
    }
    return 0;
}

static int64_t store_oom_group(const struct setting *setting)
{
    return store_switch(setting) == 0 ? 0 : -EINVAL;
}

/* There is no page cache, so no file page is active or inactive. */
static void show_memory_stat(struct text *text, const struct cgroup *group)
{
    const uint64_t *of = group->memory.of;
    text_add(text,
             "anon %lu\nfile %lu\nkernel %lu\npagetables %lu\nshmem %lu\n"
             "inactive_file 0\nactive_file 0\n",
             of[CHARGE_ANON], of[CHARGE_SHMEM], of[CHARGE_TABLE], of[CHARGE_TABLE],
             of[CHARGE_SHMEM]);
}

/* Nothing can be reclaimed, so a group that reaches its limit is out of memory. */
static void show_counts(struct text *text, const struct memory_events *events)
{
    text_add(text, "low 0\nhigh 0\nmax %lu\noom %lu\noom_kill %lu\noom_group_kill %lu\n",
             events->oom, events->oom, events->oom_kill, events->oom_group_kill);
}

static void show_memory_events(struct text *text, const struct cgroup *group)
{
    show_counts(text, &group->memory.events);
}

static void show_local_events(struct text *text, const struct cgroup *group)
{
    show_counts(text, &group->memory.local_events);
}

/* --- The files -------------------------------------------------------------------------------- */

#define VALUE(member) .value = offsetof(struct cgroup, member)

static const struct interface_file files[] = {
    {"cgroup.procs", show_procs, store_procs, .is_in_root = true},
    {"cgroup.threads", show_threads, store_threads, .is_in_root = true},
    {"cgroup.controllers", show_controllers, .is_in_root = true},
    {"cgroup.subtree_control", show_subtree_control, store_subtree_control, .is_in_root = true},
    {"cgroup.max.depth", .store = store_limit, VALUE(depth_max), .is_in_root = true},
    {"cgroup.max.descendants", .store = store_limit, VALUE(descendants_max), .is_in_root = true},
    {"cgroup.stat", show_stat, .is_in_root = true},
    {"cpu.stat", show_cpu_stat, .is_in_root = true},
    {"cgroup.type", show_type, .store = store_type},
    {"cgroup.events", .show = show_events},
    {"cgroup.freeze", .store = store_freeze, VALUE(freeze)},
    {"cgroup.kill", .store = store_kill},
    {"pids.current", show_pids_current, .controller = CONTROLLER_PIDS},
    {"pids.events", show_pids_events, .controller = CONTROLLER_PIDS},
    {"pids.max", .store = store_pids_max, VALUE(pids.max), .controller = CONTROLLER_PIDS},
    {"memory.current", VALUE(memory.current), .controller = CONTROLLER_MEMORY},
    {"memory.peak", VALUE(memory.peak), .controller = CONTROLLER_MEMORY},
    {"memory.max", .store = store_memory_max, VALUE(memory.max), .controller = CONTROLLER_MEMORY},
    {"memory.oom.group", .store = store_oom_group, VALUE(memory.oom_group),
     .controller = CONTROLLER_MEMORY},
    {"memory.stat", show_memory_stat, .controller = CONTROLLER_MEMORY},
    {"memory.events", show_memory_events, .controller = CONTROLLER_MEMORY},
    {"memory.events.local", show_local_events, .controller = CONTROLLER_MEMORY},
};

static uint64_t *value_of(struct cgroup *group, const struct interface_file *row)
{
    return (void *)((char *)group + row->value);
}

static bool is_readable(const struct interface_file *row)
{
    return row->show != NULL || row->value != 0;
}

/* NULL: the file was removed. */
static struct cgroup *group_of(const struct file *file)
{
    return file->inode->nlink == 0 ? NULL : cgroupfs_group(file->inode->parent);
}

static int64_t interface_open(struct file *file)
{
    struct open_interface *open = malloc(sizeof *open);
    if (open == NULL)
        return -ENOMEM;
    *open = (struct open_interface){.changes_read = UINT64_MAX, .opener = *credentials_current()};
    file->state = open;
    file_await(file, file->inode, NULL);
    return 0;
}

static int64_t interface_read(struct file *file, void *buffer, size_t bytes)
{
    const struct interface_file *row = &files[file->inode->item];
    struct open_interface *open = file->state;
    struct text *text = &open->text;
    struct cgroup *group = group_of(file);
    if (group == NULL || !is_readable(row))
        return group == NULL ? -ENODEV : -EINVAL;
    if (file->position == 0 || text->at == NULL) {
        text_free(text);
        open->changes_read = file->inode->dentries_created;
        if (row->show != NULL)
            row->show(text, group);
        else if (*value_of(group, row) == CGROUP_UNLIMITED)
            text_add(text, "max\n");
        else
            text_add(text, "%lu\n", *value_of(group, row));
    }
    if (text->failed || text->bytes <= file->position)
        return text->failed ? -ENOMEM : 0;
    size_t left = text->bytes - file->position, got = bytes < left ? bytes : left;
    memcpy(buffer, text->at + file->position, got);
    file->position += got;
    return (int64_t)got;
}

static int64_t interface_write(struct file *file, const void *data, size_t bytes)
{
    const struct interface_file *row = &files[file->inode->item];
    const struct open_interface *open = file->state;
    struct cgroup *group = group_of(file);
    char text[CGROUP_WRITE_BYTES_MAX + 1] = {0};
    if (group == NULL || row->store == NULL)
        return group == NULL ? -ENODEV : -EINVAL;
    if (bytes > CGROUP_WRITE_BYTES_MAX)
        return -E2BIG;
    memcpy(text, data, bytes);
    for (size_t end = strlen(text); end > 0 && strchr(SPACES, text[end - 1]) != NULL;)
        text[--end] = 0;
    const struct setting setting = {group, &open->opener, text + strspn(text, SPACES),
                                    value_of(group, row)};
    int64_t error = row->store(&setting);
    return error != 0 ? error : (int64_t)bytes;
}

static unsigned interface_ready(struct file *file)
{
    const struct open_interface *open = file->state;
    bool has_changed =
        group_of(file) == NULL || open->changes_read != file->inode->dentries_created;
    return POLLIN | POLLOUT | (has_changed ? POLLERR | POLLPRI : 0u);
}

static void interface_close(struct file *file)
{
    struct open_interface *open = file->state;
    text_free(&open->text);
    free(open);
}

KEPT(004)
static const struct file_operations interface_kind = {.seeks = true,
                                                      .mode = S_IFREG | 0644,
                                                      .open = interface_open,
                                                      .read = interface_read,
                                                      .write = interface_write,
                                                      .poll = interface_ready,
                                                      .close = interface_close};

int64_t interface_update(struct cgroup *group)
{
    for (unsigned i = 0; i < sizeof files / sizeof *files; i++) {
        const struct interface_file *row = &files[i];
        struct dentry *dentry = directory_lookup(group->dir, row->name);
        bool exists = dentry != NULL && dentry->inode->device == &interface_kind;
        bool is_wanted = group->parent == NULL
                             ? row->is_in_root
                             : (row->controller & ~cgroup_controllers(group)) == 0;
        if (exists && !is_wanted)
            interface_remove(dentry);
        if (exists || !is_wanted)
            continue;
        if (dentry != NULL)
            return -EEXIST;
        uint32_t rights = (is_readable(row) ? 0444u : 0) | (row->store != NULL ? 0200u : 0);
        struct inode *inode = directory_add(group->dir, row->name, S_IFREG | rights);
        if (inode == NULL)
            return -ENOMEM;
        inode->device = &interface_kind;
        inode->item = (int)i;
    }
    return 0;
}

void interface_remove(struct dentry *dentry)
{
    dentry->inode->dentries_created++;
    task_event(dentry->inode);
    mounts_forget_point(dentry->inode);
    directory_remove(dentry->dir, dentry->name);
}

void interface_notify(const struct cgroup *group, const char *name)
{
    const struct dentry *dentry = directory_lookup(group->dir, name);
    if (dentry == NULL)
        return;
    dentry->inode->dentries_created++;
    inotify_notify(dentry->inode, IN_MODIFY);
    task_event(dentry->inode);
}
