/* The world ABI: what a world and the kernel below it have agreed on.
 *
 * Included by the kernel, by replicate/ and by the world itself. Nothing here knows the language that runs in the world.
 *
 * A call is the `syscall` instruction: number in rax; arguments in rdi, rsi, rdx, r10; the result returns in rax (negative:
 * -ABI_E*); rcx and r11 are destroyed. A call that waits is restarted: the kernel leaves rip at the instruction and
 * executes it again when the world wakes, also on another node. So every call must be harmless to repeat. A number that is no call's returns -ABI_ENOSYS.
 *
 * Registers: the general ones, the flags of arithmetic and DF, the x87 and the SSE state are the world's and go on wherever it does, except as said of calls.
 * Everything else is the same whenever the world is entered, which may be at any instruction: TF, NT, AC and ID are clear, ds, es, fs and gs are
 * null with base 0, MXCSR.DAZ is off, and AVX is not there. From version 2 on AC, ID, DAZ and the bases of fs and gs are the world's, too.
 * In version 3 so is the AVX state, and CPUID reports OSXSAVE.
 *
 * Programs (version 2): besides its own code a world may run programs that know nothing of it, Linux' own for example. They stand in address spaces whose
 * tables the world keeps in its memory; their `syscall` instructions, their faults and the end of their time lead to handlers of the world. rdtsc and
 * rdtscp tell the world's clock, in ns. include/abi/isolation.h keeps programs from the world's own
 * memory, and include/abi/defects.h lets a world survive its own defects. A handler sets MXCSR and
 * the x87 control word before it calculates, as a program may have unmasked exceptions.
 *
 * Memory: the world owns [ABI_WORLD_BASE, ABI_WORLD_BASE + memory_bytes). The first pages hold the ABI page, the rings and the
 * console ring at fixed places; the ELF image follows at ABI_IMAGE_BASE; stack and heap are segments that the kernel lays out behind
 * the image and tells in the ABI page. Pages exist from their first touch and read as zero before. */
#ifndef EIDOLON_ABI_H
#define EIDOLON_ABI_H

#include <assert.h>
#include <stddef.h>
#include <stdint.h>

#include "include/abi/isolation.h"
#include "include/world/vlan.h"

/* The newest that this source knows. A world says in its ELF which one it speaks: a note of the name ABI_NOTE_NAME and the type ABI_NOTE_VERSION with the
 * number (u32); without one it is the oldest. A stored world goes on under the version that it was born with, so a kernel serves all from
 * ABI_VERSION_OLDEST on, and a call or a field never gets another meaning: what is new is new calls, and fields where zeros stood. A higher
 * ABI_VERSION comes with a capability (consensus/release_hello.h), without which no world is born under it: older nodes could not take it over. */
#define ABI_VERSION 3u
#define ABI_VERSION_AVX 3u /* version 2 with the AVX state; the boot configuration asks for it */
#define ABI_VERSION_PROGRAMS 2u                           /* from here on: calls from 9 on, and what is said of version 2 */
#define ABI_VERSION_OLDEST 1u
#define ABI_NOTE_NAME "Eidolon"
#define ABI_NOTE_VERSION 1u
#define ABI_MAGIC 0x4e4f4c4f44494531ull /* "1EIDOLON" */

#define ABI_PAGE_BYTES 4096ull
#define ABI_WORLD_BASE 0x10000000ull                      /* 256 MiB: low enough for the small code model */
#define ABI_WORLD_BYTES_MAX (700ull << 30)                /* memory_bytes is at most this */
#define ABI_WORLD_BYTES_MAX_UNPAGED (4096ull << 20)       /* the same up to release 0.6 */
#define ABI_WORLD_BYTES_MAX_OLDEST (2048ull << 20)        /* the same in version 1 */

/* Where programs may stand: below ABI_WORLD_BASE, and in [ABI_OWN_END, ABI_PROGRAMS_END). What lies between is kept for the world's own memory, however
 * large it will be. */
