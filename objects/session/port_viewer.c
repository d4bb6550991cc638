/* Viewers over plain TCP: `session NAME` and `terminal NAME [COLSxROWS]`. A thin adapter between
 * port.h and viewer.h.
 *
 * Output to a terminal starts with ESC [ ? 7000 l, which terminals ignore. It announces that the
 * client may send window sizes in band: byte 0xff, COLSxROWS and a newline. UTF-8 never contains
 * that byte; if anything else follows it, it is ordinary input. */
#include <assert.h>
#include <stdint.h>
#include <string.h>

#include "objects/core/gates.h"
#include "objects/core/limits.h"
#include "objects/session/port.h"
#include "objects/session/session.h"
#include "objects/session/viewer.h"

static_assert(sizeof(struct viewer) <= PORT_STATE_BYTES, "a viewer fits beside its connection");

#define SIZE_MARK 0xff
#define SIZE_BYTES_MAX 12 /* the mark, 9999x9999, the newline */
#define SIZE_INCOMPLETE SIZE_MAX

/* --- In-band window sizes --------------------------------------------------------------------- */

/* The length of the size that begins with the mark at `from`; 0: it is a key. */
static size_t size_at(const struct connection *connection, size_t from, unsigned *columns,
                      unsigned *rows)
{
    char text[SIZE_BYTES_MAX];
    size_t bytes = connection_peek(connection, from, text, sizeof text);
    size_t length = 1;
    while (length < bytes && strchr("0123456789x", text[length]) != NULL && text[length] != 0)
        length++;
    if (length == bytes)
        return bytes < sizeof text && !connection_peer_closed(connection) ? SIZE_INCOMPLETE : 0;
    struct word size = {.text = text + 1, .bytes = length - 1};
    return text[length] == '\n' && word_size(size, columns, rows) ? length + 1 : 0;
}

static void take_sizes(struct connection *connection, struct viewer *viewer)
{
    char keys[256];
    size_t at = 0, bytes;
    while ((bytes = connection_peek(connection, at, keys, sizeof keys)) > 0) {
        unsigned columns, rows;
        const char *mark = memchr(keys, SIZE_MARK, bytes);
        if (mark == NULL) {
            at += bytes;
            continue;
        }
        at += (size_t)(mark - keys);
        size_t length = size_at(connection, at, &columns, &rows);
        if (length == SIZE_INCOMPLETE)
            return;
        if (length == 0) {
            at++;
            continue;
        }
        connection_cut(connection, at, length);
        viewer_resize(viewer, columns, rows);
    }
}

/* --- What a viewer does ----------------------------------------------------------------------- */

static size_t typed(const struct viewer *viewer, size_t from, char *keys, size_t bytes)
{
    const struct connection *connection = connection_of_state(viewer);
    size_t count = connection_peek(connection, from, keys, bytes);
    const char *mark = viewer->terminal ? memchr(keys, SIZE_MARK, count) : NULL;
    unsigned columns, rows;
    /* What comes behind a size of which a part is missing waits for it. */
    if (mark != NULL &&
        size_at(connection, from + (size_t)(mark - keys), &columns, &rows) == SIZE_INCOMPLETE)
        return (size_t)(mark - keys);
    return count;
}

static void take(struct viewer *viewer, size_t bytes)
{
    connection_take(connection_of_state(viewer), bytes);
}

static size_t show(struct viewer *viewer, const char *text, size_t bytes)
{
    return connection_write(connection_of_state(viewer), text, bytes);
}

static void send_shown(struct viewer *viewer)
{
    connection_send(connection_of_state(viewer));
}

static void end(struct viewer *viewer)
{
    connection_close(connection_of_state(viewer));
}

KEPT(034)
static const struct viewer_handler plain = {
    .typed = typed, .take = take, .show = show, .send = send_shown, .end = end};

/* --- Connection callbacks --------------------------------------------------------------------- */

static void arrived(struct connection *connection)
{
    struct viewer *viewer = connection_state(connection);
    if (viewer->terminal)
        take_sizes(connection, viewer);
    if (connection_peer_closed(connection))
        viewer_typed_last(viewer);
    else
        viewer_typed(viewer);
}

static void writable(struct connection *connection)
{
    viewer_ready(connection_state(connection));
}

static void gone(struct connection *connection)
{
    viewer_detach(connection_state(connection));
}

/* A half-closed viewer may have gone, which shows only when its session prints. */
static bool is_expendable(struct connection *connection)
{
    return connection_peer_closed(connection);
}

/* --- First lines ------------------------------------------------------------------------------ */

/* NAME [COLSxROWS] */
static bool parse(struct words words, struct word *name, unsigned *columns, unsigned *rows)
{
    struct word size;
    if (!words_take(&words, name))
        return false;
    return !words_take(&words, &size) || (word_size(size, columns, rows) && words_end(&words));
}

static void begin(struct connection *connection, struct words words, bool terminal)
{
    struct viewer *viewer = connection_state(connection);
    struct word name;
    const char *refusal;
    *viewer = (struct viewer){.handler = &plain, .terminal = terminal};
    (void)parse(words, &name, &viewer->columns, &viewer->rows);
    struct session *session = session_find_or_create(name.text, name.bytes, &refusal);
    if (session == NULL) {
        connection_refuse(connection, refusal);
        return;
    }
    if (terminal)
        (void)connection_write_whole(connection, "\x1b[?7000l", 8);
    viewer_attach(viewer, session);
}

static bool session_matches(struct words words)
{
    struct word name;
    return words_take(&words, &name) && words_end(&words);
}

static void session_begin(struct connection *connection, struct words words)
{
    begin(connection, words, false);
}

static bool terminal_matches(struct words words)
{
    struct word name;
    unsigned columns, rows;
    return parse(words, &name, &columns, &rows);
}

static void terminal_begin(struct connection *connection, struct words words)
{
    begin(connection, words, true);
}

extern const struct port_service port_session, port_terminal;

const struct port_service port_session = {.word = "session",
                                          .matches = session_matches,
                                          .begin = session_begin,
                                          .arrived = arrived,
                                          .writable = writable,
                                          .gone = gone,
                                          .is_expendable = is_expendable};
const struct port_service port_terminal = {.word = "terminal",
                                           .matches = terminal_matches,
                                           .begin = terminal_begin,
                                           .arrived = arrived,
                                           .writable = writable,
                                           .gone = gone,
                                           .is_expendable = is_expendable};
