#include "cluster-sim/command/state/hand_edit.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/node_identity.h"
#include "cluster-sim/command/state/node_module.h"
#include "cluster-sim/command/state/operation_file.h"
#include "cluster-sim/command/state/roster_file.h"
#include "cluster-sim/command/state/ssh_keys.h"
#include "include/disk/format.h"

enum key {
    NODES,
    WORLD_MIB,
    PROGRAM_MIB,
    DISK_MIB,
    CORES,
    CPU_LEVEL,
    WORLD_PROGRAM,
    NODE_MACS,
    ADDRESS,
    GATEWAY,
    RESOLVER,
    MTU,
    VLAN,
    REACH,
    KEYS
};

static const struct {
    const char *name;
    const char *verb;   /* that changes it; NULL: none does */
    const char *option; /* before the value; NULL: the verb does not take it */
} keys[KEYS] = {
    [NODES] = {"nodes", "node add|remove", NULL},
    [WORLD_MIB] = {"world_memory_mib", "resize", NULL},
    [PROGRAM_MIB] = {"program_mib", "resize", "--world-memory "},
    [DISK_MIB] = {"disk_mib", "resize", "--disk "},
    [CORES] = {"cores", "resize", "--cores "},
    [CPU_LEVEL] = {"cpu_v3", "resize", NULL},
    [WORLD_PROGRAM] = {"world_program", NULL, NULL},
    [NODE_MACS] = {"node_macs_only", NULL, NULL},
    [ADDRESS] = {"world_address", "network set", "--world-address "},
    [GATEWAY] = {"gateway", "network set", "--gateway "},
    [RESOLVER] = {"resolver", "network set", "--resolver "},
    [MTU] = {"mtu", "network set", "--mtu "},
    [VLAN] = {"vlan", "vlan", ""},
    [REACH] = {"network", "network set", NULL},
};

struct values {
    char of[KEYS][32];
};

static struct values values_of(const struct cluster *cluster)
{
    const struct hosts_network_text network = hosts_network_text(&cluster->hosts);
    const unsigned numbers[KEYS] = {
        [NODES] = cluster_size(cluster),          [WORLD_MIB] = cluster->world_memory_mib,
        [PROGRAM_MIB] = cluster->program_mib,     [CPU_LEVEL] = cluster->cpu_level,
        [WORLD_PROGRAM] = cluster->world_program, [NODE_MACS] = cluster->hosts.node_macs_only,
        [DISK_MIB] = cluster->disk_mib,           [CORES] = cluster_cores(cluster),
    };
    char vlan[VLAN_TEXT_BYTES];
    const char *const texts[KEYS] = {
        [ADDRESS] = network.world_address,
        [GATEWAY] = network.gateway,
        [RESOLVER] = network.resolver,
        [MTU] = network.mtu,
        [VLAN] = hosts_vlan_text(&cluster->hosts, vlan),
        [REACH] = hosts_reach_text(cluster->hosts.reach),
    };
    struct values values;
    for (unsigned key = 0; key < KEYS; key++) {
        text_copy(values.of[key], sizeof values.of[key], texts[key] != NULL ? texts[key] : "none");
        if (numbers[key] != 0) {
            (void)snprintf(values.of[key], sizeof values.of[key], "%u", numbers[key]);
        }
    }
    return values;
}

