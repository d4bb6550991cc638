/* The fields of `status -o json` and `-o prometheus`: a row for each, with its key, its value and
 * its metric. Both formats are released, and docs/monitoring.md describes them. */
#ifndef EIDOLON_COMMAND_STATUS_FIELDS_H
#define EIDOLON_COMMAND_STATUS_FIELDS_H

#include <jansson.h>

#include "cluster-sim/command/nodes/status/status.h"

enum { STATUS_FIELDS_MAX = 64 };

struct status_value {
    json_t *json;    /* null: it is unknown, and has no sample. NULL: the table ends */
    uint64_t sample; /* for the metric */
    bool is_ms;      /* the metric is in seconds */
};

struct status_field {
    const char *key; /* NULL: it is only a metric */
    struct status_value value;
    const char *metric, *help; /* NULL: it is only in JSON. A counter's name ends with _total */
};

struct status_fields {
    struct status_field rows[STATUS_FIELDS_MAX];
};

/* The caller owns each row's `json`. The cluster's rows include the objects of its nodes and of its
 * world. All nodes have the same rows. */
struct status_fields status_cluster_fields(const struct cluster *cluster,
                                           const struct cluster_status *status);
struct status_fields status_world_fields(const struct cluster *cluster,
                                         const struct cluster_status *status);
struct status_fields status_node_fields(const struct cluster *cluster,
                                        const struct cluster_status *status, unsigned id);

/* A new object with the rows that have a key. Takes the rows' values. */
json_t *status_fields_to_json(struct status_fields fields);

/* The world's address as text, until the next call. */
const char *status_world_address(const struct cluster *cluster);

#endif
