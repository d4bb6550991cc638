/* The timer queue for timerfd and signal timers. Arming is O(1); work per round is bounded. */
#ifndef OBJECTS_LINUX_TIME_DUE_H
#define OBJECTS_LINUX_TIME_DUE_H

#include <stdbool.h>
#include <stdint.h>

#include "objects/linux/time/timeline.h"

enum due_kind { DUE_FILE = 1, DUE_SIGNAL, DUE_ALARM };

/* The first member of each timer. Zeros: disarmed. */
struct due {
    struct due *next, **link;
    uint64_t at_ns; /* on its timeline; 0: it is off */
    enum due_kind kind;
};

/* Arm or rearm for a monotonic time. 0 or ABI_NEVER disarms. */
void due_set(struct due *due, enum due_kind kind, uint64_t at_ns);
/* As due_set, on any timeline. The callback gets `now_ns` of that timeline. */
void due_set_on(struct due *due, enum due_kind kind, enum timeline timeline, uint64_t at_ns);

/* Disarm expired timers and call their callbacks (below), which may rearm them. Returns when to
 * poll again, no later than the next expiry, or ABI_NEVER. */
uint64_t dues_poll(uint64_t now_ns);
/* The time that dues_poll returned. */
uint64_t dues_next_ns(void);
/* Whether a timer now expires before the time that dues_poll returned. */
bool dues_poll_is_due(void);

void timer_file_is_due(struct due *due);
void signal_timer_is_due(struct due *due, uint64_t now_ns);
void alarm_is_due(struct due *due, uint64_t now_ns);

#endif
