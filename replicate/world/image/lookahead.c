#include "replicate/world/image/lookahead.h"

#include "include/check.h"
#include "replicate/limits.h"

#define NO_BATCH UINT32_MAX

static_assert(3 * LOOKAHEAD_JOBS <= MACHINE_JOBS_MAX, "captures, delta parts and checkpoints");

enum slot_state { SLOT_EMPTY, SLOT_SUBMITTED, SLOT_DONE, SLOT_DONE_HERE };

struct slot {
    struct machine_job *job;
    enum slot_state state;
    uint32_t batch; /* NO_BATCH: of an earlier series */
};

struct lookahead {
    const struct machine *machine;
    const struct lookahead_kind *kind;
    void *owner;
    struct slot slots[LOOKAHEAD_JOBS]; /* by batch, as a ring */
    uint32_t batches;
    uint32_t next;    /* the first batch that was not offered yet */
    uint32_t current; /* the last that was asked for */
    const void *result;
    uint64_t count;
};

enum status lookahead_create(const struct machine *machine, const struct lookahead_kind *kind,
                             void *owner, struct lookahead **out)
{
    if (machine->job_submit == NULL) {
        *out = NULL;
        return STATUS_OK;
    }
    struct lookahead *ahead = machine->reserve(machine->context, sizeof *ahead, 64);
    if (ahead == NULL) {
        return STATUS_NO_MEMORY;
    }
    *ahead = (struct lookahead){.machine = machine, .kind = kind, .owner = owner};
    for (struct slot *slot = ahead->slots; slot < ahead->slots + LOOKAHEAD_JOBS; slot++) {
        slot->job = machine->reserve(machine->context, kind->job_bytes, 64);
        if (slot->job == NULL) {
            return STATUS_NO_MEMORY;
        }
        slot->job->run = kind->run;
    }
    *out = ahead;
    return STATUS_OK;
}

/* False: another core is running its job. */
static bool reclaim(const struct lookahead *ahead, struct slot *slot)
{
    static const enum slot_state states[] = {[MACHINE_JOB_NOT_BEGUN] = SLOT_EMPTY,
                                             [MACHINE_JOB_RUNNING] = SLOT_SUBMITTED,
                                             [MACHINE_JOB_DONE] = SLOT_DONE};
    if (slot->state == SLOT_SUBMITTED) {
        slot->state = states[ahead->machine->job_reclaim(ahead->machine->context, slot->job)];
    }
    return slot->state != SLOT_SUBMITTED;
}

void lookahead_begin(struct lookahead *ahead, uint32_t batches)
{
    if (ahead == NULL) {
        return;
    }
    for (struct slot *slot = ahead->slots; slot < ahead->slots + LOOKAHEAD_JOBS; slot++) {
        (void)reclaim(ahead, slot);
        slot->batch = NO_BATCH;
    }
    ahead->batches = batches >= ahead->kind->batches_min ? batches : 0;
    ahead->next = 0;
    ahead->current = NO_BATCH;
}

static void offer_following(struct lookahead *ahead)
{
    uint32_t batch = ahead->next > ahead->current ? ahead->next : ahead->current + 1;
    for (; batch < ahead->batches && batch < ahead->current + LOOKAHEAD_JOBS; batch++) {
        struct slot *slot = &ahead->slots[batch % LOOKAHEAD_JOBS];
        if (reclaim(ahead, slot) && ahead->kind->prepare(ahead->owner, slot->job, batch)) {
            slot->batch = batch;
            slot->state = SLOT_SUBMITTED;
            ahead->machine->job_submit(ahead->machine->context, slot->job);
        }
    }
    ahead->next = batch;
}

/* Runs a later job that nobody has begun. False: there is none. */
static bool help(struct lookahead *ahead)
{
    for (uint32_t batch = ahead->current + 1; batch < ahead->next; batch++) {
        struct slot *slot = &ahead->slots[batch % LOOKAHEAD_JOBS];
        if (slot->batch == batch && reclaim(ahead, slot) && slot->state == SLOT_EMPTY) {
            slot->job->run(slot->job);
            slot->state = SLOT_DONE_HERE;
            return true;
        }
    }
    return false;
}

static const void *collect(struct lookahead *ahead)
{
    struct slot *slot = &ahead->slots[ahead->current % LOOKAHEAD_JOBS];
    if (slot->batch != ahead->current) {
        return NULL;
    }
    for (unsigned helps = 0; !reclaim(ahead, slot); helps++) {
        if (helps == LOOKAHEAD_HELPS_MAX || !help(ahead)) {
            return NULL;
        }
    }
    ahead->count += slot->state == SLOT_DONE;
    return slot->state != SLOT_EMPTY ? slot->job : NULL;
}

const void *lookahead_get(struct lookahead *ahead, uint32_t batch)
{
    if (ahead == NULL || batch >= ahead->batches) {
        return NULL;
    }
    if (batch != ahead->current) {
        CHECK(ahead->current == NO_BATCH || batch > ahead->current);
        ahead->current = batch;
        offer_following(ahead);
        ahead->result = collect(ahead);
    }
    return ahead->result;
}

uint64_t lookahead_count(const struct lookahead *ahead)
{
    return ahead != NULL ? ahead->count : 0;
}
