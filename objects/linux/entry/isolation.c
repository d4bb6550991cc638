#include "objects/linux/entry/isolation.h"

#include "objects/core/abi_calls.h"
#include "objects/core/state.h"
#include "objects/linux/entry/registers.h"

struct isolation {
    bool is_off;
    uint32_t state;
    uint64_t resumed; /* when the kernel was asked last */
    uint64_t reserved[2];
};

STATE_VARIABLE(struct isolation, isolation);

void isolation_start(void)
{
    struct isolation *now = &STATE(isolation);
    now->resumed = abi_info()->resumed;
    const int64_t method = abi_call(ABI_CALL_ISOLATE, !now->is_off, 0, 0);
    if (method > 0) {
        now->state = now->is_off ? ABI_HEALTH_SWITCHED_OFF : (uint32_t)method;
        entry_keys = now->is_off ? ENTRY_RETURNS_DIRECTLY : ENTRY_RETURNS_ISOLATED;
        return;
    }
    /* Under world_run. */
    now->state = now->is_off ? ABI_HEALTH_SWITCHED_OFF : ABI_HEALTH_OLD_KERNEL;
}

void isolation_poll(void)
{
    if (STATE(isolation).resumed != abi_info()->resumed)
        isolation_start();
}

void isolation_switch(bool on)
{
    STATE(isolation).is_off = !on;
    isolation_start();
}

uint32_t isolation_state(void)
{
    return STATE(isolation).state;
}
