/* Files, whatever their names: their birth and end, their bytes. */
#include <asm-generic/errno.h>
#include <linux/stat.h>
#include <stdlib.h>
#include <string.h>

#include "objects/linux/cgroups/memory.h"
#include "objects/linux/events/inotify.h"
#include "objects/linux/files/dropping.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/node_operations.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/files/xattr.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/memory/rmap.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/mounts/volume.h"
#include "objects/linux/process/identity.h"

struct node *node_new(uint32_t mode)
{
    static uint64_t last_number = 2; /* the root's */
    struct node *node = calloc(1, sizeof *node);
    if (node == NULL)
        return NULL;
    const struct identity *identity = identity_current();
    node->mode = mode;
    node->number = ++last_number;
    node->user = identity->users[FOR_FILES];
    node->group = identity->groups[FOR_FILES];
    node_touch(node);
    node->born_ns = node->accessed_ns = node->changed_ns;
    return node;
}

void node_touch(struct node *node)
{
    node->changed_ns = node->state_ns = node_now_ns();
}

void node_note_access(struct node *node)
{
    int64_t accessed_ns = (int64_t)node->accessed_ns;
    if (accessed_ns > (int64_t)node->changed_ns && accessed_ns > (int64_t)node->state_ns)
        return;
    node->accessed_ns = node_now_ns();
}

static void drop_pages(struct node *node, uint64_t first, uint64_t end)
{
    uint64_t before = node->pages.count;
    if (first != 0 || end != PAGES_NONE || !dropping_defer(&node->pages))
        pages_drop(&node->pages, first, end);
    if (node->volume != NULL)
        node->volume->pages -= before - node->pages.count;
}

void node_release(struct node *node)
{
    while (node != NULL && node->links == 0 && node->opened == 0) {
        struct node *folder = node->lost_name == NULL ? NULL : node->lost_name->folder;
        inotify_end_node(node);
        if (node->device != NULL && node->device->end != NULL)
            node->device->end(node);
        drop_pages(node, 0, PAGES_NONE);
        volume_leave(node);
        attributes_free(&node->attributes);
        free(node->lost_name);
        free(node->text);
        free(node);
        if (folder != NULL)
            folder->opened--;
        node = folder;
    }
}

/* --- Bytes ------------------------------------------------------------------------------------ */

static size_t piece_at(uint64_t at, size_t bytes)
{
    size_t left = PAGE_BYTES - at % PAGE_BYTES;
    return bytes < left ? bytes : left;
}

size_t node_read(const struct node *node, uint64_t at, void *to, size_t bytes)
{
    if (at >= node->bytes)
        return 0;
    bytes = bytes < node->bytes - at ? bytes : node->bytes - at;
    for (size_t done = 0, piece; done < bytes; done += piece) {
        uint64_t frame = pages_find(&node->pages, (at + done) / PAGE_BYTES);
        piece = piece_at(at + done, bytes - done);
        if (frame == 0)
            memset((char *)to + done, 0, piece);
        else
            memcpy((char *)to + done, (const char *)frame + (at + done) % PAGE_BYTES, piece);
    }
    return bytes;
}

/* Gives the cloned ones among `count` pages frames of their own. False: there is no memory. */
static bool unshare_pages(struct node *node, uint64_t first, uint64_t count)
{
    uint64_t old[UNSHARE_PAGES_MAX], mappings = 0, done = 0;
    for (; done < count; done++) {
        const uint64_t frame = pages_find(&node->pages, first + done);
        old[done] = pages_is_cloned(&node->pages, frame) ? frame : 0;
        if (old[done] == 0)
            continue;
        mappings += pages_mapping_count(&node->pages, frame);
        if (pages_unshare(&node->pages, first + done) == 0)
            break;
    }
    if (mappings > 0)
        rmap_replace(node, first, first + done, old, mappings);
    return done == count;
}

/* Ahead of a write, so that it need not search the mappings for each page. */
static void unshare_range(struct node *node, uint64_t first, uint64_t end)
{
    for (uint64_t count; first < end; first += count) {
        count = end - first < UNSHARE_PAGES_MAX ? end - first : UNSHARE_PAGES_MAX;
        if (!unshare_pages(node, first, count))
            return;
    }
}

