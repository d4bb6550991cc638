#include "cluster-sim/command/status/status_health.h"

#include <stdio.h>
#include <string.h>

/* All zeros if no node runs the world. */
static const struct world_health *health_of(const struct cluster_status *status)
{
    return &status->nodes[status->host].health;
}

bool status_is_isolated(const struct world_health *health)
{
    return strcmp(health->isolation, "roots") == 0 || strcmp(health->isolation, "flush") == 0;
}

void status_print_isolation(const struct cluster *cluster, const struct cluster_status *status)
{
    const struct world_health *health = health_of(status);
    if (status->host == 0 || strcmp(status->world_state, "running") != 0 ||
        status_is_isolated(health)) {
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
        printf("isolation: none\n"); /* another line names the old code or node */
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
