#include "cluster-sim/command/status/status_advice.h"

#include <string.h>

#include "cluster-sim/command/state/accel.h"
#include "cluster-sim/command/state/placement.h"
#include "include/release.h"

/* Placeholders in a text of advice:
 *   @e  the command, as the user calls it      @n  the node          @h  its host
 *   @d  the cluster's directory                @r  why it is unhealthy
 *   @f  the location of the node's disk image  @w  the release that the node runs
 *   @p  the node's directory on its host */
struct advice {
    const char *node;  /* what there is to say of the node */
    const char *first; /* what to do, or to try first; NULL: nothing */
    const char *blank; /* where the others have all that its disk is for; NULL: no disk helps */
};

#define BLANK                                                                        \
    "which removes what is in @f now: @e node stop @d @n; @e node lose-disk @d @n; " \
    "@e node start @d @n"

static const struct advice advices[NODE_NEEDS] = {
    [NEED_TIME] = {"node @n: @r; it becomes a voter by itself", NULL, NULL},
    [NEED_LOOK] = {"node @n: @r; if that lasts, read its log: @e log @d @n", NULL, NULL},
    [NEED_DEPLOY] = {"node @n was never seen on @h; install it: @e deploy @d @h", NULL, NULL},
    [NEED_HOST] = {"node @n: @r", "if its host is on, look there: systemctl status 'eidolon-*'",
                   NULL},
    [NEED_START] = {"node @n is down; start it: @e node start @d @n", NULL, NULL},
    [NEED_ANSWER] = {"node @n is silent; read its log: @e log @d @n", NULL, NULL},
    [NEED_DISK_MENDED] = {"node @n takes no part: @r",
                          "it returns by itself when @f can be written again (is there space?); if "
                          "it does not: @e node stop @d @n; @e node start @d @n",
                          NULL},
    [NEED_DISK_FASTER] = {"node @n: @r", "look at what holds @f",
                          "with another disk below it, it can begin with a blank one, " BLANK},
    [NEED_PROCESSOR] =
        {"node @n: @r",
         "give it another one: of QEMU and libvirt the model " ACCEL_PROCESSOR
         " (for x86-64-v3 append " ACCEL_CPU_V3 ")"
         "; of physical machines, which must all have the same, Intel's since Broadwell or AMD's "
         "since Zen",
         NULL},
    [NEED_FEATURES] =
        {"node @n: @r",
         "the world has run on a processor that has these, and its programs may rely on them: "
         "give this node such a processor, or the same CPU model as the other nodes\n"
         "    if there is none, run it here anyway; programs that use them are killed by SIGILL, "
         "and Python may lose its objects: @e move @d @n --force",
         NULL},
    [NEED_RELEASE] = {"node @n takes no part: @r", NULL, NULL}, /* advise_release */
    [NEED_OWN_DISK] = {"node @n takes no part: @r", "put its own disk back, as @f",
                       "if that is lost, it can begin with a blank one, " BLANK},
    [NEED_REPAIR] = {"node @n takes no part: @r",
                     "leave @f as it is: a majority of the others repairs it", NULL},
    [NEED_WORLD] = {"node @n takes no part: @r", "put its own disk back, or a copy, as @f", NULL},
    [NEED_REMOVAL] = {"node @n: @r; if that was interrupted: @e node remove @d @n", NULL, NULL},
    [NEED_KEY] = {"node @n: @r", "if `keys rotate` or `node replace` was interrupted, run it again",
                  NULL},
};

/* A cluster's only node: nobody else has what was on its disk. */
static const struct advice only_node[NODE_NEEDS] = {
    [NEED_REPAIR] =
        {"node @n takes no part: @r",
         "nothing was changed in @f, which has the only copy of this world: keep it, and "
         "put a good copy there if you have one; save all that can be read: @e backup @d FILE\n"
         "    to accept the loss, and continue with what is left: @e recover @d",
         NULL},
};

