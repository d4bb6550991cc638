#include "cluster-sim/command/compat/micropython.h"

#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "include/disk/boot_config.h"

enum outcome micropython_refuse(const struct cluster *cluster, const char *what)
{
    if (cluster->world_program == BOOT_WORLD_LINUX) {
        return OUTCOME_OK;
    }
    return outcome_fail(OUTCOME_FAILED,
                        "%s failed: the world of %s has MicroPython and runs no Linux programs; "
                        "attach, exec, run, ssh, put, get, session, backup, rewind and the "
                        "commands for nodes still work; " MICROPYTHON_ADVICE,
                        what, cluster->shown);
}

/* Such a world refuses the first line of `put` as a session's name. */
bool micropython_is_of_first_release(unsigned port)
{
    static const char first[] = "exec /files 1\n";
    char heard[512] = "";
    size_t bytes = 0;
    uint64_t deadline_ms = clock_ms() + COMMAND_STATUS_DEADLINE_MS;
    int world = local_connect((uint16_t)port);
    if (world < 0) {
        return false;
    }
    ssize_t got = write(world, first, sizeof first - 1);
    while (got > 0 && strstr(heard, "files 1\n") == NULL && strstr(heard, "\nx ") == NULL &&
           descriptor_wait(world, POLLIN, deadline_ms)) {
        got = read(world, heard + bytes, sizeof heard - 1 - bytes);
        bytes += got > 0 ? (size_t)got : 0;
    }
    close(world);
    return strstr(heard, "session's name") != NULL;
}
