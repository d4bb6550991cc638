#include "cluster-sim/command/legacy/carry/carry.h"

#include <stdlib.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/client/exec.h"
#include "cluster-sim/command/legacy/carry/limits.h"
#include "cluster-sim/command/legacy/migration_words.h"
#include "cluster-sim/command/rootfs/limits.h"

/* The name and the source of each module, each with a zero behind it; then an empty name. */
extern const char carry_modules[];
__asm__(".section .rodata\n"
        ".global carry_modules\n"
        "carry_modules:\n"
        ".irp name, __init__, byte_code, classes, folders, functions, library, pieces, sources, "
        "support, things, told, translate\n"
        ".asciz \"\\name\"\n"
        ".incbin \"cluster-sim/command/legacy/carry/world/\\name\\().py\"\n"
        ".byte 0\n"
        ".endr\n"
        ".byte 0\n"
        ".previous\n");

#define PLACE "/usr/lib/eidolon"
#define WORK "root['\\0renewal']"

static const char refused[] =
    "the new world cannot take all that the old one has (--memory makes it larger)";

/* --- The size --- */

static uint64_t bytes_needed(const struct migration_objects *objects)
{
    uint64_t bytes = objects->bytes; /* a text has two digits for each byte, and is there twice */
    for (uint32_t number = 0; number < objects->count; number++) {
        struct migration_line line = migration_line(objects, number);
        struct migration_word word;
        bytes += CARRY_OBJECT_BYTES;
        while (migration_next_word(&line, &word)) {
            bytes += CARRY_WORD_BYTES;
        }
    }
    return bytes;
}

unsigned carry_world_mib(unsigned old_mib, unsigned named_mib,
                         const struct migration_objects *objects)
{
    const unsigned least = ROOTFS_SMALL_WORLD_MIB + ROOTFS_PYTHON_WORLD_MIB;
    uint64_t mib = named_mib;
    if (named_mib == 0) {
        /* A world keeps an eighth for what it knows of files, and one for a program's MemoryError. */
        mib = least - CARRY_OBJECTS_MIB_LEAST + (bytes_needed(objects) >> 20) * 4 / 3;
        mib = mib > old_mib + ROOTFS_PYTHON_WORLD_MIB ? mib : old_mib + ROOTFS_PYTHON_WORLD_MIB;
        mib = mib < COMMAND_WORLD_MEMORY_MIB_MAX ? mib : COMMAND_WORLD_MEMORY_MIB_MAX;
    }
    mib = mib > least ? mib : least;
    if (mib != named_mib) {
        progress("the new world has %u MiB of memory, not %u: its system and Python need more; "
                 "nodes and disks grow if they have to",
                 (unsigned)mib, named_mib != 0 ? named_mib : old_mib);
    }
    return (unsigned)mib;
}

/* --- A long text, in pieces --- */

struct sender {
    const struct cluster *cluster;
    const char *call; /* of the world, which gets each piece */
    enum outcome outcome;
    size_t bytes;
    char piece[CARRY_PIECE_BYTES];
};

static void flush(struct sender *sender)
{
    static char source[CARRY_PIECE_BYTES + 512];
    (void)snprintf(source, sizeof source, "%s('''%.*s''')", sender->call, (int)sender->bytes,
                   sender->piece);
    if (sender->outcome == OUTCOME_OK && sender->bytes > 0) {
        sender->outcome = migration_ask(sender->cluster, MIGRATION_SESSION, source, refused);
    }
    sender->bytes = 0;
}

/* It stands between quotes, so all that would end them is escaped. */
static void put(struct sender *sender, const char *text, size_t bytes)
{
    for (size_t at = 0; at < bytes && sender->outcome == OUTCOME_OK; at++) {
        unsigned char byte = (unsigned char)text[at];
        if (byte == '\'' || byte == '\\' || byte > '~' || (byte < ' ' && byte != '\n')) {
            sender->bytes += (size_t)snprintf(sender->piece + sender->bytes, 5, "\\x%02x", byte);
        } else {
            sender->piece[sender->bytes++] = (char)byte;
        }
        if (sender->bytes + 5 > sizeof sender->piece) {
            flush(sender);
        }
    }
}

/* --- The steps --- */

