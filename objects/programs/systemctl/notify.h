/* Messages from a service to its supervisor (sd_notify(3)). Any process can send one, so the
 * supervisor checks the sender. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_NOTIFY_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_NOTIFY_H

#include <stdint.h>
#include <sys/types.h>

#include "objects/programs/systemctl/unit.h"

struct notice {
    pid_t sender;
    uid_t user;         /* of the sender */
    bool is_ready;      /* READY=1 */
    pid_t main;         /* MAINPID=, or 0 */
    uint64_t extend_ms; /* EXTEND_TIMEOUT_USEC=, or 0 */
};

/* The effective NotifyAccess=: `main`, `exec` or `all`. NULL: none, and there is no socket. */
const char *notify_access(const struct unit *unit);

/* The socket of the unit `name`, or -1. */
int notify_open(const char *name);

/* Does not wait. False: there is no message. */
bool notify_receive(int listener, struct notice *notice);

#endif
