/* Child processes that the command waits for: starts, watches and reaps them.
 *
 * Each child stays a zombie until child_wait or child_kill, so its pid may be signalled until then.
 * Processes that outlive the command are in process.h. */
#ifndef EIDOLON_COMMAND_BASE_CHILD_H
#define EIDOLON_COMMAND_BASE_CHILD_H

#include <signal.h>
#include <stdbool.h>

enum { CHILD_NOT_RUN = 127 }; /* the exit code of a child that could not be set up or executed */

/* A file by name, which an output creates or truncates, or a borrowed descriptor above 0. */
struct child_stream {
    const char *path;
    int descriptor;
};

/* The child inherits whatever is left zero. The fields are applied in this order. */
struct child_setup {
    bool has_own_session;
    int death_signal;      /* sent to it when this process ends */
    bool unblocks_signals; /* they are blocked while a directory is being created */
    bool resets_sigpipe;   /* the command ignores it */
    struct child_stream input, output, errors;
    const char *directory;
};

/* As fork(2), and applies `setup` in the child. */
pid_t child_fork(const struct child_setup *setup);

/* In a child: run `words`, up to a NULL, searching PATH. A failure is printed to standard error. */
_Noreturn void child_exec(const char *const *words);

/* child_fork, then child_exec. Negative: there is no child, and errno says why. */
pid_t child_start(const char *const *words, const struct child_setup *setup);

/* Wait at most `timeout_ms` for its end. True: it still runs. */
bool child_runs(pid_t child, unsigned timeout_ms);

/* Reap it. Returns its exit code, or minus the signal that ended it; CHILD_NOT_RUN if `child` is
 * not positive. */
int child_wait(pid_t child);

/* Send SIGKILL and reap it, if `child` is positive. */
void child_kill(pid_t child);

#endif
