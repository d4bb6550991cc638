#include "objects/world/boot/system.h"

enum rootfs_state rootfs_state;

bool system_is_there(void)
{
    return rootfs_state == ROOTFS_PRESENT;
}
