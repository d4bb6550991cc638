#include "objects/programs/container/rollout.h"

#include <signal.h>
#include <string.h>
#include <time.h>

#include "include/world/container_store.h"
#include "objects/programs/common/base.h"
#include "objects/programs/container/enter.h"
#include "objects/programs/container/limits.h"
#include "objects/programs/container/network/network.h"
#include "objects/programs/container/state.h"
#include "objects/programs/container/unit.h"

enum step { WAITING, STARTED, READY, COMPLETED, FAILED };

struct member {
    const struct spec *spec;
    enum step step;
    bool is_job;      /* another service waits for its completion */
    bool was_running; /* before this rollout */
    bool is_awaited;  /* beyond its start */
    bool has_run;
    pid_t process;
    unsigned restarts_before;
    int64_t started_ms, running_ms, next_check_ms;
    int64_t passed_ms; /* when its check first succeeded; 0: it has not */
    int64_t failures;  /* of its health check */
};

struct rollout {
    const struct specs *specs;
    const struct rollout_goal *goal;
    struct member *members;
};

/* The member's dependency number `index`. NULL: it is not part of the application. */
static struct member *dependency(const struct rollout *rollout, const struct member *member,
                                 size_t index)
{
    const struct spec *spec =
        specs_find(rollout->specs, spec_field(member->spec, "needs.service", index));
    return spec == NULL || rollout->goal->ignores_needs
               ? NULL
               : &rollout->members[spec - rollout->specs->all];
}

static bool has_condition(const struct member *member, size_t index, const char *condition)
{
    return strcmp(spec_field(member->spec, "needs.condition", index), condition) == 0;
}

static enum step fail(const struct member *member, const char *reason)
{
    say("%s: %s", member->spec->name, reason);
    say("%s: its log ends with:", member->spec->name);
    unit_print_log(member->spec);
    return FAILED;
}

static enum step start_if_due(const struct rollout *rollout, struct member *member)
{
    for (size_t i = 0; spec_at(member->spec, "needs.service", i) != NULL; i++) {
        const struct member *other = dependency(rollout, member, i);
        if (other == NULL || (has_condition(member, i, "service_started") && other->has_run))
            continue;
        if (other->step == WAITING || other->step == STARTED)
            return WAITING;
        const bool is_met =
            other->step == (has_condition(member, i, "service_healthy") ? READY : COMPLETED);
        if (!is_met && text_is_one_of("required", spec_field(member->spec, "needs.flags", i))) {
            say("%s: not started, since it depends on %s", member->spec->name, other->spec->name);
            return FAILED;
        }
    }
    if (rollout->goal->unstarted != NULL &&
        strcmp(rollout->goal->unstarted, member->spec->name) == 0)
        return COMPLETED;
    say("%s: starting", member->spec->name);
    unit_start(member->spec);
    member->started_ms = monotonic_ms();
    return STARTED;
}

/* The images of PostgreSQL and MariaDB set up their data with a temporary server that has only a Unix
 * socket. The usual checks succeed against it, but Docker's are too rare to meet it. */
static bool may_be_setting_up(struct member *member, int64_t interval_ms)
{
    member->passed_ms = member->passed_ms != 0 ? member->passed_ms : monotonic_ms();
    const int64_t waited_ms = monotonic_ms() - member->passed_ms;
    return spec_has(member->spec, "serves") && !member->was_running &&
           waited_ms < allow_for_emulation(interval_ms) && waited_ms < ROLLOUT_SETUP_MS_MAX &&
           !network_has_listener(member->process);
}

/* It checks more often than Docker, and gives up no sooner. */
static enum step check_health(struct member *member)
{
    const struct spec *spec = member->spec;
    const int64_t began_ms = monotonic_ms(), retries = spec_number(spec, "retries", CHECK_RETRIES);
    if (began_ms < member->next_check_ms)
        return STARTED;
    const char *fault = enter_check(spec);
    const int64_t interval_ms = spec_number(spec, "interval_ms", CHECK_INTERVAL_MS);
    if (fault == NULL && !may_be_setting_up(member, interval_ms)) {
        say("%s: healthy", spec->name);
        return READY;
    }
    const int64_t now_ms = monotonic_ms(), pause_ms = 2 * (now_ms - began_ms);

