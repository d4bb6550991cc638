/* Bounds of inotify and epoll, each with its reason. */
#ifndef OBJECTS_LINUX_EVENTS_LIMITS_H
#define OBJECTS_LINUX_EVENTS_LIMITS_H

#define WATCHERS_MAX 128        /* as Linux has it for a user */
#define WATCHES_MAX 524288      /* editors ask for as many */
#define WATCH_EVENTS_MAX 16384  /* that wait for a watcher, as on Linux */
#define EPOLL_WATCHES_MAX 65536 /* of all epolls, 16 for each connection: a call may visit all */
#define EPOLLS_NESTED_MAX 4     /* below an epoll, one in another, as on Linux */

#define FDINFO_LINES_MAX 1024 /* of watches: the file is made in one turn */

#endif
