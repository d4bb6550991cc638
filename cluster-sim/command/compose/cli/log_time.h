/* The values of Docker's --since and --until. */
#ifndef EIDOLON_COMMAND_COMPOSE_CLI_LOG_TIME_H
#define EIDOLON_COMMAND_COMPOSE_CLI_LOG_TIME_H

#include <stdbool.h>
#include <stdint.h>

#include "include/status.h"

/* Takes an age (`1h30m`), a Unix time, or an RFC 3339 time whose end may be left out; without a
 * zone, that is local. `*ms` is since 1970, and at least 1. False: it is none of these. */
MUST_CHECK bool log_time_parse(const char *text, int64_t now_ms, int64_t *ms);

#endif
