/* Bounds of the interpreter, with their reasons. */
#ifndef OBJECTS_PYTHON_LIMITS_H
#define OBJECTS_PYTHON_LIMITS_H

#define LOCK_TURN_NS 1000000 /* a CPU-bound thread's wait before it requests the GIL */
#define LOCK_PASSES_MAX 8 /* overtakes in a row: else two I/O-bound threads could starve the rest */
#define RANGE_STEPS_A_LOOK 1024 /* between signal and GIL checks: about 20 us of a `sum` */

#define STACK_BYTES_A_LEVEL 840 /* of recursion in C: CPython allows 10,000 in 8 MiB */

/* Slices (garbage.h). An object weighs 1, plus 1 per this many entries. */
#define SLICE_ENTRIES_A_WEIGHT 4
#define SLICE_WEIGHT_MAX 3000          /* faster than CPython's young collection */
#define SLICE_AFTER_OBJECTS 700        /* new ones: with more, slices would not keep pace */
#define SLICE_OBJECTS_FOR_ONE 2        /* per promotion: keeps garbage near the size of live data */
#define SLICE_SESSION_WEIGHT_MAX 20000 /* for an ended session's namespace: about 3 ms */
#define SLICE_OWNED_WEIGHT_MAX 200000  /* for what only that namespace holds: about 30 ms */

/* Walks (walks.h). */
#define WALK_BLOCK_BYTES (256u << 10) /* of addresses, for one bitmap of 2 KiB */
#define WALK_STEPS_A_LOOK 1024        /* between signal and GIL checks: about 0.1 ms */

/* Crashes (crashes.h). */
#define CRASH_HANDLER_STACK_BYTES (64u << 10) /* a few signal frames, and taking the GIL */
#define CRASH_STACK_GUARD_BYTES (128u << 10)
#define CRASH_STACK_GRANT_BYTES (64u << 10) /* of the guard; a collection needs a few KiB */
#define CRASH_STACK_SLACK_BYTES (64u << 10) /* glibc and thread-local variables take less */
#define CRASH_CALM_OBJECTS 10000 /* more than a recursion allocates in a page of its stack */
#define CRASH_PROBE_BYTES 2048   /* too large for malloc's lock-free tcache */
#define CRASH_PROBE_S 3          /* no other thread holds the lock of malloc so long */
#define CRASHES_IN_ROW_MAX 4     /* destructors of a crashed program may crash, too */
#define CRASH_FRAMES_MAX 200     /* in a traceback */

/* The entrance (entrance/README.md). What exceeds a bound of size is left to rpc/. */
#define ENTRANCE_TICK_NS 20000000   /* a method that computes holds up others for one or two */
#define ENTRANCE_BLOCKED_NS 1000000 /* ... and one that blocks. A file's I/O takes less */
#define ENTRANCE_STANDING_BY_MAX 2  /* so nested calls start no thread each */
#define ENTRANCE_SHORTAGE_US 100000 /* the pause after a system call has failed */
#define ENTRANCE_EVENTS_MAX 64      /* for one system call */
#define ENTRANCE_REQUEST_BYTES (16 << 10) /* at most HEAD_BYTES of http/framing.py */
#define ENTRANCE_OPENINGS_MAX 64          /* brackets: NESTING of rpc/limits.py */
#define ENTRANCE_RESULT_BYTES (48 << 10)  /* a connection may always buffer about this much */
#define ENTRANCE_RESULT_LEVELS 16         /* with the 32 that rpc/plans.py allows, below NESTING */
#define ENTRANCE_VALUE_BYTES 16           /* that an item is counted as */
#define ENTRANCE_ENCODED_BYTES 1024       /* ... and a value that rpc/plans.py encodes */

#define HASHES_BLOCKS_MAX (1u << 18) /* object addresses during startup, with a 4x margin */

/* Full collections. */
#define WHOLE_LOOK_BYTES (256 << 10)     /* allocated between checks of free memory */
#define WHOLE_GROWTH_BYTES_MIN (1 << 20) /* one arena: less is not worth a collection */
#define WHOLE_ROOM_BYTES_MIN (2 << 20)   /* with less free, the next program could hardly start */
#define WHOLE_OBJECTS_MIN 10000          /* promotions: fewer are not worth a collection */
#define WHOLE_WEIGHT_MAX 50000 /* more takes over 8 ms, which disturbs a 20 ms control loop */
#define WHOLE_CALM_TIMES 10    /* repeated allocation failures cost a tenth of the time */

#endif
