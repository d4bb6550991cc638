#include "objects/programs/container/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "include/world/container_store.h"
#include "objects/programs/common/base.h"
#include "objects/programs/common/files.h"
#include "objects/programs/container/limits.h"
#include "objects/programs/systemctl/manager.h"
#include "objects/world/services/places.h"

#define WANTS SERVICES_UNITS "/multi-user.target.wants"

static const char *name_of(const char *service)
{
    return text_of(CONTAINER_UNIT_PREFIX "%s.service", service);
}

static const char *path_of(const char *service)
{
    return text_of(SERVICES_UNITS "/%s", name_of(service));
}

bool unit_manager_is_systemd(void)
{
    return manager_await_systemd();
}

static void drop_pending_signals(void)
{
    sigset_t all;
    sigfillset(&all);
    while (sigtimedwait(&all, NULL, &(struct timespec){0}) > 0) {
    }
}

/* In a session of its own, so that the user's interrupt does not leave its work half done. */
static pid_t call(const char *const *words, bool is_quiet)
{
    const char *program = unit_manager_is_systemd() ? words[0] : SERVICES_PROGRAM;
    const pid_t child = must(fork(), "start %s", words[0]);
    if (child != 0)
        return child;
    (void)setsid();
    drop_pending_signals(); /* those sent to the parent's process group since the fork */
    mask_all_signals(SIG_UNBLOCK);
    if (is_quiet)
        (void)dup2(must(open("/dev/null", O_WRONLY), "open /dev/null"), STDERR_FILENO);
    (void)dup2(STDERR_FILENO, STDOUT_FILENO);
    execvp(program, (char *const *)words);
    die("cannot execute %s: %s", words[0], strerror(errno));
}

static pid_t systemctl(const char *verb, const char *service, bool is_quiet)
{
    return call(
        (const char *[]){"systemctl", verb, service == NULL ? NULL : name_of(service), NULL},
        is_quiet);
}

void unit_write(const struct spec *spec)
{
    const struct list needs = spec_list(spec, "needs.service");
    const long long grace_ms = spec_number(spec, "stop_grace_ms", STOP_GRACE_MS);
    struct list lines = {0};
    list_add(&lines, text_of("# Written by `eidolon up`.\n[Unit]\nDescription=Compose service %s\n",
                             spec->name));
    for (size_t i = 0; i < needs.count; i++)
        list_add(&lines, text_of("After=%s\n", name_of(needs.items[i])));
    list_add(&lines, text_of("\n[Service]\nExecStart=" CONTAINER_RUNTIME " run %s\n"
                             "Restart=on-abnormal\nKillMode=mixed\nTimeoutStopSec=%lldms\n",
                             spec->name, grace_ms + ROLLOUT_UNIT_MS));
    if (unit_manager_is_systemd())
        list_add(&lines, text_of("MemoryMax=%s\nTasksMax=%s\nOOMPolicy=continue\n",
                                 spec_text(spec, "memory_bytes_max", "infinity"),
                                 spec_text(spec, "pids_max", "infinity")));
    path_make_directories(WANTS);
    file_replace(path_of(spec->name), list_join(&lines, ""));
}

void unit_remove(const struct spec *spec)
{
    /* systemd refuses that for a unit that it has unloaded. */
    (void)await_exit(systemctl("reset-failed", spec->name, true));
    unit_enable(spec, false);
    tree_remove(path_of(spec->name));
}

void units_reload(void)
{
    if (unit_manager_is_systemd() && await_exit(systemctl("daemon-reload", NULL, false)) != 0)
        die("systemd did not reload its units");
}

void unit_enable(const struct spec *spec, bool starts)
{
    const char *link = text_of(WANTS "/%s", name_of(spec->name));
    if (!starts)
        tree_remove(link);
    else if (!file_exists(link))
        must(symlink(path_of(spec->name), link), "create %s", link);
}

/* A supervisor that is just ending must not count as started. */
void unit_start(const struct spec *spec)
{
    tree_remove(spec_path(spec, "state"));
    if (await_exit(systemctl("restart", spec->name, false)) != 0 &&
        !file_exists(spec_path(spec, "state")))
        die("%s: its unit does not start", spec->name);
}

void units_stop(const struct list *services)
{
    pid_t *calls = pool_take(services->count * sizeof *calls);
    for (size_t i = 0; i < services->count; i++)
        calls[i] = systemctl("stop", services->items[i], false);
    for (size_t i = 0; i < services->count; i++) {
        if (await_exit(calls[i]) != 0)
            die("%s: its unit does not stop", services->items[i]);
    }
}

void unit_print_log(const struct spec *spec)
{
    (void)await_exit(call((const char *[]){"journalctl", "-q", "--no-pager", "-ocat", "-n",
                                           ROLLOUT_LOG_LINES, "-u", name_of(spec->name), NULL},
                          false));
}
