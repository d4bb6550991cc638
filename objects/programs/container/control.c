#include "objects/programs/container/control.h"

#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "include/world/container_store.h"
#include "objects/programs/common/base.h"
#include "objects/programs/common/files.h"
#include "objects/programs/container/limits.h"
#include "objects/programs/container/one_off.h"
#include "objects/programs/container/rollout.h"
#include "objects/programs/container/state.h"
#include "objects/programs/container/unit.h"

void control_begin(void)
{
    const pid_t earlier = file_lock_holder("lock");
    if (earlier != 0) {
        say("waiting for an earlier `up` or `down` to end");
        (void)kill(earlier, SIGTERM);
    }
    file_lock("lock");
    mask_all_signals(SIG_BLOCK);
}

const char *control_option(const struct list *words, const char *key)
{
    for (size_t at = 0; at < words->count; at++) {
        if (text_begins(words->items[at], key) && words->items[at][strlen(key)] == '=')
            return words->items[at] + strlen(key) + 1;
    }
    return NULL;
}

static int64_t number_option(const struct list *words, const char *key, int64_t otherwise)
{
    const char *text = control_option(words, key);
    return text == NULL ? otherwise : strtoll(text, NULL, 10);
}

int64_t control_grace(const struct list *words)
{
    return number_option(words, "grace", -1);
}

bool control_restarts_with(const struct spec *spec, const struct list *names)
{
    const char *name;
    for (size_t i = 0; (name = spec_at(spec, "needs.service", i)) != NULL; i++) {
        if (list_has(names, name) && text_is_one_of("restart", spec_field(spec, "needs.flags", i)))
            return true;
    }
    return false;
}

/* Those of `names` that have a container. */
static struct specs choose(const struct list *names)
{
    const struct specs installed = specs_with_one_offs();
    struct specs chosen = {.all = installed.all};
    for (struct spec *spec = installed.all; spec < installed.all + installed.count; spec++) {
        if (list_has(names, spec->name) && file_exists(spec_path(spec, "rootfs")))
            chosen.all[chosen.count++] = *spec;
    }
    return chosen;
}

/* --- Stopping --- */

static bool signal_container(const struct spec *spec, int number)
{
    const struct state state = state_read(spec);
    return state.phase == RUNNING && state.process > 0 && kill(state.process, number) == 0;
}

static bool is_interrupted(void)
{
    sigset_t pending;
    return sigpending(&pending) == 0 && sigismember(&pending, SIGINT) == 1;
}

/* Past the service manager, whose timeout is fixed. An interrupt kills them. */
static void stop_directly(const struct specs *specs, int64_t grace_s)
{
    const int64_t deadline_ms = grace_s < 0 ? INT64_MAX : monotonic_ms() + grace_s * 1000;
    for (const struct spec *spec = specs->all; spec < specs->all + specs->count; spec++) {
        const pid_t supervisor = file_lock_holder(spec_path(spec, "lock"));
        if (!spec_has(spec, "version") &&
            grace_s * 1000 > spec_number(spec, "stop_grace_ms", STOP_GRACE_MS))
            say("%s: an earlier release created it, so it may get only its stop_grace_period",
                spec->name);
        if (supervisor > 0)
            (void)kill(supervisor, SIGTERM);
    }
    for (size_t at = 0, mark = pool_mark(); at < specs->count; pool_back_to(mark)) {
        if (monotonic_ms() >= deadline_ms || is_interrupted())
            (void)signal_container(&specs->all[at], SIGKILL);
        const struct state state = state_read(&specs->all[at]);
        if (state_is_active(&state))
            (void)usleep(ROLLOUT_POLL_MS * 1000);
        else
            at++;
    }
}

static void stop_together(const struct list *names, const struct list *words)
{
    const int64_t grace_s = control_grace(words);
    if (grace_s >= 0)
        file_lock("grace");
    if (grace_s >= 0 || control_option(words, "attached") != NULL) {
        const struct specs specs = choose(names);
        stop_directly(&specs, grace_s);
    }
    units_stop(names);
}

void control_halt(const struct specs *installed, const struct list *names, const struct list *words)
{
    struct list batch = {0}, needed = {0};
    for (size_t at = installed->count; at-- > 0;) {
        const struct spec *spec = &installed->all[at];
        const struct state state = state_read(spec);
        const char *name;
        const bool stops = list_has(names, spec->name) && state_is_active(&state);
        if (stops && list_has(&needed, spec->name)) {
            stop_together(&batch, words);
            batch.count = needed.count = 0;
        }
        if (stops) {
            say("%s: stopping", spec->name);
            list_add(&batch, spec->name);
        }
        for (size_t i = 0; (name = spec_at(spec, "needs.service", i)) != NULL; i++)
            list_add(&needed, name);
    }
    stop_together(&batch, words);
}

/* As in Docker, a reboot then starts only those with `restart: always`. */
static void stop_for_user(const struct list *names, const struct list *words)
{
    const struct specs installed = specs_installed();
    control_halt(&installed, names, words);
    for (struct spec *spec = installed.all; spec < installed.all + installed.count; spec++) {
        if (list_has(names, spec->name) && strcmp(spec_text(spec, "restart", ""), "always") != 0)
            unit_enable(spec, false);
    }
}

int control_stop(const struct list *words)
{
    control_begin();
    one_offs_stop(words, &(struct list){0}, control_grace(words));
    stop_for_user(words, words);
    return 0;
}

static void await_death(const struct spec *spec, pid_t process)
{
    for (size_t mark = pool_mark();; pool_back_to(mark)) {
        const struct state state = state_read(spec);
        if (state.phase != RUNNING || state.process != process)
            return;
        (void)usleep(ROLLOUT_POLL_MS * 1000);
    }
}

