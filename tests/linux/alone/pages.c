/* For test_paging.py: carries out lines `VERB PATH NUMBER`, and answers each with `=RESULT`.
 * Each page that it writes begins with its path and number, and each that it reads is checked. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/wait.h>
#include <unistd.h>

#define PAGE 4096L

extern char __executable_start, end; // NOLINT(bugprone-reserved-identifier,cert-dcl*)

static char path[100], buffer[1024 * PAGE], *memory;
static long number;
static int file;

static long label(char *pages, long first, long count)
{
    for (long i = 0; i < count; i++)
        (void)snprintf(pages + i * PAGE, PAGE, "%s:%ld.", path, first + i);
    return count;
}

static long check(const char *pages, long first, long count)
{
    char wanted[PAGE];
    for (long i = 0; i < count; i++) {
        label(wanted, first + i, 1);
        if (strcmp(wanted, pages + i * PAGE) != 0)
            abort();
    }
    return count;
}

/* Fetches the program itself. */
static long warm(void)
{
    char *stack = __builtin_frame_address(0);
    return mlock(&__executable_start, (size_t)(&end - &__executable_start)) |
           mlock(stack - 8 * PAGE, 8 * PAGE);
}

static long write_pages(void)
{
    for (long page = 0; page < number; page += 8) {
        label(buffer, page, 8);
        if (write(file, buffer, 8 * PAGE) < 0)
            return -1;
    }
    return number;
}

/* So many pages a call. */
static long read_pages(void)
{
    long pages = 0, got;
    while ((got = read(file, buffer, (size_t)(number * PAGE))) > 0)
        pages += check(buffer, pages, got / PAGE);
    return got < 0 ? -1 : pages;
}

/* Each page is copied on write. */
static long map_pages(void)
{
    char *pages = mmap(NULL, (size_t)(number * PAGE), PROT_READ | PROT_WRITE, MAP_PRIVATE, file, 0);
    for (long i = 0; i < number; i++)
        pages[i * PAGE + PAGE - 1] = 1;
    return check(pages, 0, number);
}

static long copy_pages(void)
{
    const int copy = open("/copy", O_RDWR | O_CREAT, 0600);
    if (copy_file_range(file, NULL, copy, &(off_t){0}, (size_t)(number * PAGE), 0) < 0)
        return -1;
    dup2(copy, file);
    return read_pages();
}

static long take_memory(void)
{
    memory = mmap(NULL, (size_t)(number * PAGE), PROT_READ | PROT_WRITE,
                  MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    return label(memory, 0, number);
}

static long check_memory(void)
{
    return check(memory, 0, number);
}

static long save_memory(void)
{
    return write(file, memory, (size_t)(number * PAGE)) / PAGE;
}

static long make_names(void)
{
    mkdir("/names", 0700);
    for (long i = 0; i < number; i++) {
        (void)snprintf(path, sizeof path, "/names/%ld", i);
        close(creat(path, 0600));
    }
    return number;
}

static long find_names(void)
{
    long found = 0;
    for (long i = 0; i < number; i++) {
        (void)snprintf(path, sizeof path, "/names/%ld", i);
        found += access(path, R_OK) == 0;
    }
    return found;
}

static long list_names(void)
{
    long count = -2;
    DIR *names = opendir("/names");
    while (readdir(names) != NULL)
        count++;
    closedir(names);
    return count;
}

static long show(void)
{
    return write(1, buffer, (size_t)read(file, buffer, PAGE));
}

static long show_room(void)
{
    struct statfs told;
    return statfs("/", &told) != 0 ? -1 : printf("%lu %lu ", told.f_blocks, told.f_bavail);
}

static long allocate(void)
{
    return fallocate(file, 0, 0, number * PAGE);
}

/* Replaces the file with a clone, and shrinks that so many times by almost a page. */
static long clone_file(void)
{
    const int target = unlink(path) == 0 ? creat(path, 0600) : -1;
    long result = ioctl(target, FICLONE, file);
    for (long i = 0; i < number; i++)
        result |= ftruncate(target, lseek(target, 0, SEEK_END) - (PAGE - 1));
    return result | close(target);
}

static long advise(void)
{
    return posix_fadvise(file, 0, number * PAGE, POSIX_FADV_WILLNEED);
}

static long remove_file(void)
{
    return unlink(path);
}

/* To the process that `path` names. */
static long send_signal(void)
{
    return kill((pid_t)strtol(path, NULL, 10), (int)number);
}

static void on_signal(int signal_number)
{
    (void)signal_number;
}

static void serve(void)
{
    static const struct {
        const char *name;
        long (*run)(void);
    } verbs[] = {{"warm", warm},          {"write", write_pages}, {"read", read_pages},
                 {"map", map_pages},      {"copy", copy_pages},   {"take", take_memory},
                 {"check", check_memory}, {"save", save_memory},  {"names", make_names},
                 {"find", find_names},    {"list", list_names},   {"show", show},
                 {"room", show_room},     {"allocate", allocate}, {"advise", advise},
                 {"remove", remove_file}, {"kill", send_signal},  {"clone", clone_file}};
    char verb[20], digits[20];
    sigaction(SIGUSR1, &(struct sigaction){.sa_handler = on_signal}, NULL);
    printf("=%d\n", getpid());
    while (scanf("%19s %99s %19s", verb, path, digits) == 3) {
        number = strtol(digits, NULL, 10);
        file = open(path, strcmp(verb, "show") == 0 ? O_RDONLY : O_RDWR | O_CREAT, 0600);
        for (size_t i = 0; i < sizeof verbs / sizeof *verbs; i++) {
            if (strcmp(verb, verbs[i].name) != 0)
                continue;
            const long result = verbs[i].run(), error = errno;
            close(file);
            printf("=%ld\n", result < 0 ? -error : result);
        }
    }
}

/* The last answer is 1000 plus the signal that has ended the work. */
int main(void)
{
    int status;
    setlinebuf(stdout);
    if (fork() == 0)
        serve();
    else if (wait(&status) > 0)
        printf("=%d\n", 1000 + WTERMSIG(status));
    return 0;
}
