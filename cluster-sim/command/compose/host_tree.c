#include "cluster-sim/command/compose/host_tree.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/rootfs/limits.h"
#include "cluster-sim/command/state/cluster.h"
#include "include/container_edits.h"
#include "include/container_store.h"

/* nftw(3) passes no context. */
static struct walk {
    size_t root_bytes;
    const char *name;
    uint8_t *hash; /* one of these three is set */
    json_t *states;
    struct upload *upload;
    struct host_files *each; /* filled beside `hash`, or searched beside `upload`; or NULL */
    bool is_shallow;
    uint64_t files, bytes;
    const char *wrong;
} walk;

bool host_path_is_within(const char *path, const char *top)
{
    const size_t bytes = strlen(top);
    return strncmp(path, top, bytes) == 0 && (path[bytes] == 0 || path[bytes] == '/');
}

const char *host_path_portable(const char *directory, const char *path)
{
    if (!host_path_is_within(path, directory)) {
        return path;
    }
    return strcmp(path, directory) == 0 ? "." : path + strlen(directory) + 1;
}

const char *host_path_resolve(const char *path, bool may_miss, char real[PATH_MAX])
{
    if (realpath(path, real) == NULL) {
        *real = 0;
        return errno == ENOENT && may_miss ? NULL
                                           : fault("cannot copy %.300s: %s", path, strerror(errno));
    }
    return strcmp(real, "/") == 0 || host_path_is_within(real, "/proc") ||
                   host_path_is_within(real, "/sys") || strcmp(real, "/dev") == 0
               ? fault("%.300s belongs to this machine's system, which a world cannot see: remove "
                       "this mount",
                       path)
               : NULL;
}

static const char *survey_entry(const char *name, const struct stat *facts, const char *link,
                                int file)
{
    static uint8_t piece[ROOTFS_PIECE_BYTES];
    unsigned long long sum = container_checksum(CONTAINER_CHECKSUM_START, link, strlen(link));
    for (off_t done = 0; file >= 0 && done < facts->st_size;) {
        const ssize_t got = read(file, piece, sizeof piece);
        if (got <= 0) {
            return got < 0 ? strerror(errno) : "it became shorter while it was read";
        }
        sum = container_checksum(sum, piece, (size_t)got);
        done += got;
    }
    json_object_set_new_nocheck(walk.states, name,
                                json_sprintf(CONTAINER_FILE_STATE, facts->st_mode, facts->st_uid,
                                             facts->st_gid, S_ISDIR(facts->st_mode) ? 0 : sum));
    return NULL;
}

static const char *hash_one(const char *name, const struct stat *facts, const char *link, int file,
                            uint8_t hash[COMPOSE_KEY_BYTES])
{
    static uint8_t piece[ROOTFS_PIECE_BYTES];
    crypto_generichash_state state;
    ssize_t got = snprintf((char *)piece, sizeof piece, "%o %u %u %s%c%s", facts->st_mode,
                           facts->st_uid, facts->st_gid, name, 0, link);
    crypto_generichash_init(&state, NULL, 0, COMPOSE_KEY_BYTES);
    for (off_t done = 0; got > 0; done += got) {
        crypto_generichash_update(&state, piece, (size_t)got);
        got = file < 0 || done >= facts->st_size ? 0 : read(file, piece, sizeof piece);
    }
    crypto_generichash_final(&state, hash, COMPOSE_KEY_BYTES);
    return got < 0 ? strerror(errno) : NULL;
}

/* The order of a directory's entries does not count. */
static const char *hash_entry(const char *name, const struct stat *facts, const char *link,
                              int file)
{
    uint8_t hash[COMPOSE_KEY_BYTES];
    const char *wrong = hash_one(name, facts, link, file, hash);
    sodium_add(walk.hash, hash, sizeof hash);
    if (walk.each != NULL) {
        memcpy(walk.each->hashes[walk.each->count++], hash, sizeof hash);
    }
    return wrong;
}

static int compare_hashes(const void *one, const void *other)
{
    return memcmp(one, other, COMPOSE_KEY_BYTES);
}

static const char *pack_entry(const char *name, const struct stat *facts, const char *link,
                              struct stretch content)
{
    uint8_t hash[COMPOSE_KEY_BYTES];
    char same[PATH_MAX];
    const char *below = name + strlen(walk.name);
    const struct host_files *known = walk.each;
    if (known != NULL && content.bytes > 0 &&
        hash_one(below, facts, link, content.file, hash) == NULL &&
        bsearch(hash, known->hashes, known->count, sizeof hash, compare_hashes) != NULL &&
        snprintf(same, sizeof same, CONTAINER_STORE "/%s%s", known->source, below) < PATH_MAX) {
        return upload_add(walk.upload, name, facts, same, (struct stretch){.file = -1});
    }
    return upload_add(walk.upload, name, facts, *link == 0 ? NULL : link, content);
}

