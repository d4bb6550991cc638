/* Limits of memory management, with their reasons. */
#ifndef OBJECTS_LINUX_MEMORY_LIMITS_H
#define OBJECTS_LINUX_MEMORY_LIMITS_H

#include <assert.h>

#define REGIONS_MAX 65530u    /* per space: vm.max_map_count's default, as on Linux */
#define REGIONS_HEIGHT_MAX 30 /* bound on a region tree's height: 1.44 log2(regions) */

#define REGIONS_ALL_MAX (1u << 20) /* in all spaces: truncating a mapped file scans them */

#define PAGES_AHEAD 16       /* mapped per fault: most programs touch them soon */
#define DISCARD_PAGES_MIN 64 /* shortest run discarded at once; others are soon reused */
#define FRAMES_KEPT_SHARE 16 /* 1/16 is kept for programs, so files cause no OOM kill */

/* Root's reserve of frames: enough for some logins and the 2 MiB of a live update. */
#define FRAMES_RESERVED_SHARE 32
#define FRAMES_RESERVED_MIN 1024u
#define FRAMES_RESERVED_MAX 4096u
#define FRAMES_RELIEF_SHARE 64 /* a shortage ends when files can take 1/64 of all frames again */

#define FRAMES_SHARED_MAX (4ull << 20) /* 16 GiB: these shares grow no further */
#define LARGE_FILE_PAGES 64            /* a file of this size gets groups of frames to itself */

/* The sweep (sweep.h). */
#define SWEEP_QUIET_NS 250000000ull
#define SWEEP_DELAY_NS_MAX 10000000000ull /* long, as a busy world soon reuses frames */
#define SWEEP_STEP_NS 5000000ull
#define SWEEP_STEP_PAGES 256u   /* a step stops after the section that reaches this */
#define SWEEP_STEP_SECTIONS 16u /* sections scanned per step */

/* Compaction (compaction.h). Examining a page costs 1, about 50 ns under emulation. */
#define COMPACT_WINDOW_PAGES 2048u      /* emptied by one walk of all files and spaces */
#define COMPACT_RUN_PAGES_MAX 4097u     /* the largest table of file descriptors */
#define COMPACT_SPARSE_SHARE 8          /* windows at least 1/8 free are tried first */
#define COMPACT_WINDOWS_MAX 64u         /* windows tried for one run */
#define COMPACT_DEFER_NS 10000000000ull /* back-off after they all failed */
#define COMPACT_CALL_COST (4 << 20)     /* work that an allocation waits for */
#define COMPACT_STEP_COST (1 << 15)     /* work per background step */
#define COMPACT_STEP_NS 5000000ull
#define COMPACT_COST_OF_TABLE 16 /* also the cost of a file */
#define COMPACT_COST_OF_MISS 256
#define COMPACT_COST_OF_MOVE 512

/* The Linux layer's heap (own_heap.h). */
#define OWN_BLOCK_BYTES_MAX (64u << 20)     /* outside the arena; fits any /proc file */
#define OWN_HEAP_RELIEF_BYTES (256 << 10)   /* freeing this much ends a shortage */
#define OWN_HEAP_LEAD_BYTES_MAX (16u << 20) /* heap growth attributed to one user */

/* Work that a system call does between yields: a few milliseconds under emulation. */
#define CHUNK_TABLES 32u        /* page tables scanned, of 512 pages each */
#define CHUNK_LOCKED_TABLES 4u  /* page tables whose pages are locked or unlocked */
#define CHUNK_REGIONS 256u      /* regions changed */
#define CHUNK_PAGES 256u        /* pages faulted in, and thereby dirtied */
#define CHUNK_LOOKUPS 8192u     /* pages or arguments looked up in user memory */
#define CHUNKS_OF_SMALL_SPACE 8 /* up to 512 MiB is copied or freed without yielding */

/* System calls leave 1/32 of the bound on locked pages to page tables and later page faults. */
#define LOCKS_SLACK_SHARE 32

/* The OOM killer looks at users, not at processes, unless one process has 1/4 of all memory. */
#define OOM_LARGE_SHARE 4

#define STACK_FIRST_BYTES (128u << 10) /* initial stack below the arguments, as on Linux */
#define STACK_GAP_BYTES (1u << 20)     /* Linux's stack_guard_gap */

/* The ranges of random offsets (layout.h). They are Linux 6.1's, which sanitizers expect. */
#define STACK_RANDOM_BYTES (16ull << 30)
#define MMAP_RANDOM_BYTES (1ull << 40) /* vm.mmap_rnd_bits is 28 */
#define BRK_RANDOM_BYTES (32ull << 20)

#define ARGUMENTS_BYTES_MAX (2u << 20)  /* including pointers: a quarter of the stack */
#define ARGUMENT_BYTES_MAX (128u << 10) /* Linux's MAX_ARG_STRLEN */
#define SCRIPTS_MAX 5                   /* nested #! interpreters, as on Linux */
#define SCRIPT_LINE_BYTES_MAX 255       /* length of the #! line, as on Linux */

static_assert(1u << (REGIONS_HEIGHT_MAX * 2 / 3) >= REGIONS_ALL_MAX, "each tree fits its height");

/* How a world's heap is divided (budget.h). What is not used costs its nodes nothing. */
#define OWN_HEAP_SHARE 8                  /* for the Linux layer: dentries, pipes, sockets */
#define OWN_HEAP_BYTES_MAX (256ull << 20) /* the arena; further growth uses frames */
#define OTHER_BYTES_MIN (48ull << 20)     /* room beyond the stacks, for the full thread limit */
#define OTHER_BYTES_AMPLE (320ull << 20)  /* with this room, first boot reserves all stacks */
#define HEAP_BYTES_MIN (16ull << 20)      /* a smaller world does not start */
#define FEW_THREAD_BYTES (512u << 10)     /* a small world allows one thread per this much */
#define SESSIONS_HEAP_BYTES_MIN (48ull << 20) /* to allow sessions, whose stacks take 3 MiB */
#define TABLES_GROW_BYTES (256ull << 20)      /* above this size, the process limit rises */
#define PROCESS_BYTES (128u << 10)            /* by one per this much, a process's minimum */
#define FEW_THREADS_FIRST 32u    /* stacks reserved at first boot; others come on demand */
#define STACKS_SPARE 64          /* unused stacks beyond these are freed */
#define SCREENS_BYTES (2u << 20) /* for sessions' screen contents, up to 300x90 */
#define BUDGET_PROGRAMS_MAX 16   /* processes that `status` lists: one screenful */

#define STACK_BYTES (8ull << 20) /* the default of RLIMIT_STACK */

#endif
