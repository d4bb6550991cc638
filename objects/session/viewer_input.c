#include <string.h>

#include "objects/session/input.h"
#include "objects/session/session.h"
#include "objects/session/viewers.h"

#define CHUNK_BYTES 256
#define NOT_FOUND SIZE_MAX

/* Keys that wait, up to the first one of `wanted` with it; NOT_FOUND: none is among the *count that
 * wait. */
static size_t find_key(const struct viewer *viewer, const char *wanted, size_t *count)
{
    char keys[CHUNK_BYTES];
    size_t at = 0, bytes;
    do {
        bytes = viewer->handler->typed(viewer, at, keys, sizeof keys);
        size_t before = bytes;
        for (const char *key = wanted; *key != 0; key++) {
            const char *found = memchr(keys, *key, before);
            before = found == NULL ? before : (size_t)(found - keys);
        }
        if (before < bytes)
            return at + before + 1;
        at += bytes;
    } while (bytes == sizeof keys);
    *count = at;
    return NOT_FOUND;
}

static void take(struct viewer *viewer, size_t bytes)
{
    viewer->handler->take(viewer, bytes);
    if (viewer->typed_last)
        viewer_ready(viewer); /* it may be over now */
}

/* Enter is a carriage return, a newline, or the first with the second or a zero behind it, as telnet
 * sends it; that may come later. */
static void drop_rest_of_enter(struct viewer *viewer)
{
    char key;
    if (!viewer->returned || viewer->handler->typed(viewer, 0, &key, 1) == 0)
        return;
    viewer->returned = false;
    if (key == '\n' || key == 0)
        take(viewer, 1);
}

static void enter_taken(struct viewer *viewer, char key)
{
    viewer->returned = key == '\r';
    drop_rest_of_enter(viewer);
}

/* --- Interrupts ------------------------------------------------------------------------------- */

/* While something runs, the key that interrupts it is found behind whatever was typed before, which
 * is thrown away. */
static void look_for_interrupt(struct viewer *viewer)
{
    static const char interrupt[] = {KEY_INTERRUPT, 0};
    size_t count, through;
    bool found = false;
    while (session_is_busy(viewer->session) &&
           (through = find_key(viewer, interrupt, &count)) != NOT_FOUND) {
        take(viewer, through);
        found = true;
    }
    if (found)
        (void)session_interrupt(viewer->session);
}

void viewers_look_for_interrupts(struct session *session)
{
    for (struct viewer *viewer = viewers_next(session, NULL); viewer != NULL;
         viewer = viewers_next(session, viewer))
        look_for_interrupt(viewer);
}

void viewer_typed(struct viewer *viewer)
{
    if (viewer->session == NULL)
        return;
    drop_rest_of_enter(viewer);
    look_for_interrupt(viewer);
    session_input_arrived(viewer->session);
}

/* --- Lines and keys --------------------------------------------------------------------------- */

/* Bytes of the viewer's first line that can be taken now, with its newline; 0: none yet. A line
 * that is too long is taken in parts. */
static size_t whole_line_bytes(const struct viewer *viewer)
{
    size_t count = 0, through = find_key(viewer, "\r\n", &count);
    if (through != NOT_FOUND)
        return through;
    return viewer->typed_last || viewer->discards || count > VIEWER_LINE_BYTES_MAX + 1 ? count : 0;
}

static char key_at(const struct viewer *viewer, size_t at)
{
    char key = 0;
    (void)viewer->handler->typed(viewer, at, &key, 1);
    return key;
}

/* Take the first line, or a part of one that is too long, away. */
static enum input_kind take_line(struct viewer *viewer, char *line, size_t *bytes)
{
    size_t whole = whole_line_bytes(viewer), length = whole;
    char last = key_at(viewer, whole - 1);
    bool rest = viewer->discards, ended = last == '\n' || last == '\r';
    if (ended)
        length--;
    bool fits = length <= VIEWER_LINE_BYTES_MAX;
    if (fits && !rest)
        *bytes = viewer->handler->typed(viewer, 0, line, length);
    viewer->discards = (rest || !fits) && !ended;
    take(viewer, whole);
    enter_taken(viewer, last);
    if (rest)
        return INPUT_NONE;
    return fits ? INPUT_LINE : INPUT_TOO_LONG;
}

static bool has_input(const struct viewer *viewer, bool keys)
{
    char first;
    if (viewer->handler->typed(viewer, 0, &first, 1) == 0)
        return false;
    return keys || viewer->discards || viewer->terminal || first == KEY_INTERRUPT ||
           whole_line_bytes(viewer) > 0;
}

static struct viewer *next_typist(const struct session *session, const struct viewer *previous,
                                  bool keys)
{
    struct viewer *viewer = viewers_next(session, previous);
    while (viewer != NULL && !has_input(viewer, keys))
        viewer = viewers_next(session, viewer);
    return viewer;
}

bool session_input_waits(const struct session *session, bool keys)
{
    return next_typist(session, NULL, keys) != NULL;
}

enum input_kind session_take_input(struct session *session, bool keys, int *key, char *line,
                                   size_t *bytes, struct viewer **from)
{
    struct viewer *viewer = next_typist(session, NULL, keys);
    if (viewer == NULL)
        return INPUT_NONE;
    *from = viewer;
    char first = key_at(viewer, 0);
    if (viewer->discards || !(viewer->terminal || keys || first == KEY_INTERRUPT)) {
        enum input_kind input = take_line(viewer, line, bytes);
        viewer->line_runs = viewer->line_runs || input == INPUT_LINE;
        return input;
    }
    *key = (unsigned char)first;
    take(viewer, 1);
    if (viewer->terminal)
        enter_taken(viewer, first);
    return INPUT_KEY;
}

size_t session_take_keys(struct session *session, char *keys, size_t bytes)
{
    struct viewer *viewer = bytes == 0 ? NULL : next_typist(session, NULL, true);
    if (viewer == NULL)
        return 0;
    size_t typed = viewer->handler->typed(viewer, 0, keys, bytes);
    take(viewer, typed);
    return typed;
}

bool session_has_terminal(const struct session *session)
{
    const struct viewer *viewer = viewers_next(session, NULL);
    while (viewer != NULL && !viewer->terminal)
        viewer = viewers_next(session, viewer);
    return viewer != NULL;
}
