/* Every bound of sockets, with its reason. Those of the network are in objects/core/limits.h and in
 * objects/core/world_bounds.h. */
#ifndef OBJECTS_LINUX_SOCKETS_LIMITS_H
#define OBJECTS_LINUX_SOCKETS_LIMITS_H

/* As Linux has them. */
#define MESSAGE_IOVECS_MAX 1024    /* and messages of one call */
#define CONTROL_BYTES_MAX 20480u   /* of ancillary data in one sendmsg */
#define PASSED_MAX 253             /* files in one message */
#define UDP_SEGMENTS_MAX 64u       /* of one call with UDP_SEGMENT */
#define UDP_GROUP_SEGMENTS_MAX 2u  /* to many: each may go through all sockets and filters */
#define FIN_TIMEOUT_S 60           /* tcp_fin_timeout, the default of TCP_LINGER2 */
#define QUOTED_BYTES_MAX 520       /* of a datagram, quoted in an ICMP error */
#define PRIORITY_OF_ALL_MAX 6u     /* SO_PRIORITY without a capability */
#define ADDRESS_BYTES_MAX 128      /* of any family, */
#define ADDRESS_UNIX_BYTES_MAX 110 /* ... and of AF_UNIX */
#define SEND_BUFFER_BYTES 212992   /* wmem_default, and rmem_default */

/* A connection whose program asks for a larger send buffer gets so much of it whole, and of all a part:
 * 319 KiB at most with its usual room, which the queue of its segments holds. */
#define SEND_MORE_BYTES_SURE (128u << 10)
#define SEND_MORE_PARTS 32u
#define SEND_CHUNK_BYTES 65536u /* of a stream's data, taken at once: what a connection takes */
#define OPTIONS_MAX 96          /* that are kept of each socket: some 85 are known */
#define OPTION_WORDS_MAX 58     /* of the longest one, TCP_INFO */
#define CMSGS_MAX 8             /* beside a datagram: so many kinds can come together */
#define CMSG_BYTES_MAX 44       /* sock_extended_err and the offender's address */

#define NETLINK_MESSAGE_BYTES_MAX 1024  /* of an answer: a link's has some 450 */
#define NETLINK_QUEUED_BYTES_MAX 65536u /* per socket: ten full dumps */

#define FILTER_INSTRUCTIONS_MAX 65536u /* of all socket filters: a broadcast may run them all */

#define SOCKETS_MAX 65536u          /* of all kinds: binding a port and /proc go through them */
#define CALL_CHUNK_BYTES (1u << 20) /* that one call sends or receives before others run, */
#define CALL_CHUNK_MESSAGES 64u     /* ... or so many messages */

/* Unix domain sockets. */
#define NAME_BUCKETS 4096u             /* of abstract names: 16 in each at most, on average */
#define LOST_STEPS_A_CLOSE 512u        /* of garbage collection, on average */
#define LOST_INTERVAL_NS 1000000000ull /* until a skipped collection runs */
#define PACKET_COSTS 256u              /* overhead charged to the buffer */
#define PACKET_BYTES_MAX 32768u        /* of a stream: more goes in several */
#define PACKET_BYTES_SURE 4096u        /* of a stream, when much waits elsewhere */
/* Queued in all Unix sockets: half of the Linux layer's heap in a world of 512 MiB. No socket holds
 * more than remains free, but each may have one packet. */
#define QUEUED_BYTES_MAX (24u << 20)
#define FILES_IN_FLIGHT_MAX 16384u /* each keeps something open that no process counts */

#endif
