#include "cluster-sim/command/state/origin.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "include/disk/hash64.h"

static bool is_shared(const char *directory, const char *name)
{
    char path[PATH_MAX + NODE_PATH_BYTES];
    (void)snprintf(path, sizeof path, "%s/%s", directory, name);
    return file_is_same(name, path);
}

/* `recorded` is empty if there is no record. */
static bool is_copy(const struct cluster *cluster, char recorded[PATH_MAX])
{
    static struct cluster other;
    if (file_read("lock", recorded, PATH_MAX, NULL) != 0 || recorded[0] != '/') {
        recorded[0] = 0;
        return false;
    }
    return !is_shared(recorded, ".") && cluster_read(&other, recorded) &&
           memcmp(other.id, cluster->id, sizeof other.id) == 0;
}

bool origin_find(const struct cluster *cluster, char original[PATH_MAX])
{
    char recorded[PATH_MAX];
    const bool found = is_copy(cluster, recorded);
    text_shell_word(original, PATH_MAX, recorded);
    return found;
}

static uint64_t birth_of(const char *directory)
{
    struct statx about = {0};
    (void)statx(AT_FDCWD, directory, 0, STATX_BTIME | STATX_INO, &about);
    if ((about.stx_mask & STATX_BTIME) == 0 || about.stx_btime.tv_sec <= 0) {
        return about.stx_ino + 1;
    }
    return (uint64_t)about.stx_btime.tv_sec * 1000000000 + about.stx_btime.tv_nsec;
}

uint64_t origin_instance(const struct cluster *cluster)
{
    char recorded[PATH_MAX];
    if (cluster->hosts.count != 0) {
        return 1;
    }
    const uint64_t birth = birth_of(".");
    if (is_copy(cluster, recorded) && birth_of(recorded) == birth) {
        return hash64(birth, cluster->directory, strlen(cluster->directory)) | 1ull << 63;
    }
    return birth;
}

/* In place, because the lock belongs to the inode. */
void origin_record(const struct cluster *cluster, const char *directory)
{
    char recorded[PATH_MAX];
    if (is_copy(cluster, recorded) || strcmp(recorded, directory) == 0) {
        return;
    }
    const int file = open("lock", O_WRONLY | O_TRUNC | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (file >= 0) {
        const int error = file_write_all(file, directory, strlen(directory));
        (void)error;
        close(file);
    }
}

enum outcome origin_refuse_links(const struct cluster *cluster)
{
    char recorded[PATH_MAX], path[NODE_PATH_BYTES];
    if (!is_copy(cluster, recorded)) {
        return OUTCOME_OK;
    }
    const char *shared = is_shared(recorded, "control.sock") ? "control.sock" : NULL;
    FOR_EACH_NODE (node, cluster->members) {
        if (shared != NULL) {
            break;
        }
        shared = is_shared(recorded, node_path(path, node, "disk.img")) ? path : NULL;
    }
    return shared == NULL
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED,
                              "%s is a copy of %s and shares %s with it through a link, so a "
                              "command would act on both; use the original; `backup` and "
                              "`restore --clone` make an independent cluster",
                              cluster->shown, recorded, shared);
}
