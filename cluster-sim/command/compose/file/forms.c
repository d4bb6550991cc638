#include "cluster-sim/command/compose/file/forms.h"

#include <string.h>

#include "cluster-sim/command/compose/file/text.h"
#include "cluster-sim/command/compose/file/value.h"

static void add_variable(struct item *mapping, struct item *entry)
{
    char *value = value_copy(entry);
    const char *name = strsep(&value, "=");
    item_set(mapping, name,
             value != NULL ? item_new_scalar(entry, value) : item_new(entry, ITEM_NULL));
}

static void add_dependency(struct item *mapping, struct item *entry)
{
    struct item *dependency = item_new(entry, ITEM_MAPPING);
    item_append(dependency, "condition", item_new_scalar(entry, "service_started"));
    item_append(dependency, "required", item_new_scalar(entry, "true"));
    item_set(mapping, entry->text, dependency);
}

static void add_network(struct item *mapping, struct item *entry)
{
    item_set(mapping, entry->text, item_new(entry, ITEM_NULL));
}

static void add_host(struct item *list, const char *name, const struct item *address)
{
    if (value_expect(address, ITEM_SCALAR)) {
        const char *text = reader_format(list->reader, "%s=%s", name, address->text);
        item_append(list, NULL, item_new_scalar(address, text));
    }
}

static void add_hosts(struct item *list, struct item *entry)
{
    if (entry->kind != ITEM_LIST) {
        add_host(list, entry->key, entry);
        return;
    }
    for (const struct item *address = entry->first; address != NULL; address = item_next(address)) {
        add_host(list, entry->key, address);
    }
}

static const struct form {
    const char *keys;
    enum item_kind from, to;
    void (*add)(struct item *converted, struct item *entry);
} forms[] = {
    {"environment, sysctls", ITEM_LIST, ITEM_MAPPING, add_variable},
    {"depends_on", ITEM_LIST, ITEM_MAPPING, add_dependency},
    {"networks", ITEM_LIST, ITEM_MAPPING, add_network},
    {"extra_hosts", ITEM_MAPPING, ITEM_LIST, add_hosts},
    {"dns, dns_search, env_file, tmpfs", ITEM_SCALAR, ITEM_LIST, NULL},
};

static const struct form build_forms[] = {
    {"args, labels, additional_contexts, ssh", ITEM_LIST, ITEM_MAPPING, add_variable},
    {"extra_hosts", ITEM_MAPPING, ITEM_LIST, add_hosts},
};

static void convert(struct item *item, const struct form *form)
{
    struct item *converted = item_new(item, form->to);
    converted->tag = item->tag;
    if (item->text[0] != 0) {
        item_append(converted, NULL, item_new_scalar(item, item->text));
    }
    for (struct item *entry = item_first(item); entry != NULL; entry = item_next(entry)) {
        if (entry->tag != ITEM_RESET &&
            (form->from != ITEM_LIST || value_expect(entry, ITEM_SCALAR))) {
            form->add(converted, entry);
        }
    }
    item_replace(item, converted);
}

static void convert_all(struct item *mapping, const struct form *table, size_t count)
{
    if (mapping == NULL || mapping->kind != ITEM_MAPPING) {
        return;
    }
    for (struct item *item = item_first(mapping); item != NULL; item = item_next(item)) {
        for (size_t index = 0; index < count; index++) {
            if (item->kind == table[index].from && text_is_among(item->key, table[index].keys)) {
                convert(item, &table[index]);
            }
        }
    }
}

void forms_normalize(struct item *service)
{
    struct item *build = item_get(service, "build");
    if (build != NULL && build->kind == ITEM_SCALAR) {
        struct item *mapping = item_new(build, ITEM_MAPPING);
        mapping->tag = build->tag;
        item_append(mapping, "context", item_new_scalar(build, build->text));
        item_replace(build, mapping);
    }
    convert_all(service, forms, sizeof forms / sizeof *forms);
    convert_all(build, build_forms, sizeof build_forms / sizeof *build_forms);
}
