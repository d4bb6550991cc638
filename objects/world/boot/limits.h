/* Bounds of booting and shutting down, each with its reason. */
#ifndef OBJECTS_WORLD_BOOT_LIMITS_H
#define OBJECTS_WORLD_BOOT_LIMITS_H

#define ARRIVAL_PORTS_BYTES_MAX 256 /* of their list: 32, as the command takes them, and more */

#define BOOT_PREPARE_S 60       /* clients wait no longer for a manager that may be broken */
#define BOOT_STOP_S 300         /* for all services to stop; one has 90 s unless its unit says */
#define BOOT_TERMINATE_S 10     /* from SIGTERM to SIGKILL, as container engines have it */
#define BOOT_KILL_S 10          /* Python may keep starting programs */
#define BOOT_STEADY_S 60        /* a process 1 that ran so long did not end at once */
#define BOOT_QUICK_DEATHS_MAX 3 /* in a row: then the system stays halted */

#endif
