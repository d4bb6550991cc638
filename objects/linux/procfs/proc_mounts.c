/* /proc/PID/mounts and /proc/PID/mountinfo. */
#include <asm-generic/errno.h>
#include <string.h>

#include "objects/linux/cgroups/cgroupfs.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/lib/text.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/mounts/options.h"
#include "objects/linux/mounts/peers.h"
#include "objects/linux/mounts/volume.h"
#include "objects/linux/namespaces/context.h"
#include "objects/linux/namespaces/namespace.h"
#include "objects/linux/procfs/proc.h"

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
    const struct inode *root = volume->root;
    if (!volume_is_for_programs(volume))
        return;
    if (volume->pages_max != 0 && volume->pages_max != options_usual_pages())
        text_add(text, ",size=%luk", volume->pages_max * (unsigned long)(PAGE_BYTES / 1024));
    if (volume->inodes_max != 0 && volume->inodes_max != options_usual_pages())
        text_add(text, ",nr_inodes=%lu", volume->inodes_max);
    if ((root->mode & 07777) != 01777)
        text_add(text, ",mode=%03o", root->mode & 07777);
    if (root->uid != 0)
        text_add(text, ",uid=%u", root->uid);
    if (root->gid != 0)
        text_add(text, ",gid=%u", root->gid);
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
        path_format((struct path){0}, (struct path){&whole, mount->root}, root, sizeof root);
    struct text group = {0};
    if (cgroupfs_group(mount->root) != NULL)
        cgroupfs_add_path(&group, cgroupfs_group(mount->root));
    add_word(text, group.at != NULL ? group.at : bytes == 0 ? "/" : root);
    text_free(&group);
    add_word(text, path);
    add_flags(text, mount, (mount->flags & ST_RDONLY) != 0);
    if (mount_is_shared(mount))
        text_add(text, " shared:%u", mount->peers->number);
    if (mount->peers != NULL && mount->peers->master != NULL)
        text_add(text, " master:%u", mount->peers->master->number);
    text_add(text, "%s - %s ", mount->unbindable ? " unbindable" : "",
             volume_type_name(mount->volume->type));
    add_word(text, mount->source);
    text_add(text, mount->volume->read_only ? "ro" : "rw");
    add_options(text, mount->volume);
    text_add(text, "\n");
}

/* Those that the process can reach from its root. */
static int64_t add_all(struct text *text, const struct inode *inode, bool is_long)
{
    struct process *process = proc_process(inode);
    char path[PATH_BYTES_MAX];
    if (process == NULL || process->ended)
        return process == NULL ? -ESRCH : -EINVAL;
    for (struct mount *mount = mount_root_of(namespace_of(process, NAMESPACE_MOUNT)); mount != NULL;
         mount = mount->next) {
        struct path location = {mount, mount->root};
        if (path_is_within(location, *process_root(process)) &&
            path_format(*process_root(process), location, path, sizeof path) > 0)
            (is_long ? add_long : add_short)(text, mount, path);
    }
    return 0;
}

int64_t proc_fill_mounts(struct text *text, const struct inode *inode)
{
    return add_all(text, inode, false);
}

int64_t proc_fill_mountinfo(struct text *text, const struct inode *inode)
{
    return add_all(text, inode, true);
}
