/* What other machines say of packets that they could not deliver (RFC 792, RFC 4443, 3.1), which lwIP
 * does not hear. A connection that is being made fails by it at once, so that its program can try
 * another address; an open one goes on (RFC 5927). A mailbox keeps it for its owner.
 *
 * Only for streams and mailboxes that have asked for it. Called by network.c. */
#ifndef OBJECTS_NETWORK_COMPLAINTS_H
#define OBJECTS_NETWORK_COMPLAINTS_H

struct heads;

/* Any packet that came from the wire. */
void complaints_hear(const struct heads *heads);

#endif
