#include "drivers/disk/gpt.h"

#include <string.h>

#include "drivers/platform.h"
#include "include/disk/gpt.h"
#include "include/machine.h"

enum { BLOCK = MACHINE_BLOCK_BYTES };

struct reader {
    const struct disk_info *disk;
    disk_reader *read;
    uint64_t block_offset; /* UINT64_MAX: `block` is empty */
    uint8_t block[BLOCK];
};

struct table {
    struct gpt_header header;
    struct gpt_entry own[GPT_PARTITIONS];
    uint64_t others_first_lba; /* the lowest of all further partitions */
};

/* The disk's bytes from `offset` to the end of their sector. NULL: they cannot be read. */
static const uint8_t *fetch(struct reader *reader, uint64_t offset)
{
    const uint64_t start = offset - offset % BLOCK;
    const uint64_t left = reader->disk->bytes - start;
    if (reader->block_offset != start) {
        reader->block_offset = UINT64_MAX;
        if (reader->read(start, reader->block, left < BLOCK ? left : BLOCK) != STATUS_OK) {
            return NULL;
        }
        reader->block_offset = start;
    }
    return reader->block + offset % BLOCK;
}

static enum status check_mbr(struct reader *reader)
{
    struct mbr mbr;
    const uint8_t *sector = fetch(reader, 0);
    if (sector == NULL) {
        return STATUS_IO_ERROR;
    }
    memcpy(&mbr, sector, sizeof mbr);
    for (unsigned at = 0; at < MBR_PARTITIONS && mbr.signature == MBR_SIGNATURE; at++) {
        if (mbr.partitions[at].type == MBR_TYPE_PROTECTIVE) {
            return STATUS_OK;
        }
    }
    return STATUS_NOT_FOUND;
}

/* The entries must lie between the header and the usable sectors. */
static bool is_geometry_valid(const struct gpt_header *header, const struct disk_info *disk)
{
    const bool is_primary = header->own_lba == 1;
    const uint64_t after = is_primary ? 1 : header->last_usable_lba;
    const uint64_t before = is_primary ? header->first_usable_lba : header->own_lba;
    return header->first_usable_lba > 1 && header->first_usable_lba <= header->last_usable_lba &&
           header->last_usable_lba < disk->bytes / disk->sector_bytes - 1 &&
           header->entry_bytes == sizeof(struct gpt_entry) &&
           header->entry_count <= GPT_ENTRIES_MAX && header->entries_lba > after &&
           header->entries_lba < before &&
           header->entry_count * sizeof(struct gpt_entry) <=
               (before - header->entries_lba) * disk->sector_bytes;
}

static enum status read_header(struct reader *reader, uint64_t lba, struct gpt_header *header)
{
    const uint8_t *sector = fetch(reader, lba * reader->disk->sector_bytes);
    if (sector == NULL) {
        return STATUS_IO_ERROR;
    }
    memcpy(header, sector, sizeof *header);
    if (header->signature != GPT_SIGNATURE || header->own_lba != lba ||
        header->bytes < sizeof *header || header->bytes > reader->disk->sector_bytes) {
        return STATUS_CORRUPT;
    }
    const uint32_t expected = header->crc;
    header->crc = 0;
    const uint32_t crc = gpt_crc(gpt_crc(0, header, sizeof *header), sector + sizeof *header,
                                 header->bytes - sizeof *header);
    return crc == expected && is_geometry_valid(header, reader->disk) ? STATUS_OK : STATUS_CORRUPT;
}

static enum status read_table(struct reader *reader, uint64_t lba, struct table *table)
{
    static const struct gpt_guid unused;
    *table = (struct table){.others_first_lba = UINT64_MAX};
    const enum status status = read_header(reader, lba, &table->header);
    if (status != STATUS_OK) {
        return status;
    }
    const uint64_t start = table->header.entries_lba * reader->disk->sector_bytes;
    uint32_t crc = 0;
    for (unsigned at = 0; at < table->header.entry_count; at++) {
        struct gpt_entry entry;
        const uint8_t *bytes = fetch(reader, start + at * sizeof entry);
        if (bytes == NULL) {
            return STATUS_IO_ERROR;
        }
        memcpy(&entry, bytes, sizeof entry);
        crc = gpt_crc(crc, &entry, sizeof entry);
        if (at < GPT_PARTITIONS) {
            table->own[at] = entry;
        } else if (memcmp(&entry.type, &unused, sizeof unused) != 0 &&
                   entry.first_lba < table->others_first_lba) {
            table->others_first_lba = entry.first_lba;
        }
    }
    return crc == table->header.entries_crc ? STATUS_OK : STATUS_CORRUPT;
}

