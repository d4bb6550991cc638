/* Ends the command when it outlives its --timeout or a signal, wherever it is blocked.
 *
 * A command normally ends by itself first, with a better message. This is the bound for when a
 * node, a host, the background process or the reader of its output hangs. No cleanup runs but for
 * the terminal's settings: every command may be killed and repeated (docs/command.md).
 * The module owns alarm(2) and SIGALRM. */
#ifndef EIDOLON_COMMAND_BASE_DEADLINE_H
#define EIDOLON_COMMAND_BASE_DEADLINE_H

#include <signal.h>
#include <termios.h>

enum deadline_grace {
    DEADLINE_CLIENT_S = 5,  /* longer than a failover and a request for the status */
    DEADLINE_CHANGE_S = 10, /* for a command that starts or stops nodes or containers */
};

/* Exit with OUTCOME_TIMED_OUT after `timeout_s` plus DEADLINE_CHANGE_S, unless deadline_clear comes
 * first. 0: no timeout. */
void deadline_set(unsigned timeout_s);
void deadline_clear(void);

/* From now on SIGINT and SIGTERM set *flag, and kill the command after DEADLINE_CHANGE_S. */
void deadline_catch_signals(volatile sig_atomic_t *flag);
/* They kill it at once again. */
void deadline_release_signals(void);

/* For a handler of its own: `signal_number` kills the command after `grace`. The first call counts.
 * Async-signal-safe. */
void deadline_after_signal(int signal_number, enum deadline_grace grace);

/* Begin the grace after a signal again. */
void deadline_extend(enum deadline_grace grace);

/* Standard input gets these settings back at a deadline. Borrowed until a call with NULL. */
void deadline_restore_terminal(const struct termios *settings);

#endif