#define ABI_OWN_END (64ull << 30)
#define ABI_PROGRAMS_END ((1ull << 47) - ABI_PAGE_BYTES)

/* Fixed places. Guard pages are never mapped. */
#define ABI_INFO_ADDRESS ABI_WORLD_BASE                    /* struct abi_info, read-only for the world */
#define ABI_RECEIVE_INFO_ADDRESS (ABI_WORLD_BASE + 0x1000) /* struct abi_receive_info, written by the kernel; read-only for the world */
#define ABI_RING_STATE_ADDRESS (ABI_WORLD_BASE + 0x2000)   /* struct abi_ring_state, written by the world */
#define ABI_NOTICES_ADDRESS (ABI_WORLD_BASE + 0x3000)      /* struct abi_notices, written by the world */
#define ABI_CONSOLE_ADDRESS (ABI_WORLD_BASE + 0x4000)      /* ABI_CONSOLE_BYTES, written by the world */
#define ABI_TRANSMIT_ADDRESS (ABI_WORLD_BASE + 0x10000)    /* ABI_FRAME_SLOTS slots, written by the world */
#define ABI_RECEIVE_ADDRESS (ABI_WORLD_BASE + 0x100000)    /* ABI_FRAME_SLOTS slots, written by the kernel; read-only */
#define ABI_IMAGE_BASE (ABI_WORLD_BASE + 0x200000)         /* where the world's ELF is linked */

#define ABI_FRAME_SLOTS 256u                               /* a power of two */
#define ABI_FRAME_SLOTS_LOW 64u                            /* of free transmit slots: ABI_CALL_WAIT */
#define ABI_FRAME_SLOT_BYTES 2048u                         /* u32 length, then the frame */
#define ABI_FRAME_BYTES_MAX 1514u                          /* Ethernet without checksum */
#define ABI_NOTICES_MAX 31u                                /* with their head they fill a page */
#define ABI_NOTICE_TEXT_BYTES 120u
#define ABI_CONSOLE_BYTES 16384u                           /* a power of two. Lines for the host's log, which takes 24 KiB at once and 1 KiB a second and
                                                            * counts what is over it (kernel/console.h) */

/* The kernel's page of facts. The kernel writes it through dirty marking, only at a resume, an undo, or with a freeze. */
struct abi_info {
    uint64_t magic;            /* ABI_MAGIC */
    uint32_t version;          /* that the world was born under */
    uint32_t world_number;
    uint64_t memory_bytes;     /* of the world in all, from ABI_WORLD_BASE. From version 2 on it may
                                * grow between any two instructions, and heap_bytes with it */
    uint64_t stack_base;       /* lowest address of the initial stack */
    uint64_t stack_bytes;
    uint64_t heap_base;        /* page-aligned; to heap_base + heap_bytes everything is the runtime's */
    uint64_t heap_bytes;
    uint64_t resumed;          /* grows by one at every takeover, undo-and-resume and return from power loss */
    uint8_t mac[6];
    uint8_t reserved[2];
    uint8_t address[4];        /* IPv4 address, netmask and gateway of the world */
    uint8_t netmask[4];
    uint8_t gateway[4];
    uint32_t transmit_released; /* transmit frames released so far (a count modulo 2^32): their slots are free again */
    uint32_t console_released;  /* console bytes released so far, modulo 2^32 */
    uint32_t resume_kind;       /* enum abi_resume of the last change of `resumed` */
    uint64_t off_ns;            /* for so long in all no node was on: what the world's clock lacks of real time */
    /* For ssh, as include/disk/boot_ssh.h has them. Zeros: the cluster has none, or no kernel that knows them has resumed the world yet.
     * An older one leaves them as they stand. */
    uint8_t ssh_host_seed[32];
    uint8_t ssh_owner_key[32];
    /* As include/disk/boot_network.h has them. Address, netmask and gateway above may have changed at a
     * resume, too. An older kernel leaves all of them as they stand. */
    uint8_t resolver[4];       /* zeros: the address behind the gateway's */
    uint8_t reserved_too[4];
    uint64_t history;
    uint64_t history_from_ns;  /* the world's wall clock where this history left the former one; 0: it began with the world */
    struct vlan vlan;          /* since release 0.13; an older kernel leaves it unchanged */
    uint64_t programs_end;     /* 0: ABI_PROGRAMS_END. Only stand-ins for a node have fewer */
};

