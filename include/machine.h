/* The seam: everything that replicate/, consensus/ and crypto/ know of the machine.
 *
 * The kernel implements it with drivers, the simulator with models, unit tests with fakes. Nothing behind it calls back
 * from inside one of these functions: completions and arrivals are delivered by the event loop, one at a time, each handler
 * running to completion. Other cores enter this side only under the node lock
 * (include/machine_cores.h), to read the clocks, or in jobs. */
#ifndef EIDOLON_MACHINE_H
#define EIDOLON_MACHINE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "include/status.h"

enum {
    MACHINE_SECTOR_BYTES = 512,
    MACHINE_BLOCK_BYTES = 4096,       /* every request is a multiple of this and aligned to it */
    MACHINE_PEERS_MAX = 5,            /* node numbers are 1..5 */
    MACHINE_LANES = 2,                /* lane 0: raft; lane 1: bulk (page pulls), so that bulk never delays raft */
    MACHINE_REQUEST_BYTES_MAX = 256 * 1024,
    MACHINE_LOG_BYTES_MAX = 400,      /* a line of the log */
    MACHINE_JOBS_MAX = 32,            /* submitted and not reclaimed */
    MACHINE_DATAGRAM_BYTES_MAX = 548, /* fits the smallest MTU */
};

struct machine_cores;
struct roster_head;

enum log_level { LOG_DEBUG, LOG_INFO, LOG_WARNING, LOG_ERROR };

/* What the world may do with a page. Never both to write and to execute. */
enum page_rights { PAGE_NONE, PAGE_READ, PAGE_WRITE, PAGE_EXECUTE };

/* What the processor's own work costs, for the management command `probe`: a write to a page table entry, a TLB flush, entering ring 3 and coming back by
 * a page fault. */
enum machine_probe { MACHINE_PROBE_ENTRY, MACHINE_PROBE_FLUSH, MACHINE_PROBE_FAULT };

/* A discard has no buffer, and may be of any length. It leaves the range's content undefined, also
 * if it fails. Only a machine that `can_discard` takes one. */
enum block_operation { BLOCK_WRITE, BLOCK_FLUSH, BLOCK_READ, BLOCK_DISCARD };

/* An asynchronous request to the node's disk. The struct and its buffer are the caller's and must live, unchanged, until
 * `done` was called. A write is durable only after a flush that was submitted after the write's completion has completed.
 * Requests may complete in any order. A read fills `buffer`, and sees every write that had completed. */
struct block_request {
    enum block_operation operation;
    uint64_t offset;                  /* bytes from the start of the disk */
    const void *buffer;
    size_t bytes;
    void (*done)(struct block_request *request, enum status status); /* OK or IO_ERROR; from the event loop */
    void *context;                    /* the caller's */
    struct block_request *next;       /* the driver's while the request is under way */
};

/* Work that another core may do ahead of the event loop. `run` uses nothing of the machine, and
 * writes only to the job's own buffers. No event tells of its end. It may still read a frame that
 * has been removed or returned. */
struct machine_job {
    void (*run)(struct machine_job *job);
    uint32_t place; /* the machine's */
};

enum machine_job_state { MACHINE_JOB_NOT_BEGUN, MACHINE_JOB_RUNNING, MACHINE_JOB_DONE };

enum machine_time_refusal {
    MACHINE_TIME_GIVEN,
    MACHINE_TIME_DENIED,    /* never to be had from this server, which is asked no more */
    MACHINE_TIME_TOO_OFTEN, /* it wants to be asked more rarely, and is */
};

/* What a time server has answered: when, by our machine time, it was asked and the answer came, and
 * when, by its clock (ns since 1970 UTC), it got the question and sent the answer. Or that it gives
 * no time; then nothing else counts. */
struct machine_time {
    uint64_t asked_ns, answered_ns;
    uint64_t received_ns, sent_ns;
    enum machine_time_refusal refusal;
};

/* The sender of an ARP packet. */
struct machine_arp {
    uint8_t address[4], mac[6];
    bool is_for_node; /* the packet names this node's MAC address as its target */
};

struct machine {
    void *context;                    /* passed to every function below */

