#include "objects/world/run/text_file.h"

#include <linux/stat.h>
#include <string.h>

#include "objects/linux/files/tree.h"
#include "objects/world/run/limits.h"

struct text_file text_file_open(const char *path)
{
    struct path_lookup lookup;
    bool is_there = tree_find(tree_root(), path, true, &lookup) == 0 && lookup.inode != NULL &&
                    S_ISREG(lookup.inode->mode);
    return (struct text_file){.inode = is_there ? lookup.inode : NULL};
}

bool text_file_take_line(struct text_file *file, char *line, size_t bytes_max)
{
    char piece[128];
    size_t bytes = 0;
    const char *end = NULL;
    if (file->inode == NULL || file->at >= file->inode->size)
        return false;
    while (end == NULL && file->at < file->inode->size) {
        if (file->at >= PORT_TEXT_FILE_BYTES_MAX)
            return false;
        size_t got = inode_read(file->inode, file->at, piece, sizeof piece);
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
