#include "cluster-sim/command/history/cold_reboot.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/child.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/shell.h"
#include "cluster-sim/command/client/system.h"
#include "cluster-sim/command/history/nodes.h"
#include "cluster-sim/command/history/objects/pause.h"
#include "cluster-sim/command/history/objects/restore.h"
#include "cluster-sim/command/nodes/cold_marker.h"
#include "cluster-sim/command/nodes/operation.h"
#include "cluster-sim/command/nodes/restore_point_hold.h"
#include "cluster-sim/command/nodes/world_tree.h"
#include "cluster-sim/command/rootfs/salvage.h"
#include "cluster-sim/command/state/placement.h"
#include "objects/world/services/places.h"

enum {
    LOOK_MS = 100,
    HALT_BEGIN_MS = 30000, /* for a shutdown to begin, and for each answer during it */
    HALT_MS = 600000,      /* more than the world's own deadlines together */
    SUSPEND_MS = 5000,     /* for the Linux layer to be between two system calls */
    FRESH_WORLD_MIB = 32,  /* that it stores besides its files */
    PROGRAMS_SHARE = 16,   /* of a world's frames, which files leave free */
    OVERHEAD_SHARE = 16,   /* of the files: their tables in the world, and the store's map */
};

struct reboot {
    struct cluster *cluster;
    unsigned target;               /* of `rewind --keep`; else 0, */
    const struct kept_paths *kept; /* ... and NULL */
    uint64_t room_bytes;           /* for files, as the old world has reported; 0: unknown */
    struct cold_marker marker;
    struct pause pause;
    unsigned before_halt; /* the undo point in which programs still run; 0: there was no halt */
    bool has_old_world;   /* it has not been reset yet */
    bool may_reset;       /* the stopped world has nothing that the marker lacks */
    bool holds_target;    /* against expiry, also for a repetition if this command fails */
    bool has_loss;
};

static const char *what; /* the command */
static struct cluster_status status;
static struct background_call call;

static bool is_stopped(void)
{
    return strcmp(status.world_state, "stopped") == 0;
}

static enum outcome change(const struct cluster *cluster, const char *line)
{
    const enum status result = nodes_change(cluster, line, &call);
    return result == STATUS_OK ? OUTCOME_OK : nodes_fail(cluster, what, result, &call);
}

/* --- Checks --- */

static bool is_linked_voter(unsigned node)
{
    return status.nodes[node].state == NODE_UP &&
           (node == status.leader || status.nodes[status.leader].peers[node].link);
}

/* Has a node just started? */
static bool awaits_node(const struct cluster *cluster)
{
    bool awaits = false;
    FOR_EACH_NODE (node, cluster->members) {
        awaits |= status.nodes[node].answered && !is_linked_voter(node);
    }
    return awaits;
}

/* A world is created only while all nodes are there, and of the code of whichever leads. */
static enum outcome check_nodes(const struct cluster *cluster)
{
    const uint64_t deadline_ms = clock_ms() + COMMAND_MOMENT_LEADER_MS;
    while ((status.host == 0 || awaits_node(cluster)) && !status_lacks_features(cluster, &status) &&
           clock_ms() < deadline_ms) {
        sleep_ms(LOOK_MS);
        status_collect(cluster, &status);
    }
    if (status.host == 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s refused: no node has the world now; look at: %s status %s", what,
                            command_name(), cluster->shown);
    }
    FOR_EACH_NODE (node, cluster->members) {
        const struct node_status *about = &status.nodes[node];
        if (!is_linked_voter(node) || !about->answered || about->need == NEED_PROCESSOR) {
            return outcome_fail(OUTCOME_FAILED,
                                "%s refused: it needs all nodes, and node %u is not ready: %s; "
                                "what to do: %s status %s",
                                what, node, about->reason, command_name(), cluster->shown);
        }
    }
    return OUTCOME_OK;
}

/* The new files share no block with the old ones, and a full disk would drop the marker.
 * `copies_here`: how many more of them this machine must hold, besides those of its nodes. */
