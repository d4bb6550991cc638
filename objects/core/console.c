#include "objects/core/console.h"

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/abi_calls.h"

#define REASON_BYTES_MAX 200u

static uint32_t lines_dropped;

static uint32_t console_room(void)
{
    return ABI_CONSOLE_BYTES - (abi_ring_state()->console_produced - abi_info()->console_released);
}

static void console_put(const char *text, uint32_t bytes)
{
    volatile struct abi_ring_state *state = abi_ring_state();
    char *ring = (char *)ABI_CONSOLE_ADDRESS;
    for (uint32_t i = 0; i < bytes; i++)
        ring[(state->console_produced + i) % ABI_CONSOLE_BYTES] = text[i];
    __asm__ volatile("" ::: "memory"); /* the bytes stand before their count says so */
    state->console_produced += bytes;
}

void console_log(const char *line)
{
    char notice[64] = "";
    if (lines_dropped > 0)
        (void)snprintf(notice, sizeof notice, "(%u lines of the world were dropped)\n", (unsigned)lines_dropped);
    uint32_t notice_bytes = (uint32_t)strlen(notice);
    uint32_t bytes = (uint32_t)strlen(line);
    if (notice_bytes + bytes + 1 > console_room()) {
        lines_dropped++;
        return;
    }
    console_put(notice, notice_bytes);
    for (uint32_t i = 0; i < bytes; i++) /* a program's name must not start a line of its own */
        console_put(line[i] == '\n' ? "?" : &line[i], 1);
    console_put("\n", 1);
    lines_dropped = 0;
}

_Noreturn void world_stop(const char *reason)
{
    uint64_t bytes = strlen(reason);
    if (bytes > REASON_BYTES_MAX)
        bytes = REASON_BYTES_MAX;
    /* The call returns only if the kernel refuses it. A fault stops the world, too. */
    while (abi_call(ABI_CALL_EXIT, 1, (uintptr_t)reason, bytes) >= 0)
        continue;
    __builtin_trap();
}

_Noreturn void abi_call_refused(enum abi_call number, int64_t result)
{
    char reason[64];
    (void)snprintf(reason, sizeof reason, "the kernel refused call %d with error %d", (int)number,
                   (int)-result);
    world_defect(reason);
}

_Noreturn void world_check_failed(const char *condition, const char *file, int line)
{
    static char reason[REASON_BYTES_MAX + 1];
    (void)snprintf(reason, sizeof reason, "%s:%d: %s does not hold", file, line, condition);
    world_defect(reason);
}

/* A library's own impossibility. */
_Noreturn void abort(void)
{
    world_defect("a library of the world came upon what it holds impossible");
}
