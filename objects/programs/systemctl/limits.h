/* Limits and defaults of the service manager, each with its reason. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_LIMITS_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_LIMITS_H

#define UNIT_NAME_BYTES_MAX 200 /* must fit a file name, with a suffix */
#define JOB_UNITS_MAX 512       /* started at once */
#define FAMILY_MAX 4096         /* processes of a service; a world has no more */

/* A file's length is bounded in text_form.h. */
#define UNIT_SETTINGS_MAX 16384u /* of a unit with its drop-ins: each look-up reads them all */
#define VARIABLES_MAX 16384u     /* of a command: each is compared with all before it */
#define WARNINGS_MAX 8u          /* about one unit or its variables: more would fill the log */
#define UNSUPPORTED_MAX 128u     /* settings that one warning names */

#define PATH_RULES_MAX 256      /* of a sandbox: each takes a mount, and a namespace has 1,024 */
#define REQUEST_BYTES_MAX 16384 /* the arguments of `systemctl` within a sandbox */

#define NOTICE_BYTES_MAX 4096u /* per sd_notify(3) message, as in systemd */
#define NOTICES_AT_ONCE 64     /* then the supervisor handles its other events */

#define GROUPS_MAX 32         /* per process: the world's limit */
#define DYNAMIC_ID_MIN 61184u /* the range of DynamicUser=, as systemd.exec(5) has it */
#define DYNAMIC_ID_MAX 65519u

#define LOG_PIECE_BYTES 16384u
#define STATUS_LINES 10

#define TIMEOUT_MS 90000u     /* default start and stop timeout, as in systemd */
#define PID_FILE_MS 50u       /* PIDFile= polling interval during a start */
#define RESTART_MS 100u       /* default RestartSec=, as in systemd */
#define STEADY_MS 10000u      /* a shorter run counts as a quick exit */
#define QUICK_ENDS_FREE 5u    /* quick exits in a row before the delay starts to double */
#define RESTART_MS_MAX 60000u /* the longest restart delay */
#define QUICK_FAILURES_MAX 8u /* in a row; then a unit without `Restart=` stays down */

#define BOOT_AWAIT_S 300u /* `eidolon world reboot` waits no longer for services to start */

#define LOGIN_SESSION_S 120           /* for PAM to open a session: sshd's LoginGraceTime */
#define LOGIN_REPORT_BYTES_MAX 65536u /* of the variables that PAM sets */

#endif
