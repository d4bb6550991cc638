#include "objects/world/services/open_ports_file.h"

#include <linux/stat.h>

#include "objects/core/console.h"
#include "objects/core/state.h"
#include "objects/linux/files/tree.h"
#include "objects/network/firewall.h"
#include "objects/world/services/own_text.h"

STATE_VARIABLE(bool, open_ports_file_is_stale); /* it lacks the list in effect */

static void write_list(void)
{
    STATE(open_ports_file_is_stale) = tree_make(OPEN_PORTS_FILE, S_IFREG | 0644, firewall_list(),
                                                sizeof(struct open_ports)) == NULL;
}

static bool read_list(const struct inode *inode, struct open_ports *list)
{
    return inode != NULL && S_ISREG(inode->mode) && inode->size == sizeof *list &&
           inode_read(inode, 0, list, sizeof *list) == sizeof *list && open_ports_is_valid(list);
}

void open_ports_file_load(void)
{
    struct open_ports list;
    if (STATE(open_ports_file_is_stale)) {
        write_list();
        return;
    }
    const struct inode *inode = own_inode(OPEN_PORTS_FILE, false);
    if (!read_list(inode, &list)) {
        list = (struct open_ports){.magic = OPEN_PORTS_MAGIC, .is_filtering = inode != NULL};
        if (inode != NULL)
            console_log(OPEN_PORTS_FILE " is damaged: only ssh is open until `network ports`");
    }
    firewall_set_list(&list);
}

const char *open_ports_file_replace(void)
{
    struct open_ports list;
    struct path_lookup next, file;
    if (tree_find(tree_root(), OPEN_PORTS_NEXT, false, &next) != 0 || !read_list(next.inode, &list))
        return "the new list has not arrived; run the command again";
    if (tree_find(tree_root(), OPEN_PORTS_FILE, false, &file) != 0 || file.dir != next.dir ||
        lookup_is_mount_point(&file) || lookup_is_mount_point(&next) ||
        (file.inode != NULL && S_ISDIR(file.inode->mode)))
        return OPEN_PORTS_FILE " is a directory or a mount point; remove it";
    if (tree_move(&next, &file) != 0)
        return "the world is full; delete some files";
    firewall_set_list(&list);
    STATE(open_ports_file_is_stale) = false;
    return NULL;
}

void open_ports_file_adopt(const struct open_ports *list, bool has_files)
{
    firewall_set_list(list);
    STATE(open_ports_file_is_stale) = true;
    if (has_files)
        write_list();
}
