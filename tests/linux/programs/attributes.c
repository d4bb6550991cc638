/* Extended attributes of files: set, read, listed and removed, and by whom. */
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include "said.h"

static char value[70000], names[1000];

static int by_text(const void *one, const void *other)
{
    return strcmp(*(const char *const *)one, *(const char *const *)other);
}

static void list(const char *path)
{
    const char *found[20];
    size_t count = 0;
    long bytes = SAY(listxattr(path, names, sizeof names));
    for (long at = 0; at < bytes; at += (long)strlen(names + at) + 1) {
        if (strncmp(names + at, "security.selinux", 16) != 0)
            found[count++] = names + at;
    }
    qsort(found, count, sizeof *found, by_text);
    for (size_t i = 0; i < count; i++)
        printf("  %s\n", found[i]);
}

int main(void)
{
    const char *folder = enter_directory();
    int file = open("file", O_CREAT | O_RDWR, 0644);
    SAY(symlink("file", "link"));
    SAY(setxattr("file", "user.one", "value", 5, 0));
    SAY(setxattr("link", "user.two", "", 0, XATTR_CREATE));
    SAY(fsetxattr(file, "user.one", "other", 5, XATTR_CREATE));
    SAY(fsetxattr(file, "user.none", "other", 5, XATTR_REPLACE));
    SAY(fsetxattr(file, "user.one", "longer than before", 18, XATTR_REPLACE));
    SAY(setxattr("file", "user.one", "x", 1, 8));
    SAY(setxattr("file", "", "x", 1, 0));
    SAY(setxattr("file", "nobody.x", "x", 1, 0));
    SAY(setxattr("file", "user.x", value, 65537, 0));
    SAY(setxattr("file", nowhere, "x", 1, 0));
    SAY(setxattr("file", "user.x", nowhere, 1, 0));
    SAY(setxattr("none", "user.x", "x", 1, 0));
    SAY(lsetxattr("link", "user.x", "x", 1, 0));
    SAY(setxattr("file", "trusted.three", "x", 1, 0));
    SAY(getxattr("file", "user.one", value, sizeof value));
    printf("%s\n", value);
    SAY(getxattr("file", "user.one", NULL, 0));
    SAY(getxattr("file", "user.one", value, 3));
    SAY(getxattr("file", "user.one", nowhere, 30));
    SAY(getxattr("file", "user.two", value, 3));
    SAY(fgetxattr(file, "user.none", value, 3));
    SAY(lgetxattr("link", "user.one", value, 3));
    list("file");
    SAY(listxattr("file", names, 3));
    SAY(removexattr("file", "user.two"));
    SAY(removexattr("file", "user.two"));
    SAY(fchmod(file, 0600));
    SAY(setresuid(1000, 1000, 0));
    SAY(fsetxattr(file, "user.one", "x", 1, 0));
    SAY(fgetxattr(file, "user.one", value, sizeof value));
    SAY(fsetxattr(file, "trusted.three", "x", 1, 0));
    SAY(fgetxattr(file, "trusted.three", value, sizeof value));
    SAY(setresuid(0, 0, 0));
    close(file);
    return leave_folder(folder);
}
