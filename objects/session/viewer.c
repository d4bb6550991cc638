#include "objects/session/viewer.h"

#include "objects/core/abi_calls.h"
#include "objects/core/threads.h"
#include "objects/session/screen.h"
#include "objects/session/session.h"
#include "objects/session/viewers.h"

#define NS_PER_MS 1000000ull

static struct viewer *attached; /* oldest first */
static bool work_waits;         /* output to show, or somebody may be over */

struct viewer *viewers_next(const struct session *session, const struct viewer *previous)
{
    struct viewer *viewer = previous == NULL ? attached : previous->next;
    while (viewer != NULL && session != NULL && viewer->session != session)
        viewer = viewer->next;
    return viewer;
}

/* --- Coming and going ------------------------------------------------------------------------- */

/* A session is as large as the smallest terminal at it: so all see all of it. */
static void fit_size(struct session *session)
{
    unsigned columns = 0, rows = 0;
    for (const struct viewer *viewer = viewers_next(session, NULL); viewer != NULL;
         viewer = viewers_next(session, viewer)) {
        if (!viewer->terminal || viewer->columns == 0 || viewer->rows == 0)
            continue;
        columns = columns == 0 || viewer->columns < columns ? viewer->columns : columns;
        rows = rows == 0 || viewer->rows < rows ? viewer->rows : rows;
    }
    if (columns > 0)
        session_set_size(session, columns, rows);
}

/* A terminal is shown the screen. Others, and it too when there is no picture, get the last
 * lines. */
static void begin_to_show(struct viewer *viewer, struct screen *screen)
{
    unsigned lines = viewer->terminal && viewer->rows > 0 ? viewer->rows : SESSION_ROWS;
    viewer->paints = viewer->terminal && screen_draw(screen);
    viewer->revision = screen->revision;
    if (viewer->paints)
        viewer->shown = screen->drawn;
    else
        viewer->shown = screen_replay(
            screen, lines < SESSION_REPLAY_LINES_MAX ? lines : SESSION_REPLAY_LINES_MAX);
}

void viewer_attach(struct viewer *viewer, struct session *session)
{
    viewer->session = session;
    viewer->next = NULL;
    viewer->lag_left_ns = VIEWER_LAG_MS * NS_PER_MS;
    struct viewer **link = &attached;
    while (*link != NULL)
        link = &(*link)->next;
    *link = viewer;
    fit_size(session);
    begin_to_show(viewer, session_screen(session));
    work_waits = true;
    session_input_arrived(session);
}

void viewer_detach(struct viewer *viewer)
{
    struct session *session = viewer->session;
    if (session == NULL)
        return;
    struct viewer **link = &attached;
    while (*link != viewer)
        link = &(*link)->next;
    *link = viewer->next;
    viewer->session = NULL;
    fit_size(session);
    threads_wake_all(session_screen(session)); /* who was held up for it */
}

void viewer_end(struct viewer *viewer)
{
    viewer_detach(viewer);
    viewer->handler->end(viewer);
}

void viewers_end(struct session *session)
{
    struct viewer *viewer, *next;
    for (viewer = viewers_next(session, NULL); viewer != NULL; viewer = next) {
        next = viewers_next(session, viewer);
        viewer_show(viewer);
        viewer_end(viewer);
    }
}

void viewer_resize(struct viewer *viewer, unsigned columns, unsigned rows)
{
    if (columns == 0 || rows == 0)
        return;
    viewer->columns = columns;
    viewer->rows = rows;
    if (viewer->session != NULL)
        fit_size(viewer->session);
}

/* --- What is due ------------------------------------------------------------------------------ */

void viewer_ready(struct viewer *viewer)
{
    if (viewer->session == NULL)
        return;
    struct screen *screen = session_screen(viewer->session);
    if (viewer->left_behind && viewer->shown < screen_start(screen)) {
        begin_to_show(viewer, screen);
        viewer->revision = screen->revision - 1; /* what it has is of another picture */
        viewer->painted = 1;
    }
    viewer->left_behind = false;
    work_waits = true;
}

void viewer_typed_last(struct viewer *viewer)
{
    viewer->typed_last = true;
    work_waits = true;
    viewer_typed(viewer);
}

void viewers_note_output(void)
{
    work_waits = true;
}

void viewers_line_ended(struct session *session)
{
    for (struct viewer *viewer = viewers_next(session, NULL); viewer != NULL;
         viewer = viewers_next(session, viewer))
        viewer->line_runs = false;
    work_waits = true;
}

/* A viewer that types no more stays until its own lines have been run and their output was
 * shown. */
static bool is_over(const struct viewer *viewer)
{
    char key;
    if (!viewer->typed_last || viewer->terminal)
        return viewer->typed_last;
    return viewer->handler->typed(viewer, 0, &key, 1) == 0 &&
           !(viewer->line_runs && session_is_busy(viewer->session)) &&
           viewer->shown == session_screen(viewer->session)->end;
}

/* While the world stood still nobody could take its output: each viewer has its whole allowance
 * again. */
static void notice_resume(void)
{
    static uint64_t resumed_seen;
    uint64_t resumed = abi_info()->resumed;
    if (resumed == resumed_seen)
        return;
    resumed_seen = resumed;
    for (struct viewer *viewer = attached; viewer != NULL; viewer = viewer->next)
        viewer->lag_left_ns = VIEWER_LAG_MS * NS_PER_MS;
}

bool viewers_poll_is_due(void)
{
    return work_waits;
}

void viewers_poll(void)
{
    notice_resume();
    if (!work_waits)
        return;
    work_waits = false;
    struct viewer *viewer, *next;
    for (viewer = attached; viewer != NULL; viewer = next) {
        next = viewer->next;
        viewer_show(viewer);
        if (is_over(viewer))
            viewer_end(viewer);
    }
}
