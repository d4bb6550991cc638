#include "cluster-sim/command/state/follow_report.h"

#include <glib.h>
#include <inttypes.h>
#include <stdio.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/state/files.h"

const char *follow_report_text(const struct follow_report *report, char text[AGENT_FOLLOW_BYTES])
{
    (void)snprintf(text, AGENT_FOLLOW_BYTES,
                   "state %u digest %" PRIx64 " behind_ms %" PRIu64 " limit_ms %" PRIu64,
                   report->state, report->digest, report->behind_ms, report->limit_ms);
    return text;
}

/* It is written often, so without a flush. */
void follow_report_store(const char *text, uint64_t age_ms)
{
    char line[FOLLOW_LINE_BYTES];
    (void)snprintf(line, sizeof line, "%" PRIu64 " %.*s\n",
                   (uint64_t)g_get_real_time() / 1000 - age_ms, AGENT_FOLLOW_BYTES - 1, text);
    if (g_file_set_contents_full(FOLLOW_FILE ".new", line, -1, G_FILE_SET_CONTENTS_NONE, 0600,
                                 NULL)) {
        (void)rename(FOLLOW_FILE ".new", FOLLOW_FILE);
    }
}

/* A file that is damaged or dated in the future gives a report of an ended service, with no lag. */
const char *follow_report_load(char line[FOLLOW_LINE_BYTES])
{
    char text[FOLLOW_LINE_BYTES], *rest;
    line[0] = 0;
    if (file_read(FOLLOW_FILE, text, sizeof text, NULL) != 0) {
        return line;
    }
    const uint64_t time_ms = strtoull(text, &rest, 10), now_ms = (uint64_t)g_get_real_time() / 1000;
    const bool is_valid = g_str_has_suffix(rest, "\n") && time_ms <= now_ms;
    (void)snprintf(line, FOLLOW_LINE_BYTES, "follow age_ms %" PRIu64 "%.*s",
                   is_valid ? now_ms - time_ms : now_ms, AGENT_FOLLOW_BYTES + 1,
                   is_valid ? rest : " state 2 digest 0 behind_ms 0 limit_ms 0\n");
    return line;
}

bool follow_report_take(struct follow_report *report, const char *answer, uint64_t delay_ms)
{
    struct follow_report found = {.is_known = true};
    const char *line = strstr(answer, "follow age_ms ");
    if (line == NULL || sscanf(line,
                               "follow age_ms %15" SCNu64 " state %1u digest %16" SCNx64
                               " behind_ms %15" SCNu64 " limit_ms %15" SCNu64,
                               &found.age_ms, &found.state, &found.digest, &found.behind_ms,
                               &found.limit_ms) != 5) {
        return false;
    }
    found.age_ms += delay_ms;
    if (report->is_known && report->age_ms <= found.age_ms) {
        return false;
    }
    *report = found;
    return true;
}
