/* Nodes share when the world was last available (replicate/world/clock/world_outage.h), because an
 * idle world has no epochs that could record it. Nothing is sent for a world without a limit. */
#ifndef EIDOLON_REPLICATE_NODE_OUTAGE_H
#define EIDOLON_REPLICATE_NODE_OUTAGE_H

#include <stdint.h>

#include "include/status.h"

enum { OUTAGE_REPORT_MS = 50 }; /* an outage may be overestimated by twice that */

struct node;
struct peers_message;

struct node_outage {
    uint64_t reported_ns;     /* the time that peers were sent last */
    uint64_t events_since_ns; /* the start of the current minute */
    uint32_t events;          /* in that minute */
};

/* After the world has resumed, and its wall clock was steered. */
void node_outage_resumed(struct node *node);
void node_outage_tick(struct node *node);
uint64_t node_outage_deadline_ns(const struct node *node);
/* To a peer that has connected, after the clocks. */
void node_outage_report(struct node *node, unsigned peer);
/* NODE_MESSAGE_AVAILABLE. INVALID: it has a wrong size. */
MUST_CHECK enum status node_outage_message(struct node *node, unsigned peer,
                                           const struct peers_message *message);
/* ABI_CALL_OUTAGE_EVENT. `text` is printable ASCII. */
int64_t node_outage_event(struct node *node, const char *text);

#endif