static enum outcome bring_package(struct sender *sender)
{
    static const char begin[] = "parts = []";
    static const char end[] =
        "import os, sys\n"
        "os.mkdir('" PLACE "/_carry')\n"
        "texts = iter(''.join(parts).encode('latin-1').split(b'\\0'))\n"
        "for name, text in zip(texts, texts):\n"
        "    with open(f'" PLACE "/_carry/{name.decode()}.py', 'wb') as file:\n"
        "        file.write(text)\n"
        "sys.path[:0] = ['" PLACE "']\n"
        "import _carry, _sessions.nodes\n"
        "_sessions.nodes.remove('" PLACE "/_carry')\n"
        "work = " WORK " = _carry.Work()\n";
    sender->outcome = migration_ask(sender->cluster, MIGRATION_SESSION, begin, refused);
    sender->call = "parts.append";
    for (const char *text = carry_modules; text[0] != 0; text += strlen(text) + 1) {
        put(sender, text, strlen(text) + 1);
    }
    flush(sender);
    return sender->outcome == OUTCOME_OK
               ? migration_ask(sender->cluster, MIGRATION_SESSION, end, refused)
               : sender->outcome;
}

/* Call a method of the work in each session, with the number of its names and `more`. */
static enum outcome call_in_sessions(const struct cluster *cluster,
                                     const struct migration_objects *objects, const char *method,
                                     const char *more)
{
    enum outcome outcome = OUTCOME_OK;
    for (unsigned at = 0; at < objects->sessions && outcome == OUTCOME_OK; at++) {
        char source[80];
        (void)snprintf(source, sizeof source, WORK ".%s(%u%s)", method, at + 1, more);
        outcome = migration_ask(cluster, objects->names[at], source, refused);
    }
    return outcome;
}

static enum outcome send_lines(struct sender *sender, const struct migration_objects *objects)
{
    sender->call = "work.take";
    for (uint32_t number = 0; number < objects->count && sender->outcome == OUTCOME_OK; number++) {
        struct migration_line line = migration_line(objects, number);
        struct migration_word word;
        put(sender, &objects->list[number].kind, 1);
        while (migration_next_word(&line, &word)) {
            char text[16];
            uint32_t found;
            if (migration_find(objects, word, &found)) {
                int bytes = snprintf(text, sizeof text, "#%u", found);
                word = (struct migration_word){text, (size_t)bytes};
            }
            put(sender, " ", 1);
            put(sender, word.text, word.bytes);
        }
        put(sender, "\n", 1);
    }
    flush(sender);
    return sender->outcome;
}

/* The lines of Work.make. */
static void report_left_out(const struct migration_objects *objects, char *said)
{
    unsigned count = 0;
    for (char *line = strsep(&said, "\r\n"); line != NULL; line = strsep(&said, "\r\n")) {
        const char *first = strsep(&line, " ");
        uint64_t number;
        if (line != NULL && strcmp(first, "-") == 0) {
            progress("%s", line);
        } else if (line != NULL && parse_number(first, 0, objects->count - 1, &number)) {
            if (count++ == 0) {
                progress("these objects cannot come along; they are None in the new world:");
            }
            migration_objects_report_one(objects, (uint32_t)number, line, strlen(line));
        }
    }
}

static enum outcome make_all(const struct cluster *cluster, const struct migration_objects *objects)
{
    char source[32], *said;
    size_t bytes;
    int length = snprintf(source, sizeof source, "work.make(%d)", CARRY_LISTED_MAX);
    struct exec_request request = {.cluster = cluster,
                                   .what = "world renew",
                                   .target = MIGRATION_SESSION,
                                   .source = source,
                                   .bytes = (size_t)length};
    enum outcome outcome = exec_ask(&request, &said, &bytes);
    if (outcome == OUTCOME_OK && said != NULL) {
        report_left_out(objects, said);
    } else if (said != NULL) {
        outcome = outcome_fail(outcome, "%s: %s", refused, said);
    }
    free(said);
    return outcome;
}

enum outcome carry_objects(const struct cluster *cluster, const struct migration_objects *objects)
{
    static const char end[] = "del " WORK ", work\n__import__('eidolon').commit()\n";
    static struct sender sender;
    sender = (struct sender){.cluster = cluster};
    enum outcome outcome = bring_package(&sender);
    if (outcome == OUTCOME_OK) {
        outcome = call_in_sessions(cluster, objects, "join", ", globals()");
    }
    outcome = outcome == OUTCOME_OK ? send_lines(&sender, objects) : outcome;
    outcome = outcome == OUTCOME_OK ? make_all(cluster, objects) : outcome;
    outcome = outcome == OUTCOME_OK ? call_in_sessions(cluster, objects, "settle", "") : outcome;
    return outcome == OUTCOME_OK ? migration_ask(cluster, MIGRATION_SESSION, end, refused)
                                 : outcome;
}
