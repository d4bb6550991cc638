/* Sends objects to a new world, in the order and the chunks that migration_in.py expects. */
#include <stdlib.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/legacy/migration_words.h"

enum {
    SEND_BYTES = 65536,  /* then what was gathered is sent */
    PIECE_BYTES = 32768, /* of a long object in one line; an even number */
};

/* What must be there before something else is made. Within a step the order does not count, but for
 * classes: their bases come first. */
static const char *const making[] = {"NMkOidzsbya?", "K", "C", "uIEtvlqpoDSZrR",
                                     "fm",           "c", "B", "WXP"};
/* Before something is a key or in a set it must be what it is. */
static const char *const filling[] = {"tuvIElCfq", "Z", "poSD"};

struct sender {
    const struct cluster *cluster;
    struct migration_objects *objects;
    char source[COMMAND_SOURCE_BYTES_MAX];
    size_t bytes;
    size_t line; /* where the line begins that is being written */
    bool too_long;
};

static const char source_begin[] = "load('''\n", source_end[] = "''')";

static enum outcome run(const struct cluster *cluster, const char *session, const char *source)
{
    return migration_ask(cluster, session, source,
                         "the new world cannot take all that the old one has");
}

static enum outcome flush(struct sender *sender)
{
    enum outcome outcome = OUTCOME_OK;
    if (sender->too_long) {
        return outcome_fail(OUTCOME_FAILED, "the old world has a function that is too long");
    }
    if (sender->bytes > sizeof source_begin - 1) {
        memcpy(sender->source + sender->bytes, source_end, sizeof source_end);
        outcome = run(sender->cluster, MIGRATION_SESSION, sender->source);
    }
    memcpy(sender->source, source_begin, sizeof source_begin);
    sender->bytes = sizeof source_begin - 1;
    return outcome;
}

/* --- Lines --- */

static void put(struct sender *sender, const char *text, size_t bytes)
{
    if (sender->bytes + bytes + sizeof source_end > sizeof sender->source) {
        sender->too_long = true;
        return;
    }
    memcpy(sender->source + sender->bytes, text, bytes);
    sender->bytes += bytes;
}

static void put_word(struct sender *sender, struct migration_word word)
{
    char text[16];
    uint32_t number;
    if (migration_find(sender->objects, word, &number)) {
        word = (struct migration_word){text, (size_t)snprintf(text, sizeof text, "#%u", number)};
    }
    put(sender, " ", 1);
    put(sender, word.text, word.bytes);
}

/* `MORE` is corrected once it is known. */
static void begin_line(struct sender *sender, uint32_t number, char step)
{
    char text[40];
    int bytes =
        snprintf(text, sizeof text, "%u %c %c 0", number, step, sender->objects->list[number].kind);
    put(sender, text, (size_t)bytes);
    sender->line = sender->bytes - 1;
}

static enum outcome end_line(struct sender *sender, bool more)
{
    if (more) {
        sender->source[sender->line] = '1';
    }
    put(sender, "\n", 1);
    return sender->bytes > SEND_BYTES || sender->too_long ? flush(sender) : OUTCOME_OK;
}

/* --- Making --- */

/* Contents, piece by piece; `a` has its type code before them. */
static enum outcome make_contents(struct sender *sender, uint32_t number)
{
    struct migration_line line = migration_line(sender->objects, number);
    struct migration_word code = {"", 0}, data;
    enum outcome outcome = OUTCOME_OK;
    if (sender->objects->list[number].kind == 'a') {
        (void)migration_next_word(&line, &code);
    }
    (void)migration_next_word(&line, &data);
    size_t at = 1;
    do {
        size_t part = data.bytes - at < PIECE_BYTES ? data.bytes - at : PIECE_BYTES;
        begin_line(sender, number, 'm');
        if (code.bytes > 0) {
            put_word(sender, code);
        }
        put(sender, " x", 2);
        put(sender, data.text + at, part);
        at += part;
        outcome = end_line(sender, at < data.bytes);
    } while (outcome == OUTCOME_OK && at < data.bytes);
    return outcome;
}

static enum outcome make_one(struct sender *sender, uint32_t number)
{
    char kind = sender->objects->list[number].kind;
    struct migration_line line = migration_line(sender->objects, number);
    struct migration_word word;
    sender->objects->list[number].made = 1;
    if (strchr("sbya", kind) != NULL) {
        return make_contents(sender, number);
    }
    begin_line(sender, number, 'm');
    if (kind == 't') {
        char count[16];
        unsigned words = 0;
        while (migration_next_word(&line, &word)) {
            words++;
        }
        put_word(sender, (struct migration_word){
                             count, (size_t)snprintf(count, sizeof count, "%u", words)});
    } else if (strchr("lpoDSZv", kind) == NULL) {
        while (migration_next_word(&line, &word)) {
            put_word(sender, word);
        }
    }
    return end_line(sender, false);
}

