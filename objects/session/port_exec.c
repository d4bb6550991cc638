/* Remote execution over plain TCP: `exec NAME BYTES` is followed by BYTES of source, which runs in
 * the session's namespace. answer.h defines the reply. After the source, byte 0x03 interrupts the
 * program.
 *
 * `exec /run/NAME BYTES` gives the program its own session. The reply is `run 1` at once, and
 * `session NAME` when the program starts; the name may have gained a number. Unlike above, a
 * half-close counts as a disconnect.
 *
 * `exec /with-input/NAME BYTES` and `exec /run-with-input/NAME BYTES` add stdin. Both first reply
 * `input 1`, and treat a half-close as a disconnect. When the program reads, the world sends `i
 * MOST` once. As soon as the client has input, it sends `i BYTES` and that many bytes, at most
 * MOST, or `i 0` at EOF. So it never reads its own stdin unless the program asks.
 *
 * `exec /run-as-command/NAME BYTES` is like `/run-with-input/`, with separate stderr and the full
 * exit status. */
#include <stdio.h>
#include <string.h>

#include "objects/core/gates.h"
#include "objects/core/limits.h"
#include "objects/session/answer.h"
#include "objects/session/exec.h"
#include "objects/session/port.h"
#include "objects/session/session.h"
#include "objects/session/viewer.h"

#define INPUT_HEAD_BYTES_MAX 16u

struct request {
    struct exec *exec;  /* NULL: over */
    bool own;           /* the program has a session of its own */
    bool feeds;         /* the client has input for it */
    bool apart;         /* it takes errors apart, and the whole exit status */
    bool asked;         /* for input that has not come */
    bool input_ended;   /* there will be none any more */
    size_t input_bytes; /* of input that comes next: some of it may still be on its way */
};

static const struct form {
    const char *prefix; /* of the name */
    const char *greeting;
    bool own, feeds, apart;
} forms[] = {
    {"/run/", "run 1\n", true, false, false},
    {"/with-input/", "input 1\n", false, true, false},
    {"/run-with-input/", "input 1\n", true, true, false},
    {"/run-as-command/", "input 1\n", true, true, true},
    {"", "", false, false, false},
};

/* --- What the program says -------------------------------------------------------------------- */

static void named(void *client, const char *session)
{
    char line[SESSION_NAME_BYTES_MAX + 8];
    (void)connection_write_whole(client, line,
                                 (size_t)snprintf(line, sizeof line, "session %s\n", session));
}

static bool write_output(void *client, enum exec_stream stream, const char *text, size_t bytes)
{
    const struct request *request = connection_state(client);
    bool is_apart = request->apart && stream == EXEC_ERRORS;
    if (!(is_apart ? answer_errors : answer_output)(client, text, bytes))
        return false;
    connection_send(client);
    return true;
}

static bool ended(void *client, int status)
{
    struct request *request = connection_state(client);
    if (!(request->apart ? answer_status : answer_end)(client, status))
        return false;
    request->exec = NULL;
    return true;
}

static void refused(void *client, const char *reason)
{
    struct connection *connection = client;
    ((struct request *)connection_state(connection))->exec = NULL;
    connection_refuse(connection, reason);
}

static void ask_for_input(void *client)
{
    struct connection *connection = client;
    struct request *request = connection_state(connection);
    char line[INPUT_HEAD_BYTES_MAX];
    if (request->asked || request->input_bytes > 0)
        return;
    int bytes = snprintf(line, sizeof line, "i %u\n", EXEC_ASK_BYTES);
    request->asked = connection_write_whole(connection, line, (size_t)bytes);
    connection_send(connection);
}

static size_t read_input(void *client, char *input, size_t bytes, bool *ended)
{
    struct connection *connection = client;
    struct request *request = connection_state(connection);
    size_t most = bytes < request->input_bytes ? bytes : request->input_bytes;
    size_t taken = connection_peek(connection, 0, input, most);
    connection_take(connection, taken);
    request->input_bytes -= taken;
    *ended = request->input_ended;
    return taken;
}

KEPT(052)
static const struct exec_handler plain = {
    .named = named, .write = write_output, .ended = ended, .refused = refused};
KEPT(053)
static const struct exec_handler feeding = {.named = named,
                                            .write = write_output,
                                            .read = read_input,
                                            .ask = ask_for_input,
                                            .ended = ended,
                                            .refused = refused};

/* --- Connection callbacks --------------------------------------------------------------------- */

static void take_source(struct connection *connection, struct exec *exec)
{
    char piece[512];
    size_t missing, bytes;
    do {
        missing = exec_missing(exec);
        bytes =
            connection_peek(connection, 0, piece, missing < sizeof piece ? missing : sizeof piece);
        connection_take(connection, bytes);
        if (bytes == missing)
            connection_expect(connection, 0);
        exec_feed(exec, piece, bytes);
    } while (bytes > 0 && bytes < missing);
}

