/* Abuses of processes, threads, signals, timers, IPC objects, terminals and /proc. */
#include <pthread.h>
#include <stdatomic.h>
#include <sys/mman.h>
#include <sys/msg.h>
#include <sys/sem.h>
#include <sys/shm.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <sys/uio.h>
#include <termios.h>
#include <time.h>

#include "abuse.h"

#define SHARE(limit) ((limit) - (limit) / 8)
#define PAGE ((size_t)4096)

static const struct itimerspec shortest = {{0, 1}, {0, 1}};

static void mask_signals(int how)
{
    sigset_t all;
    sigfillset(&all);
    REQUIRE(sigprocmask(how, &all, NULL) == 0);
}

static void *stay(void *unused)
{
    (void)unused;
    abuse_stay();
}

static int start_thread(pthread_t *thread, void *(*run)(void *))
{
    pthread_attr_t attributes;
    pthread_attr_init(&attributes);
    pthread_attr_setstacksize(&attributes, 32768);
    return errno = pthread_create(thread, &attributes, run, NULL);
}

static atomic_long turns; /* of a neighbour */

static void *count_turns(void *unused)
{
    while (turns++ >= 0)
        sched_yield();
    return unused;
}

/* --- Processes and threads -------------------------------------------------------------------- */

static void fill_with_children(void (*prepare)(void))
{
    int count = 0;
    for (pid_t child; (child = fork()) >= 0; count++) {
        if (child == 0) {
            prepare();
            abuse_stay();
        }
    }
    REQUIRE(errno == EAGAIN && count < SHARE(512));
}

static void do_nothing(void)
{
}

static void end_at_once(void)
{
    _exit(0);
}

static void many_processes(void)
{
    fill_with_children(do_nothing);
}

static void many_zombies(void)
{
    fill_with_children(end_at_once);
}

static void many_threads(void)
{
    int count = 0;
    for (pthread_t thread; start_thread(&thread, stay) == 0;)
        count++;
    REQUIRE(errno == EAGAIN && count < SHARE(1024));
}

static void long_copy(void)
{
    static char from[1 << 20], to[1 << 20];
    struct iovec own[64], other[64];
    pthread_t thread;
    for (int i = 0; i < 64; i++) {
        own[i] = (struct iovec){to, sizeof to};
        other[i] = (struct iovec){from, sizeof from};
    }
    REQUIRE(start_thread(&thread, count_turns) == 0);
    long before = turns;
    REQUIRE(process_vm_readv(getpid(), own, 64, other, 64, 0) == 64 * sizeof to);
    REQUIRE(turns - before >= 32);
}

/* --- Timers ----------------------------------------------------------------------------------- */

static void fill_with_timers(clockid_t clock)
{
    int count = 0;
    struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGRTMIN};
    mask_signals(SIG_BLOCK);
    for (timer_t timer; timer_create(clock, &event, &timer) == 0; count++)
        REQUIRE(timer_settime(timer, 0, &shortest, NULL) == 0);
    REQUIRE(errno == EAGAIN && count <= SHARE(4096));
}

static void short_timers(void)
{
    fill_with_timers(CLOCK_MONOTONIC);
}

static void short_cpu_timers(void)
{
    fill_with_timers(CLOCK_THREAD_CPUTIME_ID);
}

static void start_short_alarm(void)
{
    REQUIRE(signal(SIGALRM, SIG_IGN) != SIG_ERR);
    REQUIRE(setitimer(ITIMER_REAL, &(struct itimerval){{0, 1}, {0, 1}}, NULL) == 0);
}

static void short_alarms(void)
{
    fill_with_children(start_short_alarm);
}

static long now_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000000000 + now.tv_nsec;
}

