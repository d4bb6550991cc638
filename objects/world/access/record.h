/* Keeps withdrawn access withdrawn, by the record that the kernel carries over each rewind and
 * reset (include/abi/access.h). It holds:
 *
 *   the open ports, isolation   as they are now. A carried record only switches isolation on
 *   passes (passes.h)           the keys and link grants that were not withdrawn
 *   references (references.h)   the last tokens that were revoked
 *
 * The record only follows the present, so no bound of it ends anything until a rewind or reset.
 * Any instruction may be the last before a rewind: each store leaves the record safe to use. */
#ifndef OBJECTS_WORLD_ACCESS_RECORD_H
#define OBJECTS_WORLD_ACCESS_RECORD_H

#include <stdbool.h>
#include <stdint.h>

#include "include/world/withdrawals.h"

/* In each round of the scheduler, before frames and programs: applies a carried record, and notes
 * what has changed. */
void access_record_poll(uint64_t now_ns);

/* False: the root file system is still arriving, and may have withdrawn keys. */
bool access_record_is_applied(void);
/* How often it has removed link grants, which the relay must then read again. */
uint64_t access_record_grant_removals(void);
struct withdrawals_report access_record_report(void);

/* WITHDRAWALS_CONTROL. */
int64_t access_record_answer(uint64_t request, uint64_t token, uint64_t mark);

#endif
