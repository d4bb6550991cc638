/* The protocol of the installer: the kernel of a generic image, which has no keys.
 *
 * It listens on AGENT_PORT for an owner link whose identities are derived from the code on its
 * screen (replicate/installer/code.h). Requests are executed in order. Numbers are decimal. Clients
 * ignore lines that they do not know. Requests that begin with `check` are the self-check's.
 *
 *   installer machine  `machine release A.B.C memory BYTES features HEX v3 0|1 lacks NAMES|-`
 *                      features: include/disk/cpu_features.h. lacks: what Linux programs need
 *   installer disks    close the disk, and list all, each as
 *                      `disk SERIAL driver NAME bytes N sector N holds WORD installed 0|1
 *                      cluster HEX node N failing 0|1 model TEXT` (include/agent/disk_info.h)
 *   installer open SERIAL
 *                      open a disk for this connection alone. NOT_EMPTY: it holds data
 *   installer erase SERIAL
 *                      the same, whatever it holds. This request itself writes nothing
 *   installer write OFFSET
 *                      write the request's binary data: whole blocks, or up to the disk's end
 *   installer flush    make all writes durable
 *   installer verify OFFSET BYTES HEX
 *                      read up to OWNER_DATA_BYTES_MAX. CORRUPT: their BLAKE2b is not HEX
 *   installer reboot   reply, then reboot
 *
 * An error on the open disk closes it, so that no pipelined write follows a failed one. */
#ifndef EIDOLON_INSTALLER_H
#define EIDOLON_INSTALLER_H

#include "include/agent/disk_info.h"

/* The whole boot module that makes the kernel run the installer. */
#define INSTALLER_MODULE "eidolon installer\n"

enum {
    INSTALLER_DISKS_MAX = 48, /* their lines fit one reply */
    INSTALLER_DIGEST_BYTES = 16,
};

static const char *const installer_holds_words[] = {
    [DISK_HOLDS_NOTHING] = "nothing", [DISK_HOLDS_UNFINISHED] = "unfinished",
    [DISK_HOLDS_NODE] = "node",       [DISK_HOLDS_OTHER] = "other",
    [DISK_HOLDS_UNKNOWN] = "unknown",
};

/* May it be written without being named for erasure? */
static inline bool installer_disk_is_free(const struct disk_info *disk)
{
    return disk->holds == DISK_HOLDS_NOTHING || disk->holds == DISK_HOLDS_UNFINISHED;
}

#endif