size_t node_write(struct node *node, uint64_t at, const void *from, size_t bytes)
{
    if (node->pages.may_have_clones && bytes > PAGE_BYTES)
        unshare_range(node, at / PAGE_BYTES, PAGE_UP(at + bytes) / PAGE_BYTES);
    size_t done = 0;
    for (size_t piece; done < bytes; done += piece) {
        uint64_t frame = node_page(node, (at + done) / PAGE_BYTES, true);
        if (frame == 0)
            break;
        piece = piece_at(at + done, bytes - done);
        memcpy((char *)frame + (at + done) % PAGE_BYTES, (const char *)from + done, piece);
    }
    if (done > 0 && at + done > node->bytes)
        node->bytes = at + done;
    return done;
}

bool node_clear_tail(struct node *node)
{
    if (!node->pages.has_stale_tail)
        return true;
    const uint64_t number = node->bytes / PAGE_BYTES;
    const char *page = (const char *)pages_find(&node->pages, number);
    uint64_t at = page == NULL ? PAGE_BYTES : node->bytes % PAGE_BYTES;
    while (at < PAGE_BYTES && page[at] == 0)
        at++;
    if (at < PAGE_BYTES) {
        if (!unshare_pages(node, number, 1))
            return false;
        memset((char *)pages_find(&node->pages, number) + at, 0, PAGE_BYTES - at);
    }
    node->pages.has_stale_tail = false;
    return true;
}

static void shrink(struct node *node, uint64_t bytes)
{
    const uint64_t number = bytes / PAGE_BYTES, end = bytes % PAGE_BYTES;
    const uint64_t frame = end == 0 ? 0 : pages_find(&node->pages, number);
    node->bytes = bytes;
    node->pages.has_stale_tail = pages_is_cloned(&node->pages, frame);
    if (!node->pages.has_stale_tail && frame != 0)
        memset((char *)frame + end, 0, PAGE_BYTES - end);
    if (node->pages.has_stale_tail && pages_mapping_count(&node->pages, frame) > 0)
        rmap_unmap(node, number, number + 1);
    spaces_forget_file(node);
    drop_pages(node, PAGE_UP(bytes) / PAGE_BYTES, PAGES_NONE);
}

bool node_resize(struct node *node, uint64_t bytes)
{
    if (bytes > INT64_MAX || (bytes > node->bytes && !node_clear_tail(node)))
        return false;
    if (bytes < node->bytes)
        shrink(node, bytes);
    node->bytes = bytes;
    return true;
}

void node_drop_pages(struct node *node, uint64_t first, uint64_t end)
{
    spaces_forget_file(node);
    if (node->pages.may_have_clones)
        rmap_unmap(node, first, end);
    drop_pages(node, first, end);
}

uint64_t node_page(struct node *node, uint64_t number, bool make)
{
    if (node->pages.has_stale_tail && number >= node->bytes / PAGE_BYTES && !node_clear_tail(node))
        return 0;
    if (make && node->pages.may_have_clones && !unshare_pages(node, number, 1))
        return 0;
    if (!make || volume_lacks_pages(node->volume))
        return pages_find(&node->pages, number);
    uint64_t before = node->pages.count, frame = memcg_take_page(node, number);
    if (node->volume != NULL && node->pages.count != before)
        node->volume->pages++;
    return frame;
}

bool node_lacks_room(const struct node *node, uint64_t number)
{
    return volume_lacks_pages(node->volume) && pages_find(&node->pages, number) == 0;
}

/* --- Texts of links --------------------------------------------------------------------------- */

bool node_set_text(struct node *link, const char *text, size_t bytes)
{
    if (link->text != NULL && link->bytes == bytes && memcmp(link->text, text, bytes) == 0)
        return true; /* who is on the way through it reads on there */
    char *copy = malloc(bytes + 1);
    if (copy == NULL)
        return false;
    memcpy(copy, text, bytes);
    copy[bytes] = 0;
    free(link->text);
    link->text = copy;
    link->bytes = bytes;
    return true;
}

int64_t node_refresh(struct node *link)
{
    if (node_operations_of(link)->read_link == NULL)
        return link->text == NULL ? -ENOENT : 0;
    char text[PATH_BYTES_MAX];
    int64_t bytes = node_operations_of(link)->read_link(link, text, sizeof text);
    if (bytes < 0)
        return bytes;
    return node_set_text(link, text, (size_t)bytes) ? 0 : -ENOMEM;
}
