/* Seccomp filters and tracees. */
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <pthread.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>

#include "abuse.h"

static bool add_long_filter(void)
{
    static struct sock_filter program[BPF_MAXINSNS];
    program[BPF_MAXINSNS - 1] = (struct sock_filter)BPF_STMT(BPF_RET, SECCOMP_RET_ALLOW);
    return prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER,
                 &(struct sock_fprog){BPF_MAXINSNS, program}) == 0;
}

static void *hold_filters(void *report)
{
    char count = 0;
    while (add_long_filter())
        count++;
    REQUIRE(errno == ENOMEM && write(*(int *)report, &count, 1) == 1);
    pause();
    return NULL;
}

static void many_filters(void)
{
    int ends[2], all = 0;
    REQUIRE(pipe(ends) == 0 && prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0);
    for (char count = 1; count > 0; all += count) {
        pthread_t thread;
        REQUIRE(all < 256 && pthread_create(&thread, NULL, hold_filters, &ends[1]) == 0);
        REQUIRE(read(ends[0], &count, 1) == 1);
    }
}

/* One at a signal, and one at its exit. */
static void stopped_tracees(void)
{
    for (int i = 0; i < 2; i++) {
        pid_t child = fork();
        if (child == 0)
            _exit(ptrace(PTRACE_TRACEME, 0, 0, 0) != 0 || raise(SIGSTOP) != 0);
        REQUIRE(wait(NULL) == child &&
                ptrace(PTRACE_SETOPTIONS, child, 0, PTRACE_O_TRACEEXIT) == 0);
        REQUIRE(i == 0 || (ptrace(PTRACE_CONT, child, 0, 0) == 0 && wait(NULL) == child));
    }
}

static const struct abuse_case cases[] = {ABUSE_CASE(many_filters), ABUSE_CASE(stopped_tracees)};

int main(int count, char **words)
{
    int status = abuse_main(count, words, cases, sizeof cases / sizeof *cases);
    if (status == 0 && strcmp(words[1], "--probe") == 0)
        REQUIRE(add_long_filter());
    return status;
}
