/* `eidolon world reboot`. Every failure is reported. */
#include "cluster-sim/command/history/reboot.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/shell.h"
#include "cluster-sim/command/client/system.h"
#include "cluster-sim/command/history/cold_reboot.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/status/status_services.h"
#include "objects/world/services/places.h"

static const struct command_option force_option = {
    "--force",
    .help = "kill all programs without stopping the services; with --cold, also go on if a call "
            "or alarm does not return"};
static const struct command_option cold_option = {
    "--cold", .help = "also replace the Linux layer; Python's threads end"};

#define WHAT "world reboot"

static enum outcome await_services(const struct cluster *cluster, const char *what)
{
    char *words[] = {(char *)SERVICES_INIT, (char *)"await"};
    const struct shell_program program = {.cluster = cluster,
                                          .what = what,
                                          .words = words,
                                          .count = sizeof words / sizeof *words,
                                          .output = open("/dev/null", O_WRONLY | O_CLOEXEC)};
    if (program.output < 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot open /dev/null: %s", strerror(errno));
    }
    const int status = shell_run(&program);
    close(program.output);
    if (status == 128 + SIGALRM) {
        return outcome_fail(OUTCOME_TIMED_OUT,
                            "the system has booted, but some services are still starting; look at: "
                            "%s shell %s -- systemctl list-units",
                            command_name(), cluster->shown);
    }
    return status == SHELL_FAILED ? OUTCOME_FAILED : OUTCOME_OK;
}

enum outcome reboot_await(const struct cluster *cluster, const char *what, unsigned before)
{
    struct system_look look;
    TRY(system_await_boot(cluster, what, before, &look));
    if (look.has_services) {
        TRY(await_services(cluster, what));
    }
    TRY(system_await_boot(cluster, what, before, &look));
    printf("the system has rebooted%s\n",
           strcmp(look.manager, "systemd") == 0 ? ", with systemd" : "");
    status_print_services(cluster, &look);
    return OUTCOME_OK;
}

/* DEGRADED: a cold reboot could not carry all files or objects over. */
static enum outcome command_world_reboot(struct cluster *cluster, const struct arguments *arguments)
{
    struct system_look look = {.boots = 0};
    const bool at_once = arguments_has(arguments, &force_option);
    bool has_loss = false;
    if (arguments_has(arguments, &cold_option)) {
        TRY(cold_reboot(cluster, at_once, &has_loss));
    } else {
        TRY(system_need_code(cluster, WHAT));
        TRY(system_ask(cluster, WHAT, &look));
        TRY(system_reboot(cluster, WHAT, at_once));
    }
    TRY(reboot_await(cluster, WHAT, look.boots));
    return has_loss ? OUTCOME_DEGRADED : OUTCOME_OK;
}

const struct command cmd_world_reboot = {
    .name = "world reboot",
    .form = "DIR [OPTIONS]",
    .summary = "restart all programs of the world; files stay",
    .details =
        "Stops the services, ends all other Linux programs, boots the system, and waits until its "
        "services have started. A system that contains systemd boots with it. Files, Python's "
        "objects and Python sessions stay; the nodes keep running. --cold also works if the world "
        "has crashed or hangs. It keeps a restore point, and copies the files into a fresh Linux "
        "layer, and Python's objects if the old world still answers. It names what it could not "
        "read, and then exits with 3. If it is interrupted, run it again.",
    .options = {&force_option, &cold_option},
    .example = "world reboot demo",
    .refresh = REFRESH_HOSTS,
    .needs = NEEDS_LINUX,
    .with = command_world_reboot,
};
