#include "objects/world/services/own_text.h"

#include <linux/stat.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/console.h"
#include "objects/linux/files/tree.h"
#include "objects/world/services/limits.h"

struct node *own_node(const char *path, bool follow)
{
    struct place place;
    return tree_find(tree_root(), path, follow, &place) == 0 ? place.node : NULL;
}

char *own_text_read(const char *path, size_t *bytes)
{
    const struct node *node = own_node(path, true);
    bool fits = node != NULL && S_ISREG(node->mode) && node->bytes <= OWN_TEXT_BYTES_MAX;
    char *text = fits ? malloc(node->bytes + 1) : NULL;
    if (text == NULL)
        return NULL;
    size_t count = node_read(node, 0, text, node->bytes);
    text[count] = 0;
    if (bytes != NULL)
        *bytes = count;
    return text;
}

bool own_has_content(const struct node *node, const void *content, size_t bytes)
{
    char piece[1024];
    if (node == NULL || !S_ISREG(node->mode) || node->bytes != bytes)
        return false;
    for (size_t at = 0; at < bytes; at += sizeof piece) {
        size_t got = node_read(node, at, piece, sizeof piece);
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
    struct place place;
    if (tree_find(tree_root(), path, false, &place) == 0 && place.node != NULL &&
        place.folder != NULL)
        folder_remove(place.folder, place.name);
}