static bool is_too_large(void)
{
    return walk.files > ROOTFS_FILES_MAX || walk.bytes >> 20 >= ROOTFS_UNPACKED_MIB_MAX;
}

static const char *take_entry(const char *path, const struct stat *facts)
{
    char link[PATH_MAX] = "", name[2 * PATH_MAX];
    struct stretch content = {.file = -1,
                              .bytes = S_ISREG(facts->st_mode) ? (uint64_t)facts->st_size : 0};
    walk.bytes += content.bytes;
    walk.files++;
    if (is_too_large()) {
        return fault("a mount may bring %d files and %d MiB; use `compose DIR volume import`",
                     ROOTFS_FILES_MAX, ROOTFS_UNPACKED_MIB_MAX);
    }
    if (S_ISREG(facts->st_mode)) {
        content.file = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    }
    if (S_ISLNK(facts->st_mode) ? readlink(path, link, sizeof link - 1) < 0
                                : S_ISREG(facts->st_mode) && content.file < 0) {
        return strerror(errno);
    }
    (void)snprintf(name, sizeof name, "%s%s", walk.name, path + walk.root_bytes);
    const char *wrong;
    if (walk.upload != NULL) {
        wrong = pack_entry(name, facts, link, content);
    } else {
        wrong = (walk.hash != NULL ? hash_entry : survey_entry)(name, facts, link, content.file);
    }
    if (content.file >= 0) {
        close(content.file);
    }
    return wrong;
}

static bool has(const char *directory, const char *name)
{
    char path[PATH_MAX];
    return snprintf(path, sizeof path, "%s/%s", directory, name) < PATH_MAX &&
           access(path, F_OK) == 0;
}

static const char *why_left_out(const char *path, mode_t mode)
{
    if (S_ISDIR(mode)) {
        return has(path, "cluster") && cluster_is_directory(path) ? "it is a cluster's directory"
                                                                  : NULL;
    }
    return S_ISREG(mode) || S_ISLNK(mode) ? NULL : "it is a socket, a pipe or a device";
}

static int visit(const char *path, const struct stat *facts, int kind, struct FTW *place)
{
    const bool is_readable = kind != FTW_DNR && kind != FTW_NS;
    const char *wrong = is_readable ? why_left_out(path, facts->st_mode) : strerror(EACCES);
    if (is_readable && wrong != NULL && place->level > 0) {
        if (walk.upload != NULL) {
            progress("%s", fault("%.300s is not copied: %s", path, wrong));
        }
        return FTW_SKIP_SUBTREE;
    }
    wrong = wrong != NULL ? wrong : take_entry(path, facts);
    if (wrong != NULL && walk.wrong == NULL) {
        walk.wrong = fault("cannot copy %.300s: %s", path, wrong);
    }
    const bool continues = wrong == NULL || (walk.states != NULL && !is_too_large());
    return continues && !walk.is_shallow ? FTW_CONTINUE : FTW_STOP;
}

static const char *walk_through(const char *path, struct walk how)
{
    walk = how;
    walk.root_bytes = strlen(path);
    return nftw(path, visit, COMPOSE_WALK_DESCRIPTORS, FTW_PHYS | FTW_ACTIONRETVAL) < 0
               ? fault("cannot copy %.300s: %s", path, strerror(errno))
               : walk.wrong;
}

const char *host_tree_hash(const char *path, uint8_t hash[COMPOSE_KEY_BYTES])
{
    return host_tree_hash_each(path, hash, NULL);
}

const char *host_tree_hash_each(const char *path, uint8_t hash[COMPOSE_KEY_BYTES],
                                struct host_files *files)
{
    memset(hash, 0, COMPOSE_KEY_BYTES);
    return walk_through(path, (struct walk){.hash = hash, .each = files, .name = ""});
}

const char *host_file_hash(int file, const struct stat *facts, uint8_t hash[COMPOSE_KEY_BYTES])
{
    return hash_one("", facts, "", file, hash);
}

const char *host_tree_pack(const char *path, const char *name, struct upload *upload)
{
    return walk_through(path, (struct walk){.name = name, .upload = upload});
}

const char *host_tree_pack_changes(const char *path, const char *name, struct host_files *known,
                                   struct upload *upload)
{
    qsort(known->hashes, known->count, COMPOSE_KEY_BYTES, compare_hashes);
    return walk_through(path, (struct walk){.name = name, .upload = upload, .each = known});
}

const char *host_tree_pack_one(const char *path, const char *name, struct upload *upload)
{
    return walk_through(path, (struct walk){.name = name, .upload = upload, .is_shallow = true});
}

const char *host_tree_survey(const char *path, json_t *states)
{
    return walk_through(path, (struct walk){.name = "", .states = states});
}
