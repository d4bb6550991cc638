/* Classifies a disk by its content. A machine may have several, some with foreign data.
 *
 * Only disks that are blank or recognised as Eidolon's are ever written, because no list of foreign
 * formats is complete. */
#ifndef EIDOLON_DRIVERS_DISK_CONTENT_H
#define EIDOLON_DRIVERS_DISK_CONTENT_H

#include "include/agent/disk_info.h"
#include "include/disk/boot_config.h"
#include "include/status.h"

enum {
    /* Some formats describe the disk at its end: a backup GPT, software and firmware RAID. */
    DISK_END_BYTES = 256 * 1024,
    DISK_SCRATCH_BYTES = 64 * 1024,
};

/* The buffer of all code that inspects a disk. Any call into that code overwrites it. */
extern uint8_t disk_scratch[DISK_SCRATCH_BYTES];

/* In order of preference. */
enum disk_content {
    DISK_OF_NODE,  /* of this node of this cluster */
    DISK_BLANK,    /* zeros in front and at the end, and large enough for the world */
    DISK_DOUBTFUL, /* another node's or cluster's, damaged, or too small; the node reports which */
    DISK_UNREADABLE,
    DISK_OF_OTHERS, /* never to be written */
};

/* Reads a disk, as disk_raw_read. */
typedef enum status disk_reader(uint64_t offset, void *buffer, size_t bytes);

/* Is that range readable, and all zeros? */
bool disk_content_is_zero(uint64_t start, uint64_t end, disk_reader *read);

/* Classify a disk of `bytes` bytes. Read-only. */
enum disk_content disk_content_look(const struct boot_config *boot, uint64_t bytes,
                                    disk_reader *read);

/* How much of its disk of `bytes` bytes the node uses: up to DISK_USED_BYTES_PLAIN, DISK_USED_WORLDS
 * times its world, or the size in a superblock, whichever is most; never above DISK_BYTES_MAX. */
uint64_t disk_content_used_bytes(const struct boot_config *boot, uint64_t bytes, disk_reader *read);

#endif
