#include "cluster-sim/command/client/screen_install.h"

#include <stdio.h>
#include <unistd.h>

#include "cluster-sim/command/base/own_files.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/desktop.h"
#include "cluster-sim/command/client/shell.h"
#include "cluster-sim/command/client/tar_write.h"

#define PACKAGE "var/cache/apt/eidolon-desktop.deb"

/* Its output goes to standard error, so that the link stands alone. Returns its exit status. */
static int run_script(const struct cluster *cluster, const char *script, const char *argument)
{
    char *words[] = {(char *)"sh", (char *)"-ec", (char *)script, (char *)"sh", (char *)argument};
    const struct shell_program program = {.cluster = cluster,
                                          .what = "screen",
                                          .words = words,
                                          .count = sizeof words / sizeof *words,
                                          .output = STDERR_FILENO};
    return shell_run(&program);
}

static enum outcome send_files(const struct cluster *cluster)
{
    char package[PATH_MAX], python[PATH_MAX];
    TRY(own_file_find(OWN_FILE_DESKTOP, package));
    TRY(own_file_find(OWN_FILE_PYTHON, python));
    struct tar_writer tar = tar_begin(tmpfile());
    tar_add_program(&tar, package, PACKAGE);
    tar_add_members(&tar, python, DESKTOP_PAGE_PATH, "");
    return tar_send(&tar, cluster, "screen", "the desktop's package and page");
}

enum outcome screen_install(const struct cluster *cluster, const char *user)
{
    static const char script[] =
        "trap 'rm -f /" PACKAGE "' EXIT\n"
        "exec </dev/null\n"
        "export DEBIAN_FRONTEND=noninteractive EIDOLON_SCREEN_USER=\"$1\"\n"
        "dpkg --configure -a || apt-get -qy --fix-broken install\n" /* after an interrupted run */
        "apt-get -q update\n"
        "apt-get -qy --no-install-recommends -o APT::Keep-Downloaded-Packages=false install "
        "/" PACKAGE "\n"
        "[ -z \"$1\" ] || /usr/lib/eidolon/screen/default-user \"$1\"\n"
        "systemctl daemon-reload\n";
    int status = run_script(cluster, "command -v apt-get >/dev/null", "");
    if (status != 0) {
        return status == SHELL_FAILED
                   ? OUTCOME_FAILED
                   : outcome_fail(OUTCOME_FAILED,
                                  "the world of %s has no apt-get, so it is no Debian; create a "
                                  "cluster with --system desktop",
                                  cluster->shown);
    }
    TRY(send_files(cluster));
    if (run_script(cluster, script, user) != 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "the desktop is not installed, for the reason above; it needs Debian's "
                            "mirror and 600 MiB of free memory; then run this command again");
    }
    return OUTCOME_OK;
}
