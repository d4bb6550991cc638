/* The GUID Partition Table (UEFI 2.10, chapter 5), and the partitions of an installed disk. Written
 * by cluster-sim/command/media/, and read by drivers/disk/gpt.h. Little-endian. */
#ifndef EIDOLON_GPT_H
#define EIDOLON_GPT_H

#include <assert.h>
#include <stddef.h>
#include <stdint.h>

#define GPT_SIGNATURE 0x5452415020494645ull /* "EFI PART" */

/* An installation begins by writing this text in place of the MBR. */
#define GPT_UNFINISHED_TEXT "Eidolon: unfinished installation\n"

enum {
    GPT_REVISION = 0x10000,
    GPT_ENTRIES = 128,
    GPT_ENTRIES_MAX = 1024, /* that are read */
    /* The type-specific attributes of GPT_CONFIGURATION: which 4096-byte block of the ESP holds
     * GRUB's environment. */
    GPT_ENVIRONMENT_SHIFT = 48,
    MBR_SIGNATURE = 0xaa55,
    MBR_TYPE_PROTECTIVE = 0xee,
    MBR_PARTITIONS = 4,
};

struct __attribute__((packed)) mbr {
    uint8_t code[440];
    uint8_t unused[6];
    struct __attribute__((packed)) mbr_partition {
        uint8_t flags, first_chs[3], type, last_chs[3];
        uint32_t first_lba, sectors;
    } partitions[MBR_PARTITIONS];
    uint16_t signature;
};

struct gpt_guid {
    uint32_t first;
    uint16_t second, third;
    uint8_t rest[8];
};

struct __attribute__((packed)) gpt_header {
    uint64_t signature;
    uint32_t revision, bytes, crc, reserved;
    uint64_t own_lba, other_lba, first_usable_lba, last_usable_lba;
    struct gpt_guid disk;
    uint64_t entries_lba;
    uint32_t entry_count, entry_bytes, entries_crc;
};

struct gpt_entry {
    struct gpt_guid type, id;
    uint64_t first_lba, last_lba, attributes;
    uint16_t name[36];
};

static_assert(sizeof(struct mbr) == 512, "MBR layout");
static_assert(sizeof(struct gpt_header) == 92, "GPT header layout");
static_assert(sizeof(struct gpt_entry) == 128, "GPT entry layout");

/* In the order of the table, and of the disk. */
enum gpt_partition {
    GPT_BIOS_BOOT,
    GPT_ESP,
    GPT_KERNEL_0,
    GPT_KERNEL_1,
    GPT_CONFIGURATION,
    GPT_STATE,
    GPT_DATA,
    GPT_PARTITIONS,
};

static inline struct gpt_guid gpt_type(enum gpt_partition partition)
{
    static const struct gpt_guid standard[] = {
        {0x21686148, 0x6449, 0x6e6f, {0x74, 0x4e, 0x65, 0x65, 0x64, 0x45, 0x46, 0x49}},
        {0xc12a7328, 0xf81f, 0x11d2, {0xba, 0x4b, 0x00, 0xa0, 0xc9, 0x3e, 0xc9, 0x3b}},
    };
    struct gpt_guid own = {0xe1d0104e, 0x7b52, 0x4c93, {0x9a, 0x6f, 0x3d, 0x81, 0xc5, 0x2e, 0xb7}};
    own.rest[7] = (uint8_t)(partition + 1);
    return partition <= GPT_ESP ? standard[partition] : own;
}

/* Continue a CRC-32, which begins with 0. */
static inline uint32_t gpt_crc(uint32_t crc, const void *data, size_t bytes)
{
    crc = ~crc;
    for (size_t at = 0; at < bytes; at++) {
        crc ^= ((const uint8_t *)data)[at];
        for (unsigned bit = 0; bit < 8; bit++) {
            crc = crc >> 1 ^ (crc & 1) * 0xedb88320u;
        }
    }
    return ~crc;
}

#endif
