/* Bounds of what the personality does for a system's names and services, each with its reason. */
#ifndef OBJECTS_WORLD_SERVICES_LIMITS_H
#define OBJECTS_WORLD_SERVICES_LIMITS_H

#define OWN_TEXT_BYTES_MAX (1u << 20) /* of a file that is read whole: a longer one is left alone */
#define ARRIVAL_PORTS_BYTES_MAX 256   /* of their list: 32, as the command takes them, and more */

#define SYSLOG_MESSAGE_BYTES_MAX 8192 /* the rest is dropped, as by rsyslog */
#define SYSLOG_ANCESTORS_MAX 32       /* of a sender, among which its keeper is looked for */

#define BOOT_PREPARE_S 60       /* clients wait no longer for a manager that may be broken */
#define BOOT_STOP_S 300         /* for all services to stop; one has 90 s unless its unit says */
#define BOOT_TERMINATE_S 10     /* from SIGTERM to SIGKILL, as container engines have it */
#define BOOT_KILL_S 10          /* Python may keep starting programs */
#define BOOT_STEADY_S 60        /* a process 1 that ran so long did not end at once */
#define BOOT_QUICK_DEATHS_MAX 3 /* in a row: then the system stays halted */

#define FAILURES_NAMED_MAX 16 /* with the next: `status` reads an answer of 4 KiB */
#define FAILURE_NAME_BYTES_MAX 127

#define CRASH_LOOP_RESTARTS 5        /* systemd's StartLimitBurst */
#define CRASH_LOOP_FAILED_RESTARTS 3 /* before the service was given up */
#define CRASH_LOOP_STEADY_S 60       /* a slow server may take half of that to crash again */
#define CRASH_SCAN_MS 250            /* while the world is awake; systemd gives up after 500 ms */
#define CRASH_WATCH_S 5              /* while it is idle, and a service has just restarted */
#define CRASH_SCAN_FILES_MAX 1024    /* of a directory: a scan holds up the scheduler */
#define CRASH_SUSPECTS_MAX 32        /* more names than a notice holds */

#define UTMP_RECORDS_MAX 1024      /* a record for each terminal; all are read at a login */
#define WTMP_BYTES_MAX (16u << 20) /* it is memory, and a system may have no logrotate */

#endif
