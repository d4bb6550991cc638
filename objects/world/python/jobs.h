/* The interpreters' job queue and the state of each Python session. Private to this directory. */
#ifndef OBJECTS_WORLD_PYTHON_JOBS_H
#define OBJECTS_WORLD_PYTHON_JOBS_H

#include <stdbool.h>
#include <stdint.h>

#include "objects/linux/mounts/mount.h"

struct language;
struct process;
struct session;

struct python_session {
    struct path cwd;   /* shared by its interpreter threads; zeroed before the first */
    uint64_t stall_ns; /* deadline for viewers that accept no output; 0: none */
    uint64_t charge;   /* bytes that its threads allocated in the interpreter */
    bool has_names;
    bool is_known; /* to the shared interpreter */
    uint64_t reserved[8];
};

extern const struct language language_python;

struct python_session *python_session_of(struct session *session);

/* Each answers the request of its name, for the current task. */
int64_t jobs_take(uint64_t to, uint64_t bytes);
int64_t jobs_join(uint32_t number, uint64_t to, uint64_t bytes);
int64_t jobs_done(int status, bool ends_session);
int64_t ahead_answer(bool waits); /* ahead.c */

/* Tries to start the shared interpreter without a job. Call only from a thread. */
void jobs_start_shared(void);
/* The same in a new thread, so also from the scheduler. */
void ahead_restart(void);
bool jobs_have_interpreter(void);

/* Starts an interpreter for plants.c. NULL: see `reason`, of PYTHON_SENTENCE_BYTES. */
struct process *jobs_start_interpreter(char *reason);
/* Call when an interpreter exits: fails the jobs of its sessions. */
void jobs_lose_interpreter(const struct process *process);
/* The current task never continues: its job fails as if the interpreter had ended with `status`. */
void jobs_abandon_own(int status);
/* Requeue the other jobs of the caller's session: unstarted ones and an idle prompt. -EBUSY: the
 * session is running something else. */
int64_t jobs_call_others_back(void);
/* Requeue the caller's own job, without its source. */
void jobs_call_own_back(void);
/* Wakes the interpreters to check for jobs. */
void jobs_note_news(void);
/* NULL: it does not run. */
struct process *jobs_shared_process(void);
/* Is it the interpreter that sessions share? */
bool jobs_is_shared(const struct process *process);

/* A scratch buffer of 1 + VIEWER_LINE_BYTES_MAX bytes, valid until the caller blocks. */
char *jobs_room_for_typed(void);

/* A session's stall_ns was set. */
void jobs_note_stall(void);

#endif
