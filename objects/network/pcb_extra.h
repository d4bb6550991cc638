/* Our own members of a TCP pcb. They share lwIP's one extension argument, because the pcbs of
 * running worlds have no room for a second. A new pcb has zeros. */
#ifndef OBJECTS_NETWORK_PCB_EXTRA_H
#define OBJECTS_NETWORK_PCB_EXTRA_H

#include <stdint.h>

#include <lwip/tcp.h>

/* Masks. */
#define PCB_RECOVERY 0x00000001ffffffffull        /* recovery.c */
#define PCB_OUTAGE_LIMIT_MS 0xfffffffe00000000ull /* expiry.c */

static inline uint64_t pcb_extra(const struct tcp_pcb *pcb, uint64_t mask)
{
    return ((uintptr_t)tcp_ext_arg_get(pcb, 0) & mask) >> __builtin_ctzll(mask);
}

static inline void pcb_set_extra(struct tcp_pcb *pcb, uint64_t mask, uint64_t value)
{
    const uint64_t others = (uintptr_t)tcp_ext_arg_get(pcb, 0) & ~mask;
    tcp_ext_arg_set(pcb, 0, (void *)(uintptr_t)(others | value << __builtin_ctzll(mask)));
}

#endif
