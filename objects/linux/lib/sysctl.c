#include "objects/linux/lib/sysctl.h"

#include <asm-generic/errno.h>
#include <string.h>

#include "objects/core/state.h"
#include "objects/linux/lib/text.h"

#define VALUES_MAX 4 /* of one file */
#define TEXT_BYTES_MAX 256

STATE_VARIABLE(uint64_t[SYSCTLS_MAX], sysctl_values);
STATE_VARIABLE(uint64_t, sysctls_written); /* a bit for each */

static uint64_t initial_value(const struct sysctl_setting *row)
{
    return row->compute != NULL ? row->compute() : row->initial;
}

uint64_t sysctl_get(enum sysctl setting)
{
    if ((STATE(sysctls_written) >> setting & 1) != 0)
        return STATE(sysctl_values)[setting];
    return initial_value(&sysctl_table[setting]);
}

const char *sysctl_path(enum sysctl setting)
{
    return (size_t)setting < SYSCTLS_MAX ? sysctl_table[setting].path : NULL;
}

static bool shares_file(enum sysctl first, unsigned offset)
{
    const char *path = sysctl_path(first + offset);
    return offset < VALUES_MAX && path != NULL && strcmp(path, sysctl_table[first].path) == 0;
}

void sysctl_read(enum sysctl first, struct text *text)
{
    for (unsigned i = 0; shares_file(first, i); i++)
        text_add(text, "%lu%c", sysctl_get(first + i), shares_file(first, i + 1) ? '\t' : '\n');
}

static const char *skip_blanks(const char *at, const char *end)
{
    while (at < end && (*at == ' ' || *at == '\t' || *at == '\n'))
        at++;
    return at;
}

/* Returns what follows the decimal number. NULL: there is none, or it is out of range. */
static const char *parse_value(enum sysctl setting, const char *text, const char *end,
                               uint64_t *value)
{
    const struct sysctl_setting *row = &sysctl_table[setting];
    const uint64_t max = row->max != 0 ? row->max : initial_value(row);
    const char *at = text;
    for (*value = 0; at < end && *at >= '0' && *at <= '9'; at++) {
        if (__builtin_mul_overflow(*value, 10, value) ||
            __builtin_add_overflow(*value, *at - '0', value))
            return NULL;
    }
    return at == text || *value < row->min || *value > max ? NULL : skip_blanks(at, end);
}

int64_t sysctl_write(enum sysctl first, const char *text, size_t bytes)
{
    if (bytes > TEXT_BYTES_MAX)
        return -EINVAL;
    const char *end = text + bytes, *at = skip_blanks(text, end);
    uint64_t values[VALUES_MAX];
    unsigned count = 0;
    for (; at != NULL && at < end && shares_file(first, count); count++)
        at = parse_value(first + count, at, end, &values[count]);
    if (at != end || count == 0)
        return -EINVAL;
    if (first == SYSCTL_PIPE_MAX_SIZE) /* a power of two, as on Linux */
        values[0] = 1ull << (64 - __builtin_clzll(values[0] - 1));
    for (unsigned i = 0; i < count; i++) {
        STATE(sysctl_values)[first + i] = values[i];
        STATE(sysctls_written) |= 1ull << (first + i);
    }
    return (int64_t)bytes;
}
