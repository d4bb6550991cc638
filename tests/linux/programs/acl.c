/* Lists of rights: what is one, what it lets whom do, and what new files get of it. */
#include <fcntl.h>
#include <grp.h>
#include <stdint.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include "apart.h"

#define OWN "system.posix_acl_access"
#define FOR_NEW "system.posix_acl_default"

static struct {
    uint32_t version;
    struct {
        uint16_t whose, rights;
        uint32_t id;
    } entries[10];
} list;

/* Each entry is three letters: u U g G m o, a digit for its id, and one for its rights. */
static int set(const char *path, const char *name, const char *told)
{
    size_t count = 0;
    list.version = 2;
    for (; *told != 0; told += told[3] == 0 ? 3 : 4, count++) {
        list.entries[count].whose = (uint16_t)(1 << strcspn("uUgGmo", (char[]){*told, 0}));
        list.entries[count].id = (uint32_t)(told[1] - '0');
        list.entries[count].rights = (uint16_t)(told[2] - '0');
    }
    return lsetxattr(path, name, &list, 4 + 8 * count, 0);
}

static void show(const char *path, const char *name)
{
    struct stat told;
    long bytes = getxattr(path, name, &list, sizeof list);
    printf("%s %o:", path, stat(path, &told) == 0 ? told.st_mode : 0);
    for (long i = 0; i < (bytes - 4) / 8; i++)
        printf(" %u:%d:%o", list.entries[i].whose, (int)list.entries[i].id, list.entries[i].rights);
    printf(" %s\n", bytes < 0 ? strerrorname_np(errno) : "");
}

static void try_as(uid_t user, gid_t group)
{
    if (setegid(group) != 0 || seteuid(user) != 0)
        exit(1);
    printf("user %u, group %u:", user, group);
    for (int rights = 1; rights < 8; rights++)
        printf(" %d", faccessat(AT_FDCWD, "file", rights, AT_EACCESS));
    printf("\n");
    if (seteuid(0) != 0 || setegid(0) != 0)
        exit(1);
}

int main(void)
{
    const char *folder = enter_memory();
    umask(077);
    SAY(setgroups(0, NULL));
    SAY(close(open("file", O_CREAT | O_WRONLY, 0644)) + symlink("file", "link"));
    show("file", OWN);
    SAY(set("file", OWN, "u06 g04"));
    SAY(set("file", OWN, "u06 U17 g04 o00"));
    SAY(set("file", OWN, "g04 u06 o00"));
    SAY(set("file", OWN, "u06 u06 g04 o00"));
    SAY(set("file", OWN, "u08 g04 o00"));
    SAY(setxattr("file", OWN, "abc", 3, 0));
    SAY(setxattr("file", OWN, "abcd", 4, 0));
    SAY(set("link", OWN, "u06 g04 o00"));
    SAY(set("file", FOR_NEW, "u06 g04 o00"));
    SAY(set("file", OWN, "u07 g05 o01"));
    show("file", OWN);
    SAY(set("file", OWN, "u06 U17 U20 g04 G32 m06 o01"));
    show("file", OWN);
    SAY(listxattr("file", NULL, 0));
    for (int round = 0; round < 2; round++) {
        try_as(1, 9), try_as(2, 3), try_as(4, 3), try_as(4, 0), try_as(4, 9);
        SAY(chmod("file", 0554));
        show("file", OWN);
    }
    SAY(seteuid(1));
    SAY(set("file", OWN, "u07 g07 o07"));
    SAY(seteuid(0));
    SAY(removexattr("file", OWN));
    show("file", OWN);
    SAY(mkdir("shared", 0777) + set("shared", FOR_NEW, "u07 U17 g05 m07 o05"));
    SAY(close(open("shared/file", O_CREAT | O_WRONLY, 0664)) + mkdir("shared/in", 0770));
    show("shared/file", OWN), show("shared/in", OWN), show("shared/in", FOR_NEW);
    SAY(set("shared", FOR_NEW, "u07 g07 o00") + mkfifo("shared/pipe", 0666));
    show("shared/pipe", OWN);
    SAY(set("shared", FOR_NEW, ""));
    show("shared", FOR_NEW);
    return leave_memory(folder);
}
