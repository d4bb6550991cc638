/* Applies the settings of /proc/sys/net (objects/network/tunables.h) to sockets. */
#ifndef OBJECTS_LINUX_SOCKETS_DEFAULTS_H
#define OBJECTS_LINUX_SOCKETS_DEFAULTS_H

#include "objects/network/tunables.h"

struct socket;

/* To a new TCP, UDP or ICMP socket. */
void defaults_apply(struct socket *socket);

/* As tunable_set. Open TCP sockets whose option has the previous default get the new one. */
void defaults_change(enum tunable tunable, unsigned value);

/* The argument of listen, cut to somaxconn. */
unsigned defaults_limit_backlog(int backlog);

#endif
