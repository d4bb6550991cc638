#include "objects/linux/time/timeline.h"

#include <linux/time.h>

#include "objects/core/abi_calls.h"
#include "objects/core/state.h"
#include "objects/linux/process/task.h"
#include "objects/linux/time/limits.h"

/* Monotonic times are below 2^63. Other deadlines have their timeline in the two highest bits. */
#define DEADLINE_IS_TAGGED (1ull << 63)
#define DEADLINE_IS_BOOT (1ull << 62)
#define DEADLINE_NS_MASK (DEADLINE_IS_BOOT - 1)

struct timelines {
    bool has_begun; /* outages under earlier releases do not count: they would be a step now */
    uint32_t steps;
    uint64_t off_seen_ns, suspended_ns, boot_wall_ns;
    uint64_t reserved[4];
};

STATE_VARIABLE(struct timelines, timelines);

enum timeline timeline_of_clock(int clock, bool absolute)
{
    switch (clock) {
    case CLOCK_REALTIME:
        return absolute ? TIMELINE_WALL : TIMELINE_MONOTONIC;
    case CLOCK_REALTIME_COARSE:
    case CLOCK_REALTIME_ALARM:
    case CLOCK_TAI:
        return TIMELINE_WALL;
    case CLOCK_BOOTTIME:
    case CLOCK_BOOTTIME_ALARM:
        return TIMELINE_BOOT;
    default:
        return TIMELINE_MONOTONIC;
    }
}

uint64_t timeline_now_ns(enum timeline timeline)
{
    if (timeline == TIMELINE_WALL)
        return (uint64_t)abi_call(ABI_CALL_WALL_CLOCK, 0, 0, 0);
    return abi_clock() + (timeline == TIMELINE_BOOT ? timelines_suspended_ns() : 0);
}

uint64_t timeline_wake_ns(enum timeline timeline, uint64_t at_ns)
{
    if (timeline == TIMELINE_MONOTONIC || at_ns == ABI_NEVER)
        return at_ns;
    const uint64_t now_ns = timeline_now_ns(timeline);
    uint64_t left_ns = at_ns > now_ns ? at_ns - now_ns : 0;
    if (timeline == TIMELINE_WALL && left_ns > WALL_WAIT_LONG_NS)
        left_ns -= left_ns / WALL_WAIT_EARLY_DIVISOR;
    return abi_clock() + left_ns;
}

static uint64_t suspended_at(uint64_t off_ns)
{
    const struct timelines *all = &STATE(timelines);
    const bool has_stepped = all->has_begun && off_ns > all->off_seen_ns;
    return all->suspended_ns + (has_stepped ? off_ns - all->off_seen_ns : 0);
}

uint64_t timelines_suspended_ns(void)
{
    return suspended_at(abi_info()->off_ns);
}

uint64_t timelines_boot_s(void)
{
    uint64_t *kept_ns = &STATE(timelines).boot_wall_ns;
    const uint64_t up_ns = timeline_now_ns(TIMELINE_BOOT), wall_ns = timeline_now_ns(TIMELINE_WALL);
    const uint64_t ns = wall_ns > up_ns ? wall_ns - up_ns : 0;
    if (ns > *kept_ns + BOOT_TIME_DRIFT_NS_MAX || *kept_ns > ns + BOOT_TIME_DRIFT_NS_MAX)
        *kept_ns = ns;
    return *kept_ns / 1000000000u;
}

const uint32_t *timelines_steps(void)
{
    return &STATE(timelines).steps;
}

bool timelines_poll(void)
{
    struct timelines *all = &STATE(timelines);
    const uint64_t off_ns = abi_info()->off_ns;
    if (all->has_begun && off_ns == all->off_seen_ns)
        return false;
    all->suspended_ns = suspended_at(off_ns);
    all->off_seen_ns = off_ns;
    if (!all->has_begun) {
        all->has_begun = true;
        return false;
    }
    all->steps++;
    task_event(&all->steps);
    for (const struct task *task = tasks_next(NULL); task != NULL; task = tasks_next(task))
        thread_wake(task->thread);
    return true;
}

uint64_t deadline_on(enum timeline timeline, uint64_t at_ns)
{
    if (timeline == TIMELINE_MONOTONIC)
        return at_ns;
    return DEADLINE_IS_TAGGED | (timeline == TIMELINE_BOOT ? DEADLINE_IS_BOOT : 0) |
           (at_ns < DEADLINE_NS_MASK ? at_ns : DEADLINE_NS_MASK - 1);
}

/* Removes the tag. */
static enum timeline split(uint64_t *deadline)
{
    if (*deadline < DEADLINE_IS_TAGGED || *deadline == ABI_NEVER)
        return TIMELINE_MONOTONIC;
    const bool is_boot = (*deadline & DEADLINE_IS_BOOT) != 0;
    *deadline &= DEADLINE_NS_MASK;
    return is_boot ? TIMELINE_BOOT : TIMELINE_WALL;
}

uint64_t deadline_left_ns(uint64_t deadline)
{
    if (deadline == ABI_NEVER)
        return ABI_NEVER;
    const uint64_t now_ns = timeline_now_ns(split(&deadline));
    return deadline > now_ns ? deadline - now_ns : 0;
}

uint64_t deadline_wake_ns(uint64_t deadline)
{
    const enum timeline timeline = split(&deadline);
    return timeline_wake_ns(timeline, deadline);
}
