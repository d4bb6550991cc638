/* One line of a list of authorised keys, in OpenSSH's format:
 *
 *   [OPTIONS] TYPE BASE64 [COMMENT]
 *
 * Pure. */
#ifndef OBJECTS_SSH_AUTHORIZED_LINE_H
#define OBJECTS_SSH_AUTHORIZED_LINE_H

#include <stddef.h>
#include <stdint.h>

#include "include/status.h"

struct ssh_grant;

/* Decode the line, without its newline. OK: *key_bytes of the key stand in `key`, which has room for
 * all that a line of `bytes` can hold (three quarters). EMPTY: nothing, or a comment. Else *why is a
 * constant that says why the line does not count:
 * UNSUPPORTED: it has options, or a key for which no signatures are checked. The key is there too, as
 * far as it could be found (*key_bytes 0: it could not); INVALID: no key.
 * With a `grant`, which is zeros, options that can be enforced are taken into it: `command`,
 * `restrict`, `pty`, `port-forwarding`, `agent-forwarding`, `permitopen`, `permitlisten`, and those
 * that forbid something. Others are UNSUPPORTED. */
MUST_CHECK enum status authorized_line_parse_options(const char *line, size_t bytes, uint8_t *key,
                                                     size_t *key_bytes, struct ssh_grant *grant,
                                                     const char **why);

#endif
