/* What one user may not do with another's files. Linux agrees only with Debian's fs.protected_*. */
#include "../abuse/abuse.h"

#define REFUSED(call, error) REQUIRE((call) == -1 && errno == (error))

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
