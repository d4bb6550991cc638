#include "cluster-sim/command/install/check/session.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/plain.h"
#include "cluster-sim/command/base/try.h"
#include "replicate/installer/code.h"

enum outcome check_connect(struct check_session *session, const char *address, const char *code)
{
    struct owner_client *client;
    TRY(installer_connect(address, code, &client));
    owner_client_free(session->client);
    session->client = client;
    (void)snprintf(session->address, sizeof session->address, "%s", address);
    TRY(check_ask(session, "check machine", &session->machine_id));
    return check_ask(session, "check boot", &session->boot_id);
}

enum status check_try(struct check_session *session, const char *line, uint32_t within_ms,
                      uint64_t *value)
{
    struct owner_reply reply;
    const enum status status = owner_client_ask(session->client, line, within_ms, &reply);
    if (status != STATUS_OK) {
        return status;
    }
    return sscanf(reply.text, "value %" SCNu64, value) == 1 ? STATUS_OK : STATUS_CORRUPT;
}

enum outcome check_fail(const struct check_session *session, enum status status)
{
    const char *error =
        status == STATUS_CORRUPT ? "its reply is malformed" : owner_client_error(session->client);
    char reason[4 * SELFCHECK_TEXT_BYTES + 1];
    plain_line(reason, SELFCHECK_TEXT_BYTES, error, strlen(error));
    return outcome_fail(
        OUTCOME_FAILED,
        "the check of %s cannot continue: %s; see the machine's screen, then run it again",
        session->address, reason);
}

enum outcome check_ask(struct check_session *session, const char *line, uint64_t *value)
{
    const enum status status = check_try(session, line, INSTALLER_REQUEST_MS, value);
    return status == STATUS_OK ? OUTCOME_OK : check_fail(session, status);
}

/* `line` is CODE or CODE ADDRESS. A code may have spaces, but no dots. */
static bool connect_as_typed(struct check_session *session, char *line, const char *address)
{
    struct installer_code code;
    line[strcspn(line, "\r\n")] = '\0';
    char *last = strrchr(line, ' ');
    if (last != NULL && strchr(last, '.') != NULL) {
        *last = '\0';
        address = last + 1;
    }
    if (!installer_code_parse(line, &code)) {
        progress("A code has %d letters and digits.", INSTALLER_CODE_DIGITS);
        return false;
    }
    return check_connect(session, address, code.text) == OUTCOME_OK;
}

enum outcome check_reconnect(struct check_session *session, bool *has_rebooted)
{
    const uint64_t machine_id = session->machine_id, boot_id = session->boot_id;
    char address[sizeof session->address], line[sizeof session->address];
    memcpy(address, session->address, sizeof address);
    for (;;) {
        progress(
            "Enter the new code, followed by the address if it has changed (Ctrl-D: give up):");
        if (fgets(line, sizeof line, stdin) == NULL) {
            return outcome_fail(OUTCOME_FAILED,
                                "no code was entered, so the test has no result; run it again");
        }
        if (!connect_as_typed(session, line, address)) {
            continue;
        }
        if (session->machine_id == machine_id) {
            *has_rebooted = session->boot_id != boot_id;
            return OUTCOME_OK;
        }
        progress("That is another machine, or another of its NICs.");
    }
}
