/* Whether the root file system has been uploaded through port 7000 (port_archive.c). */
#ifndef OBJECTS_WORLD_BOOT_SYSTEM_H
#define OBJECTS_WORLD_BOOT_SYSTEM_H

#include <stdbool.h>

#define SYSTEM_MISSING "this world has no system yet; to bring it: eidolon start DIR"

extern enum rootfs_state { ROOTFS_ABSENT, ROOTFS_UPLOADING, ROOTFS_PRESENT } rootfs_state;

bool system_is_there(void);

#endif
