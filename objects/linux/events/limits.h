/* Bounds of inotify and epoll, each with its reason. Most are defaults (lib/sysctl.h). */
#ifndef OBJECTS_LINUX_EVENTS_LIMITS_H
#define OBJECTS_LINUX_EVENTS_LIMITS_H

#define WATCHERS_MAX 128       /* as Linux has it for a user */
#define WATCHES_MAX 524288     /* editors ask for as many */
#define WATCH_EVENTS_MAX 16384 /* that wait for a watcher, as on Linux */
/* Of all epolls, one for each page of the world within these bounds: a call may visit all. */
#define EPOLL_WATCHES_MIN 65536
#define EPOLL_WATCHES_MAX 1048576
#define EPOLLS_NESTED_MAX 4 /* below an epoll, one in another, as on Linux */

#define FDINFO_LINES_MAX 1024 /* of watches: the file is made in one turn */

#endif
