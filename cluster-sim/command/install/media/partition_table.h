/* Places the partitions of an installed disk, and encodes its table (include/disk/gpt.h). No
 * I/O. */
#ifndef EIDOLON_COMMAND_MEDIA_PARTITION_TABLE_H
#define EIDOLON_COMMAND_MEDIA_PARTITION_TABLE_H

#include "include/disk/gpt.h"
#include "include/disk/layout.h"

/* Partitions begin at multiples of this. At least as much is left at both ends of the disk. */
enum { PARTITION_ALIGNMENT = 1 << 20 };

struct partition_table {
    struct mbr mbr;                        /* without boot code */
    uint8_t front[PARTITION_ALIGNMENT];    /* the start of the disk, with zeros for the MBR */
    uint8_t back[2 * PARTITION_ALIGNMENT]; /* from the end of GPT_DATA to that of the disk */
};

/* Only the size of GPT_DATA depends on `disk_bytes`; it is 0 if there is no room. */
struct disk_extent partition_extent(enum gpt_partition partition, uint64_t disk_bytes);

/* With random GUIDs. `environment_offset` is relative to the ESP. GPT_DATA must have room. */
void partition_table_encode(uint64_t disk_bytes, uint32_t sector_bytes, uint64_t environment_offset,
                            struct partition_table *table);

#endif