/* Are the bases of a class there? */
static bool has_bases(const struct migration_objects *objects, uint32_t number)
{
    struct migration_line line = migration_line(objects, number);
    struct migration_word word;
    unsigned bases = 0;
    for (unsigned at = 0; migration_next_word(&line, &word) && at < 3 + bases; at++) {
        uint32_t base;
        bases = at == 2 ? (unsigned)strtoul(word.text, NULL, 10) : bases;
        if (at > 2 && migration_find(objects, word, &base) && !objects->list[base].made) {
            return false;
        }
    }
    return true;
}

static enum outcome make_kinds(struct sender *sender, const char *kinds)
{
    struct migration_objects *objects = sender->objects;
    enum outcome outcome = OUTCOME_OK;
    bool waits = true;
    while (waits) { /* each round makes a class at least, as a class has no heir for a base */
        waits = false;
        for (uint32_t number = 0; number < objects->count && outcome == OUTCOME_OK; number++) {
            if (objects->list[number].made || strchr(kinds, objects->list[number].kind) == NULL) {
                continue;
            }
            if (kinds[0] == 'C' && !has_bases(objects, number)) {
                waits = true;
                continue;
            }
            outcome = make_one(sender, number);
        }
        waits = waits && outcome == OUTCOME_OK;
    }
    return outcome;
}

/* --- Filling --- */

/* Words that each line of the object repeats. */
static unsigned count_head(char kind, struct migration_line line)
{
    struct migration_word word;
    if (kind == 'C') {
        for (unsigned at = 0; at < 3; at++) {
            (void)migration_next_word(&line, &word);
        }
        return 3 + (unsigned)strtoul(word.text, NULL, 10);
    }
    return kind == 'I' ? 2 : strchr("uEq", kind) != NULL ? 1 : 0;
}

static enum outcome fill_one(struct sender *sender, uint32_t number)
{
    char kind = sender->objects->list[number].kind;
    struct migration_line line = migration_line(sender->objects, number), rest = line;
    struct migration_word word;
    unsigned head = count_head(kind, line);
    for (unsigned at = 0; at < head; at++) {
        (void)migration_next_word(&rest, &word);
    }
    enum outcome outcome = OUTCOME_OK;
    bool more = true;
    while (more && outcome == OUTCOME_OK) {
        struct migration_line again = line;
        begin_line(sender, number, 'f');
        for (unsigned at = 0; at < head && migration_next_word(&again, &word); at++) {
            put_word(sender, word);
        }
        size_t from = sender->bytes;
        for (unsigned at = 0; kind == 'f' || at % 2 != 0 || sender->bytes - from < PIECE_BYTES;
             at++) {
            if (!migration_next_word(&rest, &word)) {
                break;
            }
            put_word(sender, word);
        }
        more = rest.at < rest.end;
        outcome = end_line(sender, more);
    }
    return outcome;
}

/* --- All --- */

/* `root` and the names of sessions are there already. */
static enum outcome begin(struct sender *sender)
{
    struct migration_objects *objects = sender->objects;
    (void)snprintf(sender->source, sizeof sender->source,
                   "%s\nthings = [None] * %u\nthings[0] = root\nroot['\\0renewal'] = things\n",
                   migration_in_source, objects->count);
    objects->list[0].made = 1;
    enum outcome outcome = run(sender->cluster, MIGRATION_SESSION, sender->source);
    for (unsigned at = 0; at < objects->sessions && outcome == OUTCOME_OK; at++) {
        char source[80];
        if (objects->names[at][0] == 0) {
            continue; /* its names are made as any dict is */
        }
        (void)snprintf(source, sizeof source, "root['\\0renewal'][%u] = globals()", at + 1);
        objects->list[at + 1].made = 1;
        outcome = run(sender->cluster, objects->names[at], source);
    }
    return outcome;
}

/* Returns when it is committed. */
static enum outcome end(struct sender *sender)
{
    static const char source[] = "import eidolon\nthings.clear()\ndel root['\\0renewal']\n"
                                 "eidolon.commit()\n";
    enum outcome outcome = flush(sender);
    return outcome == OUTCOME_OK ? run(sender->cluster, MIGRATION_SESSION, source) : outcome;
}

enum outcome migration_objects_write(const struct cluster *cluster,
                                     struct migration_objects *objects)
{
    static struct sender sender;
    sender = (struct sender){.cluster = cluster, .objects = objects};
    enum outcome outcome = begin(&sender);
    if (outcome == OUTCOME_OK) {
        sender.bytes = 0;
        outcome = flush(&sender);
    }
    for (unsigned step = 0; step < sizeof making / sizeof making[0] && outcome == OUTCOME_OK;
         step++) {
        outcome = make_kinds(&sender, making[step]);
    }
    for (unsigned step = 0; step < sizeof filling / sizeof filling[0] && outcome == OUTCOME_OK;
         step++) {
        for (uint32_t number = 0; number < objects->count && outcome == OUTCOME_OK; number++) {
            if (strchr(filling[step], objects->list[number].kind) != NULL) {
                outcome = fill_one(&sender, number);
            }
        }
    }
    return outcome == OUTCOME_OK ? end(&sender) : outcome;
}
