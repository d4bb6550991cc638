#include "objects/linux/mounts/options.h"

#include <asm-generic/errno.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/linux/memory/frames.h"

uint64_t options_usual_pages(void)
{
    return abi_info()->heap_bytes / PAGE_BYTES / 2;
}

static bool take_id(const char *text, int base, uint32_t *number)
{
    char *end;
    unsigned long long value = strtoull(text, &end, base);
    *number = (uint32_t)value;
    return *text >= '0' && *text <= '9' && *end == 0 && value < UINT32_MAX;
}

bool options_take_amount(const char *text, uint64_t whole, uint64_t *amount)
{
    static const char units[] = "kmgtpe";
    char *end;
    *amount = strtoull(text, &end, 0);
    if (*text < '0' || *text > '9' || (*end != 0 && end[1] != 0))
        return false;
    if (*end == '%')
        return whole != 0 && !__builtin_mul_overflow(*amount, whole / 100, amount);
    const char *unit = strchr(units, *end | 0x20);
    return *end == 0 || (unit != NULL &&
                         !__builtin_mul_overflow(*amount, 1ull << 10 * (unit - units + 1), amount));
}

static bool is_among(const char *word, const char *const *words)
{
    while (*words != NULL && strcmp(word, *words) != 0)
        words++;
    return *words != NULL;
}

static bool take_of_memory(const char *name, const char *value, struct volume_options *options)
{
    /* They say how Linux keeps pages and numbers, which no program sees. */
    static const char *const idle[] = {"huge", "mpol", "inode32", "inode64", "noswap", NULL};
    uint64_t bytes;
    if (strcmp(name, "size") == 0) {
        bool is_good = options_take_amount(value, abi_info()->heap_bytes, &bytes);
        options->pages_max = bytes / PAGE_BYTES + (bytes % PAGE_BYTES != 0);
        return is_good;
    }
    if (strcmp(name, "nr_blocks") == 0)
        return options_take_amount(value, 0, &options->pages_max);
    if (strcmp(name, "nr_inodes") == 0)
        return options_take_amount(value, 0, &options->inodes_max);
    if (strcmp(name, "mode") == 0)
        return take_id(value, 8, &options->mode);
    if (strcmp(name, "uid") == 0)
        return take_id(value, 0, &options->user);
    if (strcmp(name, "gid") == 0)
        return take_id(value, 0, &options->group);
    return is_among(name, idle);
}

/* Only a tmpfs has settings. For other types, what scripts usually say passes. */
static bool take_one(const char *name, const char *value, enum volume_type type,
                     struct volume_options *options)
{
    static const char *const of_all[] = {"rw", "sync", "async", "dirsync", "lazytime", NULL};
    static const char *const of_terminals[] = {"newinstance", "uid", "gid", "mode",
                                               "ptmxmode",    "max", NULL};
    if (*name == 0 || is_among(name, of_all))
        return true;
    switch (type) {
    case VOLUME_MEMORY:
    case VOLUME_DEVICES:
        return take_of_memory(name, value, options);
    case VOLUME_TERMINALS:
        options->is_new_instance |= strcmp(name, "newinstance") == 0;
        return is_among(name, of_terminals);
    case VOLUME_PROC:
        return strcmp(name, "gid") == 0 || (strcmp(name, "hidepid") == 0 &&
                                            (strcmp(value, "0") == 0 || strcmp(value, "off") == 0));
    default:
        return false;
    }
}

int64_t options_take(char *text, enum volume_type type, struct volume_options *options)
{
    while (*text != 0) {
        char *name = text;
        text += strcspn(text, ",");
        if (*text != 0)
            *text++ = 0;
        char *value = name + strcspn(name, "=");
        if (*value != 0)
            *value++ = 0;
        if (!take_one(name, value, type, options))
            return -EINVAL;
    }
    return 0;
}
