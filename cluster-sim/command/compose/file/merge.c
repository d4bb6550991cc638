#include "cluster-sim/command/compose/file/merge.h"

#include <string.h>

#include "cluster-sim/command/compose/file/document.h"
#include "cluster-sim/command/compose/file/forms.h"
#include "cluster-sim/command/compose/file/input.h"
#include "cluster-sim/command/compose/file/interpolate.h"
#include "cluster-sim/command/compose/file/keys.h"
#include "cluster-sim/command/compose/file/message.h"
#include "cluster-sim/command/compose/file/text.h"
#include "cluster-sim/command/compose/file/value.h"

/* A file that `extends` names. Each is loaded once. */
struct base_file {
    const char *path;
    struct item *root;
    struct base_file *next;
};

/* The services whose `extends` is being resolved, innermost first. */
struct chain {
    const struct item *service;
    const struct chain *outer;
    unsigned depth;
};

static const struct key extends_keys[] = {
    {"service", .value = value_text, .required = true},
    {"file", .value = value_text},
    {0},
};

/* Here a later value replaces the earlier one even if it is a list or null. */
static bool is_replaced(const struct item *item)
{
    const char *outer = item->parent != NULL && item->parent->key != NULL ? item->parent->key : "";
    return item->key != NULL && item->kind != ITEM_MAPPING &&
           (text_is_among(item->key, "command, entrypoint, test") ||
            strcmp(outer, "environment") == 0);
}

static void merge(struct item *base, struct item *later)
{
    const bool replaces = later->tag != ITEM_UNTAGGED || is_replaced(base);
    if (later->kind == ITEM_NULL && !replaces) {
        return;
    }
    if (replaces || later->kind != base->kind || later->kind == ITEM_SCALAR) {
        item_replace(base, later);
        return;
    }
    const unsigned layers = base->first != NULL ? base->last->layer + 1 : 0;
    for (struct item *entry; (entry = item_shift(later)) != NULL;) {
        struct item *present = item_get(base, entry->key);
        if (present != NULL) {
            merge(present, entry);
        } else {
            entry->layer += layers;
            item_append(base, entry->key, entry);
        }
    }
}

/* Remove what is tagged !reset, and all tags. */
static void remove_tags(struct item *item)
{
    struct item *child = item->first;
    item->tag = ITEM_UNTAGGED;
    item->first = NULL;
    item->count = 0;
    while (child != NULL) {
        struct item *next = child->next;
        if (child->tag != ITEM_RESET) {
            remove_tags(child);
            item_append(item, child->key, child);
        }
        child = next;
    }
}

static struct item *first_service(const struct item *root)
{
    return item_first(item_get(root, "services"));
}

static void prepare(struct item *root)
{
    interpolate_tree(root);
    for (struct item *service = first_service(root); service != NULL;
         service = item_next(service)) {
        forms_normalize(service);
    }
}

static struct item *load_base_file(struct base_file **files, const struct item *name)
{
    const char *path = input_path(name, name->text);
    for (const struct base_file *file = *files; file != NULL; file = file->next) {
        if (strcmp(file->path, path) == 0) {
            return file->root;
        }
    }
    struct item *documents = item_new(name, ITEM_LIST), *root = item_new(name, ITEM_NULL);
    document_load(name, path, input_join(name->reader, path, ".."), documents);
    for (struct item *document; (document = item_shift(documents)) != NULL;) {
        prepare(document);
        merge(root, document);
        remove_tags(root);
    }
    struct base_file *file = reader_allocate(name->reader, sizeof *file);
    *file = (struct base_file){path, root, *files};
    *files = file;
    return root;
}

static struct item *find_base(struct base_file **files, const struct item *extends)
{
    const struct item *services = extends->parent->parent, *name = extends;
    if (extends->kind != ITEM_SCALAR) {
        if (!keys_read(extends, extends_keys, NULL)) {
            return NULL;
        }
        name = item_get(extends, "service");
        const struct item *file = item_get(extends, "file");
        if (file != NULL && file->text[0] != 0) {
            services = item_get(load_base_file(files, file), "services");
        }
    }
    struct item *base = item_get(services, name->text);
    if (base == NULL && !reader_failed(name->reader)) {
        item_error(name, "the service \"%.128s\" is not defined; check its name and file",
                   name->text);
    }
    return base;
}

static void extend(struct base_file **files, struct item *service, const struct chain *outer)
{
    const struct chain chain = {service, outer, outer != NULL ? outer->depth + 1 : 1};
    struct item *extends = item_get(service, "extends");
    if (extends == NULL || extends->tag == ITEM_RESET || !item_check_depth(extends, chain.depth)) {
        return;
    }
    struct item *base = find_base(files, extends);
    if (base == NULL) {
        return;
    }
    for (const struct chain *link = &chain; link != NULL; link = link->outer) {
        if (link->service == base) {
            item_stop(extends, "the service extends itself through \"%.128s\"; break the cycle",
                      base->key);
            return;
        }
    }
    extend(files, base, &chain);
    extends->tag = ITEM_RESET;

    /* The service's own tags stay: they also apply to the files before this one. */
    struct item *merged = item_copy(base, 0), own = *service;
    remove_tags(merged);
    own.tag = ITEM_UNTAGGED;
    merge(merged, &own);
    merged->tag = service->tag;
    merged->file = service->file;
    merged->line = service->line;
    item_replace(service, merged);
}

struct item *merge_documents(struct item *documents)
{
    struct base_file *files = NULL;
    struct item *root = item_new(documents, ITEM_MAPPING);
    for (struct item *document; (document = item_shift(documents)) != NULL;) {
        prepare(document);
        for (struct item *service = first_service(document); service != NULL;
             service = item_next(service)) {
            extend(&files, service, NULL);
        }
        merge(root, document);
        remove_tags(root);
    }
    return root;
}
