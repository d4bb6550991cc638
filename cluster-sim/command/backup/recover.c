#include "cluster-sim/command/backup/recover.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/backup/recover_next.h"
#include "cluster-sim/command/backup/unfinished.h"
#include "cluster-sim/command/base/confirm.h"
#include "cluster-sim/command/base/deadline.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/timestamp.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/cluster/start.h"
#include "cluster-sim/command/disks/bundle.h"
#include "cluster-sim/command/history/past.h"
#include "cluster-sim/command/nodes/agents/agents.h"
#include "cluster-sim/command/nodes/lifecycle.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/nodes/roster/adopt.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/rootfs/inner_cluster.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/state/roster_file.h"
#include "cluster-sim/command/state/swap.h"

#define STOPPED "stopped by `eidolon recover`"

static struct cluster_status status;
static struct recovery recovery;
static bool ran[COMMAND_NODES_MAX + 1]; /* before we came */
static unsigned chosen;                 /* the source that the user has named; or 0 */
static bool has_loss;                   /* beyond the last changes of the lost disks */
static bool has_cold_reboot;            /* an unfinished one, also after the recovery */

static volatile sig_atomic_t interrupted;

/* ` (HOST)`, or nothing. Static. */
static const char *host_of(const struct cluster *cluster, unsigned node)
{
    static char text[COMMAND_HOST_NAME_BYTES_MAX + 4];
    const char *host = placement_host(cluster, node);
    text[0] = 0;
    if (host != NULL) {
        (void)snprintf(text, sizeof text, " (%s)", host);
    }
    return text;
}

/* --- Is there a majority? --- */

/* Nodes that could elect a leader: they take part, and have votes. */
static node_set find_able(const struct cluster *cluster)
{
    node_set able = 0;
    FOR_EACH_NODE (node, cluster->members) {
        const struct node_status *about = &status.nodes[node];
        if (about->answered && about->voter && strcmp(about->disk_state, "ok") == 0) {
            able |= node_set_of(node);
        }
    }
    return able;
}

/* A node whose host does not answer, and another one that hears it. Zeros: there is none. */
struct heard {
    unsigned node, by;
};

static struct heard find_heard(const struct cluster *cluster)
{
    FOR_EACH_NODE (node, cluster->members) {
        FOR_EACH_NODE (by, cluster->members) {
            const struct node_peer *peer = &status.nodes[by].peers[node];
            if (status.nodes[node].host_silent && status.nodes[by].answered && peer->known &&
                peer->link) {
                return (struct heard){.node = node, .by = by};
            }
        }
    }
    return (struct heard){0};
}

/* A link briefly outlives its peer, a leader its majority, and an election may be in progress. */
static bool may_change(const struct cluster *cluster)
{
    const bool has_majority =
        node_set_is_majority(find_able(cluster), status_voters(cluster, &status));
    const bool may_elect = status.leader == 0 && !status.world_answers && has_majority;
    const bool may_step_down = status.leader != 0 && !has_majority && chosen == 0;
    return may_elect || may_step_down || find_heard(cluster).node != 0;
}

static void look(const struct cluster *cluster)
{
    uint64_t deadline_ms = clock_ms() + COMMAND_ELECTION_WAIT_MS;
    status_collect(cluster, &status);
    while (may_change(cluster) && clock_ms() < deadline_ms && !interrupted) {
        sleep_ms(50);
        status_collect(cluster, &status);
    }
}

