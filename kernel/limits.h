/* Every bound of the kernel, with its reason. */
#ifndef EIDOLON_KERNEL_LIMITS_H
#define EIDOLON_KERNEL_LIMITS_H

#include <assert.h>

#include "include/machine.h"
#include "include/agent/management.h"

enum {
    /* Free memory: what the boot loader told, and one more for each cut. */
    MEMORY_REGIONS_MAX = 80,
    /* Not given to the frame pool: page tables for the registers of the network card. */
    MEMORY_SPARE_BYTES = 96 * 1024,
    /* The smallest pool for a world that does not fit: several full epochs and a working set. */
    FRAME_POOL_BYTES_MIN = 32 * 1024 * 1024,
    /* Cached tables of the world's own memory: enough for all frames if a quarter of each is used. */
    OWN_TABLES_MIN = 64,
    OWN_FRAMES_PER_TABLE = 128,
    /* One sweep looks at so many frames for the world's own accesses: 16 for each one evicted, so
     * that a page is looked at twice before it goes. The image counts sweeps in a byte. */
    SWEEP_FRAMES = 8192,
    SWEEPS_PER_POOL_MAX = 250,
    /* What a boot loader tells of memory, joined: firmware of real machines has some ten pieces. */
    BOOT_RAM_RANGES_MAX = 32,
    /* The information of a Multiboot2 loader: GRUB's is some 2 KiB, most of it the memory map. */
    BOOT_TABLE_BYTES_MAX = 64 * 1024,
    /* The boot configuration and what follows it: up to 1 KiB, and a roster of 8. */
    BOOT_MODULE_BYTES_MAX = 12288,
    /* The C library's heap: what libraries ask for while they start, and raft's small messages. */
    LIBRARY_HEAP_BYTES = 16 * 1024 * 1024,
    /* A log line as handed over by the seam (include/machine.h), and the same with time and level before it. */
    LOG_LINE_BYTES_MAX = MACHINE_LOG_BYTES_MAX,
    LOG_RECORD_BYTES_MAX = LOG_LINE_BYTES_MAX + 48,
    /* Lines that wait for the serial port: 6 s at 115,200 baud. Only warnings and errors may use
     * the reserve. */
    LOG_RING_BYTES = 64 * 1024,
    LOG_RESERVE_BYTES = 8 * 1024,
    /* Written in one round to an emulated port, which takes any amount: 4 ms. */
    LOG_ROUND_BYTES_MAX = 2048,
    /* A FIFO drains in this time. The loop no longer wakes for a port that is stuck. */
    LOG_POLL_NS = 1400000,
    LOG_STUCK_NS = 100000000,
    /* The newest lines that wait for the screen. */
    LOG_SCREEN_LINES = 16,
    /* An epitaph holds a long file name with a long condition, or an exception with its registers. */
    EPITAPH_TEXT_BYTES_MAX = 240,
    /* A node that dies within ten seconds of its boot, as the boot before did, waits two seconds before the next one. */
    EPITAPH_REPEATED_MS = 10000,
    EPITAPH_PAUSE_MS = 2000,
    /* The same before there is a clock: ticks of a counter whose rate is 1 to 5 GHz. */
    EPITAPH_PAUSE_TICKS = 2000000000,
    /* After so many early crashes in a row, a bare-metal node boots into maintenance mode: the
     * owner could hardly reach it otherwise. */
    EPITAPH_EARLY_MS = 60000,
    AGENT_EARLY_CRASHES_MAX = 5,
    /* A fault may pass, so maintenance mode tries another boot if the owner does nothing. */
    AGENT_RETRY_S = 300,
    /* A silent disk must not prevent a power-off. */
    AGENT_SYNC_MS_MAX = 3000,
    /* The built-in agent's clients, of about 370 KiB each. */
    AGENT_STRANGERS_MAX = 4,
    AGENT_OWNERS_MAX = 4,
    AGENT_MONITORS_MAX = 4, /* `backup --follow` has up to three */
    /* A reason why a world was stopped (replicate/node/node.h). */
    FAULT_REASON_BYTES_MAX = 200,
    /* Longest halt or stay in ring 3 without an interrupt: the loop looks round at least once a second, whatever it was told. */
    LOOP_ROUND_NS_MAX = 1000000000,
    /* The world's least turn while the node has work of its own pending, so that neither starves the other. */
    WORLD_TURN_NS_MIN = 50000,
    /* A tick that is due while the world's own code runs comes as soon as a look finds it outside. */
    TICK_RETRY_NS = 100000,
    /* A world that reads `tick_is_due` yields by itself, and needs time to get there: under
     * emulation, each retry costs about TICK_RETRY_NS. */
    TICK_RETRIES_PER_SLICE = 10,
    /* The watchdog counts at most this much of one turn. A longer one was not all computing: the
     * host has not run this machine. */
    WATCH_TURN_NS_MAX = 20000000,
    /* World faults and calls handled before the loop looks at devices and deadlines again: some 200 us under emulation. */
    WORLD_TRAPS_PER_TURN_MAX = 64,
    /* Address spaces of programs that the processor can have at once. More than these run in turns
     * now and then, and another one costs some faults (kernel/memory/space.h). PostgreSQL has one for each
     * client, a hundred by default, and all take turns. */
    SPACES_MAX = 256,
    /* Their page tables take the RAM that the world does not need, or this share if it needs more
     * than there is. A process of PostgreSQL uses some fifty. */
    SPACE_MEMORY_SHARE = 24,
    SPACE_TABLES_MIN = 64,
    SPACE_TABLES_MAX = 8192,
    /* Places at which pages of the open epoch can be written to; when all are in use it ends. More
     * than an epoch can have pages, as processes share some. */
    SPACE_RECORDS_MAX = 65535,
    /* A larger range is forgotten with its whole space. If all of it is mapped, it takes 0.3 ms. */
    SPACE_FORGET_BYTES_MAX = 256 * 1024 * 1024,
    /* Console text of the world is logged by lines; a longer one is logged in pieces. */
    CONSOLE_LINE_BYTES_MAX = 200,
    /* What the world may log at once: a traceback of some 300 lines.
     * It comes back at 1 KiB a second: 0.2 % of the loop, 90 MB of log a day. A line costs its text and what stands
     * before it. A world that wrote too much is heard again when a quarter is back: two lines about it in 6 s. */
    CONSOLE_BURST_BYTES = 24 * 1024,
    CONSOLE_BYTES_PER_S = 1024,
    CONSOLE_RESUME_BYTES = CONSOLE_BURST_BYTES / 4,
    CONSOLE_LINE_COST_BYTES = 32,
    /* Management commands executed in one round, so that input at full speed cannot hold the loop. */
    MANAGEMENT_LINES_PER_ROUND_MAX = 2,
    /* Hardware entropy is slow under emulation; a ChaCha20 key could serve far more. */
    RANDOM_RESEED_BYTES = 1024 * 1024,
    RANDOM_DRAW_BYTES_MAX = 256,
};

static_assert(MEMORY_REGIONS_MAX >= BOOT_RAM_RANGES_MAX + 8, "all memory that is told, and its cuts");
static_assert(CONSOLE_BURST_BYTES < LOG_RING_BYTES - LOG_RESERVE_BYTES, "a burst fits the ring");
static_assert(CONSOLE_RESUME_BYTES >= CONSOLE_LINE_COST_BYTES + CONSOLE_LINE_BYTES_MAX, "whoever is heard again can say a line");

#endif
