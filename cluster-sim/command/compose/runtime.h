/* Calls of the container runtime in the world (include/world/container_store.h). `what` is the
 * command, for messages. All failures are reported.
 *
 * Its report becomes this object, which the caller frees:
 *
 *   services  {NAME: {digest, host, state, exit_code, restarts, since, health, image, ports,
 *                     mounts: {TARGET: {source, is_file}}}}
 *   runs      likewise, with `service`: the one-off containers
 *   has       {PATH: true}
 *   external  {VOLUME: true}
 *   projects  projects.h
 *   suffix?, version?, undo?, free?, has_previous_code? */
#ifndef EIDOLON_COMMAND_COMPOSE_RUNTIME_H
#define EIDOLON_COMMAND_COMPOSE_RUNTIME_H

#include <jansson.h>

#include "cluster-sim/command/rootfs/scratch.h"
#include "cluster-sim/command/state/cluster.h"

/* The report of a world without an application. */
json_t *runtime_empty_report(void);

/* Copies this release's runtime into the world. Running containers keep theirs. */
MUST_CHECK enum outcome runtime_bring(const struct cluster *cluster);
/* Copies the runtime, and gets its report. FAILED: also if the world is too old. */
MUST_CHECK enum outcome runtime_prepare(const struct cluster *cluster, json_t **report);
/* Without `has`, `undo`, `free` and `has_previous_code`. `checks`: the health checks run. */
MUST_CHECK enum outcome runtime_list(const struct cluster *cluster, const char *what, bool checks,
                                     json_t **report);
/* The first `bytes_max` of a file of the store. The caller closes `content->file`. */
MUST_CHECK enum outcome runtime_read(const struct cluster *cluster, const char *path,
                                     unsigned bytes_max, struct stretch *content);
/* Runs a verb that changes the application; it continues if this command ends. `words` begin with
 * CONTAINER_RUNTIME. TIMED_OUT, FAILED. */
MUST_CHECK enum outcome runtime_change(const struct cluster *cluster, const char *what,
                                       const char **words, int count);

/* A command line of the runtime: an array of strings, to which runtime_add appends a word, or
 * KEY=VALUE. That does nothing if `value` is NULL. */
json_t *runtime_words(const char *verb);
void runtime_add(json_t *words, const char *key, const char *value);
/* Appends the keys of the object `services`. */
void runtime_add_names(json_t *words, json_t *services);
/* As runtime_change. Takes `words`. */
MUST_CHECK enum outcome runtime_call(const struct cluster *cluster, const char *what,
                                     json_t *words);
/* Runs a verb that ends with this command, and returns as shell_run. Takes `words`. */
int runtime_attend(const struct cluster *cluster, const char *what, json_t *words);

/* Locks out any other `up` or `down` until the command ends. FAILED: another one runs. */
MUST_CHECK enum outcome runtime_lock(const struct cluster *cluster);
/* From now on runtime_lock waits for the other command instead. */
void runtime_wait_for_lock(void);
void runtime_unlock(void);

#endif
