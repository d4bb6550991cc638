#include "objects/programs/systemctl/supervisor.h"

#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "objects/programs/systemctl/directories.h"
#include "objects/programs/systemctl/exit_status.h"
#include "objects/programs/systemctl/family.h"
#include "objects/programs/systemctl/handover.h"
#include "objects/programs/systemctl/launch.h"
#include "objects/programs/systemctl/limits.h"
#include "objects/programs/systemctl/notify.h"
#include "objects/programs/systemctl/record.h"
#include "objects/programs/systemctl/restart_default.h"
#include "objects/programs/systemctl/sandbox/requests.h"
#include "objects/programs/systemctl/sandbox/sandbox.h"
#include "objects/programs/systemctl/unit_support.h"
#include "objects/programs/systemctl/words.h"
#include "objects/world/services/places.h"

static struct {
    const char *name;
    struct unit unit;
    struct record record;
    int signals, output[2], notices, executed, requests;
    pid_t command;        /* that is waited for, beside the main process; 0: none */
    int command_status;   /* a wait status */
    bool main_ended;      /* since this start began */
    uint64_t extended_ms; /* the service has asked for time until then */
    unsigned long long invocation[2];
    bool ready;       /* the service has said so */
    bool child_ended; /* since somebody looked */
    bool asked_to_stop;
} supervisor;

/* --- Waiting ------------------------------------------------------------------------------------ */

