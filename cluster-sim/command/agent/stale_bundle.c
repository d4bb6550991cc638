#include "cluster-sim/command/agent/stale_bundle.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster-sim/command/agent/node_directory.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/node_module.h"
#include "replicate/agent/member.h"

static bool has_same_key(const struct boot_config *one, const struct boot_config *other)
{
    return memcmp(one->sealing_key, other->sealing_key, sizeof one->sealing_key) == 0;
}

/* An interrupted `recover` has left these very keys here. */
static bool is_waiting(unsigned node, const struct boot_config *offered)
{
    char file[NODE_PATH_BYTES], path[NODE_PATH_BYTES + sizeof NODE_DIRECTORY_NEXT];
    struct node_module next;
    (void)snprintf(path, sizeof path, NODE_DIRECTORY_NEXT "/%s",
                   node_path(file, node, "boot.conf"));
    const bool waits =
        node_module_load(path, &next) == 0 && has_same_key(&next.parts.config, offered);
    explicit_bzero(&next, sizeof next);
    return waits;
}

static bool replaces_lost_node(const struct bundle *bundle, const struct boot_config *offered,
                               const struct boot_config *boot)
{
    return memcmp(offered->identity_seed, boot->identity_seed, sizeof boot->identity_seed) != 0 &&
           bundle->parts[BUNDLE_FIRST_DISK].bytes > 0 &&
           bundle->parts[BUNDLE_FIRST_DISK].data[0] == 0;
}

static bool has_older_sizes(const struct cluster *installed, const struct cluster *offered,
                            unsigned node)
{
    if (offered->world_memory_mib != installed->world_memory_mib ||
        offered->disk_mib != installed->disk_mib || offered->cpu_level != installed->cpu_level) {
        return offered->world_memory_mib < installed->world_memory_mib ||
               offered->disk_mib < installed->disk_mib || offered->cpu_level < installed->cpu_level;
    }
    /* A node's own memory is in the roster, which is not older. */
    const bool has_own_memory = offered->member[node - 1].memory_mib != 0;
    return (!has_own_memory && offered->memory_mib != installed->memory_mib) ||
           offered->program_mib != installed->program_mib ||
           cluster_cores(offered) != cluster_cores(installed);
}

static bool has_other_kernel(const struct bundle *bundle)
{
    char path[NODE_PATH_BYTES], *kernel;
    size_t bytes;
    node_path(path, bundle->node, "kernel.elf");
    if (file_load(path, COMMAND_KERNEL_BYTES_MAX, &kernel, &bytes) != 0) {
        return false;
    }
    const bool differs = bytes != bundle->parts[BUNDLE_KERNEL].bytes ||
                         memcmp(kernel, bundle->parts[BUNDLE_KERNEL].data, bytes) != 0;
    free(kernel);
    return differs;
}

/* `boot`: that of the installed node; NULL: it has none. */
static const char *compare(const struct cluster *installed, const struct boot_config *boot,
                           const struct bundle *bundle, const struct boot_config *offered)
{
    if (is_waiting(bundle->node, offered)) {
        return NULL;
    }
    if (boot != NULL && !has_same_key(boot, offered)) {
        return replaces_lost_node(bundle, offered, boot) ? NULL : "other keys (`recover`)";
    }
    if (boot == NULL && bundle->cluster.generation > installed->generation) {
        return NULL; /* a new node in place of an erased one */
    }
    if (has_older_sizes(installed, &bundle->cluster, bundle->node) ||
        (boot != NULL && offered->world_memory_bytes < boot->world_memory_bytes)) {
        return "other sizes (`resize`)";
    }
    if (memcmp(&installed->hosts.vlan, &bundle->cluster.hosts.vlan, sizeof(struct vlan)) != 0) {
        return "another VLAN (`vlan`)";
    }
    return has_other_kernel(bundle) ? "another kernel (`upgrade`)" : NULL;
}

static struct node_module own, other;

/* False: the installed one is missing or damaged. */
static bool read_modules(const struct bundle *bundle)
{
    if (node_module_parse(bundle->parts[BUNDLE_BOOT_CONFIGURATION].data,
                          bundle->parts[BUNDLE_BOOT_CONFIGURATION].bytes, &other) != 0) {
        memset(&other, 0, sizeof other);
    }
    return node_module_read(bundle->node, &own) == 0;
}

static void wipe_modules(void)
{
    explicit_bzero(&own, sizeof own);
    explicit_bzero(&other, sizeof other);
}

const char *stale_bundle_difference(const struct cluster *installed, const struct bundle *bundle)
{
    const bool has_boot = read_modules(bundle);
    const char *difference =
        compare(installed, has_boot ? &own.parts.config : NULL, bundle, &other.parts.config);
    if (difference == NULL && has_boot && has_same_key(&own.parts.config, &other.parts.config) &&
        other.parts.network.revision < own.parts.network.revision) {
        difference = "another network, or other settings (`network set`, `ntp`)";
    }
    wipe_modules();
    return difference;
}

bool stale_bundle_has_older_roster(const struct bundle *bundle)
{
    const bool is_older = read_modules(bundle) && secrets_prepare() == 0 &&
                          member_trusts(&other.parts, &other.roster, &own.roster);
    wipe_modules();
    return is_older;
}
