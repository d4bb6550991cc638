/* Asks the user before a step that destroys something. */
#ifndef EIDOLON_COMMAND_BASE_CONFIRM_H
#define EIDOLON_COMMAND_BASE_CONFIRM_H

#include <stdbool.h>

#include "cluster-sim/command/base/outcome.h"

/* Can a person see a question and answer it: are standard input and standard error terminals? */
bool confirm_has_terminal(void);

/* Print `question`, and read a line of standard input. FAILED: it is not yes; `refusal` is
 * reported. */
MUST_CHECK enum outcome confirm_ask(const char *question, const char *refusal);

#endif
