/* Crashes children, and prints what their core files hold. It changes core_pattern. */
#include <elf.h>
#include <err.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define AREA_BYTES (1ul << 30)
#define USED_BYTES (2ul << 20) /* at its end: the dump pauses several times */
#define CORE "/tmp/core.a!b.3"

enum change { NONE, NO_LIMIT, SMALL_LIMIT, UNDUMPABLE, DONTDUMP, FILTER, LINK, OTHER_USER };

static char *area;

static void store(const char *path, const char *text)
{
    int file = open(path, O_WRONLY);
    if (write(file, text, strlen(text)) < 0)
        err(1, "%s", path);
    close(file);
}

static void *idle(void *unused)
{
    pause();
    return unused;
}

static void crash(enum change change)
{
    pthread_t thread;
    const rlim_t limit = change == NO_LIMIT ? 0 : change == SMALL_LIMIT ? 65536 : RLIM_INFINITY;
    setrlimit(RLIMIT_CORE, &(struct rlimit){limit, limit});
    prctl(PR_SET_NAME, "a/b");
    memset(area + AREA_BYTES - USED_BYTES, 'x', USED_BYTES);
    if (change == DONTDUMP)
        madvise(area, AREA_BYTES, MADV_DONTDUMP);
    if (change == FILTER)
        store("/proc/self/coredump_filter", "0x32");
    if ((change >= LINK && symlink("/tmp/planted", CORE) != 0) ||
        (change == OTHER_USER && setuid(1000) != 0))
        err(1, "the link");
    prctl(PR_SET_DUMPABLE, change != UNDUMPABLE);
    pthread_create(&thread, NULL, idle, NULL);
    kill(getpid(), SIGQUIT);
    _exit(0);
}

static int count_threads(const char *notes, size_t bytes)
{
    int count = 0;
    for (size_t at = 0; at < bytes;) {
        const Elf64_Nhdr *note = (const void *)(notes + at);
        count += note->n_type == NT_PRSTATUS;
        at += sizeof *note + ((note->n_namesz + 3) & ~3u) + ((note->n_descsz + 3) & ~3u);
    }
    return count;
}

static void describe(int file)
{
    struct stat facts;
    fstat(file, &facts);
    const char *core = mmap(NULL, (size_t)facts.st_size, PROT_READ, MAP_PRIVATE, file, 0);
    const Elf64_Ehdr *header = (const void *)core;
    const Elf64_Phdr *segments = (const void *)(core + header->e_phoff);
    printf(", mode %o, %ld MiB", facts.st_mode & 0777, facts.st_blocks / 2048);
    for (const Elf64_Phdr *segment = segments; segment < segments + header->e_phnum; segment++) {
        const size_t last = (size_t)area + AREA_BYTES - 1 - segment->p_vaddr;
        char byte;
        if (segment->p_type == PT_NOTE)
            printf(", %d threads", count_threads(core + segment->p_offset, segment->p_filesz));
        else if (last < segment->p_filesz &&
                 pread(file, &byte, 1, (off_t)(segment->p_offset + last)) == 1)
            printf(", has %c", byte);
    }
}

int main(void)
{
    static const char *const names[] = {"usual",        "limit 0",       "small limit",
                                        "not dumpable", "MADV_DONTDUMP", "filter",
                                        "link",         "another's link"};
    area = mmap(NULL, AREA_BYTES, PROT_READ | PROT_WRITE,
                MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    store("/proc/sys/kernel/core_pattern", "/tmp/core.%e.%s\n");
    for (enum change change = NONE; change <= OTHER_USER; change++) {
        int status;
        if (fork() == 0)
            crash(change);
        wait(&status);
        printf("%s: status %x", names[change], status);
        const int file = open(CORE, O_RDONLY);
        if (file >= 0)
            describe(file);
        puts(access("/tmp/planted", F_OK) == 0 ? ", followed the link" : "");
        unlink(CORE);
    }
    return 0;
}
