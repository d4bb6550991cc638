/* Mounts: tmpfs with its bounds, binds, flags, what is busy, chroot, and what /proc tells. */
#include <fcntl.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <sys/xattr.h>

#include "apart.h"

static const char *top;
static char text[8192];

static void make(const char *path)
{
    close(open(path, O_CREAT | O_WRONLY, 0755));
}

static int same_device(const char *one, const char *other)
{
    struct stat first, second;
    return stat(one, &first) != 0 || stat(other, &second) != 0 ? -1 : first.st_dev == second.st_dev;
}

static void tell_path(const char *what, long bytes)
{
    text[bytes < 0 ? 0 : bytes] = 0;
    printf("%s: %s\n", what, strncmp(text, top, strlen(top)) == 0 ? text + strlen(top) : text);
}

static void tell_folder(void)
{
    tell_path("folder", readlink("/proc/self/cwd", text, sizeof text - 1));
}

/* Of mountinfo: root, point, flags, type, source and options of those below this test's own. */
static void list(void)
{
    char root[200], point[200], flags[200];
    FILE *file = fopen("/proc/self/mountinfo", "r");
    while (fgets(text, sizeof text, file) != NULL) {
        char *idle = strstr(text, ",inode64");
        if (idle != NULL)
            memmove(idle, idle + 8, strlen(idle + 8) + 1);
        if (sscanf(text, "%*s %*s %*s %199s %199s %199s", root, point, flags) == 3 &&
            strncmp(point, top, strlen(top)) == 0)
            printf("  %s .%s %s%s", root, point + strlen(top), flags, strstr(text, " - "));
    }
    (void)fclose(file);
}

static void refusals(void)
{
    SAY(mount("x", "none", "tmpfs", 0, NULL));
    SAY(mount("x", "file", "tmpfs", 0, NULL));
    SAY(mount("x", "a", "nonesuch", 0, NULL));
    SAY(mount("x", "a", NULL, 0, NULL));
    SAY(mount("x", "a", nowhere, 0, NULL));
    SAY(mount("x", "a", "tmpfs", 0, "size=much"));
    SAY(mount("x", "a", "tmpfs", 0, "colour=red"));
    SAY(mount("x", "a", "tmpfs", 0, "mode=9"));
    SAY(mount("file", "a", NULL, MS_BIND, NULL));
    SAY(mount("none", "a", NULL, MS_BIND, NULL));
    SAY(mount(NULL, "a", NULL, MS_REMOUNT, NULL));
    SAY(mount(NULL, "a", NULL, MS_PRIVATE, NULL));
    SAY(mount("b", "a", NULL, MS_MOVE, NULL));
    SAY(umount("a"));
    SAY(umount2("a", 64));
    SAY(seteuid(1000));
    SAY(mount("x", "a", "tmpfs", 0, NULL));
    SAY(umount(top));
    SAY(chroot("a"));
    SAY(seteuid(0));
}

static void touch_beyond_room(void)
{
    int file = open("a/holes", O_RDWR);
    volatile char *bytes = mmap(NULL, 4096, PROT_WRITE, MAP_SHARED, file, 0);
    *bytes = 1;
}

static void bounds(void)
{
    struct statfs told;
    struct stat root;
    SAY(mount("small", "a", "tmpfs", 0, "size=16k,nr_inodes=4,mode=750,uid=7,gid=8"));
    SAY(stat("a", &root));
    printf("%o %u %u\n", root.st_mode, root.st_uid, root.st_gid);
    int file = open("a/full", O_CREAT | O_RDWR, 0644);
    SAY(fallocate(file, 0, 0, 20000));
    for (int i = 0; i < 4; i++)
        SAY(write(file, text, 6000));
    make("a/holes");
    SAY(truncate("a/holes", 1 << 30));
    in_child(touch_beyond_room);
    SAY(mkdir("a/third", 0755));
    SAY(mkdir("a/fourth", 0755));
    SAY(mount(NULL, "a", NULL, MS_REMOUNT, "size=4k"));
    SAY(mount(NULL, "a", NULL, MS_REMOUNT, "size=1m"));
    SAY(write(file, text, 6000));
    SAY(ftruncate(file, 5000));
    SAY(statfs("a", &told));
    printf("%lx %lu %lu %lu %lu\n", told.f_type, told.f_blocks, told.f_bfree, told.f_files,
           told.f_ffree);
    list();
    SAY(umount("a"));
    void *mapped = mmap(NULL, 4096, PROT_READ, MAP_SHARED, file, 0);
    close(file);
    SAY(umount("a"));
    munmap(mapped, 4096);
    SAY(umount("a"));
    SAY(access("a/full", F_OK));
}