/* A timer that was put off, as its signal was pending, loses no overrun and goes on. */
static void untaken_timer(void)
{
    timer_t timer;
    siginfo_t info;
    sigset_t all;
    sigfillset(&all);
    mask_signals(SIG_BLOCK);
    REQUIRE(timer_create(CLOCK_MONOTONIC, NULL, &timer) == 0);
    REQUIRE(timer_settime(timer, 0, &(struct itimerspec){{0, 10000}, {0, 10000}}, NULL) == 0);
    long first_ns = now_ns();
    usleep(20000);
    long periods = (now_ns() - first_ns) / 10000;
    REQUIRE(sigwaitinfo(&all, &info) == SIGALRM && info.si_overrun >= periods - 1);
    REQUIRE(sigwaitinfo(&all, &info) == SIGALRM);
}

/* Each must expire, and none early, in whatever order they were set. */
static void many_timer_files(void)
{
    enum { FILES = 3000 };
    static long due_ns[FILES];
    int epoll = epoll_create1(0);
    for (unsigned i = 0; i < FILES; i++) {
        int file = timerfd_create(CLOCK_MONOTONIC, 0);
        struct epoll_event event = {.events = EPOLLIN | EPOLLONESHOT, .data.u32 = i};
        REQUIRE(epoll_ctl(epoll, EPOLL_CTL_ADD, file, &event) == 0);
        REQUIRE(timerfd_settime(file, 0, &(struct itimerspec){{0, 0}, {i + 1000, 0}}, NULL) == 0);
        due_ns[i] = now_ns() + i * 2654435761u % 300000000;
        const struct itimerspec at = {.it_value = {due_ns[i] / 1000000000, due_ns[i] % 1000000000}};
        REQUIRE(timerfd_settime(file, TFD_TIMER_ABSTIME, &at, NULL) == 0);
    }
    for (int i = 0; i < FILES; i++) {
        struct epoll_event event;
        REQUIRE(epoll_wait(epoll, &event, 1, -1) == 1 && now_ns() >= due_ns[event.data.u32]);
    }
}

/* --- Signals ---------------------------------------------------------------------------------- */

static void many_signals(void)
{
    int count = 0;
    mask_signals(SIG_BLOCK);
    for (int i = 0; i < 9; i++) {
        pthread_t thread;
        REQUIRE(start_thread(&thread, stay) == 0);
        while (pthread_sigqueue(thread, SIGRTMIN + count % 2, (union sigval){0}) == 0)
            count++;
    }
    REQUIRE(count <= SHARE(32768) + 64);
}

static int handled;
static long turns_at_first;

static void handle(int number)
{
    (void)number;
    if (handled++ == 0)
        turns_at_first = turns;
}

/* All frames are stacked before the first handler runs. */
static void nested_handlers(void)
{
    pthread_t thread;
    const struct sigaction action = {.sa_handler = handle, .sa_flags = SA_NODEFER};
    mask_signals(SIG_BLOCK);
    REQUIRE(sigaction(SIGRTMIN, &action, NULL) == 0);
    for (int i = 0; i < 1024; i++)
        REQUIRE(sigqueue(getpid(), SIGRTMIN, (union sigval){0}) == 0);
    REQUIRE(start_thread(&thread, count_turns) == 0);
    long before = turns;
    mask_signals(SIG_UNBLOCK);
    REQUIRE(handled == 1024 && turns_at_first - before >= 16);
}

/* --- IPC -------------------------------------------------------------------------------------- */

static long count_lines(const char *path)
{
    static char text[1 << 20];
    long lines = 0;
    int file = open(path, O_RDONLY);
    for (ssize_t got; (got = read(file, text, sizeof text)) != 0;) {
        REQUIRE(got > 0 && got < 65536);
        for (ssize_t i = 0; i < got; i++)
            lines += text[i] == '\n';
    }
    close(file);
    return lines;
}

static void many_semaphore_sets(void)
{
    int count = 0;
    while (semget(IPC_PRIVATE, 1, 0600) >= 0)
        count++;
    REQUIRE(errno == ENOSPC && count <= SHARE(32000));
    REQUIRE(count_lines("/proc/sysvipc/sem") > count);
}

static void many_semaphores(void)
{
    int count = 0;
    while (semget(IPC_PRIVATE, 1024, 0600) >= 0)
        count += 1024;
    REQUIRE(count <= SHARE(262144));
}

