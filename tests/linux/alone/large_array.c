/* A program whose static array covers the addresses of the Linux layer (include/abi/overlap.h).
 * With an argument it repeats its checks, until the file of that name exists. */
#include <errno.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#define EXPECT(condition) ((condition) ? (void)0 : fail(__LINE__))

enum { PAGE = 4096, STEP = 16 * PAGE, CHECKED = 8 << 20, SIGNAL_STACK = 16 * PAGE };

static char array[1500 << 20];
static char *layer; /* the element at the Linux layer's first address */
static volatile sig_atomic_t signals;

static void fail(int line)
{
    printf("line %d: %s\n", line, strerror(errno));
    exit(1);
}

static int status_of(pid_t child)
{
    int status;
    EXPECT(waitpid(child, &status, 0) == child);
    return status;
}

/* Each system call makes the Linux layer use the same addresses. */
static void holds_only_its_own_data(void)
{
    for (volatile char *at = layer; at < layer + CHECKED; at += STEP) {
        EXPECT(*at == 0);
        *at = 'x';
        EXPECT(getppid() >= 0 && *at == 'x');
    }
    EXPECT(madvise(layer, CHECKED, MADV_DONTNEED) == 0);
}

static void passes_through_system_calls(void)
{
    char *const across = layer - 3, *const last = array + sizeof array - 7, copy[7];
    int ends[2];
    memcpy(across, "across", 7);
    EXPECT(pipe(ends) == 0 && write(ends[1], across, 7) == 7 && read(ends[0], last, 7) == 7);
    EXPECT(strcmp(last, "across") == 0 && close(ends[0]) == 0 && close(ends[1]) == 0);
    const struct iovec to = {copy, 7}, from = {across, 7};
    EXPECT(process_vm_readv(getpid(), &to, 1, &from, 1, 0) == 7 && strcmp(copy, "across") == 0);
    memset(across, 0, 7);
    memset(last, 0, 7);
}

static void is_copied_by_fork(void)
{
    volatile char *const at = layer + PAGE;
    *at = 'p';
    const pid_t child = fork();
    if (child == 0)
        _exit(*at != 'p' || getcwd(layer + PAGE, PAGE) == NULL || *at != '/');
    EXPECT(status_of(child) == 0 && *at == 'p');
}

static void count_signal(int number)
{
    signals += number == SIGUSR1;
}

static void serves_as_a_stack(void)
{
    const stack_t stack = {.ss_sp = layer + CHECKED, .ss_size = SIGNAL_STACK};
    const struct sigaction action = {.sa_handler = count_signal, .sa_flags = SA_ONSTACK};
    signals = 0;
    EXPECT(sigaltstack(&stack, NULL) == 0 && sigaction(SIGUSR1, &action, NULL) == 0);
    EXPECT(raise(SIGUSR1) == 0 && signals == 1);
}

static void expect_no_access(char *at)
{
    const pid_t child = fork();
    if (child == 0) {
        EXPECT(munmap(layer, PAGE) == 0 && access(at, F_OK) != 0 && errno == EFAULT);
        _exit(*(volatile char *)at);
    }
    const int status = status_of(child);
    EXPECT(WIFSIGNALED(status) && WTERMSIG(status) == SIGSEGV);
}

int main(int count, char **words)
{
    layer = array + (0x10000000 - (uintptr_t)array);
    EXPECT(mprotect(layer, PAGE, PROT_READ | PROT_EXEC) != 0 && errno == EACCES);
    expect_no_access(layer);
    expect_no_access((char *)0xffffbf8010001000); /* in ABI_OVERLAP_WINDOW */
    do {
        holds_only_its_own_data();
        passes_through_system_calls();
        is_copied_by_fork();
        serves_as_a_stack();
    } while (count > 1 && usleep(100000) == 0 && access(words[1], F_OK) != 0);
    puts("done");
    return 0;
}
