#include "cluster-sim/command/state/disk.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <linux/fs.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/random.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/state/node_module.h"
#include "cluster-sim/command/state/placement.h"
#include "crypto/identity.h"
#include "crypto/random.h"
#include "crypto/seal.h"
#include "include/disk/boot_config.h"
#include "include/disk/format.h"
#include "replicate/agent/arguments.h"
#include "replicate/agent/member.h"

int secrets_draw_bytes(void *buffer, size_t bytes)
{
    uint8_t *at = buffer;
    while (bytes > 0) {
        ssize_t got = getrandom(at, bytes, 0);
        if (got < 0) {
            if (errno == EINTR) {
                continue;
            }
            return errno;
        }
        at += got;
        bytes -= (size_t)got;
    }
    return 0;
}

/* The library draws once while it initialises itself; a system without entropy is found by secrets_draw. */
static void machine_entropy(void *context, void *buffer, size_t bytes)
{
    (void)context;
    if (secrets_draw_bytes(buffer, bytes) != 0) {
        abort();
    }
}

const struct machine *secrets_machine(void)
{
    static const struct machine machine = {.entropy = machine_entropy};
    return &machine;
}

int secrets_prepare(void)
{
    return crypto_init(secrets_machine()) == STATUS_OK ? 0 : ENOTSUP;
}

int secrets_draw_history(struct boot_network *network)
{
    if (network->magic == 0) { /* all nodes on this machine */
        *network = (struct boot_network){
            .magic = BOOT_NETWORK_MAGIC, .version = BOOT_NETWORK_VERSION, .bytes = sizeof *network};
        memcpy(network->world_netmask, private_netmask, sizeof network->world_netmask);
        memcpy(network->world_gateway, private_gateway_address, sizeof network->world_gateway);
    }
    int error = 0;
    network->history = 0;
    while (error == 0 && (network->history == 0 || network->history == ABI_HISTORY_STILL)) {
        error = secrets_draw_bytes(&network->history, sizeof network->history);
    }
    return error;
}

int secrets_draw(struct cluster_secrets *secrets, node_set nodes)
{
    int error = secrets_draw_bytes(secrets->sealing_key, sizeof secrets->sealing_key);
    if (error == 0) {
        error = secrets_prepare();
    }
    if (error != 0) {
        return error;
    }
    FOR_EACH_NODE (node, nodes) {
        const unsigned at = node - 1;
        error = secrets_draw_bytes(secrets->identity_seeds[at], sizeof secrets->identity_seeds[at]);
        while (error == 0 && secrets->incarnations[at] == 0) {
            error = secrets_draw_bytes(&secrets->incarnations[at], sizeof secrets->incarnations[at]);
            secrets->incarnations[at] >>= 8;
        }
        if (error != 0) {
            return error;
        }
        struct identity identity;
        identity_from_seed(&identity, secrets->identity_seeds[at]);
        memcpy(secrets->identities[at], identity.public_key, sizeof secrets->identities[at]);
        identity_wipe(&identity);
    }
    return 0;
}

static int write_boot_module(const char *path, struct node_module *module)
{
    const int error = node_module_store(path, module);
    explicit_bzero(module, sizeof *module);
    return error;
}

/* Also a damaged one, as far as it goes. */
static int read_boot_module(const char *path, struct node_module *module)
{
    const int error = node_module_load(path, module);
    return error == EINVAL && module->parts.config.magic != 0 ? 0 : error;
}

static void put_sizes(struct boot_config *config, const struct cluster *cluster)
{
    config->world_memory_bytes = (uint64_t)cluster->world_memory_mib << 20;
    boot_config_set_cores(config, cluster_cores(cluster));
    config->cpu_level = (uint8_t)cluster->cpu_level;
    for (unsigned at = 0; at < sizeof config->program_mib; at++) {
        config->program_mib[at] = (uint8_t)(cluster->program_mib >> 8 * at);
    }
}

static void put_members(struct boot_config *config, const struct cluster *cluster,
                        const struct roster_head *head)
{
    config->node_count = BOOT_CONFIG_NODES_MAX;
    for (unsigned at = 0; at < BOOT_CONFIG_NODES_MAX; at++) {
        memcpy(config->identities[at], head->nodes[at].key, sizeof config->identities[at]);
        memcpy(config->node_macs[at], head->nodes[at].mac, sizeof config->node_macs[at]);
        cluster_node_address(cluster, at + 1, config->node_addresses[at]);
    }
}

