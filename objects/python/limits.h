/* Bounds of the interpreter, with their reasons. */
#ifndef OBJECTS_PYTHON_LIMITS_H
#define OBJECTS_PYTHON_LIMITS_H

#define LOCK_TURN_NS \
    1000000               /* for which a thread that computes waits before it asks for the lock */
#define LOCK_PASSES_MAX 8 /* in a row, by those that wait often: else two could keep it for ever */
#define RANGE_STEPS_A_LOOK 1024 /* for signals and the lock: some 20 us of a `sum` */

/* Slices of old objects (garbage.h). An object weighs one, and one more for so many entries. */
#define SLICE_ENTRIES_A_WEIGHT 4
#define SLICE_WEIGHT_MAX 3000   /* takes less than CPython's own look at young objects */
#define SLICE_OBJECTS_FOR_ONE 2 /* that has grown old: garbage stays about as much as what lives */
#define SLICE_SESSION_WEIGHT_MAX 20000 /* around the names of one that has ended: some 3 ms */

/* Crashes (crashes.h). */
#define CRASH_HANDLER_STACK_BYTES (64u << 10) /* a few signal frames, and taking the GIL */
#define CRASH_STACK_GUARD_BYTES (128u << 10)
#define CRASH_STACK_GRANT_BYTES (64u << 10) /* of the guard; a collection needs a few KiB */
#define CRASH_STACK_SLACK_BYTES (64u << 10) /* glibc and thread-local variables take less */
#define CRASH_CALM_OBJECTS 10000 /* more than a recursion allocates in a page of its stack */
#define CRASH_PROBE_BYTES 2048   /* too large for the cache that needs no lock */
#define CRASH_PROBE_S 3          /* no other thread holds the lock of malloc so long */
#define CRASHES_IN_ROW_MAX 4     /* destructors of a crashed program may crash, too */
#define CRASH_FRAMES_MAX 200     /* in a traceback */

#define HASHES_BLOCKS_MAX (1u << 18) /* addresses that objects have during a start: 4 times more */

/* Whole collections. */
#define WHOLE_LOOK_BYTES (256 << 10)     /* are allocated between two looks at free memory */
#define WHOLE_GROWTH_BYTES_MIN (1 << 20) /* an arena: less is not worth one */
#define WHOLE_ROOM_BYTES_MIN (2 << 20)   /* with less the next program would hardly begin */
#define WHOLE_OBJECTS_MIN 10000          /* that have grown old: fewer are not worth one */
#define WHOLE_OBJECTS_MAX 50000 /* of more it takes over 8 ms, which a scan of 20 ms would feel */
#define WHOLE_CALM_TIMES 10 /* who is refused memory again and again takes a tenth of the time */

#endif
