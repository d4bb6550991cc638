#include "cluster-sim/command/base/progress.h"

#include <poll.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/limits.h"

bool progress_is_due(void)
{
    static uint64_t last_ms;
    const uint64_t now_ms = clock_ms();
    const bool is_due = last_ms != 0 && now_ms - last_ms >= COMMAND_PROGRESS_MS;
    if (is_due || last_ms == 0) {
        last_ms = now_ms;
    }
    return is_due;
}

bool progress_await(pid_t child)
{
    const int ended = (int)syscall(SYS_pidfd_open, child, 0);
    if (ended < 0) {
        return false;
    }
    const bool runs = !descriptor_wait(ended, POLLIN, clock_ms() + COMMAND_PROGRESS_MS);
    close(ended);
    return runs;
}