static void many_undo_records(void)
{
    int set = semget(IPC_PRIVATE, 32000, 0600), ends[2], count = 0;
    REQUIRE(pipe(ends) == 0);
    for (bool has_one = true; has_one; count++) {
        REQUIRE(count < 128);
        if (fork() == 0) {
            has_one = semop(set, &(struct sembuf){0, 1, SEM_UNDO}, 1) == 0;
            REQUIRE(write(ends[1], &has_one, 1) == 1);
            abuse_stay();
        }
        REQUIRE(read(ends[0], &has_one, 1) == 1);
    }
}

static void many_message_queues(void)
{
    int count = 0;
    while (msgget(IPC_PRIVATE, 0600) >= 0)
        count++;
    REQUIRE(errno == ENOSPC && count <= SHARE(32000));
}

static struct {
    long type;
    char text[8192];
} message = {.type = 1};

static void many_messages(void)
{
    long bytes = 0;
    while (msgsnd(msgget(IPC_PRIVATE, 0600), &message, sizeof message.text, 0) == 0)
        bytes += (long)sizeof message.text;
    REQUIRE(errno == ENOMEM && bytes <= SHARE(8 << 20));
}

static void many_segments(void)
{
    int count = 0;
    while (shmget(IPC_PRIVATE, PAGE, 0600) >= 0)
        count++;
    REQUIRE(errno == ENOSPC && count <= SHARE(4096));
}

/* --- Terminals -------------------------------------------------------------------------------- */

static void many_terminals(void)
{
    int count = 0;
    while (posix_openpt(O_RDWR | O_NOCTTY) >= 0)
        count++;
    REQUIRE(errno == ENOSPC && count <= SHARE(1024));
    struct stat told;
    REQUIRE(stat("/dev/pts/300", &told) == 0 && told.st_gid == 5);
}

/* Erasing in a line of nothing but continuation bytes, then Ctrl-C after Ctrl-C. */
static void costly_keys(void)
{
    static char keys[1 << 18];
    struct termios modes;
    int master = posix_openpt(O_RDWR | O_NOCTTY);
    REQUIRE(tcgetattr(master, &modes) == 0);
    modes.c_iflag |= IUTF8;
    REQUIRE(tcsetattr(master, TCSANOW, &modes) == 0);
    memset(keys, modes.c_cc[VERASE], sizeof keys / 2);
    memset(keys, 0x80, PAGE);
    memset(keys + sizeof keys / 2, modes.c_cc[VINTR], sizeof keys / 2);
    REQUIRE(write(master, keys, sizeof keys) == sizeof keys);
}

/* --- /proc ------------------------------------------------------------------------------------ */

