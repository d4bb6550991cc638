/* Every bound of the world, with its reason. Included by objects/ only. */
#ifndef OBJECTS_LIMITS_H
#define OBJECTS_LIMITS_H

#include <assert.h>

#include "include/abi/abi.h"
#include "objects/core/world_bounds.h"

/* Where 32-bit counters begin that may wrap, so that every test passes the wrap. */
#define COUNTER_START (0u - 16u)

/* A woken thread goes before others until it has used so much of their time: half a slice. */
#define THREAD_LIGHT_US 5000u
/* Threads hand over for so long after a poll. Not all its work says when it is due. */
#define THREAD_HAND_OVER_NS 1000000u

/* Sessions: enough for a team at work; each has a fixed block of static memory (terminal, replay). */
#define SESSIONS_MAX 32
#define SESSION_NAME_BYTES_MAX 32
#define SESSION_REPLAY_BYTES 16384u   /* a power of two; several screenfuls of text */
#define SESSION_REPLAY_LINES_MAX 60   /* of the last output, shown to a viewer that comes (a terminal: as many as it has rows) */
#define PICTURE_LINES_MAX SESSION_REPLAY_LINES_MAX /* above the screen, in what a terminal that comes is shown */
#define PICTURE_SIDE_MAX 1000         /* columns and rows of a screen that is kept */
#define FAILURES_MAX 40               /* last exceptions, one of a thread, that are kept of all sessions together */
#define FAILURES_SESSION_MAX 16       /* ... of them of one session: others find room */
#define FAILURE_BYTES_MAX 1000u       /* of a traceback: its last lines */
#define FAILURE_LINE_BYTES_MAX 200    /* of the line that names it */
#define SESSION_END_STEP_MS 10        /* between two tries to end what runs in a session */
#define SESSION_END_MS 10000          /* after which its end is given up */
#define SESSION_COLUMNS 80            /* until a terminal says its size */
#define SESSION_ROWS 24

/* Connections to the world's own ports (port_clients_max in objects/session/port.h). */
#define VIEWERS_MAX 48                /* in static arrays; also the bound on clients in the smallest world */
#define PORT_WORLD_BYTES_PER_CLIENT (5u << 20) /* a login takes 60 KiB; the rest is for its programs */
#define PORT_SCAN_NS 10000000ull      /* between scans of many clients while threads run: one time slice */
#define PORT_CLIENTS_MAX 512u         /* all ordinary users have twice as many: as many as there are terminals */
#define VIEWER_LINE_BYTES_MAX 8192    /* of one line of a viewer without a terminal */
#define VIEWER_GREETING_MS 300        /* without a first line for so long, the viewer gets session `main` */
#define VIEWER_SOURCE_MS 10000        /* without more of an exec's source for so long, it is given up: it holds memory and a place */
#define VIEWER_LAG_MS 200             /* how long, in all until it has caught up, a viewer may hold up a thread that prints */
#define VIEWER_LAG_STEP_MS 20         /* counted in such steps, those left out in which the gate was shut: longer than a commit takes */
#define VIEWER_STALL_MS 1000          /* for which one that takes nothing holds up a Linux program: longer than a takeover */
#define VIEWER_SKIPS_MAX 8            /* own lines not shown again to the viewer that typed them */
#define PORT_SENTENCE_BYTES_MAX 256   /* of a refusal */
#define PORT_STATE_BYTES 256          /* what the service of a connection keeps of it */
#define EXEC_SOURCE_BYTES_MAX (256u * 1024u)
#define EXEC_OUTPUT_BYTES 1400u       /* gathered before a piece of output is framed: a segment with its head. Each connection has a buffer of it */

#define EXEC_INPUT_BYTES 512u         /* of a program's input that are taken from its client ahead: it reads lines byte by byte */
#define EXEC_END_PAUSE_MS 1000        /* that a read behind the end of input takes when the client has gone: a program that does not see the
                                       * end must not keep the processor for itself */
#define EXEC_ASK_BYTES 16384u         /* of input that a client is asked for at once: a quarter of what a connection takes, so that the key
                                       * that interrupts comes behind it */

/* Threads: each has its C stack in world memory; only touched pages cost anything. A session's program recurses deeper than
 * a background thread needs to. */
