/* Detects that the world was restored from a backup. That starts a new history (timeline), while
 * the original may have continued elsewhere (include/abi/abi.h, `history`).
 *
 * Nothing is sent between such a resume and history_take: the network checks history_is_new before
 * each frame. So a cipher counter of the old history is never reused for different data. */
#ifndef OBJECTS_HISTORY_H
#define OBJECTS_HISTORY_H

#include <stdbool.h>

/* Call once, at first boot. */
void history_init(void);

/* Whether the kernel reports a history that has not been adopted yet. */
bool history_is_new(void);

/* Adopts the new history, once all that belonged to the old one has ended. With ABI_HISTORY_STILL,
 * existing programs are frozen; those started later run. */
void history_take(void);

#endif