/* Other nodes report it as running, though its host does not answer. */
static const struct advice takes_part = {
    "node @n takes part, and its agent cannot be asked: @r",
    "if its host is on, look there: systemctl status 'eidolon-*'",
    NULL,
};

/* A node with a built-in agent has no host, and no disk image. */
static const struct advice bare_metal[NODE_NEEDS] = {
    [NEED_HOST] = {"node @n: @r",
                   "if the machine is on and has had time to boot, look at its screen and its "
                   "network cable",
                   NULL},
    [NEED_DISK_MENDED] = {"node @n takes no part: @r",
                          "it returns by itself when @f can be written again; if it does not, "
                          "replace that disk (docs/bare-metal.md)",
                          NULL},
    [NEED_DISK_FASTER] = {"node @n: @r", "check @f and its cable",
                          "the others have all its data, so you can replace that disk "
                          "(docs/bare-metal.md)"},
    [NEED_OWN_DISK] = {"node @n takes no part: @r", "put its own disk back into @h",
                       "if that is lost, it can begin with a blank one, " BLANK},
    [NEED_WORLD] = {"node @n takes no part: @r", "put its own disk back into @h", NULL},
};

static const struct advice bare_metal_takes_part = {
    "node @n takes part, and its agent cannot be asked: @r",
    "check that this machine can reach @h, and that no other has that address",
    NULL,
};

/* It has a new disk, and nobody can let it in; or it is to be a spare. */
static const struct advice waits = {"node @n: @r", NULL, NULL};

static void write_file(const struct cluster *cluster, unsigned node, FILE *to)
{
    char directory[HOSTS_NODE_DIRECTORY_BYTES];
    const char *host = placement_host(cluster, node);
    if (host != NULL) {
        fprintf(to, "%s/node%u/disk.img of %s", hosts_node_directory(cluster->id, node, directory),
                node, host);
    } else {
        fprintf(to, "%s/node%u/disk.img", cluster->shown, node);
    }
}

/* One line of `text`, behind `indent`. */
static void say(const struct cluster *cluster, const struct cluster_status *status, unsigned node,
                const char *indent, const char *text, FILE *to)
{
    char directory[HOSTS_NODE_DIRECTORY_BYTES];
    fputs(indent, to);
    for (const char *at = text; *at != 0; at++) {
        if (*at != '@') {
            fputc(*at, to);
            continue;
        }
        switch (*++at) {
        case 'e':
            fputs(command_name(), to);
            break;
        case 'd':
            fputs(cluster->shown, to);
            break;
        case 'n':
            fprintf(to, "%u", node);
            break;
        case 'r':
            fputs(status->nodes[node].reason, to);
            break;
        case 'h':
            fputs(hosts_address_of(cluster->hosts.names[node - 1]), to);
            break;
        case 'p':
            fputs(hosts_node_directory(cluster->id, node, directory), to);
            break;
        case 'f':
            if (node_is_bare_metal(&status->nodes[node])) {
                fprintf(to, "the disk of %s", placement_host(cluster, node));
            } else {
                write_file(cluster, node, to);
            }
            break;
        default:
            fputs(status->nodes[node].release, to);
            break;
        }
    }
    fputc('\n', to);
}

/* --- One node --- */

/* Is a majority well without `node`? Then it holds all that was ever committed, and `node` may begin
 * with a blank disk. */
static bool others_have_all(const struct cluster *cluster, const struct cluster_status *status,
                            unsigned node)
{
    node_set well = 0;
    FOR_EACH_NODE (other, cluster->members) {
        const struct node_status *about = &status->nodes[other];
        if (other != node && about->answered && about->state == NODE_UP &&
            (about->need == NEED_NOTHING || about->need == NEED_FEATURES)) {
            well |= node_set_of(other);
        }
    }
    return status->leader != 0 && node_set_is_majority(well, status_voters(cluster, status));
}

