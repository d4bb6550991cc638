/* The leader's side of include/abi/crashes.h. Part of struct keeper; called from the event loop.
 *
 * The list of restore points says how far a request has come, so a new leader continues it. */
#ifndef EIDOLON_REPLICATE_KEEPER_CRASH_H
#define EIDOLON_REPLICATE_KEEPER_CRASH_H

#include <stdbool.h>
#include <stdint.h>

struct node;

struct keeper_crash {
    uint64_t idle_since_ns; /* since when the world has seen no pending request; else 0 */
    uint32_t replaced;      /* by the last request, and not reported yet; 0: none */
    struct keeper_crash_events {
        uint64_t since_ns; /* the current minute began then */
        uint32_t count;
    } crashes, losses;
};

/* ABI_CALL_CRASH_POINT, with its arguments and result. */
int64_t keeper_crash_point(struct node *node, uint64_t epoch, uint64_t spared);
/* ABI_CALL_CRASH_EVENT. `text` is printable ASCII. */
int64_t keeper_crash_event(struct node *node, const char *text, bool is_loss);

#endif
