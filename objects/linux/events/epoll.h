/* What observers.c and file.c need of epolls. */
#ifndef OBJECTS_LINUX_EVENTS_EPOLL_H
#define OBJECTS_LINUX_EVENTS_EPOLL_H

struct file;
struct observer;

/* The observed file may be ready. Returns the epoll's own file, which may be, too. */
struct file *epoll_note_change(struct observer *observer);
/* The file is closed: no epoll watches it any more. */
void epolls_forget(struct file *file);

/* Between these two, what was found about an epoll is reused until an event reaches any epoll. So a
 * pass over many files visits each epoll once. The caller must not wait in between. */
void epolls_begin_pass(void);
void epolls_end_pass(void);

struct table_use table_use_epoll_watches(void);

#endif
