/* The world ABI, in all versions: how a world saves and reports the end of the process that holds
 * its objects. */
#ifndef EIDOLON_ABI_CRASHES_H
#define EIDOLON_ABI_CRASHES_H

#include "include/abi/abi.h"

/* rdi: an epoch, as ABI_CALL_COMMIT returns it; rsi: the number of a crash point that must stay, or
 * 0. Asks for a crash point (replicate/world/crash_points.h) of that epoch or a later one. It does
 * not wait: the world repeats it, also after a failover, until the result is not -ABI_EAGAIN.
 * Returns the restore point's number once a majority of the disks has it.
 * -ABI_ENOSPC: the bound is reached, and the one to be replaced must stay. -ABI_EIO: no disk could
 * keep it. -ABI_ENOSYS: a node knows no restore points, or the world is a copy that is only read. */
#define ABI_CALL_CRASH_POINT 32

/* rdi: address of a text, rsi: its bytes (at most ABI_CRASH_EVENT_BYTES_MAX), rdx: 0 if a program
 * has crashed, else objects were lost. Logs an event of the kind `python` (include/event.h). The
 * two are counted apart, so that crashes cannot hide a loss. Returns 0; -ABI_EAGAIN:
 * ABI_CRASH_EVENTS_PER_MINUTE were logged, and this one is dropped; -ABI_EINVAL: more bytes;
 * -ABI_EFAULT: not writable memory. */
#define ABI_CALL_CRASH_EVENT 33

#define ABI_CRASH_EVENT_BYTES_MAX 280u
#define ABI_CRASH_EVENTS_PER_MINUTE 30u

#define ABI_EIO 5
#define ABI_ENOSPC 28

#endif
