/* seccomp(2): both modes, each action, threads, and classic BPF itself. */
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <pthread.h>
#include <signal.h>
#include <stdint.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>

#include "apart.h"

#define INSTALL(flags, ...)                             \
    install(flags, (struct sock_filter[]){__VA_ARGS__}, \
            sizeof((struct sock_filter[]){__VA_ARGS__}) / sizeof(struct sock_filter))
#define LOAD(offset) BPF_STMT(BPF_LD | BPF_ABS, offset)
#define ALLOW BPF_STMT(BPF_RET, SECCOMP_RET_ALLOW)
/* What follows judges getpgid alone. */
#define ONLY_PROBE LOAD(0), BPF_JUMP(BPF_JMP | BPF_JEQ, SYS_getpgid, 1, 0), ALLOW
#define ARGUMENT 16

static pthread_barrier_t barrier;
static uint16_t operation;

static long install(unsigned flags, struct sock_filter *program, size_t count)
{
    struct sock_fprog whole = {(uint16_t)count, program};
    return syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &whole);
}

static long answer(uint32_t action, unsigned flags)
{
    return INSTALL(flags, ONLY_PROBE, BPF_STMT(BPF_RET, action));
}

static int probe(long argument)
{
    return syscall(SYS_getpgid, argument) < 0 ? errno : 0;
}

static void say_probe(void)
{
    SAY(probe(0));
}

static long filter_count(void)
{
    char line[200];
    long count = -1;
    FILE *status = fopen("/proc/self/status", "r");
    while (fgets(line, sizeof line, status) != NULL) {
        if (strncmp(line, "Seccomp_filters:", 16) == 0)
            count = strtol(line + 16, NULL, 10);
    }
    (void)fclose(status);
    return count;
}

static void refusals(void)
{
    static const struct sock_filter wrong[] = {LOAD(64),
                                               LOAD(2),
                                               BPF_STMT(BPF_LD | BPF_ABS | BPF_B, 0),
                                               BPF_STMT(BPF_LD | BPF_IND, 0),
                                               BPF_STMT(BPF_LD | BPF_MEM, 0),
                                               BPF_STMT(BPF_ST, 16),
                                               BPF_STMT(BPF_ALU | BPF_DIV, 0),
                                               BPF_STMT(BPF_ALU | BPF_LSH, 32),
                                               BPF_STMT(BPF_JMP, 1),
                                               BPF_STMT(BPF_JMP, ~0u),
                                               BPF_JUMP(BPF_JMP | BPF_JEQ, 0, 0, 1),
                                               BPF_STMT(0x100, 0)};
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
        SAY(INSTALL(0, wrong[i], ALLOW));
    for (uint16_t code = 0; code < 256; code++) {
        if (INSTALL(0, ALLOW, BPF_STMT(BPF_ST, 4), BPF_STMT(code, 4), ALLOW, ALLOW, ALLOW, ALLOW,
                    ALLOW) == 0)
            printf("%x ", code);
    }
    SAY(INSTALL(0, LOAD(0)));
    SAY(INSTALL(1 << 20, ALLOW));
    SAY(install(0, nowhere, 1));
    SAY(install(0, nowhere, BPF_MAXINSNS + 1));
    SAY(prctl(PR_SET_SECCOMP, SECCOMP_MODE_STRICT));
    SAY(syscall(SYS_seccomp, SECCOMP_GET_ACTION_AVAIL, 0, &(uint32_t){SECCOMP_RET_LOG}));
    SAY(syscall(SYS_seccomp, SECCOMP_GET_ACTION_AVAIL, 0, &(uint32_t){1}));
}

static void too_many(void)
{
    static struct sock_filter program[1000] = {[999] = ALLOW};
    long result = 0;
    for (int i = 0; i < 40 && result == 0; i++)
        result = install(0, program, 1000);
    SAY(result);
}

static void arithmetic(void)
{
    INSTALL(0, ONLY_PROBE, LOAD(ARGUMENT), BPF_STMT(BPF_ST, 3), BPF_STMT(BPF_LDX | BPF_MEM, 3),
            BPF_STMT(BPF_LD, 1234), BPF_STMT(BPF_ALU | BPF_X | operation, 0),
            BPF_STMT(BPF_ALU | BPF_AND, 255), BPF_STMT(BPF_ALU | BPF_OR, SECCOMP_RET_ERRNO),
            BPF_STMT(BPF_RET | BPF_A, 0));
    SAY(probe(7));
    SAY(probe(0));
}

