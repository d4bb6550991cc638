/* Reads a mapping by a table of its keys. A key that the table lacks is an error, unless it starts
 * with "x-". A null value counts as absent. */
#ifndef EIDOLON_COMMAND_COMPOSE_FILE_KEYS_H
#define EIDOLON_COMMAND_COMPOSE_FILE_KEYS_H

#include "cluster-sim/command/compose/file/item.h"

/* A table ends with {0}. A row with only a name accepts a key that other code reads. */
struct key {
    const char *name;
    bool required;
    const char *unless;  /* values that need no action, as "a, b" */
    const char *ignored; /* why; gives a notice */
    const char *refused; /* why, and what to do; gives an error unless the value is empty */

    /* These store a member of the result, which is called `as`, or else `name`. */
    const char *as;
    const char *choices;                         /* text that is one of "a, b" */
    json_t *(*value)(const struct item *item);   /* see value.h */
    json_t *(*element)(const struct item *item); /* each entry of a list, added to an array once */

    /* These change the result as they need to. */
    void (*read)(const struct item *item, json_t *result);
    void (*each)(const struct item *item, json_t *result);  /* each entry of a list */
    void (*entry)(const struct item *item, json_t *result); /* each entry of a mapping */
    const struct key *keys;                                 /* a nested mapping */
};

/* Apply the rows in the table's order. `result` is an object, or NULL to only check. False: the
 * mapping is not usable, and an error was reported. */
bool keys_read(const struct item *mapping, const struct key *keys, json_t *result);

#endif
