#include "drivers/disk/disk_label.h"

#include <string.h>

#include "drivers/disk/disk.h"
#include "drivers/disk/disk_content.h"
#include "include/disk/hash64.h"

enum {
    COPY_OFFSET = DISK_LABEL_COPY_BLOCK * DISK_BLOCK_BYTES,
    TAIL_BYTES = DISK_STATE_BYTES + DISK_BLOCK_BYTES,
};

static uint64_t label_checksum(const struct disk_label *label)
{
    return hash64(DISK_LABEL_MAGIC, label, offsetof(struct disk_label, checksum));
}

enum status disk_label_read(uint64_t bytes, struct disk_label *label)
{
    const uint64_t offsets[] = {bytes - DISK_BLOCK_BYTES, COPY_OFFSET};
    enum status status = STATUS_NOT_FOUND;
    for (unsigned at = 0; at < 2 && bytes >= DISK_BYTES_MIN; at++) {
        struct disk_label found;
        if (disk_raw_read(offsets[at], disk_scratch, DISK_BLOCK_BYTES) != STATUS_OK) {
            status = STATUS_IO_ERROR;
            continue;
        }
        memcpy(&found, disk_scratch, sizeof found);
        if (found.magic == DISK_LABEL_MAGIC && found.version == DISK_LABEL_VERSION &&
            found.checksum == label_checksum(&found) && found.state_offset >= DISK_BYTES_MIN &&
            found.state_offset <= bytes - TAIL_BYTES &&
            found.state_offset % DISK_BLOCK_BYTES == 0) {
            *label = found;
            return STATUS_OK;
        }
    }
    return status;
}

static enum status update_label(uint64_t offset, const struct disk_label *label)
{
    if (disk_raw_read(offset, disk_scratch, DISK_BLOCK_BYTES) == STATUS_OK &&
        memcmp(disk_scratch, label, sizeof *label) == 0) {
        return STATUS_OK;
    }
    memset(disk_scratch, 0, DISK_BLOCK_BYTES);
    memcpy(disk_scratch, label, sizeof *label);
    return disk_raw_write(offset, disk_scratch, DISK_BLOCK_BYTES);
}

/* Each write costs a flush, and most of a blank disk needs none. */
static enum status clear_state(uint64_t offset)
{
    enum status status = STATUS_OK;
    for (uint64_t at = offset; at < offset + DISK_STATE_BYTES && status == STATUS_OK;
         at += sizeof disk_scratch) {
        if (!disk_content_is_zero(at, at + sizeof disk_scratch, disk_raw_read)) {
            memset(disk_scratch, 0, sizeof disk_scratch);
            status = disk_raw_write(at, disk_scratch, sizeof disk_scratch);
        }
    }
    return status;
}

static bool copy_state(uint64_t from, uint64_t to)
{
    for (uint64_t at = 0; at < DISK_STATE_BYTES; at += sizeof disk_scratch) {
        if (disk_raw_read(from + at, disk_scratch, sizeof disk_scratch) != STATUS_OK ||
            disk_raw_write(to + at, disk_scratch, sizeof disk_scratch) != STATUS_OK) {
            return false;
        }
    }
    return true;
}

enum status disk_label_claim(const struct boot_config *boot, uint64_t bytes, uint64_t store_bytes,
                             uint64_t reserved_bytes, struct disk_extent *state)
{
    struct disk_label label;
    const uint64_t best = bytes < TAIL_BYTES ? 0 : bytes - TAIL_BYTES;
    enum status status = disk_label_read(bytes, &label);
    if (status == STATUS_OK && label.state_offset >= store_bytes &&
        label.node_number == boot->node_number &&
        memcmp(label.cluster_id, boot->cluster_id, sizeof label.cluster_id) == 0) {
        if (best >= label.state_offset + DISK_STATE_BYTES && copy_state(label.state_offset, best)) {
            label.state_offset = best;
        }
    } else if (best < store_bytes || best < reserved_bytes) {
        *state = (struct disk_extent){0};
        return STATUS_OK;
    } else if (status != STATUS_IO_ERROR) {
        label = (struct disk_label){
            DISK_LABEL_MAGIC, DISK_LABEL_VERSION, boot->node_number, {0}, best, 0};
        memcpy(label.cluster_id, boot->cluster_id, sizeof label.cluster_id);
        status = clear_state(best);
    }
    if (status != STATUS_OK) {
        return status;
    }
    label.checksum = label_checksum(&label);
    if (update_label(bytes - DISK_BLOCK_BYTES, &label) != STATUS_OK ||
        update_label(COPY_OFFSET, &label) != STATUS_OK) {
        return STATUS_IO_ERROR;
    }
    *state = (struct disk_extent){label.state_offset, DISK_STATE_BYTES};
    return STATUS_OK;
}
