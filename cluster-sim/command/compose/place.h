/* The cluster that an application runs on. Failures are reported. */
#ifndef EIDOLON_COMMAND_COMPOSE_PLACE_H
#define EIDOLON_COMMAND_COMPOSE_PLACE_H

#include "cluster-sim/command/compose/request.h"
#include "cluster-sim/command/state/cluster.h"

bool place_has_cluster(const char *directory);
/* Whether its processor is, or will be, x86-64-v3. */
bool place_has_v3(const struct cluster *cluster, const struct up_request *request);
/* Enters the cluster of `up`, and locks it. If there is none, `cluster` stays zeros. */
MUST_CHECK enum outcome place_find(struct cluster *cluster, const struct up_request *request);
/* Refuses a mount's file or directory that can never fit, without reading its files. Returns an
 * error text (rootfs/scratch.h), which is not reported. */
const char *place_check_mount(const struct cluster *cluster, const struct up_request *request,
                              const char *path);
/* With the options of `up`, and room for files of `bytes`; then as place_find. */
MUST_CHECK enum outcome place_create(struct cluster *cluster, const struct up_request *request,
                                     uint64_t bytes);
/* Unless the world runs already: nodes that the user has stopped stay so. */
MUST_CHECK enum outcome place_start(struct cluster *cluster);
/* For files of `bytes` more. A world whose size the user never chose grows. */
MUST_CHECK enum outcome place_make_room(struct cluster *cluster, uint64_t bytes,
                                        uint64_t free_bytes);

extern const struct command_option up_nodes_option, up_size_option, up_memory_option, up_cpu_option,
    up_accel_option;

#endif
