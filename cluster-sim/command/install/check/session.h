/* One run of `eidolon check`: its connection to the installer, which outlasts reboots, and its
 * report. The requests are in replicate/selfcheck/requests.h. */
#ifndef EIDOLON_COMMAND_CHECK_SESSION_H
#define EIDOLON_COMMAND_CHECK_SESSION_H

#include "cluster-sim/command/install/installer_client.h"
#include "replicate/selfcheck/report.h"

/* A machine that is expected to go down is down if it is silent for so long. */
enum { CHECK_SILENCE_MS = 10000 };

struct check_session {
    struct owner_client *client; /* the caller frees it */
    char address[256];
    uint64_t machine_id, boot_id;
    struct selfcheck_report report;
};

/* As installer_connect. */
MUST_CHECK enum outcome check_connect(struct check_session *session, const char *address,
                                      const char *code);

/* Send a request, and return its value. Nothing is printed. CORRUPT: the reply has no value.
 * Otherwise as owner_client_ask. */
MUST_CHECK enum status check_try(struct check_session *session, const char *line,
                                 uint32_t within_ms, uint64_t *value);

/* Report that a request has failed with `status`. Returns FAILED. */
enum outcome check_fail(const struct check_session *session, enum status status);

/* Both of these. */
MUST_CHECK enum outcome check_ask(struct check_session *session, const char *line, uint64_t *value);

/* Each boot has a new code: read codes from standard input until one connects to the same machine.
 * FAILED, reported: the input has ended. */
MUST_CHECK enum outcome check_reconnect(struct check_session *session, bool *has_rebooted);

#endif