int disk_write_boot_configuration(const struct cluster *cluster, const struct cluster_secrets *secrets, unsigned node, const char *path)
{
    struct boot_config config = {
        .magic = BOOT_CONFIG_MAGIC,
        .version = BOOT_CONFIG_VERSION,
        .bytes = sizeof config,
        .node_number = node,
        .node_count = cluster_size(cluster),
        .heartbeat_ms = secrets->heartbeat_ms,
        .election_timeout_ms = secrets->election_timeout_ms,
        .timers_fixed = secrets->timers_fixed,
        .world_program = (uint8_t)cluster->world_program,
    };
    put_sizes(&config, cluster);
    time_server_put(&config, &secrets->time_server);
    memcpy(config.cluster_id, cluster->id, sizeof config.cluster_id);
    memcpy(config.sealing_key, secrets->sealing_key, sizeof config.sealing_key);
    memcpy(config.identity_seed, secrets->identity_seeds[node - 1], sizeof config.identity_seed);
    FOR_EACH_NODE (member, cluster->members) {
        const unsigned at = member - 1;
        memcpy(config.identities[at], secrets->identities[at], sizeof config.identities[at]);
        cluster_node_address(cluster, member, config.node_addresses[at]);
        cluster_node_mac(cluster, member, config.node_macs[at]);
    }
    memcpy(config.netmask, private_netmask, sizeof config.netmask);
    memcpy(config.gateway, private_gateway_address, sizeof config.gateway);
    cluster_world_address(cluster, config.world_address);
    cluster_world_mac(cluster, config.world_mac);
    if (secrets->roster != NULL) {
        put_members(&config, cluster, &secrets->roster->head);
    }
    struct node_module module = {.parts = {.config = config, .ssh = secrets->ssh, .network = secrets->network}};
    if (secrets->roster != NULL) {
        module.roster = *secrets->roster;
    }
    explicit_bzero(&config, sizeof config);
    return write_boot_module(path, &module);
}

int disk_copy_boot_configuration(const struct cluster *cluster, const char *from, const char *path,
                                 uint64_t history, uint8_t sealing_key[32])
{
    struct node_module module;
    struct boot_config *config = &module.parts.config;
    int error = read_boot_module(from, &module);
    if (error == 0) {
        memcpy(sealing_key, config->sealing_key, sizeof config->sealing_key);
        put_sizes(config, cluster);
        config->world_program = (uint8_t)cluster->world_program;
        module.parts.network.history = history != 0 ? history : module.parts.network.history;
        error = write_boot_module(path, &module);
    }
    explicit_bzero(&module, sizeof module);
    return error;
}

int disk_write_member(const struct cluster *cluster, const struct disk_member_keys *keys,
                      unsigned node, const char *from, const char *path)
{
    struct node_module module;
    struct boot_config *config = &module.parts.config;
    const int error = read_boot_module(from, &module);
    if (error != 0) {
        return error;
    }
    if (keys->is_new) {
        put_sizes(config, cluster);
    }
    config->node_number = node;
    memcpy(config->identity_seed, keys->seed, sizeof config->identity_seed);
    put_members(config, cluster, &keys->roster->head);
    module.parts.ssh = *keys->ssh;
    module.roster = *keys->roster;
    return write_boot_module(path, &module);
}

int disk_read_roster(const char *path, struct roster *roster)
{
    struct node_module module;
    const int error = read_boot_module(path, &module);
    *roster = module.roster;
    explicit_bzero(&module, sizeof module);
    return error != 0 ? error : roster->head.magic == 0 ? ENOENT : 0;
}

int disk_read_history(const char *path, uint64_t *history)
{
    struct node_module module;
    int error = read_boot_module(path, &module);
    *history = module.parts.network.history;
    explicit_bzero(&module, sizeof module);
    return error;
}

enum status disk_read_ssh(const char *path, struct boot_ssh *ssh)
{
    return node_module_load_ssh(path, ssh);
}

int disk_write_ssh(const char *path, const struct boot_ssh *ssh)
{
    struct node_module module;
    int error = read_boot_module(path, &module);
    if (error == 0) {
        module.parts.ssh = *ssh;
        error = write_boot_module(path, &module);
    }
    return error;
}

