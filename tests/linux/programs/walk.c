/* All that is known of the files below a folder: of that in the argument, or of some made for it. */
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "said.h"

static void tell(const char *path, const struct stat *told)
{
    static char bytes[65536], link[5000];
    unsigned sum = 0;
    ssize_t got;
    int file = S_ISREG(told->st_mode) ? open(path, O_RDONLY) : -1;
    while (file >= 0 && (got = read(file, bytes, sizeof bytes)) > 0) {
        for (ssize_t i = 0; i < got; i++)
            sum = sum * 31 + (unsigned char)bytes[i];
    }
    close(file);
    got = S_ISLNK(told->st_mode) ? readlink(path, link, sizeof link - 1) : 0;
    link[got < 0 ? 0 : got] = 0;
    printf("%s %o %u:%u, %ld bytes, %u, %lu names, device %u:%u, %ld.%09ld, %s\n", path,
           told->st_mode, told->st_uid, told->st_gid,
           S_ISDIR(told->st_mode) ? 0 : (long)told->st_size, sum, (unsigned long)told->st_nlink,
           major(told->st_rdev), minor(told->st_rdev), told->st_mtim.tv_sec, told->st_mtim.tv_nsec,
           link);
}

static void make(void)
{
    const struct timespec times[2] = {{.tv_sec = 5}, {.tv_sec = 1000000007, .tv_nsec = 89}};
    mkdir("folder", 0750);
    int file = open("folder/file", O_CREAT | O_WRONLY, 0640);
    SAY(pwrite(file, "bytes", 5, 100000));
    SAY(fchown(file, 12, 34));
    SAY(fchmod(file, 06711));
    SAY(futimens(file, times));
    close(file);
    SAY(link("folder/file", "name"));
    SAY(symlink("folder/file", "link"));
    SAY(utimensat(AT_FDCWD, "link", times, AT_SYMLINK_NOFOLLOW));
    SAY(mknod("pipe", S_IFIFO | 0600, 0));
    SAY(mknod("device", S_IFCHR | 0666, makedev(1, 3)));
    SAY(utimensat(AT_FDCWD, "pipe", times, 0));
    SAY(utimensat(AT_FDCWD, "device", times, 0));
    SAY(utimensat(AT_FDCWD, "folder", times, 0));
    SAY(utimensat(AT_FDCWD, ".", times, 0));
}

/* In the order of their names: folders of a world list them in another one. */
static int by_name(const void *one, const void *other)
{
    return strcmp(*(char *const *)one, *(char *const *)other);
}

static char *names[10000];
static int count;

static int note(const char *path, const struct stat *told, int kind, struct FTW *at)
{
    (void)told, (void)kind, (void)at;
    names[count] = strdup(path);
    return ++count == 10000;
}

int main(int arguments, char **words)
{
    const char *folder = arguments > 1 ? NULL : enter_directory();
    umask(0);
    if (folder == NULL && chdir(words[1]) != 0)
        return 1;
    if (folder != NULL)
        make();
    SAY(nftw(".", note, 16, FTW_PHYS));
    qsort(names, (size_t)count, sizeof *names, by_name);
    for (int i = 0; i < count; i++) {
        struct stat told;
        if (lstat(names[i], &told) == 0)
            tell(names[i], &told);
    }
    return folder == NULL ? 0 : leave_folder(folder);
}
