/* The tree of a YAML document, with aliases expanded. Each item knows where it was written. */
#ifndef EIDOLON_COMMAND_COMPOSE_FILE_ITEM_H
#define EIDOLON_COMMAND_COMPOSE_FILE_ITEM_H

#include "cluster-sim/command/compose/file/reader.h"

enum item_kind { ITEM_NULL, ITEM_SCALAR, ITEM_LIST, ITEM_MAPPING };
enum item_tag { ITEM_UNTAGGED, ITEM_RESET, ITEM_OVERRIDE };

struct item {
    struct reader *reader;
    const char *file;      /* as messages name it */
    const char *directory; /* where its relative paths start */
    size_t line;           /* of its key, if it has one; 0: the whole file */
    enum item_kind kind;
    enum item_tag tag;
    const char *key;   /* NULL unless the parent is a mapping */
    const char *text;  /* of a scalar; otherwise empty */
    const char *typed; /* of an unquoted number or boolean: see scalar.h; otherwise NULL */
    unsigned layer;    /* equal for entries of a merged list that were written in one list */
    bool used;         /* by item_use_definition */
    unsigned count;    /* of its children */
    struct item *parent, *first, *last, *next;
};

/* An empty item with the file and line of `place`. */
struct item *item_new(const struct item *place, enum item_kind kind);
struct item *item_new_scalar(const struct item *place, const char *text);
/* A deep copy, to be placed `depth` levels below a root. Incomplete if the reader stops. */
struct item *item_copy(const struct item *item, unsigned depth);

/* `key` is NULL for a list. */
void item_append(struct item *parent, const char *key, struct item *child);
/* Like item_append, but replaces an entry with the same key. */
void item_set(struct item *mapping, const char *key, struct item *child);
/* Give `item` the content and place of `other`, which is used up. */
void item_replace(struct item *item, struct item *other);
/* Remove and return the first child. NULL: there is none, or the reader has stopped. */
struct item *item_shift(struct item *parent);

/* Both take NULL, and return NULL if there is no such child. */
struct item *item_get(const struct item *mapping, const char *key);
struct item *item_first(const struct item *parent);
/* The next sibling. NULL: there is none, or the reader has stopped. */
struct item *item_next(const struct item *item);
/* The entry `name` of a top-level section, such as "volumes", in the tree of `item`; or NULL. */
const struct item *item_use_definition(const struct item *item, const char *section,
                                       const char *name);

/* Count `bytes` against PROJECT_EXPANDED_BYTES_MAX, or check `depth` against PROJECT_DEPTH_MAX.
 * False: the reader has stopped. */
bool item_spend(const struct item *item, size_t bytes);
bool item_check_depth(const struct item *item, unsigned depth);

#endif
