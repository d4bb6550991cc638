/* What a reboot takes back of the things that outlive their processes. */
#ifndef OBJECTS_LINUX_NAMESPACES_RESET_H
#define OBJECTS_LINUX_NAMESPACES_RESET_H

/* Call it when the programs have ended. All control groups and IPC objects are removed, and all
 * mounts, with the files of each tmpfs. Then the mounts of a new world are made, /sys/fs/cgroup
 * among them. A process that is left moves to the root control group. Needs no task; never waits. */
void namespaces_reset(void);

#endif
