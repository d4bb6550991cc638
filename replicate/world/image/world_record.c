#include "replicate/world/image/world_record.h"

#include <stdbool.h>
#include <string.h>

#include "include/abi/abi.h"
#include "include/disk/boot_config.h"
#include "include/machine.h"

static bool segment_valid(const struct world_segment *segment, uint64_t pages_max)
{
    return segment->rights >= PAGE_READ && segment->rights <= PAGE_EXECUTE && segment->reserved == 0 && segment->pages > 0 &&
           (uint64_t)segment->first_page + segment->pages <= pages_max;
}

static bool segments_overlap(const struct world_segment *a, const struct world_segment *b)
{
    return a->first_page < b->first_page + b->pages && b->first_page < a->first_page + a->pages;
}

/* Does this kernel serve worlds of that version? */
static bool abi_served(uint32_t version)
{
    return version >= ABI_VERSION_OLDEST && version <= ABI_VERSION;
}

/* The worlds of version 1 have all the memory that their nodes were made for. */
static bool memory_valid(const struct world_record *record, uint64_t memory_bytes)
{
    return record->abi_version == ABI_VERSION_OLDEST
               ? record->memory_bytes == memory_bytes
               : record->memory_bytes != 0 && record->memory_bytes % ABI_PAGE_BYTES == 0;
}

enum status world_record_check(const struct world_record *record, uint64_t memory_bytes)
{
    if (record->version != WORLD_RECORD_VERSION || !abi_served(record->abi_version)) {
        return STATUS_UNKNOWN_VERSION;
    }
    if (record->life > WORLD_LIFE_STOPPED || record->waiting > 1 || !memory_valid(record, memory_bytes) ||
        record->host_node > BOOT_CONFIG_NODES_MAX || record->segment_count > WORLD_SEGMENTS_MAX) {
        return STATUS_INVALID;
    }
    if (record->memory_bytes > memory_bytes) {
        return STATUS_UNSUPPORTED;
    }
    for (uint32_t i = 0; i < record->segment_count; i++) {
        if (!segment_valid(&record->segments[i], record->memory_bytes / ABI_PAGE_BYTES)) {
            return STATUS_INVALID;
        }
        for (uint32_t j = 0; j < i; j++) {
            if (segments_overlap(&record->segments[i], &record->segments[j])) {
                return STATUS_INVALID;
            }
        }
    }
    if (memchr(record->stop_reason, 0, sizeof record->stop_reason) == NULL) {
        return STATUS_INVALID;
    }
    return STATUS_OK;
}
