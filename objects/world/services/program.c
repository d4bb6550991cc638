#include "objects/world/services/program.h"

#include <linux/stat.h>
#include <stdio.h>
#include <string.h>

#include "include/world/object_command.h"
#include "objects/core/console.h"
#include "objects/linux/files/tree.h"
#include "objects/world/services/limits.h"
#include "objects/world/services/own_text.h"
#include "objects/world/services/places.h"

#define NEXT SERVICES_PROGRAM ".next"
#define SAVED SERVICES_PROGRAM ".saved"
#define MODE (S_IFREG | 0755)

extern const char systemctl_image[], systemctl_image_end[];

/* A supervisor of release 0.2 rereads its unit before each restart. With this it runs none of the
 * unit's commands, and changes no directory: it runs the new program, which takes its place. */
static const char handover[] =
    "# Written by `eidolon upgrade`, and removed at the next start of this service.\n"
    "[Service]\nExecStartPre=\nExecStart=\nExecStartPost=\nExecReload=\nExecStop=\nExecStopPost=\n"
    "User=\nGroup=\nEnvironment=\nEnvironmentFile=\nWorkingDirectory=\nStandardOutput=\n"
    "StandardError=\nLimitNOFILE=\nNice=\nRuntimeDirectory=\nStateDirectory=\nCacheDirectory=\n"
    "LogsDirectory=\nConfigurationDirectory=\nTimeoutStartSec=infinity\n"
    "ExecStartPre=+@" SERVICES_PROGRAM " " SERVICES_SUPERVISOR " " SERVICES_HANDOVER_OPTION "\n";

static size_t image_bytes(void)
{
    return (size_t)(systemctl_image_end - systemctl_image);
}

static bool find_movable(const char *path, struct path_lookup *lookup)
{
    return tree_find(tree_root(), path, false, lookup) == 0 && lookup->dir != NULL &&
           (lookup->inode == NULL ||
            (!S_ISDIR(lookup->inode->mode) && !lookup_is_mount_point(lookup)));
}

static bool move(const char *from, const char *to)
{
    struct path_lookup old, new;
    return find_movable(from, &old) && old.inode != NULL && find_movable(to, &new) &&
           tree_move(&old, &new) == 0;
}

/* The `systemctl` of every release has this text. */
static bool is_of_a_release(const struct inode *inode)
{
    static const char sign[] = SERVICES_SIGN;
    char piece[1024];
    if (!S_ISREG(inode->mode) || inode->size > OWN_TEXT_BYTES_MAX)
        return false;
    for (uint64_t at = 0; at < inode->size; at += sizeof piece - sizeof sign) {
        size_t got = inode_read(inode, at, piece, sizeof piece);
        for (size_t i = 0; i + sizeof sign <= got; i++) {
            if (piece[i] == sign[0] && memcmp(piece + i, sign, sizeof sign - 1) == 0)
                return true;
        }
    }
    return false;
}

static bool install(bool saves)
{
    if (tree_make(NEXT, MODE, systemctl_image, image_bytes()) == NULL)
        return false;
    if (!saves || move(SERVICES_PROGRAM, SAVED)) {
        if (move(NEXT, SERVICES_PROGRAM))
            return true;
        if (saves)
            (void)move(SAVED, SERVICES_PROGRAM);
    }
    own_remove(NEXT);
    return false;
}

static void offer_link(const char *path)
{
    if (own_inode(path, false) == NULL)
        own_link(path, SERVICES_PROGRAM);
}

static void offer_commands(void)
{
    offer_link(SERVICES_INIT);
    if (own_inode(SYSTEMD_SOCKET, false) != NULL)
        return;
    offer_link(SERVICES_COMMANDS "/reboot");
    offer_link(SERVICES_COMMANDS "/poweroff");
    offer_link(SERVICES_COMMANDS "/halt");
}

/* /usr/bin comes late in PATH, so a user's own `eidolon` wins. With an older Python the links
 * dangle until `object upgrade`. */
static void offer_object_tools(void)
{
    static const char command[] = "/usr/bin/eidolon", package[] = "/usr/lib/pkgconfig/eidolon.pc";
    if (own_inode("/usr/lib/eidolon/python", true) == NULL)
        return;
    if (own_inode(command, false) == NULL && own_inode("/bin/eidolon", false) == NULL)
        own_link(command, OBJECT_COMMAND);
    if (own_inode(package, false) == NULL)
        own_link(package, OBJECT_PKG_CONFIG);
}

static bool is_other_program(const char *path)
{
    const struct inode *inode = own_inode(path, true);
    return inode != NULL && inode != own_inode(SERVICES_PROGRAM, true);
}

void program_prepare_boot(bool for_systemd)
{
    const struct inode *old = own_inode(SERVICES_PROGRAM, false);
    if (!program_is_current())
        (void)install(old != NULL && !is_of_a_release(old));
    own_remove(SYSTEMD_SOCKET);
    offer_object_tools();
    offer_commands();
    if (own_inode("/usr/sbin/invoke-rc.d", true) != NULL)
        offer_link("/sbin/init"); /* without one it starts and stops nothing for packages */
    if (for_systemd)
        return;
    if (is_other_program("/usr/bin/systemctl") || is_other_program("/bin/systemctl")) {
        offer_link("/usr/local/bin/systemctl"); /* stands before systemd's own in PATH */
        offer_link("/usr/local/bin/journalctl");
    }
    offer_link("/usr/bin/systemctl");
    offer_link("/usr/bin/journalctl");
    own_text_write(SERVICES_STARTING, "", 0);
    /* By this directory Debian's packages know that they may ask `systemctl`. */
    (void)tree_make(SERVICES_RUNTIME_UNITS, S_IFDIR | 0755, NULL, 0);
}

/* Returns how many supervisors run. */
static unsigned mark_supervisors(void)
{
    char path[sizeof SERVICES_RUNTIME_UNITS + NAME_BYTES_MAX + sizeof ".d/" SERVICES_HANDOVER];
    const struct inode *state = own_inode(SERVICES_STATE, true);
    unsigned count = 0;
    for (const struct dentry *at = state == NULL ? NULL : state->first; at != NULL; at = at->next) {
        const char *dot = strrchr(at->name, '.');
        if (dot == NULL || strcmp(dot + 1, SERVICES_LOCK) != 0 || at->inode->locks == NULL)
            continue;
        (void)snprintf(path, sizeof path, SERVICES_RUNTIME_UNITS "/%.*s.d/" SERVICES_HANDOVER,
                       (int)(dot - at->name), at->name);
        own_text_write(path, handover, sizeof handover - 1);
        count++;
    }
    return count;
}

bool program_is_current(void)
{
    return own_has_content(own_inode(SERVICES_PROGRAM, false), systemctl_image, image_bytes());
}

bool program_upgrade(void)
{
    offer_object_tools();
    if (program_is_current())
        return true;
    const struct inode *old = own_inode(SERVICES_PROGRAM, false);
    bool is_users = old != NULL && !is_of_a_release(old);
    if (!install(is_users)) {
        console_log(SERVICES_PROGRAM " cannot be replaced: there is no room, or a directory or a "
                                     "mount is in its way; fix that and run `upgrade` again");
        return false;
    }
    offer_commands();
    if (is_users)
        console_log(SERVICES_PROGRAM " was not Eidolon's own file; it is kept as " SAVED);
    console_log(mark_supervisors() == 0
                    ? "systemctl is upgraded"
                    : "systemctl is upgraded; running services get its fixes at their next start, "
                      "and `systemctl status` names those that wrongly run as root");
    return true;
}
