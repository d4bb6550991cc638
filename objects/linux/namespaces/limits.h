/* Bounds of namespaces, with their reasons. */
#ifndef OBJECTS_LINUX_NAMESPACES_LIMITS_H
#define OBJECTS_LINUX_NAMESPACES_LIMITS_H

/* Total for all kinds: four times PROCESSES_STATIC. Creating one needs CAP_SYS_ADMIN. */
#define NAMESPACES_MAX 2048

#define PID_NAMESPACE_DEPTH_MAX 32 /* below the first, as on Linux */
/* After so many new tasks a PID namespace looks for pids that are no longer in use. Until the sweep
 * after that, SO_PEERCRED and IPC_STAT can still name a process that is gone. */
#define PIDS_A_SWEEP 256

#endif