/* Refuse if other nodes are running the world, or could be. */
static enum outcome check_alone(const struct cluster *cluster)
{
    const char *name = command_name(), *shown = cluster->shown;
    if (status.leader != 0 && chosen == 0) {
        return outcome_fail(
            OUTCOME_FAILED,
            "%s needs no recovery: node %u%s leads a majority; check the nodes: %s status %s",
            shown, status.leader, host_of(cluster, status.leader), name, shown);
    }
    if (status.world_answers && (status.leader == 0 || chosen == 0)) {
        return outcome_fail(
            OUTCOME_FAILED,
            "%s needs no recovery: its world answers, so a majority of its nodes runs, though not "
            "all hosts can be asked; check the nodes: %s status %s",
            shown, name, shown);
    }
    struct heard heard = find_heard(cluster);
    if (heard.node != 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "node %u%s is not lost: node %u hears it, though its host's agent "
                            "does not answer; look there (%s), or switch that host off, then try "
                            "again",
                            heard.node, host_of(cluster, heard.node), heard.by,
                            node_is_bare_metal(&status.nodes[heard.node])
                                ? "at its screen"
                                : "systemctl status 'eidolon-*'");
    }
    return OUTCOME_OK;
}

/* Is it on its hosts already, where it waits to be taken? */
static bool waits_on_hosts(const struct cluster *cluster)
{
    bool waits = false;
    FOR_EACH_NODE (node, cluster->members) {
        if (!placement_of(cluster)->has_agents) {
            break;
        }
        waits |= !status.nodes[node].host_silent && !bundle_node_is_known(node);
    }
    return waits;
}

/* --- Stopping the nodes: without a majority the world is paused anyway --- */

static enum outcome stop(struct cluster *cluster)
{
    FOR_EACH_NODE (node, cluster->members) {
        ran[node] = status.nodes[node].pid != 0;
        recovery.absent[node] = status.nodes[node].host_silent;
    }
    return node_ops(cluster)->halt_present(cluster, STOPPED, recovery.absent);
}

static void let_go_on(struct cluster *cluster)
{
    FOR_EACH_NODE (node, cluster->members) {
        if (ran[node] && lifecycle_node_start(cluster, node) != OUTCOME_OK) {
            progress("node %u stays down; start it: %s node start %s %u", node, command_name(),
                     cluster->shown, node);
        }
    }
}

/* --- What is left --- */

/* A disk that a newer release wrote is whole, though we cannot read it: every release has that word in
 * its reason, and in no other one. */
static enum outcome check_releases(const struct cluster *cluster)
{
    FOR_EACH_NODE (node, cluster->members) {
        const char *why = recovery.survivors.reasons[node];
        if (strstr(why, "version") != NULL) {
            return outcome_fail(
                OUTCOME_FAILED,
                "the disk of node %u%s is not lost: another release of eidolon wrote "
                "it (%s); use that one for %s",
                node, host_of(cluster, node), why, cluster->shown);
        }
    }
    return OUTCOME_OK;
}

/* Its node takes no part, so the disk cannot help to a majority, however much of it can be read. */
static void discount_corrupt_disks(const struct cluster *cluster)
{
    struct world_survivors *survivors = &recovery.survivors;
    FOR_EACH_NODE (node, cluster->members) {
        const struct node_status *about = &status.nodes[node];
        if (about->answered && strcmp(about->disk_state, "corrupt") == 0 &&
            survivors->reasons[node][0] == 0) {
            text_copy(survivors->reasons[node], REASON_BYTES_MAX, "it has found its disk corrupt");
            survivors->whole -= survivors->is_whole_voter[node];
        }
    }
}

static enum outcome read_survivor(const struct cluster *cluster)
{
    char reason[REASON_BYTES_MAX] = "";
    bool ignored[COMMAND_NODES_MAX + 1] = {false};
    FOR_EACH_NODE (node, cluster->members) {
        ignored[node] = recovery.absent[node] || (chosen != 0 && node != chosen);
    }
    enum status found =
        world_source_of_survivor(&recovery.source, cluster, ignored, &recovery.survivors, reason);
    if (check_releases(cluster) != OUTCOME_OK) {
        return OUTCOME_FAILED;
    }
    if (recovery.survivors.forked != 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "not recovered: nodes %u and %u have different commits, as disks have "
                            "gone back in time; choose the side to keep: %s recover %s --from NODE",
                            recovery.survivors.node, recovery.survivors.forked, command_name(),
                            cluster->shown);
    }
    if (found == STATUS_OK) {
        discount_corrupt_disks(cluster);
        return OUTCOME_OK;
    }
    bool absent = false;
    FOR_EACH_NODE (node, cluster->members) {
        const char *why = recovery.survivors.reasons[node];
        if (chosen != 0 && node != chosen) {
            continue;
        }
        absent |= recovery.absent[node];
        progress("  node %u%s: %s", node, host_of(cluster, node),
                 recovery.absent[node] ? "its host does not answer" : why);
    }
    return outcome_fail(
        OUTCOME_FAILED,
        "there is nothing to recover %s from: %s; %sotherwise from a backup: %s restore FILE DIR",
        cluster->shown, reason[0] != 0 ? reason : status_sentence(found),
        absent ? "if a host that does not answer may have its disk still, switch "
                 "it on and try again; "
               : "",
        command_name());
}