/* Behind the source only the key that interrupts means anything. */
static void take_keys(struct connection *connection, struct exec *exec)
{
    char keys[64];
    size_t bytes;
    while ((bytes = connection_peek(connection, 0, keys, sizeof keys)) > 0) {
        connection_take(connection, bytes);
        if (memchr(keys, KEY_INTERRUPT, bytes) != NULL)
            exec_interrupt(exec);
    }
}

enum head { HEAD_TAKEN, HEAD_INCOMPLETE, HEAD_WRONG };

/* `i BYTES` */
static enum head take_input_head(struct connection *connection, struct request *request)
{
    char head[INPUT_HEAD_BYTES_MAX];
    struct word word, number;
    size_t bytes = connection_peek(connection, 0, head, sizeof head), input_bytes;
    const char *end = memchr(head, '\n', bytes);
    if (end == NULL)
        return bytes < sizeof head ? HEAD_INCOMPLETE : HEAD_WRONG;
    struct words words = words_of(head, (size_t)(end - head));
    if (!request->asked || !words_take(&words, &word) || !word_is(word, "i") ||
        !words_take(&words, &number) || !word_number(number, &input_bytes) ||
        input_bytes > EXEC_ASK_BYTES || !words_end(&words))
        return HEAD_WRONG;
    connection_take(connection, (size_t)(end - head) + 1);
    request->asked = false;
    request->input_bytes = input_bytes;
    request->input_ended = input_bytes == 0;
    return HEAD_TAKEN;
}

/* Behind the source of a client that has input that comes, and before or behind it the key that
 * interrupts. */
static void take_input(struct connection *connection, struct request *request)
{
    enum head head = HEAD_TAKEN;
    char next;
    while (head == HEAD_TAKEN && connection_peek(connection, request->input_bytes, &next, 1) == 1) {
        if (next == KEY_INTERRUPT) {
            connection_cut(connection, request->input_bytes, 1);
            exec_interrupt(request->exec);
        } else {
            head = request->input_bytes > 0 ? HEAD_WRONG : take_input_head(connection, request);
        }
    }
    if (head == HEAD_WRONG)
        connection_refuse(connection, "what came behind the source is neither the key that "
                                      "interrupts nor input that was asked for");
    else
        exec_arrived(request->exec);
}

static void arrived(struct connection *connection)
{
    struct request *request = connection_state(connection);
    if (request->exec != NULL && exec_missing(request->exec) > 0)
        take_source(connection, request->exec);
    if (request->exec == NULL)
        return;
    bool whole = exec_missing(request->exec) == 0;
    if (whole && request->feeds)
        take_input(connection, request);
    else if (whole)
        take_keys(connection, request->exec);
    if (!connection_peer_closed(connection))
        return;
    if (whole && !request->own && !request->feeds)
        exec_doubt(request->exec);
    else
        connection_close(connection);
}

static void writable(struct connection *connection)
{
    struct request *request = connection_state(connection);
    if (request->exec != NULL)
        exec_ready(request->exec);
}

static void expired(struct connection *connection)
{
    connection_refuse(connection, "the source did not come");
}

static void gone(struct connection *connection)
{
    struct request *request = connection_state(connection);
    if (request->exec != NULL)
        exec_leave(request->exec);
}

/* --- The first line --------------------------------------------------------------------------- */

/* NAME BYTES */
static bool parse(struct words words, struct word *name, size_t *bytes)
{
    struct word number;
    return words_take(&words, name) && words_take(&words, &number) && word_number(number, bytes) &&
           words_end(&words);
}

static bool matches(struct words words)
{
    struct word name;
    size_t bytes;
    return session_language(NULL) != NULL && parse(words, &name, &bytes);
}

static struct exec *open_beside(struct word name, size_t bytes, const struct exec_handler *handler,
                                void *connection, const char **refusal)
{
    struct session *session = session_find_or_create(name.text, name.bytes, refusal);
    return session == NULL ? NULL : exec_open(session, bytes, handler, connection, refusal);
}

static void begin(struct connection *connection, struct words words)
{
    struct request *request = connection_state(connection);
    const struct form *form = forms;
    struct word name;
    size_t bytes = 0;
    const char *refusal;
    (void)parse(words, &name, &bytes);
    while (!word_skip(&name, form->prefix))
        form++;
    request->own = form->own;
    request->feeds = form->feeds;
    request->apart = form->apart;
    (void)connection_write_whole(connection, form->greeting, strlen(form->greeting));
    request->exec = (form->own ? exec_open_own : open_beside)(
        name, bytes, form->feeds ? &feeding : &plain, connection, &refusal);
    if (request->exec == NULL) {
        connection_refuse(connection, refusal);
        return;
    }
    connection_expect(connection, VIEWER_SOURCE_MS);
    if (bytes == 0)
        take_source(connection, request->exec);
}

extern const struct port_service port_exec;

const struct port_service port_exec = {.word = "exec",
                                       .for_programs = true,
                                       .matches = matches,
                                       .begin = begin,
                                       .arrived = arrived,
                                       .writable = writable,
                                       .expired = expired,
                                       .say = answer_refusal,
                                       .gone = gone};
