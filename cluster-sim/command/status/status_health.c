#include "cluster-sim/command/status/status_health.h"

#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/json.h"
#include "cluster-sim/command/base/moment.h"
#include "cluster-sim/command/status/status_storage.h"

/* The world's own code has computed for so long without progress. The watchdog waits longer. */
enum { HANGS_MS = 2000 };

/* All zeros if no node runs the world. */
static const struct world_health *health_of(const struct cluster_status *status)
{
    return &status->nodes[status->host].health;
}

static bool is_isolated(const struct world_health *health)
{
    return strcmp(health->isolation, "roots") == 0 || strcmp(health->isolation, "flush") == 0;
}

void status_judge_health(struct cluster_status *status)
{
    const struct world_health *health = health_of(status);
    if (status->state == CLUSTER_OK &&
        (health->stalled_ms >= HANGS_MS || health->damaged_ms != 0 || health->exhausted[0] != 0 ||
         health->objects_lost_ms != 0 || status_has_lost_blocks(status))) {
        status->state = CLUSTER_DEGRADED;
    }
    if (status->state == CLUSTER_OK && status->nodes[status->leader].past.lost_points > 0) {
        status->state = CLUSTER_DEGRADED;
    }
}

void status_print_isolation(const struct cluster *cluster, const struct cluster_status *status)
{
    const struct world_health *health = health_of(status);
    if (status->host == 0 || strcmp(status->world_state, "running") != 0 || is_isolated(health)) {
        return;
    }
    if (strcmp(health->isolation, "off") == 0) {
        printf("isolation: off, so every program can change all memory of the world; to switch it "
               "on: %s world isolation %s on\n",
               command_name(), cluster->shown);
    } else if (strcmp(health->isolation, "emulator") == 0) {
        printf("isolation: none, as the QEMU of node %u lets programs reach all of its memory; use "
               "KVM or Eidolon's QEMU\n",
               status->host);
    } else {
        printf("isolation: none, as that needs release 0.4.0 on the nodes and in the world: %s "
               "upgrade %s\n",
               command_name(), cluster->shown);
    }
}

void status_print_throttled(const struct cluster_status *status)
{
    const struct world_health *health = health_of(status);
    if (health->throttled_pid != 0) {
        printf("throttled: %s (pid %llu) writes faster than the cluster commits\n",
               health->throttled, (unsigned long long)health->throttled_pid);
    }
}

static void advise_on_lost_objects(const struct cluster *cluster, const struct world_health *health)
{
    const char *name = command_name(), *shown = cluster->shown;
    char when[MOMENT_BYTES];
    printf("  the world's Python has ended, and its objects are gone (%s)\n",
           moment_text(health->objects_lost_ms / 1000, when));
    if (health->objects_point != 0) {
        printf("    bring them all back, and leave files as they are: %s object restore %s %llu\n",
               name, shown, (unsigned long long)health->objects_point);
    } else {
        printf("    no restore point was kept then; `%s object restore` takes an earlier one: %s "
               "history %s\n",
               name, name, shown);
    }
    printf("    see why, and whether it has ended again since: %s events %s\n"
           "    or continue without them: %s world acknowledge %s\n",
           name, shown, name, shown);
}

void status_advise_health(const struct cluster *cluster, const struct cluster_status *status)
{
    const struct world_health *health = health_of(status);
    const char *name = command_name(), *shown = cluster->shown;
    char when[MOMENT_BYTES];
    if (health->stalled_ms >= HANGS_MS) {
        printf("  the world hangs: no program has run for %llu s of computing\n"
               "    a watchdog ends a system call after 10 s; if it lasts longer, roll back to a "
               "restore point: %s history %s\n",
               (unsigned long long)(health->stalled_ms / 1000), name, shown);
    }
    if (health->exhausted[0] != 0) {
        printf("  the world has run out of: %s\n"
               "    root has a reserve; end the program or remove the files that use it up: %s "
               "shell %s\n",
               health->exhausted, name, shown);
    }
    const struct node_past *past = &status->nodes[status->leader].past;
    if (past->lost_points > 0) {
        printf("  named or undo restore points are lost: %u, of which the oldest is number %u\n"
               "    see which, and why: %s history %s; %s events %s\n"
               "    acknowledge each: %s history drop %s %u\n",
               past->lost_points, past->oldest_lost, name, shown, name, shown, name, shown,
               past->oldest_lost);
    }
    if (health->objects_lost_ms != 0) {
        advise_on_lost_objects(cluster, health);
    }
    if (health->damaged_ms != 0) {
        printf("  the world may be damaged: a system call was abandoned half done (%s)\n"
               "    see which one, and please report it: %s events %s\n"
               "    roll back to an earlier restore point: %s history %s\n"
               "    or continue as it is: %s world acknowledge %s\n",
               moment_text(health->damaged_ms / 1000, when), name, shown, name, shown, name, shown);
    }
}

void status_print_health_json(const struct cluster_status *status)
{
    const struct world_health *health = health_of(status);
    const bool is_known = health->isolation[0] != 0;
    const char *isolation = strcmp(health->isolation, "off") == 0 ? "off" : "none";
    json_string_field("isolation", is_isolated(health) ? "on" : isolation, status->host != 0);
    json_string_field("isolation_method", health->isolation, is_isolated(health));
    printf(",\"hangs\":%s", !is_known ? "null" : health->stalled_ms >= HANGS_MS ? "true" : "false");
    json_string_field("exhausted", health->exhausted, is_known);
    json_string_field("throttled", health->throttled, health->throttled_pid != 0);
    json_number_field("throttled_pid", health->throttled_pid, health->throttled_pid != 0);
    json_number_field("damaged_ms", health->damaged_ms, health->damaged_ms != 0);
    json_number_field("objects_lost_ms", health->objects_lost_ms, health->objects_lost_ms != 0);
    json_number_field("objects_restore_point", health->objects_point, health->objects_point != 0);
}
