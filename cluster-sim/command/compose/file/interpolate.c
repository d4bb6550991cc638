#include "cluster-sim/command/compose/file/interpolate.h"

#include <ctype.h>
#include <glib.h>
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/compose/file/message.h"
#include "cluster-sim/command/compose/file/text.h"
#include "include/check.h"

struct expansion {
    const struct item *place;
    const json_t *further;
    FILE *output;
    unsigned depth;
};

static const char *expand(struct expansion expansion, const char *text);

const char *interpolate_lookup(const struct item *place, const json_t *further, const char *name)
{
    const json_t *value = json_object_get(place->reader->variables, name);
    value = value != NULL ? value : json_object_get(further, name);
    if (!json_is_string(value) || !item_spend(place, json_string_length(value))) {
        return NULL;
    }
    if (!g_utf8_validate(json_string_value(value), -1, NULL)) {
        item_error(place, "the variable %.64s is not UTF-8; convert its value", name);
        return "";
    }
    return json_string_value(value);
}

const char *interpolate_text(const struct item *place, const json_t *further, const char *text)
{
    return expand((struct expansion){.place = place, .further = further}, text);
}

void interpolate_tree(struct item *item)
{
    if (item->tag == ITEM_RESET) {
        return;
    }
    item->text = interpolate_text(item, NULL, item->text);
    for (struct item *child = item_first(item); child != NULL; child = item_next(child)) {
        interpolate_tree(child);
    }
}

static const char *take_name(const struct expansion *expansion, const char **at)
{
    const size_t bytes = isdigit((unsigned char)**at) ? 0 : strspn(*at, TEXT_ALPHANUMERIC "_");
    *at += bytes;
    return reader_copy(expansion->place->reader, *at - bytes, bytes);
}

static void put_variable(const struct expansion *expansion, const char *name)
{
    const char *value = interpolate_lookup(expansion->place, expansion->further, name);
    if (value == NULL) {
        item_notice(
            expansion->place,
            "the variable %.64s is not set, so it is empty; set it in .env, or write $$ for a $",
            name);
    } else {
        fputs(value, expansion->output);
    }
}

/* The brace that closes an open one; if they do not balance, the last one of the line. */
static const char *closing_brace(const char *at)
{
    const char *last = NULL;
    for (size_t open = 1; *at != 0 && *at != '\n' && open > 0; at++) {
        if (*at == '{') {
            open++;
        } else if (*at == '}') {
            open--;
            last = at;
        }
    }
    return last;
}

/* `form` is what stands between the name and the closing brace. False: it is invalid. */
static bool put_conditional(const struct expansion *expansion, const char *name, const char *form)
{
    const char *value = interpolate_lookup(expansion->place, expansion->further, name);
    const bool set = value != NULL && (*form != ':' || *value != 0);
    form += *form == ':';
    if (*form == '-') {
        fputs(set ? value : expand(*expansion, form + 1), expansion->output);
    } else if (*form == '+') {
        fputs(set ? expand(*expansion, form + 1) : "", expansion->output);
    } else if (*form != '?') {
        return false;
    } else if (set) {
        fputs(value, expansion->output);
    } else {
        item_error(expansion->place,
                   "the variable %.64s is required%s%.400s; set it in .env or in the environment",
                   name, form[1] != 0 ? ": " : "", expand(*expansion, form + 1));
    }
    return true;
}

/* `at` follows "${". Returns the rest of the text. */
static const char *put_braced(const struct expansion *expansion, const char *at)
{
    const char *name = take_name(expansion, &at);
    const char *end = *name != 0 ? closing_brace(at) : NULL;
    if (end == at) {
        put_variable(expansion, name);
    } else if (end == NULL ||
               !put_conditional(expansion, name,
                                reader_copy(expansion->place->reader, at, (size_t)(end - at)))) {
        item_error(expansion->place,
                   "invalid interpolation at \"${%.64s\"; write ${NAME} or ${NAME:-default}, or $$ "
                   "for a $",
                   name);
        return "";
    }
    return end + 1;
}

static const char *expand(struct expansion expansion, const char *text)
{
    if (strchr(text, '$') == NULL || !item_check_depth(expansion.place, ++expansion.depth)) {
        return text;
    }
    char *result = NULL;
    size_t bytes = 0;
    expansion.output = open_memstream(&result, &bytes);
    CHECK(expansion.output != NULL);
    while (*text != 0 && item_spend(expansion.place, 0)) {
        const char character = *text++;
        if (character == '$' && *text == '{') {
            text = put_braced(&expansion, text + 1);
        } else if (character == '$' && (isalpha((unsigned char)*text) || *text == '_')) {
            put_variable(&expansion, take_name(&expansion, &text));
        } else {
            fputc(character, expansion.output);
            text += character == '$' && *text == '$';
        }
    }
    const int error = fclose(expansion.output);
    CHECK(error == 0);
    return reader_keep(expansion.place->reader, result, bytes);
}
