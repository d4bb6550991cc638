/* What observers.c and file.c need of epolls. */
#ifndef OBJECTS_LINUX_EVENTS_EPOLL_H
#define OBJECTS_LINUX_EVENTS_EPOLL_H

struct file;
struct observer;

/* The observed file may be ready. Returns the epoll's own file, which may be, too. */
struct file *epoll_note_change(struct observer *observer);
/* The file is closed: no epoll watches it any more. */
void epolls_forget(struct file *file);

#endif
