#include "cluster-sim/command/upgrade/upgrade_control.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "cluster-sim/command/base/own_files.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/desktop.h"
#include "cluster-sim/command/client/exec.h"
#include "cluster-sim/command/client/remote.h"
#include "cluster-sim/command/client/tar_write.h"

#define LIBRARY "usr/lib/eidolon/python/lib/python3.11/"
#define PACKAGE LIBRARY "control/"
/* This file identifies the module's version, so it is sent last. */
#define LAST_FILE PACKAGE "__init__.py"
#define PAGE_INDEX DESKTOP_PAGE_PATH "index"
#define DEFECT "after a long outage it drives the plant from the inputs of before"

enum { TEXT_BYTES = 16384, ASK_S = 60 };
enum { REVISION = 1 }; /* of objects/control/__init__.py */

/* Prints `old NAME` for each session that has the old module, or does not answer. A session with a
 * process of its own is asked as the desktop asks it. */
static const char find_sessions[] = "import _browser\n"
                                    "for name, module in _browser.loaded('control'):\n"
                                    "    try:\n"
                                    "        if hasattr(type(module), 'ask'):\n"
                                    "            module.ask('notices_outages')\n"
                                    "        elif hasattr(module, 'modbus_server'):\n"
                                    "            module.panel.notices_outages()\n"
                                    "    except (AttributeError, ValueError):\n"
                                    "        print('old', name)\n";

/* --- The files --- */

/* The beginning of a file of the world; empty if it cannot be read. */
static enum outcome read_text(struct remote *remote, const char *path, char text[TEXT_BYTES])
{
    static struct remote_item item;
    static char rest[TEXT_BYTES];
    enum status status;
    bool over = true;
    memset(text, 0, TEXT_BYTES);
    TRY(remote_ask(remote, "get", path));
    TRY(remote_take(remote, &item, &over, &status));
    if (over) {
        return OUTCOME_OK;
    }
    for (uint64_t done = 0, step; done < item.bytes; done += step) {
        step = item.bytes - done < TEXT_BYTES - 1 ? item.bytes - done : TEXT_BYTES - 1;
        TRY(remote_read(remote, done == 0 ? text : rest, (size_t)step));
    }
    return remote_finish(remote, &status);
}

struct module {
    bool is_old;
    bool has_defect;
    bool fits; /* the world's Python has all that the new module calls, as since release 0.4 */
};

/* 0 before release 0.14.1. */
static unsigned long revision_in(const char *package)
{
    static const char assignment[] = "\n_REVISION = ";
    const char *line = strstr(package, assignment);
    return line == NULL ? 0 : strtoul(line + strlen(assignment), NULL, 10);
}

static enum outcome look(const struct cluster *cluster, struct module *module)
{
    static struct remote remote;
    static char package[TEXT_BYTES], calls[TEXT_BYTES];
    TRY(remote_open(&remote, cluster, "upgrade"));
    enum outcome outcome = read_text(&remote, LAST_FILE, package);
    outcome = outcome == OUTCOME_OK ? read_text(&remote, LIBRARY "_control.py", calls) : outcome;
    remote_close(&remote);
    module->is_old = calls[0] != 0 && revision_in(package) < REVISION;
    module->has_defect = module->is_old && strstr(package, "outage.py") == NULL;
    module->fits = strstr(calls, "was_early") != NULL;
    return outcome;
}

/* Copy a directory of this release's Python into the world, ending with the file `last`. */
static enum outcome send_directory(const struct cluster *cluster, const char *directory,
                                   const char *last)
{
    char path[PATH_MAX];
    TRY(own_file_find(OWN_FILE_PYTHON, path));
    const int file = memfd_create("upgrade", MFD_CLOEXEC);
    struct tar_writer tar = tar_begin(file < 0 ? NULL : fdopen(file, "w+"));
    tar_add_members(&tar, path, directory, last);
    tar_add_members(&tar, path, last, "");
    return tar_send(&tar, cluster, "upgrade", path);
}

static enum outcome replace_files(const struct cluster *cluster, bool has_defect)
{
    const enum outcome outcome = send_directory(cluster, PACKAGE, LAST_FILE);
    if (outcome != OUTCOME_OK) {
        return outcome_fail(outcome,
                            "the world still has the old module `control`%s; fix the error above, "
                            "then: %s upgrade %s",
                            has_defect ? ": " DEFECT : "", command_name(), cluster->shown);
    }
    printf("the Python module `control` is updated for sessions that import it from now on\n");
    return OUTCOME_OK;
}

/* Without an index the world's Python predates the desktop, and could not serve the page. */
enum outcome upgrade_page(const struct cluster *cluster)
{
    static struct remote remote;
    static char text[TEXT_BYTES];
    TRY(remote_open(&remote, cluster, "upgrade"));
    const enum outcome outcome = read_text(&remote, PAGE_INDEX, text);
    remote_close(&remote);
    return outcome != OUTCOME_OK || text[0] == 0
               ? outcome
               : send_directory(cluster, DESKTOP_PAGE_PATH, PAGE_INDEX);
}

/* --- Sessions --- */

static bool has_tasks(const struct cluster_status *status)
{
    const struct node_status *leader = &status->nodes[status->host];
    for (unsigned at = 0; at < leader->notice_count; at++) {
        if (strstr(leader->notices[at].text, "task ") != NULL) {
            return true;
        }
    }
    return false;
}

static void print_restart(const struct cluster *cluster, const char *session)
{
    printf("  %s session end %s %s\n  %s exec %s --session %s - <PROGRAM.py\n", command_name(),
           cluster->shown, session, command_name(), cluster->shown, session);
}

static void warn_of_sessions(const struct cluster *cluster)
{
    char session[COMMAND_SESSION_NAME_BYTES_MAX + 1], *answer;
    size_t bytes;
    struct exec_request request = {.cluster = cluster,
                                   .what = "upgrade",
                                   .target = "/run/upgrade",
                                   .greeting = "run 1",
                                   .source = find_sessions,
                                   .bytes = sizeof find_sessions - 1,
                                   .timeout_s = ASK_S,
                                   .session = session};
    if (exec_ask(&request, &answer, &bytes) != OUTCOME_OK) {
        printf("warning: Python does not report its sessions. Those that imported `control` before "
               "release 0.9 still run the old module: " DEFECT ". To replace it in each:\n");
        print_restart(cluster, "NAME");
    }
    char *rest = answer;
    for (char *line = strsep(&rest, "\n"); line != NULL; line = strsep(&rest, "\n")) {
        if (strncmp(line, "old ", 4) == 0) {
            printf("warning: session %s still runs the old module `control`: " DEFECT
                   ".\nTo replace it, end the session and run its program again. That stops its "
                   "tasks and drops its variables, so choose a safe time:\n",
                   line + 4);
            print_restart(cluster, line + 4);
        }
    }
    free(answer);
}

enum outcome upgrade_control(const struct cluster *cluster, const struct cluster_status *status)
{
    struct module module;
    TRY(look(cluster, &module));
    if (module.is_old && !module.fits) {
        printf("warning: the world keeps the old Python module `control`: " DEFECT
               ".\nIts Python is too old for the new one. Run control loops in a new cluster: %s "
               "create NEW_DIR\n",
               command_name());
        return OUTCOME_OK;
    }
    if (module.is_old) {
        TRY(replace_files(cluster, module.has_defect));
    }
    if (module.has_defect || has_tasks(status)) {
        warn_of_sessions(cluster);
    }
    return OUTCOME_OK;
}
