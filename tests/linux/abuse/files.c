/* Abuse of files, locks, pipes and events (abuse.h). */
#include <linux/aio_abi.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/syscall.h>

#include "abuse.h"

static void sparse_sendfile(void)
{
    int file = memfd_create("holes", 0);
    REQUIRE(ftruncate(file, 1L << 50) == 0);
    REQUIRE(sendfile(open("/dev/null", O_WRONLY), file, NULL, 1L << 50) == 0x7ffff000);
}

/* Five nested epolls, each in the next by 200 descriptors: 200^5 paths. */
static void wide_epolls(void)
{
    abuse_raise_limit(RLIMIT_NOFILE);
    struct epoll_event event = {.events = EPOLLIN};
    int counter = eventfd(0, 0), inner = counter;
    for (int level = 0; level < 5; level++) {
        int outer = epoll_create1(0);
        for (int i = 0; i < 200; i++)
            REQUIRE(epoll_ctl(outer, EPOLL_CTL_ADD, dup(inner), &event) == 0);
        inner = outer;
    }
    eventfd_t value;
    REQUIRE(eventfd_write(counter, 1) == 0 && epoll_wait(inner, &event, 1, 0) == 1);
    REQUIRE(eventfd_read(counter, &value) == 0 && epoll_wait(inner, &event, 1, 0) == 0);
}

static void many_locks(void)
{
    struct flock lock = {.l_type = F_WRLCK, .l_len = 1};
    int first = memfd_create("locked", 0);
    for (int file = first; fcntl(file, F_OFD_SETLK, &lock) == 0;) {
        lock.l_start += 2;
        if (lock.l_start % 512 == 0)
            file = memfd_create("locked", 0);
    }
    REQUIRE(errno == ENOLCK);
    REQUIRE(fcntl(first, F_OFD_SETLK, &(struct flock){.l_type = F_UNLCK, .l_len = 1}) == 0);
}

static void many_inotify_instances(void)
{
    while (inotify_init1(0) >= 0)
        continue;
    REQUIRE(errno == EMFILE);
}

static void many_aio_events(void)
{
    int count = 0;
    while (syscall(SYS_io_setup, 8192, &(aio_context_t){0}) == 0)
        count++;
    REQUIRE(errno == EAGAIN && count == 7);
}

static const struct abuse_case cases[] = {
    ABUSE_CASE(sparse_sendfile),        ABUSE_CASE(wide_epolls),     ABUSE_CASE(many_locks),
    ABUSE_CASE(many_inotify_instances), ABUSE_CASE(many_aio_events),
};

ABUSE_MAIN(cases)
