/* New code for a running world (ABI_CALL_CODE, ABI_CALL_RENEW).
 *
 * The world's own code decides when and how it gives way to newer code; the kernel only hands that out,
 * and exchanges it with the old one in a single epoch, so that a takeover finds all of the old or all of
 * the new. Both calls are for worlds that run programs: others have no fixed place for code. */
#ifndef EIDOLON_REPLICATE_WORLD_CODE_H
#define EIDOLON_REPLICATE_WORLD_CODE_H

#include <stdbool.h>
#include <stdint.h>

struct world;

/* As world_call (world.h) for these two calls, whose arguments it has checked. */
bool world_code_read(struct world *world, const uint64_t arguments[4], uint64_t *result);
bool world_code_exchange(struct world *world, const uint64_t arguments[4], uint64_t *result);

#endif
