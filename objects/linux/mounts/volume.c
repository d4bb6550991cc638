#include "objects/linux/mounts/volume.h"

#include <linux/stat.h>
#include <stdlib.h>

#include "objects/linux/files/tree.h"

static struct volume volumes[VOLUME_TYPES];
static struct node volume_roots[VOLUME_TYPES]; /* but for the first one's */
static uint32_t last_volume_number;

void volumes_init(struct node *root)
{
    for (unsigned type = 0; type < VOLUME_TYPES; type++) {
        struct volume *volume = &volumes[type];
        *volume = (struct volume){.type = type, .number = type + 1, .root = root};
        if (type == VOLUME_MEMORY)
            continue;
        struct node *own = volume->root = &volume_roots[type];
        uint32_t rights = type == VOLUME_QUEUES                          ? 01777
                          : type == VOLUME_PROC || type == VOLUME_SYSTEM ? 0555
                                                                         : 0755;
        *own = (struct node){
            .mode = S_IFDIR | rights, .number = 1, .links = 1, .parent = own, .volume = volume};
        node_touch(own);
        volume->nodes = 1;
    }
    last_volume_number = VOLUME_TYPES;
}

struct volume *volume_of_type(enum volume_type type)
{
    return &volumes[type];
}

struct volume *volume_of(const struct node *node)
{
    return node->volume != NULL ? node->volume : &volumes[VOLUME_MEMORY];
}

const char *volume_type_name(enum volume_type type)
{
    static const char *const names[VOLUME_TYPES] = {
        [VOLUME_MEMORY] = "tmpfs", [VOLUME_PROC] = "proc",        [VOLUME_DEVICES] = "devtmpfs",
        [VOLUME_SYSTEM] = "sysfs", [VOLUME_TERMINALS] = "devpts", [VOLUME_QUEUES] = "mqueue"};
    return names[type];
}

bool volume_is_for_programs(const struct volume *volume)
{
    return volume->type == VOLUME_MEMORY || volume->type == VOLUME_DEVICES;
}

struct volume *volume_new(void)
{
    struct volume *volume = malloc(sizeof *volume);
    struct node *root = volume == NULL ? NULL : node_new(S_IFDIR | 01777);
    if (root == NULL) {
        free(volume);
        return NULL;
    }
    *volume = (struct volume){.number = ++last_volume_number, .root = root, .nodes = 1};
    root->links = 1;
    root->parent = root;
    root->volume = volume;
    return volume;
}

void volume_clear(struct volume *volume)
{
    struct node *root = volume->root;
    if (volume == &volumes[volume->type])
        return;
    while (root->first != NULL)
        folder_remove(root, root->first->name);
    volume->root = NULL;
    root->links = 0;
    node_release(root);
}

void volume_join(struct node *node, const struct node *folder)
{
    struct volume *volume = folder->volume;
    if (volume == NULL || node->volume != NULL)
        return;
    node->volume = volume;
    volume->nodes++;
    volume->pages += node->pages.count;
}

void volume_leave(struct node *node)
{
    if (node->volume != NULL && --node->volume->nodes == 0)
        free(node->volume);
}

bool volume_lacks_pages(const struct volume *volume)
{
    return volume != NULL && volume->pages_max != 0 && volume->pages >= volume->pages_max;
}

bool volume_lacks_nodes(const struct volume *volume)
{
    return volume != NULL && volume->nodes_max != 0 && volume->nodes >= volume->nodes_max;
}
