#include "cluster-sim/command/base/child.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"

enum { POLL_MS = 5 };

static _Noreturn void fail(const char *verb, const char *name)
{
    (void)fprintf(stderr, "cannot %s %s: %s\n", verb, name, strerror(errno));
    _exit(CHILD_NOT_RUN);
}

static void redirect(int target, struct child_stream stream)
{
    if (stream.path != NULL) {
        const int flags = target == STDIN_FILENO ? O_RDONLY : O_WRONLY | O_CREAT | O_TRUNC;
        const int file = open(stream.path, flags | O_CLOEXEC, 0600);
        if (file < 0 || dup2(file, target) < 0) {
            fail("open", stream.path);
        }
        close(file);
    } else if (stream.descriptor > 0 && dup2(stream.descriptor, target) < 0) {
        fail("redirect", "a standard stream");
    }
}

pid_t child_fork(const struct child_setup *setup)
{
    (void)signal(SIGCHLD, SIG_DFL); /* if our parent left it ignored, exit codes would be lost */
    const pid_t parent = getpid(), child = fork();
    if (child != 0) {
        return child;
    }
    if (setup->has_own_session) {
        (void)setsid();
    }
    if (setup->death_signal != 0 &&
        (prctl(PR_SET_PDEATHSIG, setup->death_signal) != 0 || getppid() != parent)) {
        _exit(CHILD_NOT_RUN);
    }
    if (setup->unblocks_signals) {
        sigset_t none;
        sigemptyset(&none);
        sigprocmask(SIG_SETMASK, &none, NULL);
    }
    if (setup->resets_sigpipe) {
        (void)signal(SIGPIPE, SIG_DFL);
    }
    redirect(STDIN_FILENO, setup->input);
    redirect(STDOUT_FILENO, setup->output);
    redirect(STDERR_FILENO, setup->errors);
    if (setup->directory != NULL && chdir(setup->directory) != 0) {
        fail("enter", setup->directory);
    }
    return 0;
}

void child_exec(const char *const *words)
{
    execvp(words[0], (char *const *)words); /* which promises not to write to them */
    fail("run", words[0]);
}

pid_t child_start(const char *const *words, const struct child_setup *setup)
{
    const pid_t child = child_fork(setup);
    if (child == 0) {
        child_exec(words);
    }
    return child;
}

bool child_runs(pid_t child, unsigned timeout_ms)
{
    const uint64_t deadline_ms = clock_ms() + timeout_ms;
    siginfo_t ended = {0};
    while (child > 0 && waitid(P_PID, (id_t)child, &ended, WEXITED | WNOHANG | WNOWAIT) == 0 &&
           ended.si_pid == 0) {
        if (clock_ms() >= deadline_ms) {
            return true;
        }
        sleep_ms(POLL_MS);
    }
    return false;
}

int child_wait(pid_t child)
{
    int status;
    if (child <= 0 || TEMP_FAILURE_RETRY(waitpid(child, &status, 0)) != child) {
        return CHILD_NOT_RUN;
    }
    return WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
}

void child_kill(pid_t child)
{
    if (child > 0) {
        (void)kill(child, SIGKILL);
        (void)child_wait(child);
    }
}
