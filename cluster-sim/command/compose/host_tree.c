#include "cluster-sim/command/compose/host_tree.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/rootfs/limits.h"
#include "cluster-sim/command/state/cluster.h"
#include "include/world/container_edits.h"
#include "include/world/container_store.h"
#include "objects/programs/file_stream/walk.h"

struct tree {
    const char *name;
    uint8_t *hash; /* at most one of these three is set */
    json_t *states;
    struct upload *upload;
    struct host_files *each; /* filled beside `hash`, or searched beside `upload`; or NULL */
    bool is_shallow;
    uint64_t files, bytes;
    const char *wrong;
};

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

static const char *survey_entry(struct tree *tree, const char *name, const struct stat *facts,
                                const char *link, int file)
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
    json_object_set_new_nocheck(tree->states, name,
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
static const char *hash_entry(struct tree *tree, const char *name, const struct stat *facts,
                              const char *link, int file)
{
    uint8_t hash[COMPOSE_KEY_BYTES];
    const char *wrong = hash_one(name, facts, link, file, hash);
    sodium_add(tree->hash, hash, sizeof hash);
    if (tree->each != NULL) {
        memcpy(tree->each->hashes[tree->each->count++], hash, sizeof hash);
    }
    return wrong;
}

static int compare_hashes(const void *one, const void *other)
{
    return memcmp(one, other, COMPOSE_KEY_BYTES);
}

static const char *pack_entry(struct tree *tree, const char *name, const struct stat *facts,
                              const char *link, struct stretch content)
{
    uint8_t hash[COMPOSE_KEY_BYTES];
    char same[PATH_MAX];
    const char *below = name + strlen(tree->name);
    const struct host_files *known = tree->each;
    if (known != NULL && content.bytes > 0 &&
        hash_one(below, facts, link, content.file, hash) == NULL &&
        bsearch(hash, known->hashes, known->count, sizeof hash, compare_hashes) != NULL &&
        snprintf(same, sizeof same, CONTAINER_STORE "/%s%s", known->source, below) < PATH_MAX) {
        return upload_add(tree->upload, name, facts, same, (struct stretch){.file = -1});
    }
    return upload_add(tree->upload, name, facts, *link == 0 ? NULL : link, content);
}

static bool is_too_large(const struct tree *tree)
{
    return tree->files > ROOTFS_FILES_MAX || tree->bytes >> 20 >= ROOTFS_UNPACKED_MIB_MAX;
}

static const char *take_entry(struct tree *tree, const struct walk_entry *entry)
{
    char name[2 * PATH_MAX];
    const struct stat *facts = &entry->facts;
    const struct stretch content = {.file = S_ISREG(facts->st_mode) ? entry->file : -1,
                                    .bytes =
                                        S_ISREG(facts->st_mode) ? (uint64_t)facts->st_size : 0};
    tree->bytes += content.bytes;
    tree->files++;
    if (is_too_large(tree)) {
        return fault("a mount may bring %d files and %d MiB; use `compose DIR volume import`",
                     ROOTFS_FILES_MAX, ROOTFS_UNPACKED_MIB_MAX);
    }
    (void)snprintf(name, sizeof name, "%s%s%s", tree->name, entry->depth == 0 ? "" : "/",
                   entry->below);
    if (tree->upload != NULL) {
        return pack_entry(tree, name, facts, entry->link, content);
    }
    if (tree->hash != NULL) {
        return hash_entry(tree, name, facts, entry->link, content.file);
    }
    return tree->states == NULL ? NULL : survey_entry(tree, name, facts, entry->link, content.file);
}

static bool has(const char *directory, const char *name)
{
    char path[PATH_MAX];
    return snprintf(path, sizeof path, "%s/%s", directory, name) < PATH_MAX &&
           access(path, F_OK) == 0;
}

static const char *why_left_out(const struct walk_entry *entry)
{
    if (S_ISDIR(entry->facts.st_mode) && has(entry->path, "cluster") &&
        cluster_is_directory(entry->path)) {
        return "it is a cluster's directory";
    }
    return entry->is_special ? "it is a socket, a pipe or a device" : NULL;
}

static enum walk_step visit(void *context, struct walk_entry *entry)
{
    struct tree *tree = context;
    const bool is_readable =
        entry->error == 0 && (entry->is_special || *entry->link != 0 || walk_open(entry));
    const char *wrong = is_readable ? why_left_out(entry) : strerror(entry->error);
    if (is_readable && wrong != NULL && entry->depth > 0) {
        if (tree->upload != NULL) {
            progress("%s", fault("%.300s is not copied: %s", entry->path, wrong));
        }
        return WALK_SKIP;
    }
    wrong = wrong != NULL ? wrong : take_entry(tree, entry);
    if (wrong != NULL && tree->wrong == NULL) {
        tree->wrong = fault("cannot copy %.300s: %s", entry->path, wrong);
    }
    const bool continues = wrong == NULL || (tree->states != NULL && !is_too_large(tree));
    return continues && !tree->is_shallow ? WALK_CONTINUE : WALK_STOP;
}

static const char *walk_through(const char *path, struct tree tree)
{
    walk_tree(&(struct walk){.visit = visit, .context = &tree}, path);
    return tree.wrong;
}

const char *host_tree_measure(const char *path, uint64_t *bytes)
{
    struct tree tree = {.name = ""};
    walk_tree(&(struct walk){.visit = visit, .context = &tree}, path);
    *bytes = tree.bytes;
    return tree.wrong;
}

const char *host_tree_hash(const char *path, uint8_t hash[COMPOSE_KEY_BYTES])
{
    return host_tree_hash_each(path, hash, NULL);
}

const char *host_tree_hash_each(const char *path, uint8_t hash[COMPOSE_KEY_BYTES],
                                struct host_files *files)
{
    memset(hash, 0, COMPOSE_KEY_BYTES);
    return walk_through(path, (struct tree){.hash = hash, .each = files, .name = ""});
}

const char *host_file_hash(int file, const struct stat *facts, uint8_t hash[COMPOSE_KEY_BYTES])
{
    return hash_one("", facts, "", file, hash);
}

const char *host_tree_pack(const char *path, const char *name, struct upload *upload)
{
    return walk_through(path, (struct tree){.name = name, .upload = upload});
}

const char *host_tree_pack_changes(const char *path, const char *name, struct host_files *known,
                                   struct upload *upload)
{
    qsort(known->hashes, known->count, COMPOSE_KEY_BYTES, compare_hashes);
    return walk_through(path, (struct tree){.name = name, .upload = upload, .each = known});
}

const char *host_tree_pack_one(const char *path, const char *name, struct upload *upload)
{
    return walk_through(path, (struct tree){.name = name, .upload = upload, .is_shallow = true});
}

const char *host_tree_survey(const char *path, json_t *states)
{
    return walk_through(path, (struct tree){.name = "", .states = states});
}
