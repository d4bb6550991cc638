/* `eidolon admin recover`: a majority of the nodes endorses a roster with one new administrator.
 *
 * For hosts the new key is stored only after the commit. If the command dies between the two, the
 * next run replaces that key as it would any lost one. */
#include <errno.h>
#include <libgen.h>
#include <stdio.h>
#include <unistd.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/fleet/keys/rotate.h"
#include "cluster-sim/command/fleet/keys/survey.h"
#include "cluster-sim/command/network/owner_client.h"
#include "cluster-sim/command/nodes/operation.h"
#include "cluster-sim/command/nodes/roster/adopt.h"
#include "cluster-sim/command/nodes/roster/agent.h"
#include "cluster-sim/command/nodes/roster/client.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/state/rekey.h"
#include "cluster-sim/command/state/roster_file.h"
#include "cluster-sim/command/state/ssh_keys.h"

#define VERB "admin recover"

static const struct command_option cluster_option = {
    "--cluster", "ID", .help = "which cluster on HOST: the start of its name in /var/lib/eidolon",
    .fallback = "the only one"};

struct recovery {
    struct cluster cluster; /* DIR */
    struct cluster_status status;
    struct survey survey;
    struct roster_head before;
    struct identity admin;
};

/* Leaves the next roster in the survey's module. */
static enum outcome endorse(struct recovery *job)
{
    struct roster_draft *draft = &job->survey.draft;
    struct roster *roster = &job->survey.module.roster;
    struct roster_admin *owner = &draft->head.admins[0];
    uint8_t random[2][IDENTITY_SEED_BYTES];
    job->before = draft->head;
    TRY(rotate_mark_all(draft));
    if (secrets_draw_bytes(random, sizeof random) != 0) {
        return outcome_fail(OUTCOME_FAILED, "this machine gives no random bytes for a key");
    }
    identity_from_seed(&job->admin, random[0]);
    memset(draft->head.admins, 0, sizeof draft->head.admins);
    memcpy(owner->key, job->admin.public_key, sizeof owner->key);
    text_copy(owner->name, sizeof owner->name, ROSTER_OWNER_NAME);
    draft->head.generation++;
    const enum status status = roster_sign(roster, draft, &job->admin, random[1]);
    explicit_bzero(random, sizeof random);
    if (status != STATUS_OK) {
        return outcome_fail(OUTCOME_FAILED, "cannot sign the roster: a node's key is invalid");
    }
    FOR_EACH_NODE (node, job->survey.nodes) {
        struct identity identity;
        identity_from_seed(&identity, draft->seeds.of[node - 1]);
        roster_endorse(roster, node, &identity);
        identity_wipe(&identity);
    }
    return roster_file_apply(&job->survey.cluster, draft);
}

/* An agent that has seen the endorsed roster admits its signer. NULL: reported. */
static struct owner_client *connect_agent(const struct recovery *job, unsigned node)
{
    const struct cluster *cluster = &job->survey.cluster;
    const struct roster *roster = &job->survey.module.roster;
    const char *host = cluster->hosts.names[node - 1];
    const uint16_t port = (uint16_t)cluster_agent_port(cluster, node);
    struct owner_link_config config = {.identity = &job->admin, .node = (uint8_t)node};
    char reason[REASON_BYTES_MAX] = "there is no memory";
    memcpy(config.peer_public_key, roster->head.nodes[node - 1].key, IDENTITY_PUBLIC_BYTES);
    memcpy(config.cluster_id, cluster->id, sizeof config.cluster_id);
    struct owner_client *client = owner_client_new(&config, hosts_address_of(host), port);
    if (client != NULL && agent_roster_propose(host, port, node, roster, reason) == STATUS_OK) {
        if (owner_client_connect(client) == STATUS_OK &&
            owner_client_ask(client, "roster get 0", COMMAND_MANAGEMENT_DEADLINE_MS, NULL) ==
                STATUS_OK) {
            return client;
        }
        text_copy(reason, sizeof reason, owner_client_error(client));
    }
    progress("node %u on %s takes no part: %s", node, host, reason);
    owner_client_free(client);
    return NULL;
}

