#include "cluster-sim/command/client/screen_install.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/own_files.h"
#include "cluster-sim/command/base/tar_head.h"
#include "cluster-sim/command/client/shell.h"
#include "cluster-sim/command/client/system.h"
#include "cluster-sim/command/client/tar_write.h"

#define PACKAGE "var/cache/apt/eidolon-desktop.deb"
#define PAGE "usr/lib/eidolon/python/page/"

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

/* Copy the page's members of our Python's archive. Returns 0 or an errno value. */
static int copy_page(const char *archive, FILE *to)
{
    struct tar_head block;
    uint64_t left = 0, bytes; /* blocks of the current member */
    bool is_wanted = false;
    FILE *from = fopen(archive, "re");
    if (from == NULL) {
        return errno;
    }
    for (; fread(&block, sizeof block, 1, from) == 1; left--) {
        if (left == 0) {
            if (block.name[0] == 0 || !tar_head_read(&block, &bytes)) {
                break;
            }
            is_wanted = strncmp(block.name, PAGE, strlen(PAGE)) == 0;
            left = 1 + (bytes + TAR_BLOCK_BYTES - 1) / TAR_BLOCK_BYTES;
        }
        if (is_wanted && fwrite(&block, sizeof block, 1, to) != 1) {
            break;
        }
    }
    const bool is_whole = left == 0 && !feof(from) && !ferror(from) && block.name[0] == 0;
    const int error = is_whole ? 0 : ferror(to) ? errno : EIO;
    (void)fclose(from);
    return error;
}

static enum outcome send_files(const struct cluster *cluster)
{
    char package[PATH_MAX], python[PATH_MAX];
    enum outcome outcome = own_file_find(OWN_FILE_DESKTOP, package);
    outcome = outcome == OUTCOME_OK ? own_file_find(OWN_FILE_PYTHON, python) : outcome;
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    FILE *tar = tmpfile();
    int error = tar == NULL ? errno : tar_write_program(tar, package, PACKAGE);
    error = error == 0 ? copy_page(python, tar) : error;
    error = error == 0 ? tar_write_end(tar) : error;
    outcome = error == 0 ? system_add(cluster, "screen", fileno(tar))
                         : outcome_fail(OUTCOME_FAILED, "cannot copy %s and %s to /tmp: %s",
                                        package, python, strerror(error));
    if (tar != NULL) {
        (void)fclose(tar);
    }
    return outcome;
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
    enum outcome outcome = send_files(cluster);
    if (outcome == OUTCOME_OK && run_script(cluster, script, user) != 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "the desktop is not installed, for the reason above; it needs Debian's "
                            "mirror and 600 MiB of free memory; then run this command again");
    }
    return outcome;
}
