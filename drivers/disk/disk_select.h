/* Finds and opens a disk for drivers/disk/disk.h. Called by the kernel, after pci_start.
 *
 * One disk is open at a time. All functions block, and no request may be pending. */
#ifndef EIDOLON_DRIVERS_DISK_SELECT_H
#define EIDOLON_DRIVERS_DISK_SELECT_H

#include "include/agent/disk_info.h"
#include "include/disk/boot_config.h"
#include "include/disk/layout.h"
#include "include/status.h"

/* For a node without a built-in agent: open its disk, all of which is its store. If all disks hold
 * foreign data, none is written, and the node restarts with a message. NOT_FOUND: no disk.
 * UNSUPPORTED: it lacks a required feature, which is logged. INVALID, IO_ERROR: it is broken. */
enum status disk_start(const struct boot_config *boot) MUST_CHECK;

/* For a node with a built-in agent: open its disk for raw requests. `loaded` is the configuration
 * from the boot loader, not the effective one. It prefers the node's installed disk, then a disk
 * with its store or label, then a blank one, which it labels. `is_installed`: the kernel came from
 * a slot, so only an installed disk will do.
 *
 * On failure no disk is open, *layout is all zeros, and `reason` says what to do. FOREIGN: all
 * disks hold other data. EXISTS: the node is installed on two. NO_SPACE: too small.
 * Otherwise as disk_start. */
enum status disk_select(const struct boot_config *loaded, bool is_installed,
                        struct disk_layout *layout, char reason[REASON_BYTES_MAX]) MUST_CHECK;

/* After disk_select: decide the size of the store, which disk_bytes then returns. A store never
 * shrinks, nor exceeds `data`. It gets `wanted_bytes`, the cluster's disk size. If that is 0, an
 * existing store keeps its size, and a new one leaves room to stage a bundle if the disk is large
 * enough. Call it again after the store was erased or replaced. */
void disk_place_store(const struct boot_config *effective, uint64_t wanted_bytes);

/* The open disk; NULL: none. */
const struct disk_info *disk_selected(void);

/* Describe at most `capacity` disks, and return their number. Writes nothing; leaves none open. */
unsigned disk_list(struct disk_info *disks, unsigned capacity);

/* Open a disk from disk_list for raw requests, whatever it holds. NOT_FOUND: it is gone, or another
 * has taken its place. Otherwise as disk_start. */
enum status disk_open(const struct disk_info *disk) MUST_CHECK;

#endif
