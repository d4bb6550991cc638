#include "replicate/agent/member.h"

#include <sodium.h>
#include <stdio.h>

#include "include/abi/cores.h"
#include "replicate/agent/arguments.h"

enum { KEY_BYTES = 32, TIME_SERVER_OFFSET = offsetof(struct boot_config, time_server) };

static_assert(TIME_SERVER_OFFSET + sizeof(struct time_server) ==
                  offsetof(struct boot_config, world_program),
              "its address and its port");
static_assert((int)ROSTER_ADMINS_MAX <= AGENT_SEEDS_MAX, "a seed of each administrator");
static_assert(ROSTER_ADMINS_MAX + 1 <= OWNER_KEYS_MAX, "all administrators, and a proposer");

static void derive_key(const uint8_t seed[KEY_BYTES], uint8_t key[KEY_BYTES])
{
    struct identity identity;
    identity_from_seed(&identity, seed);
    memcpy(key, identity.public_key, KEY_BYTES);
    identity_wipe(&identity);
}

uint64_t member_config_checksum(const struct boot_config *config)
{
    return hash64(BOOT_CONFIG_MAGIC, config, offsetof(struct boot_config, checksum));
}

void member_update_checksums(struct boot_owner_module *module)
{
    module->config.checksum = member_config_checksum(&module->config);
    if (module->network.magic != 0) {
        module->network.checksum = boot_network_checksum(&module->network);
    }
}

static bool decode(const char *base64, void *record, size_t bytes)
{
    size_t found = 0;
    return sodium_base642bin(record, bytes, base64, strlen(base64), NULL, &found, NULL,
                             sodium_base64_VARIANT_ORIGINAL) == 0 &&
           found == bytes;
}

/* --- Rosters --- */

void member_head(const struct boot_owner_module *module, const struct roster *roster,
                 struct roster_head *head)
{
    if (roster->head.generation == 0) {
        roster_initial(head, &module->config, module->ssh.owner_key);
    } else {
        *head = roster->head;
    }
}

bool member_trusts(const struct boot_owner_module *module, const struct roster *roster,
                   const struct roster *offered)
{
    struct roster_head first;
    if (offered->head.generation <= (roster != NULL ? roster->head.generation : 0)) {
        return false;
    }
    roster_initial(&first, &module->config, NULL);
    return roster_check(offered, &first) == NULL;
}

const char *member_check_offer(const struct roster_head *head, const void *data, size_t bytes,
                               bool is_proposal, struct roster *offered)
{
    if (bytes != sizeof *offered) {
        return "the request's data is not a roster";
    }
    memcpy(offered, data, bytes);
    if (is_proposal) {
        return roster_check_next(offered, head);
    }
    return offered->head.generation > head->generation ? roster_check_later(offered, head)
                                                       : roster_check(offered, head);
}

static bool is_seed_of(const uint8_t seed[KEY_BYTES], const struct roster_node *node)
{
    uint8_t key[KEY_BYTES];
    derive_key(seed, key);
    return memcmp(key, node->key, sizeof key) == 0;
}

static const uint8_t *find_seed(const struct agent_seeds *seeds, const struct roster_node *node)
{
    for (unsigned at = 0; at < AGENT_SEEDS_MAX; at++) {
        if (!sodium_is_zero(seeds->of[at], KEY_BYTES) && is_seed_of(seeds->of[at], node)) {
            return seeds->of[at];
        }
    }
    return NULL;
}

bool member_follow(struct boot_config *config, const struct roster *roster,
                   const struct agent_seeds *seeds)
{
    if (roster->head.generation == 0) {
        return true;
    }
    const struct roster_node *own = &roster->head.nodes[config->node_number - 1];
    if (!is_seed_of(config->identity_seed, own)) {
        const uint8_t *seed = find_seed(seeds, own);
        if (seed == NULL) {
            return false;
        }
        memcpy(config->identity_seed, seed, KEY_BYTES);
    }
    config->node_count = ROSTER_NODES_MAX;
    for (unsigned at = 0; at < ROSTER_NODES_MAX; at++) {
        const struct roster_node *node = &roster->head.nodes[at];
        memcpy(config->identities[at], node->key, sizeof node->key);
        memcpy(config->node_macs[at], node->mac, sizeof node->mac);
        /* Nodes have consecutive addresses. */
        memmove(config->node_addresses[at], config->node_addresses[0], 4);
        config->node_addresses[at][3] += (uint8_t)at;
    }
    config->checksum = member_config_checksum(config);
    return true;
}

