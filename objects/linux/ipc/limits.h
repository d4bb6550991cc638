/* IPC limits. Everything but shared memory segments uses the Linux layer's common heap. */
#ifndef OBJECTS_LINUX_IPC_LIMITS_H
#define OBJECTS_LINUX_IPC_LIMITS_H

#define IPC_IDS_MAX 32000 /* objects per kind, as on Linux; untouched slots cost nothing */
#define SEGMENTS_MAX 4096 /* SHMMNI, as on Linux */
#define SEGMENT_BYTES_MAX (UINT64_MAX - (1u << 24)) /* SHMMAX, as on Linux */
#define IPC_IDS_PART_LINES 64                       /* lines of /proc/sysvipc generated at a time */

#define SEMAPHORES_MAX 32000         /* SEMMSL, as on Linux */
#define SEMAPHORES_ALL_MAX 524288    /* 8 MiB; PostgreSQL takes one for each client */
#define SEMAPHORE_OPERATIONS_MAX 500 /* SEMOPM, as on Linux */
#define SEMAPHORE_VALUE_MAX 32767    /* SEMVMX, as on Linux */
/* All SEM_UNDO records. Every exit scans them, so each is charged UNDO_RECORD_BYTES extra. */
#define UNDO_ALL_BYTES_MAX (16u << 20)
#define UNDO_RECORD_BYTES 128

#define MESSAGE_BYTES_MAX 8192              /* System V and POSIX default, as on Linux */
#define MESSAGES_BYTES_USUAL 16384          /* MSGMNB; root may raise it */
#define MESSAGES_ALL_BYTES_MAX (16u << 20)  /* in all queues: 1,024 full ones */
#define QUEUES_MAX 256                      /* a user's POSIX queues; root may have more */
#define QUEUE_MESSAGES_USUAL 10             /* Linux's default, and the unprivileged limit */
#define QUEUE_MESSAGES_MAX 65536            /* for root, as on Linux */
#define QUEUE_MESSAGE_BYTES_MAX (16u << 20) /* for root, as on Linux */
#define QUEUE_PRIORITIES 32768              /* MQ_PRIO_MAX */

#endif
