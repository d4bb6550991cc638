/* A copy-on-write disk for a temporary node: writes go to a sparse file, and other blocks are read
 * from the backing disk ("below"). QEMU reaches it by NBD (fixed newstyle, simple replies). Nothing
 * is durable, and the backing disk is never written. */
#ifndef EIDOLON_COMMAND_DISKS_OVERLAY_H
#define EIDOLON_COMMAND_DISKS_OVERLAY_H

#include "cluster-sim/command/disks/store_file.h"

/* If a node's directory has this socket, it is the node's disk. */
#define OVERLAY_SOCKET "disk.sock"

struct overlay {
    struct store_source below;
    uint64_t own_bytes;  /* at the start of the disk, which never come from below */
    uint64_t disk_bytes; /* as below; its user may raise it up to the size of the file */
    int file;
    uint8_t *written; /* a bit for each block of the disk below */
};

/* `path` exists, and holds the first `own_bytes`. Returns 0 or an errno value; close it anyway. */
MUST_CHECK int overlay_open(struct overlay *overlay, const char *path,
                            const struct store_source *below, uint64_t own_bytes);

/* Whole blocks. False: they are not, lie outside the disk, or cannot be written. */
MUST_CHECK bool overlay_write(struct overlay *overlay, uint64_t offset, const void *data,
                              size_t bytes);

/* Serve the blocking socket `client` until it disconnects or breaks the protocol. */
void overlay_serve(struct overlay *overlay, int client);

void overlay_close(struct overlay *overlay);

#endif
