/* Copies the background process's standard error to DIR/switch.log through a pipe and a thread, so
 * logging never blocks. If the disk hangs, output beyond the pipe's 64 KiB is lost. */
#ifndef EIDOLON_COMMAND_SWITCH_LOG_H
#define EIDOLON_COMMAND_SWITCH_LOG_H

#include <stdbool.h>

#include "include/status.h"

/* False: the pipe or the thread cannot be created; nothing has changed. */
MUST_CHECK bool switch_log_begin(void);

/* Flush the log. Later output is written synchronously. */
void switch_log_end(void);

#endif