    const int64_t wanted_ms = pause_ms > ROLLOUT_CHECK_PAUSE_MS ? pause_ms : ROLLOUT_CHECK_PAUSE_MS;
    const int64_t pause_ms_max = allow_for_emulation(interval_ms);
    member->next_check_ms = now_ms + (wanted_ms < pause_ms_max ? wanted_ms : pause_ms_max);
    if (fault == NULL || ++member->failures < retries ||
        began_ms - member->started_ms <
            allow_for_emulation(spec_number(spec, "start_period_ms", 0) + retries * interval_ms))
        return STARTED;
    return fail(member, text_of("unhealthy: its health check still fails after %lld s, with %s",
                                (long long)(now_ms - member->started_ms) / 1000, fault));
}

static enum step check_settled(const struct member *member)
{
    const int64_t ran_ms = monotonic_ms() - member->running_ms;
    if (!member->was_running && ran_ms < ROLLOUT_SETTLE_MS)
        return STARTED;
    const bool is_silent = network_is_silent(member->spec, member->process);
    if (!member->was_running && is_silent && ran_ms < ROLLOUT_LISTEN_MS)
        return STARTED;
    say("%s: running%s", member->spec->name,
        is_silent ? ", but not listening on its ports yet" : "");
    return READY;
}

/* As in Docker, only a program that cannot be executed is a failure. That shows soon after the
 * container has its process. */
static enum step check_started(struct member *member, const struct state *state)
{
    if (state->phase == RUNNING) {
        const bool is_new = member->process == 0;
        member->process = state->process;
        return is_new ? STARTED : COMPLETED;
    }
    if (state->exit_code >= CONTAINER_FAILED && state->exit_code <= CONTAINER_NO_PROGRAM)
        return fail(member, text_of("exited with code %d", state->exit_code));
    return COMPLETED;
}

/* Also of a member that is READY: it may end while others start. */
static enum step watch(struct member *member)
{
    const struct state state = state_read(member->spec);
    member->has_run = state.phase != CREATED && state.phase != STARTING;
    if (!member->has_run)
        return monotonic_ms() - member->started_ms < ROLLOUT_UNIT_MS
                   ? STARTED
                   : fail(member, "its container does not start");
    if (!member->is_awaited)
        return check_started(member, &state);
    if (state.phase == EXITED && state.exit_code == 0) {
        say("%s: exited with code 0", member->spec->name);
        return COMPLETED;
    }
    if (!state_is_active(&state))
        return fail(member, text_of("%s with code %d", state_name(&state), state.exit_code));
    if (state.phase == RESTARTING)
        return state.restarts <= member->restarts_before + ROLLOUT_RESTARTS_MAX
                   ? STARTED
                   : fail(member, text_of("keeps restarting; it last exited with code %d",
                                          state.exit_code));
    if (state.process != member->process) {
        member->process = state.process;
        member->running_ms = monotonic_ms();
        member->was_running = false;
        return STARTED;
    }
    if (member->is_job || member->step == READY)
        return member->step;
    return spec_has(member->spec, "check") ? check_health(member) : check_settled(member);
}

static bool is_needed_as(const struct specs *specs, const struct spec *spec, const char *condition)
{
    const char *name;
    for (const struct spec *other = specs->all; other < specs->all + specs->count; other++) {
        for (size_t i = 0; (name = spec_at(other, "needs.service", i)) != NULL; i++) {
            if (strcmp(name, spec->name) == 0 &&
                strcmp(spec_field(other, "needs.condition", i), condition) == 0)
                return true;
        }
    }
    return false;
}

bool rollout_is_job(const struct specs *specs, const struct spec *spec)
{
    return is_needed_as(specs, spec, "service_completed_successfully");
}

