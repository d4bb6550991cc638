/* Calls that wait, each kind in threads of its own, each checked, until the input ends. It says `begun`,
 * then WRONG and what, or at last how many kinds went on to the end. */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <mqueue.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/msg.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define DATA_BYTES 200000

struct kind {
    const char *name;
    void (*round)(struct kind *kind); /* one wait, or some, that are checked */
    int ends[2];
    size_t at; /* of a stream of bytes */
    atomic_int rounds;
};

static atomic_bool over;

static void wrong(const char *name, long value)
{
    printf("WRONG %s: %ld, %s\n", name, value, strerror(errno));
    fflush(stdout);
    _exit(1);
}

static void expect(const char *name, long value, long expected)
{
    if (value != expected)
        wrong(name, value);
}

static void pause_us(long us)
{
    const struct timespec time = {.tv_nsec = us * 1000};
    (void)nanosleep(&time, NULL);
}

static int64_t now_ns(void)
{
    struct timespec time;
    (void)clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000000000ll + time.tv_nsec;
}

/* The byte at this place of each stream: a lost or doubled piece shifts all behind it. */
static uint8_t byte_at(size_t at)
{
    return (uint8_t)(at * 7 + (at >> 8) * 13 + (at >> 16));
}

static void fill(uint8_t *data, size_t at, size_t bytes)
{
    for (size_t i = 0; i < bytes; i++)
        data[i] = byte_at(at + i);
}

static void check(const char *name, const uint8_t *data, size_t at, size_t bytes)
{
    for (size_t i = 0; i < bytes; i++)
        expect(name, data[i], byte_at(at + i));
}

/* --- Who writes more than there is room for, to somebody slow ---------------------------------- */

static void *read_slowly(void *argument)
{
    const struct kind *kind = argument;
    uint8_t data[7001];
    ssize_t got;
    for (size_t at = 0; (got = read(kind->ends[0], data, sizeof data)) > 0; at += (size_t)got) {
        check("byte of a pipe", data, at, (size_t)got);
        pause_us(500);
    }
    return NULL;
}

static void write_much(struct kind *kind)
{
    static uint8_t data[DATA_BYTES];
    pthread_t reader;
    if (kind->at == 0) {
        expect("pipe", pipe(kind->ends), 0);
        expect("thread", pthread_create(&reader, NULL, read_slowly, kind), 0);
    }
    fill(data, kind->at, sizeof data);
    const struct iovec pieces[2] = {{data, 90001}, {data + 90001, sizeof data - 90001}};
    expect("writev", writev(kind->ends[1], pieces, 2), sizeof data);
    kind->at += sizeof data;
}

static void *send_files(void *argument)
{
    static uint8_t data[5 * DATA_BYTES];
    const struct kind *kind = argument;
    const int file = (int)syscall(SYS_memfd_create, "data", 0);
    for (size_t at = 0; !over; at += sizeof data) {
        off_t offset = 0;
        fill(data, at, sizeof data);
        expect("pwrite", pwrite(file, data, sizeof data, 0), sizeof data);
        expect("sendfile", sendfile(kind->ends[1], file, &offset, sizeof data), sizeof data);
    }
    return NULL;
}

/* The reader makes the rounds, so that they end in the middle of a sendfile. */
static void receive_file(struct kind *kind)
{
    uint8_t data[7001];
    pthread_t sender;
    if (kind->at == 0) {
        expect("pair", socketpair(AF_UNIX, SOCK_STREAM, 0, kind->ends), 0);
        expect("thread", pthread_create(&sender, NULL, send_files, kind), 0);
    }
    expect("recv", recv(kind->ends[0], data, sizeof data, MSG_WAITALL), sizeof data);
    check("byte of a file", data, kind->at, sizeof data);
    kind->at += sizeof data;
    pause_us(1000);
}

/* --- Who waits for all of it --------------------------------------------------------------------- */

static void *write_little(void *argument)
{
    const struct kind *kind = argument;
    uint8_t data[1700];
    for (size_t at = 0; !over; at += sizeof data) {
        fill(data, at, sizeof data);
        expect("write", write(kind->ends[0], data, sizeof data), sizeof data);
        pause_us(300);
    }
    return NULL;
}

static void receive_all(struct kind *kind)
{
    static uint8_t data[17000];
    pthread_t writer;
    if (kind->at == 0) {
        expect("socketpair", socketpair(AF_UNIX, SOCK_STREAM, 0, kind->ends), 0);
        expect("thread", pthread_create(&writer, NULL, write_little, kind), 0);
    }
    expect("recv", recv(kind->ends[1], data, sizeof data, MSG_WAITALL), sizeof data);
    check("byte of a socket", data, kind->at, sizeof data);
    kind->at += sizeof data;
}