/* Of a local node, unless its image is blank or was cut. A larger one does no harm. */
static void read_disk_mib(unsigned node, unsigned *mib)
{
    char path[NODE_PATH_BYTES];
    struct disk_superblock superblock;
    struct stat about;
    const int disk = open(node_path(path, node, "disk.img"), O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (disk < 0) {
        return;
    }
    if (read(disk, &superblock, sizeof superblock) == sizeof superblock &&
        fstat(disk, &about) == 0 && superblock.disk_bytes == (uint64_t)about.st_size &&
        about.st_size >> 20 < *mib) {
        *mib = (unsigned)(about.st_size >> 20);
    }
    close(disk);
}

/* False: its boot.conf is unusable, which the command reports when it needs that file. */
static bool read_values(const struct cluster *cluster, unsigned node, struct values *values)
{
    static struct cluster own;
    struct node_module module;
    const struct boot_config *config = &module.parts.config;
    own = *cluster;
    const bool is_usable =
        node_module_read(node, &module) == 0 &&
        memcmp(config->cluster_id, cluster->id, sizeof cluster->id) == 0 &&
        config->node_count <= COMMAND_NODES_MAX &&
        (own.hosts.count == 0 ||
         hosts_take_network(&own.hosts, config->world_address, &module.parts.network));
    if (is_usable) {
        if (module.roster.head.generation == 0 && cluster->generation == 0) {
            own.members = node_set_up_to(config->node_count);
        }
        own.world_memory_mib = (unsigned)(config->world_memory_bytes >> 20);
        own.program_mib = boot_config_program_mib(config);
        read_disk_mib(node, &own.disk_mib);
        own.cores = boot_config_cores(config);
        own.cpu_level = config->cpu_level;
        own.world_program = config->world_program;
        *values = values_of(&own);
    }
    explicit_bzero(&module, sizeof module);
    return is_usable;
}

static enum outcome refuse_key(const struct cluster *cluster, enum key key, const char *edited,
                               const char *actual)
{
    char advice[3 * PATH_MAX] = "only `create` sets it";
    if (keys[key].verb != NULL) {
        const char *option = keys[key].option;
        (void)snprintf(advice, sizeof advice, "to change it: %s %s %s %s%s", command_name(),
                       keys[key].verb, cluster->shown, option != NULL ? option : "...",
                       option != NULL ? edited : "");
    }
    return outcome_fail(OUTCOME_FAILED,
                        "`%s` is %s in %s/cluster, but the nodes have %s, and ignore such an edit; "
                        "undo it; %s",
                        keys[key].name, edited, cluster->shown, actual, advice);
}

static bool have_same_members(const struct cluster *a, const struct cluster *b)
{
    bool is_same = a->members == b->members && a->spares == b->spares && a->leaving == b->leaving;
    FOR_EACH_NODE (node, a->members) {
        const struct cluster_member *of_a = &a->member[node - 1], *of_b = &b->member[node - 1];
        is_same &= memcmp(of_a->mac, of_b->mac, sizeof of_a->mac) == 0 &&
                   of_a->lead == of_b->lead && of_a->memory_mib == of_b->memory_mib &&
                   of_a->agent_port == of_b->agent_port && of_a->cores == of_b->cores &&
                   strcmp(a->hosts.names[node - 1], b->hosts.names[node - 1]) == 0;
    }
    return is_same;
}

static enum outcome check_members(const struct cluster *cluster)
{
    static struct cluster listed;
    struct roster roster;
    struct roster_draft draft;
    struct identity owner;
    listed = *cluster;
    const bool differs =
        cluster->generation != 0 && roster_file_read(ROSTER_FILE, &roster) == 0 &&
        roster.head.generation == cluster->generation && secrets_prepare() == 0 &&
        roster_check(&roster, &roster.head) == NULL && ssh_keys_read_owner(&owner) == 0 &&
        roster_open_as_admin(&roster, &owner, &draft) == STATUS_OK &&
        roster_file_apply(&listed, &draft) == OUTCOME_OK && !have_same_members(&listed, cluster);
    identity_wipe(&owner);
    explicit_bzero(&draft, sizeof draft);
    return !differs ? OUTCOME_OK
                    : outcome_fail(OUTCOME_FAILED,
                                   "a line `member` in %s/cluster differs from the roster, and the "
                                   "nodes ignore such an edit; undo it; to change a node: %s node "
                                   "add|remove|replace|set %s ...",
                                   cluster->shown, command_name(), cluster->shown);
}

enum outcome hand_edit_refuse(const struct cluster *cluster, const char *verb,
                              const struct hosts_options *network)
{
    const struct values edited = values_of(cluster);
    struct agent_operation record;
    operation_file_add_older(cluster, operation_file_read(&record) != 0, &record);
    const bool is_resizing = record.unfinished[OPERATION_SIZES][0] != 0;
    const bool resizes = strcmp(verb, "resize") == 0 || is_resizing;
    bool is_accepted[KEYS] = {
        [WORLD_MIB] = resizes,
        [PROGRAM_MIB] = resizes,
        [DISK_MIB] = resizes,
        [CORES] = resizes,
        [CPU_LEVEL] = is_resizing, /* only the option checks the machines */
        [ADDRESS] = network != NULL && network->world_address != NULL,
        [GATEWAY] = network != NULL && network->gateway != NULL,
        [RESOLVER] = network != NULL && network->resolver != NULL,
        [MTU] = network != NULL && network->mtu != NULL,
        [VLAN] = strcmp(verb, "vlan") == 0,
        [REACH] = network != NULL,
    };
    struct values actual = edited;
    FOR_EACH_NODE (node, cluster->members) {
        const bool is_usable = read_values(cluster, node, &actual);
        for (unsigned key = 0; key < KEYS && is_usable; key++) {
            is_accepted[key] |= strcmp(actual.of[key], edited.of[key]) == 0;
        }
    }
    for (unsigned key = 0; key < KEYS; key++) {
        if (!is_accepted[key] && strcmp(actual.of[key], edited.of[key]) != 0) {
            return refuse_key(cluster, key, edited.of[key], actual.of[key]);
        }
    }
    return check_members(cluster);
}

enum outcome hand_edit_check_command(const struct cluster *cluster, const char *verb)
{
    static const char *const verbs[] = {
        "start",   "node start", "deploy",   "image",        "upgrade",  "resize", "vlan",
        "recover", "migrate",    "node add", "node replace", "node set", "status",
    };
    for (unsigned at = 0; at < sizeof verbs / sizeof verbs[0]; at++) {
        if (strcmp(verb, verbs[at]) == 0 && node_identity_here() == 0) {
            const enum outcome outcome = hand_edit_refuse(cluster, verb, NULL);
            const bool only_warns = strcmp(verb, "status") == 0 || strstr(verb, "start") != NULL;
            return only_warns ? OUTCOME_OK : outcome;
        }
    }
    return OUTCOME_OK;
}
