/* /proc/PID/mem, pagemap, maps, smaps and the OOM score. */
#include <asm-generic/errno.h>
#include <linux/oom.h>
#include <linux/stat.h>
#include <string.h>

#include "objects/core/gates.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/lib/text.h"
#include "objects/linux/memory/oom.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/memory/stack.h"
#include "objects/linux/memory/tables.h"
#include "objects/linux/mounts/volume.h"
#include "objects/linux/procfs/footprint.h"
#include "objects/linux/procfs/limits.h"
#include "objects/linux/procfs/proc.h"

#define NAME_COLUMN 73

/* It is the memory of the program that runs now, not of a later one. */
static int64_t memory_open(struct file *file)
{
    const struct process *process = proc_process(file->inode);
    if (process == NULL || !proc_may_ptrace(file->inode))
        return process == NULL ? -ESRCH : -EACCES;
    file->state = (void *)(uintptr_t)process->exec_id;
    return 0;
}

static int64_t memory_move(struct file *file, void *buffer, size_t bytes, bool writes)
{
    const struct process *process = proc_process(file->inode);
    if (process == NULL || process->space == NULL || process->exec_id != (uintptr_t)file->state)
        return 0;
    bytes = bytes < READ_CHUNK_BYTES ? bytes : READ_CHUNK_BYTES;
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
const struct file_operations file_memory = {.seeks = true,
                                            .has_no_end = true,
                                            .mode = S_IFREG | 0600,
                                            .open = memory_open,
                                            .read = memory_read,
                                            .write = memory_write};

#define PM_PRESENT (1ull << 63)
#define PM_FILE (1ull << 61)
#define PM_MMAP_EXCLUSIVE (1ull << 56)

/* Without the frame's number, as Linux gives it to ordinary users. */
static uint64_t pagemap_entry(const struct space *space, uint64_t at)
{
    const uint64_t *entry =
        space_is_for_programs(space, at, PAGE_BYTES) ? tables_entry(space_tables(space), at) : NULL;
    const struct region *region =
        entry != NULL && (*entry & ENTRY_HELD) != 0 ? space_region(space, at) : NULL;
    if (region == NULL)
        return 0;
    const uint64_t frame = tables_frame(*entry),
                   page = (region->offset + (at - region->first)) / PAGE_BYTES;
    const bool is_file = region->inode != NULL && pages_find(&region->inode->pages, page) == frame;
    const uint32_t mappings =
        is_file ? pages_mapping_count(&region->inode->pages, frame) : frame_user_count(frame);
    return PM_PRESENT | (is_file ? PM_FILE : 0) | (mappings == 1 ? PM_MMAP_EXCLUSIVE : 0);
}

static int64_t pagemap_read(struct file *file, void *buffer, size_t bytes)
{
    const struct process *process = proc_process(file->inode);
    uint64_t entry, done = 0;
    if (process == NULL || process->space == NULL || process->exec_id != (uintptr_t)file->state)
        return 0;
    if (file->position % sizeof entry != 0 || bytes % sizeof entry != 0)
        return -EINVAL;
    for (uint64_t page = file->position / sizeof entry;
         done < bytes && done < READ_CHUNK_BYTES && page < PROGRAM_END / PAGE_BYTES; page++) {
        entry = pagemap_entry(process->space, page * PAGE_BYTES);
        memcpy((char *)buffer + done, &entry, sizeof entry);
        done += sizeof entry;
    }
    file->position += done;
    return (int64_t)done;
}

KEPT(199)
const struct file_operations file_pagemap = {.seeks = true,
                                             .has_no_end = true,
                                             .mode = S_IFREG | 0400,
                                             .open = memory_open,
                                             .read = pagemap_read};

static const char *place_name(const struct region *region, char path[PATH_BYTES_MAX],
                              const struct process *process)
{
    if (region->inode == NULL) {
        bool is_heap = region->first < process->brk && region->end > process->brk_start;
        bool is_stack = stack_start(process) - region->first < region->end - region->first;
        return is_stack ? "[stack]" : is_heap ? "[heap]" : "";
    }
    if (region->inode->ino == 0)
        return region->shared ? "/dev/zero (deleted)" : "[vdso]";
    size_t bytes = inode_path(region->inode, path, PATH_BYTES_MAX);
    return bytes > 0 ? path : region->shared ? "/dev/zero (deleted)" : "/memfd: (deleted)";
}

static uint64_t total(const uint64_t bytes[PAGE_KINDS])
{
    return bytes[PAGES_ANONYMOUS] + bytes[PAGES_OF_FILE] + bytes[PAGES_OF_SHMEM];
}

/* A file's own pages count as clean, as nothing is ever written back. */
static void add_resident(struct text *text, const struct resident *sum, bool is_rollup)
{
    const uint64_t all = total(sum->all), pss = total(sum->proportional);
    const uint64_t clean = sum->all[PAGES_OF_FILE], shared_clean = sum->shared[PAGES_OF_FILE];
    const uint64_t shared_dirty = total(sum->shared) - shared_clean;
    proc_add_sizes(text, "Rss Pss Pss_Dirty",
                   (uint64_t[]){all, pss, pss - sum->proportional[PAGES_OF_FILE]});
    if (is_rollup)
        proc_add_sizes(text, "Pss_Anon Pss_File Pss_Shmem", sum->proportional);
    proc_add_sizes(text,
                   "Shared_Clean Shared_Dirty Private_Clean Private_Dirty Referenced Anonymous",
                   (uint64_t[]){shared_clean, shared_dirty, clean - shared_clean,
                                all - clean - shared_dirty, all, sum->all[PAGES_ANONYMOUS]});
    proc_add_sizes(text, "AnonHugePages Shared_Hugetlb Private_Hugetlb Swap SwapPss", NULL);
    proc_add_sizes(text, "Locked", &sum->locked);
}

/* Returns how many pages it has checked. `space` NULL: the region has none. */
static uint64_t add_sizes(struct text *text, const struct space *space, const struct region *region)
{
    /* By the bits of `prot`, of those that it may get, of `at_fork` and of `flags`. */
    static const char flags[][3] = {"rd", "wr", "ex", "sh", "mr", "mw", "me",
                                    "ms", "dc", "wf", "lo", "lf", "gd", "dd"};
    const unsigned set = (region->prot & 7) | (~region->refused & 7) << 4 |
                         (region->shared ? 0x88u : 0) | (unsigned)region->at_fork << 8 |
                         (unsigned)region->flags << 10;
    struct resident sum = {0};
    int64_t budget = INT64_MAX;
    if (space != NULL)
        (void)resident_add(&sum, space, region, region->first, &budget);
    proc_add_sizes(text, "Size KernelPageSize MMUPageSize",
                   (uint64_t[]){region->end - region->first, PAGE_BYTES, PAGE_BYTES});
    add_resident(text, &sum, false);
    text_add(text, "VmFlags: ");
    for (unsigned i = 0; i < sizeof flags / sizeof *flags; i++) {
        if ((set >> i & 1) != 0)
            text_add(text, "%s ", flags[i]);
    }
    text_add(text, "\n");
    return (uint64_t)(INT64_MAX - budget);
}

/* *next is the address at which the listing resumes. */
static int64_t add_regions(struct text *text, const struct inode *inode, uint64_t *next,
                           bool with_sizes)
{
    const struct process *process = proc_process(inode);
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
                 (region->prot & PROT_READ) != 0 ? 'r' : '-',
                 (region->prot & PROT_WRITE) != 0 ? 'w' : '-',
                 (region->prot & PROT_EXEC) != 0 ? 'x' : '-', region->shared ? 's' : 'p',
                 region->offset, region->inode == NULL ? 0 : volume_of(region->inode)->number,
                 region->inode == NULL ? 0 : region->inode->ino);
        if (*name != 0)
            text_fill(text, first, NAME_COLUMN);
        text_add(text, "%s\n", name);
        if (with_sizes)
            pages += add_sizes(text, process->space, region);
    }
    text_add(text, "ffffffffff600000-ffffffffff601000 --xp 00000000 00:00 0%18s[vsyscall]\n", "");
    const struct region vsyscall = {.end = PAGE_BYTES, .prot = PROT_EXEC, .refused = ~0u};
    if (with_sizes)
        (void)add_sizes(text, NULL, &vsyscall);
    return 0;
}

