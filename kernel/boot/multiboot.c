#include "kernel/boot/multiboot.h"

#include <string.h>

enum {
    HEADER_BYTES = 8, /* of the table, and of each tag */
    TAG_ALIGNMENT = 8,
    TAG_END = 0,
    TAG_COMMAND_LINE = 1,
    TAG_MODULE = 3,
    TAG_MEMORY_MAP = 6,
    TAG_DISPLAY = 8,
    TAG_EFI_SYSTEM_TABLE = 12,
    TAG_ACPI_ROOT_OLD = 14,
    TAG_ACPI_ROOT = 15,
    MEMORY_USABLE = 1,
    DISPLAY_OF_COLOURS = 1,
    DISPLAY_OF_TEXT = 2,
};

struct module_tag {
    uint32_t start, end;
};

struct memory_map_tag {
    uint32_t entry_bytes, entry_version;
};

struct memory_entry {
    uint64_t start, bytes;
    uint32_t type, reserved;
};

struct display_tag {
    uint64_t address;
    uint32_t row_bytes, width, height;
    uint8_t bits, kind;
};

/* Copies what a tag begins with. False: it is shorter. */
static bool take(void *out, size_t out_bytes, const uint8_t *content, size_t bytes)
{
    if (bytes < out_bytes) {
        return false;
    }
    memcpy(out, content, out_bytes);
    return true;
}

static bool take_memory_map(const uint8_t *content, size_t bytes, struct boot_info *info)
{
    struct memory_map_tag map;
    if (!take(&map, sizeof map, content, bytes) || map.entry_bytes < sizeof(struct memory_entry)) {
        return false;
    }
    for (size_t at = sizeof map; bytes - at >= map.entry_bytes; at += map.entry_bytes) {
        struct memory_entry entry;
        memcpy(&entry, content + at, sizeof entry);
        if (entry.type == MEMORY_USABLE && entry.bytes <= UINT64_MAX - entry.start) {
            boot_info_add_ram(info, entry.start, entry.start + entry.bytes);
        }
    }
    return true;
}

static bool take_module(const uint8_t *content, size_t bytes, struct boot_info *info)
{
    struct module_tag module;
    if (!take(&module, sizeof module, content, bytes) || module.start > module.end) {
        return false;
    }
    boot_info_add_module(info, module.start, module.end);
    return true;
}

static bool take_display(const uint8_t *content, size_t bytes, struct boot_info *info)
{
    struct display_tag tag;
    if (!take(&tag, offsetof(struct display_tag, kind) + 1, content, bytes)) {
        return false;
    }
    enum display_kind kind = tag.kind == DISPLAY_OF_TEXT                        ? DISPLAY_CHARACTERS
                             : tag.kind == DISPLAY_OF_COLOURS && tag.bits == 32 ? DISPLAY_PIXELS
                                                                                : DISPLAY_NONE;
    info->display = (struct display_mode){.kind = kind,
                                          .address = tag.address,
                                          .row_bytes = tag.row_bytes,
                                          .width = tag.width,
                                          .height = tag.height};
    return true;
}

/* Prefer the new RSDP, which has more fields than the old one. */
static bool take_acpi_root(uint32_t type, const uint8_t *content, size_t bytes,
                           struct boot_info *info)
{
    if (type == TAG_ACPI_ROOT || info->acpi_root[0] == 0) {
        memset(info->acpi_root, 0, sizeof info->acpi_root);
        memcpy(info->acpi_root, content,
               bytes < sizeof info->acpi_root ? bytes : sizeof info->acpi_root);
    }
    return true;
}

static bool take_tag(uint32_t type, const uint8_t *content, size_t bytes, struct boot_info *info)
{
    switch (type) {
    case TAG_COMMAND_LINE:
        memcpy(info->command_line, content,
               bytes < sizeof info->command_line ? bytes : sizeof info->command_line - 1);
        return true;
    case TAG_MODULE:
        return take_module(content, bytes, info);
    case TAG_MEMORY_MAP:
        return take_memory_map(content, bytes, info);
    case TAG_DISPLAY:
        return take_display(content, bytes, info);
    case TAG_EFI_SYSTEM_TABLE:
        return take(&info->efi_system_table, sizeof info->efi_system_table, content, bytes);
    case TAG_ACPI_ROOT_OLD:
    case TAG_ACPI_ROOT:
        return take_acpi_root(type, content, bytes, info);
    default:
        return true;
    }
}

size_t multiboot_bytes(const uint8_t *table)
{
    uint32_t front[2];
    memcpy(front, table, sizeof front);
    bool possible = front[0] >= HEADER_BYTES && front[0] <= BOOT_TABLE_BYTES_MAX && front[1] == 0;
    return possible ? front[0] : 0;
}

enum status multiboot_read(const uint8_t *table, size_t bytes, struct boot_info *info)
{
    size_t at = HEADER_BYTES;
    while (at <= bytes && bytes - at >= HEADER_BYTES) {
        uint32_t tag[2]; /* type, and bytes with these eight */
        memcpy(tag, table + at, sizeof tag);
        if (tag[1] < HEADER_BYTES || tag[1] > bytes - at) {
            return STATUS_CORRUPT;
        }
        if (tag[0] == TAG_END) {
            return STATUS_OK;
        }
        if (!take_tag(tag[0], table + at + HEADER_BYTES, tag[1] - HEADER_BYTES, info)) {
            return STATUS_CORRUPT;
        }
        at += (tag[1] + TAG_ALIGNMENT - 1) / TAG_ALIGNMENT * TAG_ALIGNMENT;
    }
    return STATUS_CORRUPT; /* it has no end */
}
