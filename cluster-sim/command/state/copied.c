#include "cluster-sim/command/state/copied.h"

#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/node_module.h"
#include "cluster-sim/command/state/origin.h"
#include "include/abi/abi.h"

static bool has_begun;

/* A damaged file stays as it is: its node does not start. `history` is drawn if it is 0. */
static int write_history(unsigned node, uint64_t *history)
{
    struct node_module module;
    struct boot_network *network = &module.parts.network;
    int error = 0;
    if (node_module_read(node, &module) == 0 && module.parts.ssh.magic != 0 &&
        network->history != ABI_HISTORY_STILL) {
        error = secrets_draw_history(network);
        *history = *history != 0 ? *history : network->history;
        network->history = *history;
        error = error != 0 ? error : node_module_write(&module);
    }
    explicit_bzero(&module, sizeof module);
    return error;
}

enum outcome copied_begin_history(const struct cluster *cluster)
{
    char own[32], recorded[32], path[PATH_MAX];
    uint64_t history = 0;
    (void)snprintf(own, sizeof own, "%llu\n", (unsigned long long)origin_instance(cluster));
    const bool has_record = file_read(INSTANCE_FILE, recorded, sizeof recorded, NULL) == 0;
    if (has_record && strcmp(recorded, own) == 0) {
        return OUTCOME_OK;
    }
    if (has_record || origin_find(cluster, path)) {
        FOR_EACH_NODE (node, cluster->members) {
            const int error = write_history(node, &history);
            if (error != 0) {
                return files_fail_write(cluster, node_path(path, node, "boot.conf"), error);
            }
        }
        progress("%s is a copy, so its world resumes as after a restore", cluster->shown);
        has_begun = true;
    }
    /* If this fails, as on a full disk, the next start repeats all of it. */
    const int error = file_write(INSTANCE_FILE, own, strlen(own));
    (void)error;
    return OUTCOME_OK;
}

bool copied_has_begun(void)
{
    return has_begun;
}
