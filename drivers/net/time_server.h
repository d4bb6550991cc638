/* The SNTP client: polls a time server from the node's own address.
 *
 * One request is pending at a time. A reply is delivered at most once, and only if it matches the
 * server and the request (drivers/net/sntp.h). Retries back off up to the normal interval. A slow
 * reply does not end them: the first request after boot may wait for the link and for ARP. Each
 * rate-limit reply doubles the interval, and a denial stops the polling; both are logged.
 * Bounds: `limits.h`, TIME_SERVER_*. An idle node wakes once per interval. */
#ifndef EIDOLON_DRIVERS_TIME_SERVER_H
#define EIDOLON_DRIVERS_TIME_SERVER_H

#include <stdbool.h>
#include <stdint.h>

#include "include/machine.h"

/* Once, after lwIP. `told` is called from within net_poll only. */
void time_server_start(void (*reported)(void *context, const struct machine_time *time),
                       void *context);

/* Set the server, and query it soon; port 0: none. May precede time_server_start. */
void time_server_set(const uint8_t address[4], uint16_t port);

/* Whether datagrams from `address` are expected. */
bool time_server_is(const uint8_t address[4]);

void time_server_tick(uint64_t now_ns);
uint64_t time_server_next_deadline_ns(void);

#endif
