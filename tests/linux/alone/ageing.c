/* The programs of test_ageing.py.
 *
 *   ageing MONTH    uses each kind of object once, with new names, addresses and users
 *   ageing watches  prints watch descriptors around their wrap, with the help of ../planted.c
 *   ageing          stays: a poller, a sleeper, an idle connection, and a server with keepalive.
 *                   It answers each line with a report */
#include <arpa/inet.h>
#include <err.h>
#include <fcntl.h>
#include <grp.h>
#include <mqueue.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <pty.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/inotify.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/msg.h>
#include <sys/sem.h>
#include <sys/shm.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <sys/xattr.h>
#include <unistd.h>

#define MUST(call) must((long)(call), __LINE__)

enum { SERVICE_PORT = 8002, SLEEP_S = 100 * 86400, PAGE = 4096 };

static unsigned month;
static char name[32];
static atomic_long polls, sleeps, dead_peers;

static int must(long result, int line)
{
    if (result == -1)
        err(1, "line %d", line);
    return (int)result;
}

static int bound_socket(int type, struct sockaddr_in *address)
{
    const int bound = MUST(socket(AF_INET, type, 0));
    address->sin_family = AF_INET;
    MUST(bind(bound, (void *)address, sizeof *address));
    MUST(getsockname(bound, (void *)address, &(socklen_t){sizeof *address}));
    return bound;
}

static void connect_pair(int ends[2])
{
    struct sockaddr_in address = {.sin_addr = {htonl(INADDR_LOOPBACK + (month << 8))}};
    const int listener = bound_socket(SOCK_STREAM, &address);
    MUST(listen(listener, 1));
    MUST(connect(ends[0] = socket(AF_INET, SOCK_STREAM, 0), (void *)&address, sizeof address));
    ends[1] = MUST(accept(listener, NULL, NULL));
    close(listener);
}

static void exchange(const int ends[2])
{
    char byte = 0;
    for (int i = 0; i < 2; i++)
        MUST(write(ends[i], &byte, 1) == 1 && read(ends[!i], &byte, 1) == 1 ? 0 : -1);
}

static void start_thread(void *(*run)(void *))
{
    pthread_t thread;
    MUST(pthread_create(&thread, NULL, run, NULL) == 0 ? 0 : -1);
}

/* --- Residents -------------------------------------------------------------------------------- */

static void *poll_often(void *unused)
{
    int ends[2];
    for (connect_pair(ends); usleep(100000) == 0; polls++)
        exchange(ends);
    return unused;
}

static void *sleep_long(void *unused)
{
    while (sleep(SLEEP_S) == 0)
        sleeps++;
    return unused;
}

/* It finds a dead peer after 5 s. */
static void *serve(void *unused)
{
    struct sockaddr_in address = {.sin_port = htons(SERVICE_PORT)};
    const int listener = bound_socket(SOCK_STREAM, &address);
    MUST(listen(listener, 1));
    for (int peer; (peer = accept(listener, NULL, NULL)) >= 0; close(peer)) {
        MUST(setsockopt(peer, IPPROTO_TCP, TCP_KEEPIDLE, &(int){2}, sizeof(int)));
        MUST(setsockopt(peer, IPPROTO_TCP, TCP_KEEPINTVL, &(int){1}, sizeof(int)));
        MUST(setsockopt(peer, IPPROTO_TCP, TCP_KEEPCNT, &(int){3}, sizeof(int)));
        MUST(setsockopt(peer, SOL_SOCKET, SO_KEEPALIVE, &(int){1}, sizeof(int)));
        dead_peers += read(peer, &(char){0}, 1) < 0;
    }
    return unused;
}

static long seconds_of(clockid_t clock)
{
    struct timespec now;
    MUST(clock_gettime(clock, &now));
    return now.tv_sec;
}

static void stay(void)
{
    int idle[2];
    connect_pair(idle);
    start_thread(poll_often);
    start_thread(sleep_long);
    start_thread(serve);
    for (int byte; (byte = getchar()) != EOF;) {
        if (byte != '\n')
            exchange(idle);
        else
            dprintf(1,
                    "polls %ld sleeps %ld dead_peers %ld monotonic %ld boottime %ld realtime %ld\n",
                    polls, sleeps, dead_peers, seconds_of(CLOCK_MONOTONIC),
                    seconds_of(CLOCK_BOOTTIME), seconds_of(CLOCK_REALTIME));
    }
}

/* --- Churn. What is left open here ends by SIGKILL -------------------------------------------- */

static void use_mounts(void)
{
    MUST(unshare(CLONE_NEWNS | CLONE_NEWUTS));
    MUST(mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL));
    MUST(sethostname(name + 1, 8));
    MUST(mount(name, name, "cgroup2", 0, NULL));
    MUST(chdir(name));
    MUST(mkdir(name + 1, 0700));
    MUST(rmdir(name + 1));
    MUST(mount(name, name, "tmpfs", 0, NULL));
    MUST(mount(NULL, name, NULL, MS_SHARED, NULL));
    MUST(chdir(name));
}

