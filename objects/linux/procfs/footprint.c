#include "objects/linux/procfs/footprint.h"

#include "objects/linux/files/tree.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/memory/tables.h"
#include "objects/linux/process/process.h"

static enum page_kind kind_of_page(const struct region *region, uint64_t at, uint64_t frame)
{
    if (region->inode == NULL)
        return PAGES_ANONYMOUS;
    if (region->shared)
        return region->inode->aliases == NULL ? PAGES_OF_SHMEM : PAGES_OF_FILE;
    const uint64_t number = (region->offset + (at - region->first)) / PAGE_BYTES;
    return pages_find(&region->inode->pages, number) == frame ? PAGES_OF_FILE : PAGES_ANONYMOUS;
}

static void add_page(struct resident *sum, const struct region *region, uint64_t at, uint64_t frame)
{
    const enum page_kind kind = kind_of_page(region, at, frame);
    const uint32_t mappings = kind == PAGES_ANONYMOUS
                                  ? frame_user_count(frame)
                                  : pages_mapping_count(&region->inode->pages, frame);
    sum->all[kind] += PAGE_BYTES;
    sum->shared[kind] += mappings > 1 ? PAGE_BYTES : 0;
    const uint64_t share = mappings > 1 ? PAGE_BYTES / mappings : PAGE_BYTES;
    sum->proportional[kind] += share;
    sum->locked += (region->flags & REGION_LOCKED) != 0 ? share : 0;
}

uint64_t resident_add(struct resident *sum, const struct space *space, const struct region *region,
                      uint64_t at, int64_t *budget)
{
    const struct tables *tables = space_tables(space);
    while (at<region->end && * budget> 0) {
        uint64_t one = 1;
        const uint64_t end = tables_span(tables, at, region->end, &one);
        *budget -= end - at < TABLE_COVERS ? (int64_t)((end - at) / PAGE_BYTES) : TABLE_ENTRIES;
        /* Only the span's last table can exist. */
        const uint64_t last = (end - 1) & ~(TABLE_COVERS - 1);
        at = at > last ? at : last;
        for (const uint64_t *entry = tables_entry(tables, at); entry != NULL && at < end;
             entry++, at += PAGE_BYTES) {
            if ((*entry & ENTRY_HELD) != 0)
                add_page(sum, region, at, tables_frame(*entry));
        }
        at = end;
    }
    return at;
}

static void add_region(struct footprint *sum, const struct region *region, bool is_program)
{
    const uint64_t bytes = region->end - region->first;
    const bool is_data = (region->prot & PROT_WRITE) != 0 && !region->shared;
    const bool is_code = (region->prot & (PROT_WRITE | PROT_EXEC)) == PROT_EXEC;
    const bool is_stack = (region->flags & REGION_GROWS_DOWN) != 0;
    sum->locked += (region->flags & REGION_LOCKED) != 0 ? bytes : 0;
    if (is_data)
        *(is_stack ? &sum->stack : &sum->data) += bytes;
    if (is_code)
        *(is_program ? &sum->program : &sum->libraries) += bytes;
    if (is_program && is_code && sum->code_end == 0) {
        sum->code_first = region->first;
        sum->code_end = region->end;
    }
    if (is_program && is_data && sum->data_end == 0) {
        sum->data_first = region->first;
        sum->data_end = region->end;
    }
}

struct footprint footprint_of(const struct process *process, int64_t budget)
{
    const struct space *space = process->space;
    struct footprint sum = {0};
    struct resident mapped = {0};
    if (space == NULL)
        return sum;
    for (const struct region *region = space_region(space, 0); region != NULL;
         region = region->next) {
        add_region(&sum, region, region->inode != NULL && region->inode == process->exe.inode);
        if (region->inode != NULL && budget > 0)
            (void)resident_add(&mapped, space, region, region->first, &budget);
    }
    sum.tables = space_tables(space)->count * PAGE_BYTES;
    sum.resident[PAGES_OF_FILE] = mapped.all[PAGES_OF_FILE];
    sum.resident[PAGES_OF_SHMEM] = mapped.all[PAGES_OF_SHMEM];
    sum.resident[PAGES_ANONYMOUS] =
        space_pages(space) * PAGE_BYTES - mapped.all[PAGES_OF_FILE] - mapped.all[PAGES_OF_SHMEM];
    return sum;
}
