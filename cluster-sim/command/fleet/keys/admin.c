/* `eidolon admin add|list|remove`: the administrators in the roster. */
#include <errno.h>
#include <stdio.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/json.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/compat/micropython.h"
#include "cluster-sim/command/fleet/keys/invitation.h"
#include "cluster-sim/command/fleet/keys/rotate.h"
#include "cluster-sim/command/nodes/roster/client.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/state/rekey.h"
#include "cluster-sim/command/state/roster_file.h"
#include "cluster-sim/command/state/ssh_keys.h"

enum { POLL_MS = 100, SPREAD_MS = 30000 };

static struct cluster_status status;
static struct roster_draft draft;

static enum outcome wiped(enum outcome outcome)
{
    explicit_bzero(&draft, sizeof draft);
    return outcome;
}

/* The empty name finds a free entry. */
static struct roster_admin *find_named(const char *name)
{
    for (unsigned at = 0; at < ROSTER_ADMINS_MAX; at++) {
        if (strcmp(draft.head.admins[at].name, name) == 0) {
            return &draft.head.admins[at];
        }
    }
    return NULL;
}

static bool is_own(const struct roster_admin *admin)
{
    struct identity own;
    const bool is_same = ssh_keys_read_owner(&own) == 0 &&
                         memcmp(own.public_key, admin->key, sizeof admin->key) == 0;
    identity_wipe(&own);
    return is_same;
}

static enum outcome check_name(const char *name)
{
    return roster_is_admin_name(name)
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_USAGE,
                              "`%s` is not a valid name; use up to %d letters, digits and ._-@",
                              name, ROSTER_ADMIN_NAME_BYTES - 1);
}

/* Older code admits only one administrator, and ends no login. A world that does not answer must
 * not prevent a revocation. */
static enum outcome check_world(const struct cluster *cluster, const char *verb, bool must_answer)
{
    struct system_look *look = &status.system;
    TRY(micropython_refuse(cluster, verb));
    system_look(status.attach_port, COMMAND_MANAGEMENT_DEADLINE_MS, look);
    if (look->state == SYSTEM_UNKNOWN && must_answer) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s refused: the world does not answer; look at: %s status %s", verb,
                            command_name(), cluster->shown);
    }
    if (look->state != SYSTEM_UNKNOWN && !look->admits_admins) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s refused: the world runs the code of a release before 0.14, which "
                            "admits only one administrator; first run: %s upgrade %s",
                            verb, command_name(), cluster->shown);
    }
    return OUTCOME_OK;
}

/* --- Add --- */

static enum outcome read_key(const struct cluster *cluster, const char *file, uint8_t key[32])
{
    char path[PATH_MAX];
    int error = cluster_resolve(cluster, file, path) ? secrets_prepare() : ENAMETOOLONG;
    error = error != 0 ? error : ssh_keys_read_public(path, key);
    if (error == EFBIG) {
        return outcome_fail(OUTCOME_FAILED, "cannot use %s: a key file has less than %d bytes",
                            file, SSH_KEY_FILE_BYTES_MAX);
    }
    return error == 0 ? OUTCOME_OK
                      : outcome_fail(OUTCOME_FAILED, "cannot use %s: %s", file,
                                     error == EINVAL ? "it is not one ssh-ed25519 public key; name "
                                                       "the .pub file of `ssh-keygen -t ed25519`"
                                                     : strerror(error));
}

static enum outcome commit_admin(struct cluster *cluster, const char *name, const uint8_t key[32])
{
    const struct roster_admin *named = find_named(name);
    const struct roster_admin *holder = roster_find_admin(&draft.head, key);
    struct roster_admin *entry = find_named("");
    if (holder != NULL) {
        return holder == named ? OUTCOME_OK
                               : outcome_fail(OUTCOME_FAILED,
                                              "%s has that key already; each needs a separate one",
                                              holder->name);
    }
    if (named != NULL) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s has another key; choose another name, or remove that one first",
                            name);
    }
    if (entry == NULL) {
        return outcome_fail(OUTCOME_FAILED,
                            "a cluster has at most %d administrators; remove one first",
                            ROSTER_ADMINS_MAX);
    }
    memcpy(entry->key, key, sizeof entry->key);
    text_copy(entry->name, sizeof entry->name, name);
    return roster_client_commit(cluster, &status, &draft);
}

/* A node accepts no roster from an administrator of whom it has not heard. */
static enum outcome await_all_nodes(const struct cluster *cluster)
{
    const uint64_t deadline_ms = clock_ms() + SPREAD_MS;
    FOR_EACH_NODE (node, cluster->members) {
        while (status.nodes[node].roster.generation < cluster->generation) {
            if (clock_ms() > deadline_ms) {
                return outcome_fail(OUTCOME_DEGRADED,
                                    "the administrator is added, but node %u has not confirmed "
                                    "that; run this again when it is back",
                                    node);
            }
            sleep_ms(POLL_MS);
            status_collect(cluster, &status);
        }
    }
    return OUTCOME_OK;
}

