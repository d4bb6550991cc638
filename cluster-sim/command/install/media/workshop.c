#include "cluster-sim/command/install/media/workshop.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/child.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/limits.h"
#include "cluster-sim/command/nodes/create.h"

/* Each comes from a different package; without one, GRUB silently builds an incomplete image. */
enum outcome workshop_check_tools(const char *const *programs, const char *product)
{
    static const char *const modules[] = {
        "/usr/lib/grub/i386-pc/multiboot2.mod",
        "/usr/lib/grub/x86_64-efi/multiboot2.mod",
    };
    while (*programs != NULL && file_in_path(*programs)) {
        programs++;
    }
    const char *missing = *programs;
    for (unsigned at = 0; at < sizeof modules / sizeof modules[0] && missing == NULL; at++) {
        missing = access(modules[at], R_OK) != 0 ? modules[at] : NULL;
    }
    if (missing == NULL) {
        return OUTCOME_OK;
    }
    return outcome_fail(OUTCOME_FAILED,
                        "%s is made with GRUB's tools, and %s is missing here; install them with: "
                        "apt install grub-common grub-pc-bin grub-efi-amd64-bin mtools xorriso",
                        product, missing);
}

int workshop_open(struct workshop *workshop, const char *parent)
{
    if (snprintf(workshop->path, PATH_MAX, "%s/.eidolon-image-XXXXXX", parent) >= PATH_MAX) {
        return ENAMETOOLONG;
    }
    create_block_interrupts(&workshop->mask_before);
    if (mkdtemp(workshop->path) != NULL) {
        return 0;
    }
    const int error = errno;
    sigprocmask(SIG_SETMASK, &workshop->mask_before, NULL);
    return error;
}

const char *workshop_path(char path[WORKSHOP_PATH_BYTES], const struct workshop *workshop,
                          const char *name)
{
    (void)snprintf(path, WORKSHOP_PATH_BYTES, "%s/%s", workshop->path, name);
    return path;
}

enum outcome workshop_run(const struct workshop *workshop, const char *const *arguments,
                          const char *result, const char *product)
{
    char path[WORKSHOP_PATH_BYTES], why[256];
    const struct child_setup setup = {.unblocks_signals = true,
                                      .resets_sigpipe = true,
                                      .output.path = workshop_path(path, workshop, "log"),
                                      .errors.descriptor = STDOUT_FILENO,
                                      .directory = workshop->path};
    const pid_t child = child_fork(&setup);
    if (child < 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot run %s: %s", arguments[0], strerror(errno));
    }
    if (child == 0) {
        umask(0077);
        if (setenv("TMPDIR", workshop->path, 1) == 0) { /* for the tool's own temporary files */
            child_exec(arguments);
        }
        _exit(CHILD_NOT_RUN);
    }
    while (child_runs(child, COMMAND_PROGRESS_MS)) {
        if (interrupt_waits()) {
            (void)kill(child, SIGKILL);
        }
    }
    const int status = child_wait(child);
    struct stat about;
    if (status == 0 && stat(workshop_path(path, workshop, result), &about) == 0 &&
        about.st_size > 0) {
        return OUTCOME_OK;
    }
    if (status < 0) {
        return outcome_fail(OUTCOME_FAILED, "%s was ended by signal %d; nothing was left behind",
                            arguments[0], -status);
    }
    file_last_line(workshop_path(path, workshop, "log"), why, sizeof why);
    return outcome_fail(OUTCOME_FAILED, "%s could not make %s: %s", arguments[0], product,
                        why[0] != 0 ? why : "it printed nothing");
}

void workshop_close(struct workshop *workshop)
{
    file_remove_tree(workshop->path);
    sigprocmask(SIG_SETMASK, &workshop->mask_before, NULL);
}
