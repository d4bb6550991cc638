/* Socket limits. The network stack's are in objects/core/limits.h and world_bounds.h. */
#ifndef OBJECTS_LINUX_SOCKETS_LIMITS_H
#define OBJECTS_LINUX_SOCKETS_LIMITS_H

/* Most of this group match Linux's. */
#define MESSAGE_IOVECS_MAX 1024    /* also limits the messages per call */
#define CONTROL_BYTES_MAX 20480u   /* ancillary data per sendmsg(2) */
#define PASSED_MAX 253             /* Linux's SCM_MAX_FD */
#define UDP_SEGMENTS_MAX 64u       /* per call with UDP_SEGMENT */
#define UDP_GROUP_SEGMENTS_MAX 2u  /* to many receivers: each may visit all sockets */
#define FIN_TIMEOUT_S 60           /* tcp_fin_timeout, the default of TCP_LINGER2 */
#define QUOTED_BYTES_MAX 520       /* datagram bytes quoted in an ICMP error */
#define PRIORITY_OF_ALL_MAX 6u     /* SO_PRIORITY without a capability */
#define ADDRESS_BYTES_MAX 128      /* struct sockaddr_storage */
#define ADDRESS_UNIX_BYTES_MAX 110 /* struct sockaddr_un */
#define SEND_BUFFER_BYTES 212992   /* wmem_default, and rmem_default */

/* A raised SO_SNDBUF adds the request, up to SEND_MORE_BYTES_SURE, plus 1/32 of the request. The
 * total is at most 319 KiB, which fits TCP's segment queue. */
#define SEND_MORE_BYTES_SURE (128u << 10)
#define SEND_MORE_PARTS 32u
#define SEND_CHUNK_BYTES 65536u /* stream data passed to a connection at a time */
#define OPTIONS_MAX 96          /* stored per socket: about 85 are known */
#define OPTION_WORDS_MAX 58     /* fits the longest option, TCP_INFO */
#define CMSGS_MAX 8             /* control messages that one datagram can carry */
#define CMSG_BYTES_MAX 44       /* sock_extended_err and the offender's address */

#define NETLINK_MESSAGE_BYTES_MAX 1024  /* per reply: a link takes about 450 */
#define NETLINK_QUEUED_BYTES_MAX 65536u /* per socket: ten full dumps */

#define FILTER_INSTRUCTIONS_MAX 65536u /* in all filters: a broadcast may run them all */

#define SOCKETS_MAX 131072u         /* in total: bind(2) and /proc scan them */
#define CALL_CHUNK_BYTES (1u << 20) /* bytes transferred between yields */
#define CALL_CHUNK_MESSAGES 64u     /* messages transferred between yields */

/* Unix domain sockets. */
#define NAME_BUCKETS 4096u             /* hash of abstract names: mean chain length <= 32 */
#define LOST_STEPS_A_CLOSE 512u        /* amortized garbage collection work per close */
#define LOST_INTERVAL_NS 1000000000ull /* until a skipped collection runs */
#define PACKET_COSTS 256u              /* overhead charged to the buffer */
#define PACKET_BYTES_MAX 32768u        /* longer stream writes are split */
#define PACKET_BYTES_SURE 4096u        /* an empty queue always accepts this much */
/* Queued in all Unix sockets: half of the Linux layer's heap in a world of 512 MiB. No socket holds
 * more than remains free, but each may have one packet. */
#define QUEUED_BYTES_MAX (24u << 20)
#define FILES_IN_FLIGHT_MAX 32768u /* SCM_RIGHTS files, which count against no process */

#endif
