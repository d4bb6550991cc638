/* Parser for one line of OpenSSH's authorized_keys. No state, no I/O.
 *
 *   [OPTIONS] TYPE BASE64 [COMMENT] */
#ifndef OBJECTS_SSH_AUTHORIZED_LINE_H
#define OBJECTS_SSH_AUTHORIZED_LINE_H

#include <stddef.h>
#include <stdint.h>

#include "include/status.h"

struct ssh_grant;

/* Parse a line, given without its newline. `key` needs room for three quarters of `bytes`.
 * OK: `key` holds *key_bytes. EMPTY: a blank line or a comment. Otherwise *why is a static message.
 * INVALID: there is no key. UNSUPPORTED: an option or the key's type is not supported; the key is
 * still returned if it was found (else *key_bytes is 0).
 * Options are supported only with a zeroed `grant`, which receives them: `command`, `restrict`,
 * `pty`, `port-forwarding`, `agent-forwarding`, `permitopen`, `permitlisten`, and those that forbid
 * a feature. */
MUST_CHECK enum status authorized_line_parse_options(const char *line, size_t bytes, uint8_t *key,
                                                     size_t *key_bytes, struct ssh_grant *grant,
                                                     const char **why);

#endif
