/* A process gets all descriptors that RLIMIT_NOFILE grants, and can wait for them. */
#include <poll.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "try.h"

enum { GRANTED = 16000, FIRST = 64, LAST = GRANTED - 1 };

int main(void)
{
    static struct pollfd polled[GRANTED];
    static uint64_t readable[GRANTED / 64];
    const struct rlimit limit = {GRANTED, GRANTED};
    TRY(setrlimit(RLIMIT_NOFILE, &limit));
    const int epoll = epoll_create1(0);
    nfds_t count = 0;
    for (int number; (number = eventfd(0, 0)) >= 0;) {
        struct epoll_event event = {.events = EPOLLIN, .data.fd = number};
        if (number < FIRST || epoll_ctl(epoll, EPOLL_CTL_ADD, number, &event) != 0)
            continue;
        polled[count++] = (struct pollfd){.fd = number, .events = POLLIN};
        readable[number / 64] |= 1ull << number % 64;
    }
    printf("%lu, then %s\n", count, strerror(errno));
    if (fork() == 0)
        _exit(eventfd_write(LAST, 1));
    TRY(poll(polled, count, -1));
    TRY(syscall(SYS_select, GRANTED, readable, NULL, NULL, NULL));
    struct epoll_event event = {0};
    TRY(epoll_wait(epoll, &event, 1, 0));
    printf("%d %lx %d\n", polled[count - 1].revents, readable[LAST / 64], event.data.fd);
    TRY(syscall(SYS_close_range, LAST - 1, ~0u, 0));
    TRY(dup2(1, LAST));
    TRY(dup2(1, GRANTED));
    TRY(dup(1));
    return wait(NULL) < 0;
}
