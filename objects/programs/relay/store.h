/* The records that outlive the relay's process: one JSON file each, readable only by root.
 *
 *   keys/own     {cluster, seed}
 *   grants/ID    {cluster, id, digest, path, owner, methods?}
 *   links/ID     {cluster, id, token, path, address}
 *   handles/ID/  handles.h */
#ifndef OBJECTS_PROGRAMS_RELAY_STORE_H
#define OBJECTS_PROGRAMS_RELAY_STORE_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "include/world/object_links.h"

#define STORE RELAY_STORE

/* Reads the world's identity. False: the Linux layer is too old. */
bool store_init(void);
/* Whether the world was rewound, restored or cloned since the last call. */
bool store_history_changed(void);
/* Differs between a cluster and its clone. */
uint64_t store_cluster_number(void);

/* Returns an array of all records in the directory `kind`. Damaged ones are logged. */
json_t *store_load(const char *kind);
/* Sets the record's `cluster`, and replaces its file atomically. False: see errno. */
bool store_save(const char *kind, const char *id, json_t *record);
bool store_remove(const char *kind, const char *id);
/* False: this cluster is a clone of the one that saved it. */
bool store_is_own(const json_t *record);

#endif