/* Another release wrote its disk: all on it is whole. */
static void advise_release(const struct cluster *cluster, const struct cluster_status *status,
                           unsigned node, FILE *to)
{
    const char *own = status->nodes[node].release;
    const char *others = status->leader != 0 ? status->nodes[status->leader].release : own;
    if (strcmp(own, others) != 0) {
        fprintf(to,
                "    its disk is whole; release %s may not know what release %s wrote: let it run "
                "that one, as shown above\n",
                own, others);
    } else if (strcmp(own, RELEASE_TEXT) != 0) {
        say(cluster, status, node, "    ",
            "its disk is whole; release @w does not know what another one wrote there, and this "
            "command has release " RELEASE_TEXT ": @e upgrade @d",
            to);
    } else {
        say(cluster, status, node, "    ",
            "its disk is whole; release @w does not know what a newer one wrote there: install "
            "that one, and then: @e upgrade @d",
            to);
    }
}

/* Only the keys from before `recover` can read its disk. */
void status_advise_suspended(const struct cluster *cluster, const struct cluster_status *status,
                             unsigned node, FILE *to)
{
    const char *host = placement_host(cluster, node);
    const bool is_bare_metal = node_is_bare_metal(&status->nodes[node]);
    say(cluster, status, node, "  ", "node @n: @r; its disk may have changes that were lost", to);
    if (host != NULL && !is_bare_metal) {
        say(cluster, status, node, "    ", "to save them, as root on @h: eidolon backup @p FILE",
            to);
    } else {
        say(cluster, status, node, "    ",
            "to save them, back up from a directory with the earlier keys (docs/backup.md)", to);
    }
    const char *next = "then let it join with a blank disk: @e deploy @d @h";
    if (status->leader == 0) {
        next = "the world continues in the directory where `recover` was run";
    } else if (host == NULL) {
        next = "then let it join with a blank disk: @e node replace @d @n";
    } else if (is_bare_metal) {
        next = "then install it again (docs/bare-metal.md)";
    } else if (status->nodes[node].answered) { /* it has kept its identity */
        next = "then let it join with a blank disk: @e deploy @d @h --force";
    }
    say(cluster, status, node, "    ", next, to);
}

static void advise_node(const struct cluster *cluster, const struct cluster_status *status,
                        unsigned node, FILE *to)
{
    enum node_need need = status->nodes[node].need;
    const struct advice *advice = &advices[need];
    const bool is_bare_metal = node_is_bare_metal(&status->nodes[node]);
    if (status_is_suspended(status, node)) {
        status_advise_suspended(cluster, status, node, to);
        return;
    }
    if (status->nodes[node].awaits_first_disk) {
        say(cluster, status, node, "  ",
            "node @n has a blank disk; with all machines on, send it the world: @e start @d", to);
        return;
    }
    if (cluster_size(cluster) == 1 && only_node[need].node != NULL) {
        advice = &only_node[need];
    } else if (need == NEED_HOST && status->nodes[node].state == NODE_UP) {
        advice = is_bare_metal ? &bare_metal_takes_part : &takes_part;
    } else if (is_bare_metal && bare_metal[need].node != NULL) {
        advice = &bare_metal[need];
    } else if (need == NEED_TIME &&
               (status->state == CLUSTER_NO_QUORUM || status->nodes[node].is_spare ||
                status_awaits_vote(status, node))) {
        advice = &waits;
    }
    say(cluster, status, node, "  ", advice->node, to);
    if (need == NEED_RELEASE) {
        advise_release(cluster, status, node, to);
    }
    if (status->nodes[node].is_replaced && !is_bare_metal) {
        say(cluster, status, node, "    ",
            "installing it erases its disk from before `recover`; if @h still has that, first "
            "save it, as root there: eidolon backup @p FILE",
            to);
    }
    if (advice->first != NULL) {
        say(cluster, status, node, "    ", advice->first, to);
    }
    if ((need == NEED_HOST || need == NEED_DEPLOY) && status->nodes[node].state == NODE_DOWN &&
        status->nodes[status->leader].roster.is_known) {
        if (need == NEED_HOST && cluster->generation != 0) {
            say(cluster, status, node, "    ", "if it is not installed yet: @e deploy @d @h", to);
        }
        say(cluster, status, node, "    ", "if the machine is lost: @e node replace @d @n HOST",
            to);
    }
    if (advice->blank != NULL && others_have_all(cluster, status, node)) {
        say(cluster, status, node, "    ", advice->blank, to);
    }
    if (cluster_size(cluster) == 1 &&
        (need == NEED_WORLD || need == NEED_REPAIR || need == NEED_OWN_DISK)) {
        say(cluster, status, node, "    ",
            "restore a backup into another directory: @e restore FILE OTHER; or create a new "
            "cluster: @e create --nodes 1 OTHER",
            to);
    }
}

