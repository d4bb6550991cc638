/* Withdrawn access (objects/world/access/record.h), for programs and for the command.
 *
 * A server of objects keeps a revoked reference from coming back by a rewind:
 *
 *   prctl(WITHDRAWALS_CONTROL, request, token, mark)
 *
 * EINVAL: this is not a world. Programs survive live updates, so the numbers never change;
 * objects/python/rpc/withdrawals.py has them too. */
#ifndef EIDOLON_WITHDRAWALS_H
#define EIDOLON_WITHDRAWALS_H

#include <stdint.h>

#define WITHDRAWALS_CONTROL 0x45494457

/* The token is revoked. */
#define WITHDRAWALS_ADD 0
/* Returns the *mark*. When it has changed, the server tests all its tokens before it uses one. */
#define WITHDRAWALS_MARK 1
/* Returns 1 if the token must end, for a server that has last tested it under `mark`. */
#define WITHDRAWALS_TEST 2

/* The reply to `set withdrawals`, after `x 0`: what the record has changed in this history. */
struct withdrawals_report {
    uint32_t keys, grants; /* so many were removed */
    uint8_t has_set_ports, has_isolated;
    uint8_t has_ended_references; /* all of them */
    uint8_t is_outdated;          /* ABI_ACCESS_OUTDATED: all keys, grants and references end */
    uint8_t has_updated;          /* the kernel has asked for the live update */
    uint8_t reserved[3];
};

#endif
