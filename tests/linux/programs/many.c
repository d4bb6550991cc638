/* Many threads, and many processes, at a time. */
#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define THREADS 980
#define PROCESSES 480

static sem_t begun, end;

static void *stay(void *argument)
{
    sem_post(&begun);
    sem_wait(&end);
    return argument;
}

static int threads(void)
{
    static pthread_t all[THREADS];
    pthread_attr_t attributes;
    int made = 0;
    pthread_attr_init(&attributes);
    pthread_attr_setstacksize(&attributes, 32768);
    while (made < THREADS && pthread_create(&all[made], &attributes, stay, NULL) == 0)
        made++;
    for (int i = 0; i < made; i++)
        sem_wait(&begun);
    for (int i = 0; i < made; i++)
        sem_post(&end);
    for (int i = 0; i < made; i++)
        pthread_join(all[i], NULL);
    return made;
}

static _Noreturn void wait_for_ever(void)
{
    for (;;)
        pause();
}

static int processes(void)
{
    static pid_t all[PROCESSES];
    int made = 0, ended = 0;
    for (; made < PROCESSES; made++) {
        pid_t child = fork();
        if (child == 0)
            wait_for_ever();
        if (child < 0)
            break;
        all[made] = child;
    }
    for (int i = 0; i < made; i++)
        kill(all[i], SIGTERM);
    for (int i = 0; i < made; i++) {
        int status;
        ended += waitpid(all[i], &status, 0) == all[i] && WTERMSIG(status) == SIGTERM;
    }
    return ended;
}

int main(void)
{
    /* In this order: the C library keeps the threads' stacks, and each fork would copy them. */
    printf("%d processes\n", processes());
    printf("%d threads\n", threads());
    return 0;
}
