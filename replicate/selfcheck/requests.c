#include "replicate/selfcheck/requests.h"

#include <stdio.h>
#include <string.h>

#include "replicate/agent/request.h"

enum verb {
    REPORT,
    LINE,
    BOOT,
    MACHINE,
    VIRTUAL,
    CLOCK,
    RTC,
    STALL,
    PROBE,
    STARVE,
    UNUSED,
    WRITE,
    LOST,
    CLEAN,
    VERBS
};

static const struct {
    const char *prefix;
    unsigned argument_count;
    bool needs_disk;
} verbs[VERBS] = {
    [REPORT] = {"check report", 0, false},   [LINE] = {"check line ", 1, false},
    [BOOT] = {"check boot", 0, false},       [MACHINE] = {"check machine", 0, false},
    [VIRTUAL] = {"check virtual", 0, false}, [CLOCK] = {"check clock", 0, false},
    [RTC] = {"check rtc", 0, false},         [STALL] = {"check stall", 0, false},
    [PROBE] = {"check probe ", 1, false},    [STARVE] = {"check starve ", 1, false},
    [UNUSED] = {"check unused", 0, true},    [WRITE] = {"check write ", 2, true},
    [LOST] = {"check lost ", 2, true},       [CLEAN] = {"check clean", 0, true},
};

struct call {
    enum verb verb;
    uint64_t arguments[2];
};

static bool parse(const char *line, struct call *call)
{
    for (call->verb = 0; call->verb < VERBS; call->verb++) {
        const size_t length = strlen(verbs[call->verb].prefix);
        if (strncmp(line, verbs[call->verb].prefix, length) != 0) {
            continue;
        }
        line += length;
        for (unsigned i = 0; i < verbs[call->verb].argument_count; i++) {
            if (!builtin_take_number(&line, INT64_MAX, &call->arguments[i])) {
                return false;
            }
        }
        return *line == '\0';
    }
    return false;
}

/* Interrupts are off, so only an SMI or a hypervisor can come between two readings. */
static uint64_t longest_stall_ns(const struct selfcheck_platform *platform)
{
    uint64_t last_ns = platform->now_ns(), longest_ns = 0;
    const uint64_t end_ns = last_ns + SELFCHECK_SPIN_MS * 1000000ull;
    while (last_ns < end_ns) {
        const uint64_t gap_ns = platform->now_ns() - last_ns;
        longest_ns = gap_ns > longest_ns ? gap_ns : longest_ns;
        last_ns += gap_ns;
    }
    return longest_ns;
}

static uint64_t measure(const struct selfcheck_platform *platform, struct call call)
{
    switch (call.verb) {
    case BOOT:
        return platform->boot_id;
    case MACHINE:
        return platform->machine_id();
    case VIRTUAL:
        return platform->is_virtual;
    case RTC:
        return platform->wall_clock_ns() / 1000000000;
    case STALL:
        return longest_stall_ns(platform) / 1000;
    case PROBE:
        return platform->probe(call.arguments[0] != 0);
    case STARVE:
        return platform->starve_watchdog(call.arguments[0] != 0);
    default:
        return platform->now_ns() / 1000;
    }
}

static enum status use_disk(struct selfcheck *check, struct call call, uint64_t *value)
{
    const uint64_t start_ns = check->platform.now_ns();
    enum status status;
    switch (call.verb) {
    case UNUSED:
        status = scratch_check_unused(&check->scratch);
        *value = status == STATUS_OK;
        return status == STATUS_FOREIGN ? STATUS_OK : status;
    case WRITE:
        status = scratch_write(&check->scratch, call.arguments[0], call.arguments[1]);
        *value = (check->platform.now_ns() - start_ns) / 1000;
        return status;
    case LOST:
        return scratch_count_lost(&check->scratch, call.arguments[0], call.arguments[1], value);
    default:
        return scratch_clean(&check->scratch);
    }
}

const char *selfcheck_execute(struct selfcheck *check, struct installer *installer,
                              const struct owner_request *request)
{
    struct call call = {0};
    uint64_t value = 0;
    if (!parse(request->line, &call)) {
        return "error INVALID this self-check does not know that request\n";
    }
    if (call.verb == LINE) {
        if (call.arguments[0] >= check->report.count) {
            return "error NOT_FOUND the report has no such line\n";
        }
        char line[SELFCHECK_ENCODED_BYTES];
        selfcheck_encode(&check->report.lines[call.arguments[0]], line);
        snprintf(installer->reply, sizeof installer->reply, "%s\nok\n", line);
        return installer->reply;
    }
    if (call.verb == REPORT) {
        installer_close_disk(installer);
        check->report.count = 0;
        check->platform.examine(&check->report);
        value = check->report.count;
    } else if (!verbs[call.verb].needs_disk) {
        value = measure(&check->platform, call);
    } else if (installer->disk == NULL || installer->connection != request->ticket >> 32) {
        return "error STALE the disk is not open; another command may use it\n";
    } else if (installer->disk->bytes < SCRATCH_DISK_BYTES_MIN) {
        return "error NO_SPACE the disk is too small to be tested\n";
    } else if (use_disk(check, call, &value) != STATUS_OK) {
        return "error IO_ERROR the disk has failed\n";
    }
    snprintf(installer->reply, sizeof installer->reply, "value %llu\nok\n",
             (unsigned long long)value);
    return installer->reply;
}
