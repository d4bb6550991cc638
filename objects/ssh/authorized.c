#include "objects/ssh/authorized.h"

#include <stdio.h>
#include <string.h>

#include <sodium.h>

#include "objects/core/abi_calls.h"
#include "objects/core/console.h"
#include "objects/core/language.h"
#include "objects/core/limits.h"
#include "objects/core/storage.h"
#include "objects/core/threads.h"
#include "objects/session/session.h"
#include "objects/ssh/authorized_line.h"
#include "objects/ssh/owner.h"
#include "objects/ssh/wire.h"

#define LIST_PATH "ssh/authorized_keys"
#define LIST_NAME "root.ssh.authorized_keys"

struct fingerprint {
    uint8_t sha256[crypto_hash_sha256_BYTES];
};

/* A line that does not count, though it has a key. */
struct refusal {
    struct fingerprint key;
    char sentence[AUTHORIZED_SENTENCE_BYTES_MAX];
};

struct list {
    struct fingerprint content; /* of the text that it was read from */
    size_t count, refusal_count;
    struct fingerprint keys[AUTHORIZED_KEYS_MAX];
    struct refusal refusals[AUTHORIZED_REFUSALS_MAX]; /* the first ones */
};

static struct list lists[2]; /* one answers while the other one is read */
static const struct list *current = &lists[0];
static uint32_t asked, answered; /* numbers of authorized_read */
static bool reading;

/* --- Reading the list, in a thread ------------------------------------------------------------ */

/* A line, or as much of it as counts. */
struct line {
    unsigned number;
    size_t bytes; /* more than there is room for: it is too long */
    char text[AUTHORIZED_LINE_BYTES_MAX];
};

static struct fingerprint fingerprint_of_key(const uint8_t *key, size_t bytes)
{
    struct fingerprint fingerprint;
    (void)crypto_hash_sha256(fingerprint.sha256, key, bytes);
    return fingerprint;
}

static void refuse_line(struct list *list, unsigned number, const char *why, const uint8_t *key,
                        size_t key_bytes)
{
    struct refusal refusal;
    char line[sizeof refusal.sentence + 8];
    (void)snprintf(refusal.sentence, sizeof refusal.sentence,
                   "line %u of " LIST_NAME " does not count: %s", number, why);
    (void)snprintf(line, sizeof line, "ssh: %s", refusal.sentence);
    console_log(line);
    if (key_bytes > 0 && list->refusal_count < AUTHORIZED_REFUSALS_MAX) {
        refusal.key = fingerprint_of_key(key, key_bytes);
        list->refusals[list->refusal_count++] = refusal;
    }
}

static void take_line(struct list *list, const struct line *line)
{
    static uint8_t key[AUTHORIZED_LINE_BYTES_MAX];
    size_t key_bytes = 0;
    const char *why = "it is longer than any key";
    enum status status = STATUS_INVALID;
    if (line->bytes <= sizeof line->text)
        status = authorized_line_parse(line->text, line->bytes, key, &key_bytes, &why);
    if (status == STATUS_OK && list->count == AUTHORIZED_KEYS_MAX) {
        status = STATUS_FULL;
        why = "there are too many keys before it";
    }
    if (status == STATUS_OK)
        list->keys[list->count++] = fingerprint_of_key(key, key_bytes);
    else if (status != STATUS_EMPTY)
        refuse_line(list, line->number, why, key, key_bytes);
}

static void take_keys(struct list *list, const struct storage_file *file)
{
    static struct line line;
    char piece[1024];
    size_t offset = 0, bytes;
    line.number = 1;
    line.bytes = 0;
    while ((bytes = storage_read(file, offset, piece, sizeof piece)) > 0) {
        offset += bytes;
        for (size_t i = 0; i < bytes; i++) {
            if (piece[i] == '\n') {
                take_line(list, &line);
                line.number++;
                line.bytes = 0;
            } else if (line.bytes++ < sizeof line.text) {
                line.text[line.bytes - 1] = piece[i];
            }
        }
    }
    take_line(list, &line);
}

static struct fingerprint fingerprint_of(const struct storage_file *file)
{
    struct fingerprint content;
    crypto_hash_sha256_state state;
    uint8_t piece[1024];
    size_t offset = 0, bytes;
    (void)crypto_hash_sha256_init(&state);
    while ((bytes = storage_read(file, offset, piece, sizeof piece)) > 0) {
        offset += bytes;
        (void)crypto_hash_sha256_update(&state, piece, bytes);
    }
    (void)crypto_hash_sha256_final(&state, content.sha256);
    return content;
}

/* What was read and told before is not read and told again. */
static void take_list(const struct storage_file *file)
{
    struct list *next = &lists[current == &lists[0]];
    struct fingerprint content = {{0}};
    if (file != NULL)
        content = fingerprint_of(file);
    if (memcmp(&content, &current->content, sizeof content) == 0)
        return;
    next->content = content;
    next->count = next->refusal_count = 0;
    if (file != NULL)
        take_keys(next, file);
    current = next;
}

static void read_list(void *unused)
{
    (void)unused;
    struct storage_file *file = NULL;
    enum status status = storage_open(LIST_PATH, sizeof LIST_PATH - 1, &file);
    if (status == STATUS_OK)
        status = storage_snapshot(file, &file);
    if (status == STATUS_OK) {
        take_list(file);
    } else if (status == STATUS_NOT_FOUND) {
        take_list(NULL);
    } else {
        char sentence[200];
        (void)snprintf(sentence, sizeof sentence,
                       "ssh: " LIST_NAME " cannot be read, so the keys that it had last count: %s",
                       status_sentence(status));
        console_log(sentence);
    }
}

static void run_reader(void *unused)
{
    struct session *session = session_current();
    while (answered != asked) {
        uint32_t number = asked;
        session_language(session)->serve(session, read_list, unused);
        answered = number;
    }
    reading = false;
}

/* --- The interface ---------------------------------------------------------------------------- */

uint32_t authorized_read(void)
{
    const char *refusal;
    asked++;
    if (reading)
        return asked;
    struct session *session = session_find_or_create("main", 4, &refusal);
    reading = session != NULL && thread_create(THREAD_EXEC, run_reader, NULL, session) != NULL;
    if (!reading) {
        console_log("ssh: " LIST_NAME " is not read again, so the keys that it had last count: as "
                    "many programs run as can");
        answered = asked;
    }
    return asked;
}

bool authorized_was_read(uint32_t number)
{
    return (int32_t)(answered - number) >= 0;
}

const char authorized_how[] =
    "No key of yours may enter this world. `eidolon ssh DIR` has the key of the cluster's "
    "owner;\r\nfurther ones stand in root.ssh.authorized_keys, one a line.\r\n";

bool authorized_key(const char *login, const uint8_t *key_blob, size_t key_bytes,
                    struct ssh_grant *grant)
{
    (void)login, (void)grant; /* a key opens every session */
    if (owner_has_key(key_blob, key_bytes))
        return true;
    struct fingerprint key = fingerprint_of_key(key_blob, key_bytes);
    for (size_t i = 0; i < current->count; i++) {
        if (memcmp(&current->keys[i], &key, sizeof key) == 0)
            return true;
    }
    return false;
}

const char *authorized_why_not(const uint8_t *key_blob, size_t key_bytes)
{
    struct fingerprint key = fingerprint_of_key(key_blob, key_bytes);
    for (size_t i = 0; i < current->refusal_count; i++) {
        if (memcmp(&current->refusals[i].key, &key, sizeof key) == 0)
            return current->refusals[i].sentence;
    }
    return NULL;
}
