#include "objects/linux/paging/prefault.h"

#include <asm-generic/errno.h>
#include <linux/fcntl.h>

#include "objects/linux/files/file.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/pause.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/memory/tables.h"
#include "objects/linux/paging/limits.h"
#include "objects/linux/paging/paging.h"
#include "objects/linux/paging/readahead.h"

static uint64_t less(uint64_t one, uint64_t other)
{
    return one < other ? one : other;
}

/* --- Memory ----------------------------------------------------------------------------------- */

/* The file that is mapped at `at`, and the number of its page. NULL: none, or it is not resident. */
static const struct inode *mapped_file(struct probe *probe, uint64_t at, uint64_t *number)
{
    const struct region *region = space_region(space_entered(), at);
    if (region == NULL || region->first > at || region->inode == NULL || region->prot == 0)
        return NULL;
    *number = (region->offset + (at - region->first)) / PAGE_BYTES;
    return paging_probe(probe, region->inode, sizeof *region->inode) ? region->inode : NULL;
}

/* The frame that `at` shows, or will show after a page fault. 0: none, or that is not known yet. */
static uint64_t find_frame(struct probe *probe, uint64_t at, bool *is_present)
{
    const uint64_t entry = tables_find_resident(space_tables(space_entered()), at, probe);
    uint64_t number;
    *is_present = (entry & ENTRY_PRESENT) != 0;
    if (*is_present)
        return tables_frame(entry);
    const struct inode *inode = probe->missing != 0 ? NULL : mapped_file(probe, at, &number);
    return inode == NULL ? 0 : pages_find_resident(&inode->pages, number, probe);
}

/* The page at `at` has missed. */
static void fetch_behind(uint64_t at, uint64_t end)
{
    struct probe probe = {0};
    struct fetch fetch = {0};
    uint64_t number;
    bool is_present;
    const struct inode *inode = mapped_file(&probe, at, &number);
    if (inode != NULL)
        (void)readahead_note(inode, number, number + 1, true);
    for (at += PAGE_BYTES; at < end && probe.missing == 0; at += PAGE_BYTES)
        paging_fetch(&fetch, find_frame(&probe, at, &is_present));
    paging_fetch(&fetch, 0);
}

/* A present page is probed at the program's address, where the kernel has probably mapped it. */
uint64_t prefault_probe_memory(struct probe *probe, uint64_t at, uint64_t bytes)
{
    const uint64_t end = at + bytes;
    uint64_t frame = 0;
    bool is_present = false;
    if (bytes == 0 || !program_could_have(at, bytes) || space_entered() == NULL)
        return 0;
    for (at &= ~(PAGE_BYTES - 1); at < end && probe->missing == 0; at += PAGE_BYTES) {
        frame = find_frame(probe, at, &is_present);
        if (frame == 0)
            continue;
        const bool is_visible = is_present && !tables_overlap(space_tables(space_entered()));
        if (!paging_probe_mapped(probe, is_visible ? at : frame, frame))
            fetch_behind(at, end);
        if (!is_present)
            (void)paging_probe(probe, frame_count_address(frame), 1);
    }
    return is_present && probe->missing == 0 ? frame : 0;
}

/* --- Files ------------------------------------------------------------------------------------ */

uint64_t prefault_probe_file(struct probe *probe, const struct file *file, uint64_t position,
                             uint64_t bytes, bool writes)
{
    const struct inode *inode = file->inode;
    if (file->kind != &file_regular)
        return less(bytes, PREFAULT_STREAM_BYTES);
    if (!paging_probe(probe, inode, sizeof *inode))
        return 0;
    position = writes && (file->flags & O_APPEND) != 0 ? inode->size : position;
    const uint64_t most = writes ? INT64_MAX : inode->size;
    bytes = less(less(bytes, READ_CHUNK_BYTES), most - less(position, most));
    const uint64_t first = position / PAGE_BYTES;
    const uint64_t end = PAGE_UP(less(position + bytes, inode->size)) / PAGE_BYTES;
    if (bytes == 0 || first >= end)
        return bytes;
    const bool has_missed = !readahead_probe(probe, inode, first, end);
    if (paging_is_active())
        readahead_note(inode, first, end, has_missed);
    return bytes;
}

uint64_t prefault_written_pages(const struct file *file, uint64_t position, uint64_t bytes)
{
    position %= PAGE_BYTES;
    bytes = file->kind == &file_regular ? less(bytes, READ_CHUNK_BYTES) : 0;
    return (PAGE_UP(position + bytes) - PAGE_UP(position)) / PAGE_BYTES;
}

/* `file` may be NULL. */
static int64_t bring(const struct file *file, uint64_t position, uint64_t buffer, uint64_t bytes,
                     bool writes, unsigned waits_max)
{
    for (unsigned waits = 0;; waits++) {
        struct probe probe = {0};
        const uint64_t used =
            file == NULL ? bytes : prefault_probe_file(&probe, file, position, bytes, writes);
        if (file == NULL || (buffer != 0 && paging_is_active()))
            (void)prefault_probe_memory(&probe, buffer, used);
        if (probe.is_lost)
            return -EIO;
        if (probe.missing == 0 || waits == waits_max)
            return 0;
        if (!paging_wait_for(&probe))
            return -EINTR;
    }
}

int64_t prefault_chunk(struct file *file, uint64_t position, uint64_t buffer, uint64_t bytes,
                       bool writes)
{
    if (paging_cache_pages() == 0 || paging_is_whole() || file->kind != &file_regular)
        return 0;
    file_hold(file);
    if (writes && !paging_admit_writes(prefault_written_pages(file, position, bytes)))
        return -EINTR;
    return bring(file, position, buffer, bytes, writes, PREFAULT_WAITS_MAX);
}

/* --- Advice ----------------------------------------------------------------------------------- */

/* `at` is a position in the file, or an address if `file` is NULL. */
static void fetch_range(const struct file *file, uint64_t at, uint64_t bytes, bool waits)
{
    if (paging_world_fits())
        return;
    bytes = less(bytes, paging_cache_pages() / PREFAULT_ADVICE_SHARE * PAGE_BYTES);
    for (uint64_t chunk; bytes > 0; at += chunk, bytes -= chunk) {
        chunk = less(bytes, READ_CHUNK_BYTES);
        const unsigned waits_max = waits || chunk < bytes ? PREFAULT_WAITS_MAX : 0;
        if (bring(file, at, file == NULL ? at : 0, chunk, false, waits_max) != 0)
            return;
        pause_if_overdue();
    }
}

void prefault_fetch_file(struct file *file, uint64_t position, uint64_t bytes)
{
    if (file->kind != &file_regular || position >= file->inode->size)
        return;
    file_hold(file);
    /* Nothing can be fetched before the file's tables are there. */
    for (unsigned level = 0; level < file->inode->pages.levels; level++) {
        struct probe probe = {0};
        (void)pages_find_resident(&file->inode->pages, position / PAGE_BYTES, &probe);
        if (probe.missing == 0 || !paging_wait_for(&probe))
            break;
    }
    fetch_range(file, position, less(bytes, file->inode->size - position), false);
}

void prefault_fetch_memory(uint64_t at, uint64_t end, bool waits)
{
    fetch_range(NULL, at, end - less(at, end), waits);
}
