/* What calls of several rooms have in common. */
#ifndef OBJECTS_LINUX_ENTRY_COMMON_H
#define OBJECTS_LINUX_ENTRY_COMMON_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "objects/linux/process/task.h"

#define ERESTARTSYS 512    /* a signal came: the call begins again behind its handler, or fails */
#define ERESTARTNOHAND 514 /* likewise, but only if no handler ran */
#define STACK_BYTES (8ull << 20) /* the default of RLIMIT_STACK */
#define STACK_END 0x3fff00000000ull
#define BREAK_BYTES (1ull << 30) /* up to where `brk` may grow */

struct linux_time {
    int64_t s, ns;
};

struct linux_timer_setting {
    struct linux_time interval, value;
};

struct capabilities;
struct clone_args;
struct epoll_event;
struct file;
struct flock;
struct iovec;
struct many_messages;
struct message;
struct place;
struct pollfd;
struct sembuf;
struct stat;
struct timer_event;
struct statx;

#endif
