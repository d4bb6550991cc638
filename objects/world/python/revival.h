/* A world that starts from a crash point (loss.h), after a rewind or as a copy, takes the end of
 * its interpreter back, so that the objects can be used or exported.
 *
 * Some of its threads cannot continue, and are *abandoned*: they give up the GIL and wait for ever.
 * These are the one that caused the end and, in a copy that is only read, those that still compute
 * in C after PYTHON_REVIVAL_TIMEOUT_MS. An abandoned first thread takes jobs again. A lock of the
 * C library that nobody will release is broken.
 *
 * The interpreter may be of any release. So the code for this is mapped into it, and uses only what
 * CPython exports. */
#ifndef OBJECTS_WORLD_PYTHON_REVIVAL_H
#define OBJECTS_WORLD_PYTHON_REVIVAL_H

#include <stdbool.h>
#include <stdint.h>

struct process;

/* From the scheduler: cancels the process's exit. False: retry once the copy has grown. */
bool revival_begin(struct process *process);
/* Each of its tasks calls this before it resumes. False: the task must exit anyway. */
bool revival_resume_task(bool is_culprit);
/* In each round of the scheduler. Returns when something is due next. */
uint64_t revival_poll(uint64_t now_ns);

#endif
