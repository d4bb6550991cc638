/* The passphrase of a backup: asked for at the terminal, or the first line of a file. Neither the
 * line's end (LF or CRLF) nor a byte order mark before it is a part of the passphrase. */
#ifndef EIDOLON_COMMAND_PASSPHRASE_H
#define EIDOLON_COMMAND_PASSPHRASE_H

#include <stdbool.h>

#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/disks/encrypted_file.h"

/* Read it into `passphrase`, NUL-terminated; the caller wipes it. `file` NULL: prompt without echo.
 * `twice`: ask for confirmation. FAILED, USAGE: reported. */
MUST_CHECK enum outcome passphrase_get(const char *file, bool twice,
                                       char passphrase[ENCRYPTED_PASSPHRASE_BYTES_MAX]);

#endif