static bool open_secrets(const struct boot_config *config, const struct roster *roster,
                         struct roster_secrets *out)
{
    struct identity identity;
    identity_from_seed(&identity, config->identity_seed);
    const enum status status = roster_open_as_node(roster, config->node_number, &identity, out);
    identity_wipe(&identity);
    return status == STATUS_OK;
}

bool member_disk_keys(const struct boot_owner_module *module, const struct roster *roster,
                      struct agent_disk_keys *out)
{
    struct roster_secrets secrets;
    *out = (struct agent_disk_keys){.config = module->config, .ssh = module->ssh};
    sodium_memzero(out->config.identity_seed, sizeof out->config.identity_seed);
    out->config.checksum = 0; /* it would reveal 64 bits of the seed */
    if (roster->head.generation == 0) {
        return true;
    }
    if (!open_secrets(&module->config, roster, &secrets)) {
        return false;
    }
    out->count = roster->head.key_count;
    memcpy(out->keys, secrets.keys, sizeof out->keys);
    memcpy(out->ssh.host_seed, secrets.ssh_host_seed, sizeof out->ssh.host_seed);
    out->ssh.checksum = boot_ssh_checksum(&out->ssh);
    sodium_memzero(&secrets, sizeof secrets);
    return true;
}

/* Returns their length. 0: the node cannot decrypt the roster. */
static size_t read_node_lines(const struct boot_config *config, const struct roster *roster,
                              char lines[ROSTER_SETTINGS_BYTES])
{
    struct roster_secrets secrets;
    size_t used = 0;
    const bool is_open = open_secrets(config, roster, &secrets);
    for (const char *line = is_open ? secrets.settings : ""; *line != '\0';) {
        const char *end = strchr(line, '\n');
        const size_t bytes = end != NULL ? (size_t)(end + 1 - line) : strlen(line);
        if (strncmp(line, "node ", strlen("node ")) == 0) {
            memcpy(lines + used, line, bytes);
            used += bytes;
        }
        line += bytes;
    }
    sodium_memzero(&secrets, sizeof secrets);
    return used;
}

void member_list(const struct boot_config *config, const struct roster *roster,
                 const struct agent_monitor_keys *monitor, const struct agent_follow_key *follow,
                 char reply[MEMBER_LIST_BYTES])
{
    char lines[ROSTER_SETTINGS_BYTES], key[2 * AGENT_KEY_BYTES + 1] = "none";
    char data[sodium_base64_ENCODED_LEN(sizeof lines, sodium_base64_VARIANT_ORIGINAL)];
    const size_t bytes = read_node_lines(config, roster, lines);
    if (bytes == 0) {
        (void)snprintf(reply, MEMBER_LIST_BYTES, "error NOT_FOUND " MEMBER_NOT_LISTED "\n");
        return;
    }
    if (monitor->has_key) {
        sodium_bin2hex(key, sizeof key, monitor->key, sizeof monitor->key);
    }
    sodium_bin2base64(data, sizeof data, (const uint8_t *)lines, bytes,
                      sodium_base64_VARIANT_ORIGINAL);
    int used = snprintf(reply, MEMBER_LIST_BYTES, "members generation %llu monitor %s\ndata %s\n",
                        (unsigned long long)roster->head.generation, key, data);
    if (follow->has_key) {
        sodium_bin2hex(key, sizeof key, follow->key, sizeof follow->key);
        used += snprintf(reply + used, MEMBER_LIST_BYTES - (size_t)used, "follow-key %s\n", key);
    }
    (void)snprintf(reply + used, MEMBER_LIST_BYTES - (size_t)used, "ok\n");
}

struct owner_keys member_owners(const struct roster_head *head, const uint8_t proposer[32])
{
    struct owner_keys keys = {0};
    for (unsigned at = 0; at < ROSTER_ADMINS_MAX; at++) {
        if (head->admins[at].name[0] != '\0') {
            memcpy(keys.of[keys.count++], head->admins[at].key, KEY_BYTES);
        }
    }
    if (!sodium_is_zero(proposer, KEY_BYTES)) {
        memcpy(keys.of[keys.count++], proposer, KEY_BYTES);
    }
    return keys;
}

/* --- Settings --- */