/* An older roster would bring back nodes and administrators that were removed. */
static enum outcome check_roster(struct cluster *cluster)
{
    const struct roster *roster = &recovery.source.ring.on_disk;
    struct roster_head known;
    if (roster->head.generation <= cluster->generation) {
        return OUTCOME_OK;
    }
    TRY(roster_file_head(cluster, &known));
    const char *refusal = roster_check_later(roster, &known);
    if (refusal != NULL) {
        return outcome_fail(OUTCOME_FAILED,
                            "node %u has a later roster than %s, which cannot accept it: %s; use a "
                            "current copy of the directory",
                            recovery.survivors.node, cluster->shown, refusal);
    }
    TRY(roster_adopt(cluster, roster));
    return outcome_fail(OUTCOME_FAILED,
                        "not recovered: %s was out of date, and now has the roster of node %u; "
                        "check its members, then try again: %s status %s",
                        cluster->shown, recovery.survivors.node, command_name(), cluster->shown);
}

/* A second recovery from the same disks would make a second world. */
static enum outcome check_lineage(const struct cluster *cluster)
{
    static uint8_t block[DISK_BLOCK_BYTES];
    const struct machine *disk = store_file_machine(recovery.source.file);
    const struct seal_keys *keys = store_file_keys(recovery.source.file);
    (void)(lineage_read(disk, keys, LINEAGE_DISK_OFFSET, block, &recovery.notices) ||
           lineage_read(disk, keys, LINEAGE_FIRST_DISK_OFFSET, block, &recovery.notices));
    if (recovery.notices.ended_node == 0) {
        return OUTCOME_OK;
    }
    return outcome_fail(OUTCOME_FAILED,
                        "not recovered: this world was recovered before, and node %u%s is "
                        "suspended; use the directory in which `recover` was run, or save what "
                        "this disk has: %s backup %s FILE",
                        recovery.survivors.node, host_of(cluster, recovery.survivors.node),
                        command_name(), cluster->shown);
}

/* An earlier `recover` ended before it started the nodes: the survivor is the only member. */
static bool is_recovered(const struct cluster *cluster)
{
    return recovery.survivors.voters == 1 && recovery.survivors.whole == 1 &&
           cluster_quorum(cluster) > 1;
}

static enum outcome check_lost(const struct cluster *cluster)
{
    const struct world_survivors *survivors = &recovery.survivors;
    if (survivors->whole <= survivors->voters / 2) {
        return OUTCOME_OK;
    }
    if (cluster_size(cluster) == 1) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s is not lost: its only node has its disk; start it: %s start %s",
                            cluster->shown, command_name(), cluster->shown);
    }
    char nodes[64] = "";
    FOR_EACH_NODE (node, cluster->members) {
        if (!recovery.absent[node] && survivors->reasons[node][0] == 0) {
            size_t used = strlen(nodes);
            (void)snprintf(nodes + used, sizeof nodes - used, "%s%u", used > 0 ? ", " : "", node);
        }
    }
    return outcome_fail(
        OUTCOME_FAILED,
        "%s is not lost: nodes %s answer and have their disks, which is a majority; start them: %s "
        "start %s; if they run and do not find each other: %s status %s",
        cluster->shown, nodes, command_name(), cluster->shown, command_name(), cluster->shown);
}

