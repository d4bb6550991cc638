/* Attaches drivers/disk/disk.c to a disk. Only for drivers/disk/disk_select.c. */
#ifndef EIDOLON_DRIVERS_DISK_DEVICE_H
#define EIDOLON_DRIVERS_DISK_DEVICE_H

#include "drivers/disk/disk_kind.h"
#include "include/disk/layout.h"

/* As `start` of the driver. Raw requests then work. *bytes is the disk's size. */
enum status disk_device_open(const struct disk_kind *of, unsigned n, uint64_t *bytes) MUST_CHECK;

/* Stop the open disk, if there is one. */
void disk_device_close(void);

/* Confine the node's requests to `extent`. */
void disk_device_set_store(struct disk_extent extent);

#endif