struct agent_settings member_settings(const struct boot_owner_module *module)
{
    struct agent_settings settings = {
        .world_mib = (uint32_t)(module->config.world_memory_bytes >> 20),
        .program_mib = boot_config_program_mib(&module->config),
        .cores = boot_config_cores(&module->config),
        .network = module->network,
        .heartbeat_ms = module->config.heartbeat_ms,
        .election_timeout_ms = module->config.election_timeout_ms,
        .timers_fixed = module->config.timers_fixed,
        .cpu_level = module->config.cpu_level,
    };
    memcpy(&settings.time_server, (const uint8_t *)&module->config + TIME_SERVER_OFFSET,
           sizeof settings.time_server);
    derive_key(module->config.identity_seed, settings.key);
    memcpy(settings.world_address, module->config.world_address, sizeof settings.world_address);
    return settings;
}

#define SHARED(field, restarts)                                                               \
    {                                                                                         \
        offsetof(struct agent_settings, field), sizeof((struct agent_settings *)NULL)->field, \
            restarts                                                                          \
    }

/* The shared settings. */
static const struct setting {
    size_t offset, bytes;
    bool needs_restart;
} shared[] = {
    SHARED(world_address, true),
    {offsetof(struct agent_settings, network), offsetof(struct boot_network, revision), true},
    SHARED(network.revision, false),
    SHARED(heartbeat_ms, true),
    SHARED(election_timeout_ms, true),
    SHARED(timers_fixed, true),
    SHARED(time_server, false),
};

enum { SHARED_COUNT = sizeof shared / sizeof shared[0] };

void member_copy_shared(struct agent_settings *to, const struct agent_settings *from)
{
    for (const struct setting *setting = shared; setting < shared + SHARED_COUNT; setting++) {
        memcpy((uint8_t *)to + setting->offset, (const uint8_t *)from + setting->offset,
               setting->bytes);
    }
}

void member_put_shared(struct boot_owner_module *module, const struct agent_settings *from)
{
    struct boot_config *config = &module->config;
    memcpy(config->world_address, from->world_address, sizeof config->world_address);
    module->network = from->network;
    config->heartbeat_ms = from->heartbeat_ms;
    config->election_timeout_ms = from->election_timeout_ms;
    config->timers_fixed = from->timers_fixed != 0;
    memcpy((uint8_t *)config + TIME_SERVER_OFFSET, &from->time_server, sizeof from->time_server);
    member_update_checksums(module);
}

static bool differ(const struct agent_settings *one, const struct agent_settings *other,
                   bool only_restarts)
{
    for (const struct setting *setting = shared; setting < shared + SHARED_COUNT; setting++) {
        if ((setting->needs_restart || !only_restarts) &&
            memcmp((const uint8_t *)one + setting->offset, (const uint8_t *)other + setting->offset,
                   setting->bytes) != 0) {
            return true;
        }
    }
    return false;
}

bool member_has_same_shared(const struct agent_settings *one, const struct agent_settings *other)
{
    return !differ(one, other, false);
}

bool member_needs_restart(const struct agent_settings *one, const struct agent_settings *other)
{
    return differ(one, other, true);
}

bool member_timers_are_valid(uint32_t heartbeat_ms, uint32_t election_timeout_ms)
{
    return heartbeat_ms >= 10 && heartbeat_ms <= 1000 && election_timeout_ms >= 3 * heartbeat_ms &&
           election_timeout_ms <= 10000;
}

bool member_has_same_sizes(const struct agent_settings *one, const struct agent_settings *other)
{
    return memcmp(one, other, offsetof(struct agent_settings, needs_restart)) == 0 &&
           one->cpu_level == other->cpu_level;
}

static bool are_valid_sizes(const struct agent_settings *wanted, const struct agent_settings *now)
{
    if (!wanted->resizes) {
        return member_has_same_sizes(wanted, now);
    }
    return member_has_same_shared(wanted, now) && wanted->world_mib >= now->world_mib &&
           wanted->disk_mib >= now->disk_mib && wanted->program_mib <= wanted->world_mib &&
           wanted->cores >= 1 && wanted->cores <= ABI_CORES_MAX &&
           wanted->cpu_level >= now->cpu_level && wanted->cpu_level <= BOOT_CPU_V3;
}

/* The rules are those of the user's text. */
static bool is_valid_vlan(const struct agent_settings *wanted)
{
    const struct boot_network *network = &wanted->network;
    char text[VLAN_TEXT_BYTES];
    struct vlan parsed;
    (void)snprintf(text, sizeof text, VLAN_FORMAT, VLAN_FORMAT_ARGUMENTS(&network->vlan));
    return builtin_parse_vlan(network->vlan.id != 0 ? text : "none", wanted->world_address,
                              vlan_number_of(network->world_netmask), network->world_resolver,
                              &parsed) == NULL &&
           memcmp(&parsed, &network->vlan, sizeof parsed) == 0;
}

