#include "objects/linux/mounts/volume.h"

#include <linux/stat.h>
#include <stdlib.h>

#include "objects/core/state.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/lib/ida.h"
#include "objects/linux/lib/table_use.h"

static struct volume volumes[VOLUME_TYPES];
static struct inode volume_roots[VOLUME_TYPES]; /* but for the first one's */
static uint32_t last_volume_number;             /* of those that are not from volume_ids */
STATE_VARIABLE(struct ida, volume_ids);
STATE_VARIABLE(uint32_t, volume_count); /* that have one of them */
STATE_VARIABLE(struct volume, cgroup_volume);
STATE_VARIABLE(struct inode, cgroup_volume_root);

static uint32_t new_number(void)
{
    STATE(volume_count)++;
    return ida_alloc(&STATE(volume_ids), last_volume_number);
}

/* One id is left for the cgroup volume. */
static struct volume *allocate(void)
{
    return STATE(volume_count) + 1 < IDA_IDS ? malloc(sizeof(struct volume)) : NULL;
}

static void begin(struct volume *volume, enum volume_type type, struct inode *root)
{
    uint32_t rights = type == VOLUME_QUEUES                                ? 01777
                      : type == VOLUME_DEVICES || type == VOLUME_TERMINALS ? 0755
                                                                           : 0555;
    *volume = (struct volume){.type = type, .number = new_number(), .root = root, .inodes = 1};
    *root = (struct inode){
        .mode = S_IFDIR | rights, .ino = 1, .nlink = 1, .parent = root, .volume = volume};
    inode_touch(root);
}

void volumes_init(struct inode *root)
{
    volumes[VOLUME_MEMORY] = (struct volume){.number = 1, .root = root};
    last_volume_number = 1;
    for (unsigned type = VOLUME_MEMORY + 1; type < VOLUME_TYPES; type++)
        begin(&volumes[type], type, &volume_roots[type]);
    volume_enlist(&volumes[VOLUME_DEVICES]);
}

struct volume *volume_of_type(enum volume_type type)
{
    if (type != VOLUME_CGROUPS)
        return &volumes[type];
    if (STATE(cgroup_volume).root == NULL)
        begin(&STATE(cgroup_volume), type, &STATE(cgroup_volume_root));
    return &STATE(cgroup_volume);
}

struct volume *volume_of(const struct inode *inode)
{
    return inode->volume != NULL ? inode->volume : &volumes[VOLUME_MEMORY];
}

const struct pid_namespace *volume_pid_namespace(const struct inode *inode)
{
    const struct inode *shown = volume_of(inode)->pid_namespace;
    return shown == NULL ? NULL : shown->bound;
}

const char *volume_type_name(enum volume_type type)
{
    static const char *const names[VOLUME_TYPES_ALL] = {
        [VOLUME_MEMORY] = "tmpfs",   [VOLUME_PROC] = "proc",        [VOLUME_DEVICES] = "devtmpfs",
        [VOLUME_SYSTEM] = "sysfs",   [VOLUME_TERMINALS] = "devpts", [VOLUME_QUEUES] = "mqueue",
        [VOLUME_CGROUPS] = "cgroup2"};
    return names[type];
}

bool volume_is_for_programs(const struct volume *volume)
{
    return volume->type == VOLUME_MEMORY || volume->type == VOLUME_DEVICES;
}

struct volume *volume_new(void)
{
    struct volume *volume = allocate();
    struct inode *root = volume == NULL ? NULL : inode_new(S_IFDIR | 01777);
    if (root == NULL) {
        free(volume);
        return NULL;
    }
    *volume = (struct volume){.number = new_number(), .root = root, .inodes = 1};
    root->nlink = 1;
    root->parent = root;
    root->volume = volume;
    volume_enlist(volume);
    return volume;
}

void volume_enlist(struct volume *volume)
{
    struct volume *first = &volumes[VOLUME_MEMORY];
    if (volume == first || volume->link != NULL || !volume_is_for_programs(volume))
        return;
    volume->link = &first->next;
    volume->next = first->next;
    if (volume->next != NULL)
        volume->next->link = &volume->next;
    first->next = volume;
}

struct volume *volume_new_of_type(enum volume_type type)
{
    struct volume *volume = allocate();
    struct inode *root = volume == NULL ? NULL : malloc(sizeof *root);
    if (root == NULL) {
        free(volume);
        return NULL;
    }
    begin(volume, type, root);
    return volume;
}

void volume_clear(struct volume *volume)
{
    struct inode *root = volume->root;
    if (volume == volume_of_type(volume->type))
        return;
    while (root->first != NULL)
        directory_remove(root, root->first->name);
    inode_put(volume->pid_namespace);
    volume->pid_namespace = NULL;
    volume->root = NULL;
    root->nlink = 0;
    inode_release(root);
}

void volume_join(struct inode *inode, const struct inode *dir)
{
    struct volume *volume = dir->volume;
    if (volume == NULL || inode->volume != NULL)
        return;
    inode->volume = volume;
    volume->inodes++;
    volume->pages += inode->pages.count;
}

void volume_leave(struct inode *inode)
{
    struct volume *volume = inode->volume;
    if (volume == NULL || --volume->inodes > 0)
        return;
    if (volume->link != NULL)
        *volume->link = volume->next;
    if (volume->next != NULL)
        volume->next->link = volume->link;
    STATE(volume_count) -= volume->number > last_volume_number;
    ida_free(&STATE(volume_ids), last_volume_number, volume->number);
    free(volume);
}

bool volume_lacks_pages(const struct volume *volume)
{
    return volume != NULL && volume->pages_max != 0 && volume->pages >= volume->pages_max;
}

bool volume_lacks_inodes(const struct volume *volume)
{
    return volume != NULL && volume->inodes_max != 0 && volume->inodes >= volume->inodes_max;
}

struct table_use table_use_file_systems(void)
{
    return (struct table_use){STATE(volume_count), IDA_IDS};
}
