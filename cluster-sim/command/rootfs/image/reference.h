/* An image's reference, as a user writes it and as skopeo takes it (containers-transports(5)).
 * Errors: scratch.h. */
#ifndef EIDOLON_COMMAND_ROOTFS_IMAGE_REFERENCE_H
#define EIDOLON_COMMAND_ROOTFS_IMAGE_REFERENCE_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>

struct reference {
    char text[PATH_MAX];     /* with its transport; a registry's has a host, and a tag or digest */
    size_t repository_bytes; /* of `text`, before a registry's tag or digest */
    bool is_registry, is_loopback, has_digest;
    char archive[2 * PATH_MAX]; /* the path of the file that holds the image, or "" */
};

/* `oci:latest` and `dir:1` are plain names, unless `directory` has such a subdirectory. */
bool reference_has_transport(const char *text, const char *directory);

/* A plain name is completed as Docker does: `redis` is docker://docker.io/library/redis:latest. */
const char *reference_parse(const char *text, const char *directory, struct reference *reference);

#endif
