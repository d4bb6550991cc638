/* Programs for a client that knows no frames, such as `nc`.
 *
 * The first line is `run PROGRAM ARGUMENT...`; quotes keep blanks together, and words NAME=VALUE before
 * the program are its environment. The connection is its input, and its output with its errors. It
 * ends with the program.
 *
 * `exec /files 1`, the first line of `eidolon put` and `get`, runs the world's own server of files so. */
#include <stdlib.h>
#include <string.h>

#include "objects/core/gates.h"
#include "objects/session/port.h"
#include "objects/world/boot/system.h"
#include "objects/world/login/file_server.h"
#include "objects/world/port/answer.h"
#include "objects/world/run/limits.h"
#include "objects/world/run/run.h"

struct request {
    struct run *run; /* NULL: over */
};

static struct run *run_of(struct connection *connection)
{
    return ((struct request *)connection_state(connection))->run;
}

static size_t output(void *connection, bool errors, const char *text, size_t bytes)
{
    (void)errors;
    if (!connection_write_whole(connection, text, bytes))
        return 0;
    connection_send(connection);
    return bytes;
}

static bool ended(void *connection, int status)
{
    (void)status;
    ((struct request *)connection_state(connection))->run = NULL;
    connection_close(connection);
    return true;
}

/* What came stays with the connection until the program wants it. */
static void ask(void *connection, size_t bytes_max)
{
    char input[PORT_PIECE_BYTES];
    size_t bytes, taken = 0;
    (void)bytes_max; /* no signal can wait behind this input, so it may fill the pipe */
    while ((bytes = connection_peek(connection, 0, input, sizeof input)) > 0) {
        size_t part = run_type(run_of(connection), input, bytes);
        connection_take(connection, part);
        if (part == sizeof input)
            connection_widen(connection);
        taken += part;
        if (part < bytes)
            return;
    }
    if (taken == 0 && connection_peer_closed(connection))
        run_end_input(run_of(connection));
}

KEPT(029)
static const struct run_handler run_handler_plain = {
    .merged = true, .output = output, .ended = ended, .ask = ask};

/* --- The first line --------------------------------------------------------------------------- */

/* As run.h has it. Returns its bytes, at most three for each of the line's and two more. */
static size_t write_request(const char *line, const char *end, char *launch_request)
{
    char *to = launch_request;
    bool in_front = true;
    while (line < end) {
        if (*line == ' ') {
            line++;
            continue;
        }
        bool is_quoted = *line == '\'' || *line == '"';
        char quote = ' ';
        if (is_quoted)
            quote = *line++;
        const char *stop = memchr(line, quote, (size_t)(end - line));
        size_t bytes = (size_t)((stop == NULL ? end : stop) - line);
        in_front = in_front && memchr(line, '=', bytes) != NULL;
        *to++ = in_front ? 'e' : 'a';
        memcpy(to, line, bytes);
        to += bytes;
        *to++ = 0;
        line += bytes + (stop != NULL);
    }
    return (size_t)(to - launch_request);
}

static void begin_run(struct connection *connection, char *launch_request, size_t bytes)
{
    struct request *request = connection_state(connection);
    if (launch_request != NULL)
        request->run = run_begin(&run_handler_plain, connection, launch_request, bytes);
    if (request->run == NULL)
        connection_refuse(connection, RUN_NO_PLACE);
}

static bool matches(struct words words)
{
    return !words_end(&words);
}

static void begin(struct connection *connection, struct words words)
{
    char *launch_request = malloc((size_t)(words.end - words.at) * 3 + 2);
    begin_run(connection, launch_request,
              launch_request == NULL ? 0 : write_request(words.at, words.end, launch_request));
}

static bool matches_files(struct words words)
{
    struct word name, version;
    return words_take(&words, &name) && word_is(name, "/files") && words_take(&words, &version) &&
           word_is(version, "1") && words_end(&words);
}

static void begin_files(struct connection *connection, struct words words)
{
    static const char server[] = "a" FILE_SERVER_PATH "\0afiles";
    (void)words;
    if (!system_is_there()) {
        connection_refuse(connection, SYSTEM_MISSING);
        return;
    }
    char *launch_request = file_server_provide() ? malloc(sizeof server) : NULL;
    if (launch_request != NULL)
        memcpy(launch_request, server, sizeof server);
    begin_run(connection, launch_request, sizeof server);
}

static void arrived(struct connection *connection)
{
    (void)connection; /* runs_poll looks */
}

static void gone(struct connection *connection)
{
    if (run_of(connection) != NULL)
        run_leave(run_of(connection));
}

extern const struct port_service port_plain, port_system_files;

KEPT(028)
const struct port_service port_plain = {.word = "run",
                                        .matches = matches,
                                        .begin = begin,
                                        .arrived = arrived,
                                        .writable = arrived,
                                        .gone = gone,
                                        .sends_bulk = true};

const struct port_service port_system_files = {.word = "exec",
                                               .for_programs = true,
                                               .matches = matches_files,
                                               .begin = begin_files,
                                               .arrived = arrived,
                                               .writable = arrived,
                                               .say = service_refuse,
                                               .gone = gone,
                                               .sends_bulk = true};
