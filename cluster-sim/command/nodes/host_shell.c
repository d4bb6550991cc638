#include "cluster-sim/command/nodes/host_shell.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

int host_shell_run(const char *host, const char *line, const char *input)
{
    /* One that is gone for good must not keep its user waiting for minutes. */
    const char *const arguments[] = {"ssh", "-ToConnectTimeout=15", host, line, NULL};
    int from = open(input, O_RDONLY | O_CLOEXEC);
    pid_t child = from < 0 ? -1 : fork();
    if (child == 0) {
        if (prctl(PR_SET_PDEATHSIG, SIGTERM) == 0 && dup2(from, STDIN_FILENO) >= 0) {
            execvp(arguments[0],
                   (char *const *)arguments); /* which promises not to write to them */
        }
        _exit(HOST_SHELL_NO_SSH);
    }
    int status = 0;
    while (child > 0 && waitpid(child, &status, 0) < 0 && errno == EINTR) {
    }
    if (from >= 0) {
        close(from);
    }
    return child > 0 && WIFEXITED(status) ? WEXITSTATUS(status) : HOST_SHELL_NO_SSH;
}

enum outcome host_shell_explain(const char *host, int end)
{
    switch (end) {
    case HOST_SHELL_NO_COMMAND:
        return outcome_fail(OUTCOME_FAILED,
                            "%s has no command `eidolon`: install it there as here (`make deb`, or "
                            "`make install`), then try again",
                            host);
    case HOST_SHELL_NO_SSH:
        return outcome_fail(OUTCOME_FAILED,
                            "ssh cannot be run here: apt-get install openssh-client");
    case HOST_SHELL_UNREACHABLE:
        return outcome_fail(
            OUTCOME_FAILED,
            "ssh does not reach %s (see its error above); see whether this works: ssh %s true",
            host, host);
    default:
        return OUTCOME_OK;
    }
}
