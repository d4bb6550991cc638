#include "cluster-sim/command/rootfs/upload.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/remote.h"
#include "cluster-sim/command/client/system.h"
#include "cluster-sim/command/nodes/create.h"
#include "cluster-sim/command/rootfs/limits.h"
#include "cluster-sim/command/rootfs/prepare.h"
#include "cluster-sim/command/state/files.h"

enum { LOOK_MS = 200 };

static enum outcome fail_system(const struct cluster *cluster, int error)
{
    return outcome_fail(
        OUTCOME_FAILED,
        "the world has no system yet, and %s/%s, which has its files, cannot be read: "
        "%s; put a tar of a root file system there, then: %s start %s",
        cluster->shown, SYSTEM_FILE, strerror(error), command_name(), cluster->shown);
}

/* Ask to upload `bytes`; `line` gets the answer. Another upload may still last, also that of a
 * killed command. The world ends it when its client has gone, or has been silent for a minute. */
static enum outcome await_turn(struct remote *remote, const struct cluster *cluster, uint64_t bytes,
                               char line[REMOTE_LINE_BYTES_MAX])
{
    char first[64];
    (void)snprintf(first, sizeof first, "system %llu\n", (unsigned long long)bytes);
    for (unsigned looks = 0;; looks++) {
        TRY(remote_greet(remote, cluster, "start", first, "p 1", "p ", line));
        TRY(remote_read_line(remote, line));
        if (strcmp(line, "h 2") != 0) {
            return OUTCOME_OK;
        }
        remote_close(remote);
        if (looks == 0) {
            progress("another command is bringing the system's files; waiting until it has ended");
        }
        sleep_ms(LOOK_MS);
    }
}

/* `own` supplies the settings if the cluster's directory has none. */
static enum outcome send_system(const struct cluster *cluster, const char *path,
                                const struct create_options *own)
{
    static struct remote remote;
    char line[REMOTE_LINE_BYTES_MAX];
    struct stat facts = {.st_size = 0};
    int file = open(path, O_RDONLY | O_CLOEXEC), error = file < 0 ? errno : 0;
    if (error == 0 && fstat(file, &facts) != 0) {
        error = errno;
    }
    char *kept = NULL;
    size_t settings_bytes = own->settings_bytes;
    if (error == 0 && access(SETTINGS_FILE, F_OK) == 0) { /* old and restored clusters lack it */
        error = file_load(SETTINGS_FILE, ROOTFS_SETTINGS_BYTES_MAX, &kept, &settings_bytes);
    }
    const char *settings = kept != NULL ? kept : own->settings;
    const uint64_t bytes = (uint64_t)facts.st_size + settings_bytes;
    enum outcome outcome = await_turn(&remote, cluster, bytes, line);
    if (outcome == OUTCOME_OK && strcmp(line, "h 1") != 0) { /* `h 1`: it has a system */
        if (error != 0 || facts.st_size == 0) {
            outcome = fail_system(cluster, error == 0 ? EINVAL : error);
        } else {
            progress("bringing the system's files into the world: %llu MiB",
                     (unsigned long long)facts.st_size >> 20);
            outcome = remote_send(&remote, settings, settings_bytes);
            outcome = outcome == OUTCOME_OK
                          ? system_send(&remote, file, (uint64_t)facts.st_size, NULL)
                          : outcome;
        }
    }
    free(kept);
    remote_close(&remote);
    if (file >= 0) {
        close(file);
    }
    return outcome;
}

enum outcome rootfs_upload(const struct cluster *cluster)
{
    struct create_options own = {.directory = cluster->directory, .system = SYSTEM_FILE};
    if (access(SYSTEM_FILE, F_OK) != 0 && errno == ENOENT) { /* as after `restore` */
        progress("%s has no " SYSTEM_FILE ", so the world gets the small system", cluster->shown);
        TRY(rootfs_prepare_small(&own));
    }
    return send_system(cluster, own.system, &own);
}
