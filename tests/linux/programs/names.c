/* Names of files: made, linked, moved and removed, rightly and wrongly. */
#include <fcntl.h>
#include <linux/fs.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "said.h"

static void make(const char *path)
{
    close(open(path, O_CREAT | O_WRONLY, 0644));
}

static void links_of(const char *path)
{
    struct stat told;
    if (lstat(path, &told) == 0)
        printf("%s: %o, %lu links\n", path, told.st_mode, (unsigned long)told.st_nlink);
    else
        printf("%s: %s\n", path, strerrorname_np(errno));
}

static void folders(void)
{
    SAY(mkdir("a", 0755));
    SAY(mkdir("a", 0755));
    SAY(mkdir("a/b/c", 0755));
    SAY(mkdir("a/b/", 01777));
    links_of("a");
    SAY(rmdir("a"));
    SAY(rmdir("a/."));
    SAY(rmdir("a/b/.."));
    SAY(unlink("a/b"));
    make("a/file");
    SAY(mkdir("a/file/c", 0755));
    SAY(rmdir("a/file"));
    SAY(unlink("a/file/"));
    SAY(open("a/file/", O_RDONLY));
    SAY(open("a/new/", O_CREAT | O_WRONLY, 0644));
    SAY(open("a", O_WRONLY));
    SAY(open("a/file", O_CREAT | O_EXCL, 0644));
    SAY(open("a/file", O_DIRECTORY));
    SAY(unlink("a/file"));
    SAY(rmdir("a/b"));
    SAY(rmdir("a"));
    SAY(rmdir("a"));
}

static void hard_links(void)
{
    make("one");
    SAY(link("one", "two"));
    SAY(link("one", "two"));
    SAY(link("none", "three"));
    SAY(link(".", "three"));
    links_of("one");
    SAY(unlink("one"));
    links_of("two");
    int file = open("two", O_RDONLY);
    SAY(unlink("two"));
    struct stat told;
    SAY(fstat(file, &told));
    printf("%lu links are left\n", (unsigned long)told.st_nlink);
    SAY(linkat(file, "", AT_FDCWD, "three", AT_EMPTY_PATH));
    close(file);
}

static void links(void)
{
    char text[100] = {0}, path[64], target[64];
    SAY(symlink("target", "link"));
    SAY(symlink("", "empty"));
    SAY(symlink("x", "link"));
    SAY(readlink("link", text, sizeof text));
    SAY(readlink("link", text, 3));
    SAY(readlink("link", text, 0));
    SAY(readlink(".", text, sizeof text));
    SAY(open("link", O_RDONLY));
    SAY(open("link", O_CREAT | O_EXCL | O_WRONLY, 0644));
    SAY(close(open("link", O_CREAT | O_WRONLY, 0600)));
    links_of("target");
    links_of("link");
    SAY(open("link", O_RDONLY | O_NOFOLLOW));
    SAY(mkdir("link/", 0755));
    SAY(symlink("itself", "itself"));
    SAY(open("itself", O_RDONLY));
    for (int i = 0; i < 42; i++) {
        snprintf(path, sizeof path, "chain%d", i);
        snprintf(target, sizeof target, "chain%d", i + 1);
        symlink(i == 41 ? "target" : target, path);
    }
    SAY(access("chain2", F_OK));
    SAY(access("chain1", F_OK));
}

static void moves(void)
{
    make("file");
    make("other");
    mkdir("folder", 0755);
    mkdir("folder/inner", 0755);
    SAY(rename("none", "file"));
    SAY(rename("file", "folder"));
    SAY(rename("folder", "file"));
    SAY(rename("folder", "folder/inner/folder"));
    SAY(rename("folder/inner", "folder"));
    SAY(rename("file", "new/"));
    SAY(rename("folder/.", "new"));
    SAY(rename("file", "other"));
    links_of("file");
    SAY(rename("other", "other"));
    SAY(link("other", "third"));
    SAY(rename("other", "third"));
    links_of("other");
    SAY(syscall(SYS_renameat2, AT_FDCWD, "other", AT_FDCWD, "third", RENAME_NOREPLACE));
    SAY(syscall(SYS_renameat2, AT_FDCWD, "other", AT_FDCWD, "folder", RENAME_EXCHANGE));
    links_of("folder");
    links_of("other");
    links_of(".");
    SAY(syscall(SYS_renameat2, AT_FDCWD, "other", AT_FDCWD, "none", RENAME_EXCHANGE));
    SAY(syscall(SYS_renameat2, AT_FDCWD, "other", AT_FDCWD, "other/inner", RENAME_EXCHANGE));
}

static void lengths(void)
{
    static char path[5000], name[300];
    memset(name, 'n', 255);
    SAY(mkdir(name, 0755));
    memset(name, 'n', 256);
    SAY(mkdir(name, 0755));
    memset(path, '/', 4094);
    strcpy(path + 4094, "x");
    SAY(access(path, F_OK));
    strcpy(path + 4095, "x");
    SAY(access(path, F_OK));
    /* Deeper than any path can say. */
    name[200] = 0;
    int depth = 0;
    while (depth < 25 && mkdir(name, 0755) == 0 && chdir(name) == 0)
        depth++;
    printf("%d folders deep\n", depth);
    char *got = getcwd(path, sizeof path);
    printf("getcwd: %s\n", got == NULL || *got != '/' ? "no path" : "a path");
    printf("the call: %s\n",
           syscall(SYS_getcwd, path, sizeof path) < 0 ? strerrorname_np(errno) : "a path");
    while (depth-- > 0)
        SAY(chdir("..") + rmdir(name));
}

static void removed_folder(void)
{
    char path[100];
    mkdir("gone", 0755);
    mkdir("gone/too", 0755);
    SAY(chdir("gone/too"));
    SAY(rmdir("../too"));
    SAY(access(".", F_OK));
    SAY(access("..", F_OK));
    SAY(access("../../gone", F_OK));
    SAY(mkdir("x", 0755));
    SAY(open("x", O_CREAT | O_WRONLY, 0644));
    printf("the call: %s\n",
           syscall(SYS_getcwd, path, sizeof path) < 0 ? strerrorname_np(errno) : path);
    SAY(chdir(".."));
    SAY(rmdir("../gone"));
    SAY(chdir(".."));
    SAY(access("gone", F_OK));
}

static void bad_addresses(void)
{
    struct stat told;
    char text[10];
    SAY(mkdir(nowhere, 0755));
    SAY(open(nowhere, O_RDONLY));
    SAY(rename("other", nowhere));
    SAY(rename(nowhere, "other"));
    SAY(symlink(nowhere, "x"));
    SAY(readlink("link", nowhere, 10));
    SAY(readlink(nowhere, text, 10));
    SAY(syscall(SYS_newfstatat, AT_FDCWD, ".", nowhere, 0));
    SAY(syscall(SYS_newfstatat, AT_FDCWD, nowhere, &told, 0));
    SAY(syscall(SYS_getcwd, nowhere, 100));
    SAY(syscall(SYS_getcwd, text, 1));
}

int main(void)
{
    const char *folder = enter_directory();
    umask(022);
    folders();
    hard_links();
    links();
    moves();
    lengths();
    removed_folder();
    bad_addresses();
    return leave_folder(folder);
}
