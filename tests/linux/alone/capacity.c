/* Fragments a world's memory and measures what still fits, as an ordinary user. Each argument is a
 * step; those that measure print a number. For test_capacity.py and test_ageing.py.
 *
 *   fill=BYTES     files of that size until the world is full
 *   thin, halve    removes a random half of them, or the newer half
 *   clear          checks the content of the others, and removes them
 *   scatter=MIB    takes so much anonymous memory and frees every other page; checked at the end
 *   pipes, sockets, threads, processes=MAX     how many there can be; the first two hold 64 KiB
 *   free           MiB
 *   wait           prints 0, and waits for a line */
#include <err.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/wait.h>
#include <unistd.h>

#define REQUIRE(condition) ((condition) ? (void)0 : err(1, "line %d", __LINE__))

enum { PAGE = 4096, PAGE_WORDS = PAGE / sizeof(long), BUFFER_BYTES = 65536 };

static long buffer[BUFFER_BYTES / sizeof(long)], *scattered;
static long argument; /* of the current step */
static long file_count, file_bytes, scattered_pages;

static const char *name_of(long file)
{
    static char name[24];
    (void)snprintf(name, sizeof name, "%ld", file);
    return name;
}

static void fill(void)
{
    const long bytes = file_bytes = argument;
    for (file_count = 0;; file_count++) {
        for (long page = 0; page * PAGE < bytes; page++)
            buffer[page * PAGE_WORDS] = file_count << 8 | page;
        const int file = creat(name_of(file_count), 0600);
        const ssize_t written = write(file, buffer, (size_t)bytes);
        close(file);
        if (written != bytes)
            break;
    }
    unlink(name_of(file_count));
}

static void thin(void)
{
    unsigned seed = 1;
    for (long file = 0; file < file_count; file++)
        REQUIRE((rand_r(&seed) & 1024) != 0 || unlink(name_of(file)) == 0);
}

static void halve(void)
{
    for (long file = file_count / 2; file < file_count; file++)
        REQUIRE(unlink(name_of(file)) == 0);
}

static void clear(void)
{
    for (long number = 0; number < file_count; number++) {
        const int file = open(name_of(number), O_RDONLY);
        if (file < 0)
            continue;
        REQUIRE(read(file, buffer, sizeof buffer) == file_bytes);
        for (long page = 0; page * PAGE < file_bytes; page++)
            REQUIRE(buffer[page * PAGE_WORDS] == (number << 8 | page));
        REQUIRE(close(file) == 0 && unlink(name_of(number)) == 0);
    }
}

static void scatter(void)
{
    const size_t bytes = (size_t)argument << 20;
    scattered = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    REQUIRE(scattered != MAP_FAILED && madvise(scattered, bytes, MADV_DONTFORK) == 0);
    scattered_pages = (long)bytes / PAGE;
    for (long page = 0; page < scattered_pages; page += 2)
        scattered[page * PAGE_WORDS] = page;
    for (long page = 1; page < scattered_pages; page += 2)
        REQUIRE(madvise(scattered + page * PAGE_WORDS, PAGE, MADV_DONTNEED) == 0);
}

static void fill_buffers(int are_pipes)
{
    int count = 0, ends[2];
    while ((are_pipes ? pipe2(ends, O_NONBLOCK)
                      : socketpair(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0, ends)) == 0 &&
           write(ends[1], buffer, sizeof buffer) == sizeof buffer)
        count++;
    closefrom(3);
    printf("%d\n", count);
}

static void pipes(void)
{
    fill_buffers(1);
}

static void sockets(void)
{
    fill_buffers(0);
}

static void *stay(void *unused)
{
    pause();
    return unused;
}

static void threads(void)
{
    int status, count = 0;
    if (fork() != 0) {
        REQUIRE(wait(&status) > 0 && status == 0);
        return;
    }
    pthread_attr_t attributes;
    pthread_attr_init(&attributes);
    pthread_attr_setstacksize(&attributes, 32768);
    for (pthread_t thread; pthread_create(&thread, &attributes, stay, NULL) == 0;)
        count++;
    printf("%d\n", count);
    _exit(0);
}

/* They live until the last step is done. */
static void processes(void)
{
    int count = 0, ends[2];
    REQUIRE(pipe(ends) == 0);
    for (pid_t child; count < argument && (child = fork()) >= 0; count++) {
        if (child == 0)
            _exit(close(ends[1]) != 0 || read(ends[0], &child, 1) != 0);
    }
    printf("%d\n", count);
}

static void print_free(void)
{
    struct statvfs facts;
    REQUIRE(statvfs("/", &facts) == 0);
    printf("%lu\n", facts.f_bfree * facts.f_frsize >> 20);
}

static void wait_for_line(void)
{
    puts("0");
    REQUIRE(getchar() == '\n');
}

static const struct {
    const char *name;
    void (*run)(void);
} steps[] = {{"fill=", fill},      {"thin", thin},          {"halve", halve},
             {"clear", clear},     {"scatter=", scatter},   {"pipes", pipes},
             {"sockets", sockets}, {"threads", threads},    {"processes=", processes},
             {"free", print_free}, {"wait", wait_for_line}, {NULL, NULL}};

int main(int count, char **arguments)
{
    const struct rlimit files = {65536, 65536};
    REQUIRE(setvbuf(stdout, NULL, _IOLBF, 0) == 0 && setrlimit(RLIMIT_NOFILE, &files) == 0);
    mkdir("/spool", 0700);
    REQUIRE(chown("/spool", 1000, 0) == 0 && chdir("/spool") == 0 && setuid(1000) == 0);
    for (int i = 1; i < count; i++) {
        size_t at = 0;
        while (steps[at].name != NULL && strstr(arguments[i], steps[at].name) != arguments[i])
            at++;
        REQUIRE(steps[at].name != NULL);
        argument = strtol(arguments[i] + strlen(steps[at].name), NULL, 10);
        steps[at].run();
    }
    for (long page = 0; page < scattered_pages; page += 2)
        REQUIRE(scattered[page * PAGE_WORDS] == page);
    closefrom(3);
    for (int status; wait(&status) > 0;)
        REQUIRE(status == 0);
    return 0;
}