/* --- Restore points --- */

static bool is_on_a_disk(const struct cluster *cluster, unsigned point)
{
    static struct world_source source;
    char reason[REASON_BYTES_MAX];
    FOR_EACH_NODE (node, cluster->members) {
        if (!recovery.absent[node] &&
            world_source_of_restore_point(&source, cluster, node, point, reason) == STATUS_OK) {
            world_source_close(&source);
            return true;
        }
    }
    return false;
}

static enum outcome check_unfinished(const struct cluster *cluster, bool force)
{
    struct unfinished found;
    const enum status read = unfinished_find(&recovery.source, 0, &found);
    if (read != STATUS_OK) {
        return outcome_fail(OUTCOME_FAILED,
                            "not recovered: the disk of node %u cannot be read (%s); try again",
                            recovery.survivors.node, status_sentence(read));
    }
    if (found.point == 0) {
        return OUTCOME_OK;
    }
    const bool exists = is_on_a_disk(cluster, found.point);
    if (exists && !recovery.keeps_points && !force) {
        return outcome_fail(OUTCOME_FAILED,
                            "not recovered: %s is unfinished, so only restore point %u has all "
                            "data, and it would be deleted; save it: %s backup %s FILE --at %u; "
                            "then restore that, or recover the present world with --force",
                            found.what, found.point, command_name(), cluster->shown, found.point);
    }
    progress("warning: %s is unfinished, so the world lacks data of restore point %u%s", found.what,
             found.point, exists ? "" : ", which no remaining disk has");
    has_loss = true;
    has_cold_reboot =
        recovery.keeps_points && restore_point_of_cold_reboot(&recovery.source.points) != 0;
    return OUTCOME_OK;
}

/* Scheduled ones can be many, and are only counted. */
static void report_points(const struct cluster *cluster)
{
    static struct past past;
    char text[PAST_TEXT_BYTES];
    unsigned scheduled = 0;
    past_take_list(&past, &recovery.source.points);
    for (unsigned at = 0; at < past.count; at++) {
        if (past.points[at].kind == MOMENT_SCHEDULED) {
            scheduled++;
        } else {
            progress("to be deleted: %s", restore_point_text(&past.points[at], text));
        }
    }
    if (scheduled > 0) {
        progress("to be deleted: %u scheduled restore point%s", scheduled,
                 scheduled == 1 ? "" : "s");
    }
    progress("to save a restore point before `recover`: %s backup %s FILE --at MOMENT",
             command_name(), cluster->shown);
}

/* --- Consent --- */

static void report(const struct cluster *cluster)
{
    const struct world_survivors *survivors = &recovery.survivors;
    char when[TIMESTAMP_BYTES];
    bool absent = false;
    FOR_EACH_NODE (node, cluster->members) {
        absent |= recovery.absent[node];
        if (recovery.absent[node]) {
            progress("node %u%s is assumed lost: %s", node, host_of(cluster, node),
                     status.nodes[node].absence);
            if (node_is_bare_metal(&status.nodes[node])) {
                progress("  a machine that is only booting can be silent for minutes");
            }
        } else if (node == survivors->node && survivors->checkpoint_only) {
            progress("node %u%s has a damaged log (%s), so its last checkpoint counts", node,
                     host_of(cluster, node), survivors->reasons[node]);
        } else if (node == survivors->node && survivors->reasons[node][0] != 0) {
            progress("node %u%s is damaged: %s", node, host_of(cluster, node),
                     survivors->reasons[node]);
        } else if (survivors->reasons[node][0] != 0) {
            progress("node %u%s is lost: %s", node, host_of(cluster, node),
                     survivors->reasons[node]);
        } else if (node != survivors->node && chosen != 0) {
            progress("node %u%s loses its disk, with all changes that node %u lacks", node,
                     host_of(cluster, node), chosen);
        } else if (node != survivors->node) {
            progress("node %u%s has its disk, but is behind node %u", node, host_of(cluster, node),
                     survivors->node);
        }
    }
    progress("node %u%s is the source of the recovery; its last change is from %s", survivors->node,
             host_of(cluster, survivors->node),
             timestamp_text(recovery.source.record.wall_clock_ns / 1000000000, when));
    if (survivors->lacks_entries) {
        progress("a damaged log had later changes, which clients may have seen");
    }
    progress("what came later is lost, %s",
             cluster_size(cluster) == 1
                 ? "and connections end"
                 : "connections end, and all other nodes join with blank disks");
    if (absent) {
        progress("if the lost nodes still run somewhere, there are two worlds until they hear this "
                 "one and suspend theirs: be sure that those hosts are off");
    }
}

