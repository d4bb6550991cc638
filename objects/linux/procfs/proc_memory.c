/* A process's memory, for others: as a file, and what stands where in it. */
#include <asm-generic/errno.h>
#include <linux/stat.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/gates.h"
#include "objects/linux/entry/common.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/oom.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/misc/text.h"
#include "objects/linux/mounts/volume.h"
#include "objects/linux/process/task.h"
#include "objects/linux/procfs/limits.h"
#include "objects/linux/procfs/proc.h"

#define NAME_COLUMN 73

/* It is the memory of the program that runs now, not of a later one. */
static int64_t memory_open(struct file *file)
{
    const struct process *process = proc_process(file->node);
    if (process == NULL || !proc_may_look_into(file->node))
        return process == NULL ? -ESRCH : -EACCES;
    file->state = (void *)(uintptr_t)process->programs;
    return 0;
}

static int64_t memory_move(struct file *file, void *buffer, size_t bytes, bool writes)
{
    const struct process *process = proc_process(file->node);
    if (process == NULL || process->space == NULL || process->programs != (uintptr_t)file->state)
        return 0;
    bytes = bytes < READ_PIECE_BYTES ? bytes : READ_PIECE_BYTES;
    int64_t moved = process_copy_by_force(process, file->position, buffer, bytes, writes);
    file->position += moved > 0 ? (uint64_t)moved : 0;
    return moved;
}

static int64_t memory_read(struct file *file, void *buffer, size_t bytes)
{
    return memory_move(file, buffer, bytes, false);
}

static int64_t memory_write(struct file *file, const void *data, size_t bytes)
{
    return memory_move(file, (void *)(uintptr_t)data, bytes, true);
}

KEPT(071)
const struct file_kind file_memory = {.seeks = true,
                                      .has_no_end = true,
                                      .mode = S_IFREG | 0600,
                                      .open = memory_open,
                                      .read = memory_read,
                                      .write = memory_write};

static const char *place_name(const struct region *region, char path[PATH_BYTES_MAX],
                              const struct process *process)
{
    if (region->node == NULL) {
        bool is_heap = region->first < process->break_end && region->end > process->break_first;
        return region->end == STACK_END ? "[stack]" : is_heap ? "[heap]" : "";
    }
    if (region->node->number == 0)
        return region->shared ? "/dev/zero (deleted)" : "[vdso]";
    size_t bytes = node_path(region->node, path, PATH_BYTES_MAX);
    return bytes > 0 ? path : region->shared ? "/dev/zero (deleted)" : "/memfd: (deleted)";
}

/* What is not a file's own page has been written, as there is no other place for it. Returns
 * how many pages are there. */
static uint64_t add_sizes(struct text *text, const struct space *space, const struct region *region)
{
    const uint64_t kib = PAGE_BYTES / 1024;
    uint64_t shared, all = space_count(space, region->first, region->end, &shared);
    uint64_t of_file = region->node != NULL ? shared : 0;
    const struct {
        const char *name;
        uint64_t pages;
    } sizes[] = {{"Size:", (region->end - region->first) / PAGE_BYTES},
                 {"KernelPageSize:", 1},
                 {"Rss:", all},
                 {"Shared_Clean:", of_file},
                 {"Shared_Dirty:", shared - of_file},
                 {"Private_Clean:", 0},
                 {"Private_Dirty:", all - shared},
                 {"Anonymous:", all - of_file},
                 {"AnonHugePages:", 0},
                 {"Swap:", 0}};
    for (unsigned i = 0; i < sizeof sizes / sizeof *sizes; i++)
        text_add(text, "%-16s%8lu kB\n", sizes[i].name, sizes[i].pages * kib);
    return all;
}

/* *next is the address up to which they were told. */
static int64_t add_regions(struct text *text, const struct node *node, uint64_t *next,
                           bool with_sizes)
{
    const struct process *process = proc_process(node);
    char path[PATH_BYTES_MAX];
    if (process == NULL)
        return -ESRCH;
    if (process->space == NULL)
        return 0;
    uint64_t lines = 0, pages = 0;
    for (const struct region *region = space_region(process->space, *next); region != NULL;
         region = region->next) {
        if (lines >= PROC_PART_LINES || pages >= PROC_PART_PAGES)
            return 1;
        lines += with_sizes ? 4 : 1; /* the other lines are short */
        *next = region->end;
        const char *name = place_name(region, path, process);
        size_t first = text->bytes;
        text_add(text, "%08lx-%08lx %c%c%c%c %08lx 00:%02x %lu ", region->first, region->end,
                 (region->rights & PROT_READ) != 0 ? 'r' : '-',
                 (region->rights & PROT_WRITE) != 0 ? 'w' : '-',
                 (region->rights & PROT_EXEC) != 0 ? 'x' : '-', region->shared ? 's' : 'p',
                 region->offset, region->node == NULL ? 0 : volume_of(region->node)->number,
                 region->node == NULL ? 0 : region->node->number);
        if (*name != 0)
            text_fill(text, first, NAME_COLUMN);
        text_add(text, "%s\n", name);
        if (with_sizes)
            pages += add_sizes(text, process->space, region);
    }
    text_add(text, "ffffffffff600000-ffffffffff601000 --xp 00000000 00:00 0%18s[vsyscall]\n", "");
    return 0;
}

int64_t proc_fill_maps(struct text *text, const struct node *node, uint64_t *next)
{
    return add_regions(text, node, next, false);
}

int64_t proc_fill_sizes(struct text *text, const struct node *node, uint64_t *next)
{
    return add_regions(text, node, next, true);
}

/* --- Who ends when memory does ---------------------------------------------------------------- */

int64_t proc_fill_oom_score(struct text *text, const struct node *node)
{
    const struct process *process = proc_process(node);
    if (process == NULL)
        return -ESRCH;
    text_add(text, "%d\n", oom_score(process));
    return 0;
}

int64_t proc_fill_oom_score_adj(struct text *text, const struct node *node)
{
    const struct process *process = proc_process(node);
    if (process == NULL)
        return -ESRCH;
    text_add(text, "%d\n", process->oom_score_adj);
    return 0;
}

int64_t proc_store_oom_score_adj(const struct node *node, const char *text, size_t bytes)
{
    struct process *process = proc_process(node);
    char number[16] = {0}, *end;
    memcpy(number, text, bytes < sizeof number ? bytes : sizeof number - 1);
    long bias = strtol(number, &end, 0);
    if (end == number || end[strspn(end, " \t\n")] != 0 || bias < OOM_SCORE_ADJ_MIN ||
        bias > OOM_SCORE_ADJ_MAX)
        return -EINVAL;
    if (process == NULL)
        return -ESRCH;
    /* The file may have been opened when the process, or its id, was this user's. */
    if (process != process_current() && !identity_can(identity_current(), CAP_DAC_OVERRIDE) &&
        proc_user_of(process) != identity_current()->users[FOR_FILES])
        return -EACCES;
    if (identity_can(identity_current(), CAP_SYS_RESOURCE))
        process->oom_score_adj_min = (int16_t)bias;
    if (bias < process->oom_score_adj_min)
        return -EACCES;
    process->oom_score_adj = (int16_t)bias;
    return (int64_t)bytes;
}
