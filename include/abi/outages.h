/* The world ABI: outages, which are times in which the cluster can neither run the world nor
 * release its output.
 *
 * The world sets a limit. Once an outage exceeds it, the world does not run until the outage has
 * ended and is counted in struct abi_outages. Then, until the world has handled that count, each
 * entry to an isolated program leads to the tick handler instead. */
#ifndef EIDOLON_ABI_OUTAGES_H
#define EIDOLON_ABI_OUTAGES_H

#include "include/abi/abi.h"

/* rdi: the limit in ms, or 0 for none. Returns 0; -ABI_EINVAL: it is out of range. */
#define ABI_CALL_OUTAGE_LIMIT 40

#define ABI_OUTAGE_LIMIT_MS_MIN 500u /* a failover must be shorter */
#define ABI_OUTAGE_LIMIT_MS_MAX 86400000u

/* rdi: address of a text, rsi: its bytes (at most ABI_OUTAGE_EVENT_BYTES_MAX). Logs an event of the
 * kind `outage` (include/event.h). Returns 0; -ABI_EAGAIN: ABI_OUTAGE_EVENTS_PER_MINUTE were
 * logged, and this one is dropped; -ABI_EINVAL: more bytes; -ABI_EFAULT: not writable memory. */
#define ABI_CALL_OUTAGE_EVENT 41

#define ABI_OUTAGE_EVENT_BYTES_MAX 200u
#define ABI_OUTAGE_EVENTS_PER_MINUTE 120u

#define ABI_OUTAGES_ADDRESS (ABI_INFO_ADDRESS + 3072) /* in the ABI page */

struct abi_outages {
    uint32_t limit_ms;
    uint32_t count;        /* of outages that exceeded the limit */
    uint64_t length_ms;    /* of those that the world has not handled, together */
    uint64_t available_ns; /* for the next leader: the wall clock when there last was no outage */
};

/* Values of length_ms that exceed every limit. */
#define ABI_OUTAGE_UNKNOWN (UINT64_MAX - 1) /* the nodes' clocks went backwards */
#define ABI_OUTAGE_RESTORED UINT64_MAX      /* a new history began */

/* A uint32_t that the world writes: the count that it has handled. */
#define ABI_OUTAGES_HANDLED_ADDRESS (ABI_RING_STATE_ADDRESS + 0xe00)

/* The index in a transmit slot's `frame` of a uint32_t: 0, or the handled count plus one. A frame
 * with such a stamp is dropped during and after the next outage that exceeds the limit. */
#define ABI_FRAME_STAMP (ABI_FRAME_SLOT_BYTES - 8)

#endif
