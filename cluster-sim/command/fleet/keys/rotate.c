#include "cluster-sim/command/fleet/keys/rotate.h"

#include <sodium.h>
#include <stdio.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/nodes/agents/agents.h"
#include "cluster-sim/command/nodes/lifecycle.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/nodes/operation.h"
#include "cluster-sim/command/nodes/rolling.h"
#include "cluster-sim/command/nodes/roster/client.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/rekey.h"
#include "cluster-sim/command/state/ssh_keys.h"
#include "include/agent/settings.h"

#define VERB "keys rotate"

static const struct command_option nodes_option = {
    "--nodes", .help = "first give each node a new identity, by a rolling restart"};

/* --- The nodes' identities --- */

struct rekey {
    struct rolling rolling; /* first, for draft_of */
    struct roster_draft *draft;
};

static struct roster_draft *draft_of(const struct rolling *rolling)
{
    return ((const struct rekey *)rolling)->draft;
}

static bool is_done(const struct rolling *rolling, unsigned node)
{
    return !node_set_has(rekey_nodes(draft_of(rolling)), node);
}

/* The roster of a killed run may still be committed, so a repetition must give the agent the same
 * seed. Deriving it exposes nothing: the administrator's key decrypts the seeds anyway. */
static enum outcome derive_identity(struct roster_draft *draft, unsigned node)
{
    static const char purpose[] = "eidolon renewed node";
    uint8_t *key = draft->head.nodes[node - 1].key, *seed = draft->seeds.of[node - 1];
    uint8_t input[sizeof purpose + IDENTITY_PUBLIC_BYTES];
    struct identity identity;
    const int error = ssh_keys_read_owner(&identity);
    if (error != 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot read " SSH_OWNER_FILE ": %s", strerror(error));
    }
    memcpy(input, purpose, sizeof purpose);
    memcpy(input + sizeof purpose, key, IDENTITY_PUBLIC_BYTES);
    (void)crypto_generichash(seed, IDENTITY_SEED_BYTES, input, sizeof input, identity.secret_key,
                             IDENTITY_SEED_BYTES);
    identity_from_seed(&identity, seed);
    memcpy(key, identity.public_key, IDENTITY_PUBLIC_BYTES);
    identity_wipe(&identity);
    return OUTCOME_OK;
}

static enum outcome send_seed(const struct cluster *cluster, unsigned node, const uint8_t *seed)
{
    struct agent_change change;
    TRY(node_ops(cluster)->read_settings(cluster, node, &change.read));
    change.wanted = change.read;
    memcpy(change.wanted.next_seed, seed, sizeof change.wanted.next_seed);
    const enum outcome outcome = node_ops(cluster)->configure(cluster, node, &change);
    explicit_bzero(&change, sizeof change);
    return outcome;
}

static enum outcome restart_local(struct cluster *cluster, unsigned node)
{
    TRY(lifecycle_node_stop(cluster, node));
    return lifecycle_node_start(cluster, node);
}

/* An agent restarts its node by itself once the roster is committed. */
static enum outcome renew(const struct rolling *rolling, unsigned node)
{
    struct cluster *cluster = rolling->cluster;
    struct roster_draft *draft = draft_of(rolling);
    const bool has_agents = placement_of(cluster)->has_agents;
    TRY(derive_identity(draft, node));
    TRY(has_agents ? send_seed(cluster, node, draft->seeds.of[node - 1]) : OUTCOME_OK);
    TRY(roster_client_commit(cluster, rolling->status, draft));
    return has_agents ? OUTCOME_OK : restart_local(cluster, node);
}

/* A node with its old key looks healthy until the roster reaches it. */
static enum outcome await_roster(struct rolling *rolling, bool is_healthy)
{
    FOR_EACH_NODE (node, is_healthy ? rolling->cluster->members : 0) {
        struct node_status *about = &rolling->status->nodes[node];
        if (about->roster.generation < rolling->cluster->generation) {
            text_copy(about->reason, sizeof about->reason, "it lacks the newest roster");
        }
    }
    return OUTCOME_OK;
}

static enum outcome renew_nodes(struct cluster *cluster, struct cluster_status *status,
                                struct roster_draft *draft)
{
    struct rekey rekey = {
        .rolling = {.cluster = cluster,
                    .status = status,
                    .verb = VERB,
                    .options = "",
                    .is_changed = is_done,
                    .restart = renew,
                    .observe = await_roster},
        .draft = draft,
    };
    const enum outcome outcome = rolling_run(&rekey.rolling);
    if (rekey.rolling.blamed != 0) {
        return outcome_fail(outcome, "node %u is unhealthy: %s; repair, replace or remove it",
                            rekey.rolling.blamed, rekey.rolling.reason);
    }
    FOR_EACH_NODE (node, outcome == OUTCOME_OK ? cluster->members : 0) {
        if (status->nodes[node].machine == MACHINE_MEDIUM) {
            progress(
                "the ISO of node %u has its old key, which opens the new one on its disk; boot "
                "it from a new ISO: %s image %s %u --iso FILE",
                node, command_name(), cluster->shown, node);
        }
    }
    return outcome;
}

