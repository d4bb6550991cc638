/* Three ordinary users fill one table of the Linux layer in turn, and then root takes an entry.
 *
 * `tables NAME [PATH VALUE]` runs as root, in a world of its own, and first writes that setting. It
 * prints a line for each of them: how many entries it got, and the errno that refused the next. The
 * fifth line is the first user's again, after all have exited. A user gets further processes while
 * they help, so no limit of a process ends the filling. */
#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <mqueue.h>
#include <netinet/in.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/inotify.h>
#include <sys/mman.h>
#include <sys/msg.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/resource.h>
#include <sys/sem.h>
#include <sys/shm.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { FIRST_USER = 1000, USERS = 3, PROCESSES_MAX = 256, PAGE_BYTES = 4096, BATCH = 256 };

static long taken; /* by this process */

/* --- Tasks ------------------------------------------------------------------------------------ */

static void *stay(void *unused)
{
    for (;;)
        pause();
    return unused;
}

static bool processes(void)
{
    const pid_t child = fork();
    if (child == 0)
        stay(NULL);
    return child > 0;
}

static bool threads(void)
{
    pthread_attr_t attributes;
    pthread_t thread;
    pthread_attr_init(&attributes);
    pthread_attr_setstacksize(&attributes, 32768);
    errno = pthread_create(&thread, &attributes, stay, NULL);
    return errno == 0;
}

static bool timers(void)
{
    timer_t timer;
    return timer_create(CLOCK_MONOTONIC, NULL, &timer) == 0;
}

static bool queued_signals(void)
{
    sigset_t all;
    sigfillset(&all);
    sigprocmask(SIG_SETMASK, &all, NULL);
    return sigqueue(getpid(), SIGRTMIN, (union sigval){0}) == 0;
}

static struct sock_fprog long_filter(unsigned result)
{
    static struct sock_filter program[BPF_MAXINSNS / 4];
    for (size_t i = 0; i < BPF_MAXINSNS / 4; i++)
        program[i] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, result);
    return (struct sock_fprog){BPF_MAXINSNS / 4, program};
}

static bool seccomp_filters(void)
{
    const struct sock_fprog filter = long_filter(SECCOMP_RET_ALLOW);
    return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
           prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) == 0;
}

static void *report_and_exit(void *channel)
{
    pid_t id = gettid();
    if (write(*(int *)channel, &id, sizeof id) < 0 || read(*(int *)channel, &id, 1) != 1)
        _exit(1);
    return NULL;
}

/* Threads of a child that have ended, and that this tracer does not wait for. */
static bool tracees(void)
{
    static int ends[2];
    pid_t id;
    if (taken == 0 && (prctl(PR_SET_DUMPABLE, 1) != 0 ||
                       socketpair(AF_UNIX, SOCK_STREAM, 0, ends) != 0 || fork() == 0)) {
        for (pthread_t thread; pthread_create(&thread, NULL, report_and_exit, &ends[1]) == 0;)
            pthread_join(thread, NULL);
        _exit(1);
    }
    return read(ends[0], &id, sizeof id) == sizeof id &&
           ptrace(PTRACE_SEIZE, id, NULL, NULL) == 0 && write(ends[0], "x", 1) == 1;
}

/* --- Files and memory ------------------------------------------------------------------------- */

static const char *new_name(const char *directory)
{
    static char name[64];
    (void)snprintf(name, sizeof name, "%s/%d-%ld", directory, getpid(), taken);
    return name;
}

static int new_file(int mode)
{
    return open(new_name("/scratch"), mode | O_CREAT, 0600);
}

static bool open_files(void)
{
    return open("/", O_RDONLY) >= 0;
}

static bool pipes(void)
{
    int ends[2];
    return pipe(ends) == 0;
}

static bool terminals(void)
{
    return open("/dev/ptmx", O_RDWR | O_NOCTTY) >= 0;
}

static bool hung_up_terminals(void)
{
    const int master = open("/dev/ptmx", O_RDWR | O_NOCTTY);
    return master >= 0 && unlockpt(master) == 0 && open(ptsname(master), O_RDWR | O_NOCTTY) >= 0 &&
           close(master) == 0;
}

static bool lock_range(int command)
{
    static int file;
    if (taken % BATCH == 0)
        file = new_file(O_RDWR);
    const struct flock range = {.l_type = F_WRLCK, .l_start = 2 * taken, .l_len = 1};
    return fcntl(file, command, &range) == 0;
}

static bool record_locks(void)
{
    return lock_range(F_SETLK);
}

static bool open_file_locks(void)
{
    return lock_range(F_OFD_SETLK);
}

static bool leases(void)
{
    return fcntl(new_file(O_RDONLY), F_SETLEASE, F_RDLCK) == 0;
}

