#include "objects/core/history.h"

#include <stdint.h>

#include "objects/core/abi_calls.h"
#include "objects/core/threads.h"

static uint64_t taken;

void history_init(void)
{
    taken = abi_info()->history;
}

bool history_is_new(void)
{
    return abi_info()->history != taken;
}

void history_take(void)
{
    taken = abi_info()->history;
    if (taken == ABI_HISTORY_STILL)
        threads_hold_programs();
}
