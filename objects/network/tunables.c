#include "objects/network/tunables.h"

#include "objects/core/limits.h"
#include "objects/core/state.h"
#include "objects/network/stream.h"

#define TUNABLES_MAX 64

static const struct {
    uint32_t initial, least, most;
} ranges[] = {
    [TUNABLE_SOMAXCONN] = {4096, 0, INT32_MAX},
    [TUNABLE_RMEM_DEFAULT] = {212992, 2304, INT32_MAX},
    [TUNABLE_RMEM_MAX] = {4u << 20, 2304, INT32_MAX},
    [TUNABLE_WMEM_DEFAULT] = {212992, 4608, INT32_MAX},
    [TUNABLE_WMEM_MAX] = {4u << 20, 4608, INT32_MAX},
    [TUNABLE_LOCAL_PORT_FIRST] = {49152, 1, UINT16_MAX},
    [TUNABLE_LOCAL_PORT_LAST] = {UINT16_MAX, 1, UINT16_MAX},
    [TUNABLE_UNPRIVILEGED_PORT_START] = {1024, 0, UINT16_MAX},
    [TUNABLE_NONLOCAL_BIND] = {0, 0, 1},
    [TUNABLE_KEEPALIVE_TIME] = {7200, 1, STREAM_KEEP_S_MAX},
    [TUNABLE_KEEPALIVE_INTVL] = {75, 1, STREAM_KEEP_S_MAX},
    [TUNABLE_KEEPALIVE_PROBES] = {9, 1, 127},
    [TUNABLE_SYN_RETRIES] = {STREAM_SYN_RETRIES, 1, 127},
    [TUNABLE_FIN_TIMEOUT] = {60, 1, STREAM_KEEP_S_MAX},
    [TUNABLE_MAX_SYN_BACKLOG] = {4096, 1, INT32_MAX},
    [TUNABLE_MAX_TW_BUCKETS] = {4096, 0, INT32_MAX},
    [TUNABLE_TW_REUSE] = {1, 0, 2},
    [TUNABLE_CUBIC] = {0, 0, 1},
};

_Static_assert(sizeof ranges / sizeof *ranges <= TUNABLES_MAX, "each has a place");

STATE_VARIABLE(uint32_t[TUNABLES_MAX], tunables); /* the value plus 1; 0: never set */

unsigned tunable_get(enum tunable tunable)
{
    const uint32_t stored = STATE(tunables)[tunable];
    return stored == 0 ? ranges[tunable].initial : stored - 1;
}

bool tunable_is_default(enum tunable tunable)
{
    return tunable_get(tunable) == ranges[tunable].initial;
}

bool tunable_accepts(enum tunable tunable, long value)
{
    return value >= ranges[tunable].least && value <= ranges[tunable].most;
}

void tunable_set(enum tunable tunable, unsigned value)
{
    STATE(tunables)[tunable] = value + 1;
}