enum outcome rotate_mark_all(struct roster_draft *draft)
{
    return rekey_begin(draft) ? OUTCOME_OK
                              : outcome_fail(OUTCOME_FAILED,
                                             "the roster's settings are full; nothing was changed; "
                                             "shorten a host's name with `node set --host`");
}

enum outcome rotate_begin(struct cluster *cluster, struct cluster_status *status, const char *verb,
                          struct roster_draft *draft)
{
    if (!placement_of(cluster)->has_agents) {
        TRY(operation_claim(cluster, verb));
        TRY(roster_client_refresh(cluster, status));
        FOR_EACH_NODE (node, cluster->members) {
            const struct node_status *about = &status->nodes[node];
            TRY(about->roster.is_removed ? restart_local(cluster, node) : OUTCOME_OK);
        }
    }
    return roster_client_begin(cluster, status, verb, draft);
}

/* --- The data key and the host key --- */

static enum outcome require_room(const struct roster_draft *draft)
{
    return draft->head.key_count < ROSTER_KEYS_MAX
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED,
                              "the data key was rotated %d times, which is the limit; for new "
                              "keys, take a `backup`, and `restore` it with --clone",
                              ROSTER_KEYS_MAX - 1);
}

static enum outcome rotate(struct cluster *cluster, struct cluster_status *status,
                           struct roster_draft *draft)
{
    struct roster_secrets *secrets = &draft->secrets;
    TRY(require_room(draft));
    if (secrets_draw_bytes(secrets->keys[draft->head.key_count++], sizeof secrets->keys[0]) != 0 ||
        secrets_draw_bytes(secrets->ssh_host_seed, sizeof secrets->ssh_host_seed) != 0) {
        return outcome_fail(OUTCOME_FAILED, "this machine gives no random bytes for a key");
    }
    rekey_end(draft);
    TRY(roster_client_commit(cluster, status, draft));
    printf("the cluster has a new data key and a new ssh host key (rotation %u of %d)\n",
           draft->head.key_count - 1, ROSTER_KEYS_MAX - 1);
    printf("the old keys still open older data, so your programs' own secrets may have leaked: "
           "replace their passwords, tokens and private keys\n");
    FOR_EACH_NODE (node, cluster->members) {
        if (!status->nodes[node].answered) {
            progress("warning: node %u does not answer, but is a member, so its key opens the new "
                     "ones; if it was stolen, remove or replace it, and rotate again",
                     node);
        }
    }
    return OUTCOME_OK;
}

enum outcome rotate_finish(struct cluster *cluster, struct cluster_status *status,
                           struct roster_draft *draft)
{
    if (!rekey_is_pending(draft)) {
        return rotate(cluster, status, draft);
    }
    (void)fflush(stdout);
    progress("each node gets a new key; then the data key is rotated");
    enum outcome outcome = renew_nodes(cluster, status, draft);
    /* A former administrator may have the follow key, to which agents would give the new keys. */
    if (outcome == OUTCOME_OK && placement_of(cluster)->has_agents) {
        outcome = agents_revoke_follow_key(cluster);
    }
    outcome = outcome == OUTCOME_OK ? rotate(cluster, status, draft) : outcome;
    if (outcome != OUTCOME_OK) {
        return outcome_fail(outcome, "the old keys are not all replaced; to finish: %s " VERB " %s",
                            command_name(), cluster->shown);
    }
    if (placement_of(cluster)->has_agents) {
        printf("if you use a monitoring key, replace it now: %s monitor-key %s FOLDER --new\n",
               command_name(), cluster->shown);
        printf("any follow key is revoked; for another: %s monitor-key %s FOLDER --follow --new\n",
               command_name(), cluster->shown);
    }
    return OUTCOME_OK;
}

static enum outcome run(struct cluster *cluster, bool with_nodes, struct roster_draft *draft)
{
    static struct cluster_status status;
    TRY(rotate_begin(cluster, &status, VERB, draft));
    if (with_nodes && !rekey_is_pending(draft)) {
        TRY(require_room(draft));
        TRY(rotate_mark_all(draft));
        TRY(roster_client_commit(cluster, &status, draft));
    } else if (with_nodes && rekey_nodes(draft) != cluster->members) {
        char list[NODE_LIST_BYTES];
        progress("resuming; these nodes have new keys already: %s; if those have leaked, run this "
                 "once more afterwards",
                 node_list(list, cluster->members & ~rekey_nodes(draft)));
    }
    return rotate_finish(cluster, &status, draft);
}

static enum outcome rotate_command(struct cluster *cluster, const struct arguments *arguments)
{
    struct roster_draft draft;
    const enum outcome outcome = run(cluster, arguments_has(arguments, &nodes_option), &draft);
    explicit_bzero(&draft, sizeof draft);
    return outcome;
}

const struct command cmd_keys_rotate = {
    .name = VERB,
    .form = "DIR [OPTIONS]",
    .summary = "replace the data key and the world's ssh host key",
    .details = "Afterwards the keys of a removed node open nothing newer. Older data is not "
               "encrypted again. Browsers need new links to the desktop and to screens; other "
               "connections stay open. Add --nodes if the key of a node that stays may have "
               "leaked. It also finishes an interrupted revocation.",
    .options = {&nodes_option},
    .example = "keys rotate demo",
    .with = rotate_command,
};
