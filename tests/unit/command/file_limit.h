/* A full disk and a kill at a known byte, by RLIMIT_FSIZE. */
#ifndef EIDOLON_TESTS_UNIT_COMMAND_FILE_LIMIT_H
#define EIDOLON_TESTS_UNIT_COMMAND_FILE_LIMIT_H

#include <signal.h>
#include <stdbool.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

/* Run `work` in a child process in which a write beyond `bytes` of a file fails, or kills it.
 * False: the child ended in another way. */
static inline bool file_limit_run(rlim_t bytes, bool kills, void (*work)(void))
{
    int status = 0;
    const pid_t child = fork();
    if (child == 0) {
        (void)signal(SIGXFSZ, kills ? SIG_DFL : SIG_IGN);
        (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
        (void)setrlimit(RLIMIT_FSIZE, &(struct rlimit){bytes, bytes});
        work();
        _exit(0);
    }
    return child > 0 && waitpid(child, &status, 0) == child &&
           (kills ? WIFSIGNALED(status) && WTERMSIG(status) == SIGXFSZ : status == 0);
}

#endif
