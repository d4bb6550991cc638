/* Reports the result of a live update to the client that requested it. */
#ifndef OBJECTS_WORLD_PORT_PORT_LIVE_UPDATE_H
#define OBJECTS_WORLD_PORT_PORT_LIVE_UPDATE_H

/* In each round of the scheduler: cheap. */
void live_update_reply(void);

#endif
