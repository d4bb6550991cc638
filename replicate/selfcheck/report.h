/* The self-check's report (docs/bare-metal.md). The installer writes its first lines, and
 * `eidolon check` adds the rest.
 *
 * All text is printable ASCII, whatever the firmware, a disk or the installer has supplied. */
#ifndef EIDOLON_SELFCHECK_REPORT_H
#define EIDOLON_SELFCHECK_REPORT_H

#include <stdbool.h>

enum {
    SELFCHECK_LINES_MAX = 320, /* two for each disk and controller, and the fixed ones */
    SELFCHECK_NAME_BYTES = 24,
    SELFCHECK_TEXT_BYTES = 200,
    SELFCHECK_ENCODED_BYTES = 512,
};

enum selfcheck_result {
    SELFCHECK_INFO, /* a description, not a test */
    SELFCHECK_PASS,
    SELFCHECK_NOT_TESTED,
    SELFCHECK_WARNING,
    SELFCHECK_FAIL,
    SELFCHECK_RESULTS,
};

struct selfcheck_line {
    enum selfcheck_result result;
    char name[SELFCHECK_NAME_BYTES];
    char finding[SELFCHECK_TEXT_BYTES];
    char advice[SELFCHECK_TEXT_BYTES]; /* empty for INFO and PASS */
};

struct selfcheck_report {
    unsigned count;
    struct selfcheck_line lines[SELFCHECK_LINES_MAX];
};

/* Append a line; long text is cut. `advice` is ignored for INFO and PASS. If the report is full,
 * its last line becomes a failure that says so. */
void selfcheck_add(struct selfcheck_report *report, const char *name, enum selfcheck_result result,
                   const char *advice, const char *format, ...)
    __attribute__((format(printf, 5, 6)));

unsigned selfcheck_count(const struct selfcheck_report *report, enum selfcheck_result result);

const char *selfcheck_result_name(enum selfcheck_result result);

/* `is_complete`: every test that was asked for has ended with a result. */
const char *selfcheck_verdict(const struct selfcheck_report *report, bool is_complete);

/* On the wire a line is `line RESULT|NAME|FINDING|ADVICE|`. Decoding appends it to the report, and
 * ignores what follows. False: it is malformed. */
void selfcheck_encode(const struct selfcheck_line *line, char text[SELFCHECK_ENCODED_BYTES]);
bool selfcheck_decode(struct selfcheck_report *report, const char *text);

#endif
