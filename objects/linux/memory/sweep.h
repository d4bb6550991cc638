/* The sweep discards free frames in the background, so that deleted data leaves the world's image.
 *
 * A release discards only long runs at once, because single frames are soon taken again. The sweep
 * does the rest: after SWEEP_QUIET_NS without a release, and after SWEEP_DELAY_NS_MAX in any case.
 * It reads only the counts near released frames. When it has nothing to do, it writes nothing. */
#ifndef OBJECTS_LINUX_MEMORY_SWEEP_H
#define OBJECTS_LINUX_MEMORY_SWEEP_H

#include <stdint.h>

/* Call in a new world. Otherwise the first sweep covers all memory, because releases before 0.9
 * left stale free frames anywhere. */
void sweep_note_first_boot(void);
/* Marks frames for the sweep, as some may be free but not zeroed. `count` > 0. O(count / 1024). */
void sweep_note(uint64_t first, uint64_t count);
/* In each scheduler round: does a bounded step if due. Returns its deadline, or UINT64_MAX. */
uint64_t sweep_poll(uint64_t now_ns);

#endif
