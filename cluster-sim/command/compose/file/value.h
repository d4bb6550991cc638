/* Scalars as booleans, numbers, durations, sizes and names.
 *
 * A function that returns JSON returns a new reference. NULL: it has reported an error, or the
 * value means "not set". Jansson's setters store nothing for NULL. */
#ifndef EIDOLON_COMMAND_COMPOSE_FILE_VALUE_H
#define EIDOLON_COMMAND_COMPOSE_FILE_VALUE_H

#include "cluster-sim/command/compose/file/item.h"

/* False: the item is of another kind, and an error was reported. */
bool value_expect(const struct item *item, enum item_kind kind);
/* Report that the item is not what is `expected`. Returns NULL. */
json_t *value_invalid(const struct item *item, const char *expected);

/* Its text as YAML's types make it; a copy of its text as written, which the caller may change. */
const char *value_typed(const struct item *item);
char *value_copy(const struct item *item);

json_t *value_text(const struct item *item); /* empty: not set */
json_t *value_word(const struct item *item); /* the same, without spaces or control characters */
json_t *value_choice(const struct item *item, const char *choices);
json_t *value_boolean(const struct item *item);
json_t *value_integer(const struct item *item, json_int_t least, json_int_t most);
json_t *value_count(const struct item *item);
json_t *value_mode(const struct item *item);
json_t *value_duration(const struct item *item); /* in milliseconds, rounded up */
json_t *value_bytes(const struct item *item);    /* 0 and -1: not set */
/* Takes `number`, and returns it if it is above 0. */
json_t *value_if_positive(json_t *number);

/* `text`, which was written at `item`, as an IP address in its usual form. It may have brackets. */
json_t *value_address(const struct item *item, const char *text);
/* Is `name` safe in a file name and in /etc/hosts? Otherwise an error is reported. */
bool value_check_name(const struct item *item, const char *name, size_t bytes_max);

#endif
