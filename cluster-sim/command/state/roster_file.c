#include "cluster-sim/command/state/roster_file.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/member_settings.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/state/ssh_keys.h"

int roster_file_read(const char *path, struct roster *out)
{
    char content[ROSTER_BYTES + 2];
    size_t bytes = 0;
    const int error = file_read(path, content, sizeof content, &bytes);
    if (error != 0 || bytes != sizeof *out) {
        return error != 0 ? error : EINVAL;
    }
    memcpy(out, content, sizeof *out);
    return 0;
}

/* The first of `nodes` with a valid boot configuration, whose path is left in `path`. */
static bool find_boot(const struct cluster *cluster, node_set nodes, char path[NODE_PATH_BYTES])
{
    FOR_EACH_NODE (node, nodes) {
        if (disk_check_boot_configuration(cluster, node, node_path(path, node, "boot.conf")) ==
            NULL) {
            return true;
        }
    }
    return false;
}

/* The most of `nodes` that have one first key. A node's directory that was put back from before a
 * `recover` has another. */
static node_set with_usual_key(node_set nodes)
{
    char digests[COMMAND_NODES_MAX + 1][DISK_KEY_DIGEST_DIGITS + 1] = {""};
    node_set read = 0, most = 0;
    FOR_EACH_NODE (node, nodes) {
        read |= disk_read_key_digest(node, digests[node]) == 0 ? node_set_of(node) : 0;
    }
    FOR_EACH_NODE (node, read) {
        node_set same = 0;
        FOR_EACH_NODE (other, read) {
            same |= strcmp(digests[node], digests[other]) == 0 ? node_set_of(other) : 0;
        }
        most = node_set_count(same) > node_set_count(most) ? same : most;
    }
    return most;
}

/* That of a removed node is the last resort, as later settings have not reached it. */
static bool find_any_boot(const struct cluster *cluster, node_set preferred,
                          char path[NODE_PATH_BYTES])
{
    return find_boot(cluster, with_usual_key(preferred), path) ||
           find_boot(cluster, preferred, path) ||
           find_boot(cluster, node_set_up_to(COMMAND_NODES_MAX), path);
}

/* `secrets` may be NULL. */
static enum outcome read_initial(const struct cluster *cluster, struct roster_head *head,
                                 struct roster_secrets *secrets)
{
    char path[NODE_PATH_BYTES];
    struct boot_config boot;
    struct boot_ssh ssh = {.magic = 0};
    if (secrets_prepare() != 0 || !find_any_boot(cluster, cluster->members, path) ||
        disk_read_boot_configuration(path, &boot) != 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "no node of %s has a valid boot.conf; restore one from a copy",
                            cluster->shown);
    }
    roster_initial(head, &boot, disk_read_ssh(path, &ssh) == STATUS_OK ? ssh.owner_key : NULL);
    if (secrets != NULL) {
        memcpy(secrets->keys[0], boot.sealing_key, sizeof boot.sealing_key);
        memcpy(secrets->ssh_host_seed, ssh.host_seed, sizeof ssh.host_seed);
    }
    explicit_bzero(&boot, sizeof boot);
    explicit_bzero(&ssh, sizeof ssh);
    return OUTCOME_OK;
}

static bool is_current(const struct cluster *cluster, const struct roster *roster,
                       const struct roster_head *initial)
{
    return roster->head.generation >= cluster->generation && roster_check(roster, initial) == NULL;
}

/* Each boot configuration has another copy. */
static enum outcome read_current(const struct cluster *cluster, struct roster *out)
{
    char path[NODE_PATH_BYTES];
    struct roster_head initial;
    TRY(read_initial(cluster, &initial, NULL));
    if (roster_file_read(ROSTER_FILE, out) == 0 && is_current(cluster, out, &initial)) {
        return OUTCOME_OK;
    }
    FOR_EACH_NODE (node, cluster->members) {
        if (disk_read_roster(node_path(path, node, "boot.conf"), out) == 0 &&
            is_current(cluster, out, &initial)) {
            return OUTCOME_OK;
        }
    }
    return outcome_fail(OUTCOME_FAILED,
                        "%s/" ROSTER_FILE " is missing or damaged, as is its copy in each "
                        "boot.conf; restore the directory from a copy",
                        cluster->shown);
}

enum outcome roster_file_head(const struct cluster *cluster, struct roster_head *out)
{
    struct roster roster;
    if (cluster->generation == 0) {
        return read_initial(cluster, out, NULL);
    }
    TRY(read_current(cluster, &roster));
    *out = roster.head;
    return OUTCOME_OK;
}

