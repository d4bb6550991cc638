/* Bounds of control groups, with their reasons. */
#ifndef OBJECTS_LINUX_CGROUPS_LIMITS_H
#define OBJECTS_LINUX_CGROUPS_LIMITS_H

#define CGROUPS_MAX 1024           /* twice PROCESSES_STATIC; 10 KB each, with its files */
#define CGROUP_DEPTH_MAX 16        /* systemd uses six levels; each charge walks up to the root */
#define CGROUP_WRITE_BYTES_MAX 256 /* per write to an interface file: a few words */
#define CGROUP_PIDS_MAX 4194304    /* the highest number that Linux takes for pids.max */
/* OOM killer runs when memory.max is lowered; page faults in the group do the rest. */
#define CGROUP_OOM_STEPS_MAX 16

#endif
