#include "cluster-sim/command/compose/file/document.h"

#include <string.h>
#include <yaml.h>

#include "cluster-sim/command/compose/file/input.h"
#include "cluster-sim/command/compose/file/limits.h"
#include "cluster-sim/command/compose/file/message.h"
#include "cluster-sim/command/compose/file/scalar.h"
#include "cluster-sim/command/compose/file/text.h"
#include "include/check.h"

struct anchor {
    const char *name;
    const struct item *item;
    const struct anchor *older;
};

struct parse {
    const char *text;
    yaml_parser_t parser;
    yaml_event_t event;
    struct item place; /* of the event */
    const struct anchor *anchors;
    unsigned anchor_count;
};

static struct item *parse_item(struct parse *parse, unsigned depth);

static void report_syntax(struct parse *parse)
{
    const yaml_parser_t *parser = &parse->parser;
    struct item *place = &parse->place;
    CHECK(parser->error != YAML_MEMORY_ERROR);
    if (parser->error == YAML_READER_ERROR) {
        place->line = text_line_at(parse->text, parser->problem_offset);
        item_stop(place, "%s; save the file as UTF-8 text", parser->problem);
        return;
    }
    const char *context = "";
    if (parser->context != NULL) {
        context = reader_format(place->reader, " %s from line %zu", parser->context,
                                parser->context_mark.line + 1);
    }
    place->line = parser->problem_mark.line + 1;
    item_stop(place, "invalid YAML in column %zu: %s%s; check the quotes, and indent with spaces",
              parser->problem_mark.column + 1, parser->problem, context);
}

/* Fetch the next event. False: its type is `end`, or the reader has stopped. */
static bool advance(struct parse *parse, yaml_event_type_t end)
{
    if (!item_spend(&parse->place, 0)) {
        return false;
    }
    yaml_event_delete(&parse->event);
    if (!yaml_parser_parse(&parse->parser, &parse->event)) {
        report_syntax(parse);
        return false;
    }
    parse->place.line = parse->event.start_mark.line + 1;
    return parse->event.type != end;
}

static struct item *parse_alias(struct parse *parse, unsigned depth)
{
    const char *name = (const char *)parse->event.data.alias.anchor;
    for (const struct anchor *anchor = parse->anchors; anchor != NULL; anchor = anchor->older) {
        if (strcmp(anchor->name, name) == 0) {
            return item_copy(anchor->item, depth);
        }
    }
    item_stop(&parse->place,
              "the alias *%.64s has no complete anchor before it; define one, or quote the value",
              name);
    return item_new(&parse->place, ITEM_NULL);
}

/* The name of a tag of YAML itself, such as "str"; otherwise empty. */
static const char *standard_tag(const char *tag)
{
    const char *name = text_after(tag, "tag:yaml.org,2002:");
    return name != NULL ? name : "";
}

static void apply_tag(struct item *item, const char *tag)
{
    if (strcmp(tag, "!reset") == 0) {
        item->tag = ITEM_RESET;
    } else if (strcmp(tag, "!override") == 0) {
        item->tag = ITEM_OVERRIDE;
    } else if (strcmp(standard_tag(tag), "binary") == 0) {
        item_error(item, "!!binary is not supported; write the value as text");
    } else if (!text_is_among(standard_tag(tag), "str, int, float, bool, null, seq, map, merge")) {
        item_notice(item, "an unknown YAML tag is ignored; quote a value that starts with !");
    }
}

static void parse_scalar(struct parse *parse, struct item *item, unsigned depth)
{
    (void)depth;
    const yaml_event_t *event = &parse->event;
    const char *tag = (const char *)event->data.scalar.tag;
    const size_t bytes = event->data.scalar.length;
    const char *text = reader_copy(item->reader, (const char *)event->data.scalar.value, bytes);
    const bool has_type = tag != NULL ? text_is_among(standard_tag(tag), "int, float, bool, null")
                                      : event->data.scalar.style == YAML_PLAIN_SCALAR_STYLE;
    if (strlen(text) != bytes) {
        item_error(item, "a value contains NUL, which no program can receive; remove it");
    }
    if (!has_type || !scalar_is_null(text)) {
        item->kind = ITEM_SCALAR;
        item->text = text;
        item->typed = has_type ? scalar_typed(item->reader, text) : NULL;
    }
}

static void parse_list(struct parse *parse, struct item *list, unsigned depth)
{
    list->kind = ITEM_LIST;
    while (advance(parse, YAML_SEQUENCE_END_EVENT)) {
        item_append(list, NULL, parse_item(parse, depth + 1));
    }
}