#define THREADS_SESSION_MAX SESSIONS_MAX
#define THREADS_EXEC_MAX 8
#define THREADS_EXEC_MORE_MAX 12      /* ... and so many in places of the next kind: who only waits there for its client keeps no others out */
#define PLACE_WAIT_MS 1000            /* for which who comes waits for one of them: many short programs may come at once */
#define THREADS_FILES_KEPT 2          /* of both together, for files and for the keys that may enter: programs leave them */
#define THREADS_PROGRAM_SESSION_MAX 48 /* of one session: others find some left */
#define THREADS_PROGRAM_STATIC 1024   /* in static arrays; larger worlds add more (table.h) */
#define THREADS_STATIC (THREADS_SESSION_MAX + THREADS_EXEC_MAX + THREADS_PROGRAM_STATIC)
#define THREADS_MAX (THREADS_SESSION_MAX + THREADS_EXEC_MAX + THREADS_PROGRAM_MAX)
#define THREAD_SESSION_STACK_BYTES (192u * 1024u)
#define THREAD_PROGRAM_STACK_BYTES (96u * 1024u)
#define THREAD_RUNS_BYTES_MAX 47      /* of the line that a thread runs, for those who ask what it does */

/* Files by sftp and scp (objects/programs/file_server/sftp.c). */
#define SFTP_DATA_BYTES_MAX 65536u    /* of one read: what sshfs may be told to ask for, and takes a shorter answer for the file's end */
#define SFTP_PACKET_BYTES_MAX (256u * 1024u) /* what clients may send at most, as OpenSSH's server takes it */

/* Who may enter by ssh (objects/ssh/authorized.h). */
#define AUTHORIZED_LINE_BYTES_MAX 8192 /* of a line of keys: RSA of 16384 bits has 2800, and a comment */

/* Network. */
#define WORLD_PORT 7000
#define NETWORK_FRAMES_PER_POLL 64    /* taken in before programs get the processor again */
#define NETWORK_TICKS_PER_POLL 8      /* TCP timer ticks made up for at once: a gap must not end connections */
#define NETWORK_CONNECTIONS_KEPT 32   /* of all connections, for the world's own port */
#define NETWORK_UNREAD_BYTES 1024      /* of a viewer's input: with them and one segment more it holds NETWORK_UNREAD_BUFFERS at most */
#define NETWORK_UNREAD_BUFFERS 3
#define NETWORK_BUFFERS_KEPT (VIEWERS_MAX * NETWORK_UNREAD_BUFFERS + 32) /* when only so many are left, they are for viewers with less unread */
#define NETWORK_BUFFERS_FOR_READERS 512 /* before those: for connections whose programs keep up, */
#define NETWORK_READER_BUFFERS_MAX 4   /* ... so many for each: the window that it is promised then, in uneven segments */
#define NETWORK_WINDOW_SEGMENTS 48     /* a new connection may be sent so much while no buffer is in use, */
#define NETWORK_WINDOW_SEGMENTS_MIN 2  /* and in proportion when some are (objects/network/window.h) */
#define NETWORK_MEMORY_KEPT_BYTES (1024u * 1024u) /* of the network's heap, for the world's port */
#define NETWORK_CONNECTIONS_OF_ROOT 512 /* that ordinary users leave */
#define NETWORK_MEMORY_OF_ROOT_BYTES (2u * 1024u * 1024u) /* ... and of the heap, beyond NETWORK_MEMORY_KEPT_BYTES */
#define NETWORK_CONNECTIONS_SHARE 8    /* one port, or one process, has at most so many times as many connections as are left */
#define STREAM_BACKLOG_MIN 64          /* whatever a program asks for: who finds no room among those that wait tries again only seconds later */
#define STREAM_BACKLOG_MAX 255         /* of a program that does not say exactly how many (stream_limit_backlog) */
#define STREAM_LINGER_TICKS 240        /* half seconds for which a peer may take nothing of what was sent before a close */
#define STREAM_END_TICKS 20            /* ... and keep its end open, when it has taken all */
#define STREAM_KEEP_S_MAX 32767        /* seconds, and questions, as on Linux */
#define LOOKUPS_MAX 8                  /* names of hosts that are asked for at once */
#define MAILBOX_DATAGRAM_COSTS 512u    /* of a program's room for them, besides its bytes: about what Linux counts */
#define MAILBOX_DATAGRAM_BYTES_MAX 65507 /* what IPv4 and UDP leave: 45 frames */
#define MAILBOX_DATAGRAM6_BYTES_MAX 65487 /* of IPv6, whose head is longer: lwIP counts a packet in 16 bits */
#define GROUPS_MEMBERSHIPS_MAX 256u    /* of all mailboxes: each multicast datagram goes through them */
#define GROUPS_OF_MAILBOX_MAX 20u      /* igmp_max_memberships of Linux */
#define GROUPS_SOURCES_MAX 10u         /* of one membership: igmp_max_msf */
#define MAILBOX_COMPLAINTS_MAX 64      /* that were not taken yet; later ones are lost */
#define IPV6_GRACE_S 10                /* for which routers are asked before something ends by its lifetime: three questions */
#define NETWORK_ANSWER_WAIT_MS 40      /* for an answer that takes the acknowledgement of a lone segment along, as on Linux: who sends a
                                       * request in two pieces may wait for it */
