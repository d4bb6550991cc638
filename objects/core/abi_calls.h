/* The calls of the world ABI, and the places that it fixes, as C sees them. No state. */
#ifndef OBJECTS_ABI_CALLS_H
#define OBJECTS_ABI_CALLS_H

#include <stdint.h>

#include "include/abi/abi.h"
#include "include/abi/outages.h"

#define ABI_NEVER UINT64_MAX

static inline const volatile struct abi_info *abi_info(void)
{
    return (const volatile struct abi_info *)ABI_INFO_ADDRESS;
}

static inline const volatile struct abi_receive_info *abi_receive_info(void)
{
    return (const volatile struct abi_receive_info *)ABI_RECEIVE_INFO_ADDRESS;
}

static inline volatile struct abi_ring_state *abi_ring_state(void)
{
    return (volatile struct abi_ring_state *)ABI_RING_STATE_ADDRESS;
}

static inline const volatile struct abi_outages *abi_outages(void)
{
    return (const volatile struct abi_outages *)ABI_OUTAGES_ADDRESS;
}

static inline volatile uint32_t *abi_outages_handled(void)
{
    return (volatile uint32_t *)ABI_OUTAGES_HANDLED_ADDRESS;
}

static inline int abi_outage_is_pending(void)
{
    return abi_outages()->count != *abi_outages_handled();
}

/* Returns what include/abi/abi.h says of the call; negative: an error. The compiler refuses code that
 * drops the result, also by a cast to void. */
__attribute__((warn_unused_result))
static inline int64_t abi_call(enum abi_call number, uint64_t a, uint64_t b, uint64_t c)
{
    int64_t result;
    __asm__ volatile("syscall" : "=a"(result) : "a"((uint64_t)number), "D"(a), "S"(b), "d"(c) : "rcx", "r11", "memory");
    return result;
}

/* The kernel has refused a call that only a defect of ours makes it refuse. */
_Noreturn void abi_call_refused(enum abi_call number, int64_t result);

/* A call that must succeed, and whose result says nothing else that the caller needs. */
static inline void abi_require(enum abi_call number, uint64_t a, uint64_t b, uint64_t c)
{
    int64_t result = abi_call(number, a, b, c);
    if (result < 0)
        abi_call_refused(number, result);
}

/* A call that logs an event. The node drops those beyond its rate, and logs that it does. */
static inline void abi_log_event(enum abi_call number, const char *text, uint64_t argument)
{
    int64_t result = abi_call(number, (uint64_t)text, __builtin_strlen(text), argument);
    if (result < 0 && result != -ABI_EAGAIN)
        abi_call_refused(number, result);
}

/* The world's monotonic clock, ns. */
static inline uint64_t abi_clock(void)
{
    return (uint64_t)abi_call(ABI_CALL_CLOCK, 0, 0, 0);
}

/* At most 256 bytes, into the world's own memory: not into a program's (entropy.h). */
static inline void abi_entropy(void *buffer, uint32_t bytes)
{
    abi_require(ABI_CALL_ENTROPY, (uintptr_t)buffer, bytes, 0);
}

static inline int abi_frame_waits(void)
{
    return abi_receive_info()->produced != abi_ring_state()->receive_consumed;
}

static inline uint32_t abi_transmit_room(void)
{
    return ABI_FRAME_SLOTS - (abi_ring_state()->transmit_produced - abi_info()->transmit_released);
}

/* Frames of the world have not left yet, as far as it knows. */
static inline int abi_frames_wait_for_gate(void)
{
    return abi_ring_state()->transmit_produced != abi_info()->transmit_released;
}

#endif