static enum outcome check_room(const struct cluster *cluster, uint64_t bytes, unsigned copies_here)
{
    const uint64_t mib = ((bytes + bytes / OVERHEAD_SHARE) >> 20) + FRESH_WORLD_MIB;
    const uint64_t free_mib = nodes_available_bytes(cluster) >> 20;
    if (free_mib < mib) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s refused: each disk needs %" PRIu64 " MiB for a second copy of "
                            "the files, and has %" PRIu64 "; drop restore points, or: %s "
                            "resize %s --disk %" PRIu64,
                            what, mib, free_mib, command_name(), cluster->shown,
                            cluster->disk_mib + 2 * mib);
    }
    copies_here += placement_of(cluster)->has_local_disks ? cluster_size(cluster) : 0;
    if (file_free_bytes(".") >> 20 < copies_here * mib) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s refused: it needs %" PRIu64 " MiB on the file system of %s; free "
                            "some space there, then try again",
                            what, copies_here * mib, cluster->shown);
    }
    return OUTCOME_OK;
}

/* Files of two times may need more room than either world has. */
static enum outcome check_size(const struct reboot *reboot, uint64_t bytes)
{
    const struct cluster *cluster = reboot->cluster;
    const uint64_t mib = bytes >> 20;
    const uint64_t room_mib =
        reboot->room_bytes != 0 ? reboot->room_bytes >> 20 : cluster->world_memory_mib;
    if (mib > room_mib) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s refused: the files need %" PRIu64 " MiB, and the world has %" PRIu64
                            " for them; keep less, or enlarge it: %s resize %s --size SIZE",
                            what, mib, room_mib, command_name(), cluster->shown);
    }
    return OUTCOME_OK;
}

/* Only the command that has begun the work knows which files and objects the new world gets. */
static enum outcome check_marker(const struct reboot *reboot)
{
    struct cold_marker own = {.undo = reboot->marker.undo, .target = reboot->target};
    cold_marker_name(&own, reboot->kept == NULL ? 0 : reboot->kept->hash);
    return strcmp(own.name, reboot->marker.name) == 0
               ? OUTCOME_OK
               : cold_marker_refuse(reboot->cluster, &reboot->marker, "this cannot begin");
}

/* --- Restore points --- */

/* `name`: `-` for an undo point. */
static enum outcome keep(const struct cluster *cluster, const char *name, unsigned *number)
{
    char line[MANAGEMENT_LINE_BYTES_MAX];
    (void)snprintf(line, sizeof line, "moments keep %llu %s", nodes_generate_token(), name);
    const enum outcome outcome = change(cluster, line);
    return outcome != OUTCOME_OK || sscanf(call.text, "kept 1 number %9u", number) == 1
               ? outcome
               : outcome_fail(OUTCOME_FAILED, "%s failed: the leader sent an invalid answer", what);
}

static enum outcome drop_marker(struct reboot *reboot)
{
    char line[MANAGEMENT_LINE_BYTES_MAX];
    if (reboot->marker.number == 0) {
        return OUTCOME_OK;
    }
    (void)snprintf(line, sizeof line, "moments drop %u", reboot->marker.number);
    reboot->marker.number = 0;
    return change(reboot->cluster, line);
}

/* The world is stopped. An earlier marker stays only if this world still awaits its files. */
static enum outcome mark(struct reboot *reboot)
{
    struct cluster *cluster = reboot->cluster;
    struct cold_marker *marker = &reboot->marker;
    struct salvage_survey present = {.has_system = true};
    if (marker->number != 0) {
        TRY(salvage_survey(cluster, what, 0, &present));
    }
    if (!present.has_system) {
        return check_marker(reboot);
    }
    reboot->has_old_world = true;
    TRY(drop_marker(reboot));
    TRY(keep(cluster, "-", &marker->undo));
    progress("the %s is kept as restore point %u",
             reboot->before_halt != 0 ? "halted world" : "world as it is now", marker->undo);
    marker->target = reboot->target;
    cold_marker_name(marker, reboot->kept == NULL ? 0 : reboot->kept->hash);
    TRY(keep(cluster, marker->name, &marker->number));
    if (marker->target != 0 && marker->undo != marker->number - 1) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s failed: another restore point was taken meanwhile; try again",
                            what);
    }
    return OUTCOME_OK;
}

/* --- The old world --- */