int disk_read_boot_configuration(const char *path, struct boot_config *config)
{
    struct node_module module;
    const int error = read_boot_module(path, &module);
    *config = module.parts.config;
    explicit_bzero(&module, sizeof module);
    return error;
}

int disk_read_key_digest(unsigned node, char digest[DISK_KEY_DIGEST_DIGITS + 1])
{
    static_assert((int)DISK_KEY_DIGEST_DIGITS == (int)BUILTIN_KEY_DIGEST_DIGITS, "one digest");
    char path[NODE_PATH_BYTES];
    struct boot_config config;
    int error = disk_read_boot_configuration(node_path(path, node, "boot.conf"), &config);
    if (error == 0) {
        builtin_key_digest(config.sealing_key, digest);
    }
    explicit_bzero(&config, sizeof config);
    return error;
}

const char *disk_check_boot_configuration(const struct cluster *cluster, unsigned node, const char *path)
{
    struct node_module module;
    const struct boot_config *config = &module.parts.config;
    const int error = node_module_load(path, &module);
    const char *wrong = NULL;
    if (error != 0 && error != EINVAL) {
        wrong = strerror(error);
    } else if (config->checksum != member_config_checksum(config) || config->magic != BOOT_CONFIG_MAGIC || config->version != BOOT_CONFIG_VERSION) {
        wrong = "it is damaged";
    } else if (memcmp(config->cluster_id, cluster->id, CLUSTER_ID_BYTES) != 0 || config->node_number != node) {
        wrong = "it belongs to another cluster or node";
    } else if (sodium_is_zero(config->identity_seed, sizeof config->identity_seed)) {
        wrong = "the node's key is not known here (`node replace` gives it a new one)";
    }
    explicit_bzero(&module, sizeof module);
    return wrong;
}

/* On btrfs, copy on write fragments an image and slows each flush. Files inherit the flag when they
 * are created. Other file systems refuse it, and do not need it. */
static void set_nocow_on_parent(const char *path)
{
    char parent[PATH_MAX];
    int flags;
    text_copy(parent, sizeof parent, path);
    const int directory = open(dirname(parent), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (directory < 0) {
        return;
    }
    if (ioctl(directory, FS_IOC_GETFLAGS, &flags) == 0) {
        flags |= FS_NOCOW_FL;
        (void)ioctl(directory, FS_IOC_SETFLAGS, &flags);
    }
    close(directory);
}

int disk_write_image(const struct cluster *cluster, const char *path, const void *head, size_t bytes)
{
    set_nocow_on_parent(path);
    return file_write_sparse(path, head, bytes, (uint64_t)cluster->disk_mib << 20);
}

int disk_write_blank(const struct cluster *cluster, const char *path)
{
    return disk_write_image(cluster, path, "", 0);
}

static void first_block(const struct cluster *cluster, const struct cluster_secrets *secrets, unsigned node, uint8_t block[DISK_BLOCK_BYTES])
{
    struct disk_superblock superblock = disk_superblock_first((uint64_t)cluster->disk_mib << 20, (uint64_t)cluster->world_memory_mib << 20, node,
                                                              secrets->incarnations, 0);
    FOR_EACH_NODE (member, cluster->members) {
        superblock.members[superblock.member_count++] = (struct disk_member){
            .raft_id = raft_id_make(member, secrets->incarnations[member - 1]),
            .role = DISK_ROLE_VOTER};
    }
    struct seal_keys keys;
    seal_keys_derive(&keys, secrets->sealing_key, cluster->id);
    seal_superblock(&keys, &superblock);
    seal_keys_wipe(&keys);
    memset(block, 0, DISK_BLOCK_BYTES);
    memcpy(block, &superblock, sizeof superblock);
}

int disk_write_first(const struct cluster *cluster, const struct cluster_secrets *secrets, unsigned node, const char *path)
{
    uint8_t block[DISK_BLOCK_BYTES];
    first_block(cluster, secrets, node, block);
    return disk_write_image(cluster, path, block, sizeof block);
}

int disk_write_first_block(const struct cluster *cluster, const struct cluster_secrets *secrets, unsigned node, const char *path)
{
    uint8_t block[DISK_BLOCK_BYTES];
    first_block(cluster, secrets, node, block);
    return file_write(path, block, sizeof block);
}
