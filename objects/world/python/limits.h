/* Bounds of the world's Python, with their reasons. */
#ifndef OBJECTS_WORLD_PYTHON_LIMITS_H
#define OBJECTS_WORLD_PYTHON_LIMITS_H

#include "objects/core/limits.h"

#define PYTHON_JOBS_MAX (THREADS_SESSION_MAX + THREADS_EXEC_MAX + THREADS_EXEC_MORE_MAX)
#define PYTHON_PIECE_BYTES 1024u      /* written to a screen at a time */
#define PYTHON_BEGIN_BYTES_MAX 32768u /* source that the desktop runs: a quoted path */

#define PYTHON_SENTENCE_BYTES 400 /* message on an interpreter's exit or failed start */

/* The interpreter's end waits for a crash point: as long as a slow disk's checkpoint may take. */
#define PYTHON_CRASH_POINT_WAIT_MS 120000u
#define PYTHON_CRASH_POINT_ASK_MS 20u
#define PYTHON_CRASH_PLACE_BYTES 128 /* file, line and function, in an event */

/* So an ordinary user causes at most one crash point, and one acknowledgement, in a day. */
#define SERVERS_USER_PAUSE_MS (24 * 3600 * 1000ull)
#define SERVERS_SAVE_MS 60000u /* for a server to save, in a world that starts from a crash point */

#define PYTHON_REVIVAL_ROOM_BYTES (1ull << 20)  /* for signal frames and a few new threads */
#define PYTHON_REVIVAL_STACK_BYTES (1ull << 20) /* the first thread runs Python on it */
#define PYTHON_REVIVAL_LOOK_MS 250u
/* A call that is cut short may leave its object half changed, so it gets time to return. */
#define PYTHON_REVIVAL_TIMEOUT_MS 10000u
#define PYTHON_REVIVAL_WATCH_MS 60000u /* as long as the command waits for a copy's Python */

#define PYTHON_PLANTS_MAX SESSIONS_MAX /* memory runs out first */
/* Time to write safe values and finalize objects before the process is killed. Ending a session
 * waits twice as long. */
#define PYTHON_PLANT_END_MS 5000u

/* An eighth of the frames is for sessions that have taken little, and for prompts. */
#define PYTHON_RESERVE_SHARE 8
#define PYTHON_RESERVE_BYTES_MAX (32ull << 20)
#define PYTHON_SESSION_SHARE 3           /* a session may take a third of that: asyncio fits */
#define PYTHON_LAST_BYTES (768ull << 10) /* kept for stacks and page tables */
#define PYTHON_CALLS_BYTES (16ull << 10) /* a chunk of CPython's frame stack: essential */
#define PYTHON_ARENA_BYTES (1ull << 20)  /* never from the reserve: one session could fill it */

#endif