/* A process of its own asks, since a damaged world may never run the program. */
static pid_t request_halt(const struct cluster *cluster)
{
    char *words[] = {(char *)SERVICES_INIT, (char *)"0"};
    const struct shell_program program = {
        .cluster = cluster, .what = what, .words = words, .count = sizeof words / sizeof *words};
    const struct child_setup setup = {
        .death_signal = SIGKILL, .input.path = "/dev/null", .errors.path = "/dev/null"};
    const pid_t child = child_fork(&setup);
    if (child == 0) {
        _exit(shell_run(&program));
    }
    return child;
}

static void halt(const struct cluster *cluster)
{
    struct system_look look;
    const uint64_t began_ms = clock_ms();
    progress("stopping the services; to skip that: %s world reboot %s --cold --force",
             command_name(), cluster->shown);
    const pid_t child = request_halt(cluster);
    uint64_t seen_ms = began_ms;
    do {
        sleep_ms(LOOK_MS);
        system_look(status.attach_port, HALT_BEGIN_MS, &look);
        seen_ms = strcmp(look.boot_state, "stopping") == 0 ? clock_ms() : seen_ms;
    } while (strcmp(look.boot_state, "halted") != 0 && clock_ms() < seen_ms + HALT_BEGIN_MS &&
             clock_ms() < began_ms + HALT_MS);
    child_kill(child);
    if (strcmp(look.boot_state, "halted") != 0) {
        progress("the system does not shut down; its programs end as in a power failure");
    }
}

/* Between two system calls if possible, so that no rename is half done. */
static enum outcome suspend(const struct cluster *cluster)
{
    if (world_is_unresponsive(cluster)) {
        return change(cluster, "suspend hung");
    }
    for (const uint64_t deadline_ms = clock_ms() + SUSPEND_MS; clock_ms() < deadline_ms;) {
        if (nodes_ask(status.leader, "suspend idle", &call) != STATUS_OK) {
            status_collect(cluster, &status);
        } else if (strncmp(call.text, "suspended 1", strlen("suspended 1")) == 0) {
            return OUTCOME_OK;
        }
        sleep_ms(COMMAND_MOMENT_ASK_MS);
    }
    return change(cluster, "suspend now");
}

static enum outcome shut_down(struct reboot *reboot, const struct system_look *look, bool at_once)
{
    const struct cluster *cluster = reboot->cluster;
    if (status.nodes[status.host].health.objects_upgrading) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s refused: Python's objects are being moved; to finish that: %s "
                            "object upgrade %s",
                            what, command_name(), cluster->shown);
    }
    TRY(check_room(cluster, look->files_bytes, 1));
    const uint64_t frames_bytes = look->files_bytes + look->programs_bytes + look->free_bytes;
    reboot->room_bytes = frames_bytes - frames_bytes / PROGRAMS_SHARE;
    const bool moves_objects = look->python >= PYTHON_THERE && reboot->target == 0;
    reboot->pause = (struct pause){cluster, what, at_once, 0};
    if (!at_once && look->boots != 0 && look->has_services &&
        strcmp(look->boot_state, "halted") != 0) {
        TRY(moves_objects ? pause_try(&reboot->pause) : OUTCOME_OK); /* the halt may make calls */
        TRY(keep(cluster, "-", &reboot->before_halt));
        progress("the world as it is now is kept as restore point %u", reboot->before_halt);
        halt(cluster);
    }
    if (moves_objects && !world_is_unresponsive(cluster) &&
        pause_begin(&reboot->pause) != OUTCOME_OK) {
        if (reboot->before_halt != 0 && system_reboot(cluster, what, false) == OUTCOME_OK) {
            progress("the system boots again");
        }
        return OUTCOME_FAILED;
    }
    return suspend(cluster);
}

static void give_up(struct reboot *reboot)
{
    const struct cluster *cluster = reboot->cluster;
    const enum status result = nodes_change(cluster, "resume", &call);
    if (result == STATUS_OK) {
        pause_end(&reboot->pause);
    }
    if ((result != STATUS_OK && result != STATUS_REFUSED) || drop_marker(reboot) != OUTCOME_OK) {
        progress("the old world is kept; look at: %s status %s", command_name(), cluster->shown);
    } else if (result == STATUS_OK && reboot->before_halt != 0 && !world_is_unresponsive(cluster) &&
               system_reboot(cluster, what, false) == OUTCOME_OK) {
        progress("the old world continues, and its system boots again");
    } else {
        progress("the old world is unchanged");
    }
}

