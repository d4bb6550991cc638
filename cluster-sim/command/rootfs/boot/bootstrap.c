#include "cluster-sim/command/rootfs/boot/bootstrap.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/system.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/rootfs/boot/first_boot.h"
#include "cluster-sim/command/rootfs/boot/limits.h"
#include "cluster-sim/command/rootfs/inner_cluster.h"
#include "cluster-sim/command/rootfs/settings.h"
#include "cluster-sim/command/state/placement.h"
#include "include/world/system_settings.h"

#define BOOTSTRAP "birth"

struct steps {
    struct create_options options;
    struct world_source *world;
    struct cluster bootstrap;
};

static enum outcome make(struct steps *steps)
{
    return create_cluster(&steps->options);
}

static enum outcome await_python(struct steps *steps)
{
    static struct background_call call;
    struct system_look look = {.python_starts = true};
    uint64_t deadline_ms = clock_ms() + FIRST_BOOT_PYTHON_MS;
    TRY(cluster_enter(&steps->bootstrap, BOOTSTRAP));
    /* Each epoch costs the pages that it writes once more. */
    enum status status =
        node_request(&call, 1, COMMAND_MANAGEMENT_DEADLINE_MS, "dirty-age %d", FIRST_BOOT_EPOCH_US);
    (void)status; /* then it is slower */
    for (;;) {
        TRY(system_ask(&steps->bootstrap, "create", &look));
        if (!look.python_starts) {
            break;
        }
        if (interrupt_waits()) {
            return outcome_fail(OUTCOME_FAILED, "interrupted");
        }
        if (clock_ms() >= deadline_ms) {
            return outcome_fail(OUTCOME_TIMED_OUT,
                                "the new world's Python has not started in %d s, as on a machine "
                                "that is very busy; try again",
                                FIRST_BOOT_PYTHON_MS / 1000);
        }
        sleep_ms(FIRST_BOOT_LOOK_MS);
    }
    return OUTCOME_OK;
}

static enum outcome read_world(struct steps *steps)
{
    char reason[REASON_BYTES_MAX];
    TRY(cluster_enter(&steps->bootstrap, BOOTSTRAP));
    if (world_source_of_stopped(steps->world, &steps->bootstrap, reason) != STATUS_OK) {
        return outcome_fail(OUTCOME_FAILED, "the world that was made cannot be read: %s", reason);
    }
    return OUTCOME_OK;
}

/* Each step changes the working directory, so restore it. */
static int take_step(enum outcome (*step)(struct steps *), struct steps *steps)
{
    int here = open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (here < 0) {
        return errno;
    }
    enum outcome outcome = step(steps);
    int error = fchdir(here) != 0 ? errno : outcome == OUTCOME_OK ? 0 : ECANCELED;
    close(here);
    return error;
}

static int run(const struct cluster *cluster, const char *verb)
{
    return inner_cluster_run(cluster, verb, BOOTSTRAP) == OUTCOME_OK ? 0 : ECANCELED;
}

int bootstrap_boot(const struct cluster *cluster, const struct create_options *options,
                   enum bootstrap_kind kind, struct world_source *world)
{
    struct steps steps = {.options = *options, .world = world};
    char *text;
    *world = (struct world_source){.disk = -1};
    FILE *settings = open_memstream(&text, &steps.options.settings_bytes);
    if (settings == NULL) {
        return errno;
    }
    (void)fwrite(options->settings, 1, options->settings_bytes, settings);
    settings_add(settings, kind == BOOTSTRAP_READY ? SETTING_LATER : SETTING_MARKED, "", 0);
    if (fclose(settings) != 0) {
        return errno;
    }
    steps.options.settings = text;
    steps.options.directory = BOOTSTRAP;
    steps.options.nodes = 1;
    steps.options.cores = 1; /* a template serves any cluster, and its CPU count only grows */
    steps.options.hosts = (struct hosts){.count = 0};
    steps.options.accel = placement_local_accel(cluster);
    steps.options.system_is_ready = false;
    const struct create_heritage booted = first_boot_heritage(&steps.options);
    steps.options.heritage = kind == BOOTSTRAP_READY ? &booted : NULL;
    int error = take_step(make, &steps);
    free(text);
    error = error == 0 ? file_write(BOOTSTRAP "/isolated", "", 0) : error;
    error = error == 0 ? run(cluster, "start") : error;
    error = error == 0 && kind == BOOTSTRAP_READY ? take_step(await_python, &steps) : error;
    error = error == 0 ? run(cluster, "stop") : error;
    return error == 0 ? take_step(read_world, &steps) : error;
}

int bootstrap_remove(const struct cluster *cluster, int error)
{
    bool is_gone = inner_cluster_remove(cluster, BOOTSTRAP) == OUTCOME_OK;
    unlink(INNER_CLUSTER_LOG);
    return error == 0 && !is_gone ? ECANCELED : error;
}