/* A job that has completed does not run again. */
static void begin(const struct rollout *rollout)
{
    for (size_t at = 0; at < rollout->specs->count; at++) {
        struct member *member = &rollout->members[at];
        member->spec = &rollout->specs->all[at];
        if (!rollout->goal->ignores_needs) {
            member->is_job = rollout_is_job(rollout->specs, member->spec);
            member->is_awaited = !rollout->goal->only_starts || member->is_job ||
                                 is_needed_as(rollout->specs, member->spec, "service_healthy");
        }
        const struct state state = state_read(member->spec);
        if (state.phase == RUNNING ||
            (member->is_job && state.phase == EXITED && state.exit_code == 0)) {
            member->step = STARTED;
            member->was_running = (time(NULL) - state.since) * 1000 > ROLLOUT_SETTLE_MS;
            member->process = state.process;
            member->restarts_before = state.restarts;
            member->started_ms = member->running_ms = monotonic_ms();
            if (!member->is_awaited)
                say("%s: running", member->spec->name);
        }
    }
}

/* Whether the rollout can succeed although this member has failed. */
static bool is_excused(const struct rollout *rollout, const struct member *member)
{
    if (!rollout->goal->only_starts || !member->has_run)
        return false;
    if (!member->is_awaited)
        return rollout->goal->allows_exits;
    for (size_t at = 0; at < rollout->specs->count; at++) {
        const struct member *other = &rollout->members[at];
        for (size_t i = 0; spec_at(other->spec, "needs.service", i) != NULL; i++) {
            if (dependency(rollout, other, i) == member &&
                !has_condition(other, i, "service_started") &&
                text_is_one_of("required", spec_field(other->spec, "needs.flags", i)))
                return false;
        }
    }
    return true;
}

/* Returns the names of those that are not through. */
static struct list advance(const struct rollout *rollout, bool *has_failed)
{
    struct list pending = {0};
    for (size_t at = 0; at < rollout->specs->count; at++) {
        struct member *member = &rollout->members[at];
        const size_t mark = pool_mark();
        if (member->step == WAITING)
            member->step = start_if_due(rollout, member);
        else if (member->step == STARTED || member->step == READY)
            member->step = watch(member);
        pool_back_to(mark);
        if (member->step == WAITING || member->step == STARTED)
            list_add(&pending, member->spec->name);
        *has_failed = *has_failed || (member->step == FAILED && !is_excused(rollout, member));
    }
    return pending;
}

static bool pause_is_interrupted(void)
{
    sigset_t interrupts;
    sigemptyset(&interrupts);
    sigaddset(&interrupts, SIGINT);
    sigaddset(&interrupts, SIGTERM);
    return sigtimedwait(&interrupts, NULL, &(struct timespec){0, ROLLOUT_POLL_MS * 1000000L}) > 0;
}

int rollout_run(const struct specs *specs, const struct rollout_goal *goal)
{
    const int64_t timeout_s = goal->timeout_s;
    const struct rollout rollout = {specs, goal, pool_take(specs->count * sizeof(struct member))};
    const int64_t began_ms = monotonic_ms();
    int64_t reported_ms = began_ms;
    bool has_failed = false;
    begin(&rollout);
    for (size_t mark = pool_mark();; pool_back_to(mark)) {
        const struct list pending = advance(&rollout, &has_failed);
        if (pending.count == 0)
            return has_failed ? CONTAINER_FAILED : 0;
        const bool is_late = timeout_s != 0 && monotonic_ms() - began_ms > timeout_s * 1000;
        if (is_late || pause_is_interrupted()) {
            say("%s while waiting for %s", is_late ? "timed out" : "interrupted",
                list_join(&pending, ", "));
            return is_late ? CONTAINER_TIMED_OUT : ROLLOUT_INTERRUPTED;
        }
        if (monotonic_ms() - reported_ms >= ROLLOUT_PROGRESS_MS) {
            reported_ms = monotonic_ms();
            say("  waiting for %s (%lld s)", list_join(&pending, ", "),
                (long long)(reported_ms - began_ms) / 1000);
        }
    }
}
