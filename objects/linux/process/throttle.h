/* Write throttling: a heavy writer (dirtying.h) waits for commits, so that the whole world does not
 * block on a full epoch, and replies do not queue behind its pages.
 *
 * - While requests arrive, and for some seconds after a real-time thread has woken late, it writes
 *   one small batch for each commit.
 * - Otherwise it waits only while the pipeline has enough work.
 * - The kernel is asked to keep epochs small in the first case, and beside a real-time thread with
 *   a short period.
 * - It waits only where it would yield anyway. A signal or a live update ends the wait. So does a
 *   thread of its process that blocks on a futex, as the writer may hold that lock.
 * - Real-time threads never wait, and nothing does on a kernel without ABI_CALL_BACKLOG. */
#ifndef OBJECTS_LINUX_PROCESS_THROTTLE_H
#define OBJECTS_LINUX_PROCESS_THROTTLE_H

#include <stdbool.h>
#include <stdint.h>

#include "include/abi/backlog.h"

struct task;

void throttle_begin_task(const struct task *task);
/* In each round of the scheduler, before the network consumes the frames that have arrived. */
void throttle_poll(uint64_t now_ns);
/* At the end of that round: when the next one is due, or ABI_NEVER. */
uint64_t throttle_due_ns(uint64_t now_ns);

/* Whether the task is to get a short turn. */
bool throttle_is_paced(const struct task *task);
/* The task makes system call `number`. Cheap. */
void throttle_note_call(const struct task *task, uint64_t number);
/* A task with a priority begins a turn. If it has woken late, throttling becomes strict. */
void throttle_begin_realtime_turn(const struct task *task, uint64_t now_ns);
/* Charges the turn's pages. While all turns are short it makes no call and writes nothing. */
void throttle_end_turn(const struct task *task, uint64_t took_ns, uint64_t now_ns);
/* Charges the pages that it has dirtied on another core. */
void throttle_end_loan(const struct task *task, uint32_t pages, uint64_t ran_ns);
/* If the current task is a heavy writer, it waits. */
void throttle_wait(void);
/* thread_yield, then throttle_wait. */
void throttle_yield(void);
/* Ends the task's wait, if it is in one. */
void throttle_excuse(const struct task *task);

/* The process that waited last, if that was recently. Borrowed. */
const struct abi_throttled *throttle_last(void);

#endif
