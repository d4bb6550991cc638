#include "cluster-sim/command/upgrade/upgrade_services.h"

#include <glib.h>
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/plain.h"
#include "cluster-sim/command/client/capture.h"
#include "objects/world/services/places.h"

void upgrade_services_warn(const struct cluster *cluster, const struct system_look *look)
{
    static const char *const words[] = {SERVICES_PROGRAM, SERVICES_LIST_REFUSED};
    g_autofree char *output = NULL;
    if (!look->has_services || strcmp(look->boot_state, "halted") == 0 ||
        strcmp(look->boot_state, "stopping") == 0) {
        return;
    }
    if (capture_run(cluster, "upgrade", words, G_N_ELEMENTS(words), &output) != 0) {
        progress("warning: the world cannot say which services would not start again; to ask "
                 "again: %s upgrade %s",
                 command_name(), cluster->shown);
        return;
    }
    if (*output != 0) {
        printf("warning: no service was stopped, but these would not start again:\n");
        plain_print(stdout, "  ", output, strlen(output));
    }
}
