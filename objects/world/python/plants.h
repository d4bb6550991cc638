/* Dedicated interpreters for sessions that run a control loop (a plant), so that other sessions' C
 * code cannot delay its scans. A session moves to one in these stages:
 *
 *   stage    begins with                        the session's jobs
 *   PARTS    PART, from one of its jobs         wait, except that job
 *   STARTS   PLANT, which starts a process      wait
 *   READY    that process's first TAKE          wait
 *   SERVES   PLANT returns                      go to the new process, including that job
 *   LEAVES   the session's end, or STAY         -
 *
 * Before SERVES, STAY returns the session to the shared interpreter without loss. Dedicated and
 * shared interpreters survive each other's exit. */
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

/* Called repeatedly while the session is being ended; eventually kills its process. */
void plants_press(const struct session *session);
/* The session has ended, or the interpreter from which it was about to part. */
void plants_forget(const struct session *session);
void plants_begin_history(void);
/* Returns when something is due next. */
uint64_t plants_poll(uint64_t now_ns);

#endif
