/* `eidolon check`: tests a machine that runs the installer, and prints the report. */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/json.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/install/check/disk_tests.h"
#include "cluster-sim/command/install/check/measurements.h"
#include "replicate/selfcheck/requests.h"

enum {
    DURATION_S = 10,
    DURATION_S_MAX = 3600,
    CLOCK_SAMPLES = 16,
    WATCHDOG_WAIT_S = 40, /* more than its normal timeout, in case it has no shorter one */
    WATCHDOG_POLL_MS = 250,
};

static const struct command_option code_option = {
    "--code", "CODE", .help = "the code on the machine's screen (required)"};
static const struct command_option duration_option = {
    "--duration", "S", .help = "seconds to measure stalls and clock drift", .fallback = "10"};
static const struct command_option flush_option = {
    "--flush", .help = "measure flush times; writes to the disk"};
static const struct command_option power_cut_option = {
    "--power-cut", .help = "write to the disk while you pull the plug, and look for lost writes"};
static const struct command_option watchdog_option = {"--watchdog",
                                                      .help = "let the watchdog reset the machine"};
static const struct command_option disk_option = {
    "--disk", "SERIAL", .help = "the blank disk to write to", .fallback = "the only blank one"};
static const struct command_option erase_option = {
    "--erase", "SERIAL", .help = "write to this disk, which destroys its data", .fallback = "none"};

/* --- The tests --- */

static enum outcome fetch_report(struct check_session *session)
{
    uint64_t count;
    TRY(check_ask(session, "check report", &count));
    if (count == 0 || count > SELFCHECK_LINES_MAX) {
        return check_fail(session, STATUS_CORRUPT);
    }
    for (unsigned i = 0; i < count; i++) {
        char line[32];
        struct owner_reply reply;
        (void)snprintf(line, sizeof line, "check line %u", i);
        const enum status status =
            owner_client_ask(session->client, line, INSTALLER_REQUEST_MS, &reply);
        if (status != STATUS_OK || !selfcheck_decode(&session->report, reply.text)) {
            return check_fail(session, status != STATUS_OK ? status : STATUS_CORRUPT);
        }
    }
    return OUTCOME_OK;
}

