/* Details of signal(7), sigaction(2), signalfd(2) and prctl(2). */
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <xmmintrin.h>

#include "apart.h"

#define UNKNOWN_FLAG 0x400 /* SA_UNSUPPORTED */

static volatile int steps;

static sigset_t block_all(void)
{
    sigset_t all;
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, NULL);
    return all;
}

static void say_record(int file)
{
    struct signalfd_siginfo got = {0};
    SAY(read(file, &got, sizeof got));
    printf("signal %u, code %d, sender %d, status %d, value %d, fd %d, band %d\n", got.ssi_signo,
           got.ssi_code, got.ssi_pid != 0, got.ssi_status, got.ssi_int, got.ssi_fd,
           got.ssi_band != 0);
}

static void records(void)
{
    const sigset_t all = block_all();
    int file = signalfd(-1, &all, 0), ends[2];
    sigqueue(getpid(), SIGUSR1, (union sigval){5});
    say_record(file);
    if (fork() == 0)
        _exit(6);
    say_record(file);
    wait(NULL);
    SAY(pipe(ends));
    dup2(ends[0], 50);
    fcntl(50, F_SETOWN, getpid());
    fcntl(50, F_SETSIG, SIGRTMIN);
    fcntl(50, F_SETFL, O_ASYNC);
    SAY(write(ends[1], "x", 1));
    say_record(file);
}

static void *break_pipe(void *unused)
{
    int ends[2];
    block_all();
    SAY(pipe(ends));
    close(ends[0]);
    SAY(write(ends[1], "x", 1));
    SAY(getpgid(gettid()) == getpgrp());
    return unused;
}

static void sigpipe_goes_to_the_writer(void)
{
    pthread_t thread;
    pthread_create(&thread, NULL, break_pipe, NULL);
    pthread_join(thread, NULL);
}

static void refused_signal_does_not_come(void)
{
    setrlimit(RLIMIT_SIGPENDING, &(struct rlimit){0, 0});
    sigset_t pending = block_all();
    SAY(sigqueue(getpid(), SIGRTMIN, (union sigval){0}));
    sigpending(&pending);
    SAY(sigismember(&pending, SIGRTMIN));
}

static void stopped_process_keeps_sigterm(void)
{
    int status;
    pid_t child = fork();
    if (child == 0)
        _exit(raise(SIGSTOP));
    waitpid(child, NULL, WUNTRACED);
    kill(child, SIGTERM);
    kill(child, SIGKILL);
    waitpid(child, &status, 0);
    SAY(status);
}

static void on_step(int number)
{
    steps += number == SIGTRAP && _MM_GET_ROUNDING_MODE() == _MM_ROUND_NEAREST;
}

static void handlers(void)
{
    struct sigaction action = {.sa_handler = on_step, .sa_flags = UNKNOWN_FLAG};
    sigaction(SIGTRAP, &action, NULL);
    sigaction(SIGTRAP, NULL, &action);
    SAY(action.sa_flags & UNKNOWN_FLAG);
    _mm_setcsr(_mm_getcsr() | _MM_ROUND_UP);
    __asm__ volatile("pushf; pushf; orl $0x100, (%rsp); popf; nop; nop; nop; popf");
    SAY(steps);
    SAY(_MM_GET_ROUNDING_MODE());
}

static void sigchld_does_not_interrupt_wait(void)
{
    sigaction(SIGCHLD, &(struct sigaction){.sa_handler = on_step}, NULL);
    if (fork() == 0)
        _exit(0);
    SAY(wait(NULL) > 0);
}

static void options(void)
{
    SAY(prctl(PR_GET_NO_NEW_PRIVS, 1, 0, 0, 0));
    SAY(prctl(PR_MCE_KILL, PR_MCE_KILL_SET, PR_MCE_KILL_EARLY, 0, 0));
    SAY(prctl(PR_MCE_KILL_GET, 0, 0, 0, 0));
    SAY(prctl(PR_MCE_KILL, PR_MCE_KILL_SET, 3, 0, 0));
    SAY(prctl(PR_GET_TIMING));
    SAY(prctl(PR_SET_TIMING, PR_TIMING_TIMESTAMP));
    if (getuid() != 0 || setuid(1000) == 0)
        SAY(prctl(PR_SET_MM, PR_SET_MM_ARG_START, "", 0, 0));
}

int main(void)
{
    (void)setvbuf(stdout, NULL, _IOLBF, 0);
    in_child(records);
    in_child(sigpipe_goes_to_the_writer);
    in_child(refused_signal_does_not_come);
    in_child(stopped_process_keeps_sigterm);
    in_child(handlers);
    in_child(sigchld_does_not_interrupt_wait);
    in_child(options);
    return 0;
}
