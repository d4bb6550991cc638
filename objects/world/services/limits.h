/* Limits of this directory, each with its reason. */
#ifndef OBJECTS_WORLD_SERVICES_LIMITS_H
#define OBJECTS_WORLD_SERVICES_LIMITS_H

#define OWN_TEXT_BYTES_MAX (1u << 20) /* files are read whole; a longer one is ignored */

#define SYSLOG_MESSAGE_BYTES_MAX 8192 /* the rest is dropped, as by rsyslog */
#define SYSLOG_ANCESTORS_MAX 32       /* searched for a sender's supervisor */

#define FAILURES_NAMED_MAX 16 /* these names must fit the 4 KiB reply to `status` */
#define FAILURE_NAME_BYTES_MAX 127

#define CRASH_LOOP_RESTARTS 5        /* systemd's StartLimitBurst */
#define CRASH_LOOP_FAILED_RESTARTS 3 /* before the service was given up */
#define CRASH_LOOP_STEADY_S 60       /* a slow server may take half of that to crash again */
#define CRASH_SCAN_MS 250            /* while the world is awake; systemd gives up after 500 ms */
#define CRASH_WATCH_S 5              /* while it is idle, and a service has just restarted */
#define CRASH_SCAN_FILES_MAX 1024    /* per directory: a scan blocks the scheduler */
#define CRASH_SUSPECTS_MAX 32        /* more names than a notice holds */

#define UTMP_RECORDS_MAX 1024      /* a record for each terminal; all are read at a login */
#define WTMP_BYTES_MAX (16u << 20) /* it is memory, and a system may have no logrotate */

#endif