static enum outcome submit_to_hosts(struct recovery *job)
{
    struct owner_client *clients[COMMAND_NODES_MAX + 1] = {NULL};
    struct cluster reached = job->survey.cluster;
    const struct roster *roster = &job->survey.module.roster;
    char reason[REASON_BYTES_MAX];
    FOR_EACH_NODE (node, reached.members) {
        clients[node] = connect_agent(job, node);
        roster_client_route(node, clients[node]);
        reached.members &= clients[node] != NULL ? ~0u : ~node_set_of(node);
    }
    const enum outcome outcome =
        cluster_size(&reached) >= cluster_quorum(&job->survey.cluster)
            ? roster_client_submit(&reached, &job->status, roster)
            : outcome_fail(OUTCOME_NO_QUORUM, VERB
                           " refused: a quorum must be running; "
                           "run this again once it is; on each host, see: systemctl list-units "
                           "'eidolon-*'; to start a stopped node there: eidolon node "
                           "start " HOSTS_NODE_DIRECTORIES "/NAME NODE");
    FOR_EACH_NODE (node, reached.members) {
        roster_client_route(node, NULL);
        owner_client_free(clients[node]);
        if (outcome == OUTCOME_OK &&
            agent_roster_give(reached.hosts.names[node - 1], cluster_agent_port(&reached, node),
                              roster, reason) != STATUS_OK) {
            progress("warning: the agent of node %u has not heard of the change: %s", node, reason);
        }
    }
    return outcome;
}

/* Here the next run reads the roster from DIR, so it needs the key to adopt a later one. */
static enum outcome submit_locally(struct recovery *job)
{
    status_collect(&job->cluster, &job->status);
    const char *obstacle = roster_client_obstacle(&job->cluster, &job->status);
    if (obstacle != NULL) {
        return outcome_fail(job->status.leader == 0 ? OUTCOME_NO_QUORUM : OUTCOME_FAILED,
                            VERB " refused: %s; nothing was changed", obstacle);
    }
    TRY(directory_set_key(&job->cluster, &job->admin));
    return roster_client_submit(&job->cluster, &job->status, &job->survey.module.roster);
}

static enum outcome recover_directory(struct recovery *job, const char *path, const char *host,
                                      const char *id)
{
    char parent[PATH_MAX];
    if (host == NULL) {
        return outcome_fail(OUTCOME_NOT_FOUND,
                            "no cluster in %s; to rebuild that directory, also name a HOST", path);
    }
    text_copy(parent, sizeof parent, path);
    if (path[0] == 0 || access(dirname(parent), W_OK | X_OK) != 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot create %s: %s", path, strerror(errno));
    }
    TRY(survey_hosts(&job->survey, host, id));
    text_shell_word(job->survey.cluster.shown, sizeof job->cluster.shown, path);
    TRY(endorse(job));
    TRY(submit_to_hosts(job));
    job->cluster = job->survey.cluster;
    return directory_create(&job->cluster, path, &job->survey.module, &job->admin);
}

/* Refuse before the commit what roster_adopt would refuse after it. */
static enum outcome check_same_cluster(const struct recovery *job)
{
    struct roster_head own;
    const struct roster_head *found = &job->survey.draft.head;
    TRY(roster_file_head(&job->cluster, &own));
    if (memcmp(own.lineage, found->lineage, sizeof own.lineage) != 0 ||
        own.generation > found->generation) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s does not match the nodes, as after a `recover`; name a new "
                            "directory and a HOST",
                            job->cluster.shown);
    }
    return OUTCOME_OK;
}

