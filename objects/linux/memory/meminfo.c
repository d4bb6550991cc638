#include "objects/linux/memory/meminfo.h"

#include "objects/core/abi_calls.h"
#include "objects/linux/files/pages.h"
#include "objects/linux/memory/budget.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/paging/paging.h"

static uint64_t less(uint64_t one, uint64_t other)
{
    return one < other ? one : other;
}

struct meminfo meminfo_read(void)
{
    const uint64_t files = pages_of_all_files() * PAGE_BYTES;
    const uint64_t programs = budget_program_frames() * PAGE_BYTES;
    const uint64_t room = budget_program_room() * PAGE_BYTES;
    if (paging_world_fits())
        return (struct meminfo){.total = abi_info()->heap_bytes,
                                .free = frames_free() * PAGE_BYTES,
                                .available = room,
                                .programs = programs,
                                .cached = files,
                                .shared = files};
    const uint64_t total = paging_cache_pages() * PAGE_BYTES;
    const uint64_t resident = less(paging_resident_pages() * PAGE_BYTES, total);
    struct meminfo info = {
        .total = total, .free = total - resident, .programs = less(programs, resident)};
    info.cached = less(files, resident - info.programs);
    info.available = less(total - info.programs, room);
    info.swap_free = room - info.available;
    info.swap_total = info.swap_free + programs - info.programs;
    return info;
}
