/* The scenarios `follow` and `follow-rewinds`: the reader of `backup --follow` runs beside all
 * faults, with torn reads and long pauses. cluster-sim/tail/tail.h has its three invariants. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster-sim/sim/script.h"
#include "cluster-sim/tail/tail.h"
#include "include/agent/management.h"
#include "include/disk/hash64.h"
#include "replicate/node/node_internal.h"

enum { ROUND_MS = 600, PAUSE_MS = 8000, TORN_PERCENT = 3, LEVEL_MS = 60000, LAG_MS_MAX = 2000 };

static struct reader {
    struct sim *sim; /* NULL: it does not run */
    struct tail tail;
    struct sim_node *node;
    struct disk_superblock superblock;
    struct seal_keys keys;
    char answer[MANAGEMENT_ANSWER_BYTES_MAX];
    uint64_t epoch, streams, deltas;
    uint64_t committed, *commit_ns; /* the highest epoch; by epoch */
    size_t commit_count;
} reader;

void sim_follow_note_commit(struct sim *sim, uint64_t epoch)
{
    for (; reader.sim != NULL && reader.committed < epoch; reader.committed++) {
        reader.commit_ns =
            sim_slot(reader.commit_ns, &reader.commit_count, epoch, sizeof *reader.commit_ns);
        reader.commit_ns[reader.committed + 1] = sim->now_ns;
    }
}

/* --- For struct tail_ops --- */

static uint64_t now_ms(void *sim)
{
    return ((struct sim *)sim)->now_ns / SIM_MS;
}

/* Any node, also one that is cut off or far behind. */
static bool open_node(void *context, struct tail_disk *disk)
{
    struct sim *sim = context;
    reader.node = &sim->nodes[1 + sim_below(sim, sim->node_count)];
    if (!sim_serving(reader.node)) {
        return false;
    }
    reader.superblock = *store_superblock(reader.node->node->store);
    reader.keys = reader.node->node->keys;
    *disk = (struct tail_disk){&reader.superblock, &reader.keys};
    return true;
}

static void take_line(void *context, const char *line)
{
    const size_t bytes = strlen(reader.answer);
    (void)context;
    (void)snprintf(reader.answer + bytes, sizeof reader.answer - bytes, "%s\n", line);
}

static const char *ask(void *context, const char *line)
{
    struct sim *sim = context;
    struct node *node = reader.node->node;
    if (!sim_serving(reader.node) || reader.node->frozen_until_ns > sim->now_ns) {
        return NULL;
    }
    const uint64_t before = hash64(0, node, sizeof *node);
    reader.answer[0] = 0;
    node_management_line(node, line, strlen(line), take_line, NULL);
    if (hash64(0, node, sizeof *node) != before) {
        sim_fail(sim, SIM_EXIT_INVARIANT + SIM_UNFELT, "UNFELT `%s` has changed node %u", line,
                 reader.node->number);
    }
    return reader.answer;
}

static enum status read_disk(void *context, uint64_t offset, void *buffer, size_t bytes)
{
    struct sim *sim = context;
    memcpy(buffer, reader.node->disk.bytes + offset, bytes);
    if (!sim->healed && sim_chance(sim, TORN_PERCENT)) {
        const size_t from = sim_below(sim, bytes);
        memset((uint8_t *)buffer + from, 0, bytes - from);
    }
    return STATUS_OK;
}

static void check_committed(struct sim *sim, uint64_t epoch, uint64_t digest)
{
    const uint64_t known = epoch < sim->digest_count ? sim->digests[epoch] : 0;
    if (epoch > reader.committed || (known != 0 && known != digest)) {
        sim_fail(sim, SIM_EXIT_INVARIANT + SIM_PREFIX,
                 "PREFIX epoch %llu from node %u is not committed", (unsigned long long)epoch,
                 reader.node->number);
    }
    reader.epoch = epoch;
}

static void begin(void *sim)
{
    sim_note(sim, reader.node->number, "a stream begins");
    check_committed(sim, reader.tail.epoch, reader.tail.digest);
    reader.streams++;
}

static bool take(void *sim, const struct delta *delta)
{
    if (delta->epoch != reader.epoch + 1) {
        sim_fail(sim, SIM_EXIT_INVARIANT + SIM_PREFIX, "PREFIX epoch %llu follows %llu",
                 (unsigned long long)delta->epoch, (unsigned long long)reader.epoch);
    }
    check_committed(sim, delta->epoch, delta->digest);
    reader.deltas++;
    return true;
}

/* --- The run --- */

static void poll(struct sim *sim)
{
    (void)tail_poll(&reader.tail);
    if (reader.streams > 0 && reader.epoch < reader.committed &&
        (int64_t)reader.tail.complete_ms > (int64_t)(reader.commit_ns[reader.epoch + 1] / SIM_MS)) {
        sim_fail(sim, SIM_EXIT_INVARIANT + SIM_HONEST,
                 "HONEST by node %u epoch %llu has all until %llu ms, but the next was committed "
                 "at %llu ms",
                 reader.node->number, (unsigned long long)reader.epoch,
                 (unsigned long long)reader.tail.complete_ms,
                 (unsigned long long)(reader.commit_ns[reader.epoch + 1] / SIM_MS));
    }
}

static bool is_level(struct sim *sim)
{
    poll(sim);
    return reader.epoch == reader.committed && now_ms(sim) - reader.tail.complete_ms < LAG_MS_MAX;
}

void sim_follow_run(struct sim *sim)
{
    static const struct tail_ops ops = {now_ms, open_node, ask, read_disk, begin, take};
    reader = (struct reader){.sim = sim, .tail = {.ops = &ops, .context = sim}};
    while (sim->failed == 0 && sim->now_ns < sim->end_ns) {
        poll(sim);
        script_pass_ms(sim, 1 + sim_below(sim, sim_chance(sim, 1) ? PAUSE_MS : ROUND_MS));
    }
    sim_faults_heal(sim);
    script_await(sim, is_level, LEVEL_MS, "the reader of the log becomes level");
    printf("seed %llu: the reader took %llu of %llu epochs, in %llu streams\n",
           (unsigned long long)sim->seed, (unsigned long long)reader.deltas,
           (unsigned long long)reader.committed, (unsigned long long)reader.streams);
    free(reader.commit_ns);
    reader = (struct reader){0};
}
