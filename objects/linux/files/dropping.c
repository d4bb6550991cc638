#include "objects/linux/files/dropping.h"

#include <linux/fcntl.h>
#include <stdlib.h>

#include "objects/core/state.h"
#include "objects/linux/files/limits.h"
#include "objects/linux/files/pages.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/memory/pause.h"
#include "objects/linux/paging/paging.h"
#include "objects/linux/process/task.h"

struct deferred {
    struct deferred *next;
    struct pages pages;
    const struct task *task; /* that waits for it; NULL: none */
    uint64_t is_attended;    /* that task is at work on it */
    uint64_t reserved;
};

STATE_VARIABLE(struct deferred *, deferred_pages);

bool dropping_defer(struct pages *pages)
{
    if (pages_tail(pages, DROP_CHUNK_PAGES) == 0)
        return false;
    struct deferred *deferred = malloc(sizeof *deferred);
    if (deferred == NULL)
        return false;
    *deferred =
        (struct deferred){.next = STATE(deferred_pages), .pages = *pages, .task = task_current()};
    STATE(deferred_pages) = deferred;
    *pages = (struct pages){0};
    return true;
}

/* False: that was the last piece. */
static bool drop_chunk(struct deferred **link)
{
    struct deferred *deferred = *link;
    const uint64_t first = pages_tail(&deferred->pages, DROP_CHUNK_PAGES);
    pages_drop(&deferred->pages, first, PAGES_NONE);
    if (first == 0) {
        *link = deferred->next;
        free(deferred);
    }
    return first != 0;
}

static struct deferred **first_unattended(void)
{
    struct deferred **link = &STATE(deferred_pages);
    while (*link != NULL && (*link)->is_attended)
        link = &(*link)->next;
    return link;
}

/* For the node, a discarded page is a written one. */
bool dropping_is_due(void)
{
    return *first_unattended() != NULL && !paging_is_throttled();
}

uint64_t dropping_poll(uint64_t now_ns)
{
    struct deferred **link = first_unattended();
    if (*link == NULL)
        return UINT64_MAX;
    if (dropping_is_due())
        (void)drop_chunk(link);
    return *first_unattended() != NULL ? now_ns + DROP_RETRY_NS : UINT64_MAX;
}

/* False: writers are throttled, and the task cannot wait. */
static bool pause_after_chunk(void)
{
    pause_if_overdue();
    return paging_admit_writes(DROP_CHUNK_PAGES);
}

/* Apart, so that a system call with nothing to drop saves no registers. */
static __attribute__((noinline)) void drop_own(void)
{
    bool goes_on = true;
    for (struct deferred **link = &STATE(deferred_pages);
         *link != NULL && goes_on && !threads_rest;) {
        struct deferred *deferred = *link;
        if (deferred->task != task_current()) {
            link = &deferred->next;
            continue;
        }
        const bool has_more = drop_chunk(link);
        if (has_more)
            deferred->is_attended = true;
        goes_on = pause_after_chunk();
        if (has_more)
            deferred->is_attended = false;
        link = &STATE(deferred_pages);
    }
}

void dropping_finish(void)
{
    if (STATE(deferred_pages) != NULL)
        drop_own();
}

/* From the end, so that a reader never finds zeros where data was. */
void dropping_shrink(struct inode *inode, uint64_t bytes)
{
    while (bytes < inode->size && (inode->seals & F_SEAL_SHRINK) == 0) {
        const uint64_t first = pages_tail(&inode->pages, DROP_CHUNK_PAGES);
        if (first * PAGE_BYTES <= bytes)
            return;
        if (first * PAGE_BYTES < inode->size)
            (void)inode_resize(inode, first * PAGE_BYTES);
        else
            inode_drop_pages(inode, first, PAGES_NONE);
        (void)pause_after_chunk();
    }
}

void dropping_punch(struct inode *inode, uint64_t first, uint64_t end)
{
    while ((inode->seals & (F_SEAL_WRITE | F_SEAL_FUTURE_WRITE)) == 0) {
        uint64_t behind = first;
        for (unsigned i = 0; i < DROP_CHUNK_PAGES && behind < end; i++) {
            behind = pages_next(&inode->pages, behind);
            behind += behind != PAGES_NONE;
        }
        if (behind >= end)
            return;
        inode_drop_pages(inode, first, behind);
        first = behind;
        (void)pause_after_chunk();
    }
}
