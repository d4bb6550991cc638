/* The page's files (objects/web/provided.h) come with Python: `index` has a line PATH TYPE FILE for
 * each. Root may have changed any of it. */
#include <linux/stat.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "objects/linux/files/tree.h"
#include "objects/web/provided.h"
#include "objects/world/python/desktop.h"
#include "objects/world/services/own_text.h"

/* `*rest` begins behind it then. Empty: there is none. */
static struct http_text take_word(const char **rest)
{
    const char *start = *rest + strspn(*rest, " \n");
    size_t bytes = strcspn(start, " \n");
    *rest = start + bytes;
    return (struct http_text){start, bytes};
}

static struct inode *find(const char *index, struct http_text wanted, struct asset *asset)
{
    char name[sizeof DESKTOP_PAGE + NAME_BYTES_MAX];
    for (;;) {
        struct http_text path = take_word(&index), type = take_word(&index);
        struct http_text file = take_word(&index);
        if (file.bytes == 0)
            return NULL;
        if (path.bytes != wanted.bytes || memcmp(path.at, wanted.at, path.bytes) != 0)
            continue;
        (void)snprintf(asset->type, sizeof asset->type, "%.*s", (int)type.bytes, type.at);
        (void)snprintf(name, sizeof name, DESKTOP_PAGE "%.*s", (int)file.bytes, file.at);
        return own_inode(name, true);
    }
}

/* By its checksum and its length, with which gzip ends: the same in all worlds of a release. */
static void make_tag(const struct inode *inode, struct asset *asset)
{
    uint64_t end = 0;
    if (inode->size >= sizeof end)
        (void)inode_read(inode, inode->size - sizeof end, &end, sizeof end);
    (void)snprintf(asset->tag, sizeof asset->tag, "\"%016llx\"", (unsigned long long)end);
}

bool asset_open(struct http_text path, struct asset *asset)
{
    char *index = own_text_read(DESKTOP_PAGE "index", NULL);
    struct inode *inode = index == NULL ? NULL : find(index, path, asset);
    free(index);
    if (inode == NULL || !S_ISREG(inode->mode))
        return false;
    make_tag(inode, asset);
    inode_get(inode);
    asset->content = inode;
    asset->bytes = inode->size;
    return true;
}

size_t asset_read(void *content, uint64_t at, void *to, size_t bytes)
{
    return inode_read(content, at, to, bytes);
}

void asset_close(void *content)
{
    struct inode *inode = content;
    inode_put(inode);
}
