#include "objects/world/health.h"

#include <string.h>

#include "include/condition.h"
#include "objects/core/abi_calls.h"
#include "objects/core/state.h"
#include "objects/linux/entry/isolation.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/process/shortage.h"
#include "objects/linux/process/throttle.h"
#include "objects/session/notices.h"

#define NEARLY_FULL (1u << 31) /* in shortages_reported, beside the bits of enum shortage */
#define NEARLY_FULL_PERCENT 10
#define NO_LONGER_FULL_PERCENT 15

STATE_VARIABLE(uint32_t, shortages_reported);

static volatile struct abi_notices *notices(void)
{
    return (volatile struct abi_notices *)ABI_NOTICES_ADDRESS;
}

/* Before and after a change: the kernel may take the page at any instant, but not at an odd count. */
static void count_change(void)
{
    notices()->changes = notices()->changes + 1;
}

/* Names that do not fit are left out. */
static void write_shortages(uint32_t shortages)
{
    char text[sizeof notices()->exhausted] = {0};
    size_t length = 0;
    for (unsigned bit = 0; bit < 32; bit++) {
        const char *name = (shortages >> bit & 1) != 0 ? shortage_name(bit) : NULL;
        if (name == NULL || length + 1 + strlen(name) >= sizeof text)
            continue;
        if (length > 0)
            text[length++] = ',';
        memcpy(text + length, name, strlen(name) + 1);
        length += strlen(name);
    }
    for (size_t at = 0; at < sizeof text; at++)
        notices()->exhausted[at] = text[at];
}

static void write_throttled(void)
{
    const uint8_t *bytes = (const uint8_t *)throttle_last();
    const struct abi_notices *reported = (const struct abi_notices *)ABI_NOTICES_ADDRESS;
    if (memcmp(reported->reserved, bytes, sizeof reported->reserved) == 0)
        return;
    count_change();
    for (size_t at = 0; at < sizeof reported->reserved; at++)
        notices()->reserved[at] = bytes[at];
    count_change();
}

void health_poll(void)
{
    write_throttled();
    const bool was_full = (STATE(shortages_reported) & NEARLY_FULL) != 0;
    const bool is_full =
        !frames_have_room_percent(was_full ? NO_LONGER_FULL_PERCENT : NEARLY_FULL_PERCENT);
    if (is_full != was_full)
        notice_put_of_world(NOTICE_FULL, is_full ? CONDITION_WORLD_FULL_NOTICE : "");
    const uint32_t shortages = shortages_now() | (is_full ? NEARLY_FULL : 0);
    if (shortages == STATE(shortages_reported) && notices()->isolation == isolation_state())
        return;
    STATE(shortages_reported) = shortages;
    count_change();
    notices()->isolation = isolation_state();
    write_shortages(shortages);
    count_change();
}

static void write_damage(uint64_t time_ms)
{
    count_change();
    notices()->damaged_ms = time_ms;
    count_change();
}

void health_note_damage(void)
{
    if (notices()->damaged_ms == 0)
        write_damage((uint64_t)abi_call(ABI_CALL_WALL_CLOCK, 0, 0, 0) / 1000000 + 1);
}

void health_acknowledge(void)
{
    write_damage(0);
}
