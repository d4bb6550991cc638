#include "objects/linux/files/random.h"

#include <asm-generic/errno.h>
#include <linux/random.h>

#include "objects/core/entropy.h"
#include "objects/linux/files/limits.h"
#include "objects/linux/memory/pause.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/process/task.h"

static bool warning_cleared; /* zero in a world of an earlier release */

bool random_warning_is_due(void)
{
    return !warning_cleared;
}

void random_clear_warning(void)
{
    warning_cleared = true;
}

int64_t linux_getrandom(uint64_t to, size_t bytes, unsigned flags)
{
    const unsigned other_sources = GRND_RANDOM | GRND_INSECURE;
    size_t done = 0;
    if ((flags & ~(GRND_NONBLOCK | other_sources)) != 0 || (flags & other_sources) == other_sources)
        return -EINVAL;
    bytes = bytes < CALL_BYTES_MAX ? bytes : CALL_BYTES_MAX;
    while (done < bytes) {
        if (done > 0 && (!pause_for_others() || signal_is_due(task_current())))
            break;
        size_t room = bytes - done < RANDOM_CHUNK_BYTES ? bytes - done : RANDOM_CHUNK_BYTES;
        void *buffer = program_write(to + done, &room);
        if (room == 0)
            return done > 0 ? (int64_t)done : -EFAULT;
        entropy_fill(buffer, room);
        done += room;
    }
    return (int64_t)done;
}
