/* What /proc tells of a process that servers look at: its title, its own pages, how soon it ends. */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "try.h"

#define PAGE 4096ul

static void show(const char *path)
{
    char text[200];
    int file = open(path, O_RDONLY);
    long bytes = read(file, text, sizeof text);
    printf("%s, %ld bytes: %.*s\n", path, bytes, (int)bytes, text);
    close(file);
}

static long store(const char *text)
{
    int file = open("/proc/self/oom_score_adj", O_WRONLY);
    long result = file < 0 ? -1 : write(file, text, strlen(text));
    int error = errno;
    close(file);
    errno = error;
    return result;
}

static void show_sizes(const char *region)
{
    char line[400];
    FILE *file = fopen("/proc/self/smaps", "r");
    for (int inside = 0; fgets(line, sizeof line, file) != NULL;) {
        if (strchr(line, '-') != NULL)
            inside = strtoul(line, NULL, 16) == (unsigned long)region;
        else if (inside && (strstr(line, "Rss:") == line || strstr(line, "d_Dirty") != NULL ||
                            strstr(line, "Private_Dirty") != NULL))
            printf("%s", line);
    }
    (void)fclose(file);
}

/* A child's pages become its own as it writes them. */
static void test_sizes(void)
{
    char *all = mmap(NULL, 10 * PAGE, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    char *region = all + PAGE;
    TRY(mprotect(region, 8 * PAGE, PROT_READ | PROT_WRITE));
    memset(region, 1, 8 * PAGE);
    show_sizes(region);
    if (fork() == 0) {
        memset(region, 2, 3 * PAGE);
        show_sizes(region);
        show("/proc/self/oom_score_adj");
        _exit(0);
    }
    (void)wait(NULL);
}

int main(int count, char **arguments)
{
    setvbuf(stdout, NULL, _IONBF, 0);
    if (count == 1) {
        char room[] = "ROOM=for a title that is longer than the arguments";
        execle(arguments[0], "self", "again", NULL, (char *[]){room, NULL});
        return 1;
    }
    static const char title[] = "a title that is longer than they were";
    memcpy(arguments[0], title, sizeof title);
    show("/proc/self/cmdline");
    TRY(store("900\n"));
    TRY(store("1001"));
    TRY(store("-1001"));
    TRY(store("9x"));
    TRY(store(" "));
    test_sizes();
    int memory = open("/proc/self/mem", O_RDONLY);
    TRY(lseek(memory, 8, SEEK_CUR));
    TRY(lseek(memory, 0, SEEK_END));
    return 0;
}
