#include "cluster-sim/command/upgrade/upgrade_world.h"

#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/remote.h"
#include "cluster-sim/command/client/system.h"
#include "cluster-sim/command/nodes/status/system_look.h"
#include "cluster-sim/command/nodes/world_tree.h"
#include "cluster-sim/command/state/sizes.h"
#include "cluster-sim/command/upgrade/compat/old_worlds.h"
#include "cluster-sim/command/upgrade/upgrade_page.h"
#include "cluster-sim/command/upgrade/upgrade_python.h"
#include "cluster-sim/command/upgrade/upgrade_services.h"

enum { PAGE_FREE_MIB = 4 }; /* with less, a file of the web page might be left incomplete */

enum outcome upgrade_linux_layer(const struct cluster *cluster, FILE *report,
                                 enum upgrade_result *result)
{
    char line[REMOTE_LINE_BYTES_MAX], refusal[SYSTEM_SENTENCE_BYTES];
    TRY(system_request(cluster, "live update", "renew\n", line, refusal));
    if (refusal[0] != 0) {
        fprintf(report, "the world keeps its own code, not this release's: %s\n", refusal);
        *result = UPGRADE_REFUSED;
    } else {
        *result = strcmp(line, "x 0") == 0 ? UPGRADE_DONE : UPGRADE_NOT_NEEDED;
    }
    return OUTCOME_OK;
}

enum outcome upgrade_world(const struct cluster *cluster, const struct cluster_status *status)
{
    struct system_look look;
    enum upgrade_result result;
    if (strcmp(status->world_state, "stopped") == 0 || world_is_unresponsive(cluster)) {
        return outcome_fail(OUTCOME_DEGRADED,
                            "the world is stopped or does not answer, so it keeps its own code; to "
                            "boot its files with this release's: %s world reboot %s --cold; then "
                            "upgrade again",
                            command_name(), cluster->shown);
    }
    TRY(upgrade_linux_layer(cluster, stdout, &result));
    if (result == UPGRADE_DONE) {
        printf("the world runs this release's code, too; its programs kept running\n");
    }
    TRY(system_ask(cluster, "upgrade", &look));
    system_look_warn(cluster, &look);
    TRY(old_worlds_warn_of_secrets(cluster, &look));
    if (result != UPGRADE_REFUSED) {
        upgrade_services_warn(cluster, &look);
    }
    const bool serves_page = look.python >= PYTHON_THERE && look.screen != SCREEN_UNTOLD;
    /* Free memory includes the share that is reserved for programs, which files cannot use. */
    const unsigned needed_mib =
        PAGE_FREE_MIB + cluster->world_memory_mib / 16 +
        (unsigned)(sizes_promised_bytes(cluster, look.programs_bytes) >> 20);
    if (serves_page &&
        (look.free_bytes >> 20 < needed_mib || upgrade_page(cluster) != OUTCOME_OK)) {
        progress("warning: the desktop's page is not updated, so links may not work; that needs %u "
                 "MiB free in the world, and a writable /usr/lib/eidolon; then: %s upgrade %s",
                 needed_mib, command_name(), cluster->shown);
    }
    if (look.python >= PYTHON_THERE && result != UPGRADE_REFUSED) {
        TRY(upgrade_python(cluster));
    }
    return old_worlds_add_python(cluster, &look);
}