static void advise_nodes(const struct cluster *cluster, const struct cluster_status *status,
                         FILE *to)
{
    unsigned down = 0, silent = 0;
    FOR_EACH_NODE (node, cluster->members) {
        enum node_need need = status->nodes[node].need;
        down += need == NEED_START;
        silent += need == NEED_HOST && !node_is_bare_metal(&status->nodes[node]);
        if (need != NEED_NOTHING) {
            advise_node(cluster, status, node, to);
        }
    }
    if (silent > 0) {
        fprintf(to, "  a node under libvirt, or from an ISO before release 0.14, has no agent, so "
                    "that its silence is no fault\n");
    }
    if (down > 1) {
        fprintf(to, "  or start all that are down: %s start %s\n", command_name(), cluster->shown);
    }
}

/* --- The cluster --- */

static void advise_stopped(const struct cluster *cluster, const struct cluster_status *status,
                           FILE *to)
{
    if (status->undeployed) {
        fprintf(
            to,
            "not deployed yet: no host has its node; install them: %s deploy %s   (or boot them "
            "from their media)\n",
            command_name(), cluster->shown);
    } else {
        fprintf(to, "stopped: no node runs; everything is kept; start it: %s start %s\n",
                command_name(), cluster->shown);
    }
}

static void say_state(const struct cluster *cluster, const struct cluster_status *status, FILE *to)
{
    if (status->state == CLUSTER_DEGRADED) {
        fprintf(to, "degraded: what is wrong, and what to do:\n");
    } else if (status_is_blocked(status)) {
        fprintf(to, "blocked: the world needs a lost block, and continues if a disk returns it\n");
    } else if (status->state == CLUSTER_NO_QUORUM && cluster_size(cluster) == 1) {
        fprintf(to, "no quorum: the only node takes no part, so nothing can be committed and the "
                    "world waits\n");
    } else if (status->state == CLUSTER_NO_QUORUM && status->blind) {
        fprintf(to, "no quorum is known of: the world does not answer, and these nodes cannot be "
                    "asked:\n");
    } else if (status->state == CLUSTER_NO_QUORUM) {
        const unsigned voters = node_set_count(status_voters(cluster, status));
        fprintf(to,
                "no quorum: fewer than %u of %u %s hear each other, so nothing can be committed "
                "and the world waits\n",
                voters / 2 + 1, voters, voters == cluster_size(cluster) ? "nodes" : "voters");
    }
}

/* A backup of a world that is stopped is read from the disks of nodes that are. */
static void advise_world(const struct cluster *cluster, FILE *to)
{
    const char *name = command_name(), *shown = cluster->shown;
    fprintf(to, "  the world is stopped, and all that it holds is kept\n");
    if (cluster->world_program == BOOT_WORLD_LINUX) {
        fprintf(to, "    boot it again with its files: %s world reboot %s --cold\n", name, shown);
        fprintf(to, "    copy files out of it: %s get %s PATH\n", name, shown);
    }
    if (placement_of(cluster)->has_local_disks) {
        fprintf(to, "    keep that in a file first: %s stop %s; %s backup %s FILE; %s start %s\n",
                name, shown, name, shown, name, shown);
    }
    fprintf(to, "    restore an older backup into another directory: %s restore FILE OTHER\n",
            name);
    fprintf(to, "    or take it back to a restore point before that: %s history %s\n", name, shown);
    fprintf(to,
            "    a fresh world in its place, which removes all that this one holds: %s world "
            "reset %s\n",
            name, shown);
}

