#include "objects/programs/systemctl/systemd/systemd.h"

#include <errno.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <unistd.h>

#include "objects/programs/systemctl/boot_files.h"
#include "objects/programs/systemctl/launch.h"
#include "objects/programs/systemctl/report.h"
#include "objects/programs/systemctl/systemd/generator.h"
#include "objects/world/services/places.h"

static int remove_cgroup(const char *path, const struct stat *facts, int kind, struct FTW *place)
{
    (void)facts;
    if (kind == FTW_DP && place->level > 0)
        (void)rmdir(path);
    return 0;
}

static void mount_file_systems(void)
{
    while (umount2("/run", MNT_DETACH) == 0) {
    }
    boot_files_clear("/run");
    path_make_directories("/run");
    if (mount("tmpfs", "/run", "tmpfs", MS_NOSUID | MS_NODEV, "mode=755") != 0)
        (void)complain("cannot mount /run: %s", strerror(errno));
    /* By a read-only /sys systemd knows that there is no udev. */
    (void)mount(NULL, "/sys", NULL,
                MS_REMOUNT | MS_BIND | MS_RDONLY | MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL);
    /* In a container systemd leaves this to its manager. Services see later mounts by it. */
    (void)mount(NULL, "/", NULL, MS_REC | MS_SHARED, NULL);
    (void)nftw("/sys/fs/cgroup", remove_cgroup, 16, FTW_DEPTH | FTW_PHYS);
}

/* Nothing is written for a key that the owner has set: a drop-in would override the main file. */
static void set_default(const char *file, const char *section, const char *key, const char *value)
{
    const char *owners = text_of_file(text_of("/etc/systemd/%s", file));
    if (owners == NULL || strstr(owners, text_of("\n%s=", key)) == NULL)
        boot_files_write(text_of("/run/systemd/%s.d/00-eidolon-%s.conf", file, key),
                         text_of("[%s]\n%s=%s\n", section, key, value));
}

void systemd_prepare(void)
{
    mount_file_systems();
    set_default("journald.conf", "Journal", "SystemMaxUse", "32M"); /* files are memory */
    set_default("journald.conf", "Journal", "RuntimeMaxUse", "32M");
    /* The usual 15 % of all threads would be 153, also for the world's Python. */
    set_default("system.conf", "Manager", "DefaultTasksMax", "infinity");
    boot_files_write("/run/tmpfiles.d/tmp.conf",
                     "# A reboot keeps all files.\nd /tmp 1777 root root -\n"
                     "d /var/tmp 1777 root root -\n");
    /* Clients log in before systemd-tmpfiles runs, which would empty it. */
    boot_files_write(SERVICES_UTMP, "");
    boot_files_write("/run/tmpfiles.d/00-eidolon.conf", "f " SERVICES_UTMP " 0664 root utmp -\n");
    boot_files_link(GENERATOR_OF_UNITS_PATH, SERVICES_PROGRAM);
    boot_files_link("/run/systemd/system-environment-generators/" GENERATOR_OF_VARIABLES,
                    SERVICES_PROGRAM);
    path_make_directories(SERVICES_STATE);
}

int systemd_execute(void)
{
    const char *const variables[] = {"container=eidolon", "TERM=dumb", NULL};
    const char *path =
        access(SYSTEMD_PROGRAM, F_OK) == 0 ? SYSTEMD_PROGRAM : "/usr" SYSTEMD_PROGRAM;
    execle(path, path, (char *)NULL, variables);
    return complain("cannot run %s: %s", path, strerror(errno));
}

bool systemd_runs(void)
{
    return access(GENERATOR_OF_UNITS_PATH, F_OK) == 0;
}

static int become(const char *const *words)
{
    (void)setenv("PATH", "/usr/bin:/bin", 1);
    execvp(words[0], (char *const *)words);
    return complain("cannot run %s: %s", words[0], strerror(errno));
}

int systemd_call(const char *const *words, int output)
{
    int status;
    const pid_t process = fork();
    if (process == 0)
        _exit(dup2(output, STDOUT_FILENO) < 0 ? LAUNCH_FAILED : become(words));
    if (process < 0 || waitpid(process, &status, 0) != process)
        return complain("cannot run %s: %s", words[0], strerror(errno));
    return WIFEXITED(status) ? WEXITSTATUS(status) : 1;
}

int systemd_await(void)
{
    while (access(SYSTEMD_SOCKET, F_OK) != 0 && errno == ENOENT)
        (void)sleep(1);
    return become((const char *[]){"systemctl", "is-system-running", "--wait", NULL});
}

static bool prints(const char *const *words, const char *expected)
{
    char text[32] = "";
    const int file = memfd_create("output", MFD_CLOEXEC);
    if (file < 0)
        return false;
    const bool is_read =
        systemd_call(words, file) == 0 && pread(file, text, sizeof text - 1, 0) >= 0;
    close(file);
    return is_read && strcmp(text, expected) == 0;
}

int systemd_print_log(const char *name, const char *lines, bool follows)
{
    const char *tail = strcmp(lines, "all") == 0 ? "--no-tail" : text_of("-n%s", lines);
    const char *const words[] = {
        "journalctl", follows ? "-qaf" : "-qa", "--no-pager", "-ocat", tail, "-u", name, NULL};
    if (!prints((const char *[]){"journalctl", "-q", "-n1", "-u", name, NULL}, ""))
        return become(words);
    if (prints((const char *[]){"systemctl", "show", "-pLoadState", "--", name, NULL},
               "LoadState=not-found\n")) {
        (void)fprintf(stderr,
                      "this world has no service %s; all are listed by: systemctl "
                      "list-unit-files\n",
                      name);
        return REPORT_NO_SUCH_SERVICE;
    }
    (void)fprintf(stderr, "the journal has no messages of %s\n", name);
    return follows ? become(words) : 0;
}
