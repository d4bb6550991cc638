#include "objects/programs/container/enter.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "include/world/container_store.h"
#include "objects/programs/common/base.h"
#include "objects/programs/container/cgroup.h"
#include "objects/programs/container/launch.h"
#include "objects/programs/container/limits.h"
#include "objects/programs/container/state.h"

static void join_namespaces(const struct spec *spec)
{
    static const char *const kinds[] = {"ipc", "uts", "net", "pid", "cgroup", "mnt"};
    enum { KINDS = sizeof kinds / sizeof *kinds };
    int namespaces[KINDS];
    const struct state state = state_read(spec);
    if (state.phase != RUNNING)
        die("%s is not running: its state is `%s`", spec->name, state_name(&state));
    for (size_t i = 0; i < KINDS; i++)
        namespaces[i] =
            must(open(text_of("/proc/%d/ns/%s", state.process, kinds[i]), O_RDONLY | O_CLOEXEC),
                 "find the container of %s", spec->name);
    cgroup_enter_of(state.process);
    for (size_t i = 0; i < KINDS; i++) {
        must(setns(namespaces[i], 0), "enter the %s namespace of %s", kinds[i], spec->name);
        close(namespaces[i]);
    }
}

/* In a process group of its own, which then has a number in the container. */
static pid_t spawn(const struct spec *spec, const char *user, char *const *words)
{
    mask_all_signals(SIG_BLOCK);
    join_namespaces(spec);
    const pid_t child = must(fork(), "start a process in %s", spec->name);
    (void)setpgid(child, child); /* both do, since either may run first */
    if (child != 0)
        return child;
    if (isatty(STDIN_FILENO))
        must(tcsetpgrp(STDIN_FILENO, getpid()), "take the terminal");
    launch_prepare(spec, user);
    char *const shell[] = {(char *)(access("/bin/bash", X_OK) == 0 ? "/bin/bash" : "/bin/sh"),
                           NULL};
    launch_execute(words[0] == NULL ? shell : words);
}

int enter_run(const struct spec *spec, const char *user, char *const *words)
{
    const pid_t child = spawn(spec, user, words);
    return relay_signals(child, -child);
}

static _Noreturn void be_detached(const struct spec *spec, char *const *words, int errors)
{
    must(dup2(errors, STDERR_FILENO), "connect the output");
    must(dup2(must(open("/dev/null", O_RDWR), "open /dev/null"), STDIN_FILENO), "close the input");
    must(dup2(STDIN_FILENO, STDOUT_FILENO), "close the output");
    must(setsid(), "begin a session");
    launch_prepare(spec, NULL);
    must(prctl(PR_SET_PDEATHSIG, 0), "leave the parent");
    errors = must(fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 0), "keep a pipe");
    must(dup2(STDIN_FILENO, STDERR_FILENO), "close the output");
    execvp(words[0], words);
    const int error = errno;
    (void)dprintf(errors, "cannot execute %s: %s\n", words[0], strerror(error));
    _exit(error == ENOENT ? CONTAINER_NO_PROGRAM : CONTAINER_CANNOT_EXECUTE);
}

/* Until the program has started, or has failed to. */
static int detach(const struct spec *spec, char *const *words)
{
    int errors[2];
    join_namespaces(spec);
    must(pipe2(errors, O_CLOEXEC), "create a pipe");
    const pid_t child = must(fork(), "start a process in %s", spec->name);
    if (child == 0)
        be_detached(spec, words, errors[1]);
    close(errors[1]);
    return relay_errors(errors[0]) ? await_exit(child) : 0;
}

int enter_with_options(const char *name, char *const *entries)
{
    const struct spec spec = spec_extend(spec_load(name), entries);
    const struct spec options = spec_extend((struct spec){0}, entries);
    const struct list words = spec_list(&options, "argument");
    if (words.count == 0)
        die("a program is missing");
    return spec_has(&options, "detach") ? detach(&spec, words.items)
                                        : enter_run(&spec, NULL, words.items);
}

static _Noreturn void be_check(const struct spec *spec, int output)
{
    sigset_t ended;
    const int64_t ms = allow_for_emulation(spec_number(spec, "timeout_ms", CHECK_TIMEOUT_MS));
    must(dup2(must(open("/dev/null", O_RDONLY), "open /dev/null"), STDIN_FILENO),
         "connect the input");
    must(dup2(output, STDOUT_FILENO), "connect the output");
    must(dup2(output, STDERR_FILENO), "connect the output");
    const pid_t child = spawn(spec, NULL, spec_list(spec, "check").items);
    sigemptyset(&ended);
    sigaddset(&ended, SIGCHLD);
    const bool is_late =
        sigtimedwait(&ended, NULL, &(struct timespec){ms / 1000, ms % 1000 * 1000000}) < 0;
    (void)kill(is_late ? -child : child, SIGKILL); /* it may only have stopped */
    if (is_late)
        say("no result in %lld ms", (long long)ms);
    _exit(await_exit(child));
}

/* Until `child` ends: a process that it leaves behind may keep the pipe open. */
static const char *collect_output(pid_t child, int pipe)
{
    char *text = pool_take(CHECK_OUTPUT_BYTES + 1), rest[CHECK_OUTPUT_BYTES];
    size_t bytes = 0;
    struct pollfd waits[] = {
        {.fd = pipe, .events = POLLIN},
        {.fd = must(syscall(SYS_pidfd_open, child, 0), "watch a check"), .events = POLLIN}};
    while (waits[1].revents == 0 && poll(waits, 2, -1) > 0) {
        const size_t room = CHECK_OUTPUT_BYTES - bytes;
        if (waits[0].revents != 0 && room > 0)
            bytes += (size_t)must(read(pipe, text + bytes, room), "read a check's output");
        else if (waits[0].revents != 0)
            must(read(pipe, rest, sizeof rest), "read a check's output");
    }
    close(waits[1].fd);
    while (bytes > 0 && text[bytes - 1] == '\n')
        text[--bytes] = 0;
    return text;
}

const char *enter_check(const struct spec *spec)
{
    int output[2];
    must(pipe2(output, O_CLOEXEC), "create a pipe");
    const pid_t child = must(fork(), "start the health check of %s", spec->name);
    if (child == 0)
        be_check(spec, output[1]);
    const char *text = collect_output(child, output[0]);
    close(output[0]);
    close(output[1]);
    const int code = await_exit(child);
    return code == 0 ? NULL : text_of("exit code %d%s%s", code, *text == 0 ? "" : ": ", text);
}
