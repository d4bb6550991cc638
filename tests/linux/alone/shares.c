/* How the processor is shared. Run it as root; it prints "done".
 *
 *   shares users    root does not wait for all threads of another user
 *   shares nice     a process at nice 10 gets fewer turns, but some
 *   shares alone    a program that computes alone is seldom preempted; only on a node */
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { SPINNERS = 40, ROOT_TURNS = 10, NICE_TURNS = 8 };

static volatile struct {
    int last;   /* the spinner that ran last */
    long turns; /* of all spinners */
} * shared;

static _Noreturn void spin(int number)
{
    if (setuid(65534) != 0)
        _exit(1);
    for (;;) {
        if (shared->last != number) {
            shared->last = number;
            shared->turns++;
        }
    }
}

static bool share_with_spinners(void)
{
    pid_t children[SPINNERS];
    shared = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    for (int i = 0; i < SPINNERS; i++) {
        children[i] = fork();
        if (children[i] < 0)
            return false;
        if (children[i] == 0)
            spin(i + 1);
    }
    while (shared->turns < 2L * SPINNERS) /* nor does root starve them */
        continue;
    const long before = shared->turns;
    for (int i = 0; i < ROOT_TURNS; i++)
        sched_yield();
    const long turns = shared->turns - before;
    for (int i = 0; i < SPINNERS; i++)
        kill(children[i], SIGKILL);
    while (wait(NULL) > 0)
        continue;
    if (turns >= SPINNERS)
        printf("the other user had %ld turns during %d of root\n", turns, ROOT_TURNS);
    return turns < SPINNERS;
}

/* Two spinners at nice 0 take about 18 turns for each of this process's; without weights, 2. */
static bool share_by_nice(void)
{
    pid_t children[2];
    shared = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (setuid(65534) != 0)
        return false;
    for (int i = 0; i < 2; i++) {
        children[i] = fork();
        if (children[i] < 0)
            return false;
        if (children[i] == 0)
            spin(i + 1);
    }
    const bool is_nice = nice(10) == 10;
    const long before = shared->turns;
    for (int i = 0; i < NICE_TURNS; i++) {
        for (shared->last = 0; shared->last == 0;)
            continue;
    }
    const long turns = shared->turns - before;
    for (int i = 0; i < 2; i++)
        kill(children[i], SIGKILL);
    if (turns < 4L * NICE_TURNS)
        printf("the others had %ld turns during %d at nice 10\n", turns, NICE_TURNS);
    return is_nice && turns >= 4L * NICE_TURNS;
}

static long preemptions(void)
{
    static const char name[] = "nonvoluntary_ctxt_switches:";
    char line[200];
    long count = -1;
    FILE *status = fopen("/proc/self/status", "r");
    if (status == NULL)
        return -1;
    while (fgets(line, sizeof line, status) != NULL) {
        if (strncmp(line, name, strlen(name)) == 0)
            count = strtol(line + strlen(name), NULL, 10);
    }
    (void)fclose(status);
    return count;
}

/* With a tick in each turn there would be 200. */
static bool compute_alone(void)
{
    const long before = preemptions();
    struct timespec first, now;
    clock_gettime(CLOCK_MONOTONIC, &first);
    do {
        for (volatile int i = 0; i < 100000; i++)
            continue;
        clock_gettime(CLOCK_MONOTONIC, &now);
    } while ((now.tv_sec - first.tv_sec) * 1000000000 + now.tv_nsec - first.tv_nsec < 2000000000);
    const long count = preemptions() - before;
    if (count <= 0 || count >= 60)
        printf("preempted %ld times\n", count);
    return count > 0 && count < 60;
}

int main(int count, char **words)
{
    if (count != 2 || !(strcmp(words[1], "users") == 0  ? share_with_spinners()
                        : strcmp(words[1], "nice") == 0 ? share_by_nice()
                                                        : compute_alone()))
        return 1;
    puts("done");
    return 0;
}
