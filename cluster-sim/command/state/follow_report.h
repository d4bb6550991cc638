/* What `backup --follow` last said of itself, for `status`. The file FOLLOW_FILE in the working
 * directory has the newest report that is known there, and agents pass reports on.
 *
 * Between machines a report travels with its age, so their clocks need not agree. A service that
 * dies leaves its last one, whose lag then grows. Failures to store one are ignored: an older
 * report shows a greater lag. */
#ifndef EIDOLON_COMMAND_STATE_FOLLOW_REPORT_H
#define EIDOLON_COMMAND_STATE_FOLLOW_REPORT_H

#include <stdbool.h>
#include <stdint.h>

#include "include/agent/agent.h"

enum { FOLLOW_LINE_BYTES = AGENT_FOLLOW_BYTES + 40 };

/* Part of the protocol. */
enum follow_state { FOLLOW_NONE, FOLLOW_RUNNING, FOLLOW_ENDED, FOLLOW_FAILING, FOLLOW_FULL };

struct follow_report {
    bool is_known;
    uint64_t age_ms;
    unsigned state;     /* enum follow_state */
    uint64_t digest;    /* of the confirmed state; 0: there is none */
    uint64_t behind_ms; /* at the report's time, that state had all older commits */
    uint64_t limit_ms;  /* a longer lag or silence is a fault */
};

/* For `agent follow`. Returns `text`. */
const char *follow_report_text(const struct follow_report *report, char text[AGENT_FOLLOW_BYTES]);
void follow_report_store(const char *text, uint64_t age_ms);
/* The stored one as a line of `agent status`, or an empty string. Returns `line`. */
const char *follow_report_load(char line[FOLLOW_LINE_BYTES]);
/* Take the report in an `answer` that is at most `delay_ms` old. False: it has no newer one. */
bool follow_report_take(struct follow_report *report, const char *answer, uint64_t delay_ms);

#endif