static enum status find_extents(const struct table *table, uint32_t sector_bytes,
                                struct disk_extent extents[GPT_PARTITIONS])
{
    static const uint64_t fixed_bytes[GPT_PARTITIONS] = {
        [GPT_KERNEL_0] = DISK_KERNEL_SLOT_BYTES,
        [GPT_KERNEL_1] = DISK_KERNEL_SLOT_BYTES,
        [GPT_CONFIGURATION] = DISK_CONFIGURATION_BYTES,
        [GPT_STATE] = DISK_STATE_BYTES,
    };
    uint64_t free_lba = table->header.first_usable_lba;
    for (unsigned at = 0; at < GPT_PARTITIONS; at++) {
        const struct gpt_entry *entry = &table->own[at];
        const struct gpt_guid type = gpt_type(at);
        if (memcmp(&entry->type, &type, sizeof type) != 0) {
            return STATUS_NOT_FOUND;
        }
        if (entry->first_lba < free_lba || entry->last_lba < entry->first_lba ||
            entry->last_lba > table->header.last_usable_lba ||
            entry->last_lba >= table->others_first_lba) {
            return STATUS_INVALID;
        }
        free_lba = entry->last_lba + 1;
        const uint64_t offset = entry->first_lba * sector_bytes;
        const uint64_t bytes = (free_lba * sector_bytes - offset) / BLOCK * BLOCK;
        if (offset % BLOCK != 0 || bytes == 0 ||
            (fixed_bytes[at] != 0 && bytes != fixed_bytes[at])) {
            return STATUS_INVALID;
        }
        extents[at] = (struct disk_extent){offset, bytes};
    }
    return STATUS_OK;
}

static enum status find_layout(const struct table *table, const struct disk_info *disk,
                               struct disk_layout *layout)
{
    struct disk_extent extents[GPT_PARTITIONS];
    const enum status status = find_extents(table, disk->sector_bytes, extents);
    if (status != STATUS_OK) {
        return status;
    }
    const uint64_t environment =
        (table->own[GPT_CONFIGURATION].attributes >> GPT_ENVIRONMENT_SHIFT) * BLOCK;
    if (environment == 0 || environment >= extents[GPT_ESP].bytes) {
        return STATUS_INVALID;
    }
    const uint64_t usable_end = (table->header.last_usable_lba + 1) * disk->sector_bytes;
    const uint64_t end = disk->bytes / BLOCK * BLOCK;
    const uint64_t behind = end > usable_end ? (end - usable_end) / BLOCK * BLOCK : 0;
    const uint64_t end_bytes = behind < DISK_END_BYTES ? behind : DISK_END_BYTES;
    *layout = (struct disk_layout){
        .data = extents[GPT_DATA],
        .state = extents[GPT_STATE],
        .kernels = {extents[GPT_KERNEL_0], extents[GPT_KERNEL_1]},
        .configuration = extents[GPT_CONFIGURATION],
        .environment = {extents[GPT_ESP].offset + environment, BLOCK},
        .end = {end - end_bytes, end_bytes},
    };
    return STATUS_OK;
}

enum status gpt_read(const struct disk_info *disk, disk_reader *read, struct disk_layout *layout)
{
    struct reader reader = {.disk = disk, .read = read, .block_offset = UINT64_MAX};
    struct table table;
    enum status status = disk->bytes < 3 * BLOCK ? STATUS_NOT_FOUND : check_mbr(&reader);
    if (status != STATUS_OK) {
        return status;
    }
    if (read_table(&reader, 1, &table) == STATUS_OK) {
        return find_layout(&table, disk, layout);
    }
    status = read_table(&reader, disk->bytes / disk->sector_bytes - 1, &table);
    status = status == STATUS_OK ? find_layout(&table, disk, layout) : status;
    if (status == STATUS_OK) {
        platform_log(LOG_WARNING, "disk: %s: its partition table is damaged; using the backup",
                     disk->serial);
    }
    return status;
}
