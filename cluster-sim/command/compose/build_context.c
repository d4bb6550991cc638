#include "cluster-sim/command/compose/build_context.h"

#include <fnmatch.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/compose/limits.h"
#include "cluster-sim/command/rootfs/scratch.h"
#include "cluster-sim/command/state/cluster.h"

/* nftw(3) passes no context. */
static struct {
    char top[PATH_MAX], ignore_file[2 * PATH_MAX];
    const char *wrong;
} search;

static bool matches(char *pattern, const char *path)
{
    pattern += strncmp(pattern, "./", 2) == 0 ? 2 : strspn(pattern, "/");
    for (size_t end = strlen(pattern); end > 0 && strchr("/ \t\r\n", pattern[end - 1]) != NULL;) {
        pattern[--end] = 0;
    }
    return fnmatch(pattern, path, FNM_PATHNAME | FNM_LEADING_DIR) == 0;
}

/* The last matching line counts. */
static bool is_ignored(const char *path)
{
    char line[PATH_MAX];
    bool ignored = false;
    FILE *file = fopen(search.ignore_file, "re");
    if (file == NULL) {
        return false;
    }
    while (fgets(line, sizeof line, file) != NULL) {
        ignored = matches(line + (*line == '!'), path) ? *line != '!' : ignored;
    }
    (void)fclose(file);
    return ignored;
}

static int visit(const char *path, const struct stat *facts, int kind, struct FTW *place)
{
    (void)facts;
    if (kind != FTW_D || !cluster_is_directory(path)) {
        return FTW_CONTINUE;
    }
    if (place->level == 0) {
        search.wrong = "its build context is a cluster's directory; move the sources out of it";
        return FTW_STOP;
    }
    const char *below = path + strlen(search.top);
    below += *below == '/';
    if (is_ignored(below)) {
        return FTW_SKIP_SUBTREE;
    }
    search.wrong = fault("its build context has a cluster, whose keys and disks must not get into "
                         "an image; add the line `%.200s` to %.300s",
                         below, search.ignore_file);
    return FTW_STOP;
}

static bool try_ignore_file(const char *start, const char *end)
{
    (void)snprintf(search.ignore_file, sizeof search.ignore_file, "%s%s", start, end);
    return access(search.ignore_file, F_OK) == 0;
}

/* `dockerfile` may have an ignore file of its own, or be NULL. */
static const char *check(const char *context, const char *dockerfile, bool is_buildah)
{
    if (*context != '/' || realpath(context, search.top) == NULL) {
        return NULL;
    }
    if ((dockerfile == NULL || !try_ignore_file(dockerfile, ".dockerignore")) &&
        (!is_buildah || !try_ignore_file(context, "/.containerignore"))) {
        (void)try_ignore_file(context, "/.dockerignore");
    }
    search.wrong = NULL;
    (void)nftw(search.top, visit, COMPOSE_WALK_DESCRIPTORS, FTW_PHYS | FTW_ACTIONRETVAL);
    return search.wrong;
}

const char *build_context_check(const json_t *build, bool is_buildah)
{
    char usual[PATH_MAX];
    const char *context = member_text(build, "context"), *name;
    json_t *other;
    (void)snprintf(usual, sizeof usual, "%s/Dockerfile", context);
    const bool is_inline = member_optional(build, "dockerfile_inline") != NULL;
    const char *wrong =
        check(context, is_inline ? NULL : member_text_or(build, "dockerfile", usual), is_buildah);
    json_object_foreach (json_object_get(build, "additional_contexts"), name, other) {
        wrong = wrong != NULL ? wrong : check(json_string_value(other), NULL, is_buildah);
    }
    return wrong;
}
