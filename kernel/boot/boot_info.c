#include "kernel/boot/boot_info.h"

#include <stdbool.h>
#include <string.h>

#include "kernel/boot/multiboot.h"
#include "kernel/layout.h"

/* The PVH start information, as Xen's public/arch-x86/hvm/start_info.h lays it out. */
enum {
    START_INFO_MAGIC = 0x336ec578,
    START_INFO_WITH_MAP = 1, /* the version */
    MAP_TYPE_RAM = 1,
};

struct start_info {
    uint32_t magic;
    uint32_t version;
    uint32_t flags;
    uint32_t module_count;
    uint64_t module_list;
    uint64_t command_line;
    uint64_t acpi_root;
    uint64_t memory_map;
    uint32_t memory_map_entries;
    uint32_t reserved;
};

struct start_module {
    uint64_t address;
    uint64_t bytes;
    uint64_t command_line;
    uint64_t reserved;
};

struct start_memory {
    uint64_t address;
    uint64_t bytes;
    uint32_t type;
    uint32_t reserved;
};

static uint8_t module_copies[BOOT_MODULES][BOOT_MODULE_BYTES_MAX];
static uint64_t efi_system_table;
static size_t module_bytes[BOOT_MODULES];
static char command_line[BOOT_COMMAND_LINE_BYTES];

/* What stands there, while the boot tables are in force. NULL: not within their reach. */
static const void *reported_at(uint64_t physical, uint64_t bytes)
{
    bool reached = bytes <= BOOT_MAP_END && physical <= BOOT_MAP_END - bytes;
    return reached ? (const void *)(DIRECT_MAP_BASE + physical) : NULL;
}

static void remove_range(struct boot_info *info, unsigned at)
{
    info->ram[at] = info->ram[--info->ram_count];
}

static uint64_t range_bytes(const struct boot_range *range)
{
    return range->end - range->start;
}

void boot_info_add_ram(struct boot_info *info, uint64_t start, uint64_t end)
{
    struct boot_range added = {start, end};
    if (start >= end) {
        return;
    }
    for (unsigned at = 0; at < info->ram_count;) {
        struct boot_range other = info->ram[at];
        if (other.start > added.end || other.end < added.start) {
            at++;
            continue;
        }
        added.start = other.start < added.start ? other.start : added.start;
        added.end = other.end > added.end ? other.end : added.end;
        remove_range(info, at);
        at = 0; /* what has grown may touch those before */
    }
    if (info->ram_count == BOOT_RAM_RANGES_MAX) {
        unsigned least = 0;
        for (unsigned at = 1; at < info->ram_count; at++) {
            least = range_bytes(&info->ram[at]) < range_bytes(&info->ram[least]) ? at : least;
        }
        if (range_bytes(&info->ram[least]) >= range_bytes(&added)) {
            return;
        }
        remove_range(info, least);
    }
    info->ram[info->ram_count++] = added;
}

void boot_info_add_module(struct boot_info *info, uint64_t start, uint64_t end)
{
    if (info->module_count < BOOT_MODULES) {
        info->modules[info->module_count++] = (struct boot_range){start, end};
    }
}

static enum status read_pvh(const struct start_info *reported, struct boot_info *info)
{
    uint32_t entries = reported->memory_map_entries;
    const struct start_memory *map =
        reported_at(reported->memory_map, (uint64_t)entries * sizeof *map);
    const struct start_module *modules =
        reported_at(reported->module_list, (uint64_t)reported->module_count * sizeof *modules);
    if (reported->version < START_INFO_WITH_MAP || map == NULL || modules == NULL) {
        return STATUS_CORRUPT;
    }
    for (uint32_t at = 0; at < entries; at++) {
        if (map[at].type == MAP_TYPE_RAM && map[at].bytes <= UINT64_MAX - map[at].address) {
            boot_info_add_ram(info, map[at].address, map[at].address + map[at].bytes);
        }
    }
    for (uint32_t at = 0; at < reported->module_count && at < BOOT_MODULES; at++) {
        if (reported_at(modules[at].address, modules[at].bytes) == NULL) {
            return STATUS_CORRUPT;
        }
        boot_info_add_module(info, modules[at].address, modules[at].address + modules[at].bytes);
    }
    const void *root = reported_at(reported->acpi_root, sizeof info->acpi_root);
    if (reported->acpi_root != 0 && root != NULL) {
        memcpy(info->acpi_root, root, sizeof info->acpi_root);
    }
    const char *line = reported_at(reported->command_line, sizeof info->command_line);
    if (reported->command_line != 0 && line != NULL) {
        memcpy(info->command_line, line, sizeof info->command_line - 1);
    }
    return STATUS_OK;
}

static void copy_modules(const struct boot_info *info)
{
    for (unsigned at = 0; at < info->module_count; at++) {
        uint64_t bytes = range_bytes(&info->modules[at]);
        module_bytes[at] = bytes < BOOT_MODULE_BYTES_MAX ? bytes : BOOT_MODULE_BYTES_MAX;
        memcpy(module_copies[at], reported_at(info->modules[at].start, module_bytes[at]),
               module_bytes[at]);
    }
}

enum status boot_info_read(uint64_t reported, struct boot_info *info)
{
    const struct start_info *start = reported_at(reported, sizeof *start);
    if (start == NULL) {
        return STATUS_INVALID;
    }
    enum status status = STATUS_INVALID;
    size_t table_bytes = multiboot_bytes((const uint8_t *)start);
    if (start->magic == START_INFO_MAGIC) {
        status = read_pvh(start, info);
    } else if (table_bytes != 0 && reported_at(reported, table_bytes) != NULL) {
        status = multiboot_read((const uint8_t *)start, table_bytes, info);
    }
    if (status == STATUS_OK) {
        copy_modules(info);
        efi_system_table = info->efi_system_table;
        memcpy(command_line, info->command_line, sizeof command_line);
    }
    return status;
}

enum status boot_info_module(enum boot_module which, const void **bytes, size_t *count)
{
    if (module_bytes[which] == 0) {
        return STATUS_NOT_FOUND;
    }
    *bytes = module_copies[which];
    *count = module_bytes[which];
    return STATUS_OK;
}

const char *boot_info_command_line(void)
{
    return command_line;
}

uint64_t boot_info_efi_system_table(void)
{
    return efi_system_table;
}
