#include "objects/linux/login/file_server.h"

#include <linux/stat.h>
#include <string.h>

#include "objects/linux/files/tree.h"
#include "objects/linux/ways/text_file.h"

#define MODE (S_IFREG | 0555)

extern const uint8_t file_server_image[], file_server_image_end[];

static bool is_whole(const struct node *node, size_t bytes)
{
    uint8_t piece[1024];
    if (node == NULL || node->mode != MODE || node->bytes != bytes)
        return false;
    for (size_t at = 0; at < bytes; at += sizeof piece) {
        size_t got = node_read(node, at, piece, sizeof piece);
        if (memcmp(piece, file_server_image + at, got) != 0)
            return false;
    }
    return true;
}

bool file_server_provide(void)
{
    size_t bytes = (size_t)(file_server_image_end - file_server_image);
    return is_whole(text_file_open(FILE_SERVER_PATH).node, bytes) ||
           tree_make(FILE_SERVER_PATH, MODE, file_server_image, bytes) != NULL;
}
