/* A library for LD_PRELOAD that stops the command after each call by which it may change something
 * outside itself. It first writes a line that describes the call to the descriptor STOP_POINTS_FD.
 * stop_points.py reads these lines, and continues or kills the command.
 *
 * Only the command's main thread stops. The programs that it starts do not load the library. */
#include <dlfcn.h>
#include <fcntl.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define NEXT(function) (__extension__(__typeof__(&(function))) dlsym(RTLD_NEXT, #function))

enum { DETAIL_BYTES_MAX = 200 };

static pid_t command;
static int reports;
static int control = -1; /* a connection to the background process, until its request is written */

__attribute__((constructor)) static void attach(void)
{
    const char *number = getenv("STOP_POINTS_FD");
    if (number == NULL) {
        abort();
    }
    command = getpid();
    reports = (int)strtol(number, NULL, 10);
    if (fcntl(reports, F_SETFD, FD_CLOEXEC) != 0 || unsetenv("LD_PRELOAD") != 0) {
        abort();
    }
}

/* `detail` ends at a newline, at a zero byte, or after `bytes`. */
static void stop_if(bool has_happened, const char *call, const char *detail, size_t bytes)
{
    if (!has_happened || gettid() != command) {
        return;
    }
    int shown = 0;
    while ((size_t)shown < bytes && detail[shown] != 0 && detail[shown] != '\n') {
        shown++;
    }
    if (dprintf(reports, "%s %.*s\n", call, shown, detail) < 0 || raise(SIGSTOP) != 0) {
        abort();
    }
}

int rename(const char *from, const char *to)
{
    const int result = NEXT(rename)(from, to);
    stop_if(result == 0, "rename", to, DETAIL_BYTES_MAX);
    return result;
}

int renameat2(int from_directory, const char *from, int to_directory, const char *to,
              unsigned flags)
{
    const int result = NEXT(renameat2)(from_directory, from, to_directory, to, flags);
    stop_if(result == 0, "rename", to, DETAIL_BYTES_MAX);
    return result;
}

int unlink(const char *path)
{
    const int result = NEXT(unlink)(path);
    stop_if(result == 0, "unlink", path, DETAIL_BYTES_MAX);
    return result;
}

int kill(pid_t process, int number)
{
    const int result = NEXT(kill)(process, number);
    stop_if(result == 0 && number != 0, "kill", "", 0);
    return result;
}

/* The child may start a node, or run ssh to a host. */
pid_t fork(void)
{
    const pid_t child = NEXT(fork)();
    stop_if(child > 0, "fork", "", 0);
    return child;
}

int connect(int descriptor, __CONST_SOCKADDR_ARG address, socklen_t bytes)
{
    const int result = NEXT(connect)(descriptor, address, bytes);
    const struct sockaddr_un *local = address.__sockaddr_un__;
    if (result == 0 && local->sun_family == AF_UNIX &&
        strcmp(local->sun_path, "control.sock") == 0) {
        control = descriptor;
    }
    return result;
}

ssize_t write(int descriptor, const void *data, size_t bytes)
{
    const ssize_t result = NEXT(write)(descriptor, data, bytes);
    if (descriptor == control) {
        control = -1;
        stop_if(result > 0, "request", data, bytes);
    }
    return result;
}
