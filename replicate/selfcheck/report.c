#include "replicate/selfcheck/report.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static void sanitize(char *text)
{
    for (; *text != '\0'; text++) {
        if (*text < ' ' || *text > '~' || *text == '|') {
            *text = '?';
        }
    }
}

void selfcheck_add(struct selfcheck_report *report, const char *name, enum selfcheck_result result,
                   const char *advice, const char *format, ...)
{
    if (report->count == SELFCHECK_LINES_MAX) {
        report->lines[report->count - 1] = (struct selfcheck_line){
            SELFCHECK_FAIL, "report", "it has too many lines", "remove unused disks and NICs"};
        return;
    }
    struct selfcheck_line *line = &report->lines[report->count++];
    line->result = result;
    snprintf(line->name, sizeof line->name, "%s", name);
    snprintf(line->advice, sizeof line->advice, "%s", result > SELFCHECK_PASS ? advice : "");
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(line->finding, sizeof line->finding, format, arguments);
    va_end(arguments);
    sanitize(line->name);
    sanitize(line->finding);
    sanitize(line->advice);
}

unsigned selfcheck_count(const struct selfcheck_report *report, enum selfcheck_result result)
{
    unsigned count = 0;
    for (unsigned i = 0; i < report->count; i++) {
        count += report->lines[i].result == result;
    }
    return count;
}

const char *selfcheck_result_name(enum selfcheck_result result)
{
    static const char *const names[SELFCHECK_RESULTS] = {"info", "pass", "not tested", "warning",
                                                         "fail"};
    return names[result];
}

const char *selfcheck_verdict(const struct selfcheck_report *report, bool is_complete)
{
    if (selfcheck_count(report, SELFCHECK_FAIL) != 0) {
        return "unfit";
    }
    if (!is_complete) {
        return "incomplete";
    }
    if (selfcheck_count(report, SELFCHECK_WARNING) != 0) {
        return "warnings";
    }
    return selfcheck_count(report, SELFCHECK_NOT_TESTED) != 0 ? "fit as far as tested" : "fit";
}

void selfcheck_encode(const struct selfcheck_line *line, char text[SELFCHECK_ENCODED_BYTES])
{
    snprintf(text, SELFCHECK_ENCODED_BYTES, "line %s|%s|%s|%s|",
             selfcheck_result_name(line->result), line->name, line->finding, line->advice);
}

static bool take_field(const char **text, char *field, size_t capacity)
{
    const size_t length = strcspn(*text, "|\n");
    if (length >= capacity || (*text)[length] != '|') {
        return false;
    }
    memcpy(field, *text, length);
    field[length] = '\0';
    *text += length + 1;
    return true;
}

bool selfcheck_decode(struct selfcheck_report *report, const char *text)
{
    struct selfcheck_line line;
    char head[SELFCHECK_NAME_BYTES];
    if (!take_field(&text, head, sizeof head) || strncmp(head, "line ", 5) != 0 ||
        !take_field(&text, line.name, sizeof line.name) ||
        !take_field(&text, line.finding, sizeof line.finding) ||
        !take_field(&text, line.advice, sizeof line.advice)) {
        return false;
    }
    for (enum selfcheck_result result = 0; result < SELFCHECK_RESULTS; result++) {
        if (strcmp(head + 5, selfcheck_result_name(result)) == 0) {
            selfcheck_add(report, line.name, result, line.advice, "%s", line.finding);
            return true;
        }
    }
    return false;
}