static uint64_t now_ms(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

static bool is_type(const char *types)
{
    return text_is_one_of(unit_type(&supervisor.unit), types);
}

static bool is_off(const char *key)
{
    return words_say_no(unit_value(&supervisor.unit, key, ""));
}

/* Each step of a start or a stop has the whole timeout. */
static uint64_t begin_step(void)
{
    const bool stops = supervisor.record.phase == PHASE_STOPS;
    const char *both = unit_value(&supervisor.unit, "TimeoutSec", "");
    uint64_t ms =
        words_ms(unit_value(&supervisor.unit, stops ? "TimeoutStopSec" : "TimeoutStartSec", both),
                 !stops && is_type("oneshot") ? NEVER : TIMEOUT_MS);
    supervisor.extended_ms = 0;
    return ms == 0 || ms == NEVER ? NEVER : now_ms() + ms;
}

/* Reads at most a pipe's capacity, so that constant output cannot starve other events. */
static void take_output(void)
{
    static char piece[LOG_PIECE_BYTES];
    ssize_t got;
    for (int i = 0; i < 4 && (got = read(supervisor.output[0], piece, sizeof piece)) > 0; i++)
        log_add(supervisor.name, piece, (size_t)got);
}

static void note(const char *sentence)
{
    take_output();
    log_note(supervisor.name, sentence);
}

static void take_signals(void)
{
    struct signalfd_siginfo signal;
    int status;
    while (read(supervisor.signals, &signal, sizeof signal) > 0)
        supervisor.asked_to_stop = supervisor.asked_to_stop || signal.ssi_signo == SIGTERM;
    for (pid_t ended; (ended = waitpid(-1, &status, WNOHANG)) > 0; supervisor.child_ended = true) {
        if (ended == supervisor.command) {
            supervisor.command = 0;
            supervisor.command_status = status;
        } else if (ended == supervisor.record.main) {
            supervisor.record.main = 0;
            supervisor.record.main_status = status;
            supervisor.main_ended = true;
        }
    }
}

static bool may_notify(const struct notice *notice)
{
    struct stat output; /* belongs to the service's user */
    const char *access = notify_access(&supervisor.unit);
    if (access == NULL || notice->sender <= 0)
        return false;
    if (strcmp(access, "all") != 0)
        return notice->sender == supervisor.record.main ||
               (notice->sender == supervisor.command && strcmp(access, "exec") == 0);
    /* A helper may have ended before its message is read. */
    return (fstat(supervisor.output[1], &output) == 0 && notice->user == output.st_uid) ||
           family_has(getpid(), notice->sender);
}

static void take_notices(void)
{
    struct notice notice;
    const size_t mark = pool_mark();
    for (int i = 0; i < NOTICES_AT_ONCE && notify_receive(supervisor.notices, &notice);
         i++, pool_back_to(mark)) {
        if (!may_notify(&notice))
            continue;
        supervisor.ready = supervisor.ready || notice.is_ready;
        if (notice.extend_ms != 0)
            supervisor.extended_ms = now_ms() + notice.extend_ms;
        if (notice.main > 0 && family_has(getpid(), notice.main))
            supervisor.record.main = notice.main;
    }
}

/* Until something has happened. False: the deadline has come. */
static bool await(uint64_t deadline_ms)
{
    struct pollfd waits[] = {{.fd = supervisor.output[0], .events = POLLIN},
                             {.fd = supervisor.notices, .events = POLLIN},
                             {.fd = supervisor.signals, .events = POLLIN},
                             {.fd = supervisor.executed, .events = POLLIN},
                             {.fd = supervisor.requests, .events = POLLIN}};
    uint64_t now = now_ms();
    if (now >= deadline_ms)
        return false;
    int left_ms = deadline_ms - now > INT_MAX ? INT_MAX : (int)(deadline_ms - now);
    (void)poll(waits, sizeof waits / sizeof *waits, deadline_ms == NEVER ? -1 : left_ms);
    if (waits[0].revents != 0)
        take_output();
    if (waits[1].revents != 0)
        take_notices();
    if (waits[2].revents != 0)
        take_signals();
    if (waits[4].revents != 0)
        requests_take(supervisor.requests);
    return true;
}

/* Likewise, for a deadline of begin_step, which the service may extend. */
static bool await_step(uint64_t deadline_ms)
{
    return await(supervisor.extended_ms > deadline_ms ? supervisor.extended_ms : deadline_ms);
}

/* --- Commands ----------------------------------------------------------------------------------- */

static enum end judge(const char *what, int status, bool is_main)
{
    if (status == 0)
        return END_WELL;
    int number = WTERMSIG(status);
    note(WIFEXITED(status) ? text_of("%s ended with code %d", what, WEXITSTATUS(status))
                           : text_of("%s was ended by signal %d", what, number));
    if (is_main && exit_status_is_listed(&supervisor.unit, "SuccessExitStatus", status))
        return END_WELL;
    if (WIFEXITED(status))
        return END_CODE;
    bool is_asked = number == SIGHUP || number == SIGINT || number == SIGTERM || number == SIGPIPE;
    return is_asked ? END_ASKED_SIGNAL : END_SIGNAL;
}

/* `failure`: as in struct launch. */
static pid_t launch(const char *key, const char *line, int failure)
{
    struct launch wish = {.unit = &supervisor.unit,
                          .key = key,
                          .line = line,
                          .main = supervisor.record.main,
                          .output = supervisor.output[1],
                          .report = note,
                          .failure = failure};
    if (strcmp(supervisor.name, SERVICES_MAIN) != 0)
        list_add(&wish.variables, text_of("INVOCATION_ID=%016llx%016llx", supervisor.invocation[0],
                                          supervisor.invocation[1]));
    if (supervisor.record.phase == PHASE_STOPS) {
        list_add(&wish.variables, text_of("SERVICE_RESULT=%s", record_result(&supervisor.record)));
        if (supervisor.main_ended)
            exit_status_add_variables(supervisor.record.main_status, &wish.variables);
    }
    return launch_command(&wish);
}

static enum end timed_out(const char *what)
{
    if (!supervisor.asked_to_stop || supervisor.record.phase == PHASE_STOPS)
        note(text_of("%s took too long", what));
    return END_TIMEOUT;
}

static enum end run_command(const char *key, const char *line)
{
    const bool stops = supervisor.record.phase == PHASE_STOPS;
    const bool is_main = strcmp(key, "ExecStart") == 0 && is_type("oneshot");
    const bool is_condition = strcmp(key, "ExecCondition") == 0;
    const uint64_t deadline_ms = begin_step();
    supervisor.command = launch(key, line, 0);
    if (supervisor.command == 0)
        return END_CODE;
    while (supervisor.command != 0 && (stops || !supervisor.asked_to_stop) &&
           await_step(deadline_ms)) {
    }
    if (supervisor.command != 0) {
        if (stops) /* otherwise the stop that follows ends it, by KillSignal= */
            (void)kill(supervisor.command, SIGKILL);
        return timed_out(key);
    }
    const int status = supervisor.command_status;
    if (is_main) {
        supervisor.record.main_status = status;
        supervisor.main_ended = true;
    }
    enum end end = launch_may_fail(line)
                       ? END_WELL
                       : judge(key, status, is_condition || strcmp(key, "ExecStart") == 0);
    if (is_condition && end == END_CODE && WEXITSTATUS(status) != 255)
        return END_SKIPPED;
    return end == END_ASKED_SIGNAL ? END_SIGNAL : end;
}

/* All commands of `key`, one after the other, up to one that fails. */
static enum end run_commands(const char *key)
{
    struct list lines = unit_commands(&supervisor.unit, key);
    enum end end = END_WELL;
    for (size_t i = 0, mark = pool_mark(); i < lines.count && end == END_WELL; i++) {
        end = run_command(key, lines.items[i]);
        pool_back_to(mark);
    }
    return end;
}

/* --- The start ---------------------------------------------------------------------------------- */

static const char *pid_file(void)
{
    const char *path = unit_value(&supervisor.unit, "PIDFile", NULL);
    return path == NULL || *path == '/' ? path : text_of("/run/%s", path);
}

/* The process that PIDFile= names, if it is one of the service's. */
static pid_t named_process(void)
{
    size_t mark = pool_mark();
    const char *text = text_of_file(pid_file());
    pid_t process = text == NULL ? 0 : (pid_t)strtol(text, NULL, 10);
    pool_back_to(mark);
    return process > 0 && family_has(getpid(), process) ? process : 0;
}

/* Some write that file only when the command that began them has ended. */
static enum end find_daemon(uint64_t deadline_ms)
{
    if (pid_file() == NULL) {
        size_t count;
        const pid_t *family = family_of(getpid(), &count);
        supervisor.record.main = count == 1 && !is_off("GuessMainPID") ? family[0] : 0;
        return END_WELL;
    }
    while ((supervisor.record.main = named_process()) == 0) {
        if (family_signal(getpid(), 0) == 0) {
            note("has left no process that its PIDFile= names");
            return END_CODE;
        }
        if (supervisor.asked_to_stop || now_ms() >= deadline_ms)
            return timed_out("writing its PIDFile=");
        (void)await(now_ms() + PID_FILE_MS);
    }
    return END_WELL;
}

/* Type=exec has started when its program is executed, which closes the pipe. */
static enum end start_executed(const char *line, uint64_t deadline_ms)
{
    int ends[2];
    char failed;
    ssize_t got;
    if (pipe2(ends, O_CLOEXEC | O_NONBLOCK) != 0)
        return END_CODE;
    const pid_t process = supervisor.record.main = launch("ExecStart", line, ends[1]);
    close(ends[1]);
    supervisor.executed = ends[0];
    while ((got = read(ends[0], &failed, 1)) < 0 && !supervisor.asked_to_stop &&
           await_step(deadline_ms)) {
    }
    supervisor.executed = -1;
    close(ends[0]);
    if (got < 0)
        return timed_out("executing its program");
    while (got > 0 && supervisor.record.main != 0 && await(deadline_ms)) {
    }
    return process != 0 && (got == 0 || launch_may_fail(line)) ? END_WELL : END_CODE;
}

static enum end start_main(void)
{
    if (is_type("oneshot forking")) {
        enum end end = run_commands("ExecStart");
        return end == END_WELL && is_type("forking") ? find_daemon(begin_step()) : end;
    }
    const char *line = unit_commands(&supervisor.unit, "ExecStart").items[0];
    const uint64_t deadline_ms = begin_step();
    if (is_type("exec"))
        return start_executed(line, deadline_ms);
    supervisor.ready = !is_type("notify notify-reload");
    supervisor.record.main = launch("ExecStart", line, 0);
    if (supervisor.record.main == 0)
        return END_CODE;
    while (!supervisor.ready && supervisor.record.main != 0) {
        if (supervisor.asked_to_stop || !await_step(deadline_ms))
            return timed_out("getting ready");
    }
    if (supervisor.ready)
        return END_WELL;
    note("ended before it was ready");
    enum end end = judge("its program", supervisor.record.main_status, true);
    return end == END_SIGNAL || end == END_CODE ? end : END_PROTOCOL;
}

static enum end start(void)
{
    supervisor.record.failed = supervisor.main_ended = false;
    supervisor.record.end = END_WELL;
    supervisor.record.main_status = 0;
    (void)!getrandom(supervisor.invocation, sizeof supervisor.invocation, 0);
    record_write(supervisor.name, &supervisor.record, PHASE_STARTS);
    note("starts");
    if (!launch_prepare(&supervisor.unit, supervisor.output[1], note))
        return END_CODE;
    if (notify_access(&supervisor.unit) != NULL && supervisor.notices < 0 &&
        (supervisor.notices = notify_open(supervisor.name)) < 0)
        note("cannot be heard when it is ready");
    if (unit_has_sandbox(&supervisor.unit) && (supervisor.requests = requests_open()) < 0) {
        note("cannot create its socket in " SERVICES_STATE);
        return END_CODE;
    }
    enum end end = run_commands("ExecCondition");
    end = end == END_WELL ? run_commands("ExecStartPre") : end;
    end = end == END_WELL ? start_main() : end;
    return end == END_WELL ? run_commands("ExecStartPost") : end;
}

/* --- The run, and its end ----------------------------------------------------------------------- */

/* Of a daemon another process may take over, and of some none is the main one. */
static bool lives(void)
{
    if (supervisor.record.main != 0 && kill(supervisor.record.main, 0) == 0)
        return true;
    supervisor.record.main = 0;
    if (!is_type("forking"))
        return false;
    if (pid_file() == NULL)
        return supervisor.record.main_status == 0 && family_signal(getpid(), 0) > 0;
    supervisor.record.main = named_process();
    return supervisor.record.main != 0;
}

static enum end run(void)
{
    size_t mark = pool_mark();
    pid_t reported = -1;
    while (!supervisor.asked_to_stop && lives()) {
        if (reported != supervisor.record.main)
            record_write(supervisor.name, &supervisor.record, PHASE_RUNS);
        reported = supervisor.record.main;
        supervisor.child_ended = false;
        while (!supervisor.child_ended && !supervisor.asked_to_stop &&
               reported == supervisor.record.main)
            (void)await(NEVER);
        pool_back_to(mark);
    }
    if (supervisor.asked_to_stop)
        return END_WELL;
    enum end end =
        is_type("oneshot") ? END_WELL : judge("its program", supervisor.record.main_status, true);
    if (!is_type("forking") && launch_may_fail(unit_value(&supervisor.unit, "ExecStart", "")))
        end = END_WELL;
    if (end == END_WELL && unit_says_yes(&supervisor.unit, "RemainAfterExit")) {
        record_write(supervisor.name, &supervisor.record, PHASE_EXITED);
        while (!supervisor.asked_to_stop)
            (void)await(NEVER);
    }
    return end;
}

static size_t signal_processes(bool all, int number)
{
    if (all)
        return family_signal(getpid(), number);
    size_t count = supervisor.command != 0 && kill(supervisor.command, number) == 0;
    return count + (supervisor.record.main != 0 && kill(supervisor.record.main, number) == 0);
}

/* systemd.kill(5) */
static void end_processes(void)
{
    const char *mode = unit_value(&supervisor.unit, "KillMode", "control-group");
    int number = words_signal(unit_value(&supervisor.unit, "KillSignal", "TERM"));
    bool all = !text_is_one_of(mode, "mixed process");
    uint64_t deadline_ms = begin_step();
    if (strcmp(mode, "none") == 0)
        return;
    (void)signal_processes(all, number == 0 ? SIGTERM : number);
    (void)signal_processes(all, SIGCONT);
    if (unit_says_yes(&supervisor.unit, "SendSIGHUP"))
        (void)signal_processes(all, SIGHUP);
    while (signal_processes(all, 0) > 0 && await_step(deadline_ms)) {
    }
    if (is_off("SendSIGKILL"))
        return;
    all = strcmp(mode, "process") != 0;
    number = words_signal(unit_value(&supervisor.unit, "FinalKillSignal", ""));
    deadline_ms = number == 0 ? now_ms() + TIMEOUT_MS : begin_step();
    while (signal_processes(all, number == 0 ? SIGKILL : number) > 0 && await(deadline_ms)) {
    }
}

static void stop(bool has_started)
{
    const enum end end = supervisor.record.end =
        supervisor.asked_to_stop ? END_WELL : supervisor.record.end;
    supervisor.record.failed = !has_started && !supervisor.asked_to_stop && end != END_SKIPPED;
    record_write(supervisor.name, &supervisor.record, PHASE_STOPS);
    if (has_started)
        (void)run_commands("ExecStop");
    end_processes();
    take_signals(); /* the main process may not be reaped yet */
    supervisor.record.main = 0;
    (void)run_commands("ExecStopPost");
    if (unit_values(&supervisor.unit, "ExecStopPost").count > 0)
        end_processes();
    const char *path = pid_file();
    if (path != NULL)
        (void)unlink(path);
    directories_remove(&supervisor.unit, true);
    sandbox_end(&supervisor.unit);
    requests_close(supervisor.requests);
    supervisor.requests = -1;
    supervisor.record.failed = !supervisor.asked_to_stop && end != END_WELL &&
                               end != END_ASKED_SIGNAL && end != END_SKIPPED;
}

static bool main_ended_as(const char *key)
{
    return supervisor.main_ended &&
           exit_status_is_listed(&supervisor.unit, key, supervisor.record.main_status);
}

static bool starts_again(bool has_ever_started, unsigned quick_failures)
{
    static const char *const policies[] = {[END_WELL] = "always on-success",
                                           [END_CODE] = "always on-failure",
                                           [END_ASKED_SIGNAL] = "always on-success",
                                           [END_SIGNAL] = "always on-failure on-abnormal on-abort",
                                           [END_TIMEOUT] = "always on-failure on-abnormal",
                                           [END_PROTOCOL] = "always on-failure on-abnormal"};
    const char *policy = unit_value(&supervisor.unit, "Restart", NULL);
    if (supervisor.asked_to_stop || supervisor.record.end == END_SKIPPED ||
        main_ended_as("RestartPreventExitStatus"))
        return false;
    if (main_ended_as("RestartForceExitStatus"))
        return true;
    if (policy != NULL)
        return text_is_one_of(policy, policies[supervisor.record.end]);
    if (!has_ever_started || quick_failures >= QUICK_FAILURES_MAX)
        return false;
    return text_is_one_of(restart_default(&supervisor.unit), policies[supervisor.record.end]);
}

static void pause_before_start(unsigned quick_ends)
{
    uint64_t ms = words_ms(unit_value(&supervisor.unit, "RestartSec", ""), RESTART_MS);
    for (unsigned i = QUICK_ENDS_FREE; i < quick_ends && ms < RESTART_MS_MAX; i++)
        ms = 2 * ms + 1 < RESTART_MS_MAX ? 2 * ms + 1 : RESTART_MS_MAX;
    uint64_t deadline_ms = ms == NEVER ? NEVER : now_ms() + ms;
    note(text_of("has ended, and starts again in %llu ms", (unsigned long long)ms));
    record_write(supervisor.name, &supervisor.record, PHASE_PAUSES);
    while (!supervisor.asked_to_stop && await(deadline_ms)) {
    }
    supervisor.record.restarts += !supervisor.asked_to_stop;
}

static void hand_over(void)
{
    record_write(supervisor.name, &supervisor.record, PHASE_STARTS);
    handover_give();
    note("stays with the older systemctl: the upgraded one did not take over");
}

static void keep(bool has_ever_started)
{
    unsigned quick_ends = 0, quick_failures = 0;
    for (size_t mark = pool_mark(); !supervisor.asked_to_stop; pool_back_to(mark)) {
        uint64_t began_ms = now_ms();
        supervisor.unit = unit_read(supervisor.name);
        if (supervisor.unit.load == UNIT_BAD) {
            note(supervisor.unit.fault);
            supervisor.record.failed = true;
        }
        if (supervisor.unit.load != UNIT_LOADED)
            break;
        supervisor.record.end = start();
        bool has_started = supervisor.record.end == END_WELL;
        has_ever_started = has_ever_started || has_started;
        supervisor.record.end = has_started ? run() : supervisor.record.end;
        bool is_quick = now_ms() - began_ms < STEADY_MS;
        stop(has_started);
        quick_ends = is_quick ? quick_ends + 1 : 0;
        quick_failures =
            is_quick && (supervisor.record.end == END_CODE || supervisor.record.end == END_PROTOCOL)
                ? quick_failures + 1
                : 0;
        if (!starts_again(has_ever_started, quick_failures)) {
            directories_remove(&supervisor.unit, supervisor.asked_to_stop); /* see job_stop */
            break;
        }
        pause_before_start(quick_ends);
        if (!supervisor.asked_to_stop && handover_is_due(supervisor.name))
            hand_over();
    }
    supervisor.record.failed = supervisor.record.failed && !supervisor.asked_to_stop;
    note(supervisor.asked_to_stop   ? "was stopped"
         : supervisor.record.failed ? "has failed"
                                    : "has ended");
    record_write(supervisor.name, &supervisor.record, PHASE_DEAD);
}

/* --- The process -------------------------------------------------------------------------------- */

/* Returns the name of the unit that this process now supervises, or NULL. */
static const char *claim(bool takes_over)
{
    if (takes_over)
        return handover_take(&supervisor.record);
    const char *name = getenv("UNIT");
    name = name == NULL ? NULL : unit_name(name);
    return name != NULL && record_claim(name) ? name : NULL;
}

int supervisor_main(bool takes_over)
{
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGCHLD);
    (void)sigprocmask(SIG_BLOCK, &signals, NULL);
    (void)prctl(PR_SET_NAME, SERVICES_SUPERVISOR);
    (void)prctl(PR_SET_CHILD_SUBREAPER, 1);
    umask(022);
    supervisor.name = chdir("/") == 0 ? claim(takes_over) : NULL;
    if (supervisor.name == NULL)
        return 1;
    handover_clear(supervisor.name);
    supervisor.notices = supervisor.executed = supervisor.requests = -1;
    supervisor.signals = signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK);
    record_write(supervisor.name, &supervisor.record, PHASE_STARTS);
    if (takes_over)
        log_note(supervisor.name, "passes to the upgraded systemctl");
    else
        close(SUPERVISOR_CLAIMED);
    if (supervisor.signals < 0 || pipe2(supervisor.output, O_CLOEXEC) != 0 ||
        fcntl(supervisor.output[0], F_SETFL, O_NONBLOCK) != 0)
        return 1;
    keep(takes_over);
    return 0;
}
