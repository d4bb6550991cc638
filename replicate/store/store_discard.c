#include "replicate/store/store_discard.h"

#include "include/machine_log.h"
#include "replicate/store/store_private.h"

enum {
    MS = 1000000,
    /* 8 MiB. A host locks the disk's file while it punches a hole, and the log waits for that. */
    RUN_SLOTS_MAX = 2048,
    STEP_REGIONS = 32,
    PAUSE_MS_MIN = 10,
    PAUSE_MS_MAX = 10000,
    PAUSE_FACTOR = 9,
    FAILURES_MAX = 8, /* in a row */
};

void store_discard_set_policy(struct store *store, struct discard_policy policy)
{
    store->discard.policy = policy;
}

bool discard_overlaps(const struct store *store, uint32_t slot, uint32_t count)
{
    const struct block_request *request = &store->discard.request;
    return store->discard.is_under_way &&
           store_slot_offset(store, slot) < request->offset + request->bytes &&
           request->offset < store_slot_offset(store, slot + count);
}

/* A range that fails is not tried again: it only stays allocated. */
static void request_done(struct block_request *request, enum status status)
{
    struct store *store = request->context;
    struct discard *discard = &store->discard;
    const uint64_t now_ns = store_now_ns(store), most_ns = (uint64_t)PAUSE_MS_MAX * MS;
    const uint64_t pause_ns =
        (now_ns - discard->submitted_ns) * PAUSE_FACTOR + (uint64_t)PAUSE_MS_MIN * MS;
    discard->is_under_way = false;
    discard->next_ns = now_ns + (pause_ns < most_ns ? pause_ns : most_ns);
    discard->failures = status == STATUS_OK ? 0 : discard->failures + 1;
    store->completions++;
    if (discard->failures == FAILURES_MAX) {
        machine_log(store->machine, LOG_WARNING,
                    "page store: the disk refuses discards, so free space stays allocated until "
                    "the node's next start");
    }
}

/* False: the disk's queue is full. */
static bool submit(struct store *store, uint32_t slot, uint32_t count)
{
    struct discard *discard = &store->discard;
    discard->request = (struct block_request){.operation = BLOCK_DISCARD,
                                              .offset = store_slot_offset(store, slot),
                                              .bytes = (size_t)count * STORE_BLOCK_BYTES,
                                              .done = request_done,
                                              .context = store};
    discard->submitted_ns = store_now_ns(store);
    const enum status status =
        store->machine->block_submit(store->machine->context, &discard->request);
    discard->is_under_way = status == STATUS_OK;
    if (status != STATUS_OK && status != STATUS_FULL) {
        request_done(&discard->request, status);
    }
    return status != STATUS_FULL;
}

/* How many slots from `slot` on may be discarded, up to `count_max`. */
static uint32_t measure_run(const struct slots *slots, uint32_t slot, uint32_t count_max)
{
    uint32_t count = 0;
    while (count < count_max && slots_is_free(slots, slot + count) &&
           slots_is_due(slots, slot + count)) {
        count++;
    }
    return count;
}

/* A region with a part of the reserve stays due, as a later sweep may find a lower reserve. */
static void advance(struct store *store, uint32_t count)
{
    struct discard *discard = &store->discard;
    for (; count > 0; count--, discard->cursor++) {
        if (discard->cursor % SLOTS_PER_REGION != 0 && discard->cursor != store->slots.count) {
            continue;
        }
        if (!discard->is_in_reserve) {
            slots_end_due(&store->slots, discard->cursor);
        }
        discard->is_in_reserve = false;
    }
}

/* Continue to the end of the cursor's region. False: a request ends this step. */
static bool sweep_region(struct store *store)
{
    struct discard *discard = &store->discard;
    const uint32_t end =
        discard->cursor + SLOTS_PER_REGION - (discard->cursor - 1) % SLOTS_PER_REGION;
    const bool reserves = discard->reserved < discard->policy.reserve_slots;
    while (discard->cursor < end) {
        const uint32_t count = measure_run(&store->slots, discard->cursor,
                                           reserves ? end - discard->cursor : RUN_SLOTS_MAX);
        if (count < discard->policy.run_slots_min) {
            advance(store, count > 0 ? count : 1);
        } else if (reserves) {
            discard->reserved += count;
            discard->is_in_reserve = true;
            advance(store, count);
        } else {
            advance(store, submit(store, discard->cursor, count) ? count : 0);
            return false;
        }
    }
    return true;
}

void store_discard_step(struct store *store)
{
    struct discard *discard = &store->discard;
    if (store_discard_deadline_ns(store) == UINT64_MAX) {
        return;
    }
    const uint64_t now_ns = store_now_ns(store);
    if (now_ns < discard->next_ns) {
        return;
    }
    discard->next_ns = now_ns + (uint64_t)PAUSE_MS_MIN * MS;
    for (unsigned regions = 0; discard->cursor != 0; regions++) {
        discard->cursor = slots_next_due(&store->slots, discard->cursor);
        if (discard->cursor != 0 && (regions == STEP_REGIONS || !sweep_region(store))) {
            return;
        }
    }
    if (store->slots.has_freed) {
        slots_age(&store->slots);
        discard->cursor = 1;
        discard->reserved = 0;
        discard->next_ns = now_ns + (uint64_t)discard->policy.period_ms * MS;
    }
}

uint64_t store_discard_deadline_ns(const struct store *store)
{
    const struct discard *discard = &store->discard;
    if (!store->machine->can_discard || (discard->cursor == 0 && !store->slots.has_freed) ||
        discard->is_under_way || discard->failures >= FAILURES_MAX) {
        return UINT64_MAX;
    }
    const bool knows_free_slots = store->ledger.state == LEDGER_READY && !discard->awaits_commit &&
                                  !(store->ledger.leaks && store->upkeep.survey_wanted);
    return knows_free_slots && !store->failed && store_broken(store) == NULL ? discard->next_ns
                                                                             : UINT64_MAX;
}
