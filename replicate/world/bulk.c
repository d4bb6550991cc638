#include "replicate/world/bulk.h"

#include "replicate/limits.h"

#define NS_PER_MS 1000000ull

bool bulk_is_under_way(const struct bulk *bulk)
{
    return bulk->recent_bytes >= BULK_BYTES;
}

void bulk_note_frame(struct bulk *bulk, const uint8_t *frame, uint32_t bytes)
{
    enum { TYPE_AT = 12, IPV4 = 0x0800, IPV6 = 0x86dd, PROTOCOL_AT = 23, NEXT_AT = 20, TCP = 6 };
    const int type = bytes < BULK_FRAME_BYTES ? 0 : frame[TYPE_AT] << 8 | frame[TYPE_AT + 1];
    if ((type == IPV4 && frame[PROTOCOL_AT] == TCP) || (type == IPV6 && frame[NEXT_AT] == TCP)) {
        bulk->open_bytes += bytes;
    }
}

void bulk_note_freeze(struct bulk *bulk)
{
    bulk->recent_bytes = bulk->recent_bytes / 2 + bulk->open_bytes;
    bulk->open_bytes = 0;
}

void bulk_begin_window(struct bulk *bulk, uint64_t now_ns)
{
    bulk->began_ns = bulk->moved_ns = bulk->looked_ns = now_ns;
}

void bulk_look(struct bulk *bulk, uint32_t position, uint64_t now_ns)
{
    const uint64_t expected_ns = bulk->looked_ns + BULK_LOOK_MS * NS_PER_MS;
    if (position != bulk->position) {
        bulk->moved_ns = now_ns;
    } else if (now_ns > expected_ns) {
        bulk->moved_ns += now_ns - expected_ns;
    }
    bulk->position = position;
    bulk->looked_ns = now_ns;
}

/* Frames that trickle in without end delay an idle world's output no longer than usual. */
uint64_t bulk_due_ns(const struct bulk *bulk, bool waiting)
{
    const uint64_t still_ms = waiting ? BULK_WAITING_MS : BULK_RUNNING_MS;
    const uint64_t longest_ms = waiting ? GATHER_MS_MAX : BULK_MS_MAX;
    const uint64_t still_ns = bulk->moved_ns + still_ms * NS_PER_MS;
    const uint64_t latest_ns = bulk->began_ns + longest_ms * NS_PER_MS;
    return still_ns < latest_ns ? still_ns : latest_ns;
}