    /* Monotonic nanoseconds since an arbitrary instant; never goes back. */
    uint64_t (*now_ns)(void *context);
    /* Nanoseconds since 1970 UTC by the machine's hardware clock, which may jump. Only its whole seconds count. 0: it shows no time. */
    uint64_t (*wall_clock_ns)(void *context);
    /* Ask this server for the time now and then (event: node_time_told); port 0: none. NULL: this
     * machine can ask nobody. */
    void (*time_server)(void *context, const uint8_t address[4], uint16_t port);
    /* Fill `buffer` with unpredictable bytes. */
    void (*entropy)(void *context, void *buffer, size_t bytes);
    /* One line, without newline, at most MACHINE_LOG_BYTES_MAX bytes (longer ones are cut). include/machine_log.h: with a format. */
    void (*log)(void *context, enum log_level level, const char *line);

    /* Disk. */
    uint64_t disk_bytes;
    bool can_discard;
    uint64_t written_bytes, flushes; /* that the disk was given since the node started */
    /* Synchronous, for boot: while the disk is silent the node does nothing else. At most
     * MACHINE_REQUEST_BYTES_MAX. IO_ERROR: the device failed; `buffer` is then undefined. */
    enum status (*block_read)(void *context, uint64_t offset, void *buffer, size_t bytes);
    /* The same for a node that runs: waits some milliseconds at most. BUSY: the disk has not
     * answered yet; ask for the same again, soon and until it is there. */
    enum status (*block_fetch)(void *context, uint64_t offset, void *buffer, size_t bytes);
    /* Synchronous and durable: write, then flush. For the rare change that nothing may overtake: a disk given a new incarnation. Same bounds.
     * IO_ERROR: the device failed; what stands there is not known. */
    enum status (*block_write)(void *context, uint64_t offset, const void *buffer, size_t bytes);
    /* Takes the request until its `done`. FULL: the device queue is full (bound: at least 64), try after a completion. */
    enum status (*block_submit)(void *context, struct block_request *request);
    /* Synchronous: does the disk now accept the write or flush that it refused last? What it has
     * there is read, written back and flushed. EMPTY: it refused none. BUSY: requests are under
     * way. IO_ERROR: no. NULL: the machine cannot tell. */
    enum status (*block_retry)(void *context);

    /* Links to peers: ordered byte streams, one per peer node and lane, that may end at any time and are re-established by the
     * machine without being asked (events: up, data, down). Bytes are not trusted: crypto/channel runs on top. */
    /* Bytes that link_send would accept now; 0 while the link is down. */
    size_t (*link_room)(void *context, unsigned peer, unsigned lane);
    /* Copies `bytes` bytes out, all or nothing. FULL: more than link_room. CLOSED: link is down. */
    enum status (*link_send)(void *context, unsigned peer, unsigned lane, const void *data, size_t bytes);
    /* Push out what was sent so far (end of a batch). */
    void (*link_flush)(void *context, unsigned peer, unsigned lane);
    /* End the link now; a new one is attempted later. No down event follows for a link ended so. */
    void (*link_reset)(void *context, unsigned peer, unsigned lane);

    /* From now on, keep links to exactly the other nodes of `roster`, which is copied. A link to a
     * node whose MAC address has changed ends as by link_reset. NULL: any peer can be linked. */
    void (*peers_set)(void *context, const struct roster_head *roster);
    /* Broadcast up to MACHINE_DATAGRAM_BYTES_MAX on the nodes' network (event:
     * node_datagram_received). It is unreliable, and anybody can read or forge one. May be NULL. */
    void (*datagram_send)(void *context, const void *data, size_t bytes);