/* The history of a copy that is only read: its programs stand still, and it keeps no moments. */
#define ABI_HISTORY_STILL UINT64_MAX

enum abi_resume {
    ABI_RESUME_BIRTH = 0,
    ABI_RESUME_TAKEOVER = 1,    /* leadership changed hands: another node ran it before, or this one and others led in between */
    ABI_RESUME_POWER = 2,       /* the whole cluster was off, or this node alone ran it and restarted */
};

/* Written by the kernel as frames arrive (through dirty marking). */
struct abi_receive_info {
    uint32_t produced;         /* frames put into the receive ring so far, modulo 2^32 */
};

/* Written by the world. Counts modulo 2^32; slot = count % ABI_FRAME_SLOTS. The kernel validates
 * transmit_produced - transmit_released <= ABI_FRAME_SLOTS and produced - receive_consumed <= ABI_FRAME_SLOTS; a world that breaks
 * this is stopped. */
struct abi_ring_state {
    uint32_t transmit_produced;
    uint32_t receive_consumed;
    uint32_t console_produced;
};

/* One slot of a frame ring. From production to release a transmit slot must not change. */
struct abi_frame_slot {
    uint32_t bytes;            /* 14..ABI_FRAME_BYTES_MAX */
    uint8_t frame[ABI_FRAME_SLOT_BYTES - 4];
};

/* A line about a program of the world, for who asks a node for its status. Its text is printable ASCII and ends by a zero if it is
 * shorter; an empty one is no notice. */
struct abi_notice {
    uint64_t until_ns;         /* by the world's clock: who does not change it by then hangs; 0: it holds for ever */
    char text[ABI_NOTICE_TEXT_BYTES];
};

/* Why programs are not isolated. */
#define ABI_HEALTH_OLD_CODE 0u     /* the world's code is of release 0.3.2 or earlier */
#define ABI_HEALTH_SWITCHED_OFF 16u
#define ABI_HEALTH_OLD_KERNEL 17u

/* Written by the world. Told as of the last committed epoch, also when the world does nothing more. A world that knows of none has
 * zeros here, and an older kernel does not look. */
struct abi_notices {
    uint32_t changes;          /* modulo 2^32; odd while one is under way */
    uint32_t isolation;        /* ABI_HEALTH_*, or the ABI_ISOLATION_* in use */
    uint64_t damaged_ms;       /* when a defect may have left the state inconsistent, since 1970; 0: never */
    char exhausted[96];        /* names of resources that have run out, with commas between them */
    uint8_t reserved[16];
    struct abi_notice notices[ABI_NOTICES_MAX];
};

