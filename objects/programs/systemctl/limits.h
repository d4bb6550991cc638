/* Bounds and places of services, each with its reason. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_LIMITS_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_LIMITS_H

#define POOL_BYTES (16u << 20)  /* all that a run reads and makes; untouched, it costs nothing */
#define UNIT_NAME_BYTES_MAX 200 /* with what is put behind it, it is a file's name */
#define JOB_UNITS_MAX 512       /* started at once: a world has no more processes */
#define FAMILY_MAX 4096         /* processes that are looked through; more than a world has */

/* A file's length is bounded in text_form.h. */
#define UNIT_SETTINGS_MAX 16384u /* of a unit with its drop-ins: each look-up reads them all */
#define VARIABLES_MAX 16384u     /* of a command: each is compared with all before it */
#define WARNINGS_MAX 8u          /* about one unit or its variables: more would fill the log */
#define UNSUPPORTED_MAX 128u     /* settings that one warning names: a sandboxed unit has 40 */

#define NOTICE_BYTES_MAX 4096u /* of sd_notify(3), as systemd has it */
#define NOTICES_AT_ONCE 64     /* then the keeper looks at its other work */

#define GROUPS_MAX 32         /* of a process, as a world has it */
#define DYNAMIC_ID_MIN 61184u /* the range of DynamicUser=, as systemd.exec(5) has it */
#define DYNAMIC_ID_MAX 65519u

#define LOG_PIECE_BYTES 16384u
#define STATUS_LINES 10

#define TIMEOUT_MS 90000u     /* for a start or a stop, unless the unit says; as systemd has it */
#define PID_FILE_MS 50u       /* between looks for it, while a service starts */
#define RESTART_MS 100u       /* before the next start, unless the unit says; likewise */
#define STEADY_MS 10000u      /* who ran so long did not end at once */
#define QUICK_ENDS_FREE 5u    /* in a row; behind each further one the pause is twice as long, */
#define RESTART_MS_MAX 60000u /* ... up to this */
#define QUICK_FAILURES_MAX 8u /* in a row, by itself: then one without `Restart=` is left alone */

#define BOOT_AWAIT_S 300u /* `eidolon world reboot` waits no longer for services to start */

#endif
