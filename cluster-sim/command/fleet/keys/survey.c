#include "cluster-sim/command/fleet/keys/survey.h"

#include <sodium.h>
#include <stdio.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/nodes/hosts/shell.h"
#include "cluster-sim/command/state/member_settings.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/state/roster_file.h"

enum { ID_DIGITS = 8, SCRIPT_BYTES = 256 };

static char reply[COMMAND_SMALL_FILE_BYTES_MAX];

/* --- One node --- */

/* Generation 0. */
static bool open_initial(struct survey *one)
{
    const struct node_module *module = &one->module;
    struct roster_secrets *secrets = &one->draft.secrets;
    struct member_settings settings = {.other = ""};
    roster_initial(&one->draft.head, &module->parts.config, module->parts.ssh.owner_key);
    memcpy(secrets->keys[0], module->parts.config.sealing_key, sizeof secrets->keys[0]);
    memcpy(secrets->ssh_host_seed, module->parts.ssh.host_seed, sizeof secrets->ssh_host_seed);
    FOR_EACH_NODE (node, one->cluster.members) {
        struct member_setting *member = &settings.nodes[node - 1];
        text_copy(member->host, sizeof member->host, one->cluster.hosts.names[node - 1]);
    }
    return member_settings_format(&settings, secrets->settings);
}

static bool is_intact(const struct survey *one)
{
    const struct node_module *module = &one->module;
    struct roster_head initial;
    roster_initial(&initial, &module->parts.config, NULL);
    return memcmp(initial.cluster_id, one->cluster.id, sizeof initial.cluster_id) == 0 &&
           module->parts.ssh.magic != 0 &&
           (module->roster.head.generation == 0 || roster_check(&module->roster, &initial) == NULL);
}

/* Complete *one from its cluster and module. False: the node is no voter or spare. */
static bool open_module(struct survey *one)
{
    const struct node_module *module = &one->module;
    const unsigned node = module->parts.config.node_number;
    struct roster_draft *draft = &one->draft;
    struct identity identity;
    *draft = (struct roster_draft){.head = module->roster.head};
    identity_from_seed(&identity, module->parts.config.identity_seed);
    const bool is_member =
        is_intact(one) &&
        (draft->head.generation == 0 ? open_initial(one)
                                     : roster_open_as_node(&module->roster, node, &identity,
                                                           &draft->secrets) == STATUS_OK) &&
        memcmp(draft->head.nodes[node - 1].key, identity.public_key, IDENTITY_PUBLIC_BYTES) == 0;
    identity_wipe(&identity);
    memcpy(draft->seeds.of[node - 1], module->parts.config.identity_seed, IDENTITY_SEED_BYTES);
    one->nodes = is_member ? roster_staying(&draft->head) & node_set_of(node) : 0;
    return one->nodes != 0;
}

static enum outcome ask(const char *host, const char *script)
{
    const int end = host_shell_ask(host, script, reply, sizeof reply);
    TRY(host_shell_explain(host, end));
    return end == HOST_SHELL_NO_ROOT
               ? outcome_fail(OUTCOME_FAILED, "you are not root on %s, and sudo wants a password",
                              host)
               : OUTCOME_OK;
}

/* The reply is a line with the boot.conf in base64, and then the file `cluster`. */
static enum outcome read_host(struct survey *one, const char *host, const char *id, unsigned node)
{
    char script[SCRIPT_BYTES], *rest = reply;
    uint8_t module[2 * sizeof one->module];
    size_t bytes;
    memset(one, 0, sizeof *one);
    (void)snprintf(script, sizeof script,
                   "cd " HOSTS_NODE_DIRECTORIES "/%.8s-node%u && base64 -w0 node%u/boot.conf && "
                   "echo && cat cluster",
                   id, node, node);
    TRY(ask(host, script));
    const char *line = strsep(&rest, "\n");
    const bool is_valid = rest != NULL && cluster_parse(&one->cluster, rest) &&
                          placement_of(&one->cluster)->has_agents &&
                          sodium_base642bin(module, sizeof module, line, strlen(line), NULL, &bytes,
                                            NULL, sodium_base64_VARIANT_ORIGINAL) == 0 &&
                          node_module_parse(module, bytes, &one->module) == 0 &&
                          one->module.parts.config.node_number == node && open_module(one);
    explicit_bzero(module, sizeof module);
    explicit_bzero(reply, sizeof reply);
    return is_valid ? OUTCOME_OK
                    : outcome_fail(OUTCOME_FAILED, "%s has no valid key of node %u", host, node);
}

