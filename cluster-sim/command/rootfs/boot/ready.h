/* A template world: the small system, booted once, with Python waiting (objects/python/ahead.h).
 * Any number of clusters start from it. Each writes its own settings into the image, and at its
 * first start the world regenerates all its random state. */
#ifndef EIDOLON_COMMAND_READY_H
#define EIDOLON_COMMAND_READY_H

#include "cluster-sim/command/nodes/create.h"

/* Write it to the initial disks of the cluster in the working directory; on a cache miss
 * (ready_cache.h) boot it first. Returns 0 or an errno value; ECANCELED: reported. ENOTSUP: nothing
 * was done, as the options need a different world, or there is no cache. */
MUST_CHECK int ready_put(const struct cluster *cluster, const struct cluster_secrets *secrets,
                         const struct create_options *options);

#endif
