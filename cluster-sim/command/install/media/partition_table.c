#include "cluster-sim/command/install/media/partition_table.h"

#include <string.h>
#include <sys/random.h>

#include "include/check.h"
#include "include/disk/format.h"

static const struct {
    const char *name;
    uint64_t bytes;
} partitions[GPT_PARTITIONS] = {
    [GPT_BIOS_BOOT] = {"BIOS boot", 1 << 20},
    [GPT_ESP] = {"EFI system", 32 << 20},
    [GPT_KERNEL_0] = {"Eidolon kernel 0", DISK_KERNEL_SLOT_BYTES},
    [GPT_KERNEL_1] = {"Eidolon kernel 1", DISK_KERNEL_SLOT_BYTES},
    [GPT_CONFIGURATION] = {"Eidolon configuration", DISK_CONFIGURATION_BYTES},
    [GPT_STATE] = {"Eidolon state", DISK_STATE_BYTES},
    [GPT_DATA] = {"Eidolon data", 0},
};

struct disk_extent partition_extent(enum gpt_partition partition, uint64_t disk_bytes)
{
    struct disk_extent extent = {PARTITION_ALIGNMENT, partitions[partition].bytes};
    for (unsigned at = 0; at < partition; at++) {
        extent.offset += partitions[at].bytes;
    }
    const uint64_t unusable =
        extent.offset + PARTITION_ALIGNMENT + disk_bytes % PARTITION_ALIGNMENT;
    if (partition == GPT_DATA && disk_bytes > unusable) {
        extent.bytes = disk_bytes - unusable;
    }
    return extent;
}

/* RFC 9562, version 4. */
static struct gpt_guid random_guid(void)
{
    struct gpt_guid guid;
    const ssize_t got = getrandom(&guid, sizeof guid, 0);
    CHECK(got == (ssize_t)sizeof guid);
    guid.third = (guid.third & 0x0fff) | 0x4000;
    guid.rest[0] = (guid.rest[0] & 0x3f) | 0x80;
    return guid;
}

static struct gpt_entry make_entry(enum gpt_partition partition, uint64_t disk_bytes,
                                   uint32_t sector_bytes)
{
    const struct disk_extent extent = partition_extent(partition, disk_bytes);
    struct gpt_entry entry = {.type = gpt_type(partition),
                              .id = random_guid(),
                              .first_lba = extent.offset / sector_bytes,
                              .last_lba = (extent.offset + extent.bytes) / sector_bytes - 1};
    for (unsigned at = 0; partitions[partition].name[at] != 0; at++) {
        entry.name[at] = (uint8_t)partitions[partition].name[at];
    }
    return entry;
}

static void put_header(uint8_t *sector, struct gpt_header header)
{
    header.crc = gpt_crc(0, &header, sizeof header);
    memcpy(sector, &header, sizeof header);
}

void partition_table_encode(uint64_t disk_bytes, uint32_t sector_bytes, uint64_t environment_offset,
                            struct partition_table *table)
{
    struct gpt_entry entries[GPT_ENTRIES] = {0};
    for (unsigned at = 0; at < GPT_PARTITIONS; at++) {
        entries[at] = make_entry(at, disk_bytes, sector_bytes);
    }
    entries[GPT_CONFIGURATION].attributes = environment_offset / DISK_BLOCK_BYTES
                                            << GPT_ENVIRONMENT_SHIFT;
    const uint64_t last = disk_bytes / sector_bytes - 1;
    struct gpt_header header = {
        .signature = GPT_SIGNATURE,
        .revision = GPT_REVISION,
        .bytes = sizeof header,
        .own_lba = 1,
        .other_lba = last,
        .first_usable_lba = entries[0].first_lba,
        .last_usable_lba = entries[GPT_DATA].last_lba,
        .disk = random_guid(),
        .entries_lba = 2,
        .entry_count = GPT_ENTRIES,
        .entry_bytes = sizeof entries[0],
        .entries_crc = gpt_crc(0, entries, sizeof entries),
    };
    memset(table, 0, sizeof *table);
    put_header(table->front + sector_bytes, header);
    memcpy(table->front + header.entries_lba * sector_bytes, entries, sizeof entries);

    header.own_lba = last;
    header.other_lba = 1;
    header.entries_lba = last - sizeof entries / sector_bytes;
    uint8_t *last_sector = table->back + (last - header.last_usable_lba - 1) * sector_bytes;
    put_header(last_sector, header);
    memcpy(last_sector - sizeof entries, entries, sizeof entries);

    table->mbr.signature = MBR_SIGNATURE;
    table->mbr.partitions[0] =
        (struct mbr_partition){.first_chs = {0, 2, 0},
                               .type = MBR_TYPE_PROTECTIVE,
                               .last_chs = {0xff, 0xff, 0xff},
                               .first_lba = 1,
                               .sectors = last < UINT32_MAX ? (uint32_t)last : UINT32_MAX};
}
