#include "cluster-sim/command/compose/file/supervision.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/compose/file/command_line.h"
#include "cluster-sim/command/compose/file/keys.h"
#include "cluster-sim/command/compose/file/message.h"
#include "cluster-sim/command/compose/file/project.h"
#include "cluster-sim/command/compose/file/text.h"
#include "cluster-sim/command/compose/file/value.h"

/* The real-time signals as Docker numbers them, whatever the C library of the image. */
enum { REAL_TIME_FIRST = 34, REAL_TIME_LAST = 64 };

static json_t *test_value(const struct item *item)
{
    if (item->kind == ITEM_SCALAR) {
        return json_pack("[ss]", "CMD-SHELL", item->text);
    }
    if (!value_expect(item, ITEM_LIST) || item->count == 0) {
        return NULL;
    }
    if (strcmp(item->first->text, "NONE") == 0) {
        return json_pack("[s]", "NONE");
    }
    if (!text_is_among(item->first->text, "CMD, CMD-SHELL") || item->count < 2) {
        item_error(item, "expected CMD or CMD-SHELL followed by a command, or NONE");
    }
    return command_line_value(item);
}

static void read_disable(const struct item *item, json_t *check)
{
    if (value_boolean(item) == json_true()) {
        json_object_set_new(check, "test", json_pack("[s]", "NONE"));
    }
}

/* In a health check, 0 keeps the image's value. */
static json_t *period_value(const struct item *item)
{
    return value_if_positive(value_duration(item));
}

static json_t *retries_value(const struct item *item)
{
    return value_if_positive(value_count(item));
}

json_t *supervision_healthcheck_value(const struct item *item)
{
    static const struct key keys[] = {
        {"test", .value = test_value},
        {"disable", .read = read_disable},
        {"retries", .value = retries_value},
        {"interval", .value = period_value, .as = "interval_ms"},
        {"timeout", .value = period_value, .as = "timeout_ms"},
        {"start_period", .value = period_value, .as = "start_period_ms"},
        {"start_interval", .value = period_value, .as = "start_interval_ms"},
        {0},
    };
    json_t *check = json_object();
    keys_read(item, keys, check);
    return check;
}

/* `base` plus the number `offset`, if that is a signal from `least` on; otherwise 0. */
static int signal_at(int base, const char *offset, int least)
{
    char *end;
    const long number = strtol(offset, &end, 10);
    return *end == 0 && number >= least - base && number <= REAL_TIME_LAST - base
               ? base + (int)number
               : 0;
}

int project_signal_number(const char *name)
{
    if (text_consists_of(name, TEXT_DIGITS)) {
        return signal_at(0, name, 1);
    }
    name += strncasecmp(name, "SIG", 3) == 0 ? 3 : 0;
    if (strcasecmp(name, "RTMIN") == 0 || strncasecmp(name, "RTMIN+", 6) == 0) {
        return signal_at(REAL_TIME_FIRST, name + 5, REAL_TIME_FIRST);
    }
    if (strcasecmp(name, "RTMAX") == 0 || strncasecmp(name, "RTMAX-", 6) == 0) {
        return signal_at(REAL_TIME_LAST, name + 5, REAL_TIME_FIRST);
    }
    static const char *const synonyms[SIGSYS + 1] = {
        [SIGABRT] = "IOT", [SIGCHLD] = "CLD", [SIGPOLL] = "IO"};
    for (int number = 1; number <= SIGSYS; number++) {
        if (strcasecmp(name, sigabbrev_np(number)) == 0 ||
            (synonyms[number] != NULL && strcasecmp(name, synonyms[number]) == 0)) {
            return number;
        }
    }
    return 0;
}

json_t *supervision_signal_value(const struct item *item)
{
    const int number = project_signal_number(item->text);
    return number != 0 ? json_integer(number) : value_invalid(item, "a signal such as SIGTERM");
}

void supervision_parse_restart(const struct item *item, json_t *service)
{
    struct item count = *item;
    count.text = text_after(item->text, "on-failure:");
    if (count.text != NULL) {
        json_object_set_new(service, "restart", json_string("on-failure"));
        json_object_set_new(service, "restarts_max", value_count(&count));
    } else if (value_expect(item, ITEM_SCALAR) && item->text[0] != 0) {
        json_object_set_new(service, "restart",
                            value_choice(item, "no, always, unless-stopped, on-failure"));
    }
}

void supervision_parse_restart_policy(const struct item *item, json_t *service)
{
    static const struct key keys[] = {
        {"condition", .choices = "none, on-failure, any, no, always, unless-stopped",
         .as = "restart"},
        {"max_attempts", .value = value_count, .as = "restarts_max"},
        {"delay", .ignored = "it is for Docker Swarm"},
        {"window", .ignored = "it is for Docker Swarm"},
        {0},
    };
    json_object_update_new(service, json_pack("{ss si}", "restart", "any", "restarts_max", 0));
    keys_read(item, keys, service);
    const char *condition = member_optional(service, "restart");
    if (text_is_among(condition, "none, any")) {
        json_object_set_new(service, "restart",
                            json_string(strcmp(condition, "any") == 0 ? "always" : "no"));
    }
}
