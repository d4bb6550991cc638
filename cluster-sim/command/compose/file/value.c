#include "cluster-sim/command/compose/file/value.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "cluster-sim/command/compose/file/message.h"
#include "cluster-sim/command/compose/file/text.h"

bool value_expect(const struct item *item, enum item_kind kind)
{
    static const char *const kinds[] = {
        [ITEM_NULL] = "nothing",
        [ITEM_SCALAR] = "a single value",
        [ITEM_LIST] = "a list (- ENTRY)",
        [ITEM_MAPPING] = "a mapping (KEY: VALUE)",
    };
    if (item->kind != kind) {
        item_error(item, "expected %s but found %s; check the indentation and quotes", kinds[kind],
                   kinds[item->kind]);
    }
    return item->kind == kind;
}

json_t *value_invalid(const struct item *item, const char *expected)
{
    if (value_expect(item, ITEM_SCALAR)) {
        item_error(item, "\"%.128s\" is invalid; expected %s", item->text, expected);
    }
    return NULL;
}

const char *value_typed(const struct item *item)
{
    return item->typed != NULL ? item->typed : item->text;
}

char *value_copy(const struct item *item)
{
    return reader_copy(item->reader, item->text, strlen(item->text));
}

static char *lower_case(const struct item *item)
{
    char *text = reader_format(item->reader, "%s", value_typed(item));
    for (char *at = text; *at != 0; at++) {
        *at = (char)tolower((unsigned char)*at);
    }
    return text;
}

json_t *value_text(const struct item *item)
{
    return value_expect(item, ITEM_SCALAR) && item->text[0] != 0 ? json_string(item->text) : NULL;
}

json_t *value_word(const struct item *item)
{
    for (const char *at = item->text; *at != 0; at++) {
        if (*at == ' ' || iscntrl((unsigned char)*at)) {
            return value_invalid(item, "one word without spaces");
        }
    }
    return value_text(item);
}

json_t *value_choice(const struct item *item, const char *choices)
{
    if (!text_is_among(item->text, choices)) {
        return value_invalid(item, reader_format(item->reader, "one of: %s", choices));
    }
    return json_string(item->text);
}

json_t *value_boolean(const struct item *item)
{
    const char *text = lower_case(item);
    if (text_is_among(text, "true, yes, y, on")) {
        return json_true();
    }
    return text_is_among(text, "false, no, n, off") ? json_false()
                                                    : value_invalid(item, "true or false");
}

json_t *value_integer(const struct item *item, json_int_t least, json_int_t most)
{
    const char *text = value_typed(item);
    char *end;
    errno = 0;
    const json_int_t number = strtoll(text, &end, 10);
    if (end == text || *end != 0 || errno != 0 || number < least || number > most) {
        return value_invalid(
            item, reader_format(item->reader, "an integer from %lld to %lld", least, most));
    }
    return json_integer(number);
}

json_t *value_count(const struct item *item)
{
    return value_integer(item, 0, INT32_MAX);
}

/* Text is octal; a YAML number is octal only with a leading 0. */
json_t *value_mode(const struct item *item)
{
    char *end;
    const long mode = strtol(value_typed(item), &end, item->typed != NULL ? 10 : 8);
    if (item->text[0] == 0 || *end != 0 || mode < 0 || mode > 07777) {
        return value_invalid(item, "an octal mode such as 0440");
    }
    if (item->typed != NULL && item->text[0] != '0') {
        item_notice(item, "%ld is decimal and means 0%lo; start an octal mode with 0", mode, mode);
    }
    return json_integer(mode);
}

/* Digits with an optional fraction. Negative: there are none. */
static double take_decimal(const char **at)
{
    char *end;
    const size_t bytes = strspn(*at, TEXT_DIGITS ".");
    const double number = strtod(*at, &end);
    *at += bytes;
    return bytes > 0 && end == *at ? number : -1;
}

/* In nanoseconds. 0: there is no unit. */
static double take_time_unit(const char **at)
{
    static const struct {
        const char *name;
        double ns;
    } units[] = {{"ns", 1},  {"us", 1e3}, {"\u00b5s", 1e3}, {"\u03bcs", 1e3}, {"ms", 1e6},
                 {"s", 1e9}, {"m", 60e9}, {"h", 3600e9},    {"d", 86400e9},   {"w", 604800e9}};
    for (size_t index = 0; index < sizeof units / sizeof *units; index++) {
        const char *rest = text_after(*at, units[index].name);
        if (rest != NULL) {
            *at = rest;
            return units[index].ns;
        }
    }
    return 0;
}

json_t *value_duration(const struct item *item)
{
    const char *at = strcmp(item->text, "0") == 0 ? "0s" : item->text;
    double ns = 0;
    do {
        const double count = take_decimal(&at);
        const double unit_ns = take_time_unit(&at);
        ns += count * unit_ns;
        if (count < 0 || unit_ns == 0 || ns >= (double)INT64_MAX) {
            return value_invalid(item, "a duration such as 500ms, 10s or 1m30s");
        }
    } while (*at != 0);
    return json_integer((json_int_t)(((uint64_t)ns + 999999) / 1000000));
}

json_t *value_bytes(const struct item *item)
{
    static const char prefixes[] = "kmgtp";
    const char *at = lower_case(item);
    if (strcmp(at, "-1") == 0) {
        return NULL;
    }
    double bytes = take_decimal(&at);
    at += *at == ' ';
    const char *prefix = *at != 0 ? strchr(prefixes, *at) : NULL;
    if (prefix != NULL) {
        bytes *= (double)(1ull << (10 * (prefix - prefixes + 1)));
        at += strcmp(at + 1, "ib") == 0 ? 2 : 1;
    }
    at += *at == 'b';
    if (*at != 0 || bytes < 0 || bytes >= (double)INT64_MAX) {
        return value_invalid(item, "a size such as 64m or 1.5gb");
    }
    return value_if_positive(json_integer((json_int_t)bytes));
}

json_t *value_if_positive(json_t *number)
{
    if (json_integer_value(number) > 0) {
        return number;
    }
    json_decref(number);
    return NULL;
}

json_t *value_address(const struct item *item, const char *text)
{
    struct in6_addr address;
    char usual[INET6_ADDRSTRLEN];
    const size_t bytes = strlen(text);
    if (text[0] == '[' && text[bytes - 1] == ']') {
        text = reader_copy(item->reader, text + 1, bytes - 2);
    }
    const int family = strchr(text, ':') != NULL ? AF_INET6 : AF_INET;
    if (inet_pton(family, text, &address) != 1) {
        item_error(item, "\"%.64s\" is not an IP address; write one such as 127.0.0.1 or [::1]",
                   text);
        return NULL;
    }
    return json_string(inet_ntop(family, &address, usual, sizeof usual));
}

bool value_check_name(const struct item *item, const char *name, size_t bytes_max)
{
    if (!text_consists_of(name, TEXT_ALPHANUMERIC "._-") || name[0] == '-' ||
        text_is_among(name, "., ..") || strlen(name) > bytes_max) {
        item_error(item,
                   "\"%.64s\" is not a valid name; use up to %zu letters, digits and ._- and start "
                   "with a letter or digit",
                   name, bytes_max);
        return false;
    }
    return true;
}
