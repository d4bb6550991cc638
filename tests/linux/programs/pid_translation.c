/* System calls that take or give a pid, in a PID namespace and across its border. */
#include <linux/capability.h>
#include <linux/futex.h>
#include <mqueue.h>
#include <pthread.h>
#include <pty.h>
#include <sys/msg.h>
#include <sys/ptrace.h>
#include <sys/resource.h>
#include <sys/sem.h>
#include <sys/shm.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include "pid_namespace.h"

static void name_process(pid_t pid)
{
    static char byte;
    const struct iovec piece = {&byte, 1};
    struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, pid};
    struct __user_cap_data_struct sets[2];
    cpu_set_t cpus;
    clockid_t clock;
    long head, bytes;
    SAY(tgkill(pid, pid, 0));
    SAY(sigqueue(pid, 0, (union sigval){0}));
    SAY(setpriority(PRIO_PROCESS, (id_t)pid, 19));
    SAY(sched_getscheduler(pid) >= 0);
    SAY(sched_getaffinity(pid, sizeof cpus, &cpus));
    SAY(prlimit(pid, RLIMIT_CORE, NULL, NULL));
    SAY(syscall(SYS_capget, &header, sets));
    SAY(syscall(SYS_get_robust_list, pid, &head, &bytes));
    SAY(process_vm_readv(pid, &piece, 1, &piece, 1, 0));
    SAY(clock_getcpuclockid(pid, &clock));
    SAY(setpgid(pid, pid));
    SAY(getpgid(pid));
}

static void name_outsider(void)
{
    name_process(2);
}

static void arguments(void)
{
    name_process(spawn(rest));
    SAY(status_of(spawn_init(name_outsider)));
    SAY(kill(-2, SIGKILL));
    SAY(waitpid(-2, NULL, 0));
}

static void children(void)
{
    const sigset_t set = block(SIGCHLD);
    struct signalfd_siginfo record;
    siginfo_t info;
    int for_parent = 0, for_child = 0;
    const int flags = CLONE_NEWPID | CLONE_PARENT_SETTID | CLONE_CHILD_SETTID | SIGCHLD;
    if (syscall(SYS_clone, flags, 0, &for_parent, &for_child, 0) == 0)
        _exit(for_child);
    MUST(read(signalfd(-1, &set, 0), &record, sizeof record) > 0);
    MUST(waitid(P_PID, 2, &info, WEXITED) == 0);
    printf("%d %u %d, inside %d\n", for_parent, record.ssi_pid, info.si_pid, info.si_status);
}

static void *lock_and_exit(void *mutex)
{
    SAY(gettid());
    SAY(pthread_mutex_lock(mutex));
    return NULL;
}

static void *return_at_once(void *unused)
{
    return unused;
}

static void in_thread(void *(*work)(void *), void *argument)
{
    pthread_t thread;
    MUST(pthread_create(&thread, NULL, work, argument) == 0 && pthread_join(thread, NULL) == 0);
}

static void threads(void)
{
    pthread_mutexattr_t robust;
    pthread_mutex_t mutex;
    pthread_mutexattr_init(&robust);
    pthread_mutexattr_setrobust(&robust, PTHREAD_MUTEX_ROBUST);
    pthread_mutex_init(&mutex, &robust);
    in_thread(lock_and_exit, &mutex);
    SAY(pthread_mutex_trylock(&mutex) == EOWNERDEAD);
    int owner = 0;
    SAY(syscall(SYS_futex, &owner, FUTEX_LOCK_PI, 0, NULL));
    SAY(owner);
    SAY(syscall(SYS_futex, &owner, FUTEX_UNLOCK_PI));
    struct sigevent event = {
        .sigev_notify = SIGEV_THREAD_ID, .sigev_signo = SIGUSR1, ._sigev_un._tid = 1};
    timer_t timer;
    block(SIGUSR1);
    MUST(timer_create(CLOCK_MONOTONIC, &event, &timer) == 0);
    MUST(timer_settime(timer, 0, &(struct itimerspec){.it_value = {0, 1}}, NULL) == 0);
    SAY(sender_of(SIGUSR1) >= 0);
}

static void lead_session(void)
{
    SAY(setsid());
    spawn(rest);
}

static void session_outlives_leader(void)
{
    in_child(lead_session);
    for (int i = 0; i < 800; i++) /* three times PIDS_A_SWEEP */
        in_thread(return_at_once, NULL);
    SAY(getsid(3));
    SAY(kill(-2, SIGKILL));
    SAY(wait(NULL));
    SAY(spawn(nothing));
}

static int sockets[2], file, segment, semaphore, queue, terminal;
static mqd_t named_queue;

