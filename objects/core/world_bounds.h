/* The world's capacities (objects/core/limits.h), chosen to exceed what servers use. */
#ifndef OBJECTS_CORE_WORLD_BOUNDS_H
#define OBJECTS_CORE_WORLD_BOUNDS_H

#define THREADS_PROGRAM_MAX 4096
/* The static pools. They grow with the world, as do heap and segments (objects/network/pools.h). */
#define NETWORK_CONNECTIONS_MAX 4688
#define NETWORK_LISTENERS_MAX 1026
#define NETWORK_MAILBOXES_MAX 1032 /* UDP and ICMP sockets */
/* Routers' advertisements beyond these limits are ignored. */
#define IPV6_ADDRESSES_MAX 4 /* link-local, global, unique local, and one that is expiring */
#define IPV6_PREFIXES_MAX 5
#define IPV6_ROUTERS_MAX 3
#define IPV6_NEIGHBOURS_MAX 32 /* a stale entry is evicted, and resolved again when needed */
#define DGRAM_QUEUED_MAX 256   /* per receive queue: about 200 fill one on Linux */
/* lwIP's pools; unused parts cost nothing. They fit 4,096 connections with one segment in each
 * direction. No socket takes more than remains for the others (network.h). */
#define NETWORK_BUFFERS_MAX 8192 /* received frames: 13 MB */
#define NETWORK_HEAP_BYTES (16 * 1024 * 1024)
#define NETWORK_SEGMENTS_MAX 16384
#define NETWORK_FIRST_WAIT_MS 1000 /* initial retransmission timeout, as on Linux (RFC 6298) */
/* A client's first line, which may hold a command line. */
#define VIEWER_GREETING_BYTES_MAX 4096

#endif
