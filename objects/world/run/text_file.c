#include "objects/world/run/text_file.h"

#include <linux/stat.h>
#include <string.h>

#include "objects/linux/files/tree.h"
#include "objects/world/run/limits.h"

struct text_file text_file_open(const char *path)
{
    struct place place;
    bool is_there = tree_find(tree_root(), path, true, &place) == 0 && place.node != NULL &&
                    S_ISREG(place.node->mode);
    return (struct text_file){.node = is_there ? place.node : NULL};
}

bool text_file_take_line(struct text_file *file, char *line, size_t bytes_max)
{
    char piece[128];
    size_t bytes = 0;
    const char *end = NULL;
    if (file->node == NULL || file->at >= file->node->bytes)
        return false;
    while (end == NULL && file->at < file->node->bytes) {
        if (file->at >= WAY_TEXT_FILE_BYTES_MAX)
            return false;
        size_t got = node_read(file->node, file->at, piece, sizeof piece);
        end = memchr(piece, '\n', got);
        size_t part = end == NULL ? got : (size_t)(end - piece);
        if (bytes + part < bytes_max)
            memcpy(line + bytes, piece, part);
        bytes += part;
        file->at += part + (end != NULL);
    }
    line[bytes < bytes_max ? bytes : 0] = 0;
    file->line++;
    return true;
}