/* The merge key: the mapping's own keys win, then those of earlier sources. */
static void inherit(struct item *mapping, const struct item *merge, unsigned depth)
{
    const struct item *source = merge->kind == ITEM_LIST ? item_first(merge) : merge;
    for (; source != NULL; source = item_next(source)) {
        if (source->kind != ITEM_MAPPING) {
            item_error(merge, "<< takes a mapping or a list of mappings, such as [*a, *b]");
            return;
        }
        for (const struct item *entry = source->first; entry != NULL; entry = item_next(entry)) {
            if (item_get(mapping, entry->key) == NULL) {
                item_append(mapping, entry->key, item_copy(entry, depth + 1));
            }
        }
    }
}

static void parse_mapping(struct parse *parse, struct item *mapping, unsigned depth)
{
    const struct item *merge = NULL;
    mapping->kind = ITEM_MAPPING;
    while (advance(parse, YAML_MAPPING_END_EVENT)) {
        const struct item *key = parse_item(parse, depth + 1);
        if (!advance(parse, YAML_NO_EVENT)) {
            return;
        }
        struct item *value = parse_item(parse, depth + 1);
        value->line = key->line;
        const bool merges = strcmp(key->text, "<<") == 0;
        const struct item *earlier = merges ? merge : item_get(mapping, key->text);
        if (key->kind != ITEM_SCALAR) {
            item_error(key, "a key must be text; quote it, or the value that it is part of");
        } else if (earlier != NULL) {
            item_error(key, "the key \"%.64s\" is already defined in line %zu; combine the two",
                       key->text, earlier->line);
        } else if (merges) {
            merge = value;
        } else {
            item_append(mapping, key->text, value);
        }
    }
    if (merge != NULL) {
        inherit(mapping, merge, depth);
    }
}

/* An anchor is defined only after its content, so no item can contain itself. */
static struct item *parse_content(struct parse *parse, const yaml_char_t *name,
                                  const yaml_char_t *tag,
                                  void (*fill)(struct parse *, struct item *, unsigned),
                                  unsigned depth)
{
    struct item *item = item_new(&parse->place, ITEM_NULL);
    const char *kept = name != NULL ? reader_format(item->reader, "%s", (const char *)name) : NULL;
    if (tag != NULL && item_spend(item, strlen((const char *)tag))) {
        apply_tag(item, (const char *)tag);
    }
    if (item_check_depth(item, depth)) {
        fill(parse, item, depth);
    }
    if (kept != NULL) {
        struct anchor *anchor = reader_allocate(item->reader, sizeof *anchor);
        *anchor = (struct anchor){kept, item, parse->anchors};
        parse->anchors = anchor;
        if (++parse->anchor_count > PROJECT_ENTRIES_MAX) {
            item_stop(item, "the file has more than %d anchors; remove some", PROJECT_ENTRIES_MAX);
        }
    }
    return item;
}

static struct item *parse_item(struct parse *parse, unsigned depth)
{
    const yaml_event_t *event = &parse->event;
    switch (event->type) {
    case YAML_ALIAS_EVENT:
        return parse_alias(parse, depth);
    case YAML_SCALAR_EVENT:
        return parse_content(parse, event->data.scalar.anchor, event->data.scalar.tag, parse_scalar,
                             depth);
    case YAML_SEQUENCE_START_EVENT:
        return parse_content(parse, event->data.sequence_start.anchor,
                             event->data.sequence_start.tag, parse_list, depth);
    case YAML_MAPPING_START_EVENT:
        return parse_content(parse, event->data.mapping_start.anchor, event->data.mapping_start.tag,
                             parse_mapping, depth);
    default:
        item_stop(&parse->place, "invalid YAML: a value is missing; check the brackets");
        return item_new(&parse->place, ITEM_NULL);
    }
}

void document_load(const struct item *from, const char *path, const char *directory,
                   struct item *documents)
{
    struct parse parse = {
        .text = input_load(from, path, true),
        .place = {.reader = from->reader, .file = path, .directory = directory, .line = 1},
    };
    if (parse.text == NULL) {
        return;
    }
    const int initialized = yaml_parser_initialize(&parse.parser);
    CHECK(initialized);
    yaml_parser_set_encoding(&parse.parser, YAML_UTF8_ENCODING);
    yaml_parser_set_input_string(&parse.parser, (const yaml_char_t *)parse.text,
                                 strlen(parse.text));
    while (advance(&parse, YAML_STREAM_END_EVENT)) {
        if (parse.event.type != YAML_DOCUMENT_START_EVENT || !advance(&parse, YAML_NO_EVENT)) {
            continue;
        }
        struct item *root = parse_item(&parse, 0);
        if (root->kind == ITEM_MAPPING) {
            item_append(documents, NULL, root);
        } else if (root->kind != ITEM_NULL) {
            item_error(root, "this is not a Compose file; expected a mapping with \"services:\"");
        }
    }
    yaml_event_delete(&parse.event);
    yaml_parser_delete(&parse.parser);
}
