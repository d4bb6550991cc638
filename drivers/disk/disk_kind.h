/* The disk driver interface below drivers/disk/disk.c. A driver transfers contiguous buffers and
 * reports completions. It knows nothing of requests, and never blocks after `start`.
 *
 * A driver runs one disk at a time. Devices are not trusted: disk.c validates each completed slot
 * number. */
#ifndef EIDOLON_DRIVERS_DISK_KIND_H
#define EIDOLON_DRIVERS_DISK_KIND_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "include/agent/disk_info.h"
#include "include/status.h"

enum disk_command { DISK_READ, DISK_WRITE, DISK_FLUSH, DISK_DISCARD };

struct disk_transfer {
    enum disk_command command;
    uint64_t offset;  /* bytes from the start of the disk, a multiple of MACHINE_BLOCK_BYTES */
    uint64_t address; /* physical and contiguous; a multiple of 4. A discard has none */
    size_t bytes;     /* whole sectors; 0: a flush */
};

/* The capacity and limits of a started disk. */
struct disk_shape {
    uint64_t bytes;
    unsigned transfers_max;    /* at a time: 1 to BLOCK_REQUESTS_MAX */
    size_t transfer_bytes_max; /* a multiple of MACHINE_BLOCK_BYTES */
    size_t discard_bytes_max;  /* likewise; 0: the disk takes no discards */
};

struct disk_kind {
    const char *name;

    /* Stop the previous disk, then reset and start the n-th (from 0), after all lower ones have
     * been tried. May block. NOT_FOUND: `n` is too large.
     * EMPTY: the device is not a disk. Other failures are logged. */
    enum status (*start)(unsigned n, struct disk_shape *shape);

    /* Directly after `start`: set what is known of model, serial number, sector size and health.
     * The names may have any bytes. May block. False: the disk must be started again. Optional. */
    bool (*describe)(struct disk_info *disk);

    /* Stop the disk. It does no DMA after this returns. */
    void (*stop)(void);

    /* Submit `transfer` (borrowed for the call) under an unused `slot` < BLOCK_REQUESTS_MAX. */
    void (*put)(unsigned slot, const struct disk_transfer *transfer);

    /* Reap one completion; *outcome is OK or IO_ERROR. Restarts the node if the disk requests a
     * reset (disk_wants_reset). EMPTY: none. CORRUPT: the device misbehaved, or is gone. */
    enum status (*take)(unsigned *slot, enum status *outcome);

    /* Prepare the disk for the loss of power. May block. False: it did not confirm. Optional. */
    bool (*shut_down)(void);

    /* A command is lost after DISK_COMMAND_TIMEOUT_S. Not for a hypervisor's disk: the host has its
     * own timeouts, and a reset would wait for it too. */
    bool has_timeout;
};

extern const struct disk_kind virtio_blk_kind, virtio_scsi_kind, nvme_kind, ahci_kind;

/* The restart reason when a disk requests a reset. */
static const char disk_wants_reset[] =
    "the disk asks for a reset, and what it holds must be read again";

#endif
