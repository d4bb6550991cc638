
#include "replicate/store/store_private.h"

enum {
    READS_KEPT = 6,          /* from hints, so that a miss seldom waits behind them */
    ABANDONED_NS = 10000000, /* then the buffer of a read that nobody took may be used again */
    SMALL_WORLD_PAGES = 32768,
};

bool reads_create(struct store *store)
{
    const uint32_t long_ones = STORE_READS_MAX / (store->pages_max <= SMALL_WORLD_PAGES ? 8u : 2u);
    for (uint32_t at = 0; at < STORE_READS_MAX; at++) {
        struct store_read *read = &store->reads[at];
        read->store = store;
        read->blocks_max = at < long_ones ? STORE_READ_BLOCKS : 1;
        if (!store_reserve(store, &read->buffer, read->blocks_max, STORE_BLOCK_BYTES)) {
            return false;
        }
    }
    return true;
}

static struct store_read *find(struct store *store, const struct disk_block_reference *reference)
{
    for (struct store_read *read = store->reads; read < store->reads + STORE_READS_MAX; read++) {
        const uint32_t at = reference->slot - read->first_slot;
        if (at < STORE_READ_BLOCKS && (read->unread >> at & 1) != 0 &&
            read->tags[at] == hash64_load(reference->tag)) {
            return read;
        }
    }
    return NULL;
}

bool reads_have(struct store *store, const struct disk_block_reference *reference)
{
    return find(store, reference) != NULL;
}

void reads_forget(struct store *store, const struct disk_block_reference *reference)
{
    for (struct store_read *read; (read = find(store, reference)) != NULL;) {
        read->unread &= ~(1u << (reference->slot - read->first_slot));
    }
}

void reads_forget_all(struct store *store)
{
    for (uint32_t at = 0; at < STORE_READS_MAX; at++) {
        store->reads[at].unread = 0;
    }
}

/* The best is a buffer of the right size, then one that holds nothing. NULL: none is left. */
static struct store_read *choose(struct store *store, uint32_t count, enum read_need need)
{
    const uint64_t now_ns = store_now_ns(store);
    struct store_read *best = NULL;
    unsigned best_rank = 0, usable = 0;
    for (struct store_read *read = store->reads; read < store->reads + STORE_READS_MAX; read++) {
        const bool is_awaited = read->unread != 0 && now_ns - read->ended_ns < ABANDONED_NS;
        if (read->status == STATUS_BUSY || (is_awaited && !store->config.synchronous)) {
            continue;
        }
        const unsigned rank =
            1u + 2u * ((read->blocks_max > 1) == (count > 1)) + (read->unread == 0);
        usable++;
        if (rank > best_rank) {
            best = read;
            best_rank = rank;
        }
    }
    return need == READ_NOW || usable > READS_KEPT ? best : NULL;
}

static void read_done(struct block_request *request, enum status status)
{
    struct store_read *read = request->context;
    read->status = status == STATUS_OK ? STATUS_OK : STATUS_IO_ERROR;
    read->store->completions++;
    read->ended_ns = store_now_ns(read->store);
}

static struct store_read *begin(struct store *store, const struct disk_block_reference *run,
                                uint32_t count, enum read_need need)
{
    const struct machine *machine = store->machine;
    struct store_read *read = choose(store, count, need);
    if (read == NULL) {
        return NULL;
    }
    count = count < read->blocks_max ? count : read->blocks_max;
    read->request = (struct block_request){
        .operation = BLOCK_READ,
        .offset = store_slot_offset(store, run->slot),
        .buffer = read->buffer,
        .bytes = (size_t)count * STORE_BLOCK_BYTES,
        .done = read_done,
        .context = read,
    };
    const enum status status = store->config.synchronous
                                   ? machine->block_read(machine->context, read->request.offset,
                                                         read->buffer, read->request.bytes)
                                   : machine->block_submit(machine->context, &read->request);
    if (status == STATUS_FULL) {
        return NULL;
    }
    for (uint32_t at = 0; at < count; at++) {
        read->tags[at] = hash64_load(run[at].tag);
    }
    read->first_slot = run->slot;
    read->unread = (1u << count) - 1;
    read->status = STATUS_BUSY;
    store->read_blocks += count;
    if (status != STATUS_OK || store->config.synchronous) {
        read_done(&read->request, status);
    }
    return read;
}

enum status reads_get(struct store *store, const struct disk_block_reference *run, uint32_t count,
                      enum read_need need, const uint8_t **sealed)
{
    if (!store_has_slot(store, run->slot)) {
        return STATUS_CORRUPT;
    }
    struct store_read *read = find(store, run);
    read = read != NULL ? read : begin(store, run, count, need);
    if (read != NULL && read->status == STATUS_IO_ERROR &&
        read->request.bytes > STORE_BLOCK_BYTES) {
        read->unread = 0; /* the bad sector may be a neighbour's */
        read = begin(store, run, 1, need);
    }
    if (read == NULL || read->status == STATUS_BUSY) {
        return STATUS_BUSY;
    }
    const uint32_t at = run->slot - read->first_slot;
    if (need == READ_NOW) {
        read->unread &= ~(1u << at);
    }
    *sealed = read->status == STATUS_OK ? read->buffer + (size_t)at * STORE_BLOCK_BYTES
                                        : repairs_rewritten(store, run);
    return *sealed != NULL ? STATUS_OK : STATUS_IO_ERROR;
}

static enum status open_block(const struct store *store, const struct seal_context *context,
                              const struct disk_block_reference *reference, const void *sealed,
                              void *plain)
{
    return seal_open_body(store->config.keys, context, reference->nonce, sealed, STORE_BLOCK_BYTES,
                          reference->tag, plain);
}

enum status reads_open(struct store *store, const struct seal_context *context,
                       const struct disk_block_reference *reference, void *plain)
{
    const uint8_t *sealed;
    const enum status status = reads_get(store, reference, 1, READ_NOW, &sealed);
    return status == STATUS_OK ? open_block(store, context, reference, sealed, plain) : status;
}

enum status reads_open_waiting(struct store *store, const struct seal_context *context,
                               const struct disk_block_reference *reference, void *plain)
{
    const struct machine *machine = store->machine;
    if (!store_has_slot(store, reference->slot)) {
        return STATUS_CORRUPT;
    }
    store->read_blocks++;
    const enum status status =
        machine->block_read(machine->context, store_slot_offset(store, reference->slot),
                            store->scratch, STORE_BLOCK_BYTES);
    return status == STATUS_OK ? open_block(store, context, reference, store->scratch, plain)
                               : status;
}
