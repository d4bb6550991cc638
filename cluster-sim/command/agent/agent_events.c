/* Reports a node's events to clients and to the host's journal.
 *
 * systemd reads a level prefix on each line of a service: `<3>` error, `<4>` warning, `<6>` info
 * (sd-daemon(3)). It is omitted on a terminal. */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster-sim/command/agent/agent.h"
#include "cluster-sim/command/base/file.h"

/* What follows the events of an answer. */
enum { ANSWER_END_BYTES = 64 };

static void print_line(enum event_level level, const char *sentence)
{
    static const char *const priorities[] = {
        [EVENT_INFO] = "<6>",
        [EVENT_WARNING] = "<4>",
        [EVENT_ERROR] = "<3>",
    };
    progress("%s%s", getenv("JOURNAL_STREAM") != NULL ? priorities[level] : "", sentence);
}

void agent_say(enum event_level level, const char *format, ...)
{
    char sentence[512];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(sentence, sizeof sentence, format, arguments);
    va_end(arguments);
    print_line(level, sentence);
}

static void report(void *context, const struct event *event)
{
    (void)context;
    print_line(event->level, event->sentence);
}

void agent_report_events(struct agent *agent)
{
    event_follow(agent->node, &agent->reported_bytes, report, NULL);
}

/* --- Who asks --- */

/* Those that fit, whole; the next answer begins with the time of the first one that does not. */
static void write_events(const struct event_list *list, char *text, size_t bytes_max)
{
    size_t used = 0, at = 0;
    uint64_t next_ms = 0;
    for (; at < list->count; at++) {
        const struct event *event = &list->events[at];
        char line[600];
        int bytes =
            snprintf(line, sizeof line, "event %llu %s %s %s\n", (unsigned long long)event->time_ms,
                     event_level_word(event->level), event->kind, event->sentence);
        if (used + (size_t)bytes + ANSWER_END_BYTES > bytes_max) {
            next_ms = event->time_ms;
            break;
        }
        memcpy(text + used, line, (size_t)bytes);
        used += (size_t)bytes;
    }
    /* More events share one timestamp than fit in a reply: skip the rest of them. */
    if (at < list->count && next_ms == list->events[0].time_ms) {
        next_ms++;
    }
    (void)snprintf(text + used, bytes_max - used, "events next %llu end %d\nok\n",
                   (unsigned long long)next_ms, at == list->count);
}

const char *agent_list_events(const struct agent *agent, const char *since)
{
    static char text[OWNER_ANSWER_BYTES_MAX + 1];
    struct event_list list = {.events = NULL};
    uint64_t since_ms;
    if (!parse_number(since, 0, INT64_MAX, &since_ms)) {
        return "error INVALID a time is a number of milliseconds since 1970\n";
    }
    event_list_load(&list, agent->node, since_ms);
    write_events(&list, text, sizeof text);
    event_list_free(&list);
    return text;
}
