#include "objects/world/services/own_text.h"

#include <linux/stat.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/console.h"
#include "objects/linux/files/tree.h"
#include "objects/world/services/limits.h"

struct inode *own_inode(const char *path, bool follow)
{
    struct path_lookup lookup;
    return tree_find(tree_root(), path, follow, &lookup) == 0 ? lookup.inode : NULL;
}

char *own_text_read(const char *path, size_t *bytes)
{
    const struct inode *inode = own_inode(path, true);
    bool fits = inode != NULL && S_ISREG(inode->mode) && inode->size <= OWN_TEXT_BYTES_MAX;
    char *text = fits ? malloc(inode->size + 1) : NULL;
    if (text == NULL)
        return NULL;
    size_t count = inode_read(inode, 0, text, inode->size);
    text[count] = 0;
    if (bytes != NULL)
        *bytes = count;
    return text;
}

bool own_has_content(const struct inode *inode, const void *content, size_t bytes)
{
    char piece[1024];
    if (inode == NULL || !S_ISREG(inode->mode) || inode->size != bytes)
        return false;
    for (size_t at = 0; at < bytes; at += sizeof piece) {
        size_t got = inode_read(inode, at, piece, sizeof piece);
        if (memcmp(piece, (const char *)content + at, got) != 0)
            return false;
    }
    return true;
}

static void make(const char *path, uint32_t mode, const char *text, size_t bytes)
{
    char line[160];
    if (tree_make(path, mode, text, bytes) != NULL)
        return;
    (void)snprintf(line, sizeof line, "%.80s cannot be made: no memory, or something is in its way",
                   path);
    console_log(line);
}

void own_text_write(const char *path, const char *text, size_t bytes)
{
    make(path, S_IFREG | 0644, text, bytes);
}

void own_link(const char *path, const char *to)
{
    make(path, S_IFLNK | 0777, to, strlen(to));
}

void own_remove(const char *path)
{
    struct path_lookup lookup;
    if (tree_find(tree_root(), path, false, &lookup) == 0 && lookup.inode != NULL &&
        lookup.dir != NULL)
        directory_remove(lookup.dir, lookup.name);
}
