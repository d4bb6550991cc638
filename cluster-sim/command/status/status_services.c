#include "cluster-sim/command/status/status_services.h"

#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/state/cluster.h"

void status_print_services(const struct cluster *cluster, const struct system_look *look)
{
    if (strcmp(look->boot_state, "halted") == 0) {
        printf("system: halted, so no service runs; to boot it: %s world reboot %s\n",
               command_name(), cluster->shown);
    } else if (strcmp(look->boot_state, "stopping") == 0) {
        printf("system: shutting down\n");
    }
    if (look->failed_named == 0) {
        return;
    }
    printf("failed services:");
    for (unsigned i = 0; i < look->failed_named; i++) {
        printf(" %s", look->failed[i]);
    }
    if (look->failed_count > look->failed_named) {
        printf(" and %u more", look->failed_count - look->failed_named);
    }
    printf("\n  to see why: %s log %s --service %s\n", command_name(), cluster->shown,
           look->failed[0]);
}
