/* The small system, born once: its Python has started, and waits
 * (objects/python/ahead.h). Any number of clusters begin from that world. It knows none
 * of them: each writes its settings into the image, and at its first start the world draws anew all
 * that was random in it. */
#ifndef EIDOLON_COMMAND_READY_H
#define EIDOLON_COMMAND_READY_H

#include "cluster-sim/command/nodes/create.h"

/* Put it onto the first disks of the cluster in whose folder we work; it is born first if the cache
 * lacks it (ready_cache.h). Returns 0 or an errno value; ECANCELED: said. ENOTSUP: nothing was done, as
 * these options make another world, or there is no cache. */
MUST_CHECK int ready_put(const struct cluster *cluster, const struct cluster_secrets *secrets,
                         const struct create_options *options);

#endif
