/* What `status` says of the world itself: isolation, exhausted resources, throttling and damage.
 *
 * It stands in struct abi_notices, which the kernel reads. So it is also known of a world that does
 * not answer. */
#ifndef OBJECTS_WORLD_HEALTH_H
#define OBJECTS_WORLD_HEALTH_H

/* Last in each round of the scheduler. Writes only what has changed. */
void health_poll(void);

/* A system call was abandoned half done (defects.h). That stays until the owner acknowledges it. */
void health_note_damage(void);
void health_acknowledge(void);

#endif
