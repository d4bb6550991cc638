/* Bounds and defaults of containers, each with its reason. */
#ifndef OBJECTS_PROGRAMS_CONTAINER_LIMITS_H
#define OBJECTS_PROGRAMS_CONTAINER_LIMITS_H

/* Docker's defaults. */
#define SHM_BYTES (64 << 20)
#define STOP_GRACE_MS 10000
#define RESTART_PAUSE_MS 100 /* doubles with each exit in a row */
#define RESTART_PAUSE_MS_MAX 60000
#define RESTART_STEADY_MS 10000 /* a run this long resets the backoff */
#define CHECK_INTERVAL_MS 30000
#define CHECK_TIMEOUT_MS 30000
#define CHECK_RETRIES 3
#define CHECK_OUTPUT_BYTES 4096

#define EDITS_NAMED_MAX 50 /* changed files, and as many conflicts; more are only counted */
#define EDITS_PIECE_BYTES (64 << 10) /* read at once; holds any symbolic link */

/* The DNS server of one container. */
#define DNS_TTL_S 10             /* an `up` can give a name to another service */
#define DNS_QUERY_BYTES_MAX 1232 /* a question has at most 271; the rest is for EDNS options */
#define DNS_SERVERS_MAX 3        /* as in resolv.conf(5) */
#define DNS_FORWARDS_MAX 128     /* by UDP at once; each takes two of the world's 1,024 sockets */
#define DNS_CONNECTIONS_MAX 16   /* further clients wait in the backlog */
#define DNS_NEXT_SERVER_MS 2000  /* the third is asked before a client's 5 s are over */
#define DNS_WAIT_MS 10000        /* for the last server, and for a client over TCP */
#define DNS_ACCEPT_PAUSE_MS 100  /* while the world has no socket left */

#define ONE_OFF_START_S 120 /* for the command to start the container that it has created */

#define OUTPUT_LOG_BYTES (1 << 20) /* a log is then rotated; a follower may lag as much */
#define LOGS_TURN_LINES 4096       /* printed before silent containers are read again */
#define LOGS_BATCH_MS 50           /* a follower wakes no more often */

/* While `up` waits. */
#define ROLLOUT_POLL_MS 100
#define ROLLOUT_CHECK_PAUSE_MS 500 /* or twice the check's duration, which leaves time to start */
#define ROLLOUT_SETTLE_MS 2000     /* minimum uptime of a service without a health check */
#define ROLLOUT_LISTEN_MS 20000    /* its time to listen on a published port */
#define ROLLOUT_RESTARTS_MAX 7 /* 13 s of pauses, for a program that exits until another is up */
#define ROLLOUT_SETUP_MS_MAX \
    60000                     /* for a healthy server to listen; a worker of its image never does */
#define ROLLOUT_UNIT_MS 90000 /* for the manager to run a unit: systemd's own timeout */
#define ROLLOUT_PROGRESS_MS 10000
#define ROLLOUT_LOG_LINES "15" /* shown of a service that failed */

#endif
