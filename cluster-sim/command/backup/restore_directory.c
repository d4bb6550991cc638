#include "cluster-sim/command/backup/restore_directory.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/backup/known_repositories.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/nodes/create.h"
#include "cluster-sim/command/nodes/roster/adopt.h"
#include "cluster-sim/command/nodes/roster/agent.h"
#include "cluster-sim/command/nodes/roster/client.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/state/ssh_keys.h"
#include "crypto/identity.h"
#include "crypto/roster.h"

struct former {
    const struct backup_content *content;
    bool is_from_repository;
    const char *host; /* a current one, or NULL */
    struct cluster cluster;
    struct roster roster; /* the cluster's present one, if the backup has a head */
};

static const char *check_roster(const struct roster *roster, const struct roster_head *known)
{
    const bool is_same = memcmp(&roster->head, known, sizeof *known) == 0 &&
                         roster_find_admin(known, roster->signer) != NULL;
    return is_same ? roster_check(roster, known) : roster_check_later(roster, known);
}

/* Agents are not authenticated here, and the backup may name administrators who were revoked since.
 * So most of the hosts that answer must send the same roster. NULL, or why it is refused. */
static const char *ask_hosts(struct former *former)
{
    static struct roster offers[COMMAND_NODES_MAX + 1];
    const struct cluster *cluster = &former->cluster;
    const char *refusal = "the hosts do not answer, or disagree";
    char reason[REASON_BYTES_MAX];
    node_set answered = 0;
    FOR_EACH_NODE (node, cluster->members) {
        const char *host = placement_host(cluster, node);
        if (agent_roster_fetch(host, cluster_agent_port(cluster, node), &offers[node], reason) ==
            STATUS_OK) {
            answered |= node_set_of(node);
        } else {
            progress("no roster from %s: %s", host, reason);
        }
    }
    FOR_EACH_NODE (node, answered) {
        node_set holders = 0;
        FOR_EACH_NODE (other, answered) {
            holders |=
                memcmp(&offers[other], &offers[node], ROSTER_BYTES) == 0 ? node_set_of(other) : 0;
        }
        if (node_set_is_majority(holders, answered)) {
            former->roster = offers[node];
            refusal = check_roster(&former->roster, &former->content->roster);
        }
    }
    return refusal;
}

/* A backup from before the first roster has no head. Then roster_client_adopt makes the check. */
static const char *ask_named_host(struct former *former)
{
    static char reason[REASON_BYTES_MAX];
    if (agent_roster_search(&former->cluster, former->host, &former->roster, reason) != STATUS_OK) {
        return reason;
    }
    return former->cluster.generation != 0 ? check_roster(&former->roster, &former->content->roster)
                                           : NULL;
}

static enum outcome fetch_roster(struct former *former, const char *file)
{
    const char *refusal = former->host != NULL ? ask_named_host(former) : ask_hosts(former);
    if (refusal != NULL && former->host != NULL) {
        return outcome_fail(OUTCOME_FAILED,
                            "cannot get the cluster's roster from %s: %s; name another HOST, or "
                            "none if the nodes have not changed since the backup",
                            former->host, refusal);
    }
    if (refusal != NULL) {
        return outcome_fail(
            OUTCOME_FAILED,
            "cannot get the cluster's roster from the hosts named in %s: %s; switch "
            "its members on and removed hosts off, or name a current HOST after DIR",
            file, refusal);
    }
    if (roster_find_admin(&former->roster.head, former->content->facts.ssh.owner_key) == NULL) {
        return outcome_fail(OUTCOME_FAILED,
                            "the administrator's key in %s has been revoked; take a later backup, "
                            "or see: %s help admin",
                            file, command_name());
    }
    return OUTCOME_OK;
}

/* All that `create` has drawn for a new cluster becomes that of the one that runs. */
static int take_identity(void *context, struct cluster *cluster, struct cluster_secrets *secrets)
{
    const struct former *former = context;
    const struct backup_directory *directory = &former->content->directory;
    memcpy(cluster->id, former->cluster.id, sizeof cluster->id);
    cluster->generation = former->cluster.generation;
    cluster->members = former->cluster.members;
    cluster->spares = former->cluster.spares;
    cluster->leaving = former->cluster.leaving;
    memcpy(cluster->member, former->cluster.member, sizeof cluster->member);
    memcpy(secrets->sealing_key, directory->sealing_key, sizeof secrets->sealing_key);
    FOR_EACH_NODE (node, cluster->members) {
        const unsigned at = node - 1;
        struct identity identity;
        memcpy(secrets->identity_seeds[at], directory->identity_seeds[at],
               sizeof secrets->identity_seeds[at]);
        identity_from_seed(&identity, directory->identity_seeds[at]);
        memcpy(secrets->identities[at], identity.public_key, sizeof secrets->identities[at]);
        identity_wipe(&identity);
    }
    secrets->network.history = directory->history;
    secrets->ssh = former->content->facts.ssh;
    const int error = former->is_from_repository ? known_repositories_mark_unknown() : 0;
    if (error != 0) {
        return error;
    }
    return ssh_keys_take(cluster, &secrets->ssh, former->content->owner, former->content->public);
}

