#include "cluster-sim/command/rootfs/services.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/screen.h"
#include "cluster-sim/command/client/shell.h"
#include "cluster-sim/command/client/system.h"
#include "cluster-sim/command/compat/micropython.h"
#include "cluster-sim/command/network/background_call.h"
#include "cluster-sim/command/nodes/cold_marker.h"
#include "cluster-sim/command/rootfs/limits.h"
#include "cluster-sim/command/rootfs/upload.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/files.h"
#include "include/abi/abi.h"
#include "objects/world/services/places.h"

static enum outcome rename_clone(const struct cluster *cluster)
{
    int tar = open(SETTINGS_RENAME_FILE, O_RDONLY | O_CLOEXEC);
    if (tar < 0) {
        return OUTCOME_OK;
    }
    enum outcome outcome = system_add(cluster, "start", tar);
    close(tar);
    if (outcome == OUTCOME_OK) {
        unlink(SETTINGS_RENAME_FILE);
    }
    return outcome;
}

static enum outcome forward_port(const struct cluster *cluster, unsigned long port)
{
    static struct background_call call;
    char request[48];
    unsigned here;
    (void)snprintf(request, sizeof request, "forward 0 %lu 0", port);
    TRY(background_ask(cluster, &call, "forwarding the image's ports", request));
    if (sscanf(call.text, "port %u", &here) == 1) {
        printf("port %lu of the world is 127.0.0.1:%u\n", port, here);
        (void)fflush(stdout);
    }
    return OUTCOME_OK;
}

bool services_is_paused_copy(void)
{
    char path[NODE_PATH_BYTES];
    uint64_t history;
    return disk_read_history(node_path(path, 1, "boot.conf"), &history) == 0 &&
           history == ABI_HISTORY_STILL;
}

enum outcome services_welcome(const struct cluster *cluster)
{
    struct system_look look;
    char *rest = look.ports;
    enum outcome outcome = system_ask(cluster, "start", &look);
    if (outcome == OUTCOME_OK && look.state != SYSTEM_THERE) {
        outcome = cold_marker_require_none(cluster);
        outcome = outcome == OUTCOME_OK ? rootfs_upload(cluster) : outcome;
        outcome = outcome == OUTCOME_OK ? system_ask(cluster, "start", &look) : outcome;
    }
    outcome = outcome == OUTCOME_OK && look.has_services ? rename_clone(cluster) : outcome;
    if (outcome == OUTCOME_OK && strcmp(look.boot_state, "halted") == 0 &&
        !services_is_paused_copy()) {
        progress("the system was halted, and boots again");
        TRY(system_reboot(cluster, "start", false));
        /* Until then, the reboot would end a new shell. */
        TRY(system_await_boot(cluster, "start", look.boots, &look));
    }
    for (unsigned count = 0; outcome == OUTCOME_OK && count < ROOTFS_PORTS_MAX; count++) {
        unsigned long port = strtoul(rest, &rest, 10);
        if (port == 0 || port > UINT16_MAX) {
            break;
        }
        outcome = forward_port(cluster, port);
    }
    return outcome == OUTCOME_OK && look.screen == SCREEN_AT_BOOT ? screen_await(cluster) : outcome;
}

static int print_tail(const struct cluster *cluster, const char *name, const char *tail,
                      bool follows)
{
    const char *words[] = {SERVICES_PROGRAM, follows ? "log-follow" : "log-tail", "--",
                           tail == NULL ? "all" : tail, name};
    const int status = shell_run(&(struct shell_program){.cluster = cluster,
                                                         .what = "log",
                                                         .words = (char **)words,
                                                         .count = sizeof words / sizeof *words,
                                                         .is_viewer = true});
    if (status == 128 + SIGTERM || status == 128 + SIGKILL || status == 128 + SIGHUP) {
        progress("the log's reader in the world was stopped, as by a reboot; run this again");
    }
    return status;
}

enum outcome services_print_log(const struct cluster *cluster, const char *name, const char *tail,
                                bool follows)
{
    struct system_look look;
    TRY(micropython_refuse(cluster, "log --service"));
    TRY(tail != NULL || follows ? system_need_code(cluster, "log --service") : OUTCOME_OK);
    TRY(system_ask(cluster, "log", &look));
    if (!look.has_services) {
        return outcome_fail(OUTCOME_FAILED,
                            "the world of %s has no services: an older release made it, or it "
                            "has no system yet; a new cluster of `create --system` has them",
                            cluster->shown);
    }
    char *words[] = {(char *)SERVICES_PROGRAM, (char *)"log", (char *)"--", (char *)name};
    const struct shell_program program = {
        .cluster = cluster, .what = "log", .words = words, .count = sizeof words / sizeof *words};
    const int status =
        tail != NULL || follows ? print_tail(cluster, name, tail, follows) : shell_run(&program);
    return status == OUTCOME_OK || status == OUTCOME_NOT_FOUND ? (enum outcome)status
                                                               : OUTCOME_FAILED;
}
