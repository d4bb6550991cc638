/* POSIX's queues of messages. */
#include <fcntl.h>
#include <mqueue.h>
#include <poll.h>
#include <signal.h>
#include <sys/stat.h>
#include <time.h>

#include "apart.h"

static mqd_t queue;
static char text[100];

static int opens(const char *name, int flags, long count, long bytes)
{
    struct mq_attr sizes = {.mq_maxmsg = count, .mq_msgsize = bytes};
    mqd_t opened = mq_open(name, flags, 0644, &sizes);
    return opened < 0 ? -1 : mq_close(opened);
}

static void receive(void)
{
    unsigned priority;
    long bytes = mq_receive(queue, text, sizeof text, &priority);
    printf("%.*s %u\n", (int)bytes, text, priority);
}

static void as_another(void)
{
    SAY(setuid(1000));
    SAY(opens("/one", O_RDONLY, 1, 1));
    SAY(opens("/one", O_WRONLY, 1, 1));
    SAY(opens("/two", O_CREAT, 11, 1));
    SAY(mq_unlink("/one"));
    SAY(mq_notify(queue, &(struct sigevent){.sigev_notify = SIGEV_NONE}));
}

static void notices(void)
{
    struct sigevent event = {.sigev_signo = SIGUSR1, .sigev_value.sival_int = 42};
    sigset_t set;
    siginfo_t info;
    sigemptyset(&set), sigaddset(&set, SIGUSR1), sigprocmask(SIG_BLOCK, &set, NULL);
    SAY(mq_notify(queue, &event));
    in_child(as_another);
    SAY(mq_send(queue, "x", 1, 0));
    SAY(sigwaitinfo(&set, &info));
    printf("%d %d %d\n", info.si_code, info.si_value.sival_int, info.si_pid == getpid());
    SAY(mq_notify(queue, &event));
    SAY(close(dup(queue)) + mq_notify(queue, &event));
    SAY(mq_notify(queue, NULL));
}

int main(void)
{
    const char *folder = enter_memory();
    const struct timespec past = {1, 0}, wrong = {0, -1};
    struct mq_attr told = {.mq_maxmsg = 3, .mq_msgsize = 10};
    SAY(opens("/one", O_RDONLY, 1, 1));
    SAY(opens("/a/b", O_CREAT, 1, 1));
    SAY(opens("/", O_CREAT, 1, 1));
    SAY(opens("/one", O_CREAT, 0, 1));
    queue = mq_open("/one", O_CREAT | O_RDWR, 0644, &told);
    SAY(opens("/one", O_CREAT | O_EXCL, 1, 1));
    SAY(fcntl(queue, F_GETFD));
    SAY(mq_send(queue, text, 11, 0));
    SAY(mq_send(queue, text, 1, 32768));
    SAY(mq_send(1, text, 1, 0));
    SAY(mq_receive(queue, text, 9, NULL));
    SAY(mq_timedreceive(queue, text, 10, NULL, &past));
    SAY(mq_timedreceive(queue, text, 10, NULL, &wrong));
    SAY(mq_send(queue, "low", 3, 1) + mq_send(queue, "high", 4, 9) + mq_send(queue, "too", 3, 9));
    SAY(mq_timedsend(queue, text, 1, 0, &past));
    struct pollfd polled = {queue, POLLIN | POLLOUT, 0};
    SAY(poll(&polled, 1, 0) * 100 + polled.revents);
    SAY(mkdir("all", 0755) + mount("x", "all", "mqueue", 0, NULL));
    printf("%.*s", (int)read(open("all/one", O_RDONLY), text, sizeof text), text);
    if (fork() == 0)
        _exit(mq_send(queue, "late", 4, 0));
    for (int i = 0; i < 4; i++)
        receive();
    SAY(wait(NULL) > 0);
    SAY(mq_setattr(queue, &(struct mq_attr){.mq_flags = O_NONBLOCK}, NULL));
    SAY(mq_receive(queue, text, 10, NULL));
    notices();
    SAY(unlink("all/one"));
    SAY(mq_unlink("/one"));
    SAY(mq_getattr(queue, &told));
    printf("%lo %ld %ld %ld\n", told.mq_flags, told.mq_maxmsg, told.mq_msgsize, told.mq_curmsgs);
    return leave_memory(folder);
}
