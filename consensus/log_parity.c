#include "consensus/log_parity.h"

#include <string.h>

#include "consensus/log_internal.h"
#include "include/disk/hash64.h"
#include "include/machine_log.h"
#include "include/machine_read.h"

static uint32_t segment_of(const struct log *log, uint32_t block)
{
    return (uint32_t)((uint64_t)block * LOG_BLOCK * DISK_PARITY_SEGMENTS / log->region_bytes);
}

static uint64_t offset_of(uint32_t segment)
{
    return (uint64_t)DISK_PARITY_BLOCK_FIRST * LOG_BLOCK + segment * sizeof(struct log_run);
}

static void add_bytes(struct log_run *run, const uint8_t *blocks, size_t bytes)
{
    for (size_t word = 0; word < bytes / sizeof(uint64_t); word++) {
        run->parity[word % LOG_PARITY_WORDS] ^= hash64_load(blocks + word * sizeof(uint64_t));
    }
}

/* --- Writing --- */

bool log_parity_create(struct log *log)
{
    struct log_run *runs =
        log->machine->reserve(log->machine->context, 2 * sizeof *runs, LOG_BLOCK);
    if (runs != NULL) {
        log->parity = (struct log_parity){.open = runs, .written = runs + 1};
    }
    return runs != NULL;
}

void log_parity_clear(struct log *log)
{
    log->parity.open->blocks = 0;
    log->parity.is_ready = false;
    log->parity.due_ns = 0;
}

static void make_ready(struct log_parity *parity)
{
    if (parity->open->blocks > 0) {
        *parity->written = *parity->open;
        parity->is_ready = true;
    }
}

bool log_parity_begin_round(struct log *log, bool has_marker, uint64_t now_ns)
{
    struct log_parity *parity = &log->parity;
    const bool is_due = has_marker || (parity->due_ns != 0 && now_ns >= parity->due_ns);
    if (is_due) {
        make_ready(parity);
        parity->due_ns = 0;
    }
    if (!has_marker && parity->due_ns == 0) {
        parity->due_ns = now_ns + LOG_MARKER_MS * 1000000ull;
    }
    return is_due;
}

void log_parity_add(struct log *log, const struct log_batch *batch, uint32_t block)
{
    struct log_run *run = log->parity.open;
    if (run->blocks == 0 || block != run->first_block + run->blocks ||
        segment_of(log, block) != segment_of(log, run->first_block)) {
        make_ready(&log->parity);
        memset(run, 0, sizeof *run);
        run->raft_id = log->raft_id;
        run->first_sequence = batch->sequence;
        run->first_block = block;
    }
    run->last_sequence = batch->sequence;
    run->blocks += batch->bytes / LOG_BLOCK;
    add_bytes(run, (const uint8_t *)batch, batch->used);
}

struct block_request *log_parity_take(struct log *log)
{
    struct log_parity *parity = &log->parity;
    if (!parity->is_ready) {
        return NULL;
    }
    parity->is_ready = false;
    parity->request = (struct block_request){
        .operation = BLOCK_WRITE,
        .offset = offset_of(segment_of(log, parity->written->first_block)),
        .buffer = parity->written,
        .bytes = sizeof *parity->written,
        .context = log,
    };
    return &parity->request;
}

/* --- Repairing --- */

/* From `block` on into log->batches: the largest batch, but nothing beyond the run. */
static enum status read_from(struct log *log, const struct log_run *run, uint32_t block,
                             size_t *bytes)
{
    const size_t left = (size_t)(run->first_block + run->blocks - block) * LOG_BLOCK;
    uint32_t tolerated = LOG_UNREADABLE_MAX;
    *bytes = left < LOG_BATCH_BYTES_MAX ? left : LOG_BATCH_BYTES_MAX;
    return machine_read_around(log->machine, log->offset + (uint64_t)block * LOG_BLOCK,
                               log->batches, *bytes, &tolerated);
}

/* The parity becomes the difference between the disk and what was written. */
static enum status subtract_disk(struct log *log, struct log_run *run)
{
    size_t bytes = 0;
    for (uint32_t done = 0; done < run->blocks; done += (uint32_t)(bytes / LOG_BLOCK)) {
        const enum status status = read_from(log, run, run->first_block + done, &bytes);
        if (status != STATUS_OK) {
            return status;
        }
        add_bytes(run, log->batches, bytes);
    }
    return STATUS_OK;
}

/* The first batch of the run that does not verify, to the start of log->batches. */
static enum status find_bad_batch(struct log *log, const struct log_run *run, uint32_t *block,
                                  size_t *bytes)
{
    uint64_t least = run->first_sequence;
    for (*block = run->first_block; *block < run->first_block + run->blocks;) {
        const enum status status = read_from(log, run, *block, bytes);
        struct log_batch batch;
        size_t at = 0;
        while (status == STATUS_OK && at < *bytes &&
               log_batch_valid(log, log->batches + at, *bytes - at, &batch) &&
               (batch.sequence == least || batch.previous + 1 == least)) {
            least = batch.sequence + 1;
            at += batch.bytes;
        }
        if (at == 0) {
            return status;
        }
        *block += (uint32_t)(at / LOG_BLOCK);
    }
    return STATUS_CORRUPT;
}

static void toggle(uint8_t *block, const struct log_run *run)
{
    for (size_t at = 0; at < LOG_BLOCK; at++) {
        block[at] ^= ((const uint8_t *)run->parity)[at];
    }
}

/* Only the checksum identifies the batch's bad block. */
static enum status repair_in(struct log *log, struct log_run *run, uint64_t sequence)
{
    const struct machine *machine = log->machine;
    uint32_t block = 0;
    size_t bytes = 0;
    enum status status = subtract_disk(log, run);
    status = status == STATUS_OK ? find_bad_batch(log, run, &block, &bytes) : status;
    for (size_t at = 0; at < bytes && status == STATUS_OK; at += LOG_BLOCK, block++) {
        struct log_batch batch;
        toggle(log->batches + at, run);
        if (log_batch_valid(log, log->batches, bytes, &batch) && batch.sequence == sequence &&
            at < batch.bytes) {
            machine_log(machine, LOG_WARNING, "log: the damaged block %u is rewritten from parity",
                        (unsigned)block);
            return machine->block_write(machine->context, log->offset + (uint64_t)block * LOG_BLOCK,
                                        log->batches + at, LOG_BLOCK);
        }
        toggle(log->batches + at, run);
    }
    return status == STATUS_OK ? STATUS_CORRUPT : status;
}

enum status log_parity_repair(struct log *log, uint64_t sequence)
{
    const struct machine *machine = log->machine;
    struct log_run *run = log->parity.written;
    enum status status = STATUS_CORRUPT;
    for (uint32_t at = 0; at < DISK_PARITY_SEGMENTS && status == STATUS_CORRUPT; at++) {
        if (machine->block_read(machine->context, offset_of(at), run, sizeof *run) == STATUS_OK &&
            run->raft_id == log->raft_id && run->first_sequence <= sequence &&
            sequence <= run->last_sequence &&
            (uint64_t)run->first_block + run->blocks <= log->region_bytes / LOG_BLOCK) {
            status = repair_in(log, run, sequence);
        }
    }
    return status;
}
