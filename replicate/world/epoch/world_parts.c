/* Encrypting the parts of a finished delta, in the loop or by jobs ahead of it. Each attempt has
 * its own nonce. */
#include "include/machine_cores.h"
#include "replicate/world/world_internal.h"

struct part_job {
    struct machine_job job;
    const struct seal_keys *keys;
    unsigned method; /* seal_keys_method */
    const uint8_t *delta;
    struct group_entry entry;
    _Alignas(64) uint8_t body[DELTA_PART_BYTES_MAX];
};

static void describe(const struct world *world, uint32_t part, struct group_entry *entry)
{
    const size_t left = world->delta_bytes - (size_t)part * DELTA_PART_BYTES_MAX;
    *entry = (struct group_entry){
        .type = GROUP_ENTRY_EPOCH,
        .world = WORLD_NUMBER,
        .epoch = world_newest_flight(world)->epoch,
        .part = part,
        .parts = world->parts,
        .bytes = left < DELTA_PART_BYTES_MAX ? (uint32_t)left : DELTA_PART_BYTES_MAX,
    };
    world->machine->entropy(world->machine->context, entry->nonce, sizeof entry->nonce);
}

static void encrypt_part(const struct seal_keys *keys, const uint8_t *delta,
                         struct group_entry *entry, uint8_t *body)
{
    const struct seal_context context =
        seal_context_delta(entry->world, entry->epoch, entry->part, entry->parts);
    seal_body(keys, &context, entry->nonce, delta + (size_t)entry->part * DELTA_PART_BYTES_MAX,
              entry->bytes, body, entry->tag);
    entry->check = hash64(entry->epoch, body, entry->bytes);
}

static bool prepare(void *owner, struct machine_job *base, uint32_t part)
{
    const struct world *world = owner;
    struct part_job *job = (struct part_job *)base;
    job->keys = world->keys;
    job->method = seal_keys_method(world->keys);
    job->delta = world->delta_buffer;
    describe(world, part, &job->entry);
    return true;
}

static void run(struct machine_job *base)
{
    struct part_job *job = (struct part_job *)base;
    encrypt_part(job->keys, job->delta, &job->entry, job->body);
}

enum status world_parts_create(struct world *world)
{
    static const struct lookahead_kind kind = {sizeof(struct part_job), LOOKAHEAD_PARTS_MIN,
                                               prepare, run};
    return lookahead_create(world->machine, &kind, world, &world->parts_ahead);
}

void world_parts_seal_next(struct world *world)
{
    const struct part_job *job = lookahead_get(world->parts_ahead, world->parts_submitted);
    if (job != NULL && job->method == seal_keys_method(world->keys)) {
        world->part_entry = job->entry;
        world->part_body = job->body;
        return;
    }
    describe(world, world->parts_submitted, &world->part_entry);
    world->part_body = world->part_buffer;
    /* No page is frozen, so the faults of other cores leave the delta alone. */
    struct machine_cores *cores = world->machine->cores;
    if (cores != NULL) {
        cores->unlock(cores);
    }
    encrypt_part(world->keys, world->delta_buffer, &world->part_entry, world->part_buffer);
    if (cores != NULL) {
        cores->lock(cores);
    }
}

uint64_t world_jobs_count(const struct world *world)
{
    return lookahead_count(world->parts_ahead);
}
