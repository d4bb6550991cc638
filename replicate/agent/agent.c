#include "replicate/agent/agent.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "include/event.h"
#include "replicate/agent/bundle.h"
#include "replicate/agent/record.h"
#include "replicate/agent/roster.h"
#include "replicate/agent/watchdog_record.h"

enum status builtin_agent_create(const struct builtin_platform *platform, const void *module,
                                 size_t bytes, struct builtin_agent **out)
{
    const size_t parts_bytes = roster_module_offset(bytes);
    if (parts_bytes > BUILTIN_MODULE_BYTES_MAX) {
        return STATUS_INVALID;
    }
    struct builtin_agent *agent = platform->reserve(platform->context, sizeof *agent, 64);
    uint8_t *buffer =
        platform->reserve(platform->context, BUILTIN_DATA_BYTES_MAX, MACHINE_BLOCK_BYTES);
    if (agent == NULL || buffer == NULL) {
        return STATUS_NO_MEMORY;
    }
    agent->platform = platform;
    agent->queue.buffer = buffer;
    agent->has_state = platform->layout.state.bytes >= BUILTIN_STATE_USED_BYTES;
    agent->booted.bytes = parts_bytes;
    memcpy(agent->booted.data, module, parts_bytes);
    builtin_record_derive_key(agent, &agent->booted);
    if (builtin_settings_load(agent, &agent->booted) != STATUS_OK ||
        builtin_journal_load(agent) != STATUS_OK || builtin_bundle_init(agent) != STATUS_OK) {
        return STATUS_NO_MEMORY;
    }
    builtin_roster_start(agent, parts_bytes < bytes ? (const uint8_t *)module + parts_bytes : NULL);
    agent->booted = agent->settings.module;
    memcpy(agent->booted_full.data, agent->booted.data, sizeof agent->booted.data);
    agent->booted_full.roster = agent->roster.newest;
    builtin_slots_start(agent);
    builtin_watchdog_record(agent);
    *out = agent;
    return STATUS_OK;
}

const void *builtin_agent_module(const struct builtin_agent *agent, size_t *bytes)
{
    const struct builtin_full_module *full = &agent->booted_full;
    *bytes = full->roster.head.generation != 0 ? sizeof *full : agent->booted.bytes;
    return full;
}

const uint8_t *builtin_agent_monitor(const struct builtin_agent *agent)
{
    return agent->settings.monitor.has_key ? agent->settings.monitor.key : NULL;
}

const uint8_t *builtin_agent_follow_key(const struct builtin_agent *agent)
{
    return agent_follow_key_of(&agent->settings.follow_key);
}

void builtin_reboot(struct builtin_agent *agent, const char *why)
{
    if (agent->reboot_why == NULL) {
        agent->reboot_why = why;
        agent->reboot_asked_ns = builtin_now_ns(agent);
        builtin_log(agent, LOG_INFO, "agent: rebooting: %s", why);
    }
}

static uint64_t poll_reboot(struct builtin_agent *agent)
{
    if (agent->reboot_why == NULL) {
        return UINT64_MAX;
    }
    const uint64_t now_ns = builtin_now_ns(agent);
    const bool is_quiet = builtin_agent_sync(agent) && agent->queue.count == 0;
    const uint64_t wait_ms = is_quiet ? BUILTIN_REBOOT_MS_MIN : BUILTIN_REBOOT_MS_MAX;
    if (now_ns - agent->reboot_asked_ns >= wait_ms * 1000000) {
        agent->platform->reboot(agent->platform->context, agent->reboot_why);
    }
    return now_ns + BUILTIN_POLL_MS * 1000000ull;
}

static uint64_t earlier(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

uint64_t builtin_agent_poll(struct builtin_agent *agent)
{
    uint64_t due_ns = builtin_queue_poll(agent);
    due_ns = earlier(due_ns, builtin_roster_poll(agent));
    due_ns = earlier(due_ns, builtin_slots_poll(agent));
    due_ns = earlier(due_ns, poll_reboot(agent));
    return earlier(due_ns, builtin_journal_poll(agent));
}

uint64_t builtin_now_ns(const struct builtin_agent *agent)
{
    return agent->platform->now_ns(agent->platform->context);
}

uint64_t builtin_wall_clock_ms(const struct builtin_agent *agent)
{
    return agent->platform->wall_clock_ns(agent->platform->context) / 1000000;
}

unsigned builtin_node_number(const struct builtin_agent *agent)
{
    return agent->booted.config.node_number;
}

void builtin_log(struct builtin_agent *agent, enum log_level level, const char *format, ...)
{
    char line[MACHINE_LOG_BYTES_MAX + 1];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    agent->platform->log(agent->platform->context, level, line);
}

void builtin_event(struct builtin_agent *agent, enum log_level level, const char *kind,
                   const char *format, ...)
{
    char sentence[MACHINE_LOG_BYTES_MAX];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(sentence, sizeof sentence, format, arguments);
    va_end(arguments);
    builtin_log(agent, level, EVENT_MARK "%llu %s %s",
                (unsigned long long)builtin_wall_clock_ms(agent), kind, sentence);
}
