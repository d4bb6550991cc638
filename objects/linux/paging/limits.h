/* Bounds of paging, with their reasons. */
#ifndef OBJECTS_LINUX_PAGING_LIMITS_H
#define OBJECTS_LINUX_PAGING_LIMITS_H

#define PAGING_CHECK_NS 10000000ull    /* interval of polling the node's miss count */
#define PAGING_ACTIVE_NS 5000000000ull /* after a miss, more are likely for so long */

/* While the node throttles writers, a task may still write so many pages in a second: more than a
 * server or a control task needs, and a tenth of what a checkpoint saves under emulation. */
#define PAGING_SPARED_PAGES 256u
#define PAGING_UNCHECKED_PAGES 32u /* file pages written between checks for throttling */

/* Waits before one call. Then it runs anyway, as its pages may be evicting each other. */
#define PREFAULT_WAITS_MAX 512u
#define PREFAULT_STREAM_BYTES 65536u /* probed for a pipe or socket: enough for most calls */
#define PREFAULT_ADVICE_SHARE 2      /* one call fetches at most half of the node's cache */

#define READAHEAD_STREAMS 61u /* a prime. Two files in one slot only lose their read-ahead */
#define READAHEAD_PAGES_MIN 8u
#define READAHEAD_PAGES_MAX 256u

#endif
