#include "cluster-sim/command/upgrade/compat/old_worlds.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/own_files.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/remote.h"
#include "cluster-sim/command/client/system.h"
#include "cluster-sim/command/history/objects/python_files.h"
#include "cluster-sim/command/rootfs/limits.h"
#include "cluster-sim/command/rootfs/python.h"
#include "cluster-sim/command/state/sizes.h"

enum outcome old_worlds_add_python(const struct cluster *cluster, const struct system_look *look)
{
    char path[PATH_MAX];
    if (look->python != PYTHON_MISSING || look->state != SYSTEM_THERE) {
        return OUTCOME_OK;
    }
    const uint64_t promised = sizes_promised_bytes(cluster, look->programs_bytes);
    const uint64_t free_mib = look->free_bytes > promised ? (look->free_bytes - promised) >> 20 : 0;
    if (free_mib < ROOTFS_PYTHON_FREE_MIB) {
        progress(
            "the world gets no Python prompt: that needs %d MiB, and %llu are free; `%s resize "
            "%s --world-memory %u` makes room, then `upgrade` brings it",
            ROOTFS_PYTHON_FREE_MIB, (unsigned long long)free_mib, command_name(), cluster->shown,
            cluster->world_memory_mib + ROOTFS_PYTHON_WORLD_MIB);
        return OUTCOME_OK;
    }
    unsigned minor;
    TRY(python_files_choose(cluster, "upgrade", &minor));
    enum outcome outcome = own_file_find(python_archive(minor), path);
    int tar = outcome == OUTCOME_OK ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    if (tar < 0) {
        return outcome == OUTCOME_OK
                   ? outcome_fail(OUTCOME_FAILED, "the files for the world cannot be read: %s",
                                  strerror(errno))
                   : outcome;
    }
    progress("bringing Python into the world");
    outcome = system_add(cluster, "upgrade", tar);
    close(tar);
    return outcome;
}

enum outcome old_worlds_warn_of_secrets(const struct cluster *cluster,
                                        const struct system_look *look)
{
    char line[REMOTE_LINE_BYTES_MAX], sentence[SYSTEM_SENTENCE_BYTES];
    if (look->random != RANDOM_WAS_BROKEN) {
        return OUTCOME_OK;
    }
    printf("warning: before this upgrade, /dev/urandom and /dev/random returned no random bytes in "
           "this world.\nReplace all keys, passwords and other secrets that were generated from "
           "them: they are predictable.\nSecrets from getrandom(2) are not affected. The changelog "
           "lists both kinds: CHANGELOG.md\n"
           "A service that was started as root by mistake stays root until it restarts; to list "
           "them: %s shell %s -- systemctl status\n",
           command_name(), cluster->shown);
    if (fflush(stdout) != 0 || ferror(stdout)) {
        return outcome_fail(OUTCOME_FAILED,
                            "a security warning cannot be written to standard output; to read it: "
                            "%s upgrade %s",
                            command_name(), cluster->shown);
    }
    return system_request(cluster, "upgrade", "renew warned\n", line, sentence);
}
