/* Within this room: jobs, and what is kept for a session that speaks Python. */
#ifndef OBJECTS_WORLD_PYTHON_JOBS_H
#define OBJECTS_WORLD_PYTHON_JOBS_H

#include <stdbool.h>
#include <stdint.h>

#include "objects/linux/mounts/mount.h"

struct language;
struct process;
struct session;

struct python_session {
    struct path cwd;   /* of its threads in the interpreter; zeros until the first one comes */
    uint64_t stall_ns; /* until when viewers that take nothing are waited for; 0: none is */
    uint64_t charge;   /* bytes by which its threads have let the interpreter grow */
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

/* Without a job; only from a thread. It may fail. */
void jobs_start_shared(void);
bool jobs_have_interpreter(void);

/* For plants.c. A new interpreter; NULL: `reason` says why not, in PYTHON_SENTENCE_BYTES. */
struct process *jobs_start_interpreter(char *reason);
/* This one has ended: the jobs of its sessions fail. */
void jobs_lose_interpreter(const struct process *process);
/* The current task never continues: its job fails as if the interpreter had ended with `status`. */
void jobs_abandon_own(int status);
/* Other jobs of the current task's session are posted anew: those that have not begun, and a prompt
 * that waits. -EBUSY: something else of it runs. */
int64_t jobs_call_others_back(void);
/* So is its own, without its source. */
void jobs_call_own_back(void);
/* Interpreters look for jobs again. */
void jobs_note_news(void);
/* Is it the interpreter that sessions share? */
bool jobs_is_shared(const struct process *process);

/* 1 + VIEWER_LINE_BYTES_MAX, for whoever does not wait. */
char *jobs_room_for_typed(void);

/* A session's stall_ns was set. */
void jobs_note_stall(void);

#endif
