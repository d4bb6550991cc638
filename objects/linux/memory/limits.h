/* Bounds of programs' memory, with their reasons. Included by this room only. */
#ifndef OBJECTS_LINUX_MEMORY_LIMITS_H
#define OBJECTS_LINUX_MEMORY_LIMITS_H

#include <assert.h>

#define REGIONS_MAX 65530u    /* of a space, as Linux has it: vm.max_map_count */
#define REGIONS_HEIGHT_MAX 24 /* of their tree: 1.44 times the logarithm of how many there are */

#define PAGES_AHEAD 16       /* come with one that is missing: most programs touch them soon */
#define DISCARD_PAGES_MIN 64 /* in a row, that are worth a call: few are soon taken again */
#define FRAMES_KEPT_SHARE 16 /* 1/16 of all frames is for programs' pages: full files end none */

#define ARGUMENTS_BYTES_MAX (2u << 20)  /* with a pointer each: a quarter of the stack */
#define ARGUMENT_BYTES_MAX (128u << 10) /* of one, as on Linux */
#define SCRIPTS_MAX 5                   /* that name each other as their programs, as on Linux */
#define SCRIPT_LINE_BYTES_MAX 255       /* the first one, as on Linux */

static_assert(1u << (REGIONS_HEIGHT_MAX * 2 / 3) >= REGIONS_MAX, "each tree fits its height");

/* How a world's heap is divided (budget.h). What is not used costs its nodes nothing. */
#define OWN_HEAP_SHARE 8 /* for the personality itself: names of files, pipes, sockets */
#define OWN_HEAP_BYTES_MAX (256ull << 20)
#define OWN_HEAP_PIECE_BYTES \
    (1ull << 20)                      /* that it takes at a time of what the world has grown by */
#define OTHER_BYTES_MIN (48ull << 20) /* beside the threads' stacks */
#define OTHER_BYTES_AMPLE (320ull << 20) /* ... from which all stacks are set aside at birth */
#define HEAP_BYTES_MIN (16ull << 20)     /* of one that has no room for all of these */
#define FEW_THREAD_BYTES (512u << 10)    /* ... for each thread that it has room for */
#define SESSIONS_HEAP_BYTES_MIN \
    (48ull << 20) /* of such a one that has sessions: their stacks take 3 */
#define FEW_THREADS_FIRST \
    32u /* ... it has so many stacks at once, the others when they are needed */
#define SSH_BYTES (2u << 20)     /* for its clients: some thirty connections of one ssh */
#define SCREENS_BYTES (2u << 20) /* for pictures of sessions' screens: up to 300x90 */
#define BUDGET_PROGRAMS_MAX 16   /* that `status` names: they fit a screen */

#endif
