#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/core/language.h"
#include "objects/core/threads.h"
#include "objects/session/screen.h"
#include "objects/session/session.h"
#include "objects/session/viewers.h"

#define NS_PER_MS 1000000ull

enum escape_state { ESCAPE_NONE, ESCAPE_BEGUN, ESCAPE_SEQUENCE };

/* --- What a viewer is shown ------------------------------------------------------------------- */

/* Leave out what the viewer typed itself: at a skipped range go past it, before one end the piece
 * there. */
static size_t apply_skips(struct viewer *viewer, size_t bytes)
{
    while (viewer->skip_count > 0) {
        uint64_t from = viewer->skips[0].from, to = viewer->skips[0].to;
        if (viewer->shown < from)
            return from - viewer->shown < bytes ? (size_t)(from - viewer->shown) : bytes;
        viewer->skip_count--;
        memmove(viewer->skips, viewer->skips + 1, viewer->skip_count * sizeof viewer->skips[0]);
        if (viewer->shown < to) {
            viewer->shown = to;
            return 0;
        }
    }
    return bytes;
}

void viewer_skip(struct viewer *viewer, uint64_t from, uint64_t to)
{
    if (viewer->skip_count == VIEWER_SKIPS_MAX)
        viewer_show(viewer);
    if (viewer->skip_count < VIEWER_SKIPS_MAX) {
        viewer->skips[viewer->skip_count].from = from;
        viewer->skips[viewer->skip_count].to = to;
        viewer->skip_count++;
    }
}

/* Is the byte text to a viewer without a terminal? No escape sequences, no carriage returns, no
 * backspaces. */
static bool is_text(uint8_t *escape, char byte)
{
    if (*escape == ESCAPE_BEGUN) {
        *escape = byte == '[' ? ESCAPE_SEQUENCE : ESCAPE_NONE;
        return false;
    }
    if (*escape == ESCAPE_SEQUENCE) {
        if (byte >= '@' && byte <= '~')
            *escape = ESCAPE_NONE;
        return false;
    }
    if (byte == '\x1b')
        *escape = ESCAPE_BEGUN;
    return byte != '\x1b' && byte != '\r' && byte != '\b';
}

/* Show the text in a piece of output; returns how much of the piece is done with. */
static size_t show_text(struct viewer *viewer, const char *piece, size_t bytes)
{
    static char text[1024];
    uint8_t escape = viewer->escape;
    size_t kept = 0, done = 0, passed = 0;
    if (bytes > sizeof text)
        bytes = sizeof text;
    for (size_t i = 0; i < bytes; i++) {
        if (is_text(&escape, piece[i]))
            text[kept++] = piece[i];
    }
    size_t taken = kept == 0 ? 0 : viewer->handler->show(viewer, text, kept);
    /* The next piece begins with the first text that was not taken. */
    for (; done < bytes; done++) {
        escape = viewer->escape;
        bool text_here = is_text(&escape, piece[done]);
        if (text_here && passed == taken)
            break;
        passed += text_here;
        viewer->escape = escape;
    }
    return done;
}

/* Show one piece of the session's output; false: nothing more is taken now. */
static bool show_piece(struct viewer *viewer, const struct screen *screen)
{
    if (viewer->shown < screen_start(screen))
        viewer->shown = screen_start(screen);
    const char *piece;
    size_t bytes = screen_piece(screen, viewer->shown, &piece);
    uint64_t before = viewer->shown;
    bytes = apply_skips(viewer, bytes);
    if (bytes == 0)
        return viewer->shown != before;
    size_t done = viewer->terminal ? viewer->handler->show(viewer, piece, bytes)
                                   : show_text(viewer, piece, bytes);
    viewer->shown += done;
    return done > 0;
}

/* Show the picture of what was said before; false: not all of it is taken now. */
static bool paint(struct viewer *viewer, const struct screen *screen)
{
    static const char again[] = "\x18\x1b[?1049l\x1b[!p\x1b[m\r\n";
    const char *piece;
    size_t bytes, taken;
    if (viewer->revision != screen->revision && viewer->painted > 0) {
        if (viewer->handler->show(viewer, again, sizeof again - 1) < sizeof again - 1)
            return false;
        viewer->painted = 0;
    }
    viewer->revision = screen->revision;
    viewer->shown = screen->drawn;
    while ((bytes = screen_picture(screen, viewer->painted, &piece)) > 0) {
        taken = viewer->handler->show(viewer, piece, bytes);
        viewer->painted += taken;
        if (taken < bytes)
            return false;
    }
    viewer->paints = false;
    return true;
}

void viewer_show(struct viewer *viewer)
{
    const struct screen *screen = session_screen(viewer->session);
    uint64_t before = viewer->shown;
    bool painted = viewer->paints;
    if (viewer->left_behind)
        return;
    if (painted && !paint(viewer, screen)) {
        viewer->handler->send(viewer);
        return;
    }
    while (viewer->shown < screen->end && show_piece(viewer, screen)) {
    }
    if (viewer->shown == before && !painted)
        return;
    viewer->handler->send(viewer);
    if (viewer->shown == screen->end)
        viewer->lag_left_ns = VIEWER_LAG_MS * NS_PER_MS;
    threads_wake_all(screen);
}

