/* Who may do what with files, as root and as somebody else; and what stat tells of it. */
#include <fcntl.h>
#include <grp.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <sys/time.h>

#include "said.h"

static void tell(const char *path)
{
    struct stat told;
    struct statx more;
    if (lstat(path, &told) != 0 ||
        statx(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, STATX_BASIC_STATS, &more) != 0) {
        printf("%s: %s\n", path, strerrorname_np(errno));
        return;
    }
    printf("%s: %o %u:%u %s\n", path, told.st_mode, told.st_uid, told.st_gid,
           more.stx_mode == told.st_mode && more.stx_ino == told.st_ino &&
                   more.stx_uid == told.st_uid && more.stx_mtime.tv_sec == told.st_mtim.tv_sec
               ? "both ways"
               : "otherwise by statx");
}

static void make(const char *path, mode_t mode, uid_t user)
{
    int file = open(path, O_CREAT | O_WRONLY, 0600);
    if (fchmod(file, mode) != 0 || fchown(file, user, user) != 0 || close(file) != 0)
        exit(1);
}

static void as_root(void)
{
    SAY(umask(027));
    SAY(close(open("masked", O_CREAT | O_WRONLY, 0777)));
    tell("masked");
    SAY(chmod("masked", 06755));
    SAY(chown("masked", 5, 6));
    tell("masked");
    SAY(chmod("masked", 02745));
    SAY(chown("masked", -1u, 7));
    tell("masked");
    SAY(mkdir("group", 0755));
    SAY(chown("group", 0, 50));
    SAY(chmod("group", 02777));
    SAY(mkdir("group/inner", 0755));
    SAY(close(open("group/file", O_CREAT | O_WRONLY, 0644)));
    tell("group/inner");
    tell("group/file");
    SAY(access("masked", 9));
    SAY(access("none", F_OK));
    SAY(access(nowhere, F_OK));
    SAY(symlink("none", "link"));
    SAY(lchown("link", 3, 4));
    tell("link");
    SAY(faccessat(AT_FDCWD, "link", F_OK, AT_SYMLINK_NOFOLLOW));
    SAY(chmod("link", 0600));
    SAY(syscall(SYS_statx, AT_FDCWD, ".", 0x10000, 0, nowhere));
    SAY(syscall(SYS_statx, AT_FDCWD, ".", 0, STATX_BASIC_STATS, nowhere));
    SAY(syscall(SYS_statfs, ".", nowhere));
    SAY(syscall(SYS_fstat, 99, nowhere));
}

static void of_others(void)
{
    SAY(open("secret", O_RDONLY));
    SAY(open("readable", O_RDONLY) > 2);
    SAY(open("readable", O_WRONLY));
    SAY(open("readable", O_RDONLY | O_TRUNC));
    SAY(open("readable", O_RDONLY | O_NOATIME));
    SAY(chmod("readable", 0777));
    SAY(chown("readable", 1000, 1000));
    SAY(truncate("readable", 0));
    SAY(utimensat(AT_FDCWD, "readable", NULL, 0));
    SAY(access("readable", R_OK));
    SAY(access("readable", R_OK | W_OK));
    SAY(open("closed/file", O_RDONLY));
    SAY(stat("closed/file", &(struct stat){0}));
    SAY(chdir("closed"));
    SAY(close(open("listed", O_RDONLY | O_DIRECTORY)));
    SAY(open("listed/file", O_RDONLY));
    SAY(open("passed", O_RDONLY | O_DIRECTORY));
    SAY(close(open("passed/file", O_RDONLY)));
    SAY(unlink("passed/file"));
    SAY(mkdir("passed/new", 0755));
    SAY(rename("passed/file", "shared/new"));
    SAY(unlink("shared/theirs"));
    SAY(rename("shared/theirs", "shared/x"));
    SAY(unlink("shared/own"));
    SAY(mknod("shared/device", S_IFCHR | 0666, 0x103));
    SAY(mknod("shared/pipe", S_IFIFO | 0666, 0));
}

static void of_own(void)
{
    SAY(open("own", O_RDONLY));
    SAY(chmod("own", 0644));
    SAY(close(open("own", O_RDWR)));
    SAY(chown("own", 0, -1u));
    SAY(chown("own", -1u, 0));
    SAY(chown("own", 1000, 1000));
    SAY(chmod("own", 06755));
    int file = open("own", O_WRONLY);
    SAY(write(file, "x", 1));
    SAY(close(file));
    tell("own");
    const struct timeval times[2] = {{1, 2}, {3, 4}}, wrong[2] = {{1, 2000000}, {3, 4}};
    SAY(utimes("own", times));
    SAY(utimes("own", wrong));
    SAY(syscall(SYS_utimes, "own", nowhere));
}

int main(void)
{
    const char *folder = enter_directory();
    as_root();
    umask(0);
    make("secret", 0600, 0);
    make("readable", 0644, 0);
    make("own", 0000, 1000);
    const char *const folders[] = {"closed", "listed", "passed", "shared"};
    static const mode_t modes[] = {0700, 0744, 0711, 01777};
    for (int i = 0; i < 4; i++) {
        char path[20];
        if (mkdir(folders[i], modes[i]) != 0)
            return 1;
        snprintf(path, sizeof path, "%s/file", folders[i]);
        make(path, 0644, 0);
    }
    make("shared/theirs", 0666, 0);
    make("shared/own", 0600, 1000);
    SAY(chmod(".", 0755));
    fflush(stdout);
    SAY(setgroups(0, NULL));
    SAY(setresgid(1000, 1000, 0));
    SAY(setresuid(1000, 1000, 0));
    of_others();
    of_own();
    SAY(setresuid(0, 0, 0));
    return leave_folder(folder);
}
