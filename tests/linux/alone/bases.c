/* What a task writes by wrgsbase, or leaves in an SSE register, is its own. For nodes only:
 * world_run does not notice the instruction. Prints `ok`, or what went wrong. */
#include <asm/prctl.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define OWN 0x1234000ul
#define OTHER 0x5678000ul

static int failures;

static uint64_t base(void)
{
    uint64_t value;
    __asm__ volatile("rdgsbase %0" : "=r"(value));
    return value;
}

static void set_base(uint64_t value)
{
    __asm__ volatile("wrgsbase %0" : : "r"(value));
}

static void expect(const char *what, uint64_t got, uint64_t wanted)
{
    if (got != wanted)
        failures += dprintf(1, "%s: %#lx, not %#lx\n", what, got, wanted) != 0;
}

/* The child changes its base, and ends at once or after it has let the parent run. */
static void beside_child(uint64_t own, int stops)
{
    int status;
    pid_t child = fork();
    if (child == 0) {
        expect("inherited", base(), own);
        set_base(OTHER);
        if (stops)
            kill(getpid(), SIGSTOP);
        expect("the child's", base(), OTHER);
        _exit(failures);
    }
    while (waitpid(child, &status, WUNTRACED) == child && WIFSTOPPED(status)) {
        expect("beside a child", base(), own);
        kill(child, SIGCONT);
    }
    expect("after a child", base(), own);
    failures += status != 0;
}

/* The parent sets the register after the fork, and waits: only a leak shows it to the child. */
static void begin_child(void)
{
    int status;
    uint64_t found;
    pid_t child = fork();
    if (child == 0) {
        __asm__ volatile("movq %%xmm15, %0" : "=r"(found));
        _exit(found == OTHER);
    }
    __asm__ volatile("movq %0, %%xmm15" : : "r"(OTHER) : "xmm15");
    waitpid(child, &status, 0);
    expect("a new task sees xmm15 of another", (uint64_t)status, 0);
}

int main(void)
{
    uint64_t told = 0;
    begin_child();
    beside_child(0, 0);
    beside_child(0, 1);
    set_base(OWN);
    beside_child(OWN, 0);
    beside_child(OWN, 1);
    set_base(OTHER);
    syscall(SYS_arch_prctl, ARCH_GET_GS, &told);
    expect("by arch_prctl", told, OTHER);
    set_base(OWN);
    syscall(SYS_arch_prctl, ARCH_SET_GS, OTHER);
    expect("set by arch_prctl", base(), OTHER);
    if (failures == 0)
        puts("ok");
    return failures != 0;
}
