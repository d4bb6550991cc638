#include "replicate/node/disk/retry.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "replicate/node/node_internal.h"

#define SECOND_NS 1000000000ull
#define LAST_WORDS "its disk had refused a write, and accepts it now; restart "

static bool awaits_disk(const struct node *node)
{
    return node->machine->block_retry != NULL && !node->restarting &&
           (node->disk == STORE_DISK_FAILED ||
            (node->disk == STORE_DISK_OK && group_disk_failed(node->group)));
}

static void begin_waiting(struct node *node, uint64_t now_ns)
{
    struct node_disk_retry *retry = &node->disk_retry;
    if (now_ns - node->started_ns < DISK_RETRY_STEADY_S * SECOND_NS &&
        strncmp(node->last_words, LAST_WORDS, strlen(LAST_WORDS)) == 0) {
        retry->restarts = (unsigned)strtoul(node->last_words + strlen(LAST_WORDS), NULL, 10);
    }
    const unsigned doublings =
        retry->restarts < DISK_RETRY_DOUBLINGS_MAX ? retry->restarts : DISK_RETRY_DOUBLINGS_MAX;
    retry->due_ns = now_ns + (DISK_RETRY_S * SECOND_NS << doublings);
}

void node_disk_retry_tick(struct node *node)
{
    struct node_disk_retry *retry = &node->disk_retry;
    char words[sizeof LAST_WORDS + 16];
    if (!awaits_disk(node)) {
        return;
    }
    const uint64_t now_ns = node_now_ns(node);
    if (retry->due_ns == 0) {
        begin_waiting(node, now_ns);
    }
    if (now_ns < retry->due_ns) {
        return;
    }
    /* The store must not write beside the retry. */
    node_stand_aside(node, STORE_DISK_FAILED, NODE_WRITE_FAILED);
    if (node->machine->block_retry(node->machine->context) == STATUS_OK) {
        (void)snprintf(words, sizeof words, LAST_WORDS "%u", retry->restarts + 1);
        node_restart(node, words);
    }
    retry->due_ns = node_now_ns(node) + DISK_RETRY_S * SECOND_NS;
}

uint64_t node_disk_retry_deadline_ns(const struct node *node)
{
    return awaits_disk(node) ? node->disk_retry.due_ns : UINT64_MAX;
}
