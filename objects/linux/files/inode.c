/* Inode lifetime and content. */
#include <asm-generic/errno.h>
#include <linux/stat.h>
#include <stdlib.h>
#include <string.h>

#include "objects/linux/cgroups/memory.h"
#include "objects/linux/events/inotify.h"
#include "objects/linux/files/dropping.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/inode_operations.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/files/xattr.h"
#include "objects/linux/memory/frame_locks.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/memory/rmap.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/memory/writable_code.h"
#include "objects/linux/mounts/volume.h"
#include "objects/linux/process/credentials.h"

struct inode *inode_new(uint32_t mode)
{
    static uint64_t last_number = 2; /* the root's */
    struct inode *inode = calloc(1, sizeof *inode);
    if (inode == NULL)
        return NULL;
    const struct credentials *cred = credentials_current();
    inode->mode = mode;
    inode->ino = ++last_number;
    inode->is_unmapped = true;
    inode->uid = cred->uids[FILE_SYSTEM];
    inode->gid = cred->gids[FILE_SYSTEM];
    inode_touch(inode);
    inode->btime_ns = inode->atime_ns = inode->mtime_ns;
    return inode;
}

void inode_touch(struct inode *inode)
{
    inode->mtime_ns = inode->ctime_ns = inode_now_ns();
}

void inode_note_access(struct inode *inode)
{
    int64_t atime_ns = (int64_t)inode->atime_ns;
    if (atime_ns > (int64_t)inode->mtime_ns && atime_ns > (int64_t)inode->ctime_ns)
        return;
    inode->atime_ns = inode_now_ns();
}

static void drop_pages(struct inode *inode, uint64_t first, uint64_t end)
{
    uint64_t before = inode->pages.count;
    if (first != 0 || end != PAGES_NONE || !dropping_defer(&inode->pages))
        pages_drop(&inode->pages, first, end);
    if (inode->volume != NULL)
        inode->volume->pages -= before - inode->pages.count;
}

void inode_release(struct inode *inode)
{
    while (inode != NULL && inode->nlink == 0 && inode->open_count == 0) {
        struct inode *dir = inode->unlinked_dentry == NULL ? NULL : inode->unlinked_dentry->dir;
        inotify_end_inode(inode);
        if (inode->device != NULL && inode->device->evict != NULL)
            inode->device->evict(inode);
        drop_pages(inode, 0, PAGES_NONE);
        volume_leave(inode);
        attributes_free(&inode->xattrs);
        free(inode->unlinked_dentry);
        free(inode->target);
        free(inode);
        if (dir != NULL)
            dir->open_count--;
        inode = dir;
    }
}

/* --- Bytes ------------------------------------------------------------------------------------ */

static size_t piece_at(uint64_t at, size_t bytes)
{
    size_t left = PAGE_BYTES - at % PAGE_BYTES;
    return bytes < left ? bytes : left;
}

size_t inode_read(const struct inode *inode, uint64_t at, void *to, size_t bytes)
{
    if (at >= inode->size)
        return 0;
    bytes = bytes < inode->size - at ? bytes : inode->size - at;
    for (size_t done = 0, chunk; done < bytes; done += chunk) {
        uint64_t frame = pages_find(&inode->pages, (at + done) / PAGE_BYTES);
        chunk = piece_at(at + done, bytes - done);
        if (frame == 0)
            memset((char *)to + done, 0, chunk);
        else
            memcpy((char *)to + done, (const char *)frame + (at + done) % PAGE_BYTES, chunk);
    }
    return bytes;
}

/* Gives the cloned ones among `count` pages frames of their own. False: there is no memory. */
static bool unshare_pages(struct inode *inode, uint64_t first, uint64_t count)
{
    uint64_t old[UNSHARE_PAGES_MAX], mappings = 0, done = 0;
    for (; done < count; done++) {
        const uint64_t frame = pages_find(&inode->pages, first + done);
        old[done] = pages_is_cloned(&inode->pages, frame) ? frame : 0;
        if (old[done] == 0)
            continue;
        mappings += pages_mapping_count(&inode->pages, frame);
        if (pages_unshare(&inode->pages, first + done) == 0)
            break;
    }
    if (mappings > 0)
        rmap_replace(inode, first, first + done, old, mappings);
    return done == count;
}

/* Ahead of a write, so that it need not search the mappings for each page. */
static void unshare_range(struct inode *inode, uint64_t first, uint64_t end)
{
    for (uint64_t count; first < end; first += count) {
        count = end - first < UNSHARE_PAGES_MAX ? end - first : UNSHARE_PAGES_MAX;
        if (!unshare_pages(inode, first, count))
            return;
    }
}