int control_kill(const struct list *words)
{
    const struct specs specs = choose(words);
    const int number = (int)number_option(words, "signal", SIGKILL);
    for (const struct spec *spec = specs.all; spec < specs.all + specs.count; spec++) {
        const pid_t process = state_read(spec).process;
        const bool is_sent = signal_container(spec, number);
        if (is_sent && number == SIGKILL)
            await_death(spec, process);
        say("%s: %s", spec->name, is_sent ? text_of("got signal %d", number) : "not running");
    }
    return 0;
}

/* --- Starting --- */

int control_roll_out(const struct list *names, int64_t timeout_s, const struct list *words)
{
    const struct specs specs = choose(names);
    const struct rollout_goal goal = {.timeout_s = timeout_s,
                                      .only_starts = list_has(words, "until=started"),
                                      .allows_exits = list_has(words, "attached=aborts"),
                                      .unstarted = control_option(words, "unstarted")};
    const int code = list_has(words, "until=created") ? 0 : rollout_run(&specs, &goal);
    if (code == ROLLOUT_INTERRUPTED && control_option(words, "attached") != NULL)
        stop_for_user(names, words);
    return code == ROLLOUT_INTERRUPTED ? CONTAINER_FAILED : code;
}

int control_start(const struct list *words)
{
    control_begin();
    const struct specs installed = specs_installed();
    struct list names = {0};
    for (size_t at = 0; at < words->count; at++)
        list_add(&names, words->items[at]);
    for (size_t at = 0; at < names.count; at++) {
        const struct spec *spec = specs_find(&installed, names.items[at]);
        const char *name;
        for (size_t i = 0; spec != NULL && (name = spec_at(spec, "needs.service", i)) != NULL;
             i++) {
            if (!list_has(&names, name))
                list_add(&names, name);
        }
    }
    return control_roll_out(&names, number_option(words, "timeout", 0), words);
}

int control_restart(const struct list *words)
{
    control_begin();
    const struct specs installed = specs_installed();
    struct list names = {0};
    for (struct spec *spec = installed.all; spec < installed.all + installed.count; spec++) {
        if (list_has(words, spec->name) ||
            (control_option(words, "no_deps") == NULL && control_restarts_with(spec, &names)))
            list_add(&names, spec->name);
    }
    control_halt(&installed, &names, words);
    const struct specs specs = choose(&names);
    const struct rollout_goal goal = {.only_starts = true, .ignores_needs = true};
    return rollout_run(&specs, &goal) == 0 ? 0 : CONTAINER_FAILED;
}

/* --- An attached `up` --- */

/* Whether all have ended, or one has whose end stops the others; that is then *cause. */
static bool is_over(const struct specs *specs, const struct list *words, const struct spec **cause)
{
    bool is_idle = true;
    *cause = NULL;
    for (const struct spec *spec = specs->all; spec < specs->all + specs->count; spec++) {
        const struct state state = state_read(spec);
        const bool has_ended = !state_is_active(&state) || state.phase == RESTARTING;
        const bool counts = state.exit_code != 0
                                ? control_option(words, "abort") != NULL
                                : list_has(words, "abort=exit") &&
                                      (!rollout_is_job(specs, spec) ||
                                       list_has(words, text_of("code_from=%s", spec->name)));
        if (has_ended && counts && (*cause == NULL || state_read(*cause).exit_code == 0))
            *cause = spec;
        is_idle = is_idle && !state_is_active(&state);
    }
    return is_idle || *cause != NULL;
}

/* False: interrupted. During another change, such as `restart`, containers may come back. */
static bool await_end(const struct specs *specs, const struct list *words,
                      const struct spec **cause)
{
    char events[4096];
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGTERM);
    must(sigprocmask(SIG_BLOCK, &signals, NULL), "block signals");
    struct pollfd waits[] = {
        {.fd = must(signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK), "receive signals"),
         .events = POLLIN},
        {.fd = must(inotify_init1(IN_CLOEXEC | IN_NONBLOCK), "watch the services"),
         .events = POLLIN}};
    for (size_t mark = pool_mark(); read(waits[0].fd, events, sizeof events) <= 0;
         pool_back_to(mark)) {
        (void)!read(waits[1].fd, events, sizeof events);
        for (size_t at = 0; at < specs->count; at++) /* it may be gone, or new */
            (void)inotify_add_watch(waits[1].fd, spec_path(&specs->all[at], ""), IN_CLOSE_WRITE);
        const bool was_changing = file_lock_holder("lock") != 0;
        const bool seems_over = is_over(specs, words, cause);
        if (seems_over && !was_changing && file_lock_holder("lock") == 0)
            return true;
        (void)poll(waits, 2, seems_over ? ROLLOUT_POLL_MS : -1);
    }
    *cause = NULL;
    return false;
}

int control_attend(const struct list *words)
{
    const struct specs specs = choose(words);
    const struct spec *cause;
    const char *name = control_option(words, "code_from");
    const bool has_ended = await_end(&specs, words, &cause);
    const int code = cause == NULL ? 0 : state_read(cause).exit_code;
    if (!has_ended || cause != NULL) {
        say("stopping the services%s", has_ended ? text_of(", since %s has exited", cause->name)
                                                 : "; Ctrl-C again kills them");
        (void)control_stop(words);
    }
    const struct spec *named = name == NULL ? cause : specs_find(&specs, name);
    if (name != NULL && named == NULL)
        die("%s has no container, and so no exit code", name);
    return named == cause ? code : state_read(named).exit_code;
}
