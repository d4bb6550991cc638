/* The node's disk, of whatever kind it is: drivers/disk_kind.h has what a kind does, drivers/disk.c
 * what is the same for all.
 *
 * Owns the requests under way, their order and the waiting. Requests as in include/machine.h.
 * Completions are told by disk_poll, never from inside another function. Called by the kernel.
 *
 * Bounds: BLOCK_REQUESTS_MAX. What a device does not take at once waits here. Writes and flushes
 * pass submitted reads, which never get more than half of the device's queue.
 *
 * A disk that asks for a reset gets it with the whole node, which restarts at once, as after a power
 * cut: what was under way may be done or not, and what was done but not flushed may be lost. Only
 * what the next boot reads counts. One that breaks the rules is reset and given up: each request ends
 * with an error, and the node goes on as well as it can. */
#ifndef EIDOLON_DRIVERS_DISK_H
#define EIDOLON_DRIVERS_DISK_H

#include "include/boot_config.h"
#include "include/machine.h"

/* Find this node's disk among all that PCI shows, and start it. After pci_start; once. Which one:
 * drivers/disk_content.h. `boot` is borrowed for the call. If all hold data of others the node
 * restarts with a sentence; none of them is written.
 * NOT_FOUND: no disk.  UNSUPPORTED: it lacks something that is needed, and the log says what.
 * INVALID, IO_ERROR: the device is broken. */
enum status disk_start(const struct boot_config *boot) MUST_CHECK;

/* How much of it is used: a multiple of MACHINE_BLOCK_BYTES (disk_content_used_bytes). 0 before
 * disk_start. */
uint64_t disk_bytes(void);

/* Take `request` until its `done`. FULL: BLOCK_REQUESTS_MAX are under way, but for those that
 * are kept for the functions below; or it is a read, and DISK_READS_MAX are.
 * INVALID: offset or size is not on the disk, not a multiple
 * of MACHINE_BLOCK_BYTES, or too large.  IO_ERROR: the device was given up. */
enum status disk_submit(struct block_request *request) MUST_CHECK;

/* Read and wait, at most BLOCK_SYNC_DEADLINE_MS. Completions of other requests meanwhile are kept for
 * disk_poll. INVALID as above.  IO_ERROR: the device failed, or did not answer in time. */
enum status disk_read(uint64_t offset, void *buffer, size_t bytes) MUST_CHECK;

/* Read, and wait DISK_FETCH_WAIT_US at most. BUSY: it is not there yet, or DISK_FETCHES_MAX
 * others are waited for: ask for the same again soon, within DISK_FETCHED_MS of its arrival.
 * Otherwise as disk_read. What was written meanwhile is read anew. */
enum status disk_fetch(uint64_t offset, void *buffer, size_t bytes) MUST_CHECK;

/* Write, flush, and wait for both, each at most BLOCK_SYNC_DEADLINE_MS. Otherwise as disk_read.
 * IO_ERROR: what stands there now is not known. */
enum status disk_write(uint64_t offset, const void *buffer, size_t bytes) MUST_CHECK;

/* As block_retry of include/machine.h. */
enum status disk_retry(void) MUST_CHECK;

/* Call `done` of every completed request. By the loop after every wake. True: more were completed
 * meanwhile; do not halt. */
bool disk_poll(void);

#endif