/* So many disks may be lost that no majority ever comes back. */
static void advise_recovery(const struct cluster *cluster, const struct cluster_status *status,
                            FILE *to)
{
    const node_set voters = status_voters(cluster, status);
    unsigned lost = 0;
    FOR_EACH_NODE (node, voters) {
        enum node_need need = status->nodes[node].need;
        lost += (need == NEED_TIME || need == NEED_REPAIR || need == NEED_HOST) &&
                !status->nodes[node].awaits_first_disk;
    }
    if (status->state == CLUSTER_NO_QUORUM && status->leader == 0 && cluster_size(cluster) > 1 &&
        2 * lost >= node_set_count(voters)) {
        fprintf(to,
                "  if most of the nodes have lost their disks for good, recover the world from "
                "what is left: %s recover %s\n",
                command_name(), cluster->shown);
    }
}

static void advise_roster(const struct cluster *cluster, const struct cluster_status *status,
                          FILE *to)
{
    bool all_refuse = true, all_silent = true;
    FOR_EACH_NODE (node, cluster->members) {
        all_refuse &= status->nodes[node].host_refuses;
        all_silent &= status->nodes[node].host_silent;
    }
    if (all_silent && !all_refuse) {
        fprintf(to, "  if these hosts were all replaced, name a current one: %s deploy %s HOST\n",
                command_name(), cluster->shown);
    }
    if (all_refuse) {
        fprintf(to,
                "  after `recover` or `monitor-key --new`, a read-only directory must be made "
                "again, as must one with a follow key after new node keys: %s monitor-key\n",
                command_name());
    }
    if (status_newest_roster(status)->generation > cluster->generation) {
        fprintf(to,
                "  this directory is older than the cluster's roster, so it may ask the wrong "
                "nodes; an administrator makes a new one: %s monitor-key (read-only), or %s admin "
                "add\n",
                command_name(), command_name());
    }
    if (status_is_changing(status)) {
        fprintf(to, "  the voters are changing, which ends when the new ones have caught up; if "
                    "`node add`, `remove` or `replace` was interrupted, run it again\n");
    }
}

void status_advise(const struct cluster *cluster, const struct cluster_status *status, FILE *to)
{
    if (status->state == CLUSTER_OK && status->faults[0] == 0) {
        return;
    }
    if (status->state == CLUSTER_STOPPED) {
        /* That command starts it too, and `start` may look for the world at the wrong address. */
        if (strstr(status->operation.unfinished[OPERATION_SETTINGS], "--world-address") == NULL) {
            advise_stopped(cluster, status, to);
        }
        return;
    }
    say_state(cluster, status, to);
    if (!status->background_alive) {
        fprintf(to, "  the background process (switch and port forwards) %s: %s start %s\n",
                status->background_runs
                    ? "does not answer, so nothing is known of the nodes; replace it"
                    : "is gone; nodes keep running; start it",
                command_name(), cluster->shown);
    }
    if (status->faults[0] != 0) {
        fprintf(to, "  cables: %s; restore them: %s fault heal %s\n", status->faults,
                command_name(), cluster->shown);
    }
    if (status_is_taken_over(status)) {
        say(cluster, status, 0, "  ",
            "these disks may have the only copy of the last writes; save them: @e backup @d FILE",
            to);
        say(cluster, status, 0, "  ",
            "only if the other site does not run the world: @e world resume @d", to);
    } else if (strcmp(status->world_state, "stopped") == 0) {
        advise_world(cluster, to);
    }
    advise_roster(cluster, status, to);
    advise_nodes(cluster, status, to);
    advise_recovery(cluster, status, to);
}
