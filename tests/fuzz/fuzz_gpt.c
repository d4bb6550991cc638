/* A disk's partition table (drivers/disk/gpt.h). The input changes bytes of a valid one; the CRCs
 * are then corrected. */
#include "drivers/disk/gpt.c" /* NOLINT(bugprone-suspicious-include): in no host library */
#include "tests/fuzz/support/fuzz.h"

enum { USE_LARGE_SECTORS = 1, USE_BACKUP = 2, KEEP_WRONG_CRC = 4, SPACING = 32 << 20 };

static struct disk_info disk_now;
static uint64_t header_lba, entries_lba;
static struct image {
    struct gpt_entry entries[GPT_PARTITIONS + 1];
    struct gpt_header header;
    struct mbr mbr;
} image;

void platform_log(enum log_level level, const char *format, ...)
{
    (void)level;
    (void)format;
}

static void overlay(uint64_t lba, const void *data, size_t bytes, uint64_t offset, uint8_t *block)
{
    if (lba * disk_now.sector_bytes - offset < BLOCK) {
        memcpy(block + (lba * disk_now.sector_bytes - offset), data, bytes);
    }
}

static enum status read_image(uint64_t offset, void *buffer, size_t bytes)
{
    CHECK(offset % BLOCK == 0 && offset < disk_now.bytes && bytes <= disk_now.bytes - offset);
    memset(buffer, 0, bytes);
    overlay(0, &image.mbr, sizeof image.mbr, offset, buffer);
    overlay(header_lba, &image.header, sizeof image.header, offset, buffer);
    overlay(entries_lba, image.entries, sizeof image.entries, offset, buffer);
    return STATUS_OK;
}

static void make_valid(uint8_t flags)
{
    const uint32_t sector = flags & USE_LARGE_SECTORS ? BLOCK : 512;
    const uint64_t last = (1u << 30) / sector;
    disk_now = (struct disk_info){.bytes = (last + 1) * sector, .sector_bytes = sector};
    header_lba = flags & USE_BACKUP ? last : 1;
    entries_lba = flags & USE_BACKUP ? last - 32 : 2;
    image = (struct image){
        .mbr = {.partitions = {{.type = MBR_TYPE_PROTECTIVE}}, .signature = MBR_SIGNATURE},
        .header = {.signature = GPT_SIGNATURE,
                   .bytes = sizeof image.header,
                   .own_lba = header_lba,
                   .first_usable_lba = 34,
                   .last_usable_lba = last - 33,
                   .entries_lba = entries_lba,
                   .entry_count = GPT_PARTITIONS + 1,
                   .entry_bytes = sizeof image.entries[0]}};
    for (unsigned at = 0; at < GPT_PARTITIONS; at++) {
        const uint64_t first = (at + 1ull) * SPACING / sector;
        const uint64_t bytes = at == GPT_STATE           ? DISK_STATE_BYTES
                               : at == GPT_CONFIGURATION ? DISK_CONFIGURATION_BYTES
                                                         : SPACING;
        image.entries[at] = (struct gpt_entry){.type = gpt_type(at),
                                               .first_lba = first,
                                               .last_lba = first + bytes / sector - 1,
                                               .attributes = 1ull << GPT_ENVIRONMENT_SHIFT};
    }
}

static void check_accepted(const struct disk_layout *layout)
{
    const struct disk_extent order[] = {
        layout->environment, layout->kernels[0], layout->kernels[1], layout->configuration,
        layout->state,       layout->data,       layout->end};
    uint64_t next = BLOCK;
    for (unsigned at = 0; at < sizeof order / sizeof order[0]; at++) {
        CHECK(order[at].offset >= next && order[at].offset <= disk_now.bytes);
        CHECK(order[at].bytes <= disk_now.bytes - order[at].offset);
        CHECK((order[at].offset | order[at].bytes) % BLOCK == 0);
        next = order[at].offset + order[at].bytes;
    }
    CHECK(layout->state.bytes == DISK_STATE_BYTES);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    const uint8_t flags = bytes > 0 ? data[0] : 0;
    struct disk_layout layout;
    make_valid(flags);
    for (size_t at = 1; at + 3 <= bytes; at += 3) {
        ((uint8_t *)&image)[(data[at] + 256u * data[at + 1]) % sizeof image] = data[at + 2];
    }
    image.header.entries_crc = gpt_crc(0, image.entries, sizeof image.entries);
    image.header.crc = 0;
    image.header.crc = gpt_crc(0, &image.header, sizeof image.header) ^ (flags & KEEP_WRONG_CRC);
    if (gpt_read(&disk_now, read_image, &layout) == STATUS_OK) {
        CHECK((flags & KEEP_WRONG_CRC) == 0);
        check_accepted(&layout);
    } else {
        CHECK(bytes > 3 || (flags & KEEP_WRONG_CRC) != 0);
    }
    return 0;
}