#define NETWORK_MEMORY_RETRY_MS 20    /* without memory for output: try again after so long */

/* SSH (objects/ssh): what a client's connection and its channels may hold. */
#define SSH_PORT 22
#define SSH_LOGIN_MS 120000           /* from the first byte to the login: people type passphrases */
#define SSH_FAREWELL_MS 5000          /* for which a client that was told why it is over may take to close */
#define SSH_TRIES_MAX 30              /* requests to log in: an agent offers all its keys */
#define SSH_LOGIN_BYTES_MAX 64u       /* longer than any session's name, which is refused by its own rule */
#define SSH_KEY_BLOB_BYTES_MAX 2200u  /* of a user's public key: RSA of 16384 bits */
#define SSH_COMMAND_BYTES_MAX 511u    /* of the one command that a user's key is for */
#define SSH_VARIABLES_BYTES 1024u     /* of a channel's environment: TERM, and all that a locale has */
#define SSH_MODES_BYTES 384u          /* of a terminal's modes: five for each of the 60 that there are */
#define SSH_PACKET_BYTES_MAX 35000u   /* RFC 4253, 6.1: the least that each side has to take */
#define SSH_PACKET_BYTES_MORE 64u     /* of a packet besides its message: length, padding, tag */
#define SSH_REPLY_BYTES_MAX 2560u     /* that one message of a client may cause: two key exchanges' worth are 1.9 KB */
#define SSH_INPUT_BYTES 8448u         /* of a packet that comes; a longer one gets memory for itself */
#define SSH_OUTPUT_BYTES 12288u       /* sealed, on its way to TCP: a fifth of what that takes */
#define SSH_HELD_BYTES 2048u          /* answers that wait for the end of a key exchange: some 200 */
#define SSH_CHANNELS_MAX 32           /* of a connection: a browser through `ssh -L` opens up to 20 */
#define SSH_CHANNELS_SURE 4           /* ... of which remote forwards leave so many to the client's own requests */
#define SSH_WINDOW_BYTES 32768u       /* a power of two; input of a channel that waits. With a commit between two windows 2 MB/s */
#define TYPED_AHEAD_BYTES_MAX 4096u   /* at a terminal, for a program that does not read; then they are forgotten, as Ctrl-C has to come through */
#define SSH_DATA_BYTES_MAX 8192u      /* of a channel's input in one packet */
#define SSH_KEY_PACKETS_MAX (1u << 30) /* with one key; counts repeat after 1 << 32 */
#define SSH_KEY_USE_MAX (1ull << 30)  /* bytes with one key, as OpenSSH has it */

/* The desktop (objects/web). */
#define WEB_PORT 7080                 /* on a network of others the kernel lets nobody reach it */
#define WEB_FIELDS_MAX 64             /* of a request's head: browsers send some 15 */
#define WEB_HEAD_BYTES_MAX 8192u      /* of one, with the cookies of all programs at 127.0.0.1 */
#define WEB_IDLE_MS 60000             /* without a request for so long, a connection is closed */
#define WEB_LINKS_MAX 8               /* given and not used yet */
#define WEB_LINK_S 600ull             /* until a link is too old */
#define WEB_KNOWN_MAX 32              /* browsers that may come back */
#define WEB_BROWSERS_MAX 16           /* open at once: each has memory for a message */
#define WEB_MESSAGE_BYTES_MAX 32768u  /* either way: half of what a connection takes at once */
#define WEB_KEYS_BYTES 4096u          /* of a terminal, typed or pasted ahead of its session */

static_assert((SESSION_REPLAY_BYTES & (SESSION_REPLAY_BYTES - 1)) == 0, "positions wrap by masking");
static_assert(MAILBOX_DATAGRAM_BYTES_MAX / 1480 < ABI_FRAME_SLOTS_LOW, "who waits for room for a datagram has it then");
static_assert(THREADS_PROGRAM_SESSION_MAX < THREADS_PROGRAM_MAX, "one session cannot take all");
static_assert(THREADS_FILES_KEPT < THREADS_EXEC_MAX, "programs have some places");
static_assert(THREAD_PROGRAM_STACK_BYTES % ABI_PAGE_BYTES == 0 && THREAD_SESSION_STACK_BYTES % ABI_PAGE_BYTES == 0, "whole pages");

#endif
