/* The world ABI, version 2: how a world survives defects of its own code, and reports its
 * health. */
#ifndef EIDOLON_ABI_DEFECTS_H
#define EIDOLON_ABI_DEFECTS_H

#include <stdint.h>

#include "include/abi/abi.h"

/* rdi: address of an aligned struct abi_watch, or 0; rsi: ns (ABI_WATCH_NS_MIN or more). From then on:
 *   - Every fault of the world's own code leads to its fault handler, with ABI_FAULT_OWN in `error`.
 *   - The kernel counts how long the world's own code computes while `progress` stays the same. Each
 *     time that this passes a multiple of rsi, the handler gets the vector ABI_FAULT_WATCHDOG.
 * Returns 0; -ABI_EINVAL: a bad address or time. */
#define ABI_CALL_WATCH 21

struct abi_watch {
    uint32_t progress;    /* the world changes it */
    uint32_t tick_is_due; /* the kernel sets it when a tick has to wait for the world's own code */
    uint64_t quiet_until_ns; /* before this time of ABI_CALL_CLOCK, a tick needs a waiting frame */
};

#define ABI_WATCH_NS_MIN 100000000ull
#define ABI_FAULT_OWN (1ull << 63)
#define ABI_FAULT_WATCHDOG 256

/* rdi: address of a note, rsi: its bytes (at most ABI_UNDO_NOTE_BYTES). Discards the open epoch: the
 * world resumes with the memory and registers of the last freeze, as after a failover, and finds
 * the note in struct abi_undo. No output of the discarded epoch has left; frames that arrived in it
 * are lost. The clocks and the ABI page do not go back.
 * Returns only on failure: -ABI_EAGAIN: there was no freeze yet, or the world has gone back to this
 * one ABI_UNDO_REPEATS_MAX times; -ABI_EINVAL: more bytes; -ABI_EFAULT: not writable memory. */
#define ABI_CALL_UNDO 22

#define ABI_UNDO_NOTE_BYTES 504u
#define ABI_UNDO_REPEATS_MAX 3u
#define ABI_UNDO_ADDRESS (ABI_INFO_ADDRESS + 2048) /* in the ABI page */

struct abi_undo {
    uint64_t count; /* of undone epochs since creation */
    uint8_t note[ABI_UNDO_NOTE_BYTES];
};

/* rdi: address of a text, rsi: its bytes (at most ABI_REPORT_BYTES_MAX). Logs an event of the kind
 * `defect` (include/event.h). Returns 0; -ABI_EAGAIN: ABI_REPORTS_PER_MINUTE were logged, and this
 * one is dropped; -ABI_EINVAL: more bytes; -ABI_EFAULT: not writable memory. */
#define ABI_CALL_REPORT 23

#define ABI_REPORT_BYTES_MAX 200u
#define ABI_REPORTS_PER_MINUTE 30u

#endif
