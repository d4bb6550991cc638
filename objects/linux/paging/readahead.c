#include "objects/linux/paging/readahead.h"

#include "objects/core/state.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/paging/limits.h"
#include "objects/linux/paging/paging.h"

struct readahead {
    uint64_t file;       /* its inode's address, possibly stale; 0: none */
    uint64_t first, end; /* pages: where the last read began, and how far was fetched */
    uint64_t window;
};

STATE_VARIABLE(struct readahead[READAHEAD_STREAMS], readaheads);

/* Up to the first table that is not resident. Returns whether anything has to be read. */
static bool fetch_pages(const struct inode *inode, uint64_t first, uint64_t end)
{
    struct probe probe = {0};
    struct fetch fetch = {0};
    for (; first < end && first * PAGE_BYTES < inode->size && probe.missing == 0; first++)
        paging_fetch(&fetch, pages_find_resident(&inode->pages, first, &probe));
    paging_fetch(&fetch, 0);
    return fetch.reads || probe.missing != 0;
}

bool readahead_probe(struct probe *probe, const struct inode *inode, uint64_t first, uint64_t end)
{
    for (; first < end && probe->missing == 0; first++) {
        const uint64_t frame = pages_find_resident(&inode->pages, first, probe);
        if (frame != 0 && !paging_probe_mapped(probe, frame, frame))
            (void)fetch_pages(inode, first + 1, end);
    }
    return probe->missing == 0;
}

void readahead_note(const struct inode *inode, uint64_t first, uint64_t end, bool has_missed)
{
    struct readahead *stream = &STATE(readaheads)[(uint64_t)inode % READAHEAD_STREAMS];
    if (stream->file != (uint64_t)inode || first < stream->first || first > stream->end) {
        if (has_missed)
            *stream = (struct readahead){.file = (uint64_t)inode, .first = first, .end = end};
        return;
    }
    if (first == stream->first)
        return;
    stream->first = first;
    if (end + stream->window / 2 < stream->end) {
        if (has_missed) /* the node had no room for all, or a table was missing */
            (void)fetch_pages(inode, end, stream->end);
        return;
    }
    uint64_t window = 2 * (stream->window > end - first ? stream->window : end - first);
    window = window > READAHEAD_PAGES_MIN ? window : READAHEAD_PAGES_MIN;
    stream->window = window < READAHEAD_PAGES_MAX ? window : READAHEAD_PAGES_MAX;
    const uint64_t from = has_missed || end > stream->end ? end : stream->end;
    stream->end = end + stream->window;
    if (!fetch_pages(inode, from, stream->end) && !has_missed)
        stream->file = 0;
}
