#include "cluster-sim/command/base/progress.h"

#include "cluster-sim/command/base/amount.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/limits.h"
#include "cluster-sim/command/base/outcome.h"

enum { ESTIMATE_MS_MIN = 200 }; /* a rate over less time says little */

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

struct progress_meter progress_begin(const char *work, uint64_t bytes)
{
    return (struct progress_meter){.work = work, .bytes = bytes, .began_ms = clock_ms()};
}

void progress_add(struct progress_meter *meter, uint64_t bytes)
{
    meter->bytes_done += bytes;
    const uint64_t done = meter->bytes_done, elapsed_ms = clock_ms() - meter->began_ms;
    if (done == 0 || done >= meter->bytes || elapsed_ms < ESTIMATE_MS_MIN || !progress_is_due()) {
        return;
    }
    char size[AMOUNT_BYTES], left[AMOUNT_BYTES];
    progress("  %s: %u %% of %s, about %s left", meter->work, (unsigned)(done * 100 / meter->bytes),
             amount_of_bytes(meter->bytes, size),
             amount_of_time(amount_left_ms(done, meter->bytes - done, elapsed_ms), left));
}
