/* Puts the volumes of earlier forms on the list of all volumes. */
#include "objects/core/state.h"
#include "objects/linux/mounts/mount.h"
#include "objects/linux/mounts/volume.h"

static void enlist_volumes(struct state_memory *memory)
{
    (void)memory;
    for (const struct mount *mount = mount_first(); mount != NULL; mount = mount->next)
        volume_enlist(mount->volume);
}

STATE_CONVERSION(15, volume_list, NULL, enlist_volumes);
