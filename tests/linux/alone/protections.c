/* What one user may not do with another's files. Linux agrees only with Debian's fs.protected_*. */
#include <sys/mount.h>
#include <sys/un.h>

#include "../abuse/abuse.h"

#define REFUSED(call, error) REQUIRE((call) == -1 && errno == (error))

static void bind_follows_no_link(void)
{
    const struct sockaddr_un address = {AF_UNIX, "dangling"};
    REQUIRE(symlink("absent", "dangling") == 0);
    REFUSED(
        bind(socket(AF_UNIX, SOCK_STREAM, 0), (const struct sockaddr *)&address, sizeof address),
        EADDRINUSE);
}

static void nothing_leads_out_of_a_bind_mount(void)
{
    REQUIRE(mkdir("inner", 0755) == 0 && mkdir("inner/moved", 0755) == 0);
    REQUIRE(mkdir("bound", 0755) == 0 && mount("inner", "bound", NULL, MS_BIND, NULL) == 0);
    int moved = open("bound/moved", O_RDONLY);
    REQUIRE(openat(moved, "..", O_RDONLY) >= 0 && rename("inner/moved", "open/moved") == 0);
    REFUSED(openat(moved, "..", O_RDONLY), ENOENT);
}

static void set_protection(const char *kind, const char *level)
{
    char path[64];
    (void)snprintf(path, sizeof path, "/proc/sys/fs/protected_%s", kind);
    REQUIRE(write(open(path, O_WRONLY), level, 1) == 1);
}

static void creat_opens_no_planted_file(const char *kind, mode_t type)
{
    REQUIRE(mknod(kind, type | 0666, 0) == 0 && chown(kind, 1, 1) == 0);
    set_protection(kind, "0");
    REQUIRE(open(kind, O_RDWR | O_CREAT, 0666) >= 0);
    set_protection(kind, "1");
    REFUSED(open(kind, O_RDWR | O_CREAT, 0666), EACCES);
    REQUIRE(open(kind, O_RDWR) >= 0);
    REQUIRE(chmod(".", 01770) == 0 && open(kind, O_RDWR | O_CREAT, 0666) >= 0);
    set_protection(kind, "2");
    REFUSED(open(kind, O_RDWR | O_CREAT, 0666), EACCES);
    REQUIRE(chmod(".", 01777) == 0 && chown(kind, 0, 0) == 0);
    REQUIRE(open(kind, O_RDWR | O_CREAT, 0666) >= 0);
}

int main(void)
{
    umask(0);
    REQUIRE(mkdir("/tmp/sticky", 01777) == 0 && chdir("/tmp/sticky") == 0);
    REQUIRE(mkdir("private", 0700) == 0 && mknod("private/file", 0666, 0) == 0);
    REQUIRE(mkdir("open", 0777) == 0 && mkdir("open/roots", 0755) == 0);
    REQUIRE(mknod("readable", 0644, 0) == 0 && mknod("writable", 0666, 0) == 0);
    REQUIRE(mknod("setuid", 04777, 0) == 0);
    REQUIRE(symlink("open", "planted") == 0 && lchown("planted", 1, 1) == 0);
    REFUSED(open("planted", O_RDONLY), EACCES);
    REFUSED(open("planted/", O_RDONLY), EACCES);
    REQUIRE(open("planted/roots", O_RDONLY) >= 0);
    bind_follows_no_link();
    creat_opens_no_planted_file("regular", S_IFREG);
    creat_opens_no_planted_file("fifos", S_IFIFO);
    nothing_leads_out_of_a_bind_mount();

    REQUIRE(setresuid(ABUSE_USER, 0, 0) == 0);
    REFUSED(access("private/file", R_OK), EACCES);
    REQUIRE(open("private/file", O_RDONLY) >= 0);

    abuse_become_user();
    REFUSED(link("readable", "link"), EPERM);
    REFUSED(link("setuid", "link"), EPERM);
    REQUIRE(link("writable", "link") == 0);
    REFUSED(chown("setuid", (uid_t)-1, (gid_t)-1), EPERM);
    REQUIRE(mkdir("own", 0755) == 0);
    REFUSED(renameat2(AT_FDCWD, "own", AT_FDCWD, "open/roots", RENAME_EXCHANGE), EACCES);
    puts("ok");
    return 0;
}
