#include "objects/world/login/file_server.h"

#include <linux/stat.h>
#include <string.h>

#include "objects/linux/files/tree.h"
#include "objects/world/services/own_text.h"

#define MODE (S_IFREG | 0555)

extern const uint8_t file_server_image[], file_server_image_end[];

bool file_server_provide(void)
{
    size_t bytes = (size_t)(file_server_image_end - file_server_image);
    const struct inode *inode = own_inode(FILE_SERVER_PATH, true);
    return (own_has_content(inode, file_server_image, bytes) && inode->mode == MODE) ||
           tree_make(FILE_SERVER_PATH, MODE, file_server_image, bytes) != NULL;
}

bool file_server_is_scp(const char *command, size_t bytes)
{
    if (bytes < 4 || memcmp(command, "scp ", 4) != 0)
        return false;
    bool has_direction = false;
    for (size_t at = 4; at < bytes; at++) {
        char letter = command[at];
        if (letter == ' ' && has_direction)
            return true;
        if (strchr(command[at - 1] == ' ' ? " -" : " dfpqrtv", letter) == NULL)
            return false;
        has_direction |= letter == 't' || letter == 'f';
    }
    return false;
}