static bool inotify_instances(void)
{
    return inotify_init() >= 0;
}

static bool inotify_watches(void)
{
    static int instance;
    if (taken == 0)
        instance = inotify_init();
    close(new_file(O_RDONLY));
    return inotify_add_watch(instance, new_name("/scratch"), IN_MODIFY) >= 0;
}

static bool epoll_watches(void)
{
    static int epoll;
    if (taken == 0)
        epoll = epoll_create1(0);
    return epoll_ctl(epoll, EPOLL_CTL_ADD, eventfd(0, 0), &(struct epoll_event){0}) == 0;
}

static bool aio_events(void)
{
    unsigned long context = 0;
    return syscall(SYS_io_setup, 128, &context) == 0;
}

static bool cgroups(void)
{
    return mkdir(new_name("/sys/fs/cgroup"), 0755) == 0;
}

static bool mappings(void)
{
    const int protection = taken % 2 == 0 ? PROT_READ : PROT_NONE; /* so that none are merged */
    return mmap(NULL, PAGE_BYTES, protection, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0) != MAP_FAILED;
}

static bool locked_pages(void)
{
    const size_t bytes = 1 << 20;
    void *at = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    return mlock2(at, bytes, MLOCK_ONFAULT) == 0 && memset(at, 1, bytes) != NULL;
}

/* --- IPC -------------------------------------------------------------------------------------- */

static bool shm_segments(void)
{
    return shmget(IPC_PRIVATE, 1, 0600) >= 0;
}

static bool semaphore_sets(void)
{
    return semget(IPC_PRIVATE, 1, 0600) >= 0;
}

static bool semaphores(void)
{
    return semget(IPC_PRIVATE, 1000, 0600) >= 0;
}

static bool semaphore_undo(void)
{
    const int set = semget((key_t)taken % 4 + 1, 32000, IPC_CREAT | 0666);
    errno = ENOMEM; /* this process has a record for each set */
    return taken < 4 && semop(set, &(struct sembuf){0, 1, SEM_UNDO}, 1) == 0;
}

static bool message_queues(void)
{
    return msgget(IPC_PRIVATE, 0600) >= 0;
}

static bool messages(void)
{
    static const long message[1025] = {1};
    return msgsnd(msgget(IPC_PRIVATE, 0600), message, 8192, 0) == 0;
}

static bool posix_queues(void)
{
    return mq_open(new_name(""), O_RDWR | O_CREAT, 0600, NULL) >= 0;
}

static bool unlinked_posix_queues(void)
{
    return posix_queues() && mq_unlink(new_name("")) == 0;
}

static bool posix_messages(void)
{
    static const char message[8192];
    static mqd_t queue;
    if (taken % 10 == 0)
        queue = mq_open(new_name(""), O_RDWR | O_CREAT, 0600, NULL);
    return mq_send(queue, message, sizeof message, 0) == 0;
}

/* --- Sockets ---------------------------------------------------------------------------------- */

static bool unix_sockets(void)
{
    return socket(AF_UNIX, SOCK_STREAM, 0) >= 0;
}

static bool udp_sockets(void)
{
    const struct sockaddr_in any = {.sin_family = AF_INET};
    const int own = socket(AF_INET, SOCK_DGRAM, 0);
    return own >= 0 && bind(own, (const struct sockaddr *)&any, sizeof any) == 0;
}

static bool tcp_sockets(void)
{
    return socket(AF_INET, SOCK_STREAM, 0) >= 0;
}

static bool listeners(void)
{
    const int own = socket(AF_INET, SOCK_STREAM, 0);
    return own >= 0 && listen(own, 1) == 0;
}

static bool files_in_flight(void)
{
    union {
        struct cmsghdr head;
        char bytes[CMSG_SPACE(64 * sizeof(int))]; /* of descriptor 0 */
    } control = {.bytes = {0}};
    control.head = (struct cmsghdr){CMSG_LEN(64 * sizeof(int)), SOL_SOCKET, SCM_RIGHTS};
    const struct msghdr message = {.msg_control = &control, .msg_controllen = sizeof control};
    int ends[2];
    return socketpair(AF_UNIX, SOCK_DGRAM, 0, ends) == 0 && sendmsg(ends[0], &message, 0) == 0;
}

static bool socket_filters(void)
{
    const struct sock_fprog filter = long_filter(0);
    return setsockopt(socket(AF_INET, SOCK_DGRAM, 0), SOL_SOCKET, SO_ATTACH_FILTER, &filter,
                      sizeof filter) == 0;
}

static bool join(unsigned group)
{
    const struct ip_mreq request = {.imr_multiaddr = {htonl(0xef000000 + group)}};
    return setsockopt(socket(AF_INET, SOCK_DGRAM, 0), IPPROTO_IP, IP_ADD_MEMBERSHIP, &request,
                      sizeof request) == 0;
}

