#include "cluster-sim/command/legacy/migration_words.h"

#include <stdlib.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"

/* The sources are data of this command, so that it needs no further file. */
__asm__(".section .rodata\n"
        ".global migration_out_source, migration_in_source\n"
        "migration_out_source: .incbin \"cluster-sim/command/legacy/migration_out.py\"\n.byte 0\n"
        "migration_in_source: .incbin \"cluster-sim/command/legacy/migration_in.py\"\n.byte 0\n"
        ".previous\n");

/* --- The table --- */

enum { FIRST_ROOM = 4096 };

static uint32_t slot_of(const struct migration_objects *objects, uint64_t key)
{
    uint32_t slot = (uint32_t)((key * 0x9e3779b97f4a7c15ull) >> 32) & (objects->table_room - 1);
    while (objects->table[slot] != 0 && objects->list[objects->table[slot] - 1].key != key) {
        slot = (slot + 1) & (objects->table_room - 1);
    }
    return slot;
}

static bool grow(struct migration_objects *objects)
{
    uint32_t room = objects->room == 0 ? FIRST_ROOM : 2 * objects->room;
    struct migration_object *list =
        room > objects->room ? realloc(objects->list, room * sizeof *list) : NULL;
    if (list == NULL) {
        return false;
    }
    objects->list = list;
    uint32_t *table = calloc((size_t)2 * room, sizeof *table);
    if (table == NULL) {
        return false;
    }
    free(objects->table);
    objects->table = table;
    objects->table_room = 2 * room;
    objects->room = room;
    for (uint32_t number = 0; number < objects->count; number++) {
        objects->table[slot_of(objects, objects->list[number].key)] = number + 1;
    }
    return true;
}

bool migration_add(struct migration_objects *objects, uint64_t key, uint32_t parent)
{
    if (objects->count == objects->room && !grow(objects)) {
        return false;
    }
    uint32_t slot = slot_of(objects, key);
    if (objects->table[slot] == 0) {
        objects->list[objects->count] = (struct migration_object){.key = key, .parent = parent};
        objects->table[slot] = ++objects->count;
    }
    return true;
}

bool migration_find(const struct migration_objects *objects, struct migration_word word,
                    uint32_t *number)
{
    uint64_t key;
    if (!migration_word_key(word, &key)) {
        return false;
    }
    uint32_t found = objects->table[slot_of(objects, key)];
    *number = found - 1;
    return found != 0;
}

/* --- Indexing the export --- */

/* A line in pieces: only keys are looked at, and contents may be long. */
struct taker {
    struct migration_objects *objects;
    uint32_t number;
    char word[40];
    unsigned word_bytes;
    bool first;
};

static enum status end_word(struct taker *taker)
{
    struct migration_objects *objects = taker->objects;
    struct migration_word word = {taker->word, taker->word_bytes};
    struct migration_object *object = &objects->list[taker->number];
    uint64_t key;
    taker->word_bytes = 0;
    if (taker->first) {
        taker->first = false;
        object->kind = word.text[0];
        objects->left_out += word.text[0] == '?';
        return word.bytes == 1 ? STATUS_OK : STATUS_CORRUPT;
    }
    return !migration_word_key(word, &key) || migration_add(objects, key, taker->number)
               ? STATUS_OK
               : STATUS_NO_MEMORY;
}

enum status migration_take(struct migration_objects *objects, uint32_t from, uint32_t to)
{
    struct taker taker = {.objects = objects, .number = from, .first = true};
    int byte;
    objects->list[from].at = objects->bytes;
    fseeko(objects->file, (off_t)objects->bytes, SEEK_SET);
    while (taker.number < to && (byte = getc_unlocked(objects->file)) != EOF) {
        objects->bytes++;
        if (byte != ' ' && byte != '\n') {
            if (byte != '\r' && taker.word_bytes < sizeof taker.word) {
                taker.word[taker.word_bytes++] = (char)byte;
            }
            continue;
        }
        enum status status = end_word(&taker);
        if (status != STATUS_OK) {
            return status;
        }
        if (byte == '\n' && ++taker.number < to) {
            taker.first = true;
            objects->list[taker.number].at = objects->bytes;
        }
    }
    return taker.number == to ? STATUS_OK : STATUS_CORRUPT;
}

/* --- Words --- */

struct migration_line migration_line(const struct migration_objects *objects, uint32_t number)
{
    const char *at = objects->text + objects->list[number].at;
    const char *end = memchr(at, '\n', objects->bytes - objects->list[number].at);
    end -= end > at && end[-1] == '\r';
    at += end - at > 1 ? 2 : 1;
    return (struct migration_line){at, end};
}

bool migration_next_word(struct migration_line *line, struct migration_word *word)
{
    if (line->at >= line->end) {
        return false;
    }
    const char *space = memchr(line->at, ' ', (size_t)(line->end - line->at));
    const char *end = space == NULL ? line->end : space;
    *word = (struct migration_word){line->at, (size_t)(end - line->at)};
    line->at = space == NULL ? end : end + 1;
    return true;
}

bool migration_word_key(struct migration_word word, uint64_t *key)
{
    uint64_t value = 0;
    if (word.bytes < 2 || word.bytes > 17 || word.text[0] != '@') {
        return false;
    }
    for (size_t at = 1; at < word.bytes; at++) {
        char digit = word.text[at];
        if (digit >= '0' && digit <= '9') {
            value = value << 4 | (uint64_t)(digit - '0');
        } else if (digit >= 'a' && digit <= 'f') {
            value = value << 4 | (uint64_t)(digit - 'a' + 10);
        } else {
            return false;
        }
    }
    *key = value;
    return true;
}

bool migration_text(const struct migration_objects *objects, uint32_t number, char *text,
                    size_t bytes)
{
    struct migration_line line = migration_line(objects, number);
    struct migration_word word;
    if (objects->list[number].kind != 's' || !migration_next_word(&line, &word) || word.bytes < 3) {
        return false;
    }
    char hex[256];
    size_t count = (word.bytes - 1) / 2;
    count = count < bytes - 1 ? count : bytes - 1;
    count = count < sizeof hex / 2 - 1 ? count : sizeof hex / 2 - 1;
    text_copy(hex, 2 * count + 1, word.text + 1);
    if (!parse_hex(hex, (uint8_t *)text, count)) {
        return false;
    }
    text[count] = 0;
    return true;
}
