/* The world ABI: the access record, which no rewind or reset takes back.
 *
 * A world keeps it at ABI_ACCESS_ADDRESS, so it is replicated like any page. After a rewind or a
 * reset, the kernel puts the record of the world before at ABI_CARRIED_ADDRESS, between any two
 * instructions. It then delivers no frame until the world has *taken* that: made it its own, and
 * last of all copied `delivery`. The kernel reads only the head. */
#ifndef EIDOLON_ABI_ACCESS_H
#define EIDOLON_ABI_ACCESS_H

#include "include/abi/abi.h"

#define ABI_ACCESS_BYTES 0x4000u
#define ABI_ACCESS_ADDRESS (ABI_CONSOLE_ADDRESS + ABI_CONSOLE_BYTES)
#define ABI_CARRIED_ADDRESS (ABI_ACCESS_ADDRESS + ABI_ACCESS_BYTES)

/* The latest state could not be read, so the record may lack withdrawals. */
#define ABI_ACCESS_OUTDATED 1u
/* The rewind went to `spared_point`: frames do not wait, and old code stays. */
#define ABI_ACCESS_SPARED 2u

struct abi_access_head {
    uint64_t changes;      /* grows with each; 0: there is no record */
    uint64_t delivery;     /* the kernel counts them */
    uint32_t flags;        /* of a carried one: ABI_ACCESS_* */
    uint32_t spared_point; /* a restore point that has no record, but the same access; 0: none */
};

/* Code from before the record is made to ask for its live update, by a 1 in this byte. That holds
 * for code that begins with ABI_CODE_MAGIC, and has a layout version in its third word. */
#define ABI_UPDATE_REQUEST_ADDRESS 0x126f4a89ull
#define ABI_CODE_MAGIC 0x58554e494c444945ull /* "EIDLINUX" */
#define ABI_CODE_FORM_SHIFT 48

static_assert(sizeof(struct abi_access_head) == 24, "the ABI");
static_assert(ABI_CARRIED_ADDRESS + ABI_ACCESS_BYTES <= ABI_TRANSMIT_ADDRESS, "before the ring");

#endif
