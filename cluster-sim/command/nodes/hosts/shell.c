#include "cluster-sim/command/nodes/hosts/shell.h"

#include <fcntl.h>
#include <signal.h>
#include <stdbool.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "cluster-sim/command/base/child.h"

/* Takes `from`. */
static int run(const char *host, const char *line, int from, int to)
{
    /* One that is gone for good must not keep its user waiting for minutes. */
    const char *const arguments[] = {"ssh", "-ToConnectTimeout=15", host, line, NULL};
    const struct child_setup setup = {
        .death_signal = SIGTERM, .input.descriptor = from, .output.descriptor = to};
    if (from < 0) {
        return HOST_SHELL_NO_SSH;
    }
    const int end = child_wait(child_start(arguments, &setup));
    close(from);
    return end < 0 || end == CHILD_NOT_RUN ? HOST_SHELL_NO_SSH : end;
}

int host_shell_run(const char *host, const char *line, const char *input)
{
    return run(host, line, open(input, O_RDONLY | O_CLOEXEC), STDOUT_FILENO);
}

/* A file in memory that cannot grow. Negative: there is none. */
static int open_buffer(const char *content, size_t bytes)
{
    const int file = memfd_create("host-shell", MFD_CLOEXEC | MFD_ALLOW_SEALING);
    if (file >= 0 && (pwrite(file, content, bytes, 0) != (ssize_t)bytes ||
                      fcntl(file, F_ADD_SEALS, F_SEAL_GROW) != 0)) {
        close(file);
        return -1;
    }
    return file;
}

int host_shell_ask(const char *host, const char *script, char *output, size_t bytes_max)
{
    memset(output, 0, bytes_max);
    const int to = open_buffer(output, bytes_max - 1);
    if (to < 0) {
        return OUTCOME_FAILED;
    }
    const int end = run(host, HOST_SHELL_BEGIN "$as sh" HOST_SHELL_END,
                        open_buffer(script, strlen(script)), to);
    const bool was_read = pread(to, output, bytes_max - 1, 0) >= 0;
    close(to);
    return was_read ? end : OUTCOME_FAILED;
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
