#include "objects/linux/memory/sweep.h"

#include <stdbool.h>
#include <stddef.h>

#include "include/abi/paging.h"
#include "objects/core/state.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/memory/limits.h"
#include "objects/linux/paging/paging.h"

#define SECTIONS_MAX (ABI_WORLD_BYTES_MAX / FRAMES_SECTION_BYTES)

static_assert(SECTIONS_MAX % 64 == 0, "whole words");

/* A bit for each section that may have free frames that are not zeros. */
STATE_VARIABLE(uint64_t[SECTIONS_MAX / 64], marked_sections);

/* No STATE_VARIABLE: a live update releases frames before those exist. */
static struct sweep {
    uint64_t *marked;  /* marked_sections; NULL: before the first poll */
    uint64_t due_ns;   /* of the next look or step; 0: nothing is to do */
    uint64_t limit_ns; /* the pass begins by then */
    uint32_t next;     /* section of the pass */
    bool is_in_pass;
    bool has_release; /* since the last look, or since the pass began */
    bool is_new_world;
} sweep;

static void mark(uint64_t first_section, uint64_t last_section)
{
    for (uint64_t section = first_section; section <= last_section; section++) {
        if ((sweep.marked[section / 64] >> section % 64 & 1) == 0)
            sweep.marked[section / 64] |= 1ull << section % 64;
    }
    if (!sweep.has_release)
        sweep.has_release = true;
}

void sweep_note_first_boot(void)
{
    sweep = (struct sweep){.is_new_world = true};
}

void sweep_note(uint64_t first, uint64_t count)
{
    const uint64_t place = abi_place_of(first);
    if (sweep.marked != NULL)
        mark(place / FRAMES_SECTION_BYTES, (place + count * PAGE_BYTES - 1) / FRAMES_SECTION_BYTES);
    else
        sweep.is_new_world = false;
}

/* False: the pass has ended. */
static bool step(void)
{
    const uint64_t end = frames_section_count();
    uint64_t pages = 0, sections = 0;
    while (sweep.next < end && sections < SWEEP_STEP_SECTIONS && pages < SWEEP_STEP_PAGES) {
        const uint64_t bits = sweep.marked[sweep.next / 64] >> sweep.next % 64;
        if ((bits & 1) == 0) {
            sweep.next += bits == 0 ? 64 - sweep.next % 64 : 1;
            continue;
        }
        if (!frames_discard_section(sweep.next, &pages))
            return true;
        sweep.marked[sweep.next / 64] &= ~(1ull << sweep.next % 64);
        sweep.next++;
        sections++;
    }
    return sweep.next < end;
}

static void advance(uint64_t now_ns)
{
    if (!sweep.is_in_pass) {
        sweep.is_in_pass = !sweep.has_release || now_ns >= sweep.limit_ns;
        sweep.has_release = false;
        sweep.next = 0;
    }
    sweep.due_ns = now_ns + (sweep.is_in_pass ? SWEEP_STEP_NS : SWEEP_QUIET_NS);
    /* For the node, a discarded page is a written one. */
    if (sweep.is_in_pass && !paging_is_throttled() && !step()) {
        sweep.is_in_pass = false;
        sweep.due_ns = 0;
    }
}

uint64_t sweep_poll(uint64_t now_ns)
{
    if (sweep.marked == NULL) {
        sweep.marked = STATE(marked_sections);
        if (!sweep.is_new_world)
            mark(0, frames_section_count() - 1);
    }
    if (sweep.due_ns != 0 && now_ns >= sweep.due_ns)
        advance(now_ns);
    if (sweep.due_ns == 0 && sweep.has_release) {
        sweep.has_release = false;
        sweep.due_ns = now_ns + SWEEP_QUIET_NS;
        sweep.limit_ns = now_ns + SWEEP_DELAY_NS_MAX;
    }
    return sweep.due_ns != 0 ? sweep.due_ns : UINT64_MAX;
}