int64_t proc_fill_maps(struct text *text, const struct inode *inode, uint64_t *next)
{
    return add_regions(text, inode, next, false);
}

int64_t proc_fill_sizes(struct text *text, const struct inode *inode, uint64_t *next)
{
    return add_regions(text, inode, next, true);
}

/* Until the last part, the sum is kept in the room of the text, which is still empty. */
int64_t proc_fill_rollup(struct text *text, const struct inode *inode, uint64_t *next)
{
    const struct process *process = proc_process(inode);
    struct resident sum = {0};
    char *kept = text_reserve(text, sizeof sum);
    if (kept == NULL || process == NULL || process->space == NULL)
        return kept == NULL ? -ENOMEM : -ESRCH;
    if (*next != 0)
        memcpy(&sum, kept, sizeof sum);
    int64_t budget = PROC_PART_PAGES / PROC_PARTS_A_READ;
    for (const struct region *region = space_region(process->space, *next); region != NULL;
         region = region->next) {
        const uint64_t at = *next > region->first ? *next : region->first;
        *next = resident_add(&sum, process->space, region, at, &budget);
        if (budget <= 0) {
            memcpy(kept, &sum, sizeof sum);
            return 1;
        }
    }
    const struct region *first = space_region(process->space, 0);
    text_add(text, "%08lx-%08lx ---p 00000000 00:00 0 ", first == NULL ? 0 : first->first, *next);
    text_fill(text, 0, NAME_COLUMN);
    text_add(text, "[rollup]\n");
    add_resident(text, &sum, true);
    return 0;
}

