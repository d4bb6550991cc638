#include "cluster-sim/command/nodes/roster/adopt.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/disks/bundle.h"
#include "cluster-sim/command/network/background_process.h"
#include "cluster-sim/command/nodes/kernel.h"
#include "cluster-sim/command/nodes/qemu.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/member_settings.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/state/roster_file.h"
#include "cluster-sim/command/state/ssh_keys.h"

static enum outcome written(const struct cluster *cluster, const char *path, int error)
{
    return error == 0 ? OUTCOME_OK : files_fail_write(cluster, path, error);
}

/* An earlier kept disk may have the only copy of a restore point, so it gets a number. */
static enum outcome make_way(const struct cluster *cluster, const char *kept)
{
    char older[NODE_PATH_BYTES + 16];
    struct stat about;
    if (lstat(kept, &about) != 0) {
        return OUTCOME_OK;
    }
    for (unsigned number = 1; number <= REMOVED_DISKS_MAX; number++) {
        (void)snprintf(older, sizeof older, "%s.%u", kept, number);
        if (lstat(older, &about) != 0) {
            return written(cluster, older, rename(kept, older) == 0 ? 0 : errno);
        }
    }
    return outcome_fail(OUTCOME_FAILED,
                        "too many old disks are kept as %s/%s.*; delete some, then try again",
                        cluster->shown, kept);
}

/* A disk without blocks is the blank one of an interrupted attempt. */
static enum outcome replace_disk(const struct cluster *cluster, unsigned node)
{
    char path[NODE_PATH_BYTES], kept[NODE_PATH_BYTES];
    struct stat disk;
    TRY(qemu_end(cluster, node, SIGKILL, "replaced"));
    if (lstat(node_path(path, node, "disk.img"), &disk) == 0 &&
        (disk.st_blocks > 0 || S_ISLNK(disk.st_mode))) {
        node_path(kept, node, REMOVED_DISK_FILE);
        TRY(make_way(cluster, kept));
        TRY(written(cluster, kept, rename(path, kept) == 0 ? 0 : errno));
        progress("the disk of the previous node %u is kept as %s/%s", node, cluster->shown, kept);
    }
    return written(cluster, path, disk_write_blank(cluster, path));
}

/* Its boot configuration is written after its disk, so an outdated DIR/cluster costs no disk. */
static bool is_prepared(const struct cluster *cluster, unsigned node)
{
    char path[NODE_PATH_BYTES];
    struct boot_config boot;
    const bool has_mac =
        disk_read_boot_configuration(node_path(path, node, "boot.conf"), &boot) == 0 &&
        memcmp(boot.node_macs[node - 1], cluster->member[node - 1].mac, sizeof boot.node_macs[0]) ==
            0;
    explicit_bzero(&boot, sizeof boot);
    return has_mac;
}

static enum outcome prepare_newcomer(const struct cluster *cluster, unsigned node)
{
    static const char *const stale[] = {"first-disk", "note", MACHINE_KIND_FILE, INSTALLING_FILE,
                                        DRAINED_FILE};
    char path[NODE_PATH_BYTES];
    if (mkdir(node_path(path, node, ""), 0700) != 0 && errno != EEXIST) {
        return files_fail_write(cluster, path, errno);
    }
    if (placement_of(cluster)->has_local_disks) {
        TRY(replace_disk(cluster, node));
    }
    for (size_t at = 0; at < sizeof stale / sizeof stale[0]; at++) {
        if (unlink(node_path(path, node, stale[at])) != 0 && errno != ENOENT) {
            return files_fail_write(cluster, path, errno);
        }
    }
    return OUTCOME_OK;
}

/* Give `node` the kernel of the first of `others` that has one. */
static enum outcome share_kernel(const struct cluster *cluster, unsigned node, node_set others)
{
    char from[NODE_PATH_BYTES], to[NODE_PATH_BYTES];
    FOR_EACH_NODE (other, others) {
        if (access(node_path(from, other, "kernel.elf"), R_OK) == 0) {
            return kernel_keep(cluster, from, node_path(to, node, "kernel.elf"));
        }
    }
    return kernel_for_node(cluster, node, to);
}

