/* System V: queues of messages, semaphores that are undone, segments that are removed while in use. */
#include <sys/msg.h>
#include <sys/sem.h>
#include <sys/shm.h>

#include "apart.h"

static struct {
    long type;
    char text[9000];
} message;
static int queue, set;

static int put(long type, size_t bytes, int flags)
{
    message.type = type;
    return msgsnd(queue, &message, bytes, flags);
}

/* Its type, and its length in the last digits. */
static long get(long type, size_t room, int flags)
{
    long bytes = msgrcv(queue, &message, room, type, flags);
    return bytes < 0 ? -1 : message.type * 100000 + bytes;
}

static void count_lines(const char *path)
{
    int lines = 0;
    FILE *file = fopen(path, "r");
    while (fgets(message.text, sizeof message.text, file) != NULL)
        lines++;
    printf("%s: %d\n", path, lines);
    (void)fclose(file);
}

static void as_another(void)
{
    SAY(setuid(1000));
    SAY(msgget(7, 0600));
    SAY(put(1, 1, 0));
    SAY(get(0, 1, IPC_NOWAIT));
    SAY(msgctl(queue, IPC_RMID, NULL));
}

static void queues(void)
{
    struct msqid_ds told;
    SAY(msgget(7, 0600));
    queue = msgget(7, IPC_CREAT | 0604);
    SAY(msgget(7, IPC_CREAT | IPC_EXCL));
    in_child(as_another);
    SAY(put(0, 1, 0));
    SAY(put(1, 8193, 0));
    SAY(msgsnd(queue, nowhere, 1, 0));
    SAY(put(3, 1, 0) + put(2, 2, 0) + put(5, 3, 0) + put(2, 4, 0) + put(1, 0, 0));
    SAY(msgctl(queue, IPC_STAT, &told));
    printf("%lu %lu\n", told.msg_qnum, told.msg_cbytes);
    SAY(msgctl(0, MSG_STAT, &told) == queue);
    count_lines("/proc/sysvipc/msg");
    SAY(get(4, 9, IPC_NOWAIT));
    SAY(get(5, 2, 0));
    SAY(get(5, 2, MSG_NOERROR));
    SAY(get(-2, 9, 0));
    SAY(get(-3, 9, 0));
    SAY(get(3, 9, MSG_EXCEPT));
    SAY(get(0, 9, 0));
    SAY(put(1, 8192, 0) + put(2, 8192, 0));
    SAY(put(3, 1, IPC_NOWAIT));
    if (fork() == 0)
        _exit(put(3, 1, 0) != 0 || get(9, 9, 0) != -1 || (errno != EIDRM && errno != EINVAL));
    SAY(get(1, 9000, 0));
    SAY(get(3, 9, 0));
    SAY(msgctl(queue, IPC_RMID, NULL));
    int status;
    SAY(wait(&status) > 0 ? status : -1);
    SAY(put(1, 1, 0));
}

static void take_and_end(void)
{
    SAY(semop(set, (struct sembuf[]){{0, -2, SEM_UNDO}, {1, 3, SEM_UNDO}, {2, 1, 0}}, 3));
    SAY(semop(set, (struct sembuf[]){{0, -1, SEM_UNDO}, {2, -5, IPC_NOWAIT}}, 2));
    SAY(semctl(set, 1, SETVAL, 9));
}

static void semaphores(void)
{
    unsigned short values[3] = {5, 0, 0};
    set = semget(IPC_PRIVATE, 3, 0600);
    SAY(semctl(set, 0, SETALL, values));
    in_child(take_and_end);
    SAY(semctl(set, 0, GETALL, values));
    printf("%d %d %d\n", values[0], values[1], values[2]);
    count_lines("/proc/sysvipc/sem");
    SAY(semctl(set, 0, IPC_RMID));
}

static void segments(void)
{
    struct shmid_ds told;
    struct shm_info use;
    int segment = shmget(7, 5000, IPC_CREAT | 0600);
    char *first = shmat(segment, NULL, 0);
    *first = 'x';
    SAY(shmctl(0, SHM_INFO, (struct shmid_ds *)&use));
    printf("%d %lu %lu\n", use.used_ids, use.shm_tot, use.shm_rss);
    SAY(shmctl(segment, IPC_RMID, NULL));
    SAY(shmget(7, 0, 0));
    const char *second = shmat(segment, NULL, SHM_RDONLY);
    SAY(shmctl(0, SHM_STAT, &told) == segment);
    printf("%c %o %lu %d\n", *second, told.shm_perm.mode, told.shm_nattch, told.shm_perm.__key);
    count_lines("/proc/sysvipc/shm");
    SAY(shmdt(first) + shmdt(second));
    SAY(shmctl(segment, IPC_STAT, &told));
}

int main(void)
{
    go_apart();
    queues();
    semaphores();
    segments();
    return 0;
}
