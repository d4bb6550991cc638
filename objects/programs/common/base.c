#include "objects/programs/common/base.h"

#include <cpuid.h>
#include <errno.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "include/world/container_store.h"
#include "objects/programs/common/limits.h"

#define CPUID_HYPERVISOR 0x40000000

void (*before_failure)(void);

static _Noreturn void fail(void)
{
    if (before_failure != NULL)
        before_failure();
    _exit(CONTAINER_FAILED);
}

static void print_line(const char *before, const char *format, va_list values, const char *reason)
{
    char text[MESSAGE_BYTES_MAX];
    (void)vsnprintf(text, sizeof text, format, values);
    (void)fprintf(stderr, "%s%s%s%s\n", before, text, *reason == 0 ? "" : ": ", reason);
}

void say(const char *format, ...)
{
    va_list values;
    va_start(values, format);
    print_line("", format, values, "");
    va_end(values);
}

void die(const char *format, ...)
{
    va_list values;
    va_start(values, format);
    print_line("", format, values, "");
    va_end(values);
    fail();
}

int must(long result, const char *format, ...)
{
    va_list values;
    if (result >= 0)
        return (int)result;
    va_start(values, format);
    print_line("cannot ", format, values, strerror(errno));
    va_end(values);
    fail();
}

int64_t monotonic_ms(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

int64_t allow_for_emulation(int64_t ms)
{
    unsigned words[4];
    __cpuid(CPUID_HYPERVISOR, words[0], words[1], words[2], words[3]);
    if (memcmp(&words[1], "TCGTCGTCGTCG", 3 * sizeof *words) != 0)
        return ms;
    return ms < EMULATION_EXTRA_MS_MAX / (EMULATION_FACTOR - 1) ? ms * EMULATION_FACTOR
                                                                : ms + EMULATION_EXTRA_MS_MAX;
}

int exit_code_of(int status)
{
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

int await_exit(pid_t child)
{
    int status;
    must(waitpid(child, &status, 0), "wait for process %d", child);
    return exit_code_of(status);
}

bool relay_errors(int pipe)
{
    char piece[MESSAGE_BYTES_MAX];
    bool has_any = false;
    for (ssize_t got; (got = read(pipe, piece, sizeof piece)) > 0; has_any = true)
        (void)!write(STDERR_FILENO, piece, (size_t)got);
    return has_any;
}

void mask_all_signals(int how)
{
    sigset_t all;
    sigfillset(&all);
    (void)sigprocmask(how, &all, NULL);
}

int relay_signals(pid_t child, pid_t target)
{
    sigset_t all;
    sigfillset(&all);
    for (;;) {
        int status, number = sigwaitinfo(&all, NULL);
        if (number > 0 && number != SIGCHLD)
            (void)kill(target, number);
        for (pid_t ended; (ended = waitpid(-1, &status, WNOHANG | WUNTRACED)) > 0;) {
            if (ended == child && WIFSTOPPED(status) && WSTOPSIG(status) == SIGTSTP)
                (void)kill(target, SIGCONT); /* no shell is there to continue it */
            if (ended == child && !WIFSTOPPED(status))
                return exit_code_of(status);
        }
    }
}