/* While DIR/cluster still names the former hosts. */
static enum outcome prepare_hosts(const struct cluster *before, const struct cluster *next,
                                  const struct roster_draft *draft)
{
    char path[NODE_PATH_BYTES], name[COMMAND_HOST_NAME_BYTES_MAX + 8];
    struct member_settings settings;
    const bool has_settings = member_settings_parse(draft->secrets.settings, &settings);
    const node_set newcomers = cluster_newcomers(before, next);
    FOR_EACH_NODE (node, before->members) {
        (void)unlink(bundle_name(before, node, name));
    }
    FOR_EACH_NODE (node, next->members) {
        if (node_set_has(newcomers, node) ||
            access(node_path(path, node, "kernel.elf"), F_OK) != 0) {
            TRY(share_kernel(next, node, before->members & ~newcomers));
        }
        if (has_settings && access(node_path(path, node, MACHINE_KIND_FILE), F_OK) != 0) {
            machine_kind_remember(node, settings.nodes[node - 1].machine);
        }
    }
    return OUTCOME_OK;
}

/* A node whose seed is not known gets none. */
static enum outcome write_bundles(const struct cluster *cluster)
{
    char path[NODE_PATH_BYTES], name[COMMAND_HOST_NAME_BYTES_MAX + 8];
    FOR_EACH_NODE (node, cluster->members) {
        if (disk_check_boot_configuration(cluster, node, node_path(path, node, "boot.conf")) ==
            NULL) {
            TRY(written(cluster, bundle_name(cluster, node, name),
                        bundle_write(cluster, node, node_path(path, node, "kernel.elf"))));
        }
    }
    return OUTCOME_OK;
}

static enum outcome write_all(struct cluster *cluster, const struct roster *roster,
                              const struct roster_draft *draft)
{
    const bool has_agents = placement_of(cluster)->has_agents;
    struct cluster next = *cluster;
    TRY(roster_file_apply(&next, draft));
    /* A local switch needs no keys, and one of an older release would lose its connections. */
    const bool must_reload = has_agents || next.members != cluster->members ||
                             cluster_newcomers(cluster, &next) != 0 ||
                             access(ROSTER_PENDING_FILE, F_OK) == 0;
    TRY(written(cluster, ROSTER_PENDING_FILE,
                file_write(ROSTER_PENDING_FILE, roster, sizeof *roster)));
    const node_set newcomers = cluster_newcomers(cluster, &next);
    FOR_EACH_NODE (node, newcomers) {
        TRY(is_prepared(&next, node) ? OUTCOME_OK : prepare_newcomer(&next, node));
    }
    TRY(written(cluster, "node*/boot.conf",
                roster_file_write_nodes(&next, roster, draft, newcomers)));
    TRY(written(cluster, SSH_KNOWN_HOSTS_FILE,
                ssh_keys_trust_host(&next, draft->secrets.ssh_host_seed)));
    TRY(has_agents ? prepare_hosts(cluster, &next, draft) : OUTCOME_OK);
    /* From here on, a repetition finds no newcomers. */
    TRY(written(cluster, "cluster", cluster_write(&next, "cluster")));
    *cluster = next;
    TRY(has_agents ? write_bundles(cluster) : OUTCOME_OK);
    TRY(must_reload ? background_process_reload(cluster) : OUTCOME_OK);
    return written(cluster, ROSTER_FILE,
                   rename(ROSTER_PENDING_FILE, ROSTER_FILE) == 0 ? file_keep_name(ROSTER_FILE)
                                                                 : errno);
}

static enum outcome adopt_one(struct cluster *cluster, const struct roster *roster)
{
    struct roster_draft draft;
    if (roster->head.generation < cluster->generation) {
        return OUTCOME_OK;
    }
    TRY(roster_file_open(cluster, roster, &draft));
    const enum outcome outcome = write_all(cluster, roster, &draft);
    explicit_bzero(&draft, sizeof draft);
    return outcome;
}

/* Another command may have adopted a roster, or died in doing so, while this one waited. */
static enum outcome adopt_locked(struct cluster *cluster, const struct roster *roster)
{
    struct roster pending;
    if (!cluster_reload(cluster)) {
        return outcome_fail(OUTCOME_FAILED, "%s/cluster is damaged; restore it from a copy",
                            cluster->shown);
    }
    const bool is_pending = roster_file_read(ROSTER_PENDING_FILE, &pending) == 0;
    if (is_pending && (roster == NULL || pending.head.generation > roster->head.generation)) {
        return adopt_one(cluster, &pending);
    }
    return roster == NULL ? OUTCOME_OK : adopt_one(cluster, roster);
}

enum outcome roster_adopt(struct cluster *cluster, const struct roster *roster)
{
    if (cluster->lock >= 0) {
        return adopt_locked(cluster, roster);
    }
    TRY(cluster_lock(cluster));
    const enum outcome outcome = adopt_locked(cluster, roster);
    cluster_unlock(cluster);
    return outcome;
}

enum outcome roster_adopt_resume(struct cluster *cluster)
{
    return access(ROSTER_PENDING_FILE, F_OK) == 0 ? roster_adopt(cluster, NULL) : OUTCOME_OK;
}
