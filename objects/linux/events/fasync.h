/* Who gets a signal when a file changes: O_ASYNC, F_SETOWN and their like. */
#ifndef OBJECTS_LINUX_EVENTS_FASYNC_H
#define OBJECTS_LINUX_EVENTS_FASYNC_H

#include <stdbool.h>
#include <stdint.h>

struct file;
struct observer;

/* The rest of fcntl's commands, and those of ioctl: -ENOTTY, it is none. */
int64_t listener_control(struct file *file, int command, uint64_t argument);
int64_t listener_ioctl(struct file *file, uint32_t request, uint64_t argument);
/* On: events of the file send signals from now on, which tell `number`. */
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
