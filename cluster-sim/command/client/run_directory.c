#include "cluster-sim/command/client/run_directory.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/state/cluster.h"
#include "objects/programs/file_stream/walk.h"

/* Disks and keys of a cluster are no part of a program that stands beside them. */
bool run_comes_along(const char *path, const char *name, bool directory)
{
    return name[0] != '.' &&
           !(directory && (strcmp(name, "__pycache__") == 0 || cluster_is_directory(path)));
}

bool run_is_source(const char *path, const char *name, bool directory)
{
    char initial[PATH_MAX];
    size_t bytes = strlen(name);
    if (!run_comes_along(path, name, directory)) {
        return false;
    }
    if (!directory) {
        return bytes > 3 && strcasecmp(name + bytes - 3, ".py") == 0;
    }
    return snprintf(initial, sizeof initial, "%s/__init__.py", path) < (int)sizeof initial &&
           access(initial, F_OK) == 0;
}

bool run_may_be_application(const char *path)
{
    char *text;
    size_t bytes;
    const int error = file_load(path, RUN_BYTES_MAX, &text, &bytes);
    if (error != 0) {
        return error == EFBIG;
    }
    const bool may_be = strstr(text, "eidolon") != NULL &&
                        (strstr(text, "update") != NULL || strstr(text, "application") != NULL);
    free(text);
    return may_be;
}

uint64_t run_mix(uint64_t mark, uint64_t value)
{
    return (mark ^ value) * 0x100000001b3; /* FNV-1a */
}

static enum walk_step measure(void *context, struct walk_entry *entry)
{
    struct run_extent *extent = context;
    const struct stat *facts = &entry->facts;
    if (entry->error != 0 ||
        (entry->depth > 0 && !extent->filter(entry->path, entry->name, S_ISDIR(facts->st_mode)))) {
        return WALK_SKIP;
    }
    if (S_ISDIR(facts->st_mode)) {
        return entry->depth < RUN_DEPTH_MAX ? WALK_CONTINUE : WALK_SKIP;
    }
    if (extent->seeks_application && !entry->is_special &&
        run_is_source(entry->path, entry->name, false)) {
        extent->seeks_application = !run_may_be_application(entry->path);
    }
    uint64_t own = 0xcbf29ce484222325;
    for (const char *at = entry->path; *at != 0; at++) {
        own = run_mix(own, (unsigned char)*at);
    }
    own = run_mix(own, (uint64_t)facts->st_mtim.tv_sec);
    own = run_mix(own, (uint64_t)facts->st_mtim.tv_nsec);
    extent->mark += run_mix(own, (uint64_t)facts->st_size); /* in whatever order they are read */
    extent->bytes += (uint64_t)facts->st_size;
    return ++extent->files <= RUN_FILES_MAX ? WALK_CONTINUE : WALK_STOP;
}

void run_measure(struct run_extent *extent, const char *path)
{
    walk_tree(&(struct walk){.visit = measure, .context = extent, .follows_links = true}, path);
}
