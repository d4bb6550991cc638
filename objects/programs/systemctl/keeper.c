#include "objects/programs/systemctl/keeper.h"

#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "objects/programs/systemctl/family.h"
#include "objects/programs/systemctl/handover.h"
#include "objects/programs/systemctl/launch.h"
#include "objects/programs/systemctl/limits.h"
#include "objects/programs/systemctl/record.h"
#include "objects/programs/systemctl/words.h"
#include "objects/world/services/places.h"

enum { CLAIMED = 3 }; /* the descriptor that a keeper closes when the service has one */

/* How a start, or the run behind it, ended. */
enum end { END_WELL, END_CODE, END_ASKED_SIGNAL, END_SIGNAL, END_TIMEOUT };

static struct {
    const char *name;
    struct unit unit;
    struct record record;
    int signals, output[2], notices;
    pid_t command;      /* that is waited for, beside the main process; 0: none */
    int command_status; /* as waitpid tells it */
    int main_status;
    bool ready;       /* the service has said so */
    bool child_ended; /* since somebody looked */
    bool asked_to_stop;
    enum end end;
} keeper;

/* --- Waiting ------------------------------------------------------------------------------------ */

static uint64_t now_ms(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

static bool is_type(const char *types)
{
    bool has_command = unit_values(&keeper.unit, "ExecStart").count > 0;
    return text_is_one_of(unit_value(&keeper.unit, "Type", has_command ? "simple" : "oneshot"),
                          types);
}

static uint64_t deadline_of(const char *key, uint64_t otherwise_ms)
{
    const char *both = unit_value(&keeper.unit, "TimeoutSec", "");
    uint64_t ms = words_ms(unit_value(&keeper.unit, key, both), otherwise_ms);
    return ms == 0 || ms == NEVER ? NEVER : now_ms() + ms;
}

/* As much as a pipe holds: who says things without a pause does not keep the keeper from others. */
static void take_output(void)
{
    static char piece[LOG_PIECE_BYTES];
    ssize_t got;
    for (int i = 0; i < 4 && (got = read(keeper.output[0], piece, sizeof piece)) > 0; i++)
        log_add(keeper.name, piece, (size_t)got);
}

static void note(const char *sentence)
{
    take_output();
    log_note(keeper.name, sentence);
}

static void take_signals(void)
{
    struct signalfd_siginfo signal;
    int status;
    while (read(keeper.signals, &signal, sizeof signal) > 0)
        keeper.asked_to_stop = keeper.asked_to_stop || signal.ssi_signo == SIGTERM;
    for (pid_t ended; (ended = waitpid(-1, &status, WNOHANG)) > 0; keeper.child_ended = true) {
        if (ended == keeper.command) {
            keeper.command = 0;
            keeper.command_status = status;
        } else if (ended == keeper.record.main) {
            keeper.record.main = 0;
            keeper.main_status = status;
        }
    }
}

/* sd_notify(3) */
static void take_notice(void)
{
    char text[1024] = "", *rest = text;
    if (recv(keeper.notices, text, sizeof text - 1, MSG_DONTWAIT) <= 0)
        return;
    while (rest != NULL)
        keeper.ready = strcmp(strsep(&rest, "\n"), "READY=1") == 0 || keeper.ready;
}

/* Until something has happened. False: the deadline has come. */
static bool await(uint64_t deadline_ms)
{
    struct pollfd waits[] = {{.fd = keeper.output[0], .events = POLLIN},
                             {.fd = keeper.notices, .events = POLLIN},
                             {.fd = keeper.signals, .events = POLLIN}};
    uint64_t now = now_ms();
    if (now >= deadline_ms)
        return false;
    int left_ms = deadline_ms - now > INT_MAX ? INT_MAX : (int)(deadline_ms - now);
    (void)poll(waits, 3, deadline_ms == NEVER ? -1 : left_ms);
    if (waits[0].revents != 0)
        take_output();
    if (waits[1].revents != 0)
        take_notice();
    if (waits[2].revents != 0)
        take_signals();
    return true;
}

/* --- Commands ----------------------------------------------------------------------------------- */

static enum end judge(const char *what, int status)
{
    struct list good = unit_words(&keeper.unit, "SuccessExitStatus");
    if (WIFEXITED(status)) {
        if (status != 0)
            note(text_of("%s ended with code %d", what, WEXITSTATUS(status)));
        bool is_good = status == 0 || list_has(&good, text_of("%d", WEXITSTATUS(status)));
        return is_good ? END_WELL : END_CODE;
    }
    int number = WTERMSIG(status);
    note(text_of("%s was ended by signal %d", what, number));
    bool is_asked = number == SIGHUP || number == SIGINT || number == SIGTERM || number == SIGPIPE;
    return is_asked ? END_ASKED_SIGNAL : END_SIGNAL;
}

static pid_t launch(const char *key, const char *line)
{
    const struct launch wish = {&keeper.unit,     key, line, keeper.record.main,
                                keeper.output[1], note};
    return launch_command(&wish);
}

static enum end timed_out(const char *what)
{
    if (!keeper.asked_to_stop || keeper.record.phase == PHASE_STOPS)
        note(text_of("%s took too long", what));
    return END_TIMEOUT;
}

/* All lines of `key`, one after the other, up to one that fails. */
static enum end run_commands(const char *key, uint64_t deadline_ms)
{
    struct list lines = unit_values(&keeper.unit, key);
    bool stops = keeper.record.phase == PHASE_STOPS;
    for (size_t i = 0; i < lines.count; i++) {
        keeper.command = launch(key, lines.items[i]);
        if (keeper.command == 0)
            return END_CODE;
        while (keeper.command != 0 && (stops || !keeper.asked_to_stop) && await(deadline_ms)) {
        }
        if (keeper.command != 0) {
            (void)kill(keeper.command, SIGKILL);
            return timed_out(key);
        }
        enum end end =
            launch_may_fail(lines.items[i]) ? END_WELL : judge(key, keeper.command_status);
        if (end != END_WELL)
            return end == END_ASKED_SIGNAL ? END_SIGNAL : end;
    }
    return END_WELL;
}

/* --- The start ---------------------------------------------------------------------------------- */

/* The process that PIDFile= names, if it is one of the service's. */
static pid_t named_process(void)
{
    size_t mark = pool_mark();
    const char *path = unit_value(&keeper.unit, "PIDFile", "");
    const char *text = text_of_file(*path == '/' ? path : text_of("/run/%s", path));
    pid_t process = text == NULL ? 0 : (pid_t)strtol(text, NULL, 10);
    pool_back_to(mark);
    return process > 0 && family_has(getpid(), process) ? process : 0;
}

/* Some write that file only when the command that began them has ended. */
static enum end find_daemon(uint64_t deadline_ms)
{
    if (unit_value(&keeper.unit, "PIDFile", NULL) == NULL) {
        size_t count;
        const pid_t *family = family_of(getpid(), &count);
        keeper.record.main = count == 1 ? family[0] : 0;
        return END_WELL;
    }
    while ((keeper.record.main = named_process()) == 0) {
        if (family_signal(getpid(), 0) == 0) {
            note("has left no process that its PIDFile= names");
            return END_CODE;
        }
        if (keeper.asked_to_stop || now_ms() >= deadline_ms)
            return timed_out("writing its PIDFile=");
        (void)await(now_ms() + PID_FILE_MS);
    }
    return END_WELL;
}

static void open_notices(void)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    (void)snprintf(address.sun_path, sizeof address.sun_path, "%s",
                   record_path(keeper.name, "notify"));
    (void)unlink(address.sun_path);
    keeper.notices = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (keeper.notices < 0 ||
        bind(keeper.notices, (struct sockaddr *)&address, sizeof address) != 0)
        note("cannot be heard when it is ready");
    (void)chmod(address.sun_path, 0666);
}