/* The nodes were seen: their disks are made, and a bundle must not make another first one. */
static int remove_first_disks(void *context, const struct cluster *cluster,
                              const struct cluster_secrets *secrets)
{
    char path[NODE_PATH_BYTES];
    const struct former *former = context;
    (void)secrets;
    FOR_EACH_NODE (node, cluster->members) {
        if (unlink(node_path(path, node, "first-disk")) != 0) {
            return errno;
        }
    }
    return cluster->generation == 0
               ? 0
               : file_write(ROSTER_PENDING_FILE, &former->roster, sizeof former->roster);
}

/* Only an agent's answer shows that the directory leads to the cluster. */
static enum outcome confirm(struct cluster *cluster)
{
    static struct cluster_status status;
    TRY(roster_client_refresh(cluster, &status));
    if (roster_client_is_unconfirmed(cluster, &status)) {
        return outcome_fail(OUTCOME_DEGRADED,
                            "%s is back, but none of its hosts answers; if they are off, switch "
                            "them on; if all were replaced, remove it, and name a current HOST "
                            "after it",
                            cluster->shown);
    }
    progress("the directory is back, and its cluster runs on as it was; check it: %s status %s",
             command_name(), cluster->shown);
    return OUTCOME_OK;
}

enum outcome restore_directory(const char *file, const char *directory, const char *host,
                               const struct backup_content *content, bool is_from_repository)
{
    static struct former former;
    char text[BACKUP_KEY_BYTES_MAX + 1], shown[PATH_MAX];
    const struct backup_facts *facts = &content->facts;
    text_shell_word(shown, sizeof shown, file);
    if (content->lines == NULL) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s has no directory to bring back: an older release wrote it, or all "
                            "nodes of its cluster ran on one machine, with their disks in that "
                            "directory; take another backup, or a copy of the directory",
                            shown);
    }
    former.content = content;
    former.host = host;
    former.is_from_repository = is_from_repository;
    text_copy(text, sizeof text, content->lines);
    if (!cluster_parse(&former.cluster, text) || !placement_of(&former.cluster)->has_agents) {
        return outcome_fail(OUTCOME_FAILED,
                            "the directory in %s is of a later release; restore it with that one",
                            shown);
    }
    const struct create_heritage heritage = {
        .keys = take_identity, .disks = remove_first_disks, .context = &former};
    const struct create_options options = {
        .directory = directory,
        .nodes = node_set_count(cluster_voters(&former.cluster)),
        .memory_mib = former.cluster.memory_mib,
        .program_mib = former.cluster.program_mib,
        .world_memory_mib = former.cluster.world_memory_mib,
        .disk_mib = former.cluster.disk_mib,
        .heartbeat_ms = facts->heartbeat_ms,
        .election_timeout_ms = facts->election_timeout_ms,
        .timers_fixed = facts->timers_fixed != 0,
        .accel = former.cluster.accel,
        .world_program = former.cluster.world_program,
        .protection_keys = former.cluster.protection_keys,
        .cores = former.cluster.cores,
        .cpu_level = former.cluster.cpu_level,
        .python_first = former.cluster.python_first,
        .hosts = former.cluster.hosts,
        .heritage = &heritage,
    };
    const bool has_head = former.cluster.generation != 0;
    TRY(has_head || host != NULL ? fetch_roster(&former, shown) : OUTCOME_OK);
    TRY(create_cluster(&options));
    TRY(cluster_enter(&former.cluster, ".")); /* create_cluster ends in the new directory */
    text_shell_word(former.cluster.shown, sizeof former.cluster.shown, directory);
    TRY(roster_adopt_resume(&former.cluster));
    TRY(!has_head && host != NULL ? roster_client_adopt(&former.cluster, &former.roster, host)
                                  : OUTCOME_OK);
    return confirm(&former.cluster);
}
