#include "cluster-sim/command/upgrade/upgrade_python.h"

#include <inttypes.h>

#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/system.h"
#include "cluster-sim/command/history/nodes.h"
#include "cluster-sim/command/history/objects/python_files.h"
#include "cluster-sim/command/state/sizes.h"
#include "include/world/object_upgrade.h"

#define WHAT "upgrade"

/* The reserve of the sessions stays free, and so does what is promised to programs. */
static bool has_room(const struct cluster *cluster, const struct system_look *look, uint64_t bytes)
{
    const uint64_t kept = ((uint64_t)sizes_python_reserve_mib(cluster) << 20) +
                          sizes_promised_bytes(cluster, look->programs_bytes);
    return bytes + kept <= look->free_bytes && 2 * bytes <= nodes_available_bytes(cluster);
}

/* The files are retired in any case: by that `status` knows that fixes are due. */
static enum outcome install(const struct cluster *cluster, const struct system_look *look,
                            struct python_files *files)
{
    char line[REMOTE_LINE_BYTES_MAX], refusal[SYSTEM_SENTENCE_BYTES];
    TRY(system_request(cluster, WHAT, "set " OBJECT_UPGRADE_RETIRE "\n", line, refusal));
    if (refusal[0] != 0) {
        progress("warning: the world's Python is not updated: %s; run: %s object upgrade %s",
                 refusal, command_name(), cluster->shown);
        return OUTCOME_OK;
    }
    if (!files->has_manifest || files->minor == 0) {
        return OUTCOME_OK; /* too old to serve new processes, or damaged: `object upgrade` */
    }
    TRY(python_files_compare(cluster, WHAT, files));
    if (!has_room(cluster, look, files->new_bytes)) {
        progress("warning: new Python processes lack this release's fixes, as the world or a disk "
                 "has no room for %" PRIu64 " MiB more; `resize` it and upgrade again, or run "
                 "`object upgrade`",
                 (files->new_bytes >> 20) + 1);
        return OUTCOME_OK;
    }
    TRY(tar_send(&files->tar, cluster, WHAT, "Python"));
    printf("new Python processes have this release's fixes\n");
    return OUTCOME_OK;
}

enum outcome upgrade_python(const struct cluster *cluster)
{
    struct system_look look;
    TRY(system_ask(cluster, WHAT, &look));
    struct python_files files = {.minor = look.python_minor};
    TRY(python_files_look(cluster, WHAT, &files));
    const enum outcome outcome = files.is_current ? OUTCOME_OK : install(cluster, &look, &files);
    tar_discard(&files.tar);
    TRY(outcome);
    TRY(system_ask(cluster, WHAT, &look));
    system_look_print_python_fixes(cluster, &look);
    return OUTCOME_OK;
}
