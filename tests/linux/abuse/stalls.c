/* Calls with much to do, and many threads that compute (abuse.h). */
#include <linux/filter.h>
#include <linux/fs.h>
#include <netinet/in.h>
#include <netinet/udp.h>
#include <poll.h>
#include <stdint.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/syscall.h>
#include <sys/uio.h>

#include "abuse.h"

#define MIB ((size_t)1 << 20)
#define WRITABLE (PROT_READ | PROT_WRITE)

static void in_child(void (*run)(void))
{
    pid_t child = fork();
    if (child == 0) {
        run();
        _exit(0);
    }
    abuse_wait_for(child);
}

static void do_nothing(void)
{
}

static void many_spinners(void)
{
    int ends[2];
    char byte;
    pid_t child;
    REQUIRE(pipe(ends) == 0);
    while ((child = fork()) > 0)
        continue;
    if (child < 0)
        abuse_done();
    REQUIRE(close(ends[1]) == 0 && read(ends[0], &byte, 1) == 0);
    for (;;)
        __asm__ volatile("");
}

static const struct rlimit many_files = {8192, 8192}; /* they leave memory for a fork */

static void open_all_pipes(void)
{
    REQUIRE(setrlimit(RLIMIT_NOFILE, &many_files) == 0);
    for (int ends[2]; pipe(ends) == 0;)
        continue;
    in_child(do_nothing);
}

static void open_all_sockets(void)
{
    REQUIRE(setrlimit(RLIMIT_NOFILE, &many_files) == 0);
    for (int ends[2]; socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == 0;)
        REQUIRE(write(ends[0], "x", 1) == 1);
    in_child(do_nothing);
}

/* Each change of the file concerns 20,000 watches. */
static void watch_one_file_often(void)
{
    abuse_raise_limit(RLIMIT_NOFILE);
    int counter = eventfd(0, 0), copies[200];
    struct epoll_event event = {.events = EPOLLIN};
    for (int i = 0; i < 200; i++)
        copies[i] = dup(counter);
    for (int i = 0; i < 100; i++) {
        int epoll = epoll_create1(0);
        for (int j = 0; j < 200; j++)
            REQUIRE(epoll_ctl(epoll, EPOLL_CTL_ADD, copies[j], &event) == 0);
    }
    REQUIRE(eventfd_write(counter, 1) == 0);
}

static void closing_many(void)
{
    in_child(open_all_pipes);
    in_child(open_all_sockets);
}

static void closing_watched(void)
{
    in_child(watch_one_file_often);
}

static void locks_of_one_file(void)
{
    struct flock lock = {.l_type = F_WRLCK, .l_len = 1};
    int file = memfd_create("locked", 0);
    for (; lock.l_start < 8000; lock.l_start += 2)
        REQUIRE(fcntl(file, F_SETLK, &lock) == 0);
    REQUIRE(close(file) == 0);
}

static void allocate_and_truncate(void)
{
    struct stat facts;
    char byte = 0;
    int file = open("large", O_RDWR | O_CREAT, 0600);
    REQUIRE(fallocate(file, 0, 0, 64 * MIB) == 0);
    REQUIRE(fallocate(file, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 1, 32 * MIB) == 0);
    REQUIRE(lseek(file, 4096, SEEK_DATA) == 32 * MIB && pwrite(file, "x", 1, 33 * MIB) == 1);
    REQUIRE(ftruncate(file, 33 * MIB + 1) == 0 && fstat(file, &facts) == 0);
    REQUIRE(facts.st_size == 33 * MIB + 1 && facts.st_blocks * 512 == MIB + 8192);
    REQUIRE(pread(file, &byte, 1, 33 * MIB) == 1 && byte == 'x');
    for (int i = 0; i < 4; i++) /* the memory is free again at once */
        REQUIRE(fallocate(file, 0, 0, 64 * MIB) == 0 && ftruncate(file, 0) == 0);
    REQUIRE(fallocate(file, 0, 0, 1L << 40) != 0 && errno == ENOSPC);
    REQUIRE(unlink("large") == 0 && close(file) == 0);
}

static void large_clones(void)
{
    int file = open(".", O_RDWR | O_TMPFILE, 0600);
    REQUIRE(fallocate(file, 0, 0, MIB) == 0);
    for (__u64 bytes = MIB; bytes < 1ull << 32; bytes *= 2)
        REQUIRE(ioctl(file, FICLONERANGE, &(struct file_clone_range){file, 0, bytes, bytes}) == 0);
    REQUIRE(close(file) == 0);
}

/* Each byte needs a page, and tables of its own. */
static void scattered_file(void)
{
    int file = memfd_create("scattered", 0);
    for (off_t i = 0; i < 2000; i++)
        REQUIRE(pwrite(file, "x", 1, i << 32) == 1);
    REQUIRE(lseek(file, 4096, SEEK_DATA) == 1L << 32 && close(file) == 0);
}

static void deep_directories(void)
{
    for (int i = 0; i < 10000; i++)
        REQUIRE(mkdir("d", 0700) == 0 && chdir("d") == 0);
    REQUIRE(mkdir("a", 0700) == 0 && mkdir("b", 0700) == 0 && rename("a", "b/a") == 0);
    REQUIRE(syscall(SYS_getcwd, (char[4096]){""}, 4096) < 0);
}

