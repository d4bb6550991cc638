#include "drivers/watchdog/watchdog.h"

#include "drivers/platform.h"
#include "drivers/timer.h"
#include "drivers/watchdog/device.h"

enum { FEED_NS = 1000000000 };

static const struct watchdog_device *running;
static uint64_t due_ns = UINT64_MAX;
static bool claims_reset;

/* WDAT comes first: it usually describes the TCO, with the board's own details. */
void watchdog_start(void)
{
    static const struct watchdog_device *const devices[] = {&watchdog_wdat, &watchdog_i6300esb,
                                                            &watchdog_tco};
    for (size_t i = 0; i < sizeof devices / sizeof devices[0]; i++) {
        const struct watchdog_device *device = devices[i];
        bool flag = false;
        if (!device->probe(&flag)) {
            continue;
        }
        if (device->start(WATCHDOG_TIMEOUT_S)) {
            running = device;
            claims_reset = flag;
            due_ns = timer_now_ns() + FEED_NS;
            platform_log(flag ? LOG_WARNING : LOG_INFO, "watchdog: %s is running%s", device->name,
                         flag ? ", and reports that it caused the last reset" : "");
            return;
        }
        device->stop();
        platform_log(LOG_WARNING, "watchdog: %s does not start; enable it in the firmware's setup",
                     device->name);
    }
    platform_log(LOG_INFO, "watchdog: there is none, so a kernel that hangs needs a manual reset");
}

void watchdog_feed(void)
{
    if (due_ns != UINT64_MAX && timer_now_ns() >= due_ns) {
        running->feed();
        due_ns = timer_now_ns() + FEED_NS;
    }
}

const char *watchdog_name(void)
{
    return running != NULL ? running->name : NULL;
}

bool watchdog_has_fired(void)
{
    return claims_reset;
}

void watchdog_starve(bool is_starved)
{
    if (running != NULL) {
        (void)running->start(is_starved ? WATCHDOG_TEST_S : WATCHDOG_TIMEOUT_S);
        due_ns = is_starved ? UINT64_MAX : timer_now_ns();
    }
}

void watchdog_stop(void)
{
    const struct watchdog_device *device = running;
    running = NULL; /* first, as a fault in the driver leads here again */
    due_ns = UINT64_MAX;
    if (device != NULL) {
        device->stop();
    }
}
