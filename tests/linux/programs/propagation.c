/* Mount namespaces: unshare, clone, setns, propagation, and pivot_root. */
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "apart.h"

static const char *top;
static int home;

/* Numbers peer groups in the order in which they are first seen since `seen` was zeros. */
static void tell_group(const char *line, const char *tag, long *seen)
{
    const char *found = strstr(line, tag);
    if (found == NULL)
        return;
    long number = strtol(found + strlen(tag), NULL, 10), i = 0;
    while (seen[i] != 0 && seen[i] != number)
        i++;
    seen[i] = number;
    printf("%s%ld", tag, i + 1);
}

static int compare(const void *one, const void *other)
{
    return strcmp(one, other);
}

static void list(const char *title)
{
    static char rows[64][1024];
    char line[512], point[200], source[200];
    long seen[128] = {0};
    size_t count = 0;
    FILE *file = fopen("/proc/self/mountinfo", "r");
    while (count < 64 && fgets(line, sizeof line, file) != NULL) {
        if (sscanf(line, "%*s %*s %*s %*s %199s", point) == 1 && strstr(point, top) == point &&
            strcmp(point, top) != 0 && sscanf(strstr(line, " - "), " - %*s %199s", source) == 1)
            (void)sprintf(rows[count++], "%s %s|%s", point + strlen(top), source, line);
    }
    (void)fclose(file);
    qsort(rows, count, sizeof *rows, compare);
    printf("%s:\n", title);
    for (size_t i = 0; i < count; i++) {
        printf("  %.*s", (int)strcspn(rows[i], "|"), rows[i]);
        tell_group(rows[i], " shared:", seen);
        tell_group(rows[i], " master:", seen);
        puts(strstr(rows[i], " unbindable") != NULL ? " unbindable" : "");
    }
}

static void put(const char *source, const char *path, unsigned long flags)
{
    mkdir(path, 0755);
    if (mount(source, path, "tmpfs", flags, NULL) != 0)
        err(1, "mount %s", path);
}

static int own_namespace(void)
{
    return open("/proc/self/ns/mnt", O_RDONLY);
}

static void enter(int namespace)
{
    if (setns(namespace, CLONE_NEWNS) != 0 || chdir(top) != 0)
        err(1, "setns");
}

static void peers_and_slaves(void)
{
    go_apart();
    put("base", "a", 0);
    put(NULL, "a", MS_SHARED);
    put("a", "peer", MS_BIND);
    put("a", "both", MS_BIND);
    put(NULL, "both", MS_SLAVE);
    put(NULL, "both", MS_SHARED);
    put("both", "slave", MS_BIND);
    put(NULL, "slave", MS_SLAVE);
    mkdir("a/part", 0755);
    put("a/part", "part", MS_BIND);
    put("upper", "slave/x", 0);
    mkdir("slave/x/mark", 0755);
    put("x", "peer/x", 0);
    put("y", "both/y", 0);
    list("events go to peers and slaves");
    SAY(access("slave/x/mark", F_OK));
    SAY(mount("a/x", "a/part", NULL, MS_MOVE, NULL));
    int busy = open("both/x", O_RDONLY);
    SAY(umount("a/x"));
    close(busy);
    SAY(umount("a/x"));
    put("moved", "m", 0);
    put("inner", "m/inner", 0);
    put(NULL, "m/inner", MS_UNBINDABLE);
    SAY(mount("m", "a/x", NULL, MS_MOVE, NULL));
    put(NULL, "m/inner", MS_PRIVATE);
    put("m", "a/part", MS_MOVE);
    put("keeps", "slave/part/own", 0);
    list("a tree was moved");
    SAY(umount2("a/part", MNT_DETACH));
    put(NULL, "both", MS_PRIVATE | MS_REC);
    list("a master has gone");
    SAY(mount(NULL, "a", NULL, MS_SHARED | MS_SLAVE, NULL));
}

static void into_itself(void)
{
    go_apart();
    put("base", "a", 0);
    put(NULL, "a", MS_SHARED);
    put("a", "a/1", MS_BIND | MS_REC);
    put("a", "a/2", MS_BIND | MS_REC);
    list("bound into itself");
    SAY(umount2("a/2", MNT_DETACH));
    list("detached");
}

/* As a service manager makes one. */
static void sandbox(void)
{
    put("base", "a", 0);
    put(NULL, "a", MS_SHARED);
    int outside = open("a", O_RDONLY);
    SAY(unshare(CLONE_NEWNS));
    int inner = own_namespace();
    put(NULL, "/", MS_SLAVE | MS_REC);
    put("hidden", "a/hidden", 0);
    put("doomed", "a/doomed", 0);
    SAY(rmdir("a/doomed"));
    SAY(fchdir(outside));
    SAY(mount("foreign", "hidden", "tmpfs", 0, NULL));
    enter(home);
    put("later", "a/later", 0);
    SAY(rmdir("a/doomed"));
    list("outside");
    enter(inner);
    list("inside");
    SAY(setns(home, CLONE_NEWUTS));
    SAY(setns(outside, 0));
    SAY(setns((int)syscall(SYS_pidfd_open, getppid(), 0), CLONE_NEWNS));
    list("with the parent");
    SAY(setuid(1000));
    SAY(setns(inner, 0));
    SAY(unshare(CLONE_NEWNS));
}

static void cloned(void)
{
    SAY(syscall(SYS_clone, CLONE_NEWNS | CLONE_FS | SIGCHLD, 0, 0, 0, 0));
    if (syscall(SYS_clone, CLONE_NEWNS | SIGCHLD, 0, 0, 0, 0) == 0) {
        struct stat first, second;
        SAY(fstat(home, &first) + fstat(own_namespace(), &second));
        SAY(first.st_ino == second.st_ino);
        put("stays", "a/shared", 0);
        put("goes", "m", 0);
        _exit(0);
    }
    wait(NULL);
    list("a child has mounted");
}

static void pivoted(void)
{
    go_apart();
    put("new", "m", 0);
    mkdir("m/old", 0755);
    SAY(syscall(SYS_pivot_root, "m", "a"));
    SAY(syscall(SYS_pivot_root, "m/old", "m/old"));
    SAY(syscall(SYS_pivot_root, "/", "m"));
    SAY(syscall(SYS_pivot_root, "m", "m/old"));
    SAY(access("/old/proc/self", F_OK));
    put("newer", "/next", 0);
    mkdir("/next/mark", 0755);
    SAY(chdir("/next"));
    SAY(syscall(SYS_pivot_root, ".", "."));
    SAY(umount2(".", MNT_DETACH));
    SAY(access("/../mark", F_OK));
    SAY(access("/old", F_OK));
}

int main(void)
{
    top = enter_memory();
    home = own_namespace();
    in_child(peers_and_slaves);
    in_child(into_itself);
    in_child(sandbox);
    in_child(cloned);
    in_child(pivoted);
    return leave_memory(top);
}