size_t inode_write(struct inode *inode, uint64_t at, const void *from, size_t bytes)
{
    writable_code_note_write(inode);
    if (inode->pages.may_have_clones && bytes > PAGE_BYTES)
        unshare_range(inode, at / PAGE_BYTES, PAGE_UP(at + bytes) / PAGE_BYTES);
    size_t done = 0;
    for (size_t chunk; done < bytes; done += chunk) {
        uint64_t frame = inode_page(inode, (at + done) / PAGE_BYTES, true);
        if (frame == 0)
            break;
        chunk = piece_at(at + done, bytes - done);
        memcpy((char *)frame + (at + done) % PAGE_BYTES, (const char *)from + done, chunk);
    }
    if (done > 0 && at + done > inode->size)
        inode->size = at + done;
    return done;
}

bool inode_clear_tail(struct inode *inode)
{
    if (!inode->pages.has_stale_tail)
        return true;
    const uint64_t number = inode->size / PAGE_BYTES;
    const char *page = (const char *)pages_find(&inode->pages, number);
    uint64_t at = page == NULL ? PAGE_BYTES : inode->size % PAGE_BYTES;
    while (at < PAGE_BYTES && page[at] == 0)
        at++;
    if (at < PAGE_BYTES) {
        if (!unshare_pages(inode, number, 1))
            return false;
        memset((char *)pages_find(&inode->pages, number) + at, 0, PAGE_BYTES - at);
    }
    inode->pages.has_stale_tail = false;
    return true;
}

static void shrink(struct inode *inode, uint64_t bytes)
{
    const uint64_t number = bytes / PAGE_BYTES, end = bytes % PAGE_BYTES;
    const uint64_t frame = end == 0 ? 0 : pages_find(&inode->pages, number);
    inode->size = bytes;
    inode->pages.has_stale_tail = pages_is_cloned(&inode->pages, frame);
    if (inode->pages.has_stale_tail && pages_mapping_count(&inode->pages, frame) > 0)
        rmap_unmap(inode, number, number + 1);
    (void)spaces_forget_file(inode);
    if (!inode->pages.has_stale_tail && frame != 0)
        memset((char *)frame + end, 0, PAGE_BYTES - end);
    drop_pages(inode, PAGE_UP(bytes) / PAGE_BYTES, PAGES_NONE);
}

bool inode_resize(struct inode *inode, uint64_t bytes)
{
    if (bytes > INT64_MAX || (bytes > inode->size && !inode_clear_tail(inode)))
        return false;
    if (bytes < inode->size)
        shrink(inode, bytes);
    inode->size = bytes;
    return true;
}

void inode_drop_pages(struct inode *inode, uint64_t first, uint64_t end)
{
    if (spaces_forget_file(inode) || inode->pages.may_have_clones)
        rmap_unmap(inode, first, end);
    drop_pages(inode, first, end);
}

bool inode_is_memory(const struct inode *inode)
{
    return inode->volume == NULL && inode->nlink == 0 && inode->unlinked_dentry == NULL &&
           inode->writers == 0;
}

uint64_t inode_page(struct inode *inode, uint64_t number, bool make)
{
    if (inode->pages.has_stale_tail && number >= inode->size / PAGE_BYTES &&
        !inode_clear_tail(inode))
        return 0;
    if (make && inode->pages.may_have_clones && !unshare_pages(inode, number, 1))
        return 0;
    if (!make || volume_lacks_pages(inode->volume))
        return pages_find(&inode->pages, number);
    if (inode->pages.is_memory != inode_is_memory(inode))
        inode->pages.is_memory = inode_is_memory(inode);
    uint64_t before = inode->pages.count, frame = memcg_take_page(inode, number);
    if (inode->volume != NULL && inode->pages.count != before)
        inode->volume->pages++;
    if (inode->is_locked && frame != 0)
        frame_mark_locked(frame, true);
    return frame;
}

bool inode_lacks_room(const struct inode *inode, uint64_t number)
{
    const bool is_full =
        frames_are_promised() && !inode_is_memory(inode) && frames_available_to_caller(true) == 0;
    return (is_full || volume_lacks_pages(inode->volume)) && pages_find(&inode->pages, number) == 0;
}

/* --- Texts of links --------------------------------------------------------------------------- */

bool inode_set_target(struct inode *link, const char *text, size_t bytes)
{
    if (link->target != NULL && link->size == bytes && memcmp(link->target, text, bytes) == 0)
        return true; /* who is on the way through it reads on there */
    char *copy = malloc(bytes + 1);
    if (copy == NULL)
        return false;
    memcpy(copy, text, bytes);
    copy[bytes] = 0;
    free(link->target);
    link->target = copy;
    link->size = bytes;
    return true;
}

int64_t inode_refresh(struct inode *link)
{
    if (inode_operations_of(link)->read_link == NULL)
        return link->target == NULL ? -ENOENT : 0;
    char text[PATH_BYTES_MAX];
    int64_t bytes = inode_operations_of(link)->read_link(link, text, sizeof text);
    if (bytes < 0)
        return bytes;
    return inode_set_target(link, text, (size_t)bytes) ? 0 : -ENOMEM;
}
