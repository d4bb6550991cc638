#include "cluster-sim/command/compose/file/command_line.h"

#include <string.h>

#include "cluster-sim/command/compose/file/message.h"
#include "cluster-sim/command/compose/file/text.h"
#include "cluster-sim/command/compose/file/value.h"

struct split {
    json_t *words;
    char *word;
    size_t bytes;
    bool begun;      /* also by empty quotes */
    char quote;      /* the open ' or ", or 0 */
    bool backquoted; /* `...` and $(...) stay in one word, with their delimiters */
    bool substituted;
};

static void put(struct split *split, char character)
{
    split->word[split->bytes++] = character;
    split->begun = true;
}

static void end_word(struct split *split)
{
    if (split->begun) {
        json_array_append_new(split->words, json_stringn(split->word, split->bytes));
    }
    split->bytes = 0;
    split->begun = false;
}

static bool is_open(const struct split *split)
{
    return split->quote != 0 || split->backquoted || split->substituted;
}

/* Take a character that is not escaped. False: it is a stray parenthesis. */
static bool take(struct split *split, char character)
{
    if (character == split->quote) {
        split->quote = 0;
        split->begun = true;
    } else if (split->quote != 0) {
        put(split, character);
    } else if (strchr("'\"", character) != NULL && !split->substituted) {
        split->quote = character;
    } else if (strchr(" \t\r\n", character) != NULL && !is_open(split)) {
        end_word(split);
    } else if (strchr("()", character) != NULL && !split->backquoted) {
        const bool after_dollar = split->bytes > 0 && split->word[split->bytes - 1] == '$';
        put(split, character);
        split->substituted = !split->substituted;
        return character == '(' ? split->substituted && after_dollar : !split->substituted;
    } else {
        split->backquoted ^= character == '`' && !split->substituted;
        put(split, character);
    }
    return true;
}

static bool split_text(const struct item *item, json_t *words)
{
    struct split split = {.words = words, .word = value_copy(item)};
    for (const char *at = item->text; *at != 0; at++) {
        if (*at == '\\' && split.quote != '\'') {
            if (*++at == 0) {
                return false;
            }
            put(&split, (char)(*at == 'n' ? '\n' : *at == 't' ? '\t' : *at));
        } else if (strchr(";&|<>", *at) != NULL && !is_open(&split)) {
            item_notice(
                item,
                "ignored from \"%c\" on, as in Docker Compose: no shell runs it; use sh -c '...'",
                *at);
            split.word[split.bytes] = 0;
            split.begun &= *at != '>' || !text_consists_of(split.word, TEXT_DIGITS); /* 2>FILE */
            break;
        } else if (!take(&split, *at)) {
            return false;
        }
    }
    end_word(&split);
    return !is_open(&split);
}

json_t *command_line_value(const struct item *item)
{
    json_t *words = json_array();
    if (item->kind == ITEM_SCALAR) {
        if (!split_text(item, words)) {
            item_error(item,
                       "unmatched quote, parenthesis or backslash; write the command as a list");
        }
        item_spend(item, json_array_size(words) * sizeof *item);
    } else if (value_expect(item, ITEM_LIST)) {
        for (const struct item *word = item_first(item); word != NULL; word = item_next(word)) {
            if (value_expect(word, ITEM_SCALAR)) {
                json_array_append_new(words, json_string(word->text));
            }
        }
    }
    return words;
}