static uint64_t monotonic_us(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

/* The shortest round trip gives the smallest error. */
static enum outcome sample_clock(struct check_session *session, struct selfcheck_clock_sample *best)
{
    *best = (struct selfcheck_clock_sample){.received_us = UINT64_MAX};
    for (unsigned i = 0; i < CLOCK_SAMPLES; i++) {
        struct selfcheck_clock_sample sample = {.sent_us = monotonic_us()};
        TRY(check_ask(session, "check clock", &sample.machine_us));
        sample.received_us = monotonic_us();
        if (sample.received_us - sample.sent_us < best->received_us - best->sent_us) {
            *best = sample;
        }
    }
    return OUTCOME_OK;
}

static enum outcome test_time(struct check_session *session, unsigned duration_s)
{
    struct selfcheck_clock_sample first, last;
    uint64_t is_virtual, rtc_s, longest_us = 0;
    progress("Measuring stalls and clock drift for %u s.", duration_s);
    TRY(check_ask(session, "check virtual", &is_virtual));
    TRY(sample_clock(session, &first));
    for (unsigned ms = 0; ms < duration_s * 1000; ms += SELFCHECK_SPIN_MS) {
        uint64_t stall_us;
        TRY(check_ask(session, "check stall", &stall_us));
        longest_us = stall_us > longest_us ? stall_us : longest_us;
    }
    TRY(sample_clock(session, &last));
    TRY(check_ask(session, "check rtc", &rtc_s));
    selfcheck_judge_stall(&session->report, longest_us, duration_s, is_virtual != 0);
    selfcheck_judge_drift(&session->report, first, last);
    selfcheck_judge_rtc(&session->report, rtc_s, (uint64_t)time(NULL));
    return OUTCOME_OK;
}

static enum outcome test_second_mac(struct check_session *session)
{
    uint64_t own, second;
    TRY(check_ask(session, "check probe 0", &own));
    if (check_ask(session, "check probe 1", &second) != OUTCOME_OK) {
        return outcome_fail(OUTCOME_FAILED,
                            "the machine was sending from a second MAC address; see whether the "
                            "switch's port security has disabled its port");
    }
    selfcheck_judge_second_mac(&session->report, own != 0, second != 0);
    return OUTCOME_OK;
}

static enum outcome test_watchdog(struct check_session *session, bool may_fire)
{
    static const char advice[] =
        "enable it in the firmware's setup, or a kernel that hangs needs a manual reset";
    uint64_t exists, ignored;
    TRY(check_ask(session, may_fire ? "check starve 1" : "check starve 0", &exists));
    if (exists == 0) {
        selfcheck_add(&session->report, "watchdog", SELFCHECK_WARNING, advice, "there is none");
    }
    if (exists == 0 || !may_fire) {
        return OUTCOME_OK;
    }
    progress("The watchdog should now reset the machine. Do not reset it yourself.");
    const uint64_t end_ms = clock_ms() + WATCHDOG_WAIT_S * 1000ull;
    while (check_try(session, "check clock", CHECK_SILENCE_MS, &ignored) == STATUS_OK) {
        if (clock_ms() >= end_ms) {
            selfcheck_add(&session->report, "watchdog", SELFCHECK_WARNING, advice,
                          "it did not reset the machine within %d s", WATCHDOG_WAIT_S);
            return check_ask(session, "check starve 0", &ignored);
        }
        sleep_ms(WATCHDOG_POLL_MS);
    }
    bool has_rebooted;
    TRY(check_reconnect(session, &has_rebooted));
    if (!has_rebooted) {
        TRY(check_ask(session, "check starve 0", &ignored));
        return outcome_fail(
            OUTCOME_FAILED,
            "the machine lost its connection, but was not reset; run the test again");
    }
    selfcheck_add(&session->report, "watchdog", SELFCHECK_PASS, "", "it has reset the machine");
    return OUTCOME_OK;
}

static enum outcome run_tests(struct check_session *session, const struct arguments *arguments,
                              const struct check_disk *disk)
{
    TRY(fetch_report(session));
    TRY(test_time(session, arguments_number(arguments, &duration_option, DURATION_S)));
    TRY(test_second_mac(session));
    if (arguments_has(arguments, &flush_option)) {
        TRY(check_test_flush(session, disk));
    }
    if (arguments_has(arguments, &power_cut_option)) {
        TRY(check_test_power_cut(session, disk));
    }
    return test_watchdog(session, arguments_has(arguments, &watchdog_option));
}

/* --- The report --- */

static void add_untested(struct selfcheck_report *report)
{
    static const struct {
        const char *name, *question, *advice;
    } tests[] = {
        {"stall", "how long the firmware stops the processor", "run the check again"},
        {"clock-drift", "whether the clock has the right rate", "run the check again"},
        {"rtc", "whether the real-time clock is set", "run the check again"},
        {"second-mac", "whether the world would be reachable", "run the check again"},
        {"flush", "how long a flush takes", "run with --flush"},
        {"power-cut", "whether flushed writes survive", "run with --power-cut"},
        {"watchdog", "whether it resets the machine", "run with --watchdog"},
    };
    for (size_t i = 0; i < sizeof tests / sizeof tests[0]; i++) {
        bool has_result = false;
        for (unsigned line = 0; line < report->count; line++) {
            has_result |= strcmp(report->lines[line].name, tests[i].name) == 0;
        }
        if (!has_result) {
            selfcheck_add(report, tests[i].name, SELFCHECK_NOT_TESTED, tests[i].advice, "%s",
                          tests[i].question);
        }
    }
}

static void print_table(const struct selfcheck_report *report, const char *verdict)
{
    for (unsigned i = 0; i < report->count; i++) {
        const struct selfcheck_line *line = &report->lines[i];
        printf("%-11s %-14s %s\n", selfcheck_result_name(line->result), line->name, line->finding);
        if (line->advice[0] != '\0') {
            printf("%26s -> %s\n", "", line->advice);
        }
    }
    printf("\nverdict: %s (pass %u, warning %u, fail %u, not tested %u)\n", verdict,
           selfcheck_count(report, SELFCHECK_PASS), selfcheck_count(report, SELFCHECK_WARNING),
           selfcheck_count(report, SELFCHECK_FAIL), selfcheck_count(report, SELFCHECK_NOT_TESTED));
}

static void print_json(const struct selfcheck_report *report, const char *verdict)
{
    json_t *document = json_object(), *checks = json_array();
    for (unsigned i = 0; i < report->count; i++) {
        const struct selfcheck_line *line = &report->lines[i];
        json_t *check = json_append_object(checks);
        json_put(check, "name", json_text(line->name, true));
        json_put(check, "result", json_text(selfcheck_result_name(line->result), true));
        json_put(check, "finding", json_text(line->finding, true));
        json_put(check, "advice", json_text(line->advice, line->advice[0] != '\0'));
    }
    json_put(document, "verdict", json_text(verdict, true));
    json_put(document, "checks", checks);
    json_print_document(document);
}

/* --- The command --- */

static bool writes(const struct arguments *arguments)
{
    return arguments_has(arguments, &flush_option) || arguments_has(arguments, &power_cut_option);
}

static enum outcome validate(const struct arguments *arguments)
{
    const unsigned duration_s = arguments_number(arguments, &duration_option, DURATION_S);
    const int disks =
        arguments_has(arguments, &disk_option) + arguments_has(arguments, &erase_option);
    if (!arguments_has(arguments, &code_option)) {
        return outcome_fail(
            OUTCOME_USAGE,
            "--code is missing; boot the machine from `%s image --generic`, and give "
            "the code on its screen",
            command_name());
    }
    if (duration_s < 1 || duration_s > DURATION_S_MAX) {
        return outcome_fail(OUTCOME_USAGE, "--duration takes 1 to %d seconds", DURATION_S_MAX);
    }
    if (disks > 1) {
        return outcome_fail(OUTCOME_USAGE, "a run tests one disk; give either --disk or --erase");
    }
    if (disks > 0 && !writes(arguments)) {
        return outcome_fail(OUTCOME_USAGE,
                            "--disk and --erase only choose a disk; add --flush or --power-cut");
    }
    return OUTCOME_OK;
}

static enum outcome check_machine(struct check_session *session, const struct arguments *arguments)
{
    struct selfcheck_report *report = &session->report;
    struct check_disk disk = {0};
    TRY(check_connect(session, arguments_word(arguments, 0),
                      arguments_option(arguments, &code_option)));
    if (writes(arguments)) {
        TRY(check_choose_disk(session, arguments_option(arguments, &disk_option),
                              arguments_option(arguments, &erase_option), &disk));
    }
    const bool is_complete = run_tests(session, arguments, &disk) == OUTCOME_OK;
    add_untested(report);
    if (arguments_want_json(arguments)) {
        print_json(report, selfcheck_verdict(report, is_complete));
    } else {
        print_table(report, selfcheck_verdict(report, is_complete));
    }
    if (!is_complete || selfcheck_count(report, SELFCHECK_FAIL) != 0) {
        return OUTCOME_FAILED;
    }
    return selfcheck_count(report, SELFCHECK_WARNING) != 0 ? OUTCOME_DEGRADED : OUTCOME_OK;
}

static enum outcome run_check(const struct arguments *arguments)
{
    static struct check_session session;
    TRY(validate(arguments));
    const enum outcome outcome = check_machine(&session, arguments);
    owner_client_free(session.client);
    return outcome;
}

const struct command cmd_check = {
    .name = "check",
    .form = "ADDRESS [OPTIONS]",
    .summary = "test whether a machine is fit to be a bare-metal node",
    .details = "The machine must run the image of `image --generic`. The report has no serial "
               "numbers or addresses. After a reboot, the new code is read from standard input. "
               "The exit code is 3 for warnings, and 1 if a test fails or cannot finish.",
    .options = {&code_option, &duration_option, &flush_option, &power_cut_option, &watchdog_option,
                &disk_option, &erase_option, &output_option},
    .example = "check 192.168.1.200 --code 7K3M-9QXD-2HTB-VW4R --flush",
    .alone = run_check,
};