/* --- Locks, children, signals -------------------------------------------------------------------- */

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t turns = PTHREAD_COND_INITIALIZER;
static unsigned turn;

static void *take_turns(void *argument)
{
    unsigned own = (unsigned)(uintptr_t)argument;
    for (unsigned last = 0; !over;) {
        pthread_mutex_lock(&lock);
        while (turn % 2 != own && !over)
            pthread_cond_wait(&turns, &lock);
        expect("turns by a lock", !over && last != 0 && turn != last + 2, 0);
        last = turn++;
        pthread_cond_broadcast(&turns);
        pthread_mutex_unlock(&lock);
        pause_us(200);
    }
    return NULL;
}

static void share_lock(struct kind *kind)
{
    pthread_t thread;
    if (kind->at++ == 0) {
        expect("thread", pthread_create(&thread, NULL, take_turns, (void *)0), 0);
        expect("thread", pthread_create(&thread, NULL, take_turns, (void *)1), 0);
    }
    unsigned before = turn;
    while (turn == before && !over)
        pause_us(1000);
}

static void await_child(struct kind *kind)
{
    (void)kind;
    int status = 0;
    pid_t child = fork();
    if (child == 0) {
        pause_us(3000);
        _exit(9);
    }
    expect("wait", waitpid(child, &status, 0), child);
    expect("status", status, 9 << 8);
    expect("no other child", waitpid(-1, &status, WNOHANG), -1);
}

static void on_signal(int number)
{
    (void)number;
}

static void *poke(void *argument)
{
    for (pthread_t thread = *(const pthread_t *)argument; !over;) {
        pause_us(9000);
        (void)pthread_kill(thread, SIGUSR1);
    }
    return NULL;
}

static void await_signal(struct kind *kind)
{
    static pthread_t self;
    pthread_t thread;
    sigset_t open, now;
    if (kind->at++ == 0) {
        self = pthread_self();
        expect("thread", pthread_create(&thread, NULL, poke, &self), 0);
    }
    (void)pthread_sigmask(SIG_BLOCK, NULL, &open);
    (void)sigdelset(&open, SIGUSR1);
    expect("sigsuspend", sigsuspend(&open), -1);
    (void)pthread_sigmask(SIG_BLOCK, NULL, &now);
    expect("the mask behind sigsuspend", sigismember(&now, SIGUSR1), 1);
}

/* --- Times, and waiting for several things ------------------------------------------------------- */

static void sleep_long_enough(struct kind *kind)
{
    (void)kind;
    int64_t begun_ns = now_ns();
    const struct timespec time = {.tv_nsec = 70000000};
    expect("nanosleep", nanosleep(&time, NULL), 0);
    expect("nanosleep ended early", now_ns() - begun_ns < 70000000, 0);
}

static void await_events(struct kind *kind)
{
    struct epoll_event event = {.events = EPOLLIN};
    uint64_t one = 1, got = 0;
    if (kind->at == 0) {
        kind->ends[0] = epoll_create1(0);
        kind->ends[1] = eventfd(0, 0);
        expect("epoll_ctl", epoll_ctl(kind->ends[0], EPOLL_CTL_ADD, kind->ends[1], &event), 0);
    }
    expect("nothing to wait for", epoll_wait(kind->ends[0], &event, 1, 20), 0);
    expect("write", write(kind->ends[1], &one, sizeof one), sizeof one);
    expect("epoll_wait", epoll_wait(kind->ends[0], &event, 1, -1), 1);
    expect("read", read(kind->ends[1], &got, sizeof got), sizeof got);
    kind->at++;
}

/* --- Connections --------------------------------------------------------------------------------- */

static void *answer(void *argument)
{
    const struct kind *kind = argument;
    int client;
    char text[8];
    while ((client = accept(kind->ends[0], NULL, NULL)) >= 0) {
        ssize_t got = read(client, text, sizeof text);
        pause_us(1000);
        expect("answer", write(client, text, got < 0 ? 0 : (size_t)got), 5);
        close(client);
    }
    wrong("accept", client);
    return NULL;
}