static enum end start_main(uint64_t deadline_ms)
{
    if (is_type("oneshot forking")) {
        enum end end = run_commands("ExecStart", deadline_ms);
        return end == END_WELL && is_type("forking") ? find_daemon(deadline_ms) : end;
    }
    keeper.ready = !is_type("notify notify-reload");
    if (!keeper.ready && keeper.notices < 0)
        open_notices();
    keeper.record.main = launch("ExecStart", unit_value(&keeper.unit, "ExecStart", ""));
    if (keeper.record.main == 0)
        return END_CODE;
    while (!keeper.ready && keeper.record.main != 0) {
        if (keeper.asked_to_stop || !await(deadline_ms))
            return timed_out("getting ready");
    }
    if (keeper.ready)
        return END_WELL;
    note("ended before it was ready");
    return judge("its program", keeper.main_status) == END_SIGNAL ? END_SIGNAL : END_CODE;
}

static enum end start(void)
{
    uint64_t deadline_ms = deadline_of("TimeoutStartSec", is_type("oneshot") ? NEVER : TIMEOUT_MS);
    keeper.record.failed = false;
    keeper.main_status = 0;
    record_write(keeper.name, &keeper.record, PHASE_STARTS);
    note("starts");
    if (!launch_prepare(&keeper.unit, keeper.output[1], note))
        return END_CODE;
    enum end end = run_commands("ExecStartPre", deadline_ms);
    end = end == END_WELL ? start_main(deadline_ms) : end;
    return end == END_WELL ? run_commands("ExecStartPost", deadline_ms) : end;
}

