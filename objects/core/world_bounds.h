/* What the world has room for (objects/core/limits.h): more than servers open. */
#ifndef OBJECTS_CORE_WORLD_BOUNDS_H
#define OBJECTS_CORE_WORLD_BOUNDS_H

#define THREADS_PROGRAM_MAX 4096
/* The static pool. It grows with the world, as do heap and segments (objects/network/pools.h). */
#define NETWORK_CONNECTIONS_MAX 4688
/* What routers advertise beyond these is left aside. */
#define IPV6_ADDRESSES_MAX 4 /* of the link; a global and a local one, and one that ends */
#define IPV6_PREFIXES_MAX 5
#define IPV6_ROUTERS_MAX 3
#define IPV6_NEIGHBOURS_MAX 32 /* one that was not heard of lately gives way, and is asked again */
#define NETWORK_LISTENERS_MAX 1026 /* 1,024 of programs, and ports 7000 and 22 */
#define NETWORK_MAILBOXES_MAX 1032 /* 1,024 of programs, and one for each lookup */
#define MAILBOX_DATAGRAMS_MAX 256  /* not taken yet: some 200 fill a socket's buffer on Linux */
/* Of lwIP. What is not used costs nothing; 4,096 connections with a request and an answer of a
 * segment each have room. Nobody takes more than what is left for others (network.h). */
#define NETWORK_BUFFERS_MAX 8192 /* frames that came: 13 MB */
#define NETWORK_HEAP_BYTES (16 * 1024 * 1024)
#define NETWORK_SEGMENTS_MAX 16384
#define NETWORK_FIRST_WAIT_MS 1000 /* until a new connection asks again, as on Linux (RFC 6298) */
/* Of a first line: it may be a program's. */
#define VIEWER_GREETING_BYTES_MAX 4096

#endif