/* --- Who ends when memory does ---------------------------------------------------------------- */

int64_t proc_fill_oom_score(struct text *text, const struct inode *inode)
{
    const struct process *process = proc_process(inode);
    if (process == NULL)
        return -ESRCH;
    text_add(text, "%d\n", oom_score(process));
    return 0;
}

/* The older file, whose values are scaled. */
static bool is_oom_adj(const struct inode *inode)
{
    return strcmp(proc_file_of(inode)->name, "oom_adj") == 0;
}

int64_t proc_fill_oom_score_adj(struct text *text, const struct inode *inode)
{
    const struct process *process = proc_process(inode);
    if (process == NULL)
        return -ESRCH;
    const int bias = process->oom_score_adj;
    const int old =
        bias == OOM_SCORE_ADJ_MAX ? OOM_ADJUST_MAX : bias * OOM_DISABLE / OOM_SCORE_ADJ_MIN;
    text_add(text, "%d\n", is_oom_adj(inode) ? old : bias);
    return 0;
}

int64_t proc_store_oom_score_adj(const struct inode *inode, const char *text, size_t bytes)
{
    struct process *process = proc_process(inode);
    long bias;
    if (!proc_parse_number(text, bytes, &bias))
        return -EINVAL;
    if (is_oom_adj(inode)) {
        if (bias < OOM_DISABLE || bias > OOM_ADJUST_MAX)
            return -EINVAL;
        bias = bias == OOM_ADJUST_MAX ? OOM_SCORE_ADJ_MAX : bias * OOM_SCORE_ADJ_MIN / OOM_DISABLE;
    }
    if (bias < OOM_SCORE_ADJ_MIN || bias > OOM_SCORE_ADJ_MAX)
        return -EINVAL;
    if (process == NULL)
        return -ESRCH;
    /* The file may have been opened when the process, or its id, was this user's. */
    if (process != process_current() &&
        !credentials_capable(credentials_current(), CAP_DAC_OVERRIDE) &&
        proc_user_of(process) != credentials_current()->uids[FILE_SYSTEM])
        return -EACCES;
    if (credentials_capable(credentials_current(), CAP_SYS_RESOURCE))
        process->oom_score_adj_min = (int16_t)bias;
    if (bias < process->oom_score_adj_min)
        return -EACCES;
    process->oom_score_adj = (int16_t)bias;
    return (int64_t)bytes;
}
