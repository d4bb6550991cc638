#include "objects/programs/systemctl/boot_files.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "objects/programs/common/pool.h"
#include "objects/programs/systemctl/crontab.h"
#include "objects/world/services/places.h"

#define DIVERSIONS "/var/lib/dpkg/diversions"
#define POLICY "/usr/sbin/policy-rc.d"

/* dpkg distinguishes /bin from /usr/bin, and Debian's releases differ in which they use. */
static const char *const diverted[] = {"/bin/systemctl", "/bin/journalctl", "/usr/bin/systemctl",
                                       "/usr/bin/journalctl"};

static void make_parent(const char *path)
{
    const char *parent = text_of("%.*s", (int)(path_name(path) - path - 1), path);
    if (access(parent, F_OK) != 0)
        path_make_directories(parent);
}

void boot_files_write(const char *path, const char *text)
{
    const char *next = text_of("%s.next", path);
    make_parent(path);
    const int file = open(next, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    if (file < 0 || write(file, text, strlen(text)) != (ssize_t)strlen(text) ||
        rename(next, path) != 0) {
        (void)complain("cannot write %s: %s", path, strerror(errno));
        (void)unlink(next);
    }
    if (file >= 0)
        close(file);
}

void boot_files_link(const char *path, const char *target)
{
    make_parent(path);
    (void)unlink(path);
    if (symlink(target, path) != 0)
        (void)complain("cannot make the link %s: %s", path, strerror(errno));
}

/* 0: it is not known. musl has no statx(2). */
static uint64_t mount_id_of(const char *path)
{
    enum { WANTS_MOUNT_ID = 0x1000 };
    struct {
        uint64_t before[18], mount_id, after[13];
    } facts = {.mount_id = 0};
    (void)syscall(SYS_statx, AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, WANTS_MOUNT_ID, &facts);
    return facts.mount_id;
}

static uint64_t cleared_mount; /* FTW_MOUNT does not stop at a bind mount of the same device */

static int clear_file(const char *path, const struct stat *facts, int kind, struct FTW *place)
{
    (void)facts;
    const bool is_kept = strcmp(path, SERVICES_STARTING) == 0 ||
                         text_begins(path, SERVICES_STATE "/users") ||
                         (kind == FTW_SL && place->level <= 1); /* such as /run/shm */
    if (kind != FTW_D && !is_kept && mount_id_of(path) == cleared_mount)
        (void)unlink(path);
    return 0;
}

void boot_files_clear(const char *directory)
{
    cleared_mount = mount_id_of(directory);
    if (cleared_mount != 0)
        (void)nftw(directory, clear_file, 16, FTW_PHYS | FTW_MOUNT);
}

void boot_files_allow_services(void)
{
    for (char *rest = text_of_file(POLICY); rest != NULL;) {
        const char *line = strsep(&rest, "\n");
        line += strspn(line, " \t");
        if (strcmp(line, "exit 101") == 0)
            (void)rename(POLICY, POLICY ".image");
        if (*line != '#' && *line != 0)
            return;
    }
}

/* --- Whose systemctl -------------------------------------------------------------------------- */

static bool is_own_link(const char *path)
{
    char target[sizeof SERVICES_PROGRAM + 1] = "";
    return readlink(path, target, sizeof target - 1) > 0 && strcmp(target, SERVICES_PROGRAM) == 0;
}

/* As `dpkg-divert --local` writes it. */
static const char *diversion_of(const char *path)
{
    return text_of("%s\n%s.distrib\n:\n", path, path);
}

static char *find_lines(char *text, const char *lines)
{
    char *found = strstr(text, lines);
    while (found != NULL && found != text && found[-1] != '\n')
        found = strstr(found + 1, lines);
    return found;
}

static void divert(void)
{
    char *const before =
        access(DIVERSIONS, F_OK) == 0 ? text_of_file(DIVERSIONS) : text_of("%s", "");
    char *text = before;
    for (size_t i = 0; i < sizeof diverted / sizeof *diverted && text != NULL; i++) {
        if (is_own_link(text_of("/usr/bin/%s", path_name(diverted[i]))) &&
            find_lines(text, text_of("%s\n", diverted[i])) == NULL)
            text = text_of("%s%s", text, diversion_of(diverted[i]));
    }
    if (text != NULL && text != before)
        boot_files_write(DIVERSIONS, text);
}

void boot_files_for_builtin(void)
{
    if (access("/var/lib/dpkg/status", F_OK) == 0)
        divert();
    boot_files_write(SERVICES_UTMP, "");
}

static void remove_own_link(const char *path)
{
    if (is_own_link(path))
        (void)unlink(path);
}

static void undivert(const char *path)
{
    const char *diversion = diversion_of(path);
    char *text = text_of_file(DIVERSIONS),
         *found = text == NULL ? NULL : find_lines(text, diversion);
    remove_own_link(path);
    if (found == NULL)
        return;
    (void)rename(text_of("%s.distrib", path), path);
    boot_files_write(DIVERSIONS,
                     text_of("%.*s%s", (int)(found - text), text, found + strlen(diversion)));
}

void boot_files_for_systemd(void)
{
    static const char *const commands[] = {"reboot", "poweroff", "halt"};
    for (size_t i = 0; i < sizeof diverted / sizeof *diverted; i++)
        undivert(diverted[i]);
    (void)unlink(CRONTAB);
    remove_own_link("/usr/local/bin/systemctl");
    remove_own_link("/usr/local/bin/journalctl");
    for (size_t i = 0; i < sizeof commands / sizeof *commands; i++) {
        if (access(text_of("/sbin/%s", commands[i]), X_OK) == 0)
            remove_own_link(text_of(SERVICES_COMMANDS "/%s", commands[i]));
    }
}
