/* Abuse of files, locks, pipes and events (abuse.h). */
#include <linux/aio_abi.h>
#include <poll.h>
#include <stdint.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/syscall.h>
#include <sys/xattr.h>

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

/* Each of 4,096 polled descriptors leads to all epoll watches that a user can have. */
static void many_epoll_watches(void)
{
    enum { COUNTERS = 256, POLLED = 4096 };
    static struct pollfd polled[POLLED];
    int counters[COUNTERS], top = epoll_create1(0), inner = -1;
    struct epoll_event event = {.events = EPOLLIN};
    abuse_raise_limit(RLIMIT_NOFILE);
    for (int i = 0; i < COUNTERS; i++)
        counters[i] = eventfd(1, 0);
    for (int i = 0, error = 0; error == 0; i = (i + 1) % COUNTERS) {
        if (i == 0)
            error = epoll_ctl(top, EPOLL_CTL_ADD, inner = epoll_create1(0), &event);
        if (error == 0)
            error = epoll_ctl(inner, EPOLL_CTL_ADD, counters[i], &event);
    }
    REQUIRE(errno == ENOSPC);
    for (int i = 0; i < COUNTERS; i++)
        REQUIRE(eventfd_read(counters[i], &(eventfd_t){0}) == 0);
    for (int i = 0; i < POLLED; i++)
        polled[i] = (struct pollfd){.fd = top, .events = POLLIN};
    REQUIRE(poll(polled, POLLED, 0) == 0);
    REQUIRE(eventfd_write(counters[0], 1) == 0 && poll(polled, POLLED, 0) == POLLED);
}

/* Each step of a path checks a permission, behind all of the directory's attributes. */
static void costly_path(void)
{
    char text[4000] = "";
    REQUIRE(mkdir("heavy", 0755) == 0 && chdir("heavy") == 0);
    for (int i = 0; i < 400; i++) {
        (void)snprintf(text, sizeof text, "user.%d", i);
        REQUIRE(setxattr(".", text, "", 0, 0) == 0);
    }
    for (size_t i = 0; i < sizeof text - 1; i++)
        text[i] = "./"[i % 2];
    REQUIRE(access(text, F_OK) == -1 && errno == ELOOP);
}

#define BLOCK_BYTES 8

static void block_of(uint32_t number, char *block)
{
    uint64_t bits = number * 0x9e3779b97f4a7c15ULL;
    for (int i = 0; i < BLOCK_BYTES; i++, bits >>= 5)
        block[i] = (char)('@' + (bits & 31));
}

/* Two blocks that take FNV-1a from `state` to the same state, which is returned. */
static uint32_t find_collision(uint32_t state, char pair[2][BLOCK_BYTES])
{
    static uint32_t hashes[1 << 18], numbers[1 << 18];
    memset(numbers, 0, sizeof numbers);
    for (uint32_t number = 1;; number++) {
        uint32_t hash = state;
        block_of(number, pair[0]);
        for (int i = 0; i < BLOCK_BYTES; i++)
            hash = (hash ^ (uint8_t)pair[0][i]) * 16777619U;
        uint32_t slot = hash >> 14;
        if (numbers[slot] != 0 && hashes[slot] == hash) {
            block_of(numbers[slot], pair[1]);
            return hash;
        }
        hashes[slot] = hash;
        numbers[slot] = number;
    }
}

/* Names with one hash would turn a directory's index into a list. */
static void colliding_names(void)
{
    enum { BLOCKS = 6 };
    char pairs[BLOCKS][2][BLOCK_BYTES], name[BLOCKS * BLOCK_BYTES + 1] = "";
    uint32_t state = 2166136261U;
    for (size_t i = 0; i < BLOCKS; i++)
        state = find_collision(state, pairs[i]);
    int error = 0;
    for (unsigned choice = 0; choice < 1U << BLOCKS && error == 0; choice++) {
        for (size_t i = 0; i < BLOCKS; i++)
            memcpy(name + i * BLOCK_BYTES, pairs[i][choice >> i & 1], BLOCK_BYTES);
        error = mknod(name, 0600, 0);
    }
    REQUIRE(error == -1 && errno == ENOSPC);
    REQUIRE(mknod("other", 0600, 0) == 0);
}

/* Long links come first, as they fill the heap with a tenth of the calls. */
static void empty_files(void)
{
    static char text[4000];
    char name[32];
    memset(text, 'x', sizeof text - 1);
    long count = 0;
    do
        (void)snprintf(name, sizeof name, "%ld", count++);
    while (symlink(text, name) == 0 || mknod(name, 0600, 0) == 0);
    REQUIRE(errno == ENOSPC);
    /* The pipe that takes "done" needs a buffer. */
    for (int i = 0; i < 8; i++) {
        (void)snprintf(name, sizeof name, "%d", i);
        REQUIRE(unlink(name) == 0);
    }
}

static void large_file(void)
{
    static char piece[65536] = {1};
    int file = creat("large", 0600);
    while (write(file, piece, sizeof piece) > 0)
        continue;
    REQUIRE(errno == ENOSPC);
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
    REQUIRE(errno == EAGAIN && count == 3);
}

static const struct abuse_case cases[] = {
    ABUSE_CASE(sparse_sendfile), ABUSE_CASE(wide_epolls),     ABUSE_CASE(many_locks),
    ABUSE_CASE(large_file),      ABUSE_CASE(empty_files),     ABUSE_CASE(many_epoll_watches),
    ABUSE_CASE(costly_path),     ABUSE_CASE(colliding_names), ABUSE_CASE(many_inotify_instances),
    ABUSE_CASE(many_aio_events),
};

ABUSE_MAIN(cases)
