#include "cluster-sim/command/network/host_watch.h"

#include <stdio.h>
#include <time.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/state/log_rotation.h"

enum { HYSTERESIS_SHARE = 8, SUSPEND_MS_MIN = 5000 };

static const enum event_level event_levels[] = {
    [HOST_HAS_SPACE] = EVENT_INFO,
    [HOST_LOW] = EVENT_WARNING,
    [HOST_FULL] = EVENT_ERROR,
};

static void check_space(struct host_watch *watch, unsigned node)
{
    char text[CONDITION_TEXT_BYTES];
    const struct host_space space = host_space_measure(node);
    const enum host_level level = host_space_level(&space);
    struct host_space less = space;
    less.free_bytes -= less.free_bytes / HYSTERESIS_SHARE;
    if (level <= watch->level && host_space_level(&less) >= watch->level) {
        return;
    }
    watch->level = level;
    if (level == HOST_HAS_SPACE) {
        (void)snprintf(watch->unwritten, sizeof watch->unwritten,
                       "the host file system of node %u has space again", node);
    } else {
        const enum condition_kind kind = host_space_describe(&space, node, text);
        (void)snprintf(watch->unwritten, sizeof watch->unwritten, "%s; %s", text,
                       condition_types[kind].advice);
    }
    if (watch->announce != NULL) {
        watch->announce(event_levels[level], watch->unwritten);
    }
}

/* To a node, a suspend looks like a step of its hardware clock, which it would refuse. */
static void check_suspend(struct host_watch *watch, struct management_link *link)
{
    struct timespec boot, monotonic;
    char line[48];
    (void)clock_gettime(CLOCK_BOOTTIME, &boot);
    (void)clock_gettime(CLOCK_MONOTONIC, &monotonic);
    const int64_t all_ms =
        (boot.tv_sec - monotonic.tv_sec) * 1000 + (boot.tv_nsec - monotonic.tv_nsec) / 1000000;
    const int64_t new_ms = watch->has_begun ? all_ms - watch->suspended_ms : 0;
    (void)snprintf(line, sizeof line, "time-suspended %lld", (long long)new_ms / 1000);
    if (new_ms < SUSPEND_MS_MIN ||
        management_submit(link, line, clock_ms() + COMMAND_MANAGEMENT_DEADLINE_MS,
                          HOST_WATCH_TICKET) == STATUS_OK) {
        watch->suspended_ms = all_ms;
    }
    watch->has_begun = true;
}

void host_watch_tend(struct host_watch *watch, struct management_link *link)
{
    log_rotate_running(link->node);
    check_suspend(watch, link);
    if (watch->unwritten[0] == 0) {
        check_space(watch, link->node);
    }
    if (watch->unwritten[0] != 0 &&
        event_note(link->node, event_levels[watch->level], EVENT_DISK, "%s", watch->unwritten)) {
        watch->unwritten[0] = 0;
    }
}
