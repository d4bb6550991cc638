#include "drivers/smbios.h"

#include <stdbool.h>
#include <string.h>

#include "drivers/platform.h"

enum {
    BIOS_START = 0xf0000,
    BIOS_END = 0x100000,
    ENTRY_ALIGNMENT = 16,
    ENTRY_BYTES = 32,
    TABLE_BYTES_MAX = 1 << 20,

    /* UEFI 2.10, 4.3 and 4.6. */
    EFI_CONFIGURATION = 104,
    EFI_TABLES_MAX = 256,

    HEADER_BYTES = 4,
    TYPE_FIRMWARE = 0,
    TYPE_SYSTEM = 1,
    TYPE_BOARD = 2,
    TYPE_END = 127,
    FIELD_VENDOR = 4,
    FIELD_PRODUCT = 5, /* of the firmware: its version */
    FIELD_FIRMWARE_DATE = 8,
};

struct span {
    const volatile uint8_t *at;
    size_t bytes;
};

static bool copy_physical(void *out, uint64_t physical, size_t bytes)
{
    const volatile uint8_t *from = platform_map_device(physical, bytes);
    for (size_t i = 0; from != NULL && i < bytes; i++) {
        ((uint8_t *)out)[i] = from[i];
    }
    return from != NULL;
}

/* 5.2.1 and 5.2.2: the entry points of versions 2 and 3. */
static bool open_entry(uint64_t physical, struct span *table)
{
    uint8_t entry[ENTRY_BYTES], sum = 0;
    if (!copy_physical(entry, physical, sizeof entry)) {
        return false;
    }
    const bool is_v3 = memcmp(entry, "_SM3_", 5) == 0;
    const size_t length = entry[is_v3 ? 6 : 5];
    if ((!is_v3 && memcmp(entry, "_SM_", 4) != 0) || length < 24 || length > sizeof entry) {
        return false;
    }
    for (size_t i = 0; i < length; i++) {
        sum = (uint8_t)(sum + entry[i]);
    }
    uint64_t address = 0, bytes = 0;
    memcpy(&bytes, entry + (is_v3 ? 12 : 22), is_v3 ? 4 : 2);
    memcpy(&address, entry + (is_v3 ? 16 : 24), is_v3 ? 8 : 4);
    table->bytes = bytes < TABLE_BYTES_MAX ? bytes : TABLE_BYTES_MAX;
    table->at = sum == 0 ? platform_map_device(address, table->bytes) : NULL;
    return table->at != NULL;
}

static bool find_by_bios(struct span *table)
{
    for (uint64_t at = BIOS_START; at + ENTRY_BYTES <= BIOS_END; at += ENTRY_ALIGNMENT) {
        if (open_entry(at, table)) {
            return true;
        }
    }
    return false;
}

static bool find_by_uefi(uint64_t system_table, struct span *table)
{
    static const uint64_t v2[] = {0x11d32d88eb9d2d31, 0x4dc13f279000169a};
    static const uint64_t v3[] = {0x4a2c9794f2fd1544, 0x94e320cfbbe52e99};
    struct {
        uint64_t count, address;
    } list;
    struct {
        uint64_t guid[2], address;
    } item;
    if (!copy_physical(&list, system_table + EFI_CONFIGURATION, sizeof list)) {
        return false;
    }
    for (uint64_t i = 0; i < list.count && i < EFI_TABLES_MAX; i++) {
        if (copy_physical(&item, list.address + i * sizeof item, sizeof item) &&
            (memcmp(item.guid, v2, sizeof v2) == 0 || memcmp(item.guid, v3, sizeof v3) == 0) &&
            open_entry(item.address, table)) {
            return true;
        }
    }
    return false;
}

static uint8_t byte_at(struct span span, size_t offset)
{
    return offset < span.bytes ? span.at[offset] : 0;
}

/* A field holds the number of one of the strings that follow the structure; 0: none. */
static void append_string(char name[SMBIOS_NAME_BYTES], struct span structure, size_t field)
{
    size_t at = byte_at(structure, 1), length = strlen(name);
    unsigned number = field < at ? byte_at(structure, field) : 0;
    while (number > 1) {
        number -= byte_at(structure, at++) == 0;
    }
    if (number == 0 || byte_at(structure, at) == 0) {
        return;
    }
    if (length > 0 && length < SMBIOS_NAME_BYTES - 1) {
        name[length++] = ' ';
    }
    while (byte_at(structure, at) != 0 && length < SMBIOS_NAME_BYTES - 1) {
        name[length++] = (char)byte_at(structure, at++);
    }
}

void smbios_read(uint64_t efi_system_table, struct smbios_names *names)
{
    char *const name_of[] = {[TYPE_FIRMWARE] = names->firmware,
                             [TYPE_SYSTEM] = names->system,
                             [TYPE_BOARD] = names->board};
    struct span rest;
    memset(names, 0, sizeof *names);
    if (!(efi_system_table != 0 ? find_by_uefi(efi_system_table, &rest) : find_by_bios(&rest))) {
        return;
    }
    while (byte_at(rest, 0) != TYPE_END && byte_at(rest, 1) >= HEADER_BYTES) {
        const uint8_t type = byte_at(rest, 0);
        size_t end = byte_at(rest, 1);
        while (byte_at(rest, end) != 0 || byte_at(rest, end + 1) != 0) {
            end++;
        }
        const struct span structure = {rest.at, end + 2};
        if (structure.bytes > rest.bytes) {
            return;
        }
        if (type <= TYPE_BOARD && name_of[type][0] == '\0') {
            append_string(name_of[type], structure, FIELD_VENDOR);
            append_string(name_of[type], structure, FIELD_PRODUCT);
            if (type == TYPE_FIRMWARE) {
                append_string(name_of[type], structure, FIELD_FIRMWARE_DATE);
            }
        }
        rest = (struct span){rest.at + structure.bytes, rest.bytes - structure.bytes};
    }
}
