#include <string.h>

#include "replicate/node/node_internal.h"

#define LAST_WORDS "a page in memory no longer has the hash it was captured with"

static void report(struct node *node, const char *finding)
{
    node->memory.pass_is_clean = false;
    node_condition_forget(node, CONDITION_MEMORY_ERRORS); /* each finding is an event */
    node_condition_raise(node, CONDITION_MEMORY_ERRORS, "on node %u %s",
                         (unsigned)node->boot->node_number, finding);
}

void node_memory_start(struct node *node)
{
    if (strstr(node->last_words, LAST_WORDS) != NULL) {
        report(node, "a bit flipped in RAM, so it restarted from its disk");
    }
}

void node_memory_fail(struct node *node)
{
    node_restart(node, LAST_WORDS);
}

void node_memory_scrub_now(struct node *node)
{
    struct node_memory *memory = &node->memory;
    if (!memory->scrubs_fast) {
        memory->cursor = 0;
        memory->scrubs_fast = memory->pass_is_clean = true;
    }
}

static void report_findings(struct node *node)
{
    struct node_memory *memory = &node->memory;
    struct image_facts facts;
    image_facts(world_image(node->world), &facts);
    if (facts.dropped_frames != memory->dropped_frames) {
        report(node, "a page in memory was damaged, and is read again from the disk");
    }
    if (facts.unseen_writes != memory->unseen_writes) {
        report(node, "a page changed without a dirty bit; it uses none until it restarts");
    }
    memory->dropped_frames = facts.dropped_frames;
    memory->unseen_writes = facts.unseen_writes;
}

static void scrub_step(struct node *node, uint64_t now_ns)
{
    struct node_memory *memory = &node->memory;
    struct image *image = world_image(node->world);
    const unsigned pages = memory->scrubs_fast ? NODE_SCRUB_STEP_PAGES : 1;
    enum status status = STATUS_OK;
    for (unsigned done = 0; done < pages && status == STATUS_OK; done++) {
        status = image_scrub_step(image, &memory->cursor);
    }
    report_findings(node);
    if (!memory->scrubs_fast || status == STATUS_BUSY) {
        memory->due_ns = now_ns + NODE_SCRUB_INTERVAL_MS * 1000000ull;
        return;
    }
    memory->due_ns = now_ns + replicate_step_ns(now_ns, node_now_ns(node)) * STORE_PACE_HURRY;
    memory->scrubs_fast = status != STATUS_EMPTY;
    if (status == STATUS_EMPTY && memory->pass_is_clean && !image_is_damaged(image)) {
        node_condition_clear(node, CONDITION_MEMORY_ERRORS, "the RAM of node %u has passed a scrub",
                             (unsigned)node->boot->node_number);
    }
}

void node_memory_tick(struct node *node)
{
    const uint64_t now_ns = node_now_ns(node);
    if (now_ns >= node->memory.due_ns) {
        scrub_step(node, now_ns);
    }
    if (image_is_damaged(world_image(node->world))) {
        node_memory_fail(node);
    }
}

/* The slow scrub runs while the node is awake anyway. */
uint64_t node_memory_deadline_ns(const struct node *node)
{
    return node->memory.scrubs_fast ? node->memory.due_ns : UINT64_MAX;
}
