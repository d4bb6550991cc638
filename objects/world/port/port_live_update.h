/* Who asked for newer code is told how that ended (port_live_update.c). */
#ifndef OBJECTS_WORLD_PORT_PORT_LIVE_UPDATE_H
#define OBJECTS_WORLD_PORT_PORT_LIVE_UPDATE_H

/* In each round of the scheduler: cheap. */
void live_update_reply(void);

#endif
