/* Finds out whose the open disk is, without a configuration. Read-only; the disk is untrusted. */
#ifndef EIDOLON_DRIVERS_DISK_OWNER_H
#define EIDOLON_DRIVERS_DISK_OWNER_H

#include "include/agent/disk_info.h"
#include "include/disk/layout.h"

/* Set `holds` and the owner in *disk, which has its sizes. *layout is set if it is installed. */
void disk_owner_find(struct disk_info *disk, struct disk_layout *layout);

/* The size of the store at `offset`, by its intact superblocks. 0: there is none. */
uint64_t disk_owner_store_bytes(uint64_t offset);

#endif
