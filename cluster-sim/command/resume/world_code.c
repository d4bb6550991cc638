#include "cluster-sim/command/resume/world_code.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/system.h"
#include "cluster-sim/command/history/history.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/resume/rewound_access.h"
#include "cluster-sim/command/rootfs/services.h"
#include "cluster-sim/command/rootfs/tls_services.h"
#include "cluster-sim/command/state/copied.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/offline.h"
#include "cluster-sim/command/upgrade/upgrade_world.h"
#include "include/disk/boot_config.h"
#include "include/release.h"

#define WHAT "live update"

static struct cluster_status status;

/* Updates code of age `from` or older. `has_copy`: this state is stored elsewhere, too. */
static enum outcome update(const struct cluster *cluster, enum system_age from, bool has_copy)
{
    struct system_look look;
    enum system_age age;
    TRY(system_ask_age(cluster, WHAT, &look, &age));
    if (age < from || look.state != SYSTEM_THERE) {
        system_look_warn(cluster, &look);
        return OUTCOME_OK;
    }
    status_collect(cluster, &status);
    if (services_is_paused_copy() || strcmp(status.nodes[status.host].release, RELEASE_TEXT) != 0) {
        /* Without this release's files, which only go with its Linux layer. */
        enum upgrade_result result;
        TRY(age == SYSTEM_OLDER ? upgrade_linux_layer(cluster, stderr, &result) : OUTCOME_OK);
        TRY(system_ask(cluster, WHAT, &look));
        system_look_warn(cluster, &look);
    } else {
        progress("the world has the code of an earlier release; updating it");
        if (!has_copy) {
            (void)history_keep_undo(cluster, WHAT);
        }
        TRY(upgrade_world(cluster, &status));
    }
    TRY(system_ask_age(cluster, WHAT, &look, &age));
    if (age == SYSTEM_OLDER) {
        progress("warning: until the world is updated, " SYSTEM_OLDER_WORKS);
    }
    return OUTCOME_OK;
}

/* It may have crashed or hung, or still have to read its pages. */
static bool world_answers(const struct cluster *cluster)
{
    status_collect(cluster, &status);
    return strcmp(status.world_state, "running") == 0 &&
           system_answers(status.attach_port, COMMAND_MANAGEMENT_DEADLINE_MS);
}

enum outcome world_code_check(const struct cluster *cluster, enum outcome started)
{
    const bool is_restored = access(RESTORED_FILE, F_OK) == 0;
    if (cluster->world_program == BOOT_WORLD_LINUX &&
        (started == OUTCOME_OK || (started == OUTCOME_DEGRADED && world_answers(cluster)))) {
        TRY(update(cluster, is_restored ? SYSTEM_PREVIOUS : SYSTEM_OLDER, is_restored));
        if ((is_restored || copied_has_begun()) && !offline_ends_at_start(cluster) &&
            !services_is_paused_copy()) {
            tls_services_report(cluster);
        }
        (void)unlink(RESTORED_FILE);
    }
    return started;
}

enum outcome world_code_check_rewound(const struct cluster *cluster, uint64_t number)
{
    if (cluster->world_program != BOOT_WORLD_LINUX) {
        return OUTCOME_OK;
    }
    if (!world_answers(cluster)) {
        progress("the world does not answer, so its code was not checked; `status` says if it "
                 "needs an upgrade");
        return OUTCOME_OK;
    }
    bool has_updated = false; /* then it still lacks the files that go with its new code */
    const enum system_age from = history_is_upgrade_undo(number) ? SYSTEM_OLDER : SYSTEM_PREVIOUS;
    TRY(rewound_access_report(cluster, &has_updated));
    TRY(update(cluster, has_updated ? SYSTEM_CURRENT : from, true));
    tls_services_report(cluster);
    return OUTCOME_OK;
}