static bool is_seed_of(const uint8_t *seed, const struct roster_node *node)
{
    struct identity identity;
    identity_from_seed(&identity, seed);
    const bool is_same = memcmp(identity.public_key, node->key, sizeof node->key) == 0;
    identity_wipe(&identity);
    return is_same;
}

/* Afterwards each seed is right, or zeros. */
static void complete_seeds(struct roster_draft *draft)
{
    char path[NODE_PATH_BYTES];
    struct boot_config boot;
    FOR_EACH_NODE (node, roster_members(&draft->head)) {
        const struct roster_node *member = &draft->head.nodes[node - 1];
        uint8_t *seed = draft->seeds.of[node - 1];
        if (is_seed_of(seed, member)) {
            continue;
        }
        memset(seed, 0, IDENTITY_SEED_BYTES);
        if (disk_read_boot_configuration(node_path(path, node, "boot.conf"), &boot) == 0 &&
            is_seed_of(boot.identity_seed, member)) {
            memcpy(seed, boot.identity_seed, IDENTITY_SEED_BYTES);
        }
    }
    explicit_bzero(&boot, sizeof boot);
}

static enum outcome fail_settings(const struct cluster *cluster)
{
    return outcome_fail(OUTCOME_FAILED,
                        "the roster of %s has settings for its nodes that this release cannot "
                        "use; run the release that wrote them",
                        cluster->shown);
}

enum outcome roster_file_load(const struct cluster *cluster, struct roster_draft *out)
{
    struct member_settings settings = {.other = ""};
    struct roster roster;
    memset(out, 0, sizeof *out);
    if (cluster->generation != 0) {
        TRY(read_current(cluster, &roster));
        return roster_file_open(cluster, &roster, out);
    }
    TRY(read_initial(cluster, &out->head, &out->secrets));
    complete_seeds(out);
    FOR_EACH_NODE (node, cluster->members) {
        struct member_setting *member = &settings.nodes[node - 1];
        text_copy(member->host, sizeof member->host, cluster->hosts.names[node - 1]);
        member->machine = machine_kind_recall(node);
    }
    return member_settings_format(&settings, out->secrets.settings) ? OUTCOME_OK
                                                                    : fail_settings(cluster);
}

static enum outcome read_owner(const struct cluster *cluster, struct identity *owner)
{
    const int error = ssh_keys_read_owner(owner);
    return error == 0 ? OUTCOME_OK
                      : outcome_fail(OUTCOME_FAILED,
                                     "cannot read the administrator's key %s/" SSH_OWNER_FILE
                                     ": %s; restore it from a copy, or see: %s help admin",
                                     cluster->shown, strerror(error), command_name());
}

enum outcome roster_file_open(const struct cluster *cluster, const struct roster *roster,
                              struct roster_draft *out)
{
    struct roster_head initial;
    struct identity owner;
    TRY(read_initial(cluster, &initial, NULL));
    const char *refusal = roster_check(roster, &initial);
    if (refusal != NULL) {
        return outcome_fail(OUTCOME_FAILED, "%s cannot use that roster: %s", cluster->shown,
                            refusal);
    }
    TRY(read_owner(cluster, &owner));
    const enum status status = roster_open_as_admin(roster, &owner, out);
    identity_wipe(&owner);
    if (status != STATUS_OK) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s/" SSH_OWNER_FILE " %s; ask an administrator of the cluster for "
                            "access (%s admin add)",
                            cluster->shown,
                            status == STATUS_REFUSED ? "is not the key of an administrator"
                                                     : "does not decrypt the roster",
                            command_name());
    }
    complete_seeds(out);
    return OUTCOME_OK;
}

enum outcome roster_file_sign(const struct cluster *cluster, const struct roster_draft *draft,
                              struct roster *out)
{
    struct identity owner;
    uint8_t entropy[32];
    TRY(read_owner(cluster, &owner));
    const bool is_signed = secrets_draw_bytes(entropy, sizeof entropy) == 0 &&
                           roster_sign(out, draft, &owner, entropy) == STATUS_OK;
    identity_wipe(&owner);
    explicit_bzero(entropy, sizeof entropy);
    return is_signed
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED, "cannot sign the roster: a key in it is invalid");
}

