/* The world's health for `status`: isolation, exhausted resources, throttling and damage. The
 * kernel reads it from struct abi_notices, so it is available even if the world hangs. */
#ifndef OBJECTS_WORLD_HEALTH_H
#define OBJECTS_WORLD_HEALTH_H

/* Last in each round of the scheduler. Writes only what has changed. */
void health_poll(void);

/* A system call was abandoned half done (defects.h). That stays until the owner acknowledges it. */
void health_note_damage(void);
void health_acknowledge(void);

#endif
