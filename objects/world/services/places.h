/* Paths and constants shared by the world and `systemctl`. */
#ifndef OBJECTS_WORLD_SERVICES_PLACES_H
#define OBJECTS_WORLD_SERVICES_PLACES_H

#define SERVICES_PROGRAM "/usr/lib/eidolon/systemctl"
#define SERVICES_ENVIRONMENT "/etc/eidolon/environment" /* NAME=VALUE a line, without quoting */
#define SERVICES_UNITS "/etc/systemd/system"
#define SERVICES_MAIN "main.service" /* an image's program */
#define SERVICES_STATE "/run/eidolon"
#define SERVICES_STARTING SERVICES_STATE "/starting" /* exists until boot's services are up */
#define SERVICES_LOGS "/var/log/services"

#define SERVICES_RUNTIME_UNITS "/run/systemd/system"
#define SERVICES_SUPERVISOR "service-keeper"         /* the program's name as a supervisor */
#define SERVICES_SIGN "Services of an Eidolon world" /* in every release's binary */
#define SERVICES_LOCK "lock" /* SERVICES_STATE/UNIT.lock is locked while it has a supervisor */

/* Index, from 0, of the supervisor's process id in SERVICES_STATE/UNIT.state. */
#define SERVICES_SUPERVISOR_FIELD 5
#define SERVICES_LOG_BYTES (256u << 10) /* of NAME.log, which then becomes NAME.log.1 */
#define SERVICES_OTHERS_LOG "messages"  /* the NAME for syslog messages from outside services */

#define SERVICES_INIT "/usr/lib/eidolon/init" /* a link to the program (systemctl/init.h) */
#define SERVICES_COMMANDS "/usr/local/sbin"   /* has the links `reboot`, `poweroff` and `halt` */
#define SERVICES_UTMP "/run/utmp"

#define SERVICES_LIST_TLS "list-tls"         /* the argument for systemctl/tls_services.h */
#define SERVICES_LIST_REFUSED "list-refused" /* ... and for systemctl/refused.h */

#define SERVICES_LOGIN "login-session"   /* the program's name for systemctl/login_session.h */
#define SERVICES_RUNUSER "/sbin/runuser" /* or that below /usr */

#define SYSTEMD_PROGRAM "/lib/systemd/systemd" /* or that below /usr */
#define SYSTEMD_SOCKET "/run/systemd/private"
#define SERVICES_NO_SYSTEMD "/etc/eidolon/no-systemd" /* if it exists, systemd is not started */
#define SERVICES_FAILED SERVICES_STATE "/failed"      /* systemd's failed units, one a line */
#define SERVICES_FAILED_NEXT SERVICES_FAILED ".next"  /* exists while that is outdated */

/* SERVICES_STATE/UNIT.restarts exists if systemd has restarted the unit. */
#define SERVICES_RESTARTS "restarts"

/* The option of prctl(2) by which the program asks the world; it needs CAP_SYS_BOOT. Running
 * programs keep these numbers. */
#define SERVICES_CONTROL 0x45494e49
enum services_request {
    SERVICES_REBOOT,        /* stop all programs gracefully, and boot */
    SERVICES_HALT,          /* ... and do not boot */
    SERVICES_COUNT_REBOOTS, /* returns 0 during the first boot */
    SERVICES_PREPARED,      /* /run is that of this boot: clients' programs may start */
    SERVICES_FORK_INIT,     /* the caller's next child is an image's program, and process 1 */
    SERVICES_NOTE_FAILURES, /* the set of failed units may have changed */
};

/* A drop-in below SERVICES_RUNTIME_UNITS that sorts last: the unit's supervisor runs a replaced
 * binary (systemctl/handover.h). */
#define SERVICES_HANDOVER "~eidolon-upgrade.conf"
#define SERVICES_HANDOVER_OPTION "--take-over"

/* Bounds of SERVICES_ENVIRONMENT. */
#define SERVICES_VARIABLES_MAX 4096u             /* each is compared with all before it */
#define SERVICES_VARIABLE_BYTES_MAX (128u << 10) /* execve(2) refuses a longer one */
#define SERVICES_VARIABLES_FAULT "it has more than 4096 variables, or one of more than 128 KiB"

#endif
