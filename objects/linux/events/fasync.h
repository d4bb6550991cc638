/* Signal-driven I/O: O_ASYNC, F_SETOWN and related commands of fcntl(2). */
#ifndef OBJECTS_LINUX_EVENTS_FASYNC_H
#define OBJECTS_LINUX_EVENTS_FASYNC_H

#include <stdbool.h>
#include <stdint.h>

struct file;
struct observer;

/* Handle those fcntl and ioctl commands. -ENOTTY: unknown request. */
int64_t listener_control(struct file *file, int command, uint64_t argument);
int64_t listener_ioctl(struct file *file, uint32_t request, uint64_t argument);
/* Set or clear O_ASYNC. Signals carry `number` as si_fd. */
int64_t listener_switch(struct file *file, int number, bool on);
void listener_forget(struct file *file);
/* For leases.c. The caller becomes the file's owner, unless it has one. False: no memory. */
bool listener_begin_lease(struct file *file, int number);
void listener_break_lease(const struct file *file);
void listener_end_lease(struct file *file);
/* SIGURG to the socket's owner, if it has one. */
void listener_report_urgent(const struct file *file);
/* The file has changed (observers.h). */
void listener_note_change(const struct observer *observer);

#endif