enum abi_call {
    /* Wait until a frame is in the receive ring (produced != receive_consumed), the resumed count differs from `resumed`, or the
     * world's clock reaches the deadline, or the free slots of the transmit ring, as transmit_released tells them, become ABI_FRAME_SLOTS_LOW
     * or more after they were fewer. rdi: deadline, world clock in ns (UINT64_MAX: none); rsi: resumed count last seen.
     * Returns 0. Returns at once when one already holds. */
    ABI_CALL_WAIT = 1,
    /* Returns the world's monotonic clock in ns, from 1 at birth. */
    ABI_CALL_CLOCK = 2,
    /* Returns wall-clock ns since 1970 UTC. */
    ABI_CALL_WALL_CLOCK = 3,
    /* rdi: address, rsi: bytes (<= 256): fill with entropy. Returns 0, -ABI_EINVAL: more bytes, -ABI_EFAULT: the world may not write all of them. */
    ABI_CALL_ENTROPY = 4,
    /* Two steps, so that only the thread that asked needs to wait. rdi = 0: close the epoch soon; returns the epoch number
     * whose commit covers all done so far. rdi = that number: returns 1 if committed, else 0 (wakes WAIT when it becomes so:
     * WAIT also returns when rdx != 0 and epoch rdx is committed). */
    ABI_CALL_COMMIT = 5,
    /* rdi: address of struct abi_status, rsi: its bytes. Returns 0, -ABI_EINVAL: another size, -ABI_EFAULT: the world may not write all of it. */
    ABI_CALL_STATUS = 6,
    /* rdi: node number. Asks for a planned move; returns 0 if the request was taken (the world notices by the resumed count),
     * -ABI_EINVAL: no such node, -ABI_EAGAIN: that node cannot take it now, -ABI_ENOENT: it is down, 1: the world is there already. */
    ABI_CALL_MOVE = 7,
    /* rdi: code, rsi: address, rdx: bytes (<= 200) of a message. Stops the world on all nodes, with this reason. Does not return. */
    ABI_CALL_EXIT = 8,

    /* From here on: version 2. A handler is an address of the world's own code, to which ring 3 jumps; its flags are clear, and it finds its stack by itself. */

    /* rdi: handler, rsi, rdx: [first, end) of the world's own code. From then on a `syscall` instruction outside of it is no call: ring 3 goes on at
     * `handler` with rcx = address after the instruction, r11 = flags, every other register as it was. rdi = 0: all are calls again.
     * Returns 0, -ABI_EINVAL: no such addresses. */
    ABI_CALL_FOREIGN = 9,
    /* rdi: handler or 0, rsi: ns of computing (ABI_TICK_NS_MIN..MAX), rdx: address of two words. When ring 3 has computed that long since this call or the
     * last tick, and stands outside of the world's own code, it goes on at `handler` with rcx and r11 as above; the words hold what both were, as the
     * program needs them again. Returns 0, -ABI_EINVAL: no such address or time. */
    ABI_CALL_TICK = 11,
    /* rdi: address, rsi: bytes (both whole pages, in the heap). They read as zero and hold no memory. Done in steps: returns how many bytes from `address`
     * on it has done, at least a page; -ABI_EINVAL: not whole pages, none, or not all in the heap. */
    ABI_CALL_DISCARD = 12,
    /* rdi: handler or 0, rsi: address of a struct abi_fault. What would stop the world does not, if a program did it, or the world's own code at an address
     * that is not its own: ring 3 goes on at `handler` as with a tick. Returns 0, -ABI_EINVAL: no such address. */
    ABI_CALL_FAULT = 13,
    /* rdi: address of a page of the heap that is the root of an address space, or 0: what stands outside of the world's own memory is looked up there from
     * now on. Tables are as the processor's, four levels of 512 entries, with ABI_ENTRY_* (below). Returns 0, -ABI_EINVAL: not a page of the heap. */
    ABI_CALL_SPACE = 14,
    /* rdi: address, rsi: bytes (both whole pages): in this space the entries for these may have changed. One that was not PRESENT needs no such call.
     * Returns 0, -ABI_EINVAL: not whole pages, or no space. */
    ABI_CALL_FORGET = 15,

    /* A release may bring new code for a running world, which takes the old one's place while state stays. The world does that by itself, with these two. */

    /* rdi: offset, rsi: address in the heap, rdx: bytes (1..ABI_CODE_PIECE_BYTES): a piece of the ELF file that this node's release gives birth to such a
     * world of. Returns how many bytes there were, 0 behind the file's end; -ABI_EINVAL: too many or none, -ABI_EFAULT: not in the heap. */
    ABI_CALL_CODE = 16,
    /* rdi: address of ABI_CODE_BYTES of the heap, at a whole page. These and the world's constants and code, from ABI_IMAGE_BASE on, change places, all at
     * once: the instruction behind this one is the new code's. Returns 0, -ABI_EINVAL: no such address, -ABI_E2BIG: more pages differ than an epoch holds. */
    ABI_CALL_RENEW = 17,
};

