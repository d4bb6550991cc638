/* What programs are told of mounts and volumes: by statfs, and in /proc. */
#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <linux/magic.h>
#include <linux/stat.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/paths.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/memory/limits.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/misc/text.h"
#include "objects/linux/mounts/calls.h"
#include "objects/linux/mounts/options.h"
#include "objects/linux/procfs/proc.h"

#define FILES_TOLD 1000000 /* where there is no bound but memory */
#define ST_VALID 0x20
#define MQUEUE_MAGIC 0x19800202

/* --- statfs ----------------------------------------------------------------------------------- */

/* As programs have it: struct statfs of Linux, whose members have other names there. */
struct file_system {
    uint64_t type, block_bytes, blocks, free_blocks, available_blocks, files, free_files, id;
    uint64_t name_bytes_max, fragment_bytes, flags, unused[4];
};

static uint64_t type_of(struct spot spot)
{
    static const uint32_t types[VOLUME_TYPES] = {
        [VOLUME_MEMORY] = TMPFS_MAGIC,           [VOLUME_PROC] = PROC_SUPER_MAGIC,
        [VOLUME_DEVICES] = TMPFS_MAGIC,          [VOLUME_SYSTEM] = SYSFS_MAGIC,
        [VOLUME_TERMINALS] = DEVPTS_SUPER_MAGIC, [VOLUME_QUEUES] = MQUEUE_MAGIC};
    uint32_t mode = spot.node->mode;
    if (spot.mount == NULL && (S_ISFIFO(mode) || S_ISSOCK(mode) || (mode & S_IFMT) == 0))
        return S_ISFIFO(mode) ? PIPEFS_MAGIC : S_ISSOCK(mode) ? SOCKFS_MAGIC : ANON_INODE_FS_MAGIC;
    return types[volume_of(spot.node)->type];
}

static uint64_t left_of(uint64_t most, uint64_t used)
{
    return most > used ? most - used : 0;
}

/* The first volume is as large as the world's memory, of which programs use some. */
static void tell_room(const struct volume *volume, struct file_system *told)
{
    uint64_t pages = abi_info()->heap_bytes / PAGE_BYTES;
    uint64_t free = left_of(frames_free(), pages / FRAMES_KEPT_SHARE);
    told->blocks = volume == mount_first()->volume ? pages
                   : volume->pages_max != 0        ? volume->pages_max
                                                   : volume->pages + free;
    told->free_blocks = volume->pages_max != 0 ? left_of(volume->pages_max, volume->pages) : free;
    told->available_blocks = told->free_blocks < free ? told->free_blocks : free;
    told->files = volume->nodes_max != 0 ? volume->nodes_max : volume->nodes + FILES_TOLD;
    told->free_files = left_of(told->files, volume->nodes);
}

static int64_t tell_system(struct spot spot, uint64_t to)
{
    const struct volume *volume = volume_of(spot.node);
    struct file_system told = {.type = type_of(spot),
                               .block_bytes = PAGE_BYTES,
                               .fragment_bytes = PAGE_BYTES,
                               .id = volume->number,
                               .name_bytes_max = NAME_BYTES_MAX,
                               .flags = ST_VALID};
    if (spot.mount != NULL)
        told.flags |= spot.mount->flags | (volume->read_only ? ST_RDONLY : 0u);
    if (told.type == TMPFS_MAGIC)
        tell_room(volume, &told);
    return program_give(to, &told, sizeof told) ? 0 : -EFAULT;
}

int64_t linux_statfs(uint64_t path, uint64_t to)
{
    struct place place;
    int64_t error = path_find(AT_FDCWD, path, true, &place);
    return error != 0 ? error : tell_system(place_spot(&place), to);
}

int64_t linux_fstatfs(int number, uint64_t to)
{
    struct spot spot;
    int64_t error = file_spot(file_or_path_of(number), &spot);
    return error != 0 ? error : tell_system(spot, to);
}

/* --- /proc ------------------------------------------------------------------------------------ */

