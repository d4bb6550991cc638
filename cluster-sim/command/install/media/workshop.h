/* A private temporary directory in which GRUB's tools and mtools run.
 *
 * While it exists, SIGINT, SIGTERM and SIGHUP end only the running tool. They reach the command
 * once the directory is removed. */
#ifndef EIDOLON_COMMAND_MEDIA_WORKSHOP_H
#define EIDOLON_COMMAND_MEDIA_WORKSHOP_H

#include <limits.h>
#include <signal.h>

#include "cluster-sim/command/base/outcome.h"

enum { WORKSHOP_PATH_BYTES = PATH_MAX + 64 };

struct workshop {
    char path[PATH_MAX];
    sigset_t mask_before;
};

/* Are those programs and GRUB's modules installed? FAILED, reported. `programs` ends with NULL.
 * `product`, such as "an ISO", is for the message. */
MUST_CHECK enum outcome workshop_check_tools(const char *const *programs, const char *product);

/* Create it in `parent`, an absolute path. Returns 0 or an errno value. */
MUST_CHECK int workshop_open(struct workshop *workshop, const char *parent);

/* The path of the file `name` in it. Returns `path`. */
const char *workshop_path(char path[WORKSHOP_PATH_BYTES], const struct workshop *workshop,
                          const char *name);

/* Run a tool in it, which must leave the nonempty file `result`. `arguments` ends with NULL.
 * FAILED, reported with `product` and the tool's last line. */
MUST_CHECK enum outcome workshop_run(const struct workshop *workshop, const char *const *arguments,
                                     const char *result, const char *product);

/* Remove it with all its files. */
void workshop_close(struct workshop *workshop);

#endif
