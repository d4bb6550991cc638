/* Within this room: interpreters that serve one session each, so that no other session's C code
 * holds up its scans. A session gets one in these steps:
 *
 *   stage    begins with                          its jobs
 *   PARTS    PART, by one of its jobs             wait, but for that one
 *   STARTS   PLANT, by the same: a new process    ...
 *   READY    that one's first TAKE                ...
 *   SERVES   PLANT returns                        go to the new process; that one anew, too
 *   LEAVES   the session's end, or STAY           -
 *
 * Promises:
 * - Before SERVES the session loses nothing: after STAY the shared interpreter has it as before.
 * - A plant's process outlives the shared interpreter, and the other way round. */
#ifndef OBJECTS_WORLD_PYTHON_PLANTS_H
#define OBJECTS_WORLD_PYTHON_PLANTS_H

#include <stdbool.h>
#include <stdint.h>

#include "objects/world/python/requests.h"

struct session;

#define PLANT_PARTS (-1)

/* The process that takes the session's jobs; 0: the shared interpreter; PLANT_PARTS: none yet. */
int plants_process_of(const struct session *session);

/* Each answers the request of its name, for the current task. */
int64_t plants_part(void);
int64_t plants_plant(void);
int64_t plants_stay(void);
/* The facts PLANT and PLANTS. */
uint32_t plants_own_session(void);
unsigned plants_count(void);

/* The current process, a plant's, asks for a job. True: `news` has one that is not joined. */
bool plants_take_news(struct python_job *news);

/* Somebody wants the session to end, again and again: at last its process is ended. */
void plants_press(const struct session *session);
/* The session has ended, or the interpreter from which it was about to part. */
void plants_forget(const struct session *session);
void plants_begin_history(void);
/* Returns when something is due next. */
uint64_t plants_poll(uint64_t now_ns);

#endif