static void long_maps(void)
{
    enum { REGIONS = 20000 };
    char byte;
    long before = count_lines("/proc/self/maps");
    char *at = mmap(NULL, REGIONS * PAGE, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    for (size_t i = 1; i < REGIONS; i += 2)
        REQUIRE(mprotect(at + i * PAGE, PAGE, PROT_READ) == 0);
    REQUIRE(labs(count_lines("/proc/self/maps") - before - REGIONS) <= 2);
    int file = open("/proc/self/smaps", O_RDONLY);
    REQUIRE(lseek(file, 1 << 19, SEEK_SET) > 0 && read(file, &byte, 1) == 1);
}

/* One path that enters /proc/self/task 4,800 times, with many threads there. */
static void long_proc_path(void)
{
    char path[4000] = "/proc/self/task", name[16];
    pthread_t thread;
    for (int i = 0; i < 200; i++)
        REQUIRE(start_thread(&thread, stay) == 0);
    size_t bytes = strlen(path);
    for (int i = 0; i < 400; i++)
        bytes += (size_t)snprintf(path + bytes, sizeof path - bytes, "/%d/..", getpid());
    (void)snprintf(path + bytes, sizeof path - bytes, "/../root" ABUSE_DIRECTORY);
    REQUIRE(symlink(path, "l") == 0);
    path[0] = 0;
    for (bytes = 0; bytes < 24;)
        bytes += (size_t)snprintf(path + bytes, sizeof path - bytes, "l/");
    REQUIRE(access(path, F_OK) == 0 || errno == ENOENT);
    (void)snprintf(name, sizeof name, "/proc/%d", getpid());
    REQUIRE(access(name, F_OK) == 0);
}

/* --- Root ------------------------------------------------------------------------------------- */

static void probe_reserves(void)
{
    pthread_t thread;
    timer_t timer;
    mask_signals(SIG_BLOCK);
    REQUIRE(start_thread(&thread, stay) == 0 && timer_create(CLOCK_MONOTONIC, NULL, &timer) == 0);
    for (int i = 0; i < 64; i++)
        REQUIRE(sigqueue(getpid(), SIGRTMIN, (union sigval){0}) == 0);
    REQUIRE(posix_openpt(O_RDWR | O_NOCTTY) >= 0);
    int set = semget(IPC_PRIVATE, 1024, 0600), queue = msgget(IPC_PRIVATE, 0600);
    REQUIRE(semop(set, &(struct sembuf){0, 1, SEM_UNDO}, 1) == 0 && semctl(set, 0, IPC_RMID) == 0);
    REQUIRE(msgsnd(queue, &message, sizeof message.text, 0) == 0);
    REQUIRE(msgctl(queue, IPC_RMID, NULL) == 0);
    REQUIRE(shmctl(shmget(IPC_PRIVATE, PAGE, 0600), IPC_RMID, NULL) == 0);
}

/* They outlive their makers. */
static void remove_ipc_objects(void)
{
    struct seminfo sets;
    struct msginfo queues;
    struct shminfo segments;
    for (int i = semctl(0, 0, IPC_INFO, &sets); i >= 0; i--) {
        struct semid_ds told = {0};
        int number = semctl(i, 0, SEM_STAT, &told);
        REQUIRE(told.sem_perm.cuid != ABUSE_USER || semctl(number, 0, IPC_RMID) == 0);
    }
    for (int i = msgctl(0, IPC_INFO, (void *)&queues); i >= 0; i--) {
        struct msqid_ds told = {0};
        int number = msgctl(i, MSG_STAT, &told);
        REQUIRE(told.msg_perm.cuid != ABUSE_USER || msgctl(number, IPC_RMID, NULL) == 0);
    }
    for (int i = shmctl(0, IPC_INFO, (void *)&segments); i >= 0; i--) {
        struct shmid_ds told = {0};
        int number = shmctl(i, SHM_STAT, &told);
        REQUIRE(told.shm_perm.cuid != ABUSE_USER || shmctl(number, IPC_RMID, NULL) == 0);
    }
}

static const struct abuse_case cases[] = {
    ABUSE_CASE(many_processes),  ABUSE_CASE(many_zombies),      ABUSE_CASE(many_threads),
    ABUSE_CASE(long_copy),       ABUSE_CASE(short_timers),      ABUSE_CASE(short_cpu_timers),
    ABUSE_CASE(short_alarms),    ABUSE_CASE(untaken_timer),     ABUSE_CASE(many_timer_files),
    ABUSE_CASE(many_signals),    ABUSE_CASE(nested_handlers),   ABUSE_CASE(many_semaphore_sets),
    ABUSE_CASE(many_semaphores), ABUSE_CASE(many_undo_records), ABUSE_CASE(many_message_queues),
    ABUSE_CASE(many_messages),   ABUSE_CASE(many_segments),     ABUSE_CASE(many_terminals),
    ABUSE_CASE(costly_keys),     ABUSE_CASE(long_maps),         ABUSE_CASE(long_proc_path)};

int main(int count, char **words)
{
    int status = abuse_main(count, words, cases, sizeof cases / sizeof *cases);
    if (status == 0 && strcmp(words[1], "--probe") == 0)
        probe_reserves();
    if (status == 0 && strcmp(words[1], "--clean") == 0)
        remove_ipc_objects();
    return status;
}
