#include "cluster-sim/command/install/target.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/install/media/installed_disk.h"
#include "include/disk/boot_config.h"
#include "include/disk/cpu_features.h"
#include "replicate/agent/limits.h"

/* --- The choice of a disk --- */

static void print_disks(const struct installer_machine *machine)
{
    static const char *const contents[] = {
        [DISK_HOLDS_NOTHING] = "blank",      [DISK_HOLDS_UNFINISHED] = "unfinished",
        [DISK_HOLDS_NODE] = "Eidolon node",  [DISK_HOLDS_OTHER] = "other data",
        [DISK_HOLDS_UNKNOWN] = "unreadable",
    };
    fprintf(stderr, "%-22s %12s  %-12s %-13s %s\n", "SERIAL", "SIZE", "DRIVER", "CONTENT", "MODEL");
    for (unsigned at = 0; at < machine->disk_count; at++) {
        const struct disk_info *disk = &machine->disks[at];
        fprintf(stderr, "%-22s %8.1f GiB  %-12s %-13s %s%s\n", disk->serial,
                (double)disk->bytes / (1 << 30), disk->driver, contents[disk->holds], disk->model,
                disk->health == DISK_HEALTH_FAILING ? " (failing)" : "");
    }
}

enum outcome target_choose_disk(const struct installer_machine *machine, const char *serial,
                                const char *erase, const struct disk_info **disk)
{
    const char *named = erase != NULL ? erase : serial;
    const struct disk_info *found = NULL;
    unsigned count = 0;
    bool has_node = false;
    if (serial != NULL && strcmp(serial, named) != 0) {
        return outcome_fail(OUTCOME_USAGE, "--disk and --erase name different disks; give one");
    }
    if (machine->disk_count == 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "the machine has no supported disk; in its firmware, disable RAID and "
                            "Intel VMD (see docs/devices.md)");
    }
    for (unsigned at = 0; at < machine->disk_count; at++) {
        const struct disk_info *each = &machine->disks[at];
        has_node |= each->holds == DISK_HOLDS_NODE;
        if (named != NULL ? strcmp(each->serial, named) == 0 : installer_disk_is_free(each)) {
            found = each;
            count++;
        }
    }
    if (count == 1 &&
        (named == NULL ? !has_node : erase != NULL || installer_disk_is_free(found))) {
        *disk = found;
        return OUTCOME_OK;
    }
    print_disks(machine);
    if (named != NULL && count != 1) {
        return outcome_fail(OUTCOME_FAILED, "the machine has no disk `%s`; name one of those above",
                            named);
    }
    if (named == NULL && count > 0) {
        return outcome_fail(OUTCOME_FAILED, "the machine has %s; choose a disk with --disk SERIAL",
                            has_node ? "a node already" : "several blank disks");
    }
    return outcome_fail(OUTCOME_FAILED,
                        "%s blank; nothing was written; to destroy a disk's data and use it, add "
                        "--erase SERIAL",
                        named != NULL ? "that disk is not" : "no disk is");
}

bool target_holds_node(const struct disk_info *disk, const struct cluster *cluster, unsigned node)
{
    return disk->holds == DISK_HOLDS_NODE && (node == 0 || disk->node_number == node) &&
           memcmp(disk->cluster_id, cluster->id, sizeof cluster->id) == 0;
}

/* --- Fitness --- */

static enum outcome check_other_disks(const struct installer_machine *machine,
                                      const struct disk_info *disk, const struct cluster *cluster,
                                      unsigned node)
{
    for (unsigned at = 0; at < machine->disk_count; at++) {
        const struct disk_info *other = &machine->disks[at];
        if (other != disk && target_holds_node(other, cluster, node)) {
            return outcome_fail(OUTCOME_FAILED,
                                "disk %s of the machine holds node %u already; remove that disk, "
                                "or install over it with --erase %s",
                                other->serial, node, other->serial);
        }
        if (other != disk && other->is_installed) {
            progress("warning: disk %s boots another node; put %s first in the boot order",
                     other->serial, disk->serial);
        }
    }
    return OUTCOME_OK;
}

enum outcome target_check(const struct installer_machine *machine, const struct disk_info *disk,
                          const struct cluster *cluster, unsigned node)
{
    const unsigned memory_mib = BUILTIN_MEMORY_MIB_MIN + cluster->disk_mib / BUILTIN_BITMAP_SHARE;
    const uint64_t disk_bytes = installed_disk_bytes_min(cluster);
    const char *lacks = cluster->world_program == BOOT_WORLD_LINUX ? machine->cpu_lacks : "";
    if (lacks[0] == '\0' && cluster->cpu_level == BOOT_CPU_V3 && !machine->has_cpu_v3) {
        lacks = "x86-64-v3";
    }
    if (lacks[0] != '\0' && !node_set_has(cluster_witnesses(cluster), node)) {
        return outcome_fail(OUTCOME_FAILED,
                            "the machine's processor lacks %s, which this world needs; use another "
                            "machine (see docs/devices.md)",
                            lacks);
    }
    if (machine->memory_bytes >> 20 < memory_mib) {
        return outcome_fail(OUTCOME_FAILED,
                            "the machine has %" PRIu64 " MiB of RAM, and the node needs %u MiB; "
                            "add memory",
                            machine->memory_bytes >> 20, memory_mib);
    }
    if (disk->bytes < disk_bytes) {
        return outcome_fail(OUTCOME_FAILED,
                            "disk %s has %" PRIu64 " MiB, and the node needs %" PRIu64 " MiB; use "
                            "a larger one",
                            disk->serial, disk->bytes >> 20, (disk_bytes + (1 << 20) - 1) >> 20);
    }
    return check_other_disks(machine, disk, cluster, node);
}

static void print_features(const char *heading, uint64_t features)
{
    char names[CPU_FEATURES_COUNT * sizeof cpu_features[0].name + 1], *end = names;
    for (unsigned at = 0; at < CPU_FEATURES_COUNT; at++) {
        if ((features >> at & 1) != 0) {
            end = stpcpy(stpcpy(end, " "), cpu_features[at].name);
        }
    }
    if (end != names) {
        progress("  %s:%s", heading, names);
    }
}

void target_compare_processors(const struct installer_machine *machine,
                               const struct cluster *cluster, const struct cluster_status *status)
{
    const bool has_avx = cluster->cpu_level == BOOT_CPU_V3;
    const uint64_t own = cpu_features_usable(machine->cpu_features, has_avx);
    FOR_EACH_NODE (node, cluster->members & ~cluster_witnesses(cluster)) {
        const uint64_t other = cpu_features_usable(status->nodes[node].cpu_features, has_avx);
        if (other != 0 && other != own) {
            progress("warning: this processor differs from that of node %u; once the world has "
                     "seen a feature, it cannot fail over to a node without it (docs/devices.md)",
                     node);
            print_features("only this one has", own & ~other);
            print_features("this one lacks", other & ~own);
        }
    }
}
