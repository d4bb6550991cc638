#include "objects/programs/container/supervisor.h"

#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "objects/programs/common/base.h"
#include "objects/programs/common/files.h"
#include "objects/programs/common/isolation.h"
#include "objects/programs/container/cgroup.h"
#include "objects/programs/container/launch.h"
#include "objects/programs/container/limits.h"
#include "objects/programs/container/mounts.h"
#include "objects/programs/container/network/network.h"
#include "objects/programs/container/network/resolution.h"
#include "objects/programs/container/output.h"
#include "objects/programs/container/state.h"
#include "objects/programs/container/terminal.h"
#include "objects/programs/container/unit.h"

#define NO_DEADLINE INT64_MAX

struct supervisor {
    struct spec spec;
    struct state state;
    int signals;
    int input;                /* a pipe for `stdin_open`; -1: the container's own /dev/null */
    int output[2];            /* a pipe to relay to both logs */
    struct terminal terminal; /* of the current run */
    bool stops, is_attached;
    bool is_interrupted; /* SIGINT takes the place of its stop signal */
};

/* For `init: true`. */
static _Noreturn void be_init(char *const *words)
{
    const pid_t child = must(fork(), "start the program");
    if (child == 0)
        launch_execute(words);
    _exit(relay_signals(child, child));
}

static void leave_supervisor(const struct supervisor *self)
{
    if (!self->is_attached) {
        must(dup2(self->output[1], STDOUT_FILENO), "connect the output");
        must(dup2(self->output[1], STDERR_FILENO), "connect the output");
    }
    if (self->is_attached && isatty(STDIN_FILENO)) {
        must(setpgid(0, 0), "begin a process group");
        must(tcsetpgrp(STDIN_FILENO, getpid()), "take the terminal");
    } else {
        must(setsid(), "begin a session");
    }
}

static _Noreturn void be_container(const struct supervisor *self, int supervisor)
{
    const struct spec spec = spec_load(self->spec.name); /* other services may have come since */
    const char *name = spec_text(&spec, "hostname", ""),
               *domain = spec_text(&spec, "domainname", NULL);
    leave_supervisor(self);
    must(sethostname(name, strlen(name)), "set the host name");
    if (domain != NULL)
        must(setdomainname(domain, strlen(domain)), "set the domain name");
    network_write_files(&spec);
    cgroup_enter_new(&spec);
    must(unshare(CLONE_NEWCGROUP), "create a cgroup namespace");
    mounts_enter(&spec);
    must(dup2(self->input >= 0 ? self->input : open("/dev/null", O_RDWR), STDIN_FILENO),
         "connect the input");
    if (spec_has(&spec, "tty") && !self->is_attached)
        terminal_create(supervisor);
    if (!spec_has(&spec, "init"))
        launch_keep(supervisor);
    launch_prepare(&spec, NULL);
    if (spec_has(&spec, "init"))
        be_init(spec_list(&spec, "argument").items);
    launch_execute(spec_list(&spec, "argument").items);
}

/* It is RUNNING only when it has left the world's root, since `exec` may enter it then. */
static void start(struct supervisor *self)
{
    int entered[2];
    char byte;
    must(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, entered), "create a socket pair");
    self->state.process =
        must(syscall(SYS_clone, CLONE_NEWNS | CLONE_NEWPID | CLONE_NEWUTS | CLONE_NEWIPC | SIGCHLD,
                     0, 0, 0, 0),
             "create the container's process");
    if (self->state.process == 0)
        be_container(self, entered[1]);
    close(entered[1]);
    self->terminal = terminal_receive(entered[0]);
    must(read(entered[0], &byte, 1), "wait for the container");
    close(entered[0]);
    siginfo_t end = {0};
    (void)waitid(P_PID, (id_t)self->state.process, &end, WEXITED | WNOHANG | WNOWAIT);
    if (end.si_pid == 0)
        state_enter(&self->spec, &self->state, RUNNING);
}

/* A log that takes nothing is no reason to stop the service. False: there was no output. */
static bool relay_output(int source)
{
    static char piece[65536];
    const ssize_t got = source < 0 ? 0 : read(source, piece, sizeof piece);
    if (got <= 0)
        return false;
    output_add(piece, (size_t)got);
    (void)!write(STDOUT_FILENO, piece, (size_t)got);
    return true;
}

static void take_signal(struct supervisor *self, int number)
{
    if (!self->spec.is_one_off || self->state.process == 0) {
        self->stops = self->stops || number == SIGTERM;
    } else if (number == SIGINT && self->stops) {
        (void)kill(self->state.process, SIGKILL);
    } else if (number == SIGINT || number == SIGTERM || number == SIGHUP) {
        self->stops = true;
        self->is_interrupted = number == SIGINT;
    } else if (number == SIGQUIT || number == SIGUSR1 || number == SIGUSR2) {
        (void)kill(self->state.process, number);
    }
}

static void take_signals(struct supervisor *self)
{
    struct signalfd_siginfo signal;
    int status;
    while (read(self->signals, &signal, sizeof signal) > 0)
        take_signal(self, (int)signal.ssi_signo);
    if (self->state.process != 0 && waitpid(self->state.process, &status, WNOHANG) > 0) {
        self->state.process = 0;
        self->state.exit_code = exit_code_of(status);
    }
    resolution_supervise();
}

