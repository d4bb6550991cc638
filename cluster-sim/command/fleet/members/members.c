#include "cluster-sim/command/fleet/members/members.h"

#include <unistd.h>

#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/nodes/agents/port.h"
#include "cluster-sim/command/nodes/release.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/member_settings.h"
#include "cluster-sim/command/state/roster_file.h"
#include "cluster-sim/command/state/swap.h"

static enum outcome parse_settings(const struct roster_draft *draft, struct member_settings *out)
{
    return member_settings_parse(draft->secrets.settings, out)
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED, "this release cannot read the roster's settings; "
                                              "use the release that made the last change");
}

enum outcome members_read(const struct roster_draft *draft, const struct cluster_status *status,
                          struct plan_facts *facts)
{
    struct member_settings settings;
    TRY(parse_settings(draft, &settings));
    *facts = (struct plan_facts){
        .ready = status->nodes[status->leader].roster.ready,
        .leader = status->leader,
        .generation = draft->head.generation,
    };
    FOR_EACH_NODE (node, roster_members(&draft->head)) {
        const struct member_setting *setting = &settings.nodes[node - 1];
        struct plan_member *member = &facts->members[node - 1];
        member->entry = draft->head.nodes[node - 1];
        memcpy(member->seed, draft->seeds.of[node - 1], sizeof member->seed);
        memcpy(member->host, setting->host, sizeof member->host);
        member->memory_mib = setting->memory_mib;
        member->cores = setting->cores;
        member->agent_port = setting->agent_port;
        member->machine = status->nodes[node].machine;
    }
    return secrets_draw_bytes(facts->entropy, sizeof facts->entropy) == 0
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED, "the system has no random number generator");
}

node_set members_capable(const struct cluster *cluster, const struct cluster_status *status)
{
    node_set capable = 0;
    FOR_EACH_NODE (node, cluster->members & ~cluster_witnesses(cluster)) {
        const struct node_status *about = &status->nodes[node];
        if (about->state != NODE_DOWN && about->need != NEED_PROCESSOR &&
            about->missing_features[0] == '\0') {
            capable |= node_set_of(node);
        }
    }
    return capable;
}

/* A node before RELEASE_WITH_WITNESS refuses such a roster, also if it is committed. */
static enum outcome check_witnesses(const struct cluster *cluster,
                                    const struct cluster_status *status,
                                    const struct roster_head *next)
{
    const node_set witnesses = roster_witnesses(next), before = cluster_witnesses(cluster);
    const node_set capable = members_capable(cluster, status) & status_voters(cluster, status);
    if ((witnesses & ~before & status_voters(cluster, status)) != 0 &&
        (capable & ~witnesses) == 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "`--lead never` refused: no other voter can run the world, as each is "
                            "down or a witness, or its processor lacks features; nothing was "
                            "changed; look at: %s status %s",
                            command_name(), cluster->shown);
    }
    if (witnesses == 0 || before != 0) {
        return OUTCOME_OK;
    }
    FOR_EACH_NODE (node, cluster->members) {
        if (strverscmp(status->nodes[node].release, RELEASE_WITH_WITNESS) < 0) {
            return outcome_fail(OUTCOME_FAILED,
                                "`--lead never` refused: for a first witness all nodes must run "
                                "release " RELEASE_WITH_WITNESS " or later, and node %u is down or "
                                "older; nothing was changed; start it, or: %s upgrade %s",
                                node, command_name(), cluster->shown);
        }
    }
    return release_require_upgraded(cluster, "`--lead never`");
}

enum outcome members_commit(struct cluster *cluster, struct cluster_status *status,
                            struct roster_draft *draft, const struct plan_member *members)
{
    struct member_settings settings;
    TRY(parse_settings(draft, &settings));
    for (unsigned at = 0; at < ROSTER_NODES_MAX; at++) {
        struct member_setting *setting = &settings.nodes[at];
        draft->head.nodes[at] = members[at].entry;
        memcpy(draft->seeds.of[at], members[at].seed, sizeof members[at].seed);
        memcpy(setting->host, members[at].host, sizeof setting->host);
        setting->memory_mib = members[at].memory_mib;
        setting->cores = members[at].cores;
        setting->agent_port = members[at].agent_port;
        setting->machine =
            members[at].machine == MACHINE_ERASED ? MACHINE_INSTALLED : members[at].machine;
    }
    if (!member_settings_format(&settings, draft->secrets.settings)) {
        return outcome_fail(OUTCOME_FAILED,
                            "the nodes' settings do not fit the roster; use shorter host names");
    }
    TRY(check_witnesses(cluster, status, &draft->head));
    return roster_client_commit(cluster, status, draft);
}

/* --- For `deploy` --- */

/* A first roster needs all other nodes, and would make bundles that older hosts cannot read. */
static const char *first_roster_obstacle(const struct cluster *cluster,
                                         const struct cluster_status *status, node_set others)
{
    if (cluster->world_program != BOOT_WORLD_LINUX || access(MIGRATION_KEPT, F_OK) == 0) {
        return "a new key would rule out `world renew`";
    }
    if ((others & ~status->nodes[status->leader].roster.linked) != 0) {
        return "another node is down, and a cluster's first change needs all that stay";
    }
    return NULL;
}

static enum outcome commit_new_keys(struct cluster *cluster, struct cluster_status *status,
                                    node_set nodes, enum machine_kind kind,
                                    struct roster_draft *draft, struct plan_facts *facts)
{
    TRY(roster_file_load(cluster, draft));
    TRY(members_read(draft, status, facts));
    FOR_EACH_NODE (node, nodes) {
        struct plan_member *member = &facts->members[node - 1];
        member_plan_new_identity(facts, node, member);
        member->machine = kind;
        if (kind == MACHINE_HOSTED) {
            TRY(agent_port_choose(cluster, node, member->host, &member->agent_port));
        }
    }
    TRY(members_commit(cluster, status, draft, facts->members));
    FOR_EACH_NODE (node, nodes) {
        progress("node %u has a new key, so its previous machine cannot rejoin; if somebody else "
                 "may have its disk: %s keys rotate %s",
                 node, command_name(), cluster->shown);
    }
    return OUTCOME_OK;
}

enum outcome members_revoke(struct cluster *cluster, struct cluster_status *status, node_set nodes,
                            enum machine_kind kind)
{
    const char *obstacle = roster_client_obstacle(cluster, status);
    if (obstacle == NULL && cluster->generation == 0) {
        obstacle = first_roster_obstacle(cluster, status, cluster->members & ~nodes);
    }
    if (obstacle != NULL) {
        FOR_EACH_NODE (node, nodes) {
            progress("warning: node %u keeps its old key, as %s", node, obstacle);
            progress("its previous machine could rejoin: keep that off the network, or revoke its "
                     "key later with `node replace`");
        }
        return OUTCOME_OK;
    }
    struct roster_draft draft;
    struct plan_facts facts;
    const enum outcome outcome = commit_new_keys(cluster, status, nodes, kind, &draft, &facts);
    explicit_bzero(&draft, sizeof draft);
    explicit_bzero(&facts, sizeof facts);
    return outcome;
}
