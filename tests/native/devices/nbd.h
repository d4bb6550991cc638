/* A blocking client for the NBD server of cluster-sim/command/disks/overlay.h. */
#ifndef EIDOLON_TESTS_NATIVE_NBD_H
#define EIDOLON_TESTS_NATIVE_NBD_H

#include "drivers/disk/disk_kind.h"

/* Returns the connection, or fails. *bytes is the size of the disk. */
long nbd_connect(const char *path, uint64_t *bytes);

/* A read or a write. False: it failed, or the server has gone. */
bool nbd_transfer(long server, const struct disk_transfer *transfer);

#endif
