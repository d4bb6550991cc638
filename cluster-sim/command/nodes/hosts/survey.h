/* Asks a host over ssh (shell.h) which nodes it has, of any cluster, and which ports are in
 * use. Changes nothing there, and works with any release on the host. */
#ifndef EIDOLON_COMMAND_NODES_HOST_SURVEY_H
#define EIDOLON_COMMAND_NODES_HOST_SURVEY_H

#include "cluster-sim/command/state/cluster.h"

enum { HOST_SURVEY_NODES_MAX = 256, HOST_SURVEY_PATH_BYTES = 256 };

struct host_survey {
    bool is_listening[UINT16_MAX + 1]; /* by TCP port */
    uint64_t free_kib;                 /* for node directories; UINT64_MAX: not known */
    unsigned count;
    /* Those in the default place, those with a service, and those that run. */
    struct host_node {
        uint8_t cluster_id[CLUSTER_ID_BYTES];
        unsigned number, port;
        bool is_running;
        char directory[HOST_SURVEY_PATH_BYTES]; /* printable; may be truncated */
    } nodes[HOST_SURVEY_NODES_MAX];
};

/* Returns 0, or the exit status of host_shell_run. Reports nothing but ssh's own errors. */
MUST_CHECK int host_survey_take(const char *host, struct host_survey *survey);

/* Report such a status. Returns FAILED. */
MUST_CHECK enum outcome host_survey_explain(const char *host, int end);

#endif