/* Until something has happened. False: the deadline has come. */
static bool await(struct supervisor *self, int64_t deadline_ms)
{
    struct pollfd waits[] = {{.fd = self->signals, .events = POLLIN},
                             {.fd = self->output[0], .events = POLLIN},
                             {.fd = self->terminal.master, .events = POLLIN}};
    const int64_t left_ms = deadline_ms - monotonic_ms();
    if (left_ms <= 0)
        return false;
    (void)poll(waits, sizeof waits / sizeof *waits, left_ms > INT_MAX ? -1 : (int)left_ms);
    if (waits[0].revents != 0)
        take_signals(self);
    if (waits[1].revents != 0)
        (void)relay_output(self->output[0]);
    if (waits[2].revents != 0)
        (void)relay_output(self->terminal.master);
    return true;
}

static void signal_and_await(struct supervisor *self, int number, int64_t deadline_ms)
{
    (void)kill(self->state.process, number);
    while (self->state.process != 0 && await(self, deadline_ms)) {
    }
}

static void run_once(struct supervisor *self)
{
    const int64_t grace_ms = spec_number(&self->spec, "stop_grace_ms", STOP_GRACE_MS);
    const int stop_signal = (int)spec_number(&self->spec, "stop_signal", SIGTERM);
    start(self);
    while (self->state.process != 0 && !self->stops)
        (void)await(self, NO_DEADLINE);
    if (self->state.process != 0)
        signal_and_await(self, self->is_interrupted ? SIGINT : stop_signal,
                         file_lock_holder("grace") != 0 ? NO_DEADLINE : monotonic_ms() + grace_ms);
    if (self->state.process != 0) {
        say("%s did not stop in %lld ms (stop_grace_period), and is killed", self->spec.name,
            (long long)grace_ms);
        signal_and_await(self, SIGKILL, NO_DEADLINE);
    }
    while (relay_output(self->terminal.master) || relay_output(self->output[0])) {
    }
    output_end_line();
    terminal_close(&self->terminal);
}

static bool restarts(const struct supervisor *self)
{
    const char *policy = spec_text(&self->spec, "restart", "no");
    const int64_t most = spec_number(&self->spec, "restarts_max", 0);
    return !self->stops && strcmp(policy, "no") != 0 &&
           (most == 0 || self->state.restarts < most) &&
           (self->state.exit_code != 0 || strcmp(policy, "on-failure") != 0);
}

static void run_by_policy(struct supervisor *self)
{
    int64_t pause_ms = RESTART_PAUSE_MS;
    for (size_t mark = pool_mark(); !self->stops; pool_back_to(mark)) {
        const int64_t began_ms = monotonic_ms();
        run_once(self);
        if (!restarts(self))
            return;
        const int64_t ended_ms = monotonic_ms();
        pause_ms = ended_ms - began_ms >= RESTART_STEADY_MS ? RESTART_PAUSE_MS : pause_ms;
        say("%s exited with code %d, and restarts in %lld ms", self->spec.name,
            self->state.exit_code, (long long)pause_ms);
        self->state.restarts++;
        state_enter(&self->spec, &self->state, RESTARTING);
        while (!self->stops && await(self, ended_ms + pause_ms)) {
        }
        pause_ms = 2 * pause_ms < RESTART_PAUSE_MS_MAX ? 2 * pause_ms : RESTART_PAUSE_MS_MAX;
    }
}

static void open_files(struct supervisor *self)
{
    sigset_t signals;
    int input[2] = {-1, -1};
    sigfillset(&signals);
    self->signals = must(signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK), "receive signals");
    if (spec_has(&self->spec, "stdin_open"))
        must(pipe2(input, O_CLOEXEC), "create a pipe");
    self->input = self->is_attached ? STDIN_FILENO : input[0];
    must(pipe2(self->output, O_CLOEXEC), "create a pipe");
    must(fcntl(self->output[0], F_SETFL, O_NONBLOCK), "set up a pipe");
}

int supervisor_run(const char *name)
{
    struct supervisor self = {.spec = spec_load(name)};
    file_lock(spec_path(&self.spec, "lock"));
    mask_all_signals(SIG_BLOCK);
    output_begin(&self.spec);
    state_enter(&self.spec, &self.state, STARTING);
    unit_enable(&self.spec, true);
    open_files(&self);
    cgroup_mount();
    network_create(&self.spec);
    run_by_policy(&self);
    cgroup_remove(&self.spec);
    if (!self.stops)
        unit_enable(&self.spec, false);
    state_enter(&self.spec, &self.state, self.stops ? STOPPED : EXITED);
    return self.stops ? 0 : self.state.exit_code;
}

int supervisor_run_once(const struct spec *spec, bool is_attached)
{
    struct supervisor self = {.spec = *spec, .is_attached = is_attached};
    file_lock(spec_path(spec, "lock"));
    output_begin(spec);
    state_enter(spec, &self.state, STARTING);
    open_files(&self);
    cgroup_mount();
    network_create(spec);
    run_once(&self);
    state_enter(spec, &self.state, self.stops ? STOPPED : EXITED);
    return self.state.exit_code;
}
