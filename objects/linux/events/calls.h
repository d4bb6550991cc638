/* System calls for event notification. Each returns a result, or a negative error number. */
#ifndef OBJECTS_LINUX_EVENTS_CALLS_H
#define OBJECTS_LINUX_EVENTS_CALLS_H

#include <stddef.h>
#include <stdint.h>

/* inotify.c */
int64_t linux_inotify_init(void);
int64_t linux_inotify_init1(uint32_t flags);
int64_t linux_inotify_add_watch(int number, uint64_t path, uint32_t mask);
int64_t linux_inotify_rm_watch(int number, int watch);

/* eventfd.c */
int64_t linux_eventfd(unsigned value);
int64_t linux_eventfd2(unsigned value, int flags);

/* timerfd.c */
int64_t linux_timerfd_create(int clock, uint32_t flags);
int64_t linux_timerfd_gettime(int number, uint64_t user_at);
int64_t linux_timerfd_settime(int number, int flags, uint64_t new, uint64_t old);

/* poll.c */
int64_t linux_poll(uint64_t polled, uint64_t count, int timeout_ms);
int64_t linux_ppoll(uint64_t polled, uint64_t count, uint64_t timeout, uint64_t mask,
                    size_t mask_bytes);
int64_t linux_select(int count, uint64_t readable, uint64_t writable, uint64_t odd,
                     uint64_t timeout);
int64_t linux_pselect6(int count, uint64_t readable, uint64_t writable, uint64_t odd,
                       uint64_t timeout, uint64_t mask_and_bytes);

/* epoll.c */
int64_t linux_epoll_create(int size);
int64_t linux_epoll_create1(uint32_t flags);
int64_t linux_epoll_ctl(int number, int operation, int watched_number, uint64_t event);
int64_t linux_epoll_wait(int number, uint64_t events, int count, int timeout_ms);
int64_t linux_epoll_pwait(int number, uint64_t events, int count, int timeout_ms, uint64_t mask,
                          size_t mask_bytes);
int64_t linux_epoll_pwait2(int number, uint64_t events, int count, uint64_t timeout, uint64_t mask,
                           size_t mask_bytes);

#endif