static enum outcome recover_key(struct recovery *job, const char *path, const char *host,
                                const char *id)
{
    struct cluster *cluster = &job->cluster;
    const struct roster *roster = &job->survey.module.roster;
    char name[HOSTS_NODE_NAME_BYTES];
    TRY(directory_enter(cluster, path));
    hosts_node_name(cluster->id, 1, name);
    if (strncmp(name, id, strnlen(id, strcspn(name, "-"))) != 0) {
        return outcome_fail(OUTCOME_USAGE, "%s has another cluster than %s; name a new directory",
                            cluster->shown, id);
    }
    const bool has_agents = placement_of(cluster)->has_agents;
    if (host != NULL && !has_agents) {
        return outcome_fail(OUTCOME_USAGE, "%s has no hosts; leave HOST out", cluster->shown);
    }
    TRY(operation_claim(cluster, VERB));
    const int error = ssh_keys_read_owner(&job->admin);
    if (error != 0 && error != ENOENT) {
        return outcome_fail(OUTCOME_FAILED,
                            "cannot use %s/" SSH_OWNER_FILE ": %s; to replace it, move it away",
                            cluster->shown, strerror(error));
    }
    TRY(error == 0 && !has_agents ? roster_client_refresh(cluster, &job->status) : OUTCOME_OK);
    TRY(survey_cluster(&job->survey, cluster, host));
    TRY(check_same_cluster(job));
    if (error == 0 && roster_find_admin(&job->survey.draft.head, job->admin.public_key) != NULL) {
        return roster->head.generation != 0 ? roster_adopt(cluster, roster) : OUTCOME_OK;
    }
    memcpy(job->survey.cluster.shown, cluster->shown, sizeof cluster->shown);
    TRY(endorse(job));
    TRY(has_agents ? submit_to_hosts(job) : submit_locally(job));
    TRY(has_agents ? directory_set_key(cluster, &job->admin) : OUTCOME_OK);
    return roster_adopt(cluster, roster);
}

static enum outcome recover_access(struct recovery *job, const struct arguments *arguments)
{
    const char *path = arguments_word(arguments, 0), *host = arguments_word(arguments, 1);
    const char *id = arguments_option(arguments, &cluster_option);
    struct roster_draft *draft = &job->survey.draft;
    id = id != NULL ? id : "";
    if (host != NULL && !hosts_is_name(host)) {
        return outcome_fail(OUTCOME_USAGE, "`%s` is not a valid [USER@]HOST", host);
    }
    if (secrets_prepare() != 0) {
        return outcome_fail(OUTCOME_FAILED, "this machine gives no random bytes for a key");
    }
    TRY(access(path, F_OK) == 0 || errno != ENOENT ? recover_key(job, path, host, id)
                                                   : recover_directory(job, path, host, id));
    for (unsigned at = 0; at < ROSTER_ADMINS_MAX; at++) {
        if (job->before.admins[at].name[0] != 0) {
            printf("the former key of %s can no longer log in\n", job->before.admins[at].name);
        }
    }
    printf("%s has an administrator's key\n", job->cluster.shown);
    TRY(rotate_begin(&job->cluster, &job->status, VERB, draft));
    if (!rekey_is_pending(draft)) {
        printf("nothing was changed; to replace that key, move %s/" SSH_OWNER_FILE " away first\n",
               job->cluster.shown);
        return OUTCOME_OK;
    }
    return rotate_finish(&job->cluster, &job->status, draft);
}

static enum outcome admin_recover_command(const struct arguments *arguments)
{
    static struct recovery job;
    const enum outcome outcome = recover_access(&job, arguments);
    explicit_bzero(&job, sizeof job);
    return outcome;
}

const struct command cmd_admin_recover = {
    .name = VERB,
    .form = "DIR [HOST] [OPTIONS]",
    .summary = "regain control after the loss of DIR or of its key",
    .details = "Needs ssh as root, or sudo without a password, on a majority of the hosts. If DIR "
               "is lost, name any HOST of the cluster. A new key replaces ALL administrators; then "
               "it does what `keys rotate --nodes` does. If it is interrupted, run it again.",
    .options = {&cluster_option},
    .example = "admin recover demo root@a",
    .alone = admin_recover_command,
};
