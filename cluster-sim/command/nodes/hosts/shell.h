/* Runs a shell command as root on a host, with the user's ssh client and configuration. The user
 * must log in as root or have passwordless `sudo`. */
#ifndef EIDOLON_COMMAND_HOST_SHELL_H
#define EIDOLON_COMMAND_HOST_SHELL_H

#include <stddef.h>

#include "cluster-sim/command/base/outcome.h"

/* Exit statuses for missing prerequisites. Those of `eidolon` are lower; 255 is ssh's failure. */
enum host_shell_end {
    HOST_SHELL_NO_COMMAND = 91,
    HOST_SHELL_NO_QEMU = 92,
    HOST_SHELL_NO_ROOT = 93,
    HOST_SHELL_NO_ROOM = 94,
    HOST_SHELL_NO_NODE = 95,
    HOST_SHELL_NO_SSH = 127,
    HOST_SHELL_UNREACHABLE = 255,
};

/* The prefix of every command line. It sets $eidolon to that command's path, and $as to a prefix
 * that runs a command as root. The line must not contain a single quote. */
#define HOST_SHELL_BEGIN                                                       \
    "sh -c 'PATH=$PATH:/usr/local/bin:/usr/sbin:/sbin; umask 077; "            \
    "eidolon=$(command -v eidolon) || exit 91; "                               \
    "as=; test \"$(id -u)\" = 0 || { as=\"sudo -n\"; $as true 2>/dev/null || " \
    "exit 93; }; "
#define HOST_SHELL_END "'"

/* Run `line` on `host` with the file `input` as its standard input. Returns the exit status. */
int host_shell_run(const char *host, const char *line, const char *input);

/* Run any `script` as root, without HOST_SHELL_BEGIN. `output` gets as much of its standard output
 * as fits, padded with zeros. Returns the exit status. */
int host_shell_ask(const char *host, const char *script, char *output, size_t bytes_max);

/* If `end` is NO_COMMAND, NO_SSH or UNREACHABLE, report it with advice and return FAILED. Otherwise
 * return OK silently. */
MUST_CHECK enum outcome host_shell_explain(const char *host, int end);

#endif
