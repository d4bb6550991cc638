/* What binds.c shares with compat/old_binds.c. A bind is an entry of the list in binds.h. */
#ifndef EIDOLON_COMMAND_COMPOSE_BINDS_INTERNAL_H
#define EIDOLON_COMMAND_COMPOSE_BINDS_INTERNAL_H

#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/compose/plan.h"

struct binds {
    struct plan *plan;
    const char *directory; /* of the project */
    json_t *list;          /* of its record */
    /* Of the type `bind`; each gets `service`, and `real` and `is_file` if it exists. */
    json_t *mounts;
};

static inline bool binds_source_exists(const json_t *mount)
{
    return !member_is(mount, "real", "");
}

/* These return a borrowed bind; NULL: there is none. */
json_t *binds_add(struct binds *binds, const char *path, const char *source, bool is_file,
                  bool is_old);
json_t *binds_find_by(const struct binds *binds, const char *key, const char *value);
/* That of the mount's own path, or else the nearest. */
json_t *binds_find(const struct binds *binds, const json_t *mount, const char **subpath);

bool binds_is_exactly(const json_t *bind, const json_t *mount);
/* Whether some service may write to it. */
bool binds_is_written(const struct binds *binds, const json_t *mount);

#endif