/* --- The new world --- */

/* A leader may fail before the reset is committed. Only a stopped world can be reset. */
static enum outcome reset(const struct cluster *cluster, bool may_reset)
{
    const uint64_t deadline_ms = clock_ms() + COMMAND_MOMENT_CHANGE_MS;
    uint64_t accepted_term = 0;
    for (bool is_told = false; clock_ms() < deadline_ms; sleep_ms(LOOK_MS)) {
        status_collect(cluster, &status);
        const uint64_t term = status.nodes[status.leader].term;
        if (status.state == CLUSTER_STOPPED || !status.background_alive ||
            (status_stays_stopped(&status) && !may_reset)) {
            return status_require_world(cluster, &status, what);
        }
        if (status.host != 0 && strcmp(status.world_state, "running") == 0) {
            if (background_request(&call, COMMAND_CONTROL_DEADLINE_MS, "rewound") != STATUS_OK) {
                progress("clients that were connected find that out when they send next");
            }
            return OUTCOME_OK;
        }
        if (may_reset && is_stopped() && status.leader != 0 && term != accepted_term &&
            nodes_ask(status.leader, "reset", &call) == STATUS_OK) {
            accepted_term = term;
        } else if (!is_stopped() && !is_told && status.world_reason[0] != 0) {
            progress("waiting for the new world: %s", status.world_reason);
            is_told = true;
        }
    }
    return outcome_fail(OUTCOME_TIMED_OUT, "%s failed: no new world runs; look at: %s status %s",
                        what, command_name(), cluster->shown);
}

static enum outcome carry_files(struct reboot *reboot)
{
    struct cluster *cluster = reboot->cluster;
    struct salvage files = {.cluster = cluster,
                            .what = what,
                            .point = reboot->target != 0 ? reboot->target : reboot->marker.number,
                            .kept = reboot->kept,
                            .kept_point = reboot->marker.number,
                            .cold_point = reboot->marker.undo};
    progress("reading the files from the nodes' disks");
    enum outcome outcome = salvage_read(&files);
    if (outcome == OUTCOME_OK && reboot->kept != NULL) {
        outcome = check_size(reboot, files.world_bytes);
    }
    if (outcome == OUTCOME_OK && reboot->has_old_world) {
        outcome = check_room(cluster, files.world_bytes, 0);
    }
    if (outcome == OUTCOME_OK) {
        reboot->has_old_world = false;
        reboot->holds_target = reboot->target != 0;
        if (reboot->holds_target) {
            restore_point_hold_begin(cluster, reboot->target);
        }
        outcome = reset(cluster, reboot->may_reset);
    }
    if (outcome == OUTCOME_OK) {
        progress("loading %" PRIu64 " files into a fresh Linux layer: %" PRIu64 " MiB",
                 files.file_count, files.archive_bytes >> 20);
        outcome = salvage_send(&files);
    }
    salvage_close(&files);
    if (outcome == OUTCOME_OK && files.damage_count > 0) {
        progress("files that are damaged or lost: %" PRIu64 "; an earlier restore point may have "
                 "them: %s get %s PATH --at MOMENT",
                 files.damage_count, command_name(), cluster->shown);
        reboot->has_loss = true;
    }
    return outcome;
}

static enum outcome carry_objects(struct reboot *reboot)
{
    struct cluster *cluster = reboot->cluster;
    struct salvage_survey old = {.can_run = false};
    struct system_look look;
    char point[16];
    const bool is_rewind = reboot->target != 0;
    TRY(system_ask(cluster, what, &look));
    if (look.python < PYTHON_THERE) {
        return OUTCOME_OK;
    }
    TRY(salvage_survey(cluster, what, is_rewind ? reboot->target : reboot->marker.number, &old));
    (void)snprintf(point, sizeof point, "%u", is_rewind ? reboot->target : reboot->marker.undo);
    if (!old.can_run) {
        progress("Python's objects are not carried over, as the old world does not answer; for "
                 "those of an earlier restore point: %s object restore %s MOMENT",
                 command_name(), cluster->shown);
    } else if (objects_carry_over(cluster, point, !is_rewind) != OUTCOME_OK) {
        progress("not all of Python's objects are carried over; restore point %s has them", point);
        reboot->has_loss = true;
    }
    return OUTCOME_OK;
}