/* --- The run, and its end ----------------------------------------------------------------------- */

/* Of a daemon another process may take over, and of some none is the main one. */
static bool lives(void)
{
    if (keeper.record.main != 0 && kill(keeper.record.main, 0) == 0)
        return true;
    keeper.record.main = 0;
    if (!is_type("forking"))
        return false;
    if (unit_value(&keeper.unit, "PIDFile", NULL) == NULL)
        return keeper.main_status == 0 && family_signal(getpid(), 0) > 0;
    keeper.record.main = named_process();
    return keeper.record.main != 0;
}

static enum end run(void)
{
    size_t mark = pool_mark();
    pid_t told = -1;
    while (!keeper.asked_to_stop && lives()) {
        if (told != keeper.record.main)
            record_write(keeper.name, &keeper.record, PHASE_RUNS);
        told = keeper.record.main;
        for (keeper.child_ended = false; !keeper.child_ended && !keeper.asked_to_stop;)
            (void)await(NEVER);
        pool_back_to(mark);
    }
    if (keeper.asked_to_stop)
        return END_WELL;
    enum end end = judge("its program", keeper.main_status);
    if (!is_type("forking") && launch_may_fail(unit_value(&keeper.unit, "ExecStart", "")))
        end = END_WELL;
    if (end == END_WELL && unit_says_yes(&keeper.unit, "RemainAfterExit")) {
        record_write(keeper.name, &keeper.record, PHASE_EXITED);
        while (!keeper.asked_to_stop)
            (void)await(NEVER);
    }
    return end;
}

static size_t signal_processes(bool all, int number)
{
    if (all)
        return family_signal(getpid(), number);
    return keeper.record.main != 0 && kill(keeper.record.main, number) == 0;
}

/* systemd.kill(5) */
static void end_processes(void)
{
    const char *mode = unit_value(&keeper.unit, "KillMode", "control-group");
    int number = words_signal(unit_value(&keeper.unit, "KillSignal", "TERM"));
    bool all = strcmp(mode, "control-group") == 0;
    uint64_t deadline_ms = deadline_of("TimeoutStopSec", TIMEOUT_MS);
    if (strcmp(mode, "none") == 0)
        return;
    (void)signal_processes(all, number == 0 ? SIGTERM : number);
    (void)signal_processes(all, SIGCONT);
    while (signal_processes(all, 0) > 0 && await(deadline_ms)) {
    }
    all = strcmp(mode, "process") != 0;
    deadline_ms = now_ms() + TIMEOUT_MS;
    while (signal_processes(all, SIGKILL) > 0 && await(deadline_ms)) {
    }
}

