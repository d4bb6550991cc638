/* Wait queues of open files, for polling tasks, epolls and O_ASYNC. An event is identified by an
 * address (task_event). Files are indexed by the addresses that they await, so an event's cost does
 * not depend on unrelated files. */
#ifndef OBJECTS_LINUX_EVENTS_OBSERVERS_H
#define OBJECTS_LINUX_EVENTS_OBSERVERS_H

struct file;
struct task;

enum observer_kind { OBSERVER_TASK, OBSERVER_EPOLL, OBSERVER_LISTENER };

struct observer {
    struct observer *next, **link; /* the file's list; NULL: not linked */
    struct file *file;
    enum observer_kind kind;
    struct task *task; /* the task to wake, for OBSERVER_TASK */
};

/* An observed file's link in that index. */
struct awaiting {
    struct awaiting *next, **link;
    struct file *file;
    const void *what;
};

/* Both are borrowed until observer_leave. */
void observer_join(struct observer *observer, struct file *file);
void observer_leave(struct observer *observer);

/* Set the file's event address; `what_too`, unless NULL, is the one for writing. Call whenever they
 * change. Notifies nobody. */
void file_await(struct file *file, const void *what, const void *what_too);

/* Notify the observers of `file`, or of all files that await `what`. */
void observers_note_change(struct file *file);
void observers_note_event(const void *what);

#endif