/* Later calls are macros, because running worlds have recorded the enumeration above
 * (objects/world/update/state_form). */

/* In all versions. rdi: address of a struct abi_moment, rsi: its bytes, rdx: a place in the list of
 * the world's moments, the oldest at 0. A world can only look: none keeps, drops or goes back to one.
 * Returns 0, -ABI_ENOENT: the list is shorter, -ABI_EINVAL: another size, -ABI_EFAULT: the world may
 * not write all of it; -ABI_ENOSYS: an older kernel. */
#define ABI_CALL_MOMENT 19

struct abi_moment {
    uint64_t number;
    uint64_t time_ms; /* since 1970 */
    char kind[16];    /* scheduled, named, upgrade or rewind (kept before one); both end with zeros */
    char name[32];    /* of a named one */
};

struct abi_program {
    uint64_t r15, r14, r13, r12, rbp, rbx, r11, r10, r9, r8, rax, rcx, rdx, rsi, rdi;
    uint64_t own;              /* says nothing to the kernel */
    uint64_t rip, flags, rsp;
};

/* An entry of a world's table. Any other bit means that nothing stands there. */
#define ABI_ENTRY_PRESENT (1ull << 0)
#define ABI_ENTRY_WRITABLE (1ull << 1)                     /* of last tables; in others it says nothing */
#define ABI_ENTRY_OWN (7ull << 9)                          /* three bits for the world alone */
#define ABI_ENTRY_PLACE 0x000ffffffffff000ull              /* of a page of the heap, counted from ABI_WORLD_BASE */
#define ABI_ENTRY_NO_EXECUTE (1ull << 63)                  /* of last tables; in others it says nothing */

#define ABI_CODE_BYTES 0x200000ull
#define ABI_CODE_PIECE_BYTES 65536ull

#define ABI_TICK_NS_MIN 100000ull
#define ABI_TICK_NS_MAX 1000000000000ull

struct abi_fault {
    uint64_t rcx, r11;         /* what they were */
    uint64_t vector, error;    /* the processor's exception, and its error code */
    uint64_t address;          /* page fault: the address */
    uint64_t open;             /* 1: the handler has not taken all this yet, and then writes 0. A fault before that stops the world */
};

#define ABI_EINVAL 22
#define ABI_EAGAIN 11
#define ABI_EFAULT 14
#define ABI_ENOENT 2
#define ABI_E2BIG 7
#define ABI_ENOSYS 38

struct abi_node_status {
    uint32_t number;           /* 1..5; 0: no entry */
    uint32_t up;               /* 1: heard of within the election timeout */
    uint32_t voter;
    uint32_t host;             /* 1: runs this world */
};

struct abi_status {
    uint32_t node;             /* this node's number */
    uint32_t node_count;
    uint64_t epoch;            /* the open epoch */
    uint64_t epoch_committed;
    uint64_t term;
    struct abi_node_status nodes[5];
};

static_assert(sizeof(struct abi_frame_slot) == ABI_FRAME_SLOT_BYTES, "slot size");
static_assert(ABI_TRANSMIT_ADDRESS + ABI_FRAME_SLOTS * ABI_FRAME_SLOT_BYTES <= ABI_RECEIVE_ADDRESS, "rings do not overlap");
static_assert(ABI_RECEIVE_ADDRESS + ABI_FRAME_SLOTS * ABI_FRAME_SLOT_BYTES <= ABI_IMAGE_BASE, "ring ends before the image");
static_assert(ABI_CONSOLE_ADDRESS + ABI_CONSOLE_BYTES <= ABI_TRANSMIT_ADDRESS, "console ends before the ring");
static_assert(sizeof(struct abi_info) <= ABI_PAGE_BYTES, "facts fit a page");
static_assert(sizeof(struct abi_notices) == ABI_PAGE_BYTES, "notices are a page");

#endif
