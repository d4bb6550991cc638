#include "objects/linux/files/dropping.h"

#include <linux/fcntl.h>
#include <stdlib.h>

#include "objects/core/state.h"
#include "objects/linux/files/limits.h"
#include "objects/linux/files/pages.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/memory/pause.h"
#include "objects/linux/process/task.h"

struct deferred {
    struct deferred *next;
    struct pages pages;
    const struct task *task; /* that waits for it; NULL: none */
    uint64_t reserved[2];
};

STATE_VARIABLE(struct deferred *, deferred_pages);

bool dropping_defer(struct pages *pages)
{
    if (pages_tail(pages, DROP_PIECE_PAGES) == 0)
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

static void drop_piece(struct deferred **link)
{
    struct deferred *deferred = *link;
    const uint64_t first = pages_tail(&deferred->pages, DROP_PIECE_PAGES);
    pages_drop(&deferred->pages, first, PAGES_NONE);
    if (first == 0) {
        *link = deferred->next;
        free(deferred);
    }
}

bool dropping_is_due(void)
{
    return STATE(deferred_pages) != NULL;
}

void dropping_poll(void)
{
    if (dropping_is_due())
        drop_piece(&STATE(deferred_pages));
}

void dropping_finish(void)
{
    for (struct deferred **link = &STATE(deferred_pages); *link != NULL && !threads_rest;) {
        if ((*link)->task != task_current()) {
            link = &(*link)->next;
            continue;
        }
        drop_piece(link);
        pause_if_overdue();
        link = &STATE(deferred_pages);
    }
}

/* From the end, so that a reader never finds zeros where data was. */
void dropping_shrink(struct node *node, uint64_t bytes)
{
    while (bytes < node->bytes && (node->seals & F_SEAL_SHRINK) == 0) {
        const uint64_t first = pages_tail(&node->pages, DROP_PIECE_PAGES);
        if (first * PAGE_BYTES <= bytes)
            return;
        if (first * PAGE_BYTES < node->bytes)
            (void)node_resize(node, first * PAGE_BYTES);
        else
            node_drop_pages(node, first, PAGES_NONE);
        pause_if_overdue();
    }
}

void dropping_punch(struct node *node, uint64_t first, uint64_t end)
{
    while ((node->seals & (F_SEAL_WRITE | F_SEAL_FUTURE_WRITE)) == 0) {
        uint64_t behind = first;
        for (unsigned i = 0; i < DROP_PIECE_PAGES && behind < end; i++) {
            behind = pages_next(&node->pages, behind);
            behind += behind != PAGES_NONE;
        }
        if (behind >= end)
            return;
        node_drop_pages(node, first, behind);
        first = behind;
        pause_if_overdue();
    }
}
