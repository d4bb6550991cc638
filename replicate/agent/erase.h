/* Erases a bare-metal node's store (`agent lose-disk`), or also its keys (`agent erase`).
 *
 * Only superblocks, votes and the log are overwritten. The encrypted pages stay, but nothing refers
 * to them any more. */
#ifndef EIDOLON_REPLICATE_AGENT_ERASE_H
#define EIDOLON_REPLICATE_AGENT_ERASE_H

#include "replicate/agent/request.h"

/* Queued requests. */
builtin_step builtin_lose_disk, builtin_erase;

/* Make the store of a node that is down blank, then continue with `next`. A power cut leaves it
 * intact, blank, or without superblocks: then the node rejoins as after any damage. It uses the
 * request's `data`, `position` and `count`. */
void builtin_erase_store(struct builtin_agent *agent, struct builtin_request *request,
                         builtin_step *next);

/* False: the machine has no disk that could hold a store, and the request got that reply. */
bool builtin_require_disk(struct builtin_agent *agent, struct builtin_request *request);

/* By its first bytes: is a store blank, or that of a node which has not been admitted yet? */
enum { BUILTIN_STORE_HEAD_BYTES = 4 * MACHINE_BLOCK_BYTES };
bool builtin_store_is_empty(const uint8_t head[BUILTIN_STORE_HEAD_BYTES]);

#endif
