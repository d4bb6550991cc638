#include "cluster-sim/command/compose/file/keys.h"

#include <string.h>

#include "cluster-sim/command/base/nearest.h"
#include "cluster-sim/command/compose/file/array.h"
#include "cluster-sim/command/compose/file/message.h"
#include "cluster-sim/command/compose/file/text.h"
#include "cluster-sim/command/compose/file/value.h"

static void check_known(const struct item *item, const struct key *keys)
{
    for (const struct key *key = keys; key->name != NULL; key++) {
        if (strcmp(item->key, key->name) == 0) {
            return;
        }
    }
    const char *nearest = NULL;
    unsigned least = NEAREST_NONE;
    for (const struct key *key = keys; key->name != NULL; key++) {
        const unsigned distance = nearest_distance(item->key, key->name);
        if (distance < least) {
            least = distance;
            nearest = key->name;
        }
    }
    if (nearest != NULL) {
        item_error(item, "unknown key; did you mean \"%s\"?", nearest);
    } else {
        item_error(item, "unknown key; check its spelling and indentation, or remove it");
    }
}

static void read_entries(const struct item *item, const struct key *key, json_t *result,
                         const char *member)
{
    if (!value_expect(item, key->entry != NULL ? ITEM_MAPPING : ITEM_LIST)) {
        return;
    }
    for (const struct item *entry = item_first(item); entry != NULL; entry = item_next(entry)) {
        if (key->element != NULL) {
            array_add_unique(json_object_get(result, member), key->element(entry));
        } else {
            (key->entry != NULL ? key->entry : key->each)(entry, result);
        }
    }
}

static void read_key(const struct item *item, const struct key *key, json_t *result)
{
    const char *member = key->as != NULL ? key->as : key->name;
    const bool empty = item->text[0] == 0 && item->count == 0;
    if (key->unless != NULL && text_is_among(value_typed(item), key->unless)) {
        return;
    }
    if (key->ignored != NULL && !empty) {
        item_notice(item, "ignored: %s", key->ignored);
    }
    if (key->refused != NULL && !empty) {
        item_error(item, "not supported: %s", key->refused);
    } else if (key->choices != NULL) {
        json_object_set_new(result, member, value_choice(item, key->choices));
    } else if (key->value != NULL) {
        json_object_set_new(result, member, key->value(item));
    } else if (key->element != NULL || key->each != NULL || key->entry != NULL) {
        read_entries(item, key, result, member);
    } else if (key->read != NULL) {
        key->read(item, result);
    } else if (key->keys != NULL) {
        keys_read(item, key->keys, result);
    }
}

bool keys_read(const struct item *mapping, const struct key *keys, json_t *result)
{
    const size_t error_count = mapping->reader->error_count;
    if (mapping->kind != ITEM_NULL && !value_expect(mapping, ITEM_MAPPING)) {
        return false;
    }
    /* A definition is read again at each use, so this work counts, too. */
    for (const struct item *item = item_first(mapping); item != NULL; item = item_next(item)) {
        if (item_spend(item, sizeof *item + strlen(item->text)) &&
            text_after(item->key, "x-") == NULL) {
            check_known(item, keys);
        }
    }
    for (const struct key *key = keys; key->name != NULL; key++) {
        const struct item *item = item_get(mapping, key->name);
        if (key->required && (item == NULL || (item->text[0] == 0 && item->count == 0))) {
            item_error(mapping, "\"%s\" is missing or empty; add it", key->name);
        } else if (item != NULL && item->kind != ITEM_NULL) {
            read_key(item, key, result);
        }
    }
    return mapping->reader->error_count == error_count && !mapping->reader->stopped;
}
