#include "cluster-sim/command/base/tar_head.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>

static bool read_number(const char *digits, size_t bytes, uint64_t *value)
{
    size_t at = 0;
    *value = 0;
    if ((digits[0] & 0x80) != 0) { /* GNU's way to have large ones */
        for (at = bytes - 8; at < bytes; at++) {
            *value = *value << 8 | (uint8_t)digits[at];
        }
        return true;
    }
    for (; at < bytes && digits[at] == ' '; at++) {
    }
    for (; at < bytes && digits[at] >= '0' && digits[at] <= '7'; at++) {
        *value = *value * 8 + (uint64_t)(digits[at] - '0');
    }
    return at == bytes || digits[at] == 0 || digits[at] == ' ';
}

/* Of all bytes, with blanks in its own place. */
static uint64_t sum_of(const struct tar_head *head)
{
    const uint8_t *bytes = (const uint8_t *)head;
    uint64_t sum = 0;
    for (size_t at = 0; at < sizeof *head; at++) {
        bool own = at >= offsetof(struct tar_head, sum) && at < offsetof(struct tar_head, type);
        sum += own ? ' ' : bytes[at];
    }
    return sum;
}

bool tar_head_read(const struct tar_head *head, uint64_t *bytes)
{
    uint64_t reported;
    return memcmp(head->magic, "ustar", 5) == 0 &&
           read_number(head->sum, sizeof head->sum, &reported) && reported == sum_of(head) &&
           read_number(head->size, sizeof head->size, bytes);
}

void tar_head_set_bytes(struct tar_head *head, uint64_t bytes)
{
    char digits[sizeof head->size + 1];
    snprintf(digits, sizeof digits, "%011llo", (unsigned long long)bytes);
    memcpy(head->size, digits, sizeof head->size);
    snprintf(digits, sizeof digits, "%06llo", (unsigned long long)sum_of(head));
    memcpy(head->sum, digits, 7);
    head->sum[7] = ' ';
}