static void stop(bool has_started)
{
    keeper.record.failed = !has_started && !keeper.asked_to_stop;
    record_write(keeper.name, &keeper.record, PHASE_STOPS);
    if (has_started)
        (void)run_commands("ExecStop", deadline_of("TimeoutStopSec", TIMEOUT_MS));
    end_processes();
    keeper.record.main = 0;
    (void)run_commands("ExecStopPost", deadline_of("TimeoutStopSec", TIMEOUT_MS));
    keeper.record.failed =
        !keeper.asked_to_stop && keeper.end != END_WELL && keeper.end != END_ASKED_SIGNAL;
}

/* Without Restart= systemd leaves it alone. Here nobody restarts the machine, so a server that has
 * once started comes back; a plain program that ends well has done its work. */
static bool starts_again(bool has_ever_started, unsigned quick_failures)
{
    static const char *const policies[] = {[END_WELL] = "always on-success",
                                           [END_CODE] = "always on-failure",
                                           [END_ASKED_SIGNAL] = "always on-success",
                                           [END_SIGNAL] = "always on-failure on-abnormal on-abort",
                                           [END_TIMEOUT] = "always on-failure on-abnormal"};
    const char *policy = unit_value(&keeper.unit, "Restart", NULL);
    if (keeper.asked_to_stop)
        return false;
    if (policy != NULL)
        return text_is_one_of(policy, policies[keeper.end]);
    if (!has_ever_started || is_type("oneshot") || quick_failures >= QUICK_FAILURES_MAX)
        return false;
    return keeper.end != END_WELL || !is_type("simple exec idle");
}

static void pause_before_start(unsigned quick_ends)
{
    uint64_t ms = words_ms(unit_value(&keeper.unit, "RestartSec", ""), RESTART_MS);
    for (unsigned i = QUICK_ENDS_FREE; i < quick_ends && ms < RESTART_MS_MAX; i++)
        ms = 2 * ms + 1 < RESTART_MS_MAX ? 2 * ms + 1 : RESTART_MS_MAX;
    uint64_t deadline_ms = ms == NEVER ? NEVER : now_ms() + ms;
    note(text_of("has ended, and starts again in %llu ms", (unsigned long long)ms));
    record_write(keeper.name, &keeper.record, PHASE_PAUSES);
    while (!keeper.asked_to_stop && await(deadline_ms)) {
    }
    keeper.record.restarts += !keeper.asked_to_stop;
}

static void hand_over(void)
{
    record_write(keeper.name, &keeper.record, PHASE_STARTS);
    handover_give();
    note("stays with the older systemctl: the upgraded one did not take over");
}

static void keep(bool has_ever_started)
{
    unsigned quick_ends = 0, quick_failures = 0;
    for (size_t mark = pool_mark(); !keeper.asked_to_stop; pool_back_to(mark)) {
        uint64_t began_ms = now_ms();
        keeper.unit = unit_read(keeper.name);
        if (keeper.unit.load == UNIT_BAD) {
            note(keeper.unit.fault);
            keeper.record.failed = true;
        }
        if (keeper.unit.load != UNIT_LOADED)
            break;
        keeper.end = start();
        bool has_started = keeper.end == END_WELL;
        has_ever_started = has_ever_started || has_started;
        keeper.end = has_started ? run() : keeper.end;
        bool is_quick = now_ms() - began_ms < STEADY_MS;
        stop(has_started);
        quick_ends = is_quick ? quick_ends + 1 : 0;
        quick_failures = is_quick && keeper.end == END_CODE ? quick_failures + 1 : 0;
        if (!starts_again(has_ever_started, quick_failures))
            break;
        pause_before_start(quick_ends);
        if (!keeper.asked_to_stop && handover_is_due(keeper.name))
            hand_over();
    }
    keeper.record.failed = keeper.record.failed && !keeper.asked_to_stop;
    note(keeper.asked_to_stop ? "was stopped" : keeper.record.failed ? "has failed" : "has ended");
    record_write(keeper.name, &keeper.record, PHASE_DEAD);
}

