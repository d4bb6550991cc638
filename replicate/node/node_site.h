/* Suspends a world that another site has taken over (docs/sites.md). The service that sends the far
 * copy looks for a take-over, and tells any node its finding, which that passes on to its peers.
 *
 * 1. The suspension is an epoch. So it outlasts failovers and power failures, and all nodes keep
 *    their quorum. The world's address is free meanwhile.
 * 2. A node that has heard the service within a day notes that on its disk. After a start of the
 *    whole cluster it resumes the world only on the finding SITE_CLEAR, or SITE_CHECK_S after it
 *    first had a majority.
 * 3. A node that has seen the world run never waits, so no failover does. */
#ifndef EIDOLON_REPLICATE_NODE_SITE_H
#define EIDOLON_REPLICATE_NODE_SITE_H

#include <stdbool.h>
#include <stdint.h>

#include "include/status.h"

struct node;
struct node_answer;
struct peers_message;

struct node_site {
    bool is_watched;   /* as on the disk */
    bool awaits_check; /* rule 2 */
    bool is_taken;     /* this leader has yet to commit the suspension */
    uint64_t heard_ns, check_until_ns;
};

/* When the disk is open. */
void node_site_start(struct node *node);

/* The management port's request `site`, and the same from a peer. INVALID: it is malformed. */
void node_site_command(struct node *node, const struct node_answer *answer, const char *finding);
MUST_CHECK enum status node_site_message(struct node *node, unsigned peer,
                                         const struct peers_message *message);

/* The line `site` of the status. */
void node_site_say_status(const struct node *node, const struct node_answer *answer);

/* Does this node host a world that a take-over has suspended? */
bool node_site_is_suspended(const struct node *node);
/* False: the leader waits for the check, or for the world's address. */
bool node_site_allows_resume(const struct node *node);

/* In each turn of the loop, before the world runs. */
void node_site_tick(struct node *node);
uint64_t node_site_deadline_ns(const struct node *node);

#endif