static enum outcome ask(const struct cluster *cluster, const char *how)
{
    char question[REASON_BYTES_MAX], refusal[PATH_MAX + 32];
    (void)snprintf(question, sizeof question, "Recover from node %u%s?", recovery.survivors.node,
                   how);
    (void)snprintf(refusal, sizeof refusal, "not recovered: %s is as it was", cluster->shown);
    return confirm_ask(question, refusal);
}

/* Reading and answering take their time: a lost node may be there again, or all of them. */
static enum outcome look_again(const struct cluster *cluster)
{
    status_collect(cluster, &status);
    FOR_EACH_NODE (node, cluster->members) {
        const struct node_status *about = &status.nodes[node];
        if (about->pid != 0 || (recovery.absent[node] && !about->host_silent)) {
            return outcome_fail(OUTCOME_FAILED,
                                "node %u%s has come back meanwhile, so nothing was changed; check "
                                "the nodes: %s status %s",
                                node, host_of(cluster, node), command_name(), cluster->shown);
        }
    }
    return check_alone(cluster);
}

/* --- The whole way --- */

/* Lost pages show only while the new disk is written, and the old disks still exist then. */
static enum outcome accept_loss(const struct cluster *cluster, bool yes)
{
    world_source_print_loss(&recovery.source);
    if (yes) {
        return OUTCOME_OK;
    }
    progress("a restore point may be intact; to clone one instead, answer no: %s restore %s NEW "
             "--at MOMENT",
             command_name(), cluster->shown);
    TRY(ask(cluster, recovery.source.lost_count > 0 ? " with zeros in place of these pages"
                                                    : " despite that loss"));
    return look_again(cluster);
}

static enum outcome replace(const struct cluster *cluster, bool yes)
{
    recovery.source.interrupted = &interrupted;
    recovery.source.may_lose = true;
    enum outcome outcome = recover_make_next(cluster, &recovery);
    has_loss |= recovery.source.lost_count > 0 || recovery.survivors.checkpoint_only ||
                recovery.survivors.lacks_entries;
    has_loss |= recovery.has_lost_point;
    if (outcome == OUTCOME_OK && (recovery.source.lost_count > 0 || recovery.has_lost_point)) {
        outcome = accept_loss(cluster, yes);
    }
    if (outcome == OUTCOME_OK && interrupted) {
        outcome = outcome_fail(OUTCOME_FAILED, "interrupted; %s is as it was", cluster->shown);
    }
    if (outcome == OUTCOME_OK) {
        outcome = node_ops(cluster)->replace_all(cluster, recovery.absent);
    }
    if (outcome != OUTCOME_OK && !swap_is_pending()) {
        destroy_leftovers(MIGRATION_NEXT); /* the old nodes need the space to start again */
    }
    return outcome;
}