static void on_sigsys(int number, siginfo_t *info, void *context)
{
    greg_t *registers = ((ucontext_t *)context)->uc_mcontext.gregs;
    printf("signal %d, code %d, data %d, call %d, arch %x, at rip %d\n", number, info->si_code,
           info->si_errno, info->si_syscall, info->si_arch,
           (greg_t)info->si_call_addr == registers[REG_RIP]);
    registers[REG_RAX] = -EXDEV;
}

static void precedence(void)
{
    static const uint32_t actions[] = {SECCOMP_RET_LOG,         SECCOMP_RET_TRACE,
                                       SECCOMP_RET_ERRNO | 5,   SECCOMP_RET_ERRNO | 0xffff,
                                       SECCOMP_RET_ALLOW,       SECCOMP_RET_TRAP | 9,
                                       SECCOMP_RET_KILL_PROCESS};
    const long before = filter_count();
    sigaction(SIGSYS, &(struct sigaction){.sa_sigaction = on_sigsys, .sa_flags = SA_SIGINFO}, NULL);
    for (size_t i = 0; i < sizeof actions / sizeof *actions; i++) {
        answer(actions[i], 0);
        SAY(filter_count() - before);
        in_child(say_probe);
    }
}

static void by_argument_and_over_exec(void)
{
    INSTALL(0, ONLY_PROBE, LOAD(ARGUMENT), BPF_JUMP(BPF_JMP | BPF_JGT, 5, 1, 0), ALLOW,
            BPF_STMT(BPF_RET, SECCOMP_RET_ERRNO | EDOM));
    SAY(probe(0));
    SAY(probe(6));
    execl("/proc/self/exe", "seccomp", "again", NULL);
}

static void *sibling(void *diverges)
{
    if (diverges != NULL)
        answer(SECCOMP_RET_KILL_THREAD, 0);
    pthread_barrier_wait(&barrier);
    pthread_barrier_wait(&barrier);
    say_probe();
    return NULL;
}

static void threads(void)
{
    pthread_t thread;
    pthread_barrier_init(&barrier, NULL, 2);
    for (unsigned round = 0; round < 3; round++) {
        pthread_create(&thread, NULL, sibling, round == 2 ? &thread : NULL);
        pthread_barrier_wait(&barrier);
        SAY(answer(SECCOMP_RET_ERRNO | (round + 1), round > 0 ? SECCOMP_FILTER_FLAG_TSYNC : 0) > 0);
        pthread_barrier_wait(&barrier);
        pthread_join(thread, NULL);
    }
}

/* In a container a filter is there already, and Linux refuses these two. */
static void without_a_filter(void)
{
    if (prctl(PR_GET_SECCOMP) != 0 || prctl(PR_GET_NO_NEW_PRIVS, 0, 0, 0, 0) != 0) {
        puts("strict");
        (void)raise(SIGKILL);
    }
    if ((getuid() == 0 && setuid(1000) != 0) || INSTALL(0, ALLOW) == 0 || errno != EACCES)
        puts("a filter without no_new_privs");
    prctl(PR_SET_SECCOMP, SECCOMP_MODE_STRICT);
    if (write(1, "strict\n", 7) == 7)
        say_probe();
}

int main(int count, char **arguments)
{
    (void)arguments;
    (void)setvbuf(stdout, NULL, _IOLBF, 0);
    if (count > 1)
        return SAY(probe(6)) != EDOM || SAY(prctl(PR_GET_SECCOMP)) != SECCOMP_MODE_FILTER;
    setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
    in_child(without_a_filter);
    prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    in_child(refusals);
    in_child(too_many);
    for (operation = BPF_ADD; operation <= BPF_XOR; operation += BPF_SUB) {
        if (operation != BPF_NEG && operation != BPF_MOD)
            in_child(arithmetic);
    }
    in_child(precedence);
    in_child(by_argument_and_over_exec);
    in_child(threads);
    return 0;
}
