/* The images of a plan. Failures are reported. */
#ifndef EIDOLON_COMMAND_COMPOSE_IMAGES_H
#define EIDOLON_COMMAND_COMPOSE_IMAGES_H

#include "cluster-sim/command/compose/plan.h"

/* Sets each service's `image`. It is all zeros if no chosen service needs it. */
MUST_CHECK enum outcome compose_images_fetch(struct plan *plan);
/* Adds the layers and indexes that the world lacks to the upload. */
MUST_CHECK enum outcome compose_images_pack(struct plan *plan);

/* For `pull` and `build`: fetches an image, and adds it to the upload if there is a cluster.
 * Returns what is wrong, without a report. */
const char *compose_images_bring(struct plan *plan, const char *reference, enum image_pull pull);
/* Sends those to the world, whose next `up` uses them. No container changes. */
MUST_CHECK enum outcome compose_images_send(struct plan *plan, const char *what);

/* Releases the cache and the unpacked layers. */
void compose_images_free(struct plan *plan);

#endif
