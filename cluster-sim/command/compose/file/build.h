/* A service's `build`, which becomes this member of it (project.h). Paths are absolute.
 *
 *   at
 *   context                    a directory, or a URL
 *   dockerfile?                relative only if the context is a URL
 *   dockerfile_inline?, target?, network?, no_cache?, pull?, shm_size?
 *   args, labels, additional_contexts      {NAME: TEXT}
 *   extra_hosts                [{name, address}]
 *   ssh, tags                  [TEXT]
 *   secrets                    [{id, file | content}]
 *   is_unnamed?                the file has no `image`, so no registry may be asked for it
 *   error?                     why it cannot be built */
#ifndef EIDOLON_COMMAND_COMPOSE_FILE_BUILD_H
#define EIDOLON_COMMAND_COMPOSE_FILE_BUILD_H

#include "cluster-sim/command/compose/file/item.h"

/* Call it after `image` is read, which defaults to PROJECT-SERVICE. A service with an `image` may
 * never need a build, so its errors are only stored. */
void build_parse(const struct item *item, json_t *service);

#endif
