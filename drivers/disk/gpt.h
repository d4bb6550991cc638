/* Reads an installed disk's regions from its partition table (include/disk/gpt.h), which is
 * untrusted. It never writes, so a damaged table stays damaged. */
#ifndef EIDOLON_DRIVERS_DISK_GPT_H
#define EIDOLON_DRIVERS_DISK_GPT_H

#include "drivers/disk/disk_content.h"
#include "include/disk/layout.h"

/* Use the primary table, or the backup if that is damaged or unreadable. The regions lie within the
 * disk, and overlap neither each other, nor another partition, nor the table.
 *
 * NOT_FOUND: no protective MBR, or not Eidolon's partitions. INVALID: they are misplaced.
 * CORRUPT, IO_ERROR: neither table can be used. */
enum status gpt_read(const struct disk_info *disk, disk_reader *read,
                     struct disk_layout *layout) MUST_CHECK;

#endif
