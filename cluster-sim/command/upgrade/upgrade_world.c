#include "cluster-sim/command/upgrade/upgrade_world.h"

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
#include "cluster-sim/command/nodes/status/system_look.h"
#include "cluster-sim/command/nodes/world_tree.h"
#include "cluster-sim/command/rootfs/limits.h"
#include "cluster-sim/command/state/sizes.h"
#include "cluster-sim/command/upgrade/upgrade_control.h"

enum { PAGE_FREE_MIB = 4 }; /* with less, a file of the web page might be left incomplete */

static enum outcome add_python(const struct cluster *cluster, const struct system_look *look)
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
    enum outcome outcome = own_file_find(OWN_FILE_PYTHON, path);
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

/* The world records the warning only after it was written, so an interrupted command repeats it. */
static enum outcome warn_of_secrets(const struct cluster *cluster)
{
    char line[REMOTE_LINE_BYTES_MAX], sentence[SYSTEM_SENTENCE_BYTES];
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

enum outcome upgrade_world(const struct cluster *cluster, const struct cluster_status *status)
{
    char line[REMOTE_LINE_BYTES_MAX], sentence[SYSTEM_SENTENCE_BYTES];
    struct system_look look;
    if (strcmp(status->world_state, "stopped") == 0 || world_is_unresponsive(cluster)) {
        return outcome_fail(OUTCOME_DEGRADED,
                            "the world is stopped or does not answer, so it keeps its own code; to "
                            "boot its files with this release's: %s world reboot %s --cold; then "
                            "upgrade again",
                            command_name(), cluster->shown);
    }
    TRY(system_request(cluster, "upgrade", "renew\n", line, sentence));
    if (sentence[0] != 0) {
        printf("the world keeps its own code, not this release's: %s\n", sentence);
    } else if (strcmp(line, "x 0") == 0) {
        printf("the world runs this release's code, too; its programs kept running\n");
    }
    TRY(system_ask(cluster, "upgrade", &look));
    system_look_warn(cluster, &look);
    if (look.random == RANDOM_WAS_BROKEN) {
        TRY(warn_of_secrets(cluster));
    }
    if (look.python >= PYTHON_THERE) {
        TRY(upgrade_control(cluster, status));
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
    struct python_files files = {.is_current = true};
    if (look.python >= PYTHON_THERE && sentence[0] == 0) {
        TRY(python_files_look(cluster, "upgrade", &files));
    }
    if (!files.is_current) {
        printf("the world keeps its older Python and OpenSSL; to move its objects into this "
               "release's: %s object upgrade %s\n",
               command_name(), cluster->shown);
    }
    return add_python(cluster, &look);
}