/* --- The process -------------------------------------------------------------------------------- */

/* Returns the name of the unit that now has this keeper, or NULL. */
static const char *claim(bool takes_over)
{
    if (takes_over)
        return handover_take(&keeper.record);
    const char *name = getenv("UNIT");
    name = name == NULL ? NULL : unit_name(name);
    return name != NULL && record_claim(name) ? name : NULL;
}

int keeper_main(bool takes_over)
{
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGCHLD);
    (void)sigprocmask(SIG_BLOCK, &signals, NULL);
    (void)prctl(PR_SET_NAME, SERVICES_KEEPER);
    (void)prctl(PR_SET_CHILD_SUBREAPER, 1);
    umask(022);
    keeper.name = chdir("/") == 0 ? claim(takes_over) : NULL;
    if (keeper.name == NULL)
        return 1;
    handover_clear(keeper.name);
    keeper.notices = -1;
    keeper.signals = signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK);
    record_write(keeper.name, &keeper.record, PHASE_STARTS);
    if (takes_over)
        log_note(keeper.name, "passes to the upgraded systemctl");
    else
        close(CLAIMED);
    if (keeper.signals < 0 || pipe2(keeper.output, O_CLOEXEC) != 0 ||
        fcntl(keeper.output[0], F_SETFL, O_NONBLOCK) != 0)
        return 1;
    keep(takes_over);
    return 0;
}

/* Its unit is not among its arguments: `pkill -f nginx` shall not meet it. */
static _Noreturn void become_keeper(const char *name, int claimed)
{
    int high = fcntl(claimed, F_DUPFD, CLAIMED + 1), nothing = open("/dev/null", O_RDWR);
    if (high < 0 || nothing < 0 || fork() != 0)
        _exit(0);
    for (int descriptor = 0; descriptor < CLAIMED; descriptor++)
        (void)dup2(nothing, descriptor);
    (void)dup2(high, CLAIMED);
    launch_leave_caller(CLAIMED + 1);
    execle(SERVICES_PROGRAM, SERVICES_KEEPER, (char *)NULL,
           (char *[]){text_of("UNIT=%s", name), NULL});
    _exit(1);
}

bool keeper_begin(const char *name)
{
    int claimed[2];
    char nothing;
    if (pipe2(claimed, O_CLOEXEC) != 0)
        return false;
    record_forget(name);
    pid_t between = fork();
    if (between == 0)
        become_keeper(name, claimed[1]);
    close(claimed[1]);
    (void)!read(claimed[0], &nothing, 1);
    close(claimed[0]);
    if (between > 0)
        (void)waitpid(between, NULL, 0);
    struct record record = record_read(name);
    return record.keeper != 0 || record.since != 0;
}

static void end_keeper(pid_t process)
{
    struct pollfd wait = {.fd = process == 0 ? -1 : (int)syscall(SYS_pidfd_open, process, 0),
                          .events = POLLIN};
    if (wait.fd < 0)
        return;
    if (kill(process, SIGTERM) == 0)
        (void)poll(&wait, 1, -1);
    close(wait.fd);
}

void keeper_end(const char *name)
{
    bool may_have_successor = handover_is_due(name);
    end_keeper(record_read(name).keeper);
    if (may_have_successor)
        end_keeper(record_read(name).keeper);
}