static void report_next(const struct cluster *cluster)
{
    char hosts[COMMAND_NODES_MAX * (COMMAND_HOST_NAME_BYTES_MAX + 1) + 1] = "";
    FOR_EACH_NODE (node, cluster->members) {
        const enum machine_kind machine = status.nodes[node].machine;
        if (machine == MACHINE_MEDIUM) {
            progress("the ISO of node %u has the old keys%s; replace it: %s image %s %u --iso FILE",
                     node, recovery.absent[node] ? "" : ", so it works only with the present disk",
                     command_name(), cluster->shown, node);
        } else if (recovery.absent[node] && machine == MACHINE_INSTALLED) {
            progress("install node %u again soon: boot the installer, then: %s deploy %s %s --code "
                     "CODE",
                     node, command_name(), cluster->shown,
                     hosts_address_of(cluster->hosts.names[node - 1]));
        } else if (recovery.absent[node]) {
            size_t used = strlen(hosts);
            (void)snprintf(hosts + used, sizeof hosts - used, " %s",
                           hosts_address_of(cluster->hosts.names[node - 1]));
        }
    }
    if (hosts[0] != 0) {
        progress("one node alone survives no loss of its disk: put other machines in place of the "
                 "lost ones soon, then: %s deploy %s%s",
                 command_name(), cluster->shown, hosts);
        progress("for a machine with another address: %s node replace %s OLD NEW", command_name(),
                 cluster->shown);
    }
}

static enum outcome start(struct cluster *cluster)
{
    enum outcome outcome = start_cluster(cluster, START_WHILE_PROGRESS);
    if (outcome == OUTCOME_FAILED && has_cold_reboot) { /* it has said how to finish that */
        report_next(cluster);
        return OUTCOME_DEGRADED;
    }
    if (outcome != OUTCOME_OK && outcome != OUTCOME_DEGRADED) {
        return outcome;
    }
    printf("the world of %s has resumed\n", cluster->shown);
    report_next(cluster);
    return has_loss ? outcome_fail(OUTCOME_DEGRADED,
                                   "the recovery is incomplete because of the damage named above; "
                                   "check your files, and keep your older backups")
                    : OUTCOME_OK;
}

/* *begun: from here on the cluster is the new one. */
static enum outcome recover(struct cluster *cluster, bool yes, bool force, bool *begun)
{
    TRY(stop(cluster));
    TRY(cluster_lock(cluster)); /* nobody starts them until we are through */
    progress("reading what is left");
    TRY(read_survivor(cluster));
    TRY(check_lineage(cluster));
    TRY(check_roster(cluster));
    if (chosen == 0 && is_recovered(cluster)) {
        *begun = true;
        return OUTCOME_OK;
    }
    TRY(chosen == 0 ? check_lost(cluster) : OUTCOME_OK);
    TRY(check_unfinished(cluster, force));
    report(cluster);
    const bool drops_points = !recovery.keeps_points && recovery.source.points.count > 0;
    if (drops_points) {
        report_points(cluster);
    }
    if (!yes) {
        TRY(ask(cluster, drops_points ? ", and delete all restore points" : ""));
    }
    TRY(look_again(cluster));
    TRY(replace(cluster, yes));
    *begun = true;
    return OUTCOME_OK;
}

enum outcome recover_cluster(struct cluster *cluster, struct recover_options options)
{
    int lock = -1;
    bool begun = false;
    chosen = options.from;
    TRY(inner_cluster_tidy(cluster, false));
    look(cluster);
    TRY(check_alone(cluster));
    if (placement_of(cluster)->has_agents) {
        TRY(agents_require_current(cluster, &status, "recover", false));
    }
    if (waits_on_hosts(cluster)) {
        return start(cluster);
    }
    TRY(swap_lock(cluster, &lock));
    deadline_catch_signals(&interrupted);
    recovery.keeps_points = !options.drops_points;
    enum outcome outcome = recover(cluster, options.yes, options.force, &begun);
    world_source_close(&recovery.source);
    cluster_unlock(cluster);
    close(lock);
    if (begun && !cluster_reload(cluster)) {
        return outcome_fail(OUTCOME_FAILED,
                            "the world is recovered, but %s/cluster cannot be read; "
                            "fix that, then: %s start %s",
                            cluster->shown, command_name(), cluster->shown);
    }
    if (begun) {
        return start(cluster);
    }
    if (swap_is_pending()) {
        progress("the recovered world is stored, but not yet in place; to finish: %s start %s",
                 command_name(), cluster->shown);
    } else {
        let_go_on(cluster);
    }
    return outcome;
}
