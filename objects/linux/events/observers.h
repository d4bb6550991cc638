/* Who looks at an open file for its changes: tasks that poll, epolls, and who gets a signal.
 *
 * What changes has an address (task_event). An observed file is found by the addresses that it
 * awaits, so an event costs only what it concerns, however many files are watched. */
#ifndef OBJECTS_LINUX_EVENTS_OBSERVERS_H
#define OBJECTS_LINUX_EVENTS_OBSERVERS_H

struct file;
struct task;

enum observer_kind { OBSERVER_TASK, OBSERVER_EPOLL, OBSERVER_LISTENER };

struct observer {
    struct observer *next, **link; /* of the same file; NULL: of none */
    struct file *file;
    enum observer_kind kind;
    struct task *task; /* of the first kind: it is woken */
};

/* Where a file stands while it is observed. */
struct awaiting {
    struct awaiting *next, **link;
    struct file *file;
    const void *what;
};

/* Both are borrowed until observer_leave. */
void observer_join(struct observer *observer, struct file *file);
void observer_leave(struct observer *observer);

/* Those who wait for the file wait for this from now on, and to write for the second, if it is not
 * NULL. Call it whenever that changes: nobody is told of it. */
void file_await(struct file *file, const void *what, const void *what_too);

/* Tell the file's observers; or those of all files that await it. */
void observers_note_change(struct file *file);
void observers_note_event(const void *what);

#endif