static enum outcome read_node(struct survey *one, const struct cluster *cluster, unsigned node)
{
    char name[HOSTS_NODE_NAME_BYTES];
    if (placement_of(cluster)->has_agents) {
        return read_host(one, cluster->hosts.names[node - 1],
                         hosts_node_name(cluster->id, node, name), node);
    }
    one->cluster = *cluster;
    return node_module_read(node, &one->module) == 0 && open_module(one)
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED, "%s/node%u/boot.conf has no valid key",
                              cluster->shown, node);
}

/* --- A majority --- */

/* At generation 0 the hosts' names come from files that may differ, as after a replacement. */
static bool agrees(const struct roster_draft *one, const struct roster_draft *other)
{
    const size_t bytes = one->head.generation == 0 ? offsetof(struct roster_draft, secrets.settings)
                                                   : offsetof(struct roster_draft, seeds);
    return sodium_memcmp(one, other, bytes) == 0;
}

static enum outcome add_others(struct survey *survey, node_set failed)
{
    static struct survey other;
    const node_set all = roster_staying(&survey->draft.head);
    TRY(roster_file_apply(&survey->cluster, &survey->draft));
    FOR_EACH_NODE (node, all & ~survey->nodes & ~failed) {
        if (read_node(&other, &survey->cluster, node) != OUTCOME_OK) {
            continue;
        }
        if (agrees(&survey->draft, &other.draft)) {
            memcpy(survey->draft.seeds.of[node - 1], other.draft.seeds.of[node - 1],
                   IDENTITY_SEED_BYTES);
            survey->nodes |= other.nodes;
        } else {
            progress("node %u has another roster than node %u; to start from it, name its host",
                     node, survey->module.parts.config.node_number);
        }
    }
    explicit_bzero(&other, sizeof other);
    if (!node_set_is_majority(survey->nodes, all)) {
        return outcome_fail(OUTCOME_NO_QUORUM,
                            "admin recover refused: it needs the keys of a majority of the nodes, "
                            "and got %u of %u; nothing was changed; bring more hosts back, or, as "
                            "on bare metal, use another administrator's directory or a backup; to "
                            "take one as root on a host: eidolon backup " HOSTS_NODE_DIRECTORIES
                            "/NAME FILE",
                            node_set_count(survey->nodes), node_set_count(all));
    }
    return OUTCOME_OK;
}

/* Complete `id`, and find that cluster's nodes on the host. */
static enum outcome list_nodes(const char *host, char id[ID_DIGITS + 1], node_set *nodes)
{
    char found[ID_DIGITS + 1], digit[2];
    const size_t given = strlen(id);
    TRY(ask(host, "exec 2>/dev/null; cd " HOSTS_NODE_DIRECTORIES " && ls -d */node?/boot.conf"));
    for (char *rest = reply, *line; (line = strsep(&rest, "\n")) != NULL;) {
        if (sscanf(line, "%8[0-9a-f]-node%1[1-5]", found, digit) != 2 ||
            strncmp(found, id, given) != 0) {
            continue;
        }
        if (*nodes != 0 && strcmp(found, id) != 0) {
            return outcome_fail(OUTCOME_USAGE,
                                "%s has several clusters, such as %s and %s; choose one with "
                                "--cluster; their addresses are in " HOSTS_NODE_DIRECTORIES
                                "/*/cluster there",
                                host, id, found);
        }
        text_copy(id, ID_DIGITS + 1, found);
        *nodes |= node_set_of((unsigned)(digit[0] - '0'));
    }
    return OUTCOME_OK;
}

enum outcome survey_hosts(struct survey *survey, const char *host, const char *id)
{
    char whole[ID_DIGITS + 1];
    node_set nodes = 0;
    text_copy(whole, sizeof whole, id);
    TRY(list_nodes(host, whole, &nodes));
    FOR_EACH_NODE (node, nodes) {
        if (read_host(survey, host, whole, node) == OUTCOME_OK) {
            return add_others(survey, 0);
        }
    }
    return outcome_fail(OUTCOME_NOT_FOUND,
                        "%s has no member of %s%s in " HOSTS_NODE_DIRECTORIES "; name another host",
                        host, id[0] != 0 ? "the cluster " : "a cluster", id);
}

enum outcome survey_cluster(struct survey *survey, const struct cluster *cluster, const char *host)
{
    char id[ID_DIGITS + 1];
    node_set failed = 0;
    if (host != NULL) {
        format_hex(cluster->id, ID_DIGITS / 2, id);
        return survey_hosts(survey, host, id);
    }
    FOR_EACH_NODE (node, cluster->members) {
        if (read_node(survey, cluster, node) == OUTCOME_OK) {
            return add_others(survey,
                              survey->draft.head.generation == cluster->generation ? failed : 0);
        }
        failed |= node_set_of(node);
    }
    return outcome_fail(OUTCOME_NO_QUORUM,
                        "admin recover refused: no node's key could be read; nothing was changed; "
                        "name a HOST, or, as on bare metal, use another administrator's directory "
                        "or a backup");
}
