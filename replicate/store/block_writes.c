#include <string.h>

#include "include/check.h"
#include "replicate/store/store_private.h"

/* A block's nonce encodes its age, so that no format needs a field for it. */
struct nonce {
    uint64_t life;
    uint32_t era;
    uint8_t random[12]; /* seal_body may replace the last byte */
};
static_assert(sizeof(struct nonce) == SEAL_NONCE_BYTES, "no padding");

bool writes_create(struct store *store, uint32_t fresh_max)
{
    struct writes *writes = &store->writes;
    for (uint32_t at = 0; at < STORE_REQUESTS_MAX; at++) {
        struct store_batch *batch = &writes->batches[at];
        batch->store = store;
        if (!store_reserve(store, &batch->buffer, STORE_BATCH_BLOCKS, STORE_BLOCK_BYTES)) {
            return false;
        }
    }
    writes->fresh_max = fresh_max;
    return store_reserve(store, &writes->fresh, fresh_max, sizeof *writes->fresh);
}

void writes_begin(struct store *store)
{
    struct writes *writes = &store->writes;
    if (writes->era++ == 0) {
        /* With the sequence, lives differ even where entropy repeats. */
        store->machine->entropy(store->machine->context, &writes->life, sizeof writes->life);
        writes->life = hash64(store->sequence_seen, &writes->life, sizeof writes->life);
    }
    CHECK(writes->era != 0);
    writes->fresh_count = 0;
    writes->failed = false;
}

uint32_t writes_birth(const struct store *store, const uint8_t nonce[SEAL_NONCE_BYTES])
{
    struct nonce fields;
    memcpy(&fields, nonce, sizeof fields);
    return store->writes.era != 0 && fields.life == store->writes.life ? fields.era : 0;
}

static struct store_batch *free_batch(struct writes *writes)
{
    for (uint32_t at = 0; at < STORE_REQUESTS_MAX; at++) {
        if (writes->batches[at].state == BATCH_FREE) {
            return &writes->batches[at];
        }
    }
    return NULL;
}

static bool filling_has_room(const struct store *store)
{
    const struct store_batch *batch = store->writes.filling;
    return batch != NULL && batch->used < STORE_BATCH_BLOCKS &&
           slots_is_free(&store->slots, batch->first_slot + batch->used);
}

bool writes_have_room(struct store *store)
{
    return filling_has_room(store) ||
           (store_free_slots(store) > 0 && free_batch(&store->writes) != NULL);
}

uint8_t *writes_take(struct store *store, enum seal_kind kind, uint32_t *slot)
{
    struct writes *writes = &store->writes;
    if (!filling_has_room(store)) {
        writes_end(store);
        writes->filling = free_batch(writes);
        CHECK(writes->filling != NULL);
        writes->filling->state = BATCH_FILLING;
        writes->filling->first_slot = slots_choose(&store->slots);
        writes->filling->used = 0;
    }
    struct store_batch *batch = writes->filling;
    *slot = batch->first_slot + batch->used;
    (kind == SEAL_PAGE || kind == SEAL_MAP_NODE ? slots_own : slots_take)(&store->slots, *slot);
    CHECK(writes->fresh_count < writes->fresh_max);
    writes->fresh[writes->fresh_count++] = *slot;
    return batch->buffer + (size_t)batch->used++ * STORE_BLOCK_BYTES;
}

void writes_draw_nonce(const struct store *store, uint8_t out[SEAL_NONCE_BYTES])
{
    struct nonce nonce = {.life = store->writes.life, .era = store->writes.era};
    store->machine->entropy(store->machine->context, nonce.random, sizeof nonce.random);
    memcpy(out, &nonce, sizeof nonce);
}

bool writes_seal(struct store *store, const struct seal_context *context, const void *plain,
                 struct disk_block_reference *out)
{
    if (!writes_have_room(store)) {
        return false;
    }
    uint8_t *sealed = writes_take(store, context->kind, &out->slot);
    writes_draw_nonce(store, out->nonce);
    out->reserved = 0;
    seal_body(store->config.keys, context, out->nonce, plain, STORE_BLOCK_BYTES, sealed, out->tag);
    return true;
}

static void batch_done(struct block_request *request, enum status status)
{
    struct store_batch *batch = request->context;
    batch->state = BATCH_FREE;
    batch->store->writes.failed |= status != STATUS_OK;
    batch->store->writes.under_way--;
    batch->store->completions++;
}

static void close_filling(struct writes *writes)
{
    if (writes->filling != NULL) {
        writes->filling->state = BATCH_READY;
        writes->filling = NULL;
        writes->under_way++;
    }
}

void writes_submit(struct store *store)
{
    if (!filling_has_room(store)) {
        close_filling(&store->writes);
    }
    for (uint32_t at = 0; at < STORE_REQUESTS_MAX; at++) {
        struct store_batch *batch = &store->writes.batches[at];
        if (batch->state != BATCH_READY ||
            discard_overlaps(store, batch->first_slot, batch->used)) {
            continue;
        }
        batch->request = (struct block_request){
            .operation = BLOCK_WRITE,
            .offset = store_slot_offset(store, batch->first_slot),
            .buffer = batch->buffer,
            .bytes = (size_t)batch->used * STORE_BLOCK_BYTES,
            .done = batch_done,
            .context = batch,
        };
        enum status status = store->machine->block_submit(store->machine->context, &batch->request);
        if (status == STATUS_FULL) {
            return;
        }
        batch->state = BATCH_IN_FLIGHT;
        store->written_bytes += batch->request.bytes;
        if (status != STATUS_OK) {
            batch_done(&batch->request, status);
        }
    }
}

void writes_end(struct store *store)
{
    close_filling(&store->writes);
    writes_submit(store);
}

void writes_undo(struct store *store)
{
    struct writes *writes = &store->writes;
    close_filling(writes);
    for (uint32_t at = 0; at < STORE_REQUESTS_MAX; at++) {
        if (writes->batches[at].state == BATCH_READY) {
            writes->batches[at].state = BATCH_FREE;
            writes->under_way--;
        }
    }
    while (writes->fresh_count > 0) {
        slots_free(&store->slots, writes->fresh[--writes->fresh_count]);
    }
}
