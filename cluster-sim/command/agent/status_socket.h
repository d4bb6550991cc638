/* A Unix socket in a node's directory, by which commands on the host read the node's `status`
 * (include/agent/management.h). They lack the owner's key, and the agent holds the management port.
 * A client sends nothing; it gets a fresh answer or none, and then the connection ends.
 * A second socket takes datagrams with the management request `site`, and gives no answer. */
#ifndef EIDOLON_COMMAND_AGENT_STATUS_SOCKET_H
#define EIDOLON_COMMAND_AGENT_STATUS_SOCKET_H

#include "cluster-sim/command/network/management.h"

#define STATUS_SOCKET_TICKET (UINT64_MAX - 2)
#define SITE_SOCKET_TICKET (UINT64_MAX - 3)

/* The agent's side, for one client at a time. A failure to listen is only reported. */
void status_socket_open(void);
void status_socket_close(void);
void status_socket_fill(struct poll_set *set);
void status_socket_serve(struct management_link *link, const struct poll_set *set);
/* The node's reply to STATUS_SOCKET_TICKET. */
void status_socket_answer(enum status status, const char *text);

/* The client's side. Returns NULL, or why there is no answer. */
MUST_CHECK const char *status_socket_ask(char *answer, size_t bytes_max);
/* Send `site FINDING`, which may be lost. */
void status_socket_tell_site(const char *finding);

#endif
