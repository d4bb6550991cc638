#include "cluster-sim/command/fleet/keys/directory.h"

#include <errno.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/network/background_process.h"
#include "cluster-sim/command/nodes/create.h"
#include "cluster-sim/command/nodes/roster/adopt.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/monitor.h"
#include "cluster-sim/command/state/node_identity.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/state/registry.h"
#include "cluster-sim/command/state/ssh_keys.h"

/* The least from which roster_adopt_resume writes the rest. */
static int write_files(const struct cluster *cluster, struct node_module *module,
                       const struct identity *admin)
{
    char path[NODE_PATH_BYTES];
    const unsigned node = module->parts.config.node_number;
    int error = cluster_write(cluster, "cluster");
    if (error == 0 && mkdir(node_path(path, node, ""), 0700) != 0) {
        error = errno;
    }
    if (error == 0) {
        error = node_module_write(module);
    }
    if (error == 0) {
        error = ssh_keys_write_owner(cluster, admin);
    }
    return error != 0 ? error
                      : file_write(ROSTER_PENDING_FILE, &module->roster, sizeof module->roster);
}

static int build(const struct cluster *cluster, const char *target, struct node_module *module,
                 const struct identity *admin)
{
    char parent[PATH_MAX], building[PATH_MAX + 32];
    text_copy(parent, sizeof parent, target);
    (void)snprintf(building, sizeof building, "%s/.creating-XXXXXX", dirname(parent));
    if (mkdtemp(building) == NULL) {
        return errno;
    }
    int error = chdir(building) == 0 ? write_files(cluster, module, admin) : errno;
    if (error == 0 && (chdir(cluster->caller) != 0 || rename(building, target) != 0)) {
        error = errno;
    }
    if (error != 0) {
        destroy_leftovers(building);
        return error;
    }
    return file_keep_name(building); /* it has the same parent */
}

enum outcome directory_create(struct cluster *cluster, const char *path, struct node_module *module,
                              const struct identity *admin)
{
    char target[PATH_MAX];
    sigset_t before;
    create_block_interrupts(&before);
    const int error = getcwd(cluster->caller, sizeof cluster->caller) == NULL ? errno
                      : cluster_resolve(cluster, path, target)
                          ? build(cluster, target, module, admin)
                          : ENAMETOOLONG;
    sigprocmask(SIG_SETMASK, &before, NULL);
    if (error != 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot create %s: %s; fix that, and try again", path,
                            strerror(error));
    }
    TRY(cluster_enter(cluster, path));
    registry_add(cluster->directory);
    return roster_adopt_resume(cluster);
}

enum outcome directory_enter(struct cluster *cluster, const char *path)
{
    TRY(cluster_enter(cluster, path));
    if (node_identity_here() != 0) {
        return node_identity_refuse(cluster, node_identity_here());
    }
    return monitor_is_here() ? monitor_refuse(cluster) : OUTCOME_OK;
}

enum outcome directory_set_key(const struct cluster *cluster, const struct identity *admin)
{
    /* It would continue to show the agents the old key. */
    if (placement_of(cluster)->has_agents && !background_process_end()) {
        return outcome_fail(OUTCOME_FAILED, "the process in %s/switch.pid does not end; try again",
                            cluster->shown);
    }
    const int error = ssh_keys_write_owner(cluster, admin);
    return error == 0 ? OUTCOME_OK : files_fail_write(cluster, SSH_OWNER_FILE, error);
}
