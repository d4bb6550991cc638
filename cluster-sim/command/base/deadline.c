#include "cluster-sim/command/base/deadline.h"

#include <limits.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/outcome.h"

#define ADVICE "; what has begun may continue: check with `eidolon status`, then run it again\n"

static volatile sig_atomic_t fatal_signal;
static volatile sig_atomic_t *volatile interrupted;
static const struct termios *volatile terminal;

static void unblock(int signal_number)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, signal_number);
    (void)sigprocmask(SIG_UNBLOCK, &set, NULL);
}

static void on_alarm(int signal_number)
{
    (void)signal_number;
    const char *message = fatal_signal != 0 ? "eidolon: interrupted while waiting" ADVICE
                                            : "eidolon: not finished within --timeout" ADVICE;
    if (terminal != NULL) {
        (void)tcsetattr(STDIN_FILENO, TCSANOW, terminal);
    }
    /* A full pipe may be the very reason. */
    if (poll(&(struct pollfd){.fd = STDERR_FILENO, .events = POLLOUT}, 1, 0) > 0) {
        (void)!write(STDERR_FILENO, message, strlen(message));
    }
    if (fatal_signal == 0) {
        _exit(OUTCOME_TIMED_OUT);
    }
    (void)signal(fatal_signal, SIG_DFL);
    unblock(fatal_signal);
    (void)raise(fatal_signal);
    _exit(128 + fatal_signal); /* process 1 of a container ignores its own signal */
}

/* An earlier deadline stays. */
static void arm(unsigned seconds)
{
    struct sigaction action = {.sa_handler = on_alarm};
    sigfillset(&action.sa_mask);
    (void)sigaction(SIGALRM, &action, NULL);
    const unsigned earlier_s = alarm(seconds);
    if (earlier_s != 0 && earlier_s < seconds) {
        (void)alarm(earlier_s);
    }
}

void deadline_set(unsigned timeout_s)
{
    if (timeout_s != 0 && timeout_s < INT_MAX - DEADLINE_CHANGE_S) {
        unblock(SIGALRM);
        arm(timeout_s + DEADLINE_CHANGE_S);
    }
}

void deadline_clear(void)
{
    const unsigned left_s = alarm(0);
    if (fatal_signal != 0) {
        arm(left_s != 0 ? left_s : DEADLINE_CLIENT_S);
    }
}

static void on_interrupt(int signal_number)
{
    *interrupted = 1;
    deadline_after_signal(signal_number, DEADLINE_CHANGE_S);
}

void deadline_catch_signals(volatile sig_atomic_t *flag)
{
    const struct sigaction action = {.sa_handler = on_interrupt};
    interrupted = flag;
    (void)sigaction(SIGINT, &action, NULL);
    (void)sigaction(SIGTERM, &action, NULL);
}

void deadline_release_signals(void)
{
    (void)signal(SIGINT, SIG_DFL);
    (void)signal(SIGTERM, SIG_DFL);
}

void deadline_after_signal(int signal_number, enum deadline_grace grace)
{
    if (fatal_signal == 0) {
        fatal_signal = signal_number;
        arm(grace);
    }
}

void deadline_extend(enum deadline_grace grace)
{
    if (fatal_signal != 0) {
        (void)alarm(grace);
    }
}

void deadline_restore_terminal(const struct termios *settings)
{
    terminal = settings;
}
