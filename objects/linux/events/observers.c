#include "objects/linux/events/observers.h"

#include <stddef.h>
#include <stdint.h>

#include "objects/linux/events/epoll.h"
#include "objects/linux/events/fasync.h"
#include "objects/linux/files/file.h"
#include "objects/linux/process/task.h"

#define ROW_BITS 10 /* rows stay short with a few thousand observed files */

static struct awaiting *rows[1u << ROW_BITS];
static uint64_t events; /* their number */

/* Neighbouring objects differ in their lower bits, but not in the last four. */
static struct awaiting **row_of(const void *what)
{
    return &rows[((uint64_t)what >> 4) * 0x9e3779b97f4a7c15ull >> (64 - ROW_BITS)];
}

static void enter(struct file *file, struct awaiting *awaiting, const void *what)
{
    struct awaiting **row = row_of(what);
    if (what == NULL)
        return;
    *awaiting = (struct awaiting){.next = *row, .link = row, .file = file, .what = what};
    if (*row != NULL)
        (*row)->link = &awaiting->next;
    *row = awaiting;
}

static void leave(struct awaiting *awaiting)
{
    if (awaiting->link == NULL)
        return;
    *awaiting->link = awaiting->next;
    if (awaiting->next != NULL)
        awaiting->next->link = awaiting->link;
    awaiting->link = NULL;
}

static void enter_rows(struct file *file)
{
    enter(file, &file->awaiting[0], file->awaited);
    if (file->awaited_too != file->awaited)
        enter(file, &file->awaiting[1], file->awaited_too);
}

static void leave_rows(struct file *file)
{
    leave(&file->awaiting[0]);
    leave(&file->awaiting[1]);
}

void observer_join(struct observer *observer, struct file *file)
{
    if (file->observers == NULL)
        enter_rows(file);
    observer->file = file;
    observer->next = file->observers;
    observer->link = &file->observers;
    if (observer->next != NULL)
        observer->next->link = &observer->next;
    file->observers = observer;
}

void observer_leave(struct observer *observer)
{
    if (observer->link == NULL)
        return;
    *observer->link = observer->next;
    if (observer->next != NULL)
        observer->next->link = observer->link;
    observer->link = NULL;
    if (observer->file->observers == NULL)
        leave_rows(observer->file);
}

void file_await(struct file *file, const void *what, const void *what_too)
{
    if (file->awaited == what && file->awaited_too == what_too)
        return;
    leave_rows(file);
    file->awaited = what;
    file->awaited_too = what_too;
    if (file->observers != NULL)
        enter_rows(file);
}

/* A second report then costs less than the mark that prevents it, which changes a page. */
static bool wakes_one_task_at_most(const struct file *epoll)
{
    const struct observer *first = epoll->observers;
    return first == NULL || (first->next == NULL && first->kind == OBSERVER_TASK);
}

/* Notification cannot change the observer list, as tasks run later. Epolls may nest a few levels
 * deep (epoll.c); each is notified once. */
static void report(struct file *file)
{
    for (struct observer *observer = file->observers; observer != NULL; observer = observer->next) {
        struct file *epoll;
        switch (observer->kind) {
        case OBSERVER_TASK:
            thread_wake(observer->task->thread);
            break;
        case OBSERVER_EPOLL:
            epoll = epoll_note_change(observer);
            if (wakes_one_task_at_most(epoll)) {
                report(epoll);
            } else if (epoll->reported != events) {
                epoll->reported = events;
                report(epoll);
            }
            break;
        case OBSERVER_LISTENER:
            listener_note_change(observer);
            break;
        }
    }
}

void observers_note_change(struct file *file)
{
    events++;
    report(file);
}

void observers_note_event(const void *what)
{
    events++;
    for (const struct awaiting *awaiting = *row_of(what); awaiting != NULL;
         awaiting = awaiting->next) {
        if (awaiting->what == what)
            report(awaiting->file);
    }
}
