#include "objects/programs/relay/loop.h"

#include <errno.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "include/check.h"
#include "objects/programs/relay/limits.h"

static struct watch *watches[WATCHES_MAX];
static struct pollfd polled[WATCHES_MAX];
static size_t count;
static uint64_t now_ms;

void loop_add(struct watch *watch)
{
    size_t index = 0;
    while (index < count && watches[index] != NULL)
        index++;
    CHECK(index < WATCHES_MAX);
    count += index == count;
    watch->index = index;
    watches[index] = watch;
    polled[index].revents = 0;
}

void loop_remove(struct watch *watch)
{
    if (watch->fd >= 0)
        close(watch->fd);
    watches[watch->index] = NULL;
    while (count > 0 && watches[count - 1] == NULL)
        count--;
}

void loop_wait(void)
{
    int timeout_ms = -1;
    for (size_t i = 0; i < count; i++) {
        const struct watch *watch = watches[i];
        polled[i] = watch == NULL ? (struct pollfd){.fd = -1}
                                  : (struct pollfd){.fd = watch->fd, .events = watch->events};
        if (watch == NULL || watch->due_ms == 0)
            continue;
        const int left_ms = watch->due_ms > loop_now_ms() ? (int)(watch->due_ms - now_ms) : 0;
        if (timeout_ms < 0 || left_ms < timeout_ms)
            timeout_ms = left_ms;
    }
    if (poll(polled, count, timeout_ms) < 0)
        (void)poll(NULL, 0, RETRY_MS_MIN);
    now_ms = 0;
}

void loop_dispatch(void)
{
    for (size_t i = 0; i < count; i++) {
        if (watches[i] != NULL && polled[i].revents != 0)
            watches[i]->ready(watches[i]->owner, polled[i].revents);
    }
    for (size_t i = 0; i < count; i++) {
        struct watch *watch = watches[i];
        if (watch != NULL && watch->due_ms != 0 && watch->due_ms <= loop_now_ms()) {
            watch->due_ms = 0;
            watch->ready(watch->owner, 0);
        }
    }
}

uint64_t loop_now_ms(void)
{
    struct timespec now;
    if (now_ms == 0 && clock_gettime(CLOCK_MONOTONIC, &now) == 0)
        now_ms = (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000 + 1;
    return now_ms;
}

int loop_accept(struct watch *listener)
{
    const int fd = accept4(listener->fd, NULL, NULL, SOCK_NONBLOCK);
    listener->events = POLLIN;
    if (fd < 0 && errno != EAGAIN && errno != ECONNABORTED) {
        listener->events = 0;
        listener->due_ms = loop_now_ms() + RETRY_MS_MAX;
    }
    return fd;
}
