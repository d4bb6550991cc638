/* What a world of Python has room for, where other worlds need more (objects/core/limits.h). */
#ifndef WORLD_BOUNDS_H
#define WORLD_BOUNDS_H

#define THREADS_PROGRAM_MAX 64
#define NETWORK_CONNECTIONS_MAX \
    112 /* VIEWERS_MAX, or 64 clients of a program at once and some that just ended */
#define NETWORK_IDLE_GIVES_WAY true /* when there are no more, the one that was idle longest ends */
#define NETWORK_HAS_IPV6 0
#define NETWORK_LISTENERS_MAX 34 /* 32 of programs, and ports 7000 and 22 */
#define NETWORK_MAILBOXES_MAX 40 /* 32 of programs, and one for each lookup */
#define MAILBOX_DATAGRAMS_MAX 32 /* not taken yet */
/* Of lwIP. */
#define NETWORK_BUFFERS_MAX 1024 /* frames that came */
#define NETWORK_HEAP_BYTES (4 * 1024 * 1024)
#define NETWORK_SEGMENTS_MAX 2048
#define NETWORK_FIRST_WAIT_MS 3000   /* until a new connection asks again */
#define VIEWER_GREETING_BYTES_MAX 96 /* of a first line */

#endif
