#include "objects/linux/process/outage.h"

#include <asm-generic/errno.h>
#include <stdio.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/core/console.h"
#include "objects/core/state.h"
#include "objects/linux/files/kmsg.h"
#include "objects/linux/memory/argv.h"
#include "objects/linux/process/process.h"
#include "objects/linux/process/task.h"
#include "objects/linux/signals/numbers.h"
#include "objects/network/expiry.h"
#include "objects/network/network.h"

#define VARIABLE "EIDOLON_MAX_OUTAGE="

/* Events wait for the commit of their kills: a deposed leader's kills never take effect. */
struct outage_events {
    uint64_t epoch;
    uint32_t count; /* may exceed the texts */
    char texts[OUTAGE_EVENTS_MAX][ABI_OUTAGE_EVENT_BYTES_MAX];
};

STATE_VARIABLE(struct outage_events, outage_events);

/* --- Limits ----------------------------------------------------------------------------------- */

static int64_t parse_limit(const char *text)
{
    static const struct {
        char name[4];
        uint32_t ms;
    } units[] = {{"ms", 1}, {"s", 1000}, {"min", 60000}, {"h", 3600000}};
    int64_t number = 0;
    if (strcmp(text, "infinity") == 0)
        return 0;
    for (; *text >= '0' && *text <= '9' && number <= ABI_OUTAGE_LIMIT_MS_MAX; text++)
        number = 10 * number + (*text - '0');
    for (unsigned i = 0; i < sizeof units / sizeof *units; i++) {
        const int64_t ms = number * units[i].ms;
        if (strcmp(text, units[i].name) == 0 && ms >= ABI_OUTAGE_LIMIT_MS_MIN &&
            ms <= ABI_OUTAGE_LIMIT_MS_MAX)
            return ms;
    }
    return -EINVAL;
}

/* False: the kernel measures no outages. */
static bool set_kernel_limit(uint32_t limit_ms)
{
    return abi_call(ABI_CALL_OUTAGE_LIMIT, limit_ms, 0, 0) == 0;
}

static int64_t check_limit(const char *value, const char *path)
{
    const int64_t limit_ms = parse_limit(value);
    if (limit_ms == 0 || (limit_ms > 0 && set_kernel_limit(abi_outages()->limit_ms)))
        return limit_ms;
    char line[200];
    (void)snprintf(line, sizeof line, "%.60s is not executed: " VARIABLE "%.20s %s", path, value,
                   limit_ms < 0
                       ? "is invalid: use a whole number of ms, s, min or h, from 500ms to 24h"
                       : "needs a newer kernel: run eidolon upgrade");
    console_log(line);
    kmsg_print(KERN_ERR, "%s", line);
    return limit_ms < 0 ? limit_ms : -ENOSYS;
}

bool outage_is_variable(const char *text)
{
    return strncmp(text, VARIABLE, strlen(VARIABLE)) == 0;
}

int64_t outage_find_limit(const struct argv *argv, uint64_t arguments, const char *path)
{
    const char *text = argv->text;
    for (uint64_t i = 0; i < argv->count; i++, text += strlen(text) + 1) {
        if (i >= arguments && outage_is_variable(text))
            return check_limit(text + strlen(VARIABLE), path);
    }
    return 0;
}

void outage_set_limit(struct process *process, uint32_t limit_ms)
{
    process->outage_limit_ms = limit_ms;
    if (limit_ms != 0 && !set_kernel_limit(expiry_shorter(abi_outages()->limit_ms, limit_ms)))
        process_end(process, SIGKILL); /* a failover to an older kernel since the check */
}

bool outage_forbids_sending(void)
{
    const struct process *process = process_current();
    return process != NULL && process->outage_limit_ms != 0 && process->ending;
}

/* --- After an outage -------------------------------------------------------------------------- */

static void add_event(const struct process *process, uint64_t outage_ms)
{
    struct outage_events *events = &STATE(outage_events);
    const unsigned limit_ms = process->outage_limit_ms;
    const bool is_seconds = limit_ms % 1000 == 0;
    char length[48], text[ABI_OUTAGE_EVENT_BYTES_MAX] = "";
    (void)snprintf(length, sizeof length, "an outage of %lu.%03lu s", outage_ms / 1000,
                   outage_ms % 1000);
    const struct task *leader = task_of(process->id);
    const char *name = leader != NULL ? leader->name : process->name;
    const char *cause = length;
    if (outage_ms == ABI_OUTAGE_RESTORED)
        cause = "a rewind, restore or recovery";
    else if (outage_ms == ABI_OUTAGE_UNKNOWN)
        cause = "an outage of unknown length, as the nodes' clocks went backwards";
    (void)snprintf(text, sizeof text, "process %d (%.15s) was killed after %s; its limit is %u %s",
                   process->id, name, cause, is_seconds ? limit_ms / 1000 : limit_ms,
                   is_seconds ? "s" : "ms");
    kmsg_print(KERN_WARNING, "%s", text);
    if (events->count < OUTAGE_EVENTS_MAX)
        memcpy(events->texts[events->count], text, sizeof text);
    events->count++;
}

/* Frames get the new stamp only when no old packet is left in a queue. */
static void handle_outage(void)
{
    const uint32_t count = abi_outages()->count; /* first: another outage can come at any time */
    const uint64_t outage_ms = abi_outages()->length_ms;
    uint32_t shortest_ms = expiry_reset_connections(outage_ms);
    network_deliver();
    expiry_drop_packets();
    for (struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process)) {
        if (process->outage_limit_ms == 0 || process->ending || process->ended)
            continue;
        if (process->outage_limit_ms >= outage_ms) {
            shortest_ms = expiry_shorter(shortest_ms, process->outage_limit_ms);
        } else {
            add_event(process, outage_ms);
            process_end(process, SIGKILL);
        }
    }
    *abi_outages_handled() = count;
    (void)set_kernel_limit(shortest_ms);
    STATE(outage_events).epoch = (uint64_t)abi_call(ABI_CALL_COMMIT, 0, 0, 0);
}

static void log_event(const char *text)
{
    if (abi_call(ABI_CALL_OUTAGE_EVENT, (uintptr_t)text, strlen(text), 0) != 0)
        console_log(text);
}

static void log_events(struct outage_events *events)
{
    for (unsigned i = 0; i < events->count && i < OUTAGE_EVENTS_MAX; i++)
        log_event(events->texts[i]);
    if (events->count > OUTAGE_EVENTS_MAX) {
        char text[ABI_OUTAGE_EVENT_BYTES_MAX];
        (void)snprintf(text, sizeof text, "%u more processes were killed: see dmesg",
                       (unsigned)events->count - OUTAGE_EVENTS_MAX);
        log_event(text);
    }
    memset(events, 0, sizeof *events);
    abi_require(ABI_CALL_COMMIT, 0, 0, 0); /* or the next leader would log them again */
}

uint64_t outage_poll(uint64_t now_ns)
{
    struct outage_events *events = &STATE(outage_events);
    if (abi_outage_is_pending())
        handle_outage();
    if (events->count > 0 && abi_call(ABI_CALL_COMMIT, events->epoch, 0, 0) != 0)
        log_events(events);
    return events->count > 0 ? now_ns + OUTAGE_COMMIT_POLL_NS : ABI_NEVER;
}
