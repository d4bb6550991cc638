/* What tasks share and have apart: CLONE_FS, CLONE_FILES, and UTS and IPC namespaces. */
#include <fcntl.h>
#include <mqueue.h>
#include <pthread.h>
#include <sys/msg.h>
#include <sys/sem.h>
#include <sys/shm.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/utsname.h>

#include "apart.h"

enum { MARK = 50, KEY = 77 };

static void tell(const char *who)
{
    struct utsname names;
    mode_t mask = umask(0);
    umask(mask);
    uname(&names);
    printf("%s: %s, umask %o, descriptor %s, host %s\n", who,
           access("inner", F_OK) == 0 ? "outer" : "inner", mask,
           fcntl(MARK, F_GETFD) < 0 ? "closed" : "open", names.nodename);
}

static void change(void)
{
    umask(077);
    if (chdir("inner") != 0 || close(MARK) != 0 || sethostname("changed", 7) != 0)
        err(1, "change");
}

static void restore(const char *top)
{
    umask(022);
    if (chdir(top) != 0 || dup3(1, MARK, O_CLOEXEC) != MARK || sethostname("first", 5) != 0)
        err(1, "restore");
}

static void in_thread(void *(*work)(void *), long flags)
{
    pthread_t thread;
    if (pthread_create(&thread, NULL, work, &flags) != 0 || pthread_join(thread, NULL) != 0)
        exit(1);
}

static void *changes(void *unused)
{
    change();
    return unused;
}

static void tell_of_child(void)
{
    tell("  its child");
}

static void *goes_apart(void *flags)
{
    SAY(unshare((int)*(long *)flags));
    in_thread(changes, 0);
    tell("  the thread");
    in_child(tell_of_child);
    return NULL;
}

static void *goes_apart_and_execs(void *flags)
{
    SAY(setns(open("/proc/self/ns/mnt", O_RDONLY), 0));
    SAY(unshare(CLONE_VM));
    goes_apart(flags);
    execl("/proc/self/exe", "sharing", "  after exec", NULL);
    return NULL;
}

static void exec_in_thread(void)
{
    in_thread(goes_apart_and_execs, CLONE_FS | CLONE_FILES | CLONE_NEWUTS);
}

static void *closes_own(void *unused)
{
    SAY(close_range(MARK, MARK, CLOSE_RANGE_UNSHARE));
    return unused;
}

static void find_objects(int flags)
{
    SAY(shmget(KEY, 1, flags | 0600) >= 0);
    SAY(semget(KEY, 1, flags | 0600) >= 0);
    SAY(msgget(KEY, flags | 0600) >= 0);
    SAY(mq_open("/queue", flags != 0 ? O_CREAT | O_EXCL : 0, 0600, NULL) >= 0);
}

static void ipc(void)
{
    struct shmid_ds told;
    int home = open("/proc/self/ns/ipc", O_RDONLY);
    find_objects(IPC_CREAT | IPC_EXCL);
    int outer = shmget(KEY, 1, 0);
    for (int round = 0; round < 2; round++) {
        SAY(unshare(CLONE_NEWIPC));
        SAY(shmctl(outer, IPC_RMID, NULL));
        find_objects(0);
        find_objects(IPC_CREAT | IPC_EXCL);
        SAY(shmctl(shmget(KEY, 1, 0), IPC_STAT, &told));
        SAY(told.shm_perm.mode);
        volatile char *attached = shmat(shmget(KEY, 1, 0), NULL, 0);
        SAY(setns(home, CLONE_NEWIPC));
        SAY(++*attached);
    }
    find_objects(0);
}

int main(int count, char **words)
{
    static const long flags[] = {0, CLONE_FS, CLONE_FILES, CLONE_NEWUTS, CLONE_NEWNS};
    if (count > 1) {
        tell(words[1]);
        return 0;
    }
    if (unshare(CLONE_NEWUTS) != 0)
        err(1, "unshare");
    const char *top = enter_memory();
    mkdir("inner", 0755);
    for (size_t i = 0; i < sizeof flags / sizeof *flags; i++) {
        printf("flags %lx\n", flags[i]);
        restore(top);
        if (syscall(SYS_clone, flags[i] | SIGCHLD, 0, 0, 0, 0) == 0) {
            change();
            _exit(0);
        }
        wait(NULL);
        tell("  after clone");
        restore(top);
        in_thread(goes_apart, flags[i]);
        tell("  after unshare");
    }
    restore(top);
    in_child(exec_in_thread);
    in_thread(closes_own, 0);
    if (syscall(SYS_clone, CLONE_FILES | SIGCHLD, 0, 0, 0, 0) == 0)
        _exit(execl("/proc/self/exe", "sharing", "a sharer after exec", NULL));
    wait(NULL);
    tell("at the end");
    in_child(ipc);
    return leave_memory(top);
}