static bool is_valid_network(const struct agent_settings *wanted, const struct boot_network *now)
{
    const struct boot_network *network = &wanted->network;
    const uint32_t host_bits = ~vlan_number_of(network->world_netmask);
    const uint32_t world = vlan_number_of(wanted->world_address);
    const uint32_t gateway = vlan_number_of(network->world_gateway);
    const bool goes_online =
        now->ssh_only == BOOT_NETWORK_OFFLINE && network->ssh_only == BOOT_NETWORK_ONLINE;
    return memcmp(network, now, offsetof(struct boot_network, world_netmask)) == 0 &&
           (network->ssh_only == now->ssh_only || goes_online) &&
           network->node_macs_only == now->node_macs_only && is_valid_vlan(wanted) &&
           (host_bits & (host_bits + 1)) == 0 && host_bits >> 24 == 0 && (world & host_bits) != 0 &&
           (world & host_bits) != host_bits &&
           (gateway == 0 || (gateway != world && ((gateway ^ world) & ~host_bits) == 0));
}

static enum status check_change(struct agent_change *change, const struct agent_settings *now,
                                const char **why)
{
    const struct agent_settings *wanted = &change->wanted;
    const bool changes_shared = !member_has_same_shared(wanted, now);
    change->read.needs_restart = now->needs_restart;
    change->read.lacks_sizes = now->lacks_sizes;
    if (memcmp(&change->read, now, sizeof *now) != 0 ||
        (changes_shared && wanted->network.revision <= now->network.revision)) {
        *why = "another command has changed the node's settings; run this one again";
        return STATUS_STALE;
    }
    if (!are_valid_sizes(wanted, now)) {
        *why = "no cluster has these sizes, or this one has larger ones";
        return STATUS_REFUSED;
    }
    if (memcmp(wanted->key, now->key, sizeof now->key) != 0 || wanted->accel != now->accel ||
        !member_timers_are_valid(wanted->heartbeat_ms, wanted->election_timeout_ms) ||
        !sodium_is_zero(wanted->reserved, sizeof wanted->reserved) ||
        (changes_shared && !is_valid_network(wanted, &now->network))) {
        *why = "the node cannot have these settings";
        return STATUS_REFUSED;
    }
    return STATUS_OK;
}

/* A repeated seed displaces no other. */
static void add_seed(struct agent_seeds *seeds, const uint8_t seed[KEY_BYTES])
{
    size_t at = 0;
    while (at + 1 < AGENT_SEEDS_MAX && sodium_memcmp(seeds->of[at], seed, KEY_BYTES) != 0) {
        at++;
    }
    memmove(seeds->of + 1, seeds->of, at * KEY_BYTES);
    memcpy(seeds->of[0], seed, KEY_BYTES);
}

enum status member_configure(const char *base64, const struct agent_settings *now,
                             struct boot_owner_module *module, struct agent_seeds *seeds,
                             struct agent_settings *wanted, const char **why)
{
    struct agent_change change;
    enum status status = STATUS_INVALID;
    *why = "the argument is not a change of settings";
    if (decode(base64, &change, sizeof change)) {
        status = check_change(&change, now, why);
    }
    if (status == STATUS_OK) {
        *wanted = change.wanted;
        member_put_shared(module, wanted);
        if (!sodium_is_zero(wanted->next_seed, KEY_BYTES)) {
            add_seed(seeds, wanted->next_seed);
        }
        sodium_memzero(wanted->next_seed, KEY_BYTES);
    }
    sodium_memzero(&change, sizeof change);
    return status;
}

/* --- Operations --- */

enum status member_set_operation(const char *base64, struct agent_operation *stored,
                                 const char **why)
{
    struct agent_operation offered;
    if (!decode(base64, &offered, sizeof offered) || offered.revision <= offered.previous ||
        offered.revision >= INT64_MAX) {
        *why = "the argument is not a record of operations";
        return STATUS_INVALID;
    }
    if (stored->revision > offered.previous) {
        *why = "another command has changed the record of operations";
        return STATUS_STALE;
    }
    *stored = offered;
    return STATUS_OK;
}

bool member_holds_operation(const char *holder, const struct agent_operation *stored)
{
    char text[24];
    (void)snprintf(text, sizeof text, "%llu", (unsigned long long)stored->holder);
    return stored->holder != 0 && strcmp(text, holder) == 0;
}
