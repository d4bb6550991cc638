/* What `up` is going to do. The modules of this directory fill it in, and check all that can be
 * checked, before anything in the world changes. It lasts until the command ends. */
#ifndef EIDOLON_COMMAND_COMPOSE_PLAN_H
#define EIDOLON_COMMAND_COMPOSE_PLAN_H

#include "cluster-sim/command/compose/file/project.h"
#include "cluster-sim/command/compose/limits.h"
#include "cluster-sim/command/compose/request.h"
#include "cluster-sim/command/compose/upload.h"
#include "cluster-sim/command/rootfs/image/image.h"
#include "cluster-sim/command/state/cluster.h"
#include "include/world/container_network.h"

struct plan_service {
    const char *name;
    json_t *file;            /* what the Compose file says (compose/file/project.h) */
    const json_t *now;       /* what the world says (runtime.h); NULL: it is new */
    struct oci_image *image; /* services share it */
    unsigned host;           /* on the bridge */
    json_t *ports;           /* ports.h */
    json_t *mounts;          /* [{source, subpath, target, options, read_only, fill}] */
    size_t order;            /* among all services of the file */
    bool is_chosen;          /* the others only count for the mounts (choice.h) */
    bool is_changed;
    bool is_dormant;               /* it gets no container, since only a copy of it is run */
    const struct one_off *one_off; /* of that copy (one_off.h) */
};

struct plan {
    struct cluster *cluster; /* zeros: it is still to be created, on this machine */
    const struct up_request *request;
    json_t *project;
    json_t *spared; /* {SERVICE: whether it is started}: the world keeps them as they are */
    json_t *world;  /* runtime.h; its `has` also gets what the upload brings */
    json_t *record; /* of the project, in `world` (projects.h) */
    char suffix[COMPOSE_SUFFIX_BYTES];
    bool replaces;      /* another project, which has containers or data */
    bool has_edits;     /* of writable bind mounts */
    const char *listen; /* of the request or an earlier one; or NULL */
    struct upload upload;
    size_t count, image_count;
    struct oci_image images[BRIDGE_HOST_LAST];
    struct plan_service services[BRIDGE_HOST_LAST];
};

/* Reads the project, and prints its notices. FAILED: it has errors, which are reported. */
MUST_CHECK enum outcome plan_read(const struct project_source *source, json_t **project);
/* `names` end with NULL. If there are none, they include all. */
bool plan_names_include(const char *const *names, const char *name);
/* Whether the project has the service in a profile that is off. */
bool plan_is_inactive(const json_t *project, const char *name);
/* NULL: it has no such service. */
const struct plan_service *plan_find(const struct plan *plan, const char *name);
/* Whether the world keeps a service although the plan lacks it. */
bool plan_spares(const struct plan *plan, const char *name);

/* DIRECTORY/LABEL-HASH and `suffix`, by the hash of two texts; the label is the last name in `path`.
 * Worlds find their data by these names. */
void plan_name_source(char source[COMPOSE_SOURCE_BYTES], const char *directory, const char *path,
                      const char *more, const char *suffix);
/* Where the upload puts a path of the store. Valid until the next call. */
const char *plan_incoming(const char *source);

/* Of a path in the store: whether the world has it, or gets it. */
bool plan_has(const struct plan *plan, const char *path);
/* True the first time for a path that it lacks: the caller then adds it to the upload. */
bool plan_claim(struct plan *plan, const char *path);

/* Reports that the Compose file cannot be applied. `at` is FILE:LINE. Returns FAILED. */
enum outcome plan_refuse(const char *at, const char *reason);

#endif