/* --- Who lags --------------------------------------------------------------------------------- */

/* Would saying `bytes` more take output away from the viewer that it has not had? */
static bool would_lose(const struct viewer *viewer, size_t bytes)
{
    return !viewer->left_behind &&
           session_screen(viewer->session)->end + bytes - viewer->shown > SESSION_REPLAY_BYTES;
}

/* The next viewer that would lose output. */
static struct viewer *next_loser(const struct session *session, const struct viewer *previous,
                                 size_t bytes)
{
    struct viewer *viewer = viewers_next(session, previous);
    while (viewer != NULL && !would_lose(viewer, bytes))
        viewer = viewers_next(session, viewer);
    return viewer;
}

/* The shortest time that one of them may still hold up a printing thread. */
static uint64_t lag_left_ns(const struct session *session, size_t bytes)
{
    uint64_t least = ABI_NEVER;
    for (const struct viewer *viewer = next_loser(session, NULL, bytes); viewer != NULL;
         viewer = next_loser(session, viewer, bytes)) {
        if (viewer->lag_left_ns < least)
            least = viewer->lag_left_ns;
    }
    return least;
}

/* So much of it was used; those that have none left are ended. */
static void lag_used(struct session *session, size_t bytes, uint64_t used_ns)
{
    struct viewer *viewer, *next;
    for (viewer = next_loser(session, NULL, bytes); viewer != NULL; viewer = next) {
        next = next_loser(session, viewer, bytes);
        viewer->lag_left_ns -= used_ns < viewer->lag_left_ns ? used_ns : viewer->lag_left_ns;
        if (viewer->lag_left_ns == 0)
            viewer_end(viewer);
    }
}

/* Wait until there is room, at most so long. What was waited counts against the viewers that lag
 * still, unless it was not theirs: the gate was shut (frames waited for it and none left), or the
 * world was resumed meanwhile and its clock went on without it. */
static void wait_for_room(struct session *session, size_t bytes, uint64_t most_ns)
{
    uint64_t resumed = abi_info()->resumed, end_ns = abi_clock() + most_ns;
    uint32_t released = abi_info()->transmit_released;
    do {
        (void)thread_park(session_screen(session), end_ns);
    } while (next_loser(session, NULL, bytes) != NULL && abi_clock() < end_ns);
    bool shut = abi_frames_wait_for_gate() && abi_info()->transmit_released == released;
    if (!shut && abi_info()->resumed == resumed)
        lag_used(session, bytes, most_ns);
}

void viewers_make_room(struct session *session, size_t bytes)
{
    if (next_loser(session, NULL, bytes) == NULL)
        return;
    for (struct viewer *viewer = viewers_next(session, NULL); viewer != NULL;
         viewer = viewers_next(session, viewer))
        viewer_show(viewer);
    while (next_loser(session, NULL, bytes) != NULL) {
        uint64_t left_ns = lag_left_ns(session, bytes), step_ns = VIEWER_LAG_STEP_MS * NS_PER_MS;
        if (thread_current() == NULL || !session_language(session)->may_wait()) {
            lag_used(session, bytes, left_ns);
            return;
        }
        wait_for_room(session, bytes, left_ns < step_ns ? left_ns : step_ns);
    }
}

/* --- Without waiting -------------------------------------------------------------------------- */

size_t viewers_room(struct session *session)
{
    size_t room = SESSION_REPLAY_BYTES;
    for (struct viewer *viewer = viewers_next(session, NULL); viewer != NULL;
         viewer = viewers_next(session, viewer)) {
        if (would_lose(viewer, SESSION_REPLAY_BYTES / 2))
            viewer_show(viewer);
        uint64_t unseen = session_screen(session)->end - viewer->shown;
        if (would_lose(viewer, room))
            room = unseen < SESSION_REPLAY_BYTES ? SESSION_REPLAY_BYTES - (size_t)unseen : 0;
    }
    return room;
}

size_t viewers_find_room(struct session *session, size_t least, uint64_t *stall_ns)
{
    struct viewer *viewer;
    if (*stall_ns != 0 && abi_clock() >= *stall_ns && viewers_room(session) < least) {
        while ((viewer = next_loser(session, NULL, least)) != NULL)
            viewer->left_behind = true;
    }
    size_t room = viewers_room(session);
    if (room >= least && *stall_ns != 0)
        *stall_ns = 0;
    else if (room < least && *stall_ns == 0)
        *stall_ns = abi_clock() + VIEWER_STALL_MS * NS_PER_MS;
    return room >= least ? room : 0;
}

bool viewers_have_all(const struct session *session)
{
    const struct viewer *viewer = viewers_next(session, NULL);
    while (viewer != NULL && !viewer->paints &&
           viewer->shown == session_screen(viewer->session)->end)
        viewer = viewers_next(session, viewer);
    return viewer == NULL;
}
