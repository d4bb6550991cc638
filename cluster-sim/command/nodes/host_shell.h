/* A line of a shell as root on a host, by the user's own ssh: he has set up what ssh does with that
 * name, and is root there by his login or by a `sudo` that asks for no password. */
#ifndef EIDOLON_COMMAND_HOST_SHELL_H
#define EIDOLON_COMMAND_HOST_SHELL_H

#include <stddef.h>

#include "cluster-sim/command/base/outcome.h"

/* How the line ends when something is missing on the host. `eidolon` itself ends with less, and ssh
 * with 255 when it did not come that far. */
enum host_shell_end {
    HOST_SHELL_NO_COMMAND = 91,
    HOST_SHELL_NO_QEMU = 92,
    HOST_SHELL_NO_ROOT = 93,
    HOST_SHELL_NO_ROOM = 94,
    HOST_SHELL_NO_NODE = 95,
    HOST_SHELL_NO_SSH = 127,
    HOST_SHELL_UNREACHABLE = 255,
};

/* What a line begins with: then $eidolon is that command, and `$as` before another one runs that as
 * root. The line itself must not have a ' in it. */
#define HOST_SHELL_BEGIN                                                       \
    "sh -c 'PATH=$PATH:/usr/local/bin:/usr/sbin:/sbin; umask 077; "            \
    "eidolon=$(command -v eidolon) || exit 91; "                               \
    "as=; test \"$(id -u)\" = 0 || { as=\"sudo -n\"; $as true 2>/dev/null || " \
    "exit 93; }; "
#define HOST_SHELL_END "'"

/* Run `line` on `host` with the file `input` as its standard input. Returns how it ended. */
int host_shell_run(const char *host, const char *line, const char *input);

/* Say why nothing could be run on `host`, and what to do: NO_COMMAND, NO_SSH, NO_WAY. Returns FAILED;
 * OK where `end` is another one, and nothing is said. */
MUST_CHECK enum outcome host_shell_explain(const char *host, int end);

#endif
