#include "replicate/world/world_rules.h"

#include "include/abi/crashes.h"
#include "include/abi/defects.h"
#include "include/abi/outages.h"
#include "replicate/limits.h"

enum { STACK_BYTES = 256 * 1024, GUARD_BYTES = 64 * 1024, HEAP_BYTES_MIN = 1024 * 1024 };

/* --- Layout --- */

bool world_rules_add_fixed_segments(struct world_record *record)
{
    const uint64_t ring_bytes = (uint64_t)ABI_FRAME_SLOTS * ABI_FRAME_SLOT_BYTES;
    return world_rules_add_segment(record, ABI_INFO_ADDRESS, 2 * ABI_PAGE_BYTES, PAGE_READ) &&
           world_rules_add_segment(record, ABI_RING_STATE_ADDRESS,
                                   ABI_TRANSMIT_ADDRESS + ring_bytes - ABI_RING_STATE_ADDRESS,
                                   PAGE_WRITE) &&
           world_rules_add_segment(record, ABI_RECEIVE_ADDRESS, ring_bytes, PAGE_READ);
}

bool world_rules_add_segment(struct world_record *record, uint64_t address, uint64_t bytes,
                             enum page_rights rights)
{
    if (record->segment_count == WORLD_SEGMENTS_MAX) {
        return false;
    }
    record->segments[record->segment_count++] = (struct world_segment){
        .first_page = (uint32_t)((address - ABI_WORLD_BASE) / ABI_PAGE_BYTES),
        .pages = (uint32_t)((bytes + ABI_PAGE_BYTES - 1) / ABI_PAGE_BYTES),
        .rights = rights,
    };
    return true;
}

bool world_rules_add_stack_and_heap(struct world_record *record, uint64_t image_end,
                                    struct abi_info *info)
{
    uint64_t stack_base = image_end + GUARD_BYTES;
    uint64_t heap_base = stack_base + STACK_BYTES + GUARD_BYTES;
    uint64_t end = ABI_WORLD_BASE + record->memory_bytes;
    if (heap_base + HEAP_BYTES_MIN > end ||
        !world_rules_add_segment(record, stack_base, STACK_BYTES, PAGE_WRITE) ||
        !world_rules_add_segment(record, heap_base, end - heap_base, PAGE_WRITE)) {
        return false;
    }
    info->stack_base = stack_base;
    info->stack_bytes = STACK_BYTES;
    info->heap_base = heap_base;
    info->heap_bytes = end - heap_base;
    return true;
}

/* --- Memory --- */

enum page_rights world_rules_page_rights(const struct world_record *record, uint32_t page)
{
    for (uint32_t i = 0; i < record->segment_count; i++) {
        const struct world_segment *segment = &record->segments[i];
        if (page >= segment->first_page && page - segment->first_page < segment->pages) {
            return (enum page_rights)segment->rights;
        }
    }
    return PAGE_NONE;
}

struct heap_pages world_rules_heap(const struct world_record *record)
{
    uint32_t end = (uint32_t)(record->memory_bytes / ABI_PAGE_BYTES);
    struct heap_pages heap = {.first = end, .end = end};
    for (uint32_t i = 0; i < record->segment_count; i++) {
        const struct world_segment *segment = &record->segments[i];
        if (segment->first_page + segment->pages == end && segment->rights == PAGE_WRITE) {
            heap.first = segment->first_page;
        }
    }
    return heap;
}

static bool is_near(uint64_t address, uint64_t bytes)
{
    return bytes <= ABI_NEAR_BYTES && address - ABI_WORLD_BASE <= ABI_NEAR_BYTES - bytes;
}

bool world_rules_may_write(const struct world_record *record, uint64_t address, uint64_t bytes)
{
    uint64_t place = address - ABI_WORLD_BASE;
    if (!is_near(address, bytes) || bytes > record->memory_bytes ||
        place > record->memory_bytes - bytes) {
        return false;
    }
    uint64_t last = (place + (bytes == 0 ? 0 : bytes - 1)) / ABI_PAGE_BYTES;
    for (uint64_t page = place / ABI_PAGE_BYTES; page <= last; page++) {
        if (world_rules_page_rights(record, (uint32_t)page) != PAGE_WRITE) {
            return false;
        }
    }
    return true;
}

/* The range may be in either window, but not in both. */
static bool heap_has(const struct heap_pages *heap, uint64_t address, uint64_t bytes)
{
    const uint64_t place = abi_place_of(address), end = heap->end * ABI_PAGE_BYTES;
    return place >= heap->first * ABI_PAGE_BYTES && place <= end && bytes <= end - place &&
           (place >= ABI_NEAR_BYTES || is_near(address, bytes));
}

static bool heap_has_pages(const struct heap_pages *heap, uint64_t address, uint64_t bytes)
{
    return (address | bytes) % ABI_PAGE_BYTES == 0 && bytes != 0 && heap_has(heap, address, bytes);
}

/* --- Calls --- */

static int64_t invalid_unless(bool valid)
{
    return valid ? 0 : -ABI_EINVAL;
}