/* And a space behind it. */
static void add_word(struct text *text, const char *word)
{
    for (;;) {
        size_t bytes = strcspn(word, " \t\n\\");
        text_add(text, "%.*s", (int)bytes, word);
        if (word[bytes] == 0)
            break;
        text_add(text, "\\%03o", (unsigned)word[bytes]);
        word += bytes + 1;
    }
    text_add(text, " ");
}

static void add_flags(struct text *text, const struct mount *mount, bool read_only)
{
    static const struct {
        uint32_t flag;
        const char *name;
    } names[] = {{ST_NOSUID, "nosuid"},          {ST_NODEV, "nodev"},
                 {ST_NOEXEC, "noexec"},          {ST_NOATIME, "noatime"},
                 {ST_NODIRATIME, "nodiratime"},  {ST_RELATIME, "relatime"},
                 {ST_NOSYMFOLLOW, "nosymfollow"}};
    text_add(text, read_only ? "ro" : "rw");
    for (unsigned i = 0; i < sizeof names / sizeof *names; i++) {
        if ((mount->flags & names[i].flag) != 0)
            text_add(text, ",%s", names[i].name);
    }
}

static void add_options(struct text *text, const struct volume *volume)
{
    const struct node *root = volume->root;
    if (!volume_is_for_programs(volume))
        return;
    if (volume->pages_max != 0 && volume->pages_max != options_usual_pages())
        text_add(text, ",size=%luk", volume->pages_max * (unsigned long)(PAGE_BYTES / 1024));
    if (volume->nodes_max != 0 && volume->nodes_max != options_usual_pages())
        text_add(text, ",nr_inodes=%lu", volume->nodes_max);
    if ((root->mode & 07777) != 01777)
        text_add(text, ",mode=%03o", root->mode & 07777);
    if (root->user != 0)
        text_add(text, ",uid=%u", root->user);
    if (root->group != 0)
        text_add(text, ",gid=%u", root->group);
}

static void add_short(struct text *text, const struct mount *mount, const char *path)
{
    add_word(text, mount->source);
    add_word(text, path);
    add_word(text, volume_type_name(mount->volume->type));
    add_flags(text, mount, mount_has(mount, ST_RDONLY));
    add_options(text, mount->volume);
    text_add(text, " 0 0\n");
}

static void add_long(struct text *text, const struct mount *mount, const char *path)
{
    char root[PATH_BYTES_MAX];
    const struct mount *parent = mount->point.mount;
    struct mount whole = {.root = mount->volume->root};
    text_add(text, "%u %u 0:%u ", mount->number, parent == NULL ? 0 : parent->number,
             mount->volume->number);
    size_t bytes =
        spot_path((struct spot){0}, (struct spot){&whole, mount->root}, root, sizeof root);
    add_word(text, bytes == 0 ? "/" : root);
    add_word(text, path);
    add_flags(text, mount, (mount->flags & ST_RDONLY) != 0);
    text_add(text, "%s - %s ", mount->unbindable ? " unbindable" : "",
             volume_type_name(mount->volume->type));
    add_word(text, mount->source);
    text_add(text, mount->volume->read_only ? "ro" : "rw");
    add_options(text, mount->volume);
    text_add(text, "\n");
}

/* Those that the process can reach from its root. */
static int64_t add_all(struct text *text, const struct node *node, bool is_long)
{
    const struct process *process = proc_process(node);
    char path[PATH_BYTES_MAX];
    if (process == NULL || process->ended)
        return process == NULL ? -ESRCH : -EINVAL;
    for (struct mount *mount = mount_first(); mount != NULL; mount = mount->next) {
        struct spot spot = {mount, mount->root};
        if (spot_is_within(spot, process->root) &&
            spot_path(process->root, spot, path, sizeof path) > 0)
            (is_long ? add_long : add_short)(text, mount, path);
    }
    return 0;
}

int64_t proc_fill_mounts(struct text *text, const struct node *node)
{
    return add_all(text, node, false);
}

int64_t proc_fill_mountinfo(struct text *text, const struct node *node)
{
    return add_all(text, node, true);
}
