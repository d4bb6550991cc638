/* Whether the world lives a second time: a restored one goes on from a backup, while the first one may
 * have gone on elsewhere (include/abi.h, `history`).
 *
 * Promises: between the resume in the second history and history_take nothing of the world leaves it,
 * as the network asks history_is_new before each frame. So what was said in the first one, and under
 * which cipher's counter, is never said differently. */
#ifndef OBJECTS_HISTORY_H
#define OBJECTS_HISTORY_H

#include <stdbool.h>

/* Once, at the world's birth. */
void history_init(void);

/* The kernel has told another history than the one that was taken last. */
bool history_is_new(void);

/* From now on it is this world's: all that belonged to the former one has ended. In
 * ABI_HISTORY_STILL its programs stand still from here on; those that begin later run. */
void history_take(void);

#endif
