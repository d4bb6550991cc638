/* Bounds of booting and shutting down, each with its reason. */
#ifndef OBJECTS_WORLD_BOOT_LIMITS_H
#define OBJECTS_WORLD_BOOT_LIMITS_H

#define ARRIVAL_PORTS_BYTES_MAX 256 /* text of the port list: fits the command's 32 */

#define BOOT_PREPARE_S 60       /* clients wait no longer for a manager that may be broken */
#define BOOT_MANAGER_S 600      /* for what cannot work without it; a busy emulator takes minutes */
#define BOOT_STOP_S 300         /* for all services to stop; one has 90 s unless its unit says */
#define BOOT_TERMINATE_S 10     /* from SIGTERM to SIGKILL, as in container engines */
#define BOOT_KILL_S 10          /* Python may keep starting programs */
#define BOOT_STEADY_S 60        /* an earlier exit of process 1 is a quick death */
#define BOOT_QUICK_DEATHS_MAX 3 /* in a row: then the system stays halted */

#endif
