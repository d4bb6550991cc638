#include "replicate/agent/bundle_format.h"

#include <sodium.h>
#include <string.h>

#include "include/disk/boot_config.h"
#include "replicate/decimal.h"

const char *const bundle_part_names[BUNDLE_PARTS] = {
    [BUNDLE_CLUSTER] = "cluster",       [BUNDLE_BOOT_CONFIGURATION] = "boot.conf",
    [BUNDLE_FIRST_DISK] = "first-disk", [BUNDLE_FIRST_WORLD] = "first-world",
    [BUNDLE_KERNEL] = "kernel.elf",
};

static bool skip(const char **text, const char *expected)
{
    const size_t length = strlen(expected);
    const bool matches = strncmp(*text, expected, length) == 0;
    *text += matches ? length : 0;
    return matches;
}

/* A number from 1 to `max` that ends its line. */
static bool take_number(const char **text, uint64_t max, uint64_t *number)
{
    return decimal_take(text, max, '\n', number) && *number >= 1;
}

static bool take_parts(const char **text, uint64_t bytes[BUNDLE_PARTS])
{
    for (unsigned part = 0; part < BUNDLE_PARTS; part++) {
        const char *rest = *text;
        if (skip(&rest, "part ") && skip(&rest, bundle_part_names[part])) {
            if (!skip(&rest, " ") || !take_number(&rest, DISK_BYTES_MAX, &bytes[part])) {
                return false;
            }
            *text = rest;
        }
    }
    return bytes[BUNDLE_CLUSTER] > 0 && bytes[BUNDLE_BOOT_CONFIGURATION] > 0 &&
           bytes[BUNDLE_KERNEL] > 0 &&
           (bytes[BUNDLE_FIRST_WORLD] == 0 || bytes[BUNDLE_FIRST_DISK] > 0);
}

static bool parse(const char *text, struct bundle_header *header)
{
    const char *rest = text;
    uint64_t node;
    size_t bytes;
    if (!skip(&rest, BUNDLE_HEADING "1\nnode ") ||
        !take_number(&rest, BOOT_CONFIG_NODES_MAX, &node) ||
        !take_parts(&rest, header->part_bytes)) {
        return false;
    }
    header->node = (unsigned)node;
    header->checked_bytes = (size_t)(rest - text);
    if (!skip(&rest, "checksum ") ||
        sodium_hex2bin(header->checksum, sizeof header->checksum, rest, strlen(rest), NULL, &bytes,
                       &rest) != 0 ||
        bytes != sizeof header->checksum || !skip(&rest, "\n\n")) {
        return false;
    }
    header->bytes = (size_t)(rest - text);
    return true;
}

bool bundle_header_parse(const void *data, size_t bytes, struct bundle_header *header)
{
    char text[BUNDLE_HEADER_BYTES_MAX + 1] = "";
    memcpy(text, data, bytes < BUNDLE_HEADER_BYTES_MAX ? bytes : BUNDLE_HEADER_BYTES_MAX);
    *header = (struct bundle_header){0};
    const bool is_valid = parse(text, header);
    sodium_memzero(text, sizeof text); /* keys may follow the header */
    return is_valid;
}
