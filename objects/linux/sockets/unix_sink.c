#include "objects/linux/sockets/unix_sink.h"

#include <linux/stat.h>
#include <string.h>

#include "objects/core/state.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/sockets/unix.h"

struct unix_sink {
    struct end *end; /* never freed, so inodes and peers may point to it */
    unix_sink_reader *reader;
    uint64_t reserved[2];
};

STATE_VARIABLE(struct unix_sink, unix_sink);

bool unix_sink_bind(const char *path, unix_sink_reader *reader)
{
    struct unix_sink *sink = &STATE(unix_sink);
    if (sink->end == NULL) {
        struct socket *socket = unix_socket_new(SOCK_DGRAM);
        if (socket == NULL)
            return false;
        socket_end(socket); /* it is no program's, so it is neither listed nor counted */
        sink->end = end_of(socket);
    }
    struct inode *inode = tree_make(path, S_IFSOCK | 0666, NULL, 0);
    if (inode == NULL)
        return false;
    const uint32_t bytes = (uint32_t)strlen(path) + 1;
    sink->end->name = (struct address){.bytes = UNIX_PATH_FIRST + bytes, .family = AF_UNIX};
    memcpy(sink->end->name.data + UNIX_PATH_FIRST, path, bytes);
    sink->reader = reader;
    inode->bound = sink->end;
    return true;
}

bool unix_sink_is_at(const struct inode *inode)
{
    return inode != NULL && inode->bound != NULL && inode->bound == STATE(unix_sink).end;
}

bool unix_sink_take(const struct end *to, const void *data, size_t bytes)
{
    if (to != STATE(unix_sink).end)
        return false;
    programs_stop_writing(data, bytes);
    STATE(unix_sink).reader(data, bytes);
    return true;
}
