/* Who asked for newer code is told how that ended (port_renew.c). */
#ifndef OBJECTS_WORLD_PORT_RENEW_H
#define OBJECTS_WORLD_PORT_RENEW_H

/* In each round of the scheduler: cheap. */
void live_update_reply(void);

#endif
