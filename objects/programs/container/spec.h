/* The specs of services (include/world/container_store.h). The working directory is the store. */
#ifndef OBJECTS_PROGRAMS_CONTAINER_SPEC_H
#define OBJECTS_PROGRAMS_CONTAINER_SPEC_H

#include <stdint.h>

#include "objects/programs/common/pool.h"

struct spec {
    const char *name;
    const char *text; /* mapped until the process ends */
    size_t bytes;
    bool is_one_off; /* its directory is in runs/ */
};

struct specs {
    struct spec *all;
    size_t count;
};

struct spec_port {
    bool is_udp, loopback_only;
    uint16_t port, world_port;
};

/* Dies if there is no such service. */
struct spec spec_load(const char *name);
/* Load the installed specs, or those uploaded by `up`, in start order. */
struct specs specs_installed(void);
struct specs specs_incoming(void);
struct specs specs_of_tags(void);
/* The one-off containers, and then the installed specs. */
struct specs specs_with_one_offs(void);
/* `base`, with `entries` (KEY=VALUE, up to a NULL) before its own, so that they count first. */
struct spec spec_extend(struct spec base, char *const *entries);
/* NULL: none has this name. */
const struct spec *specs_find(const struct specs *specs, const char *name);

/* The first value of `key`. */
const char *spec_text(const struct spec *spec, const char *key, const char *otherwise);
int64_t spec_number(const struct spec *spec, const char *key, int64_t otherwise);
bool spec_has(const struct spec *spec, const char *key);
/* The value number `index`, from 0. NULL: there are fewer. */
const char *spec_at(const struct spec *spec, const char *key, size_t index);
/* As spec_at, but returns "" instead of NULL. */
const char *spec_field(const struct spec *spec, const char *key, size_t index);
struct list spec_list(const struct spec *spec, const char *key);
bool spec_port(const struct spec *spec, size_t index, struct spec_port *port);

/* The path of `file` in the service's directory. */
const char *spec_path(const struct spec *spec, const char *file);

#endif
