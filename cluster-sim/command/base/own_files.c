#include "cluster-sim/command/base/own_files.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Relative to the directory of the executable. */
static const struct {
    const char *what;
    const char *built;
    const char *installed;
} places[] = {
    [OWN_FILE_KERNEL] = {"kernel", "kernel.elf", "../lib/eidolon/kernel.elf"},
    [OWN_FILE_DEMO] = {"demonstration", "../cluster-sim/demo", "../lib/eidolon/demo/demo"},
    [OWN_FILE_SMALL_SYSTEM] = {"small system", "small.tar", "../lib/eidolon/small.tar"},
    [OWN_FILE_PYTHON] = {"Python", "python3.13.tar", "../lib/eidolon/python3.13.tar"},
    [OWN_FILE_PYTHON_OLD] = {"Python 3.11", "python3.11.tar", "../lib/eidolon/python3.11.tar"},
    [OWN_FILE_QEMU] = {"QEMU", "qemu-system-x86_64", "../lib/eidolon/qemu-system-x86_64"},
    [OWN_FILE_DESKTOP] = {"desktop package", "desktop.deb", "../lib/eidolon/desktop.deb"},
    [OWN_FILE_CONTAINER] = {"container runtime", "container", "../lib/eidolon/container"},
    [OWN_FILE_RELAY] = {"relay of object links", "relay", "../lib/eidolon/relay"},
};

/* False: errno says why. */
static bool find_command(char path[PATH_MAX])
{
    ssize_t length = readlink("/proc/self/exe", path, PATH_MAX - 1);
    path[length > 0 ? length : 0] = 0;
    return length > 0;
}

bool own_file_exists(enum own_file file, char path[PATH_MAX])
{
    static char command[PATH_MAX];
    if (!find_command(command)) {
        return false;
    }
    int directory_bytes = (int)(strrchr(command, '/') - command);
    /* The installed place first: in /usr/bin, the distribution's QEMU is beside the command. */
    const char *const ways[] = {places[file].installed, places[file].built};
    for (unsigned at = 0; at < sizeof ways / sizeof ways[0]; at++) {
        int bytes = snprintf(path, PATH_MAX, "%.*s/%s", directory_bytes, command, ways[at]);
        if (bytes < PATH_MAX && access(path, F_OK) == 0) {
            return true;
        }
    }
    return false;
}

enum outcome own_file_find(enum own_file file, char path[PATH_MAX])
{
    static char command[PATH_MAX];
    if (!find_command(command)) {
        return outcome_fail(OUTCOME_FAILED, "cannot find the path of this command: %s",
                            strerror(errno));
    }
    if (file == OWN_FILE_COMMAND) {
        strcpy(path, command);
        return OUTCOME_OK;
    }
    if (own_file_exists(file, path)) {
        return OUTCOME_OK;
    }
    int directory_bytes = (int)(strrchr(command, '/') - command);
    return outcome_fail(
        OUTCOME_FAILED,
        "the %s that belongs to %s is missing: %.*s has neither %s nor %s; build it "
        "with `make`, or install the command again with all its files",
        places[file].what, command, directory_bytes, command, places[file].built,
        places[file].installed);
}
