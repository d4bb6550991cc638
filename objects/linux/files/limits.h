/* Every bound of the file tree, with its reason. Where Linux has the same one, programs count on it. */
#ifndef OBJECTS_LINUX_FILES_LIMITS_H
#define OBJECTS_LINUX_FILES_LIMITS_H

#define PATH_BYTES_MAX 4096   /* PATH_MAX, with the NUL */
#define NAME_BYTES_MAX 255    /* NAME_MAX, without the NUL */
#define LINKS_FOLLOWED_MAX 40 /* per lookup: Linux's MAXSYMLINKS */
/* A path walk cannot pause. Each directory on it costs WALK_STEP_COST and the bytes of its extended
 * attributes, which its permission check may read: 32,768 plain directories at most. */
#define WALK_COST_MAX (2u << 20)
#define WALK_STEP_COST 64u
/* Of a directory's index. Only names that were made to have one hash come deeper than 32. */
#define INDEX_DEPTH_MAX 48u
#define NAMES_OF_FILE_MAX 65000      /* hard links; ext4 has as many */
#define ATTRIBUTE_BYTES_MAX 65536u   /* of an extended one's value, as on Linux, */
#define ATTRIBUTES_BYTES_MAX 131072u /* ... and of all of a file, with their names */
#define LEASES_MAX 256               /* of all files: each open and close searches them */
#define LOCKS_MAX 65536              /* of all files: a server's with many clients */
#define CIRCLE_MAX 10                /* depth of deadlock detection, as on Linux */

/* Of FICLONE. A page that has so many clones is copied instead, so no count overflows. */
#define PAGE_CLONES_MAX 65535u
#define UNSHARE_PAGES_MAX 128u  /* copied for one search of mappings; 1 KiB of stack */
#define CLONE_CHUNK_PAGES 1024u /* that are cloned before others may run */

/* Of open files; processes have their numbers in process/limits.h. */
#define CALL_BYTES_MAX 0x7ffff000u     /* that one call reads or writes, as on Linux */
#define IOVECS_MAX 1024                /* Linux's UIO_MAXIOV */
#define READ_CHUNK_BYTES (1u << 20)    /* between two of them others run; a pipe has no more */
#define DROP_CHUNK_PAGES 1024u         /* of a file, that are given back before others may run */
#define DROP_RETRY_NS 10000000ull      /* ... when no task does it, and writers are throttled */
#define LISTED_BYTES_MAX (128u << 10)  /* of a directory, that one call returns */
#define CLOSES_AT_ONCE 64              /* of descriptors, before others may run */
#define PIPE_BYTES 65536u              /* default capacity, as on Linux */
#define PIPE_BYTES_MAX 1048576u        /* without privilege */
#define PIPE_BYTES_ALLOWED (32u << 20) /* as fs.pipe-max-size: the ring is a block of the heap */
#define PIPE_PACKETS_MAX 256u          /* each takes a page of PIPE_BYTES_MAX */
#define PIPE_WHOLE_BYTES 4096u         /* PIPE_BUF: the largest atomic write */
#define AIO_RESULTS_MAX 65536u         /* of one context of io_setup, and by default of all */

#define RANDOM_CHUNK_BYTES (128u << 10) /* that getrandom makes before others run */

/* The kernel log takes 32 KiB. Its messages are rare: a process was killed, a call is absent. */
#define KMSG_RECORDS 128
#define KMSG_TEXT_BYTES 244
#define KMSG_WRITE_BYTES_MAX 992 /* as on Linux */

#endif
