/* Divides the world's memory into thread stacks, the Linux layer's heap, and frames for files and
 * programs. Memory added at run time (include/abi/abi.h) becomes frames, which all parts draw
 * on. */
#ifndef OBJECTS_LINUX_MEMORY_BUDGET_H
#define OBJECTS_LINUX_MEMORY_BUDGET_H

#include <stdbool.h>
#include <stdint.h>

#include "objects/linux/lib/table_use.h"
#include "objects/linux/lib/text.h"

struct thread;
struct threads_hooks;

/* Called at first boot, before any thread or malloc. Stops a world that is too small. */
void budget_init(const struct threads_hooks *hooks);
/* Called by the scheduler: if the world has grown, turns the new memory into frames. */
void budget_poll(void);
/* Allocates zeroed pages for the world's own use. NULL: out of memory. */
void *budget_take(uint64_t bytes);
/* Adds stacks for sessions, if the world was created without them and is large enough. */
void budget_add_session_stacks(void);
/* How many processes, and threads of programs, the world's size allows. */
unsigned budget_processes_max(void);
unsigned budget_threads_max(void);
/* Allocates stacks until `spare` are unused, as far as that limit and free frames allow. */
void budget_add_stacks(unsigned spare);
/* Frees an exited thread's stack, if it came from frames and over STACKS_SPARE are unused. */
void budget_release_stack(struct thread *thread);
/* Bytes of the heap's arena (own_heap.h): at least so many are allocated, and its size. */
struct table_use budget_arena_use(void);

/* Anonymous pages of all programs, with their page tables. */
uint64_t budget_program_frames(void);
/* Frames left under the owner's limit for programs plus `extra`. UINT64_MAX: no limit is set. */
uint64_t budget_program_allowance(uint64_t extra);
/* Whether that limit is at most half of the world. It is then a promise: files leave programs their
 * allowance (frames.h). */
bool budget_has_promise(void);
/* Called once, when a new world has its files. Until then there is no promise, so that a cold
 * reboot brings back all files of a world that holds more. */
void budget_begin_promise(void);
/* Frames that programs can still allocate, and their maximum if there were no files. */
uint64_t budget_program_room(void);
uint64_t budget_program_frames_max(void);

/* For `status`, in bytes. A line `m FILES PROGRAMS OWN FREE PROCESSES`: the first four are all of the
 * world's memory. Then `q ID BYTES NAME` for the BUDGET_PROGRAMS_MAX largest processes, each with the
 * pages of files that it has mapped. NAME is printable ASCII. */
void budget_report(struct text *text);

#endif
