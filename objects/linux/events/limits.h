/* Bounds of inotify and epoll, each with its reason. Most are defaults (lib/sysctl.h). */
#ifndef OBJECTS_LINUX_EVENTS_LIMITS_H
#define OBJECTS_LINUX_EVENTS_LIMITS_H

#define WATCHERS_MAX 128       /* inotify instances: Linux's limit per user */
#define WATCHES_MAX 524288     /* inotify watches per user: editors ask for this many */
#define WATCH_EVENTS_MAX 16384 /* queued per instance, as on Linux */
/* A user's epoll watches: one per page of the world, within these bounds. A call may scan all. */
#define EPOLL_WATCHES_MIN 65536
#define EPOLL_WATCHES_MAX 1048576
#define EPOLLS_NESTED_MAX 4 /* Linux's EP_MAX_NESTS */

#define FDINFO_LINES_MAX 1024 /* watches listed: the file is generated without yielding */

#endif