static void long_directory(void)
{
    static char entries[4 * MIB];
    char name[16];
    for (int i = 0; i < 20000; i++) {
        (void)snprintf(name, sizeof name, "%d", i);
        REQUIRE(mknod(name, 0600, 0) == 0);
    }
    int directory = open(".", O_RDONLY);
    REQUIRE(getdents64(directory, entries, sizeof entries) > 0);
    REQUIRE(lseek(directory, 15000, SEEK_SET) >= 0);
    REQUIRE(getdents64(directory, entries, sizeof entries) > 0);
}

static void execute_with_all_arguments(void)
{
    static char *words[200000], empty[1];
    for (size_t i = 0; i + 1 < sizeof words / sizeof *words; i++)
        words[i] = empty;
    REQUIRE(close(STDERR_FILENO) == 0);
    execv("/proc/self/exe", words);
    REQUIRE(false);
}

static void many_arguments(void)
{
    int status = 0;
    pid_t child = fork();
    if (child == 0)
        execute_with_all_arguments();
    REQUIRE(waitpid(child, &status, 0) == child && WIFEXITED(status));
}

static void large_reads(void)
{
    static char piece[MIB];
    static struct iovec pieces[64];
    for (size_t i = 0; i < 64; i++)
        pieces[i] = (struct iovec){piece, sizeof piece};
    REQUIRE(readv(open("/dev/zero", O_RDONLY), pieces, 64) == 64 * MIB);
    REQUIRE(readv(open("/dev/urandom", O_RDONLY), pieces, 8) == 8 * MIB);
    REQUIRE(writev(open("/dev/urandom", O_WRONLY), pieces, 8) == 8 * MIB);
    REQUIRE(getrandom(piece, sizeof piece, 0) == MIB);
}

static void large_mappings(void)
{
    static unsigned char present[MIB];
    const size_t vast = (size_t)1 << 44;
    char *at = mmap(NULL, vast, WRITABLE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    REQUIRE(at != MAP_FAILED);
    for (size_t i = 0; i < 500; i++)
        at[i << 32] = 1;
    REQUIRE(madvise(at, 32 * MIB, MADV_POPULATE_WRITE) == 0);
    in_child(do_nothing);
    REQUIRE(mincore(at, sizeof present * 4096, present) == 0 && msync(at, vast, MS_SYNC) == 0);
    REQUIRE(mprotect(at, vast, PROT_READ) == 0 && madvise(at, vast, MADV_DONTNEED) == 0);
    REQUIRE(munmap(at, vast) == 0);
}

/* Each datagram goes through all sockets, memberships and filters that a user may have. */
static void wide_multicast(void)
{
    enum { MESSAGES = 64, SOCKETS = 800, SEGMENTS = 2 };
    static struct sock_filter code[BPF_MAXINSNS] = {[BPF_MAXINSNS - 1] = BPF_STMT(BPF_RET, 0)};
    static struct mmsghdr messages[MESSAGES];
    const struct sock_fprog filter = {BPF_MAXINSNS, code};
    const struct ip_mreq group = {{htonl(0xef010203)}, {htonl(INADDR_LOOPBACK)}};
    const struct sockaddr_in to = {AF_INET, htons(5999), group.imr_multiaddr, {0}};
    const int on = 1, sender = socket(AF_INET, SOCK_DGRAM, 0);
    int members = 0, filters = 0;
    for (int i = 0; i < SOCKETS; i++) {
        int one = socket(AF_INET, SOCK_DGRAM, 0);
        REQUIRE(setsockopt(one, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0);
        REQUIRE(bind(one, (const struct sockaddr *)&to, sizeof to) == 0);
        members += setsockopt(one, SOL_IP, IP_ADD_MEMBERSHIP, &group, sizeof group) == 0;
        filters += setsockopt(one, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter) == 0;
    }
    REQUIRE(members > 100 && members < SOCKETS && filters > 5 && filters < SOCKETS);
    REQUIRE(setsockopt(sender, SOL_IP, IP_MULTICAST_IF, &group, sizeof group) == 0);
    REQUIRE(setsockopt(sender, SOL_UDP, UDP_SEGMENT, &on, sizeof on) == 0);
    REQUIRE(connect(sender, (const struct sockaddr *)&to, sizeof to) == 0);
    REQUIRE(send(sender, code, SEGMENTS + 1, 0) < 0 && errno == EINVAL);
    static struct iovec piece = {code, SEGMENTS};
    for (int i = 0; i < MESSAGES; i++)
        messages[i].msg_hdr = (struct msghdr){.msg_iov = &piece, .msg_iovlen = 1};
    REQUIRE(sendmmsg(sender, messages, MESSAGES, 0) == MESSAGES);
}

static const struct abuse_case cases[] = {
    ABUSE_CASE(many_spinners),     ABUSE_CASE(closing_many),          ABUSE_CASE(closing_watched),
    ABUSE_CASE(locks_of_one_file), ABUSE_CASE(allocate_and_truncate), ABUSE_CASE(scattered_file),
    ABUSE_CASE(deep_directories),  ABUSE_CASE(long_directory),        ABUSE_CASE(many_arguments),
    ABUSE_CASE(large_reads),       ABUSE_CASE(large_mappings),        ABUSE_CASE(wide_multicast),
    ABUSE_CASE(large_clones),
};

ABUSE_MAIN(cases)
