/* Within this room: jobs, and what is kept for a session that speaks Python. */
#ifndef OBJECTS_LINUX_PYTHON_JOBS_H
#define OBJECTS_LINUX_PYTHON_JOBS_H

#include <stdbool.h>
#include <stdint.h>

#include "objects/linux/mounts/mount.h"

struct language;
struct session;

struct python_session {
    struct spot folder; /* of its threads in the interpreter; zeros until the first one comes */
    uint64_t stall_ns;  /* until when viewers that take nothing are waited for; 0: none is */
    uint64_t charge;    /* bytes by which its threads have let the interpreter grow */
    bool has_names;
    bool is_known; /* to the interpreter */
    uint64_t reserved[8];
};

extern const struct language language_python;

struct python_session *python_session_of(struct session *session);

/* Each answers the request of its name, for the current task. */
int64_t jobs_take(uint64_t to, uint64_t bytes);
int64_t jobs_join(uint32_t number, uint64_t to, uint64_t bytes);
int64_t jobs_done(int status, bool ends_session);

/* A session's stall_ns was set. */
void jobs_note_stall(void);

#endif
