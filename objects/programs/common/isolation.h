/* The steps that isolate a container, and a service with a sandbox (systemctl/sandbox). Errors are
 * fatal. `root` is an open directory, in which a `target` is resolved, and created if missing. */
#ifndef OBJECTS_PROGRAMS_COMMON_ISOLATION_H
#define OBJECTS_PROGRAMS_COMMON_ISOLATION_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/mount.h>

#define HARMLESS (MS_NOSUID | MS_NODEV | MS_NOEXEC)
#define CGROUPS "/sys/fs/cgroup"

/* A path that leads to the open file. */
const char *path_of_descriptor(int descriptor);

void mount_new(int root, const char *target, const char *type, unsigned long flags,
               const char *options);
/* `flags`: 0 or MS_REC. */
void mount_bind(int root, const char *source, const char *target, unsigned long flags);
/* Makes a mount nodev, so that devices that a program makes for itself do not open. */
void mount_restrict(int root, const char *target, bool read_only);
/* `options` are those of mount(8), which may undo HARMLESS. */
void mount_tmpfs(int root, const char *target, const char *options, bool read_only);
/* A /dev with the harmless devices, and terminals of its own. */
void mount_devices(int root);

/* Brings `lo` up in the network namespace of the socket `control`. */
void loopback_bring_up(int control);

/* Removes all but `kept` from the bounding set, and returns what that has then. */
uint64_t capabilities_bound(uint64_t kept);

/* A world of an earlier release may lack the hierarchy. */
void cgroup_mount(void);
/* Moves the caller into a child of the root group, which is created if it is missing. The limits
 * are for memory.max and pids.max; NULL: none. */
void cgroup_enter(const char *directory, const char *memory_bytes_max, const char *pids_max);

#endif