    /* The frames behind the world's pages. Page number = (address - ABI_WORLD_BASE) / 4096, < pages_max. */
    uint32_t pages_max;
    /* So many pages can have a frame at once. It may shrink between node_create and node_start. */
    uint32_t frames_max;
    /* Calls `used` for the pages that the world has touched since the last sweep, perhaps more than
     * once; `by_program`: through a program's address space. In a large pool, a later sweep may
     * report a page instead. NULL: the machine cannot tell. */
    void (*pages_sweep)(void *context, void (*used)(void *user, uint32_t page, bool by_program),
                        void *user);
    /* Kernel address of the page's frame, or NULL if it has none. Valid until page_remove. */
    uint8_t *(*page_frame)(void *context, uint32_t page);
    /* Give the page a zeroed frame, with PAGE_NONE. NO_MEMORY: no frame is left. */
    enum status (*page_add)(void *context, uint32_t page);
    /* Take the frame away. Many in a row, before one pages_flush, cost little more than one. */
    void (*page_remove)(void *context, uint32_t page);
    /* What the world may do with the present page from now on. Taking a right away takes effect before the world runs again after pages_flush. */
    void (*page_protect)(void *context, uint32_t page, enum page_rights rights);
    /* Reads and clears the dirty bits of a writable page. False: the world has not written to it
     * since the last call, provided that pages_flush followed that, and no page_protect did. True
     * may be a false alarm. NULL: the machine cannot tell. */
    bool (*page_take_dirty)(void *context, uint32_t page);
    /* Lends one of the frames_max frames, with any content; NULL if none is free. Both may be NULL. */
    uint8_t *(*frame_lend)(void *context);
    void (*frame_return)(void *context, uint8_t *frame);
    /* What was taken away since the last call is gone before the world runs again; the caller's own accesses are not affected. */
    void (*pages_flush)(void *context);

    /* The content of the world's pages was changed by others than the world: by deltas, or taken back. What the machine keeps of it besides
     * the frames is void. NULL: it keeps nothing. */
    void (*pages_replaced)(void *context);

    /* Threads on other cores (include/machine_cores.h). NULL: the machine has one core. */
    struct machine_cores *cores;

    /* What this machine's processor lacks to run programs beside a world's own code (include/abi/abi.h, version 2): words with commas between them.
     * NULL: nothing. */
    const char *lacks_for_programs;
    bool lacks_cpu_v3; /* some of the instructions of x86-64-v3, which ABI_VERSION_AVX needs */
    const char *accelerator; /* as in include/agent/management.h; NULL: unknown */
    bool is_dedicated;       /* not emulated, and not known to share its cores: it rarely stalls */

    /* A frame has passed the gate: put it on the wire. The machine may drop it if its own queue is full, as a wire may. */
    void (*world_frame_send)(void *context, const void *frame, size_t bytes);
    /* Console bytes of the world have passed the gate. The machine takes all of them and may leave out lines that are more than its log takes, if it says
     * how many. */
    void (*world_console_write)(void *context, const char *text, size_t bytes);
    /* This node starts or stops answering for the world's address. On `true`: announce it (gratuitous ARP, repeated). */
    void (*world_address_hold)(void *context, bool hold);
    /* Announce it again, if this node answers for it. May be NULL. */
    void (*world_address_announce)(void *context);
    /* Ask who has `address`, by an ARP probe to `mac`, or to all for NULL (event:
     * node_arp_received). NULL: this machine cannot. */
    void (*arp_probe)(void *context, const uint8_t address[4], const uint8_t *mac);
    /* The ELF image that a fresh world of this cluster begins with. No bytes: this build does not carry the one that the boot configuration names. */
    const void *world_elf;
    size_t world_elf_bytes;

    /* Do `what` `count` times, for the caller to measure; nothing else changes. NULL: this machine has no such processor. */
    void (*probe)(void *context, enum machine_probe what, uint32_t count);

    /* Offers the job to the other cores, which may run it late, in any order, or never. Both are
     * NULL from the start on a machine with one core. */
    void (*job_submit)(void *context, struct machine_job *job);
    /* Takes a submitted job back, unless it is RUNNING. Never waits. */
    enum machine_job_state (*job_reclaim)(void *context, struct machine_job *job);

    /* Start this node anew, as after a power cut: its memory is gone, its disk stays. Does not return into the caller's event (the
     * simulator discards the node at the end of the present event). `why` is logged and shown by the next boot as last words. */
    void (*restart)(void *context, const char *why);

    /* Memory that is reserved at boot and never returned; zeroed; aligned to `alignment` (a power of two).
     * NULL: the machine has not that much. Only during *_init functions. */
    void *(*reserve)(void *context, size_t bytes, size_t alignment);
};

/* Fill the registers of a new world, so that ring 3 starts at `entry` with the stack pointer
 * `stack` (16-byte aligned). The kernel and the simulator implement it. */
void machine_registers_init(uint8_t registers[1024], uint64_t entry, uint64_t stack);

#endif