static void crossing(void)
{
    make("a/covered");
    SAY(mount("one", "a", "tmpfs", 0, NULL));
    SAY(access("a/covered", F_OK));
    SAY(same_device("a", "."));
    SAY(same_device("a/..", "."));
    SAY(rename("file", "a/file"));
    SAY(link("file", "a/file"));
    SAY(rename("a", "c"));
    SAY(rename("b", "a"));
    SAY(rmdir("a"));
    SAY(mkdir("a/in side", 0755));
    SAY(mount("two", "a/in side", "tmpfs", 0, NULL));
    SAY(mount("three", "a/in side", "tmpfs", 0, NULL));
    SAY(umount("a"));
    SAY(mount("a", "a/in side", NULL, MS_MOVE, NULL));
    SAY(chdir("a/in side"));
    SAY(mount("../../a", "../../b", NULL, MS_MOVE, NULL));
    tell_folder();
    list();
    SAY(access("../../file", F_OK));
    SAY(umount2("..", MNT_DETACH));
    SAY(mkdir("still", 0755));
    SAY(access("../still", F_OK));
    SAY(syscall(SYS_getcwd, text, sizeof text));
    printf("%s\n", text);
    SAY(chdir(top));
    SAY(access("a/covered", F_OK));
    list();
}

static void binds(void)
{
    SAY(mkdir("a/deep", 0755) + mkdir("a/deep/inner", 0755));
    SAY(mount("inner", "a/deep/inner", "tmpfs", MS_NOATIME, NULL));
    make("a/deep/inner/mark");
    SAY(mount("a/deep", "b", NULL, MS_BIND, NULL));
    SAY(access("b/inner/mark", F_OK));
    SAY(rmdir("b/inner"));
    SAY(access("b/../file", F_OK));
    SAY(same_device("b", "."));
    SAY(rename("file", "b/file"));
    SAY(mount("a/deep", "b", NULL, MS_BIND | MS_REC, NULL));
    int file = (int)SAY(open("b/inner/mark", O_RDONLY) > 0 ? 3 : -1);
    tell_path("file", readlink("/proc/self/fd/3", text, sizeof text - 1));
    SAY(mount("a/deep/inner/mark", "file", NULL, MS_BIND, NULL));
    SAY(same_device("file", "."));
    SAY(unlink("file"));
    list();
    SAY(umount("b/inner"));
    close(file);
    SAY(umount("b/inner") + umount("b") + umount("b") + umount("a/deep/inner"));
    SAY(access("file", W_OK));
    SAY(umount("file"));
    SAY(mount(NULL, top, NULL, MS_UNBINDABLE, NULL));
    SAY(mount("a", "b", NULL, MS_BIND, NULL));
    SAY(mount(NULL, top, NULL, MS_PRIVATE, NULL));
}

static void flags(void)
{
    struct statfs told;
    char *const arguments[] = {text, NULL};
    SAY(mknod("a/null", S_IFCHR | 0666, makedev(1, 3)));
    SAY(mount("a", "b", NULL, MS_BIND, NULL));
    int file = open("b/covered", O_WRONLY);
    SAY(mount(NULL, "b", NULL, MS_BIND | MS_REMOUNT | MS_RDONLY, NULL));
    SAY(mount(NULL, "b", NULL, MS_REMOUNT | MS_RDONLY, NULL));
    close(file);
    SAY(mount(NULL, "b", NULL, MS_BIND | MS_REMOUNT | MS_RDONLY, NULL));
    SAY(close(open("b/null", O_WRONLY)));
    SAY(open("b/covered", O_WRONLY));
    SAY(open("b/new", O_CREAT | O_WRONLY, 0644));
    SAY(open("b", O_TMPFILE | O_WRONLY, 0644));
    SAY(mkdir("b/deep", 0755));
    SAY(mkdir("b/new", 0755));
    SAY(unlink("b/none"));
    SAY(rename("b/covered", "b/new"));
    SAY(symlink("x", "b/new"));
    SAY(truncate("b/covered", 0));
    SAY(chmod("b/covered", 0600));
    SAY(chown("b/covered", 1, 1));
    SAY(utimensat(AT_FDCWD, "b/covered", NULL, 0));
    SAY(setxattr("b/covered", "trusted.x", "", 0, 0));
    SAY(access("b/covered", W_OK));
    SAY(access("a/covered", W_OK));
    SAY(mount(NULL, "b", NULL, MS_BIND | MS_REMOUNT | MS_NODEV | MS_NOEXEC | MS_NOSUID, NULL));
    SAY(open("b/null", O_WRONLY));
    SAY(execv("b/covered", arguments));
    SAY(access("b/covered", X_OK));
    file = open("b/covered", O_RDONLY);
    SAY(mmap(NULL, 4096, PROT_EXEC, MAP_PRIVATE, file, 0) == MAP_FAILED ? -1 : 0);
    SAY(fstatfs(file, &told) + told.f_flags);
    close(file);
    SAY(mount(NULL, "b", NULL, MS_REMOUNT | MS_RDONLY, NULL));
    SAY(mkdir("a/new", 0755));
    list();
    SAY(mount(NULL, "b", NULL, MS_REMOUNT, NULL) + umount("b"));
}