static bool memberships(void)
{
    return join(1);
}

static bool multicast_groups(void)
{
    return join((unsigned)(getpid() % BATCH * BATCH + taken));
}

/* --- The users -------------------------------------------------------------------------------- */

#define TABLE(take) \
    {               \
#take, take \
    }

static const struct table {
    const char *name;
    bool (*take)(void); /* false: errno says why not */
} tables[] = {
    TABLE(processes),        TABLE(threads),
    TABLE(timers),           TABLE(queued_signals),
    TABLE(seccomp_filters),  TABLE(tracees),
    TABLE(open_files),       TABLE(pipes),
    TABLE(terminals),        TABLE(hung_up_terminals),
    TABLE(record_locks),     TABLE(open_file_locks),
    TABLE(leases),           TABLE(inotify_instances),
    TABLE(inotify_watches),  TABLE(epoll_watches),
    TABLE(aio_events),       TABLE(cgroups),
    TABLE(mappings),         TABLE(locked_pages),
    TABLE(shm_segments),     TABLE(semaphore_sets),
    TABLE(semaphores),       TABLE(semaphore_undo),
    TABLE(message_queues),   TABLE(messages),
    TABLE(posix_queues),     TABLE(unlinked_posix_queues),
    TABLE(posix_messages),   TABLE(unix_sockets),
    TABLE(udp_sockets),      TABLE(tcp_sockets),
    TABLE(listeners),        TABLE(files_in_flight),
    TABLE(socket_filters),   TABLE(memberships),
    TABLE(multicast_groups),
};

struct result {
    long taken;
    int error;
};

static void require(bool holds, const char *what)
{
    if (!holds) {
        dprintf(STDOUT_FILENO, "failed: %s: %s\n", what, strerror(errno));
        _exit(1);
    }
}

/* A new process takes entries until it is refused, and keeps them. */
static struct result take_in_process(const struct table *table, uid_t user)
{
    int report[2];
    struct result result = {0};
    require(pipe(report) == 0, "pipe");
    const pid_t child = fork();
    require(child >= 0, "fork");
    if (child == 0) {
        require(setuid(user) == 0, "setuid");
        while (table->take())
            taken++;
        result = (struct result){taken, errno};
        require(write(report[1], &result, sizeof result) == sizeof result, "write");
        stay(NULL);
    }
    close(report[1]);
    require(read(report[0], &result, sizeof result) == sizeof result, "read");
    close(report[0]);
    return result;
}

static void fill(const struct table *table, uid_t user)
{
    struct result last = {.taken = 1};
    long all = 0;
    /* Each process is guaranteed a few signals, whatever the table holds. */
    const long guaranteed = table->take == queued_signals ? 8 : 0;
    for (int i = 0; i == 0 || last.taken > guaranteed; i++) {
        require(i < PROCESSES_MAX, "the table has no bound");
        last = take_in_process(table, user);
        all += last.taken;
    }
    dprintf(STDOUT_FILENO, "%ld %s\n", all, strerrorname_np(last.error));
}

static void end_users(void)
{
    for (uid_t user = FIRST_USER; user < FIRST_USER + USERS; user++) {
        if (fork() == 0) {
            require(setuid(user) == 0, "setuid");
            kill(-1, SIGKILL);
            _exit(0);
        }
    }
    while (wait(NULL) > 0) {
    }
}

int main(int count, char **words)
{
    const struct table *table = tables, *end = tables + sizeof tables / sizeof *tables;
    while (table < end && (count < 2 || strcmp(words[1], table->name) != 0))
        table++;
    require(table < end, "usage: tables NAME [PATH VALUE]");
    require(count < 4 || dprintf(open(words[2], O_WRONLY), "%s", words[3]) > 0, "sysctl");
    require(mkdir("/scratch", 0) == 0 && chmod("/scratch", 01777) == 0, "mkdir");
    require(chmod("/sys/fs/cgroup", 01777) == 0, "chmod");
    require(setrlimit(RLIMIT_NOFILE, &(struct rlimit){1 << 20, 1 << 20}) == 0, "setrlimit");
    require(prctl(PR_SET_CHILD_SUBREAPER, 1) == 0, "prctl");
    for (uid_t user = FIRST_USER; user < FIRST_USER + USERS; user++)
        fill(table, user);
    if (fork() == 0) {
        require(setpgid(0, 0) == 0, "setpgid");
        dprintf(STDOUT_FILENO, "%s\n", table->take() ? "1 -" : "0 -");
        kill(0, SIGKILL); /* with the process that it may have started */
    }
    require(wait(NULL) > 0, "wait");
    end_users();
    fill(table, FIRST_USER);
    end_users();
    return 0;
}
