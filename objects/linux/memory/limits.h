/* Limits of memory management, with their reasons. */
#ifndef OBJECTS_LINUX_MEMORY_LIMITS_H
#define OBJECTS_LINUX_MEMORY_LIMITS_H

#include <assert.h>

#define REGIONS_MAX 65530u    /* of a space, unless vm.max_map_count is set; as on Linux */
#define REGIONS_HEIGHT_MAX 30 /* of a tree: 1.44 times the logarithm of how many there are */

#define REGIONS_ALL_MAX (1u << 20) /* of all spaces: truncating a file goes through them */

#define PAGES_AHEAD 16       /* mapped per fault: most programs touch them soon */
#define DISCARD_PAGES_MIN 64 /* in a row, that are worth a call: few are soon taken again */
#define FRAMES_KEPT_SHARE 16 /* 1/16 of all frames is for programs' pages: full files end none */

/* Root's reserve of frames: enough for some logins and the 2 MiB of a live update. */
#define FRAMES_RESERVED_SHARE 32
#define FRAMES_RESERVED_MIN 1024u
#define FRAMES_RESERVED_MAX 4096u
#define FRAMES_RELIEF_SHARE 64 /* a shortage ends when files can take 1/64 of all frames again */

#define FRAMES_SHARED_MAX (4ull << 20) /* 16 GiB: a larger world keeps back no more than this one */
#define LARGE_FILE_PAGES 64 /* from here on, a file that grows gets groups of frames to itself */

/* Of the sweep (sweep.h). */
#define SWEEP_QUIET_NS 250000000ull
#define SWEEP_DELAY_NS_MAX 10000000000ull /* a busy world seldom discards what it takes again */
#define SWEEP_STEP_NS 5000000ull
#define SWEEP_STEP_PAGES 256u   /* a step ends with the section in which it has discarded these */
#define SWEEP_STEP_SECTIONS 16u /* ... or when it has read the counts of so many */

/* Of compaction (compaction.h). Looking at a page costs 1, about 50 ns under emulation. */
#define COMPACT_WINDOW_PAGES 2048u      /* emptied by one walk of all files and spaces */
#define COMPACT_RUN_PAGES_MAX 4097u     /* the largest table of file descriptors */
#define COMPACT_SPARSE_SHARE 8          /* windows with so much free come first */
#define COMPACT_WINDOWS_MAX 64u         /* that are tried for one run, */
#define COMPACT_DEFER_NS 10000000000ull /* ... and the pause if that was in vain */
#define COMPACT_CALL_COST (4 << 20)     /* that an allocation waits for */
#define COMPACT_STEP_COST (1 << 15)     /* of a step in the background */
#define COMPACT_STEP_NS 5000000ull
#define COMPACT_COST_OF_TABLE 16 /* or of a file */
#define COMPACT_COST_OF_MISS 256
#define COMPACT_COST_OF_MOVE 512

/* Of the own heap (own_heap.h). */
#define OWN_BLOCK_BYTES_MAX (64u << 20)     /* beyond its arena: the longest text of /proc fits */
#define OWN_HEAP_RELIEF_BYTES (256 << 10)   /* a shortage ends when so much was freed */
#define OWN_HEAP_LEAD_BYTES_MAX (16u << 20) /* of growth that is remembered against one user */

/* What a call does before others run: some milliseconds under emulation. */
#define CHUNK_TABLES 32u        /* page tables, of 512 pages each, that it goes through */
#define CHUNK_REGIONS 256u      /* that it changes */
#define CHUNK_PAGES 256u        /* that it brings, and the kernel notes as written */
#define CHUNK_LOOKUPS 8192u     /* of pages or arguments in a program's memory */
#define CHUNKS_OF_SMALL_SPACE 8 /* a space with no more, 512 MiB, is copied or freed at once */

/* The OOM killer looks at users, not at processes, unless one process has 1/4 of all memory. */
#define OOM_LARGE_SHARE 4

#define STACK_FIRST_BYTES (128u << 10) /* of a new stack, below its arguments, as on Linux */
#define STACK_GAP_BYTES (1u << 20)     /* stay free below a stack: Linux's stack_guard_gap */

#define ARGUMENTS_BYTES_MAX (2u << 20)  /* with a pointer each: a quarter of the stack */
#define ARGUMENT_BYTES_MAX (128u << 10) /* of one, as on Linux */
#define SCRIPTS_MAX 5                   /* nested #! interpreters, as on Linux */
#define SCRIPT_LINE_BYTES_MAX 255       /* of the #! line, as on Linux */

static_assert(1u << (REGIONS_HEIGHT_MAX * 2 / 3) >= REGIONS_ALL_MAX, "each tree fits its height");

/* How a world's heap is divided (budget.h). What is not used costs its nodes nothing. */
#define OWN_HEAP_SHARE 8                  /* for the Linux layer: dentries, pipes, sockets */
#define OWN_HEAP_BYTES_MAX (256ull << 20) /* of its arena; it grows on in frames */
#define OTHER_BYTES_MIN (48ull << 20)     /* beside the threads' stacks */
#define OTHER_BYTES_AMPLE (320ull << 20)  /* ... from which first boot reserves all stacks */
#define HEAP_BYTES_MIN (16ull << 20)      /* of one that has no room for all of these */
#define FEW_THREAD_BYTES (512u << 10)     /* ... for each thread that it has room for */
#define SESSIONS_HEAP_BYTES_MIN \
    (48ull << 20)                        /* of such a one that has sessions: their stacks take 3 */
#define TABLES_GROW_BYTES (256ull << 20) /* a larger world has more processes and threads: */
#define PROCESS_BYTES (128u << 10)       /* ... one for so much, the least that a process takes */
#define FEW_THREADS_FIRST \
    32u                 /* ... it has so many stacks at once, the others when they are needed */
#define STACKS_SPARE 64 /* more unused ones go back to the free frames */
#define SSH_BYTES (2u << 20)     /* for its clients: some thirty connections of one ssh */
#define SCREENS_BYTES (2u << 20) /* for pictures of sessions' screens: up to 300x90 */
#define BUDGET_PROGRAMS_MAX 16   /* that `status` names: they fit a screen */

#define STACK_BYTES (8ull << 20) /* the default of RLIMIT_STACK */
#define STACK_END 0x3fff00000000ull
#define BREAK_BYTES (1ull << 30) /* up to where `brk` may grow */

#endif