/* --- The steps --- */

/* Steps 1 to 5, as far as they are not done. */
static enum outcome replace_world(struct reboot *reboot, bool at_once)
{
    struct cluster *cluster = reboot->cluster;
    const struct cold_marker *marker = &reboot->marker;
    struct system_look look = {.state = SYSTEM_UNKNOWN};
    enum outcome outcome = OUTCOME_OK;
    if (strcmp(status.world_state, "none") == 0) {
        look.state = SYSTEM_MISSING;
    } else if (!is_stopped()) {
        outcome = world_is_unresponsive(cluster) ? change(cluster, "suspend hung")
                                                 : system_ask(cluster, what, &look);
    }
    if (look.state == SYSTEM_MISSING && marker->number == 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "the world has no files yet; to bring them: %s start %s",
                            command_name(), cluster->shown);
    }
    if (look.state == SYSTEM_MISSING || (marker->number != 0 && look.cold_point == marker->undo)) {
        TRY(check_marker(reboot));
        progress("finishing the %s that began at restore point %u",
                 reboot->target != 0 ? "rewind" : "cold reboot", marker->undo);
        return look.state == SYSTEM_MISSING ? carry_files(reboot) : outcome;
    }
    if (outcome == OUTCOME_OK) {
        outcome = look.state == SYSTEM_THERE
                      ? shut_down(reboot, &look, at_once)
                      : change(cluster, "suspend now"); /* awaits the commit */
    }
    outcome = outcome == OUTCOME_OK ? mark(reboot) : outcome;
    reboot->may_reset = outcome == OUTCOME_OK;
    return outcome == OUTCOME_OK ? carry_files(reboot) : outcome;
}

static enum outcome run(struct reboot reboot, bool at_once, bool *has_loss, unsigned *undo_point)
{
    struct cluster *cluster = reboot.cluster;
    TRY(nodes_await_leader(cluster, what, &status));
    TRY(operation_claim(cluster, what));
    TRY(check_nodes(cluster));
    if (!cold_marker_find(status.leader, &reboot.marker)) {
        return outcome_fail(OUTCOME_FAILED, "%s failed: the leader does not answer; try again",
                            what);
    }
    enum outcome outcome = replace_world(&reboot, at_once);
    outcome = outcome == OUTCOME_OK ? carry_objects(&reboot) : outcome;
    outcome = outcome == OUTCOME_OK ? drop_marker(&reboot) : outcome;
    if (outcome == OUTCOME_OK && reboot.holds_target) {
        restore_point_hold_end(cluster);
    }
    const unsigned undo = reboot.before_halt != 0 ? reboot.before_halt : reboot.marker.undo;
    if (outcome == OUTCOME_OK) {
        printf("%s; to take that back: %s rewind %s %u\n",
               reboot.target != 0 ? "the world is back, except for the kept paths"
                                  : "the world has a fresh Linux layer",
               command_name(), cluster->shown, undo);
        (void)fflush(stdout);
    } else if (reboot.has_old_world) {
        give_up(&reboot);
    } else if (reboot.marker.number != 0) {
        progress("the %s is unfinished, and the old world is kept; run it again, or "
                 "return to that: %s rewind %s %u",
                 reboot.marker.target != 0 ? "rewind" : "cold reboot", command_name(),
                 cluster->shown, reboot.marker.number);
    }
    *has_loss = reboot.has_loss;
    *undo_point = undo;
    return outcome;
}

enum outcome cold_reboot(struct cluster *cluster, bool at_once, bool *has_loss)
{
    what = "world reboot --cold";
    return run((struct reboot){.cluster = cluster}, at_once, has_loss, &(unsigned){0});
}

enum outcome cold_reboot_into_past(struct cluster *cluster, unsigned target,
                                   const struct kept_paths *kept, bool *has_loss, unsigned *undo)
{
    what = KEPT_WHAT;
    return run((struct reboot){.cluster = cluster, .target = target, .kept = kept}, true, has_loss,
               undo);
}