static void print_owners(void)
{
    struct ucred peer;
    struct flock lock = {.l_type = F_WRLCK};
    struct shmid_ds of_segment;
    struct msqid_ds of_queue;
    struct cmsghdr control[2];
    struct msghdr message = {.msg_control = control, .msg_controllen = sizeof control};
    MUST(getsockopt(sockets[0], SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){sizeof peer}) == 0);
    MUST(fcntl(file, F_GETLK, &lock) == 0 && recvmsg(sockets[0], &message, MSG_PEEK) == 0);
    MUST(shmctl(segment, IPC_STAT, &of_segment) == 0 && msgctl(queue, IPC_STAT, &of_queue) == 0);
    printf("peer %d, lock %d, owner %d, shm %d, sem %d, msg %d", peer.pid, lock.l_pid,
           fcntl(sockets[0], F_GETOWN), of_segment.shm_cpid, semctl(semaphore, 0, GETPID),
           of_queue.msg_lspid);
    memcpy(&peer, &control[1], sizeof peer);
    printf(", sender %d\n", peer.pid);
}

static void owners(void)
{
    struct cmsghdr control[2] = {{CMSG_LEN(sizeof(struct ucred)), SOL_SOCKET, SCM_CREDENTIALS}};
    const struct msghdr message = {.msg_control = control, .msg_controllen = sizeof control};
    memcpy(&control[1], &(struct ucred){.pid = 1}, sizeof(struct ucred));
    MUST(socketpair(AF_UNIX, SOCK_DGRAM, 0, sockets) == 0 && fcntl(sockets[0], F_SETOWN, 1) == 0);
    MUST(setsockopt(sockets[0], SOL_SOCKET, SO_PASSCRED, &(int){1}, sizeof(int)) == 0);
    MUST(sendmsg(sockets[1], &message, 0) == 0);
    file = fileno(tmpfile());
    segment = shmget(IPC_PRIVATE, 1, 0600);
    semaphore = semget(IPC_PRIVATE, 1, 0600);
    queue = msgget(IPC_PRIVATE, 0600);
    MUST(lockf(file, F_LOCK, 0) == 0 && semctl(semaphore, 0, SETVAL, 1) == 0);
    MUST(msgsnd(queue, &(long){1}, 0, 0) == 0);
    in_child(print_owners);
    SAY(status_of(spawn_init(print_owners)));
}

static void send_message(void)
{
    MUST(mq_send(named_queue, "", 0, 0) == 0);
}

static void notification(void)
{
    block(SIGUSR1);
    named_queue = mq_open("/queue", O_RDWR | O_CREAT, 0600, NULL);
    MUST(mq_notify(named_queue, &(struct sigevent){.sigev_signo = SIGUSR1}) == 0);
    MUST(status_of(spawn_init(send_message)) == 0);
    SAY(sender_of(SIGUSR1));
}

static void take_foreground(void)
{
    SAY(tcgetpgrp(terminal));
    SAY(setpgid(0, 0));
    SAY(tcsetpgrp(terminal, getpid()));
    SAY(tcgetpgrp(terminal));
}

static void job_control(void)
{
    int master;
    block(SIGTTOU);
    MUST(setsid() == 1 && openpty(&master, &terminal, NULL, NULL, NULL) == 0);
    MUST(ioctl(terminal, TIOCSCTTY, 0) == 0);
    SAY(tcgetsid(terminal));
    enter_pids_of(spawn_init(rest));
    in_child(take_foreground);
    SAY(tcgetpgrp(terminal));
}

static void fork_on_signal(void)
{
    sender_of(SIGUSR1);
    spawn(nothing);
}

static void tracing(void)
{
    unsigned long message;
    siginfo_t info;
    block(SIGUSR1);
    const pid_t init = spawn_init(fork_on_signal);
    MUST(ptrace(PTRACE_SEIZE, init, 0, PTRACE_O_TRACEFORK) == 0 && kill(init, SIGUSR1) == 0);
    SAY(waitpid(init, NULL, 0));
    MUST(ptrace(PTRACE_GETEVENTMSG, init, 0, &message) == 0);
    MUST(waitid(P_PID, (id_t)message, &info, WSTOPPED) == 0 && kill(init, SIGKILL) == 0);
    SAY(info.si_pid);
    SAY(wait(NULL));
    SAY(wait(NULL));
}

int main(void)
{
    go_apart();
    RUN(children);
    RUN(arguments);
    RUN(threads);
    RUN(session_outlives_leader);
    RUN(owners);
    RUN(notification);
    RUN(job_control);
    RUN(tracing);
}