static enum outcome add(struct cluster *cluster, const char *name, const char *key_file)
{
    const bool has_agents = placement_of(cluster)->has_agents;
    char file[ROSTER_ADMIN_NAME_BYTES + 16], path[PATH_MAX], fingerprint[SSH_FINGERPRINT_BYTES];
    uint8_t key[IDENTITY_PUBLIC_BYTES];
    TRY(check_name(name));
    TRY(read_key(cluster, key_file, key));
    (void)snprintf(file, sizeof file, "%s.invitation", name);
    if (has_agents && !(cluster_resolve(cluster, file, path) && invitation_may_replace(path))) {
        return outcome_fail(OUTCOME_FAILED, "%s exists, and is no invitation; move it away", file);
    }
    TRY(roster_client_begin(cluster, &status, "admin add", &draft));
    TRY(check_world(cluster, "admin add", true));
    TRY(commit_admin(cluster, name, key));
    if (cluster->generation == 0) { /* the owner wants an invitation, which needs a roster */
        TRY(roster_client_commit(cluster, &status, &draft));
    }
    TRY(await_all_nodes(cluster));
    printf("%s is an administrator (%s)\n", name, ssh_keys_fingerprint(key, fingerprint));
    if (!has_agents) {
        printf("that key logs in by ssh; only %s manages the nodes on this machine\n",
               cluster->shown);
        return OUTCOME_OK;
    }
    TRY(invitation_write(cluster, path));
    printf("send %s to %s, who then runs: eidolon admin join DIR %s KEY\n", file, name, file);
    printf("invitations and backups that you keep for emergencies do not know %s: replace them\n",
           name);
    return OUTCOME_OK;
}

static enum outcome add_command(struct cluster *cluster, const struct arguments *arguments)
{
    return wiped(add(cluster, arguments_word(arguments, 1), arguments_word(arguments, 2)));
}

const struct command cmd_admin_add = {
    .name = "admin add",
    .form = "DIR NAME FILE",
    .summary = "give another person full control of the cluster",
    .details =
        "FILE has that person's ssh-ed25519 public key, which the agents and the world's ssh "
        "then accept. For a cluster on hosts it writes NAME.invitation to the current "
        "directory, for `admin join`. All nodes must be up.",
    .example = "admin add demo ann ann.pub",
    .with = add_command,
};

/* --- List --- */

static void print_admins(bool as_json)
{
    json_t *admins = as_json ? json_array() : NULL;
    for (unsigned at = 0; at < ROSTER_ADMINS_MAX; at++) {
        const struct roster_admin *admin = &draft.head.admins[at];
        char fingerprint[SSH_FINGERPRINT_BYTES];
        if (admin->name[0] == 0) {
            continue;
        }
        ssh_keys_fingerprint(admin->key, fingerprint);
        if (as_json) {
            json_append(admins, json_pack("{ss ss sb}", "name", admin->name, "fingerprint",
                                          fingerprint, "own", is_own(admin)));
        } else {
            printf("%s  %s%s\n", fingerprint, admin->name, is_own(admin) ? "  (you)" : "");
        }
    }
    if (as_json) {
        json_print_document(json_pack("{so}", "admins", admins));
    }
}

static enum outcome list(struct cluster *cluster, bool as_json)
{
    TRY(roster_client_refresh(cluster, &status));
    TRY(roster_file_load(cluster, &draft));
    print_admins(as_json);
    if (rekey_is_pending(&draft)) {
        return outcome_fail(OUTCOME_DEGRADED,
                            "a revocation is not complete; to finish: %s keys rotate %s",
                            command_name(), cluster->shown);
    }
    if (status.leader == 0 && placement_of(cluster)->has_agents) {
        return outcome_fail(OUTCOME_NO_QUORUM, "no leader answers, so this may be out of date");
    }
    return OUTCOME_OK;
}

static enum outcome list_command(struct cluster *cluster, const struct arguments *arguments)
{
    return wiped(list(cluster, arguments_want_json(arguments)));
}

const struct command cmd_admin_list = {
    .name = "admin list",
    .form = "DIR [OPTIONS]",
    .summary = "list the administrators and their keys' fingerprints",
    .options = {&output_option},
    .example = "admin list demo",
    .with = list_command,
};

/* --- Remove --- */

static enum outcome revoke_admin(struct cluster *cluster, const char *name)
{
    TRY(check_name(name));
    TRY(rotate_begin(cluster, &status, "admin remove", &draft));
    struct roster_admin *admin = find_named(name);
    if (admin == NULL) {
        /* This may be the repetition of an interrupted run, or a misspelled name. */
        if (rekey_is_pending(&draft)) {
            TRY(rotate_finish(cluster, &status, &draft));
            printf("the last revocation is complete; %s is none of these administrators:\n", name);
            print_admins(false);
            return OUTCOME_OK;
        }
        return outcome_fail(OUTCOME_NOT_FOUND, "%s is not an administrator; see: %s admin list %s",
                            name, command_name(), cluster->shown);
    }
    if (is_own(admin)) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s is the key of %s itself, which would learn the new keys; run this "
                            "from another administrator's directory",
                            name, cluster->shown);
    }
    TRY(check_world(cluster, "admin remove", false));
    memset(admin, 0, sizeof *admin);
    TRY(rotate_mark_all(&draft));
    TRY(roster_client_commit(cluster, &status, &draft));
    progress("%s can no longer log in, but still knows the nodes' keys", name);
    TRY(rotate_finish(cluster, &status, &draft));
    printf("%s is revoked, but was root in the world: check its authorized_keys files, accounts "
           "and running programs, then: %s keys rotate %s\n",
           name, command_name(), cluster->shown);
    return OUTCOME_OK;
}

static enum outcome remove_command(struct cluster *cluster, const struct arguments *arguments)
{
    return wiped(revoke_admin(cluster, arguments_word(arguments, 1)));
}

const struct command cmd_admin_remove = {
    .name = "admin remove",
    .form = "DIR NAME",
    .summary = "revoke an administrator's key",
    .details = "Ends that key's logins. An administrator knows all keys of the cluster, so it then "
               "does what `keys rotate --nodes` does. All nodes must be up. If it is interrupted, "
               "run it again.",
    .example = "admin remove demo ann",
    .with = remove_command,
};
