/* What happens by itself at a certain time: timers that programs read, and those that send signals.
 *
 * Setting one is O(1), and a round of the scheduler does bounded work, however many there are. */
#ifndef OBJECTS_LINUX_TIME_DUE_H
#define OBJECTS_LINUX_TIME_DUE_H

#include <stdbool.h>
#include <stdint.h>

#include "objects/linux/time/timeline.h"

enum due_kind { DUE_FILE = 1, DUE_SIGNAL, DUE_ALARM };

/* The first member of what is due; zeros: it is off. */
struct due {
    struct due *next, **link;
    uint64_t at_ns; /* on its timeline; 0: it is off */
    enum due_kind kind;
};

/* From now on it is due at this time and not at another one. 0 or ABI_NEVER: it is off. */
void due_set(struct due *due, enum due_kind kind, uint64_t at_ns);
/* Likewise, for a time that need not be monotonic. Its function gets `now_ns` of that timeline. */
void due_set_on(struct due *due, enum due_kind kind, enum timeline timeline, uint64_t at_ns);

/* Each of these is off before its function is called, which may set it anew:
 * timer_file_is_due (events/timerfd.c), signal_timer_is_due and alarm_is_due (signal_timers.c).
 * Returns when to ask again, which is no later than the next one is due, or ABI_NEVER. */
uint64_t dues_poll(uint64_t now_ns);
/* One is due earlier than that said: the scheduler has to ask again. */
bool dues_poll_is_due(void);

void timer_file_is_due(struct due *due);
void signal_timer_is_due(struct due *due, uint64_t now_ns);
void alarm_is_due(struct due *due, uint64_t now_ns);

#endif
