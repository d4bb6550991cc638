/* File system limits, with their reasons. Programs rely on those that match Linux's. */
#ifndef OBJECTS_LINUX_FILES_LIMITS_H
#define OBJECTS_LINUX_FILES_LIMITS_H

#define PATH_BYTES_MAX 4096   /* PATH_MAX, with the NUL */
#define NAME_BYTES_MAX 255    /* NAME_MAX, without the NUL */
#define LINKS_FOLLOWED_MAX 40 /* per lookup: Linux's MAXSYMLINKS */
/* A path walk cannot pause. Each directory on it costs WALK_STEP_COST and the bytes of its extended
 * attributes, which its permission check may read: 32,768 plain directories at most. */
#define WALK_COST_MAX (2u << 20)
#define WALK_STEP_COST 64u
/* Depth of a directory's search tree. Only deliberate hash collisions exceed 32. */
#define INDEX_DEPTH_MAX 48u
#define NAMES_OF_FILE_MAX 65000      /* hard links; ext4 has as many */
#define ATTRIBUTE_BYTES_MAX 65536u   /* Linux's XATTR_SIZE_MAX */
#define ATTRIBUTES_BYTES_MAX 131072u /* all xattrs of a file, including names */
#define LEASES_MAX 256               /* in total: each open and close searches them */
#define LOCKS_MAX 131072             /* in total: enough for a server with many clients */
#define CIRCLE_MAX 10                /* depth of deadlock detection, as on Linux */

/* FICLONE copies a page that already has this many clones, so no count overflows. */
#define PAGE_CLONES_MAX 65535u
#define UNSHARE_PAGES_MAX 128u  /* copied for one search of mappings; 1 KiB of stack */
#define CLONE_CHUNK_PAGES 1024u /* cloned between yields */

/* Open files. Descriptor limits are in process/limits.h. */
#define CALL_BYTES_MAX 0x7ffff000u     /* Linux's MAX_RW_COUNT */
#define IOVECS_MAX 1024                /* Linux's UIO_MAXIOV */
#define READ_CHUNK_BYTES (1u << 20)    /* transferred between yields; fits a full pipe */
#define DROP_CHUNK_PAGES 1024u         /* file pages freed between yields */
#define DROP_RETRY_NS 10000000ull      /* background retry while writers are throttled */
#define LISTED_BYTES_MAX (128u << 10)  /* returned by one getdents(2) */
#define CLOSES_AT_ONCE 64              /* descriptors closed between yields */
#define PIPE_BYTES 65536u              /* default capacity, as on Linux */
#define PIPE_BYTES_MAX 1048576u        /* without privilege */
#define PIPE_BYTES_ALLOWED (32u << 20) /* highest fs.pipe-max-size: one heap block */
#define PIPE_PACKETS_MAX 256u          /* each takes a page of PIPE_BYTES_MAX */
#define PIPE_WHOLE_BYTES 4096u         /* PIPE_BUF: the largest atomic write */
#define AIO_RESULTS_MAX 65536u         /* per AIO context, and the default of fs.aio-max-nr */

#define RANDOM_CHUNK_BYTES (128u << 10) /* generated between yields */

/* The kernel log takes 32 KiB. Its messages are rare: a process was killed, a call is absent. */
#define KMSG_RECORDS 128
#define KMSG_TEXT_BYTES 244
#define KMSG_WRITE_BYTES_MAX 992 /* as on Linux */

/* Of tree_removed_inodes. Deleting more objects at once costs one search of all directories. */
#define REMOVED_INODES_MAX 256u

#endif