static void use_files(void)
{
    MUST(inotify_add_watch(inotify_init(), ".", IN_ALL_EVENTS));
    const int file = MUST(open(name + 1, O_RDWR | O_CREAT, 0600));
    MUST(pwrite(file, name, sizeof name, (off_t)month << 24));
    MUST(fsetxattr(file, "user.month", name, sizeof name, 0));
    MUST(flock(file, LOCK_EX));
    MUST(lockf(file, F_LOCK, month));
    MUST(mmap(NULL, PAGE, PROT_WRITE, MAP_SHARED | MAP_POPULATE, file, 0));
    MUST(link(name + 1, "link"));
    MUST(symlink(name, "symlink"));
    MUST(rename("symlink", "renamed"));
    MUST(mkfifo("fifo", 0600));
    MUST(write(open("fifo", O_RDWR), name, sizeof name));
    MUST(write(memfd_create(name, 0), name, sizeof name));
    MUST(read(open("/proc/self/maps", O_RDONLY), &(char){0}, 1));
    MUST(syscall(SYS_io_setup, 8, &(long){0}));
    int master, slave;
    MUST(openpty(&master, &slave, NULL, NULL, NULL));
    MUST(write(master, name, sizeof name));
}

static void use_events(void)
{
    const struct itimerspec hourly = {{3600, 0}, {3600, 0}};
    struct epoll_event event = {.events = EPOLLIN};
    sigset_t all;
    timer_t timer;
    sigfillset(&all);
    MUST(sigprocmask(SIG_BLOCK, &all, NULL));
    MUST(sigqueue(getpid(), SIGRTMIN, (union sigval){0}));
    MUST(epoll_ctl(epoll_create1(0), EPOLL_CTL_ADD, signalfd(-1, &all, 0), &event));
    MUST(timerfd_settime(timerfd_create(CLOCK_REALTIME, 0), 0, &hourly, NULL));
    MUST(timer_create(CLOCK_MONOTONIC, NULL, &timer));
    MUST(timer_settime(timer, 0, &hourly, NULL));
    MUST(syscall(SYS_pidfd_open, getppid(), 0));
    start_thread(sleep_long);
}

static void use_ipc(void)
{
    const int segment = MUST(shmget((key_t)month, PAGE, IPC_CREAT | 0600));
    MUST(shmat(segment, NULL, 0));
    MUST(shmctl(segment, IPC_RMID, NULL));
    const int set = MUST(semget((key_t)month, 4, IPC_CREAT | 0600));
    MUST(semop(set, &(struct sembuf){0, 1, SEM_UNDO}, 1));
    MUST(semctl(set, 0, IPC_RMID));
    const int queue = MUST(msgget((key_t)month, IPC_CREAT | 0600));
    MUST(msgsnd(queue, (long[]){1, 2}, sizeof(long), 0));
    MUST(msgctl(queue, IPC_RMID, NULL));
    MUST(mq_send(mq_open(name, O_RDWR | O_CREAT, 0600, NULL), name, sizeof name, 0));
    MUST(mq_unlink(name));
}

static void use_sockets(void)
{
    int ends[2];
    connect_pair(ends);
    exchange(ends);
    connect_pair(ends);
    MUST(write(ends[0], name, sizeof name));
    struct sockaddr_in address = {.sin_addr = {htonl(INADDR_LOOPBACK + (month << 16))}};
    const int udp = bound_socket(SOCK_DGRAM, &address);
    MUST(sendto(udp, name, sizeof name, 0, (void *)&address, sizeof address));
    const struct ip_mreq group = {.imr_multiaddr = {htonl(0xef000000 + month)}};
    MUST(setsockopt(udp, IPPROTO_IP, IP_ADD_MEMBERSHIP, &group, sizeof group));
    MUST(connect(socket(AF_INET, SOCK_STREAM, 0), (void *)&address, sizeof address) < 0 ? 0 : -1);
    struct sockaddr_un abstract = {AF_UNIX, {0, (char)month}};
    const int local = socket(AF_UNIX, SOCK_DGRAM, 0);
    MUST(bind(local, (void *)&abstract, sizeof abstract));
    MUST(sendto(local, name, sizeof name, 0, (void *)&abstract, sizeof abstract));
    MUST(socket(AF_NETLINK, SOCK_RAW, 0));
}

static void churn(void)
{
    int ready[2];
    (void)snprintf(name, sizeof name, "/month%03u", month);
    MUST(mkdir(name, 0700));
    MUST(pipe(ready));
    const pid_t child = MUST(fork());
    if (child == 0) {
        const gid_t groups[40] = {2000 + month};
        use_mounts();
        MUST(setgroups(40, groups));
        MUST(setuid(2000 + month));
        use_files();
        use_ipc();
        use_sockets();
        use_events();
        close(ready[1]);
        _exit(poll(&(struct pollfd){eventfd(0, 0), POLLIN, 0}, 1, -1));
    }
    close(ready[1]);
    MUST(read(ready[0], &(char){0}, 1));
    MUST(kill(child, SIGKILL));
    MUST(wait(NULL));
    MUST(rmdir(name));
    MUST(unshare(CLONE_NEWPID | CLONE_NEWNET | CLONE_NEWIPC));
    if (MUST(fork()) == 0)
        _exit(MUST(shmget((key_t)month, PAGE, IPC_CREAT | 0600)));
    MUST(wait(NULL));
}

static void wrap_watches(void)
{
    const int old = MUST(dup2(inotify_init(), 100));
    printf("%d\n", inotify_add_watch(old, "/", IN_CREATE));
    (void)rename("", "/old-inotify");
    printf("%d\n", inotify_add_watch(old, "/dev", IN_CREATE));
    printf("%d\n", inotify_add_watch(old, "/tests", IN_CREATE));
}

int main(int count, char **arguments)
{
    month = count > 1 ? (unsigned)strtoul(arguments[1], NULL, 10) : 0;
    if (count == 1)
        stay();
    else if (month == 0)
        wrap_watches();
    else
        churn();
    puts("done");
    return 0;
}