static void run_as_user(void)
{
    if (setuid(1000) == 0)
        execl("b/self", "self", "user", NULL);
}

static void set_id(void)
{
    int from = open("/proc/self/exe", O_RDONLY), to = open("a/self", O_CREAT | O_WRONLY, 04755);
    for (ssize_t got;
         (got = read(from, text, sizeof text)) > 0 && write(to, text, (size_t)got) > 0;)
        continue;
    SAY(execl("a/self", "self", "user", NULL));
    close(from), close(to);
    SAY(mount("a", "b", NULL, MS_BIND, NULL));
    in_child(run_as_user);
    SAY(mount(NULL, "b", NULL, MS_BIND | MS_REMOUNT | MS_NOSUID, NULL));
    in_child(run_as_user);
    SAY(umount("b"));
}

static void in_chroot(void)
{
    SAY(chroot("a"));
    SAY(syscall(SYS_getcwd, text, sizeof text) > 0 && *text == '(');
    SAY(chdir("/deep/../../../deep"));
    SAY(symlink("/covered", "link") + access("link", F_OK));
    tell_folder();
    SAY(access("/file", F_OK));
    SAY(access("/proc/self/root/covered", F_OK));
    FILE *file = fopen("/proc/mounts", "r");
    for (char point[200], type[200]; fscanf(file, "%*s %199s %199s %*[^\n]", point, type) == 2;)
        printf("  %s %s\n", point, type);
    SAY(close(open("/pts/ptmx", O_RDWR | O_NOCTTY)));
    SAY(mkdir("/sys/new", 0755) == 0);
    execl("/self", "self", "path", NULL);
}

static void other_types(void)
{
    static const char *const types[][2] = {
        {"proc", "a/proc"}, {"sysfs", "a/sys"}, {"devpts", "a/pts"}};
    struct statfs told;
    for (unsigned i = 0; i < 3; i++) {
        SAY(mkdir(types[i][1], 0755) + mount("x", types[i][1], types[i][0], 0, NULL));
        SAY(statfs(types[i][1], &told) + told.f_type);
    }
    in_child(in_chroot);
}

int main(int count, char **words)
{
    top = "/nowhere";
    if (count > 1 && strcmp(words[1], "user") == 0)
        return SAY(geteuid()) < 0;
    if (count > 1) {
        tell_path("program", readlink("/proc/self/exe", text, sizeof text - 1));
        SAY(open("/self", O_WRONLY));
        SAY(truncate("/self", 0));
        SAY(unlink("/self") + access("/proc/self/exe", X_OK));
        tell_path("program", readlink("/proc/self/exe", text, sizeof text - 1));
        return 0;
    }
    top = enter_memory();
    closefrom(3);
    SAY(mkdir("a", 0755) + mkdir("b", 0755));
    make("file");
    struct pollfd changes = {open("/proc/self/mountinfo", O_RDONLY), POLLPRI, 0};
    refusals();
    SAY(poll(&changes, 1, 0));
    bounds();
    SAY(poll(&changes, 1, 0));
    SAY(poll(&changes, 1, 0));
    close(changes.fd);
    crossing();
    binds();
    flags();
    set_id();
    other_types();
    return leave_memory(top);
}
