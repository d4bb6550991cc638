/* The generic block layer. Drivers implement drivers/disk/disk_kind.h. Called by the kernel.
 *
 * It queues and orders requests (include/machine.h). Completion callbacks run only in disk_poll.
 *
 * Bounds: BLOCK_REQUESTS_MAX. Requests wait here while the device's queue is full. Writes and
 * flushes overtake submitted reads, which never get more than half of that queue.
 *
 * If a disk requests a reset, the node restarts at once, as after a power failure: pending requests
 * may or may not be done, and unflushed writes may be lost. Only what the next boot reads counts. A
 * misbehaving disk is reset and disabled: all requests fail, but the node keeps running.
 * An NVMe or SATA command that is lost counts as a request for a reset. */
#ifndef EIDOLON_DRIVERS_DISK_H
#define EIDOLON_DRIVERS_DISK_H

#include "drivers/disk/disk_select.h"
#include "include/machine.h"

/* The size of the node's store, a multiple of MACHINE_BLOCK_BYTES; 0: it is not placed yet. All
 * requests but the raw ones are relative to the store, and confined to it. */
uint64_t disk_bytes(void);

/* Does the disk take BLOCK_DISCARD? Otherwise such a request is INVALID. */
bool disk_can_discard(void);

/* Queue `request`, which is borrowed until its `done` is called.
 * FULL: BLOCK_REQUESTS_MAX are pending, less those reserved for the functions below; or it is a
 * read, and DISK_READS_MAX are. INVALID: the range is outside the store, not aligned to
 * MACHINE_BLOCK_BYTES, or too large. IO_ERROR: the device is disabled. */
enum status disk_submit(struct block_request *request) MUST_CHECK;

/* Read and wait, at most BLOCK_SYNC_DEADLINE_MS. Completions of other requests meanwhile are kept for
 * disk_poll. INVALID as above.  IO_ERROR: the device failed, or did not answer in time. */
enum status disk_read(uint64_t offset, void *buffer, size_t bytes) MUST_CHECK;

/* As disk_read, but waits at most DISK_FETCH_WAIT_US. BUSY: the data has not arrived, or
 * DISK_FETCHES_MAX other reads are pending. Repeat the call within DISK_FETCHED_MS of its arrival.
 * Data that was overwritten meanwhile is read again. */
enum status disk_fetch(uint64_t offset, void *buffer, size_t bytes) MUST_CHECK;

/* Write and flush, waiting at most BLOCK_SYNC_DEADLINE_MS for each. Otherwise as disk_read. After
 * IO_ERROR the range's content is unknown. */
enum status disk_write(uint64_t offset, const void *buffer, size_t bytes) MUST_CHECK;

/* As block_retry of include/machine.h. */
enum status disk_retry(void) MUST_CHECK;

/* As disk_submit, disk_read and disk_write, but for the whole disk. The length may also be a number
 * of sectors that ends with the disk. FULL: DISK_RAW_REQUESTS_MAX are pending. IO_ERROR: also if no
 * disk is open. If a raw flush fails, so does the node's next one: its writes may be lost too. */
enum status disk_raw_submit(struct block_request *request) MUST_CHECK;
enum status disk_raw_read(uint64_t offset, void *buffer, size_t bytes) MUST_CHECK;
enum status disk_raw_write(uint64_t offset, const void *buffer, size_t bytes) MUST_CHECK;

/* Call `done` of every completed request. The loop calls this after each wake-up. True: more have
 * completed meanwhile; do not halt. */
bool disk_poll(void);

/* The node has stopped: from now on only raw requests get their `done`. True once all the others
 * have completed, so that the store no longer changes. */
bool disk_abandon_store(void);

/* Wait for pending requests, at most BLOCK_SYNC_DEADLINE_MS, and tell the disk that its power will
 * go. Nothing else may be called afterwards. */
void disk_shut_down(void);

#endif