static void ask(struct kind *kind)
{
    const struct sockaddr_in to = {
        .sin_family = AF_INET, .sin_port = htons(9001), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    pthread_t thread;
    char text[8] = "";
    if (kind->at++ == 0) {
        kind->ends[0] = socket(AF_INET, SOCK_STREAM, 0);
        expect("bind", bind(kind->ends[0], (const struct sockaddr *)&to, sizeof to), 0);
        expect("listen", listen(kind->ends[0], 5), 0);
        expect("thread", pthread_create(&thread, NULL, answer, kind), 0);
    }
    int server = socket(AF_INET, SOCK_STREAM, 0);
    expect("connect", connect(server, (const struct sockaddr *)&to, sizeof to), 0);
    expect("write", write(server, "hello", 5), 5);
    expect("read", read(server, text, sizeof text), 5);
    expect("what came back", strcmp(text, "hello"), 0);
    expect("end", read(server, text, sizeof text), 0);
    close(server);
    pause_us(40000); /* ports rest for a while */
}

/* --- Queues: a number goes through one of each kind, and comes back as a result of io_submit ------- */

static aio_context_t context;

static void *pass_on(void *argument)
{
    struct kind *kind = argument;
    long message[2];
    while (msgrcv(kind->ends[0], message, sizeof *message, 0, 0) == sizeof *message)
        expect("mq_send", mq_send(kind->ends[1], (char *)&message[1], sizeof *message, 0), 0);
    wrong("msgrcv", -1);
    return NULL;
}

static void *submit(void *argument)
{
    struct kind *kind = argument;
    struct iocb order = {.aio_lio_opcode = IOCB_CMD_FSYNC, .aio_fildes = (uint32_t)open("/", 0)};
    while (mq_receive(kind->ends[1], (char *)&order.aio_data, sizeof(long), NULL) == sizeof(long))
        expect("io_submit", syscall(SYS_io_submit, context, 1, &(struct iocb *){&order}), 1);
    wrong("mq_receive", -1);
    return NULL;
}

static void use_queues(struct kind *kind)
{
    struct mq_attr sizes = {.mq_maxmsg = 1, .mq_msgsize = sizeof(long)};
    struct io_event result;
    pthread_t thread;
    if (kind->at++ == 0) {
        kind->ends[0] = msgget(IPC_PRIVATE, 0600);
        kind->ends[1] = mq_open("/waits", O_CREAT | O_RDWR, 0600, &sizes);
        expect("io_setup", syscall(SYS_io_setup, 1, &context), 0);
        expect("thread", pthread_create(&thread, NULL, pass_on, kind), 0);
        expect("thread", pthread_create(&thread, NULL, submit, kind), 0);
    }
    const long message[2] = {1, (long)kind->at};
    expect("msgsnd", msgsnd(kind->ends[0], message, sizeof *message, 0), 0);
    expect("io_getevents", syscall(SYS_io_getevents, context, 1, 1, &result, NULL), 1);
    expect("the number", (long)result.data, message[1]);
    pause_us(2000);
}

/* --- All ------------------------------------------------------------------------------------------ */

static void *go_on(void *argument)
{
    struct kind *kind = argument;
    while (!over) {
        kind->round(kind);
        kind->rounds++;
    }
    return NULL;
}

int main(void)
{
    static struct kind kinds[] = {
        {.name = "write", .round = write_much},    {.name = "receive", .round = receive_all},
        {.name = "lock", .round = share_lock},     {.name = "child", .round = await_child},
        {.name = "signal", .round = await_signal}, {.name = "sleep", .round = sleep_long_enough},
        {.name = "events", .round = await_events}, {.name = "connection", .round = ask},
        {.name = "queues", .round = use_queues},   {.name = "sendfile", .round = receive_file},
    };
    const unsigned count = sizeof kinds / sizeof *kinds;
    const struct sigaction action = {.sa_handler = on_signal};
    sigset_t blocked;
    pthread_t thread;
    char byte;
    (void)sigaction(SIGUSR1, &action, NULL);
    (void)sigemptyset(&blocked);
    (void)sigaddset(&blocked, SIGUSR1);
    (void)pthread_sigmask(SIG_BLOCK, &blocked, NULL);
    for (unsigned i = 0; i < count; i++)
        expect("thread", pthread_create(&thread, NULL, go_on, &kinds[i]), 0);
    printf("begun\n");
    fflush(stdout);
    while (read(0, &byte, 1) == 1) { /* each byte asks whether all still go on */
        int before[sizeof kinds / sizeof *kinds];
        for (unsigned i = 0; i < count; i++)
            before[i] = kinds[i].rounds;
        for (unsigned i = 0; i < count; i++) {
            while (kinds[i].rounds < before[i] + 2)
                pause_us(1000);
        }
        printf("all go on\n");
        fflush(stdout);
    }
    over = true;
    printf("done\n");
    return 0;
}