/* The first two arguments are the address and the size of a buffer for the answer. */
static int64_t check_buffer(const struct world_record *record, const uint64_t arguments[4],
                            uint64_t bytes_min, uint64_t bytes_max)
{
    if (arguments[1] < bytes_min || arguments[1] > bytes_max) {
        return -ABI_EINVAL;
    }
    return world_rules_may_write(record, arguments[0], arguments[1]) ? 0 : -ABI_EFAULT;
}

static int64_t check_heap_call(const struct world_record *record, uint64_t number,
                               const uint64_t arguments[4])
{
    const struct heap_pages heap = world_rules_heap(record);
    if (record->abi_version < ABI_VERSION_PROGRAMS) {
        return -ABI_ENOSYS;
    }
    if (number == ABI_CALL_DISCARD) {
        return invalid_unless(heap_has_pages(&heap, arguments[0], arguments[1]));
    }
    if (number == ABI_CALL_FETCH) {
        return invalid_unless(arguments[1] <= ABI_FETCH_BYTES_MAX &&
                              heap_has_pages(&heap, arguments[0], arguments[1]));
    }
    if (number == ABI_CALL_PAGING) {
        return invalid_unless(arguments[0] <= ABI_PAGING_LOCKS_MAX);
    }
    if (number == ABI_CALL_RENEW) { /* a small world's heap begins within the range for code */
        return invalid_unless(arguments[0] >= ABI_IMAGE_BASE + ABI_CODE_BYTES &&
                              is_near(arguments[0], ABI_CODE_BYTES) &&
                              heap_has_pages(&heap, arguments[0], ABI_CODE_BYTES));
    }
    if (arguments[2] == 0 || arguments[2] > ABI_CODE_PIECE_BYTES) {
        return -ABI_EINVAL;
    }
    const uint64_t address = arguments[1], bytes = arguments[2];
    return is_near(address, bytes) && heap_has(&heap, address, bytes) ? 0 : -ABI_EFAULT;
}

int64_t world_rules_check_call(const struct world_record *record, uint64_t number,
                               const uint64_t arguments[4])
{
    switch (number) {
    case ABI_CALL_ENTROPY:
        return check_buffer(record, arguments, 0, WORLD_ENTROPY_BYTES_MAX);
    case ABI_CALL_STATUS:
        return check_buffer(record, arguments, sizeof(struct abi_status),
                            sizeof(struct abi_status));
    case ABI_CALL_MOMENT:
        return check_buffer(record, arguments, sizeof(struct abi_moment),
                            sizeof(struct abi_moment));
    case ABI_CALL_UNDO:
    case ABI_CALL_REPORT:
        return record->abi_version < ABI_VERSION_PROGRAMS
                   ? -ABI_ENOSYS
                   : check_buffer(record, arguments, 0,
                                  number == ABI_CALL_UNDO ? ABI_UNDO_NOTE_BYTES
                                                          : ABI_REPORT_BYTES_MAX);
    case ABI_CALL_CRASH_EVENT:
        return check_buffer(record, arguments, 0, ABI_CRASH_EVENT_BYTES_MAX);
    case ABI_CALL_OUTAGE_EVENT:
        return check_buffer(record, arguments, 0, ABI_OUTAGE_EVENT_BYTES_MAX);
    case ABI_CALL_DISCARD:
    case ABI_CALL_FETCH:
    case ABI_CALL_PAGING:
    case ABI_CALL_CODE:
    case ABI_CALL_RENEW:
        return check_heap_call(record, number, arguments);
    default:
        return 0;
    }
}

static bool is_handler(uint64_t handler, uint64_t words)
{
    return handler == 0 || (handler < ABI_PROGRAMS_END && words % sizeof(uint64_t) == 0);
}

int64_t world_rules_check_programs_call(const struct heap_pages *heap, uint64_t space,
                                        uint64_t number, const uint64_t arguments[4])
{
    const uint64_t a = arguments[0], b = arguments[1], c = arguments[2];
    switch (number) {
    case ABI_CALL_FOREIGN:
        return invalid_unless(is_handler(a, 0) && b <= c && c < ABI_PROGRAMS_END);
    case ABI_CALL_TICK:
        return invalid_unless(is_handler(a, c) &&
                              (a == 0 || (b >= ABI_TICK_NS_MIN && b <= ABI_TICK_NS_MAX)));
    case ABI_CALL_FAULT:
        return invalid_unless(is_handler(a, b));
    case ABI_CALL_WATCH:
        return invalid_unless(a == 0 || (is_near(a, 1) && a % sizeof(struct abi_watch) == 0 &&
                                         (a - ABI_WORLD_BASE) / ABI_PAGE_BYTES < heap->end &&
                                         b >= ABI_WATCH_NS_MIN));
    case ABI_CALL_ISOLATE:
        return invalid_unless(a <= 1);
    case ABI_CALL_SPACE:
        return invalid_unless(a == 0 || heap_has_pages(heap, a, ABI_PAGE_BYTES));
    case ABI_CALL_FORGET:
        return invalid_unless(space != 0 && (a | b) % ABI_PAGE_BYTES == 0 && a < ABI_PROGRAMS_END &&
                              b <= ABI_PROGRAMS_END - a);
    default:
        return 0;
    }
}

bool world_rules_live_update_fits(uint32_t differing)
{
    return 2 * differing <= DIRTY_PAGES_MAX - DIRTY_PAGES_RESERVE;
}
