/* The protocol of `eidolon shell` and `eidolon run`.
 *
 * The client sends `program BYTES` and a launch request (run.h). The world replies `p 1` (protocol
 * version), then frames: a line, followed by BYTES of payload if it has any.
 *
 *   o BYTES    stdout            i MOST     requests one input frame of at most MOST bytes
 *   e BYTES    stderr            x STATUS   the program exited
 *   r BYTES    error message     k SIGNAL   the program was killed
 *
 * The client sends:
 *
 *   i BYTES       requested input; 0: end of file
 *   s SIGNAL      for the program and its group
 *   w COLSxROWS   new terminal size
 *
 * It sends only requested input, so signals are never delayed. Once it has sent a large frame,
 * several requests can be open. Closing its end disconnects it. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/gates.h"
#include "objects/session/port.h"
#include "objects/world/boot/system.h"
#include "objects/world/port/limits.h"
#include "objects/world/run/limits.h"
#include "objects/world/run/run.h"

#define SIGNALS_END 65

struct request {
    char *launch_request; /* until it is whole */
    size_t request_bytes, taken;
    struct run *run;    /* NULL: over, or it has not begun */
    uint8_t asked;      /* open requests for input */
    bool is_bulk;       /* a frame of PORT_BULK_BYTES has come */
    bool lingers;       /* over, but requested input is on its way */
    size_t input_bytes; /* that come next */
};

/* --- Frames to the client --------------------------------------------------------------------- */

static bool say_frame(struct connection *connection, char kind, const char *text, size_t bytes)
{
    char frame[PORT_HEAD_BYTES_MAX + PORT_PIECE_BYTES]; /* in one piece, whole or not at all */
    size_t head = (size_t)snprintf(frame, PORT_HEAD_BYTES_MAX, "%c %u\n", kind, (unsigned)bytes);
    memcpy(frame + head, text, bytes);
    if (!connection_write_whole(connection, frame, head + bytes))
        return false;
    connection_send(connection);
    return true;
}

static bool say_number(struct connection *connection, char kind, unsigned number)
{
    char line[PORT_HEAD_BYTES_MAX];
    int bytes = snprintf(line, sizeof line, "%c %u\n", kind, number);
    if (!connection_write_whole(connection, line, (size_t)bytes))
        return false;
    connection_send(connection);
    return true;
}

static size_t output(void *connection, bool errors, const char *text, size_t bytes)
{
    return say_frame(connection, errors ? 'e' : 'o', text, bytes) ? bytes : 0;
}

static unsigned frames_due(const struct request *request)
{
    return (unsigned)request->asked + (request->input_bytes > 0);
}

static void take_frames(struct connection *connection, struct request *request);

static void ask(void *connection, size_t room)
{
    struct request *request = connection_state(connection);
    const size_t bytes = room < PORT_INPUT_BYTES ? room : PORT_INPUT_BYTES;
    const size_t ahead = room < PORT_INPUT_PIPE_BYTES_MAX ? room : PORT_INPUT_PIPE_BYTES_MAX;
    const size_t frames = request->is_bulk ? ahead / bytes : 1;
    const bool is_due = frames_due(request) <= frames / 2; /* together, as output ends an epoch */
    while (is_due && frames_due(request) < frames && say_number(connection, 'i', (unsigned)bytes))
        request->asked++;
    if (request->input_bytes > 0) /* it waits if the program has shrunk its pipe */
        take_frames(connection, request);
}

/* Input that reaches a closed connection resets it, and the client would lose the last output. */
static void close_when_quiet(struct connection *connection, struct request *request)
{
    request->lingers = request->is_bulk && frames_due(request) > 0;
    if (!request->lingers)
        connection_close(connection);
}

static bool ended(void *connection, int status)
{
    struct request *request = connection_state(connection);
    unsigned signal = (unsigned)status & 127;
    if (!say_number(connection, signal != 0 ? 'k' : 'x',
                    signal != 0 ? signal : (unsigned)status >> 8 & 255))
        return false;
    request->run = NULL;
    close_when_quiet(connection, request);
    return true;
}

KEPT(027)
static const struct run_handler run_handler_framed = {.output = output, .ended = ended, .ask = ask};

static void say(struct connection *connection, const char *sentence)
{
    (void)say_frame(connection, 'r', sentence, strlen(sentence));
}

/* --- What it says ----------------------------------------------------------------------------- */

