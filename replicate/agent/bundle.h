/* `agent bundle`: replaces a bare-metal node's store and keys. Its kernel stays.
 *
 * The store's blocks are staged in batches at the end of `data`, and the keys in the settings
 * (state_format.h). Each transition is one write of the settings:
 *
 *   from     by                               to       the store
 *   NONE     upload, read back, `done`        STAGED   old
 *   STAGED   `drop`, or another upload        NONE     old
 *   STAGED   `take`; the new keys apply       COPYING  undefined
 *   COPYING  the copy ends                    NONE     new
 *   COPYING  a batch is unreadable            NONE     blank; the owner sends the bundle again
 *
 * The node runs only in NONE. The copy never writes to the batches, so each boot repeats it. */
#ifndef EIDOLON_REPLICATE_AGENT_BUNDLE_H
#define EIDOLON_REPLICATE_AGENT_BUNDLE_H

#include "replicate/agent/request.h"

/* Reserve memory, and resume a copy. NO_MEMORY. */
MUST_CHECK enum status builtin_bundle_init(struct builtin_agent *agent);

/* Queued requests: `agent bundle` with a chunk, `done`, `take` and `drop`. */
builtin_step builtin_bundle_chunk, builtin_bundle_done, builtin_bundle_take, builtin_bundle_drop;

/* Must the node stay down? */
bool builtin_bundle_waits(const struct builtin_agent *agent);

/* Add the lines of `agent status`. */
void builtin_bundle_describe(struct builtin_agent *agent);

#endif