enum outcome roster_file_apply(struct cluster *cluster, const struct roster_draft *draft)
{
    const struct roster_head *head = &draft->head;
    const bool is_on_hosts = cluster->hosts.count != 0;
    struct member_settings settings;
    bool is_valid = member_settings_parse(draft->secrets.settings, &settings);
    FOR_EACH_NODE (node, roster_members(head)) {
        is_valid &= is_on_hosts == (settings.nodes[node - 1].host[0] != 0);
    }
    if (!is_valid) {
        return fail_settings(cluster);
    }
    cluster->generation = head->generation;
    cluster->members = roster_members(head);
    cluster->spares = roster_with_role(head, ROSTER_SPARE);
    cluster->leaving = roster_with_role(head, ROSTER_LEAVING);
    cluster->hosts.count = is_on_hosts ? cluster_size(cluster) : 0;
    memset(cluster->member, 0, sizeof cluster->member);
    memset(cluster->hosts.names, 0, sizeof cluster->hosts.names);
    FOR_EACH_NODE (node, cluster->members) {
        const struct member_setting *setting = &settings.nodes[node - 1];
        struct cluster_member *member = &cluster->member[node - 1];
        memcpy(member->mac, head->nodes[node - 1].mac, sizeof member->mac);
        member->lead = head->nodes[node - 1].lead;
        member->memory_mib = setting->memory_mib;
        member->cores = setting->cores;
        member->agent_port = setting->agent_port;
        text_copy(cluster->hosts.names[node - 1], sizeof setting->host, setting->host);
    }
    return OUTCOME_OK;
}

static int write_node(const struct cluster *cluster, const struct disk_member_keys *keys,
                      unsigned node, node_set former)
{
    char from[NODE_PATH_BYTES], path[NODE_PATH_BYTES];
    if (mkdir(node_path(path, node, ""), 0700) != 0 && errno != EEXIST) {
        return errno;
    }
    if (!find_boot(cluster, former & node_set_of(node), from) &&
        !find_any_boot(cluster, former, from)) {
        return ENOENT;
    }
    return disk_write_member(cluster, keys, node, from, node_path(path, node, "boot.conf"));
}

/* The ssh part has this directory's key, so that a backup never brings back a revoked one. */
int roster_file_write_nodes(const struct cluster *cluster, const struct roster *roster,
                            const struct roster_draft *draft, node_set newcomers)
{
    struct boot_ssh ssh = {
        .magic = BOOT_SSH_MAGIC, .version = BOOT_SSH_VERSION, .bytes = sizeof ssh};
    struct identity owner;
    int error = ssh_keys_read_owner(&owner);
    if (error != 0) {
        return error;
    }
    memcpy(ssh.owner_key, owner.public_key, sizeof ssh.owner_key);
    memcpy(ssh.host_seed, draft->secrets.ssh_host_seed, sizeof ssh.host_seed);
    ssh.checksum = boot_ssh_checksum(&ssh);
    identity_wipe(&owner);
    FOR_EACH_NODE (node, cluster->members) {
        const struct disk_member_keys keys = {roster, &ssh, draft->seeds.of[node - 1],
                                              node_set_has(newcomers, node)};
        error =
            error != 0 ? error : write_node(cluster, &keys, node, cluster->members & ~newcomers);
    }
    explicit_bzero(&ssh, sizeof ssh);
    return error;
}

enum outcome roster_file_found(struct cluster *cluster, struct cluster_secrets *secrets,
                               struct roster_draft *draft, struct roster *out)
{
    struct boot_config boot = {.node_count = 0};
    struct roster_head initial, *head = &draft->head;
    memcpy(boot.sealing_key, secrets->sealing_key, sizeof boot.sealing_key);
    roster_initial(&initial, &boot, NULL);
    explicit_bzero(&boot, sizeof boot);
    memcpy(head->cluster_id, cluster->id, sizeof head->cluster_id);
    memcpy(head->lineage, initial.lineage, sizeof head->lineage);
    memcpy(draft->secrets.keys[0], secrets->sealing_key, sizeof secrets->sealing_key);
    memcpy(draft->secrets.ssh_host_seed, secrets->ssh.host_seed, sizeof secrets->ssh.host_seed);
    FOR_EACH_NODE (node, roster_members(head)) {
        memcpy(head->nodes[node - 1].key, secrets->identities[node - 1], IDENTITY_PUBLIC_BYTES);
        memcpy(draft->seeds.of[node - 1], secrets->identity_seeds[node - 1], IDENTITY_SEED_BYTES);
        cluster_node_mac(cluster, node, head->nodes[node - 1].mac);
    }
    head->generation++;
    TRY(roster_file_sign(cluster, draft, out));
    secrets->roster = out;
    return roster_file_apply(cluster, draft);
}
