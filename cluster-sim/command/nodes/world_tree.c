#include "cluster-sim/command/nodes/world_tree.h"

#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/disks/page_rescue.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/nodes/world_take.h"
#include "cluster-sim/command/state/disk.h"

enum {
    FIRST_LOOK_MS = 500,
    SILENCE_MS = 12000, /* the watchdog ends a system call after 10 s */
    PAUSE_MS = 200,     /* after a connection that has failed at once */
};

struct reading {
    const char *what;
    world_tree_reader *reader;
    void *context;
    enum outcome outcome;
};

static enum status read_page(void *source, uint32_t page, uint8_t *content)
{
    return world_source_read(source, page, content);
}

static bool is_lost(void *context, uint32_t page)
{
    const struct world_source *source = context;
    return page_rescue_lost_count(source->rescue) > 0 &&
           (page_rescue_lost(source->rescue)[page / 64] >> page % 64 & 1) != 0;
}

/* *failed: a failure is reported. */
static enum status read_memory(struct reading *reading, const struct stored_memory *memory,
                               const struct world_source *source, bool *failed)
{
    struct stored_tree *tree = stored_tree_open(memory);
    enum status status = STATUS_NO_MEMORY;
    if (tree != NULL) {
        reading->outcome = reading->reader(reading->context, tree, source);
        status = stored_tree_status(tree);
        stored_tree_close(tree);
    }
    *failed = status == STATUS_NO_MEMORY || status == STATUS_FULL;
    if (*failed) {
        (void)outcome_fail(OUTCOME_FAILED, "%s failed: %s", reading->what,
                           status == STATUS_NO_MEMORY
                               ? "this machine is out of memory"
                               : "the world's file tree is damaged, and has no end; `get` smaller "
                                 "parts of it, or use an earlier restore point");
    }
    return status;
}

/* For struct world_taker. */
static enum status read_source(void *reading, struct world_source *source, bool *failed)
{
    const struct stored_memory memory = {source, source->pages.pages_max, read_page, is_lost};
    return read_memory(reading, &memory, source, failed);
}

enum outcome world_tree_read_memory(const struct stored_memory *memory, const char *what,
                                    world_tree_reader *reader, void *context)
{
    struct reading reading = {.what = what, .reader = reader, .context = context};
    bool failed;
    const enum status status = read_memory(&reading, memory, NULL, &failed);
    if (status == STATUS_OK) {
        return reading.outcome;
    }
    return failed ? OUTCOME_FAILED
                  : outcome_fail(OUTCOME_FAILED, "%s failed: %s", what, status_sentence(status));
}

enum outcome world_tree_read(struct cluster *cluster, const char *what, uint64_t point,
                             world_tree_reader *reader, void *context)
{
    struct reading reading = {.what = what, .reader = reader, .context = context};
    const struct world_taker taker = {
        .what = what, .point = point, .read = read_source, .context = &reading};
    if (secrets_prepare() != 0) {
        return outcome_fail(OUTCOME_FAILED, "the cryptography library cannot be initialized");
    }
    const enum outcome outcome = world_take(cluster, &taker);
    return outcome == OUTCOME_OK ? reading.outcome : outcome;
}

bool world_is_unresponsive(const struct cluster *cluster)
{
    static struct cluster_status status;
    status_ask_background(&status);
    if (system_answers(status.attach_port, FIRST_LOOK_MS)) {
        return false;
    }
    for (const uint64_t deadline_ms = clock_ms() + SILENCE_MS;; sleep_ms(PAUSE_MS)) {
        status_collect(cluster, &status);
        if (status.host == 0 || !status.background_alive) {
            return false;
        }
        if (strcmp(status.world_state, "stopped") == 0 || clock_ms() >= deadline_ms) {
            return true;
        }
        if (system_answers(status.attach_port, SILENCE_MS)) {
            return false;
        }
    }
}
