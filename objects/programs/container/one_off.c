#include "objects/programs/container/one_off.h"

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "include/world/container_store.h"
#include "objects/programs/common/base.h"
#include "objects/programs/common/files.h"
#include "objects/programs/container/cgroup.h"
#include "objects/programs/container/limits.h"
#include "objects/programs/container/state.h"
#include "objects/programs/container/supervisor.h"

/* Owners do not hold the store's lock, so they exclude each other and `down` by this one. */
static int lock_runs(void)
{
    const int directory = must(open("runs", O_RDONLY | O_DIRECTORY | O_CLOEXEC), "open runs/");
    must(flock(directory, LOCK_EX), "lock runs/");
    return directory;
}

static void discard(const char *name)
{
    const int lock = lock_runs();
    tree_remove(text_of("runs/%s/spec", name));
    tree_remove(text_of("runs/%s", name));
    close(lock);
}

static pid_t owner_of(const char *name)
{
    return file_lock_holder(text_of("runs/%s/owner", name));
}

static bool is_removed(const struct spec *spec, const char *when)
{
    return strcmp(spec_text(spec, when, ""), "remove") == 0;
}

/* --- Creation --- */

void one_off_take_service(void)
{
    const struct list names = directory_names("incoming/dormant");
    for (size_t i = 0; i < names.count; i++) {
        path_make_directories(text_of("services/%s", names.items[i]));
        file_move(text_of("incoming/dormant/%s", names.items[i]),
                  text_of("services/%s/spec", names.items[i]));
    }
}

void one_off_hand_over(const char *name, bool is_ready)
{
    if (is_ready)
        must(utimensat(AT_FDCWD, text_of("runs/%s/spec", name), NULL, 0), "hand %s over", name);
    else
        discard(name);
}

/* --- Its run --- */

/* The supervisor leaves the process group, so that it gets each signal once. */
static int own(const struct spec *spec, bool is_attached)
{
    const int lock = lock_runs();
    file_lock(spec_path(spec, "owner"));
    close(lock);
    const pid_t child = fork();
    if (child == 0) {
        must(setpgid(0, 0), "begin a process group");
        must(prctl(PR_SET_PDEATHSIG, SIGKILL), "follow the parent");
        exit(supervisor_run_once(spec, is_attached));
    }
    if (child < 0)
        say("cannot start %s: the world has no room for another process", spec->name);
    const int code = child < 0 ? CONTAINER_FAILED : relay_signals(child, child);
    const enum phase phase = state_read(spec).phase;
    cgroup_remove(spec);
    const bool is_interrupted =
        is_attached && phase == STOPPED && !file_exists(spec_path(spec, "stopped"));
    if (phase == CREATED || is_removed(spec, "at_exit") ||
        (is_interrupted && is_removed(spec, "at_interrupt")))
        discard(spec->name);
    return code;
}

/* Until the container is seen running twice, which shows a program that cannot be executed. */
static int await_start(const struct spec *spec, pid_t owner, int errors)
{
    int status;
    bool was_running = false;
    for (size_t mark = pool_mark(); waitpid(owner, &status, WNOHANG) != owner; pool_back_to(mark)) {
        const bool is_running = state_read(spec).phase == RUNNING;
        if (was_running && is_running)
            return 0;
        was_running = is_running;
        (void)usleep(ROLLOUT_POLL_MS * 1000);
    }
    const int code = exit_code_of(status);
    if (code < CONTAINER_FAILED || code > CONTAINER_NO_PROGRAM)
        return 0;
    if (lseek(errors, 0, SEEK_SET) != 0 || !relay_errors(errors))
        say("%s exited at once with code %d; run it without -d to see why", spec->name, code);
    return code;
}

static int detach(const struct spec *spec)
{
    const int errors = must(memfd_create("errors", MFD_CLOEXEC), "create a file");
    const pid_t owner = must(fork(), "start %s", spec->name);
    if (owner != 0)
        return await_start(spec, owner, errors);
    must(setsid(), "begin a session");
    must(dup2(must(open("/dev/null", O_RDWR), "open /dev/null"), STDIN_FILENO), "close the input");
    must(dup2(STDIN_FILENO, STDOUT_FILENO), "close the output");
    must(dup2(errors, STDERR_FILENO), "connect the output");
    _exit(own(spec, false));
}

int one_off_run(const char *name, const struct spec *options)
{
    mask_all_signals(SIG_BLOCK);
    if (!file_exists(text_of("runs/%s/spec", name)))
        die("%s was removed before it could start; run the command again", name);
    const struct spec spec = spec_load(name);
    if (!spec.is_one_off || state_read(&spec).phase != CREATED)
        die("%s is no new one-off container", name);
    if (!spec_has(options, "cancel"))
        return spec_has(options, "detach") ? detach(&spec) : own(&spec, true);
    discard(name);
    return 0;
}

/* --- Removal --- */

static struct specs choose(const struct list *names, const struct list *services)
{
    const struct specs all = specs_with_one_offs();
    struct specs chosen = {.all = all.all};
    for (const struct spec *spec = all.all; spec < all.all + all.count; spec++) {
        if (spec->is_one_off &&
            (list_has(names, spec->name) || list_has(services, spec_text(spec, "one_off", ""))))
            chosen.all[chosen.count++] = *spec;
    }
    return chosen;
}

void one_offs_stop(const struct list *names, const struct list *services, int64_t grace_s)
{
    const struct specs specs = choose(names, services);
    const int64_t deadline_ms = grace_s < 0 ? INT64_MAX : monotonic_ms() + grace_s * 1000;
    if (grace_s >= 0)
        file_lock("grace");
    for (size_t at = 0; at < specs.count; at++) {
        const pid_t owner = owner_of(specs.all[at].name);
        const int lock = lock_runs();
        (void)mknod(spec_path(&specs.all[at], "stopped"), S_IFREG | 0600, 0); /* it may be gone */
        close(lock);
        if (owner > 0 && kill(owner, SIGTERM) == 0)
            say("%s: stopping", specs.all[at].name);
    }
    for (size_t at = 0, mark = pool_mark(); at < specs.count; pool_back_to(mark)) {
        const struct state state = state_read(&specs.all[at]);
        if (monotonic_ms() >= deadline_ms && state.phase == RUNNING && state.process > 0)
            (void)kill(state.process, SIGKILL);
        if (owner_of(specs.all[at].name) != 0)
            (void)usleep(ROLLOUT_POLL_MS * 1000);
        else
            at++;
    }
}

void one_offs_remove(const struct list *names, const struct list *services, int64_t grace_s)
{
    const struct specs specs = choose(names, services);
    one_offs_stop(names, services, grace_s);
    for (size_t at = 0; at < specs.count; at++) {
        discard(specs.all[at].name);
        say("%s: removed", specs.all[at].name);
    }
}

static bool is_abandoned(const char *name)
{
    struct stat facts;
    if (owner_of(name) != 0)
        return false;
    if (stat(text_of("runs/%s/spec", name), &facts) != 0)
        return true;
    const struct spec spec = spec_load(name);
    return state_read(&spec).phase == CREATED ? time(NULL) - facts.st_mtime > ONE_OFF_START_S
                                              : is_removed(&spec, "at_exit");
}

void one_offs_collect(void)
{
    if (!file_exists("runs"))
        return;
    const int lock = lock_runs();
    const struct list names = directory_names("runs");
    for (size_t i = 0; i < names.count; i++) {
        if (is_abandoned(names.items[i]))
            tree_remove(text_of("runs/%s", names.items[i]));
    }
    close(lock);
}