static void take_request(struct connection *connection, struct request *request)
{
    size_t bytes = connection_peek(connection, 0, request->launch_request + request->taken,
                                   request->request_bytes - request->taken);
    connection_take(connection, bytes);
    request->taken += bytes;
    if (request->taken < request->request_bytes)
        return;
    char *launch_request = request->launch_request;
    request->launch_request = NULL;
    connection_expect(connection, 0);
    request->run =
        run_begin(&run_handler_framed, connection, launch_request, request->request_bytes);
    if (request->run == NULL)
        connection_refuse(connection, RUN_NO_PLACE);
}

static void take_input(struct connection *connection, struct request *request)
{
    char input[PORT_PIECE_BYTES];
    size_t bytes, taken = 1;
    while (request->input_bytes > 0 && taken > 0) {
        size_t most = request->input_bytes < sizeof input ? request->input_bytes : sizeof input;
        bytes = connection_peek(connection, 0, input, most);
        taken = bytes == 0 || request->lingers ? bytes : run_type(request->run, input, bytes);
        connection_take(connection, taken);
        request->input_bytes -= taken;
        if (taken > 0 && request->is_bulk)
            connection_widen(connection);
    }
}

/* The line of a frame. False: it has no such meaning. */
static bool take_line(struct request *request, struct words words)
{
    struct word kind, value;
    size_t number = 0;
    unsigned columns, rows;
    if (!words_take(&words, &kind) || !words_take(&words, &value) || !words_end(&words))
        return false;
    if (word_is(kind, "w") && word_size(value, &columns, &rows)) {
        if (!request->lingers)
            run_resize(request->run, columns, rows);
        return true;
    }
    if (!word_number(value, &number))
        return false;
    if (word_is(kind, "s") && number > 0 && number < SIGNALS_END) {
        if (!request->lingers)
            run_signal(request->run, (int)number);
        return true;
    }
    if (!word_is(kind, "i") || request->asked == 0 || number > PORT_INPUT_BYTES)
        return false;
    request->asked--;
    request->input_bytes = number;
    request->is_bulk |= number >= PORT_BULK_BYTES;
    if (number == 0 && !request->lingers)
        run_end_input(request->run);
    if (number >= PORT_BULK_BYTES && !request->lingers)
        run_widen_input(request->run);
    return true;
}

static void take_frames(struct connection *connection, struct request *request)
{
    char line[PORT_HEAD_BYTES_MAX];
    for (;;) {
        take_input(connection, request);
        size_t bytes =
            request->input_bytes > 0 ? 0 : connection_peek(connection, 0, line, sizeof line);
        const char *end = memchr(line, '\n', bytes);
        if (end == NULL && bytes < sizeof line)
            return;
        if (end == NULL || !take_line(request, words_of(line, (size_t)(end - line)))) {
            connection_refuse(connection, "the program's client sent an invalid request");
            return;
        }
        connection_take(connection, (size_t)(end - line) + 1);
    }
}

static void arrived(struct connection *connection)
{
    struct request *request = connection_state(connection);
    if (request->launch_request != NULL)
        take_request(connection, request);
    if (request->run != NULL || request->lingers)
        take_frames(connection, request);
    if (request->lingers)
        close_when_quiet(connection, request);
    if (connection_peer_closed(connection))
        connection_close(connection);
}

static void writable(struct connection *connection)
{
    (void)connection; /* runs_poll looks */
}

static void expired(struct connection *connection)
{
    connection_refuse(connection, "what the program shall be did not come");
}

static void gone(struct connection *connection)
{
    struct request *request = connection_state(connection);
    free(request->launch_request);
    if (request->run != NULL)
        run_leave(request->run);
}

/* --- The first line --------------------------------------------------------------------------- */

static bool matches(struct words words)
{
    struct word bytes;
    size_t number;
    return words_take(&words, &bytes) && word_number(bytes, &number) && words_end(&words);
}

static void begin(struct connection *connection, struct words words)
{
    struct request *request = connection_state(connection);
    struct word bytes;
    (void)words_take(&words, &bytes);
    (void)word_number(bytes, &request->request_bytes);
    if (request->request_bytes > 0 && request->request_bytes <= PORT_REQUEST_BYTES_MAX)
        request->launch_request = malloc(request->request_bytes);
    (void)say_number(connection, 'p', 1);
    if (!system_is_there())
        connection_refuse(connection, SYSTEM_MISSING);
    else if (request->launch_request == NULL)
        connection_refuse(connection, "its arguments and environment are too long");
    else
        connection_expect(connection, PORT_TIMEOUT_MS);
}

extern const struct port_service port_program;

KEPT(026)
const struct port_service port_program = {.word = "program",
                                          .for_programs = true,
                                          .matches = matches,
                                          .begin = begin,
                                          .arrived = arrived,
                                          .writable = writable,
                                          .expired = expired,
                                          .say = say,
                                          .gone = gone,
                                          .sends_bulk = true};
