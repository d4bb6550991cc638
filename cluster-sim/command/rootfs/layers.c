#include "cluster-sim/command/rootfs/layers.h"

#include <archive_entry.h>
#include <limits.h>
#include <search.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/tar_head.h"
#include "cluster-sim/command/rootfs/limits.h"
#include "include/check.h"
#include "include/world/container_index.h"

#define WHITEOUT ".wh."       /* before a name: what lower layers have there is gone */
#define OPAQUE ".wh..wh..opq" /* hides what lower layers have in its directory */

/* A file of any kind, whatever its names. */
struct file {
    struct file *next; /* of all that there ever were */
    struct archive_entry *facts;
    uint64_t at;    /* of its content */
    unsigned layer; /* that has its content */
    bool is_linked; /* it has had several names */
    unsigned link_group;
    char *first_path; /* of a linked one, once it was visited */
};

/* Recursion over names ends as none stands deeper than ROOTFS_DEPTH_MAX. */
struct name {
    const char *text;
    struct name *next; /* of all that there ever were */
    struct name *directory, *first, *sibling;
    void *index;       /* of those in it, by their texts: tsearch(3) */
    struct file *file; /* NULL: it is gone, and so are all in it */
    unsigned layer;    /* the last one that had it, or something in it */
    unsigned depth;
};

struct layers {
    struct name root, *names;
    struct file *files;
    struct stretch content;
    bool is_padded;
    unsigned layer;
    unsigned count; /* of files; one that takes much memory here counts as several */
};

/* --- The tree --- */

static bool is_kind(const struct name *name, mode_t kind)
{
    return name != NULL && name->file != NULL && archive_entry_filetype(name->file->facts) == kind;
}

static int compare_names(const void *one, const void *other)
{
    return strcmp(((const struct name *)one)->text, ((const struct name *)other)->text);
}

static struct name *find_name(const struct name *directory, const char *text)
{
    struct name *const *found =
        tfind(&(struct name){.text = text}, &directory->index, compare_names);
    return found == NULL ? NULL : *found;
}

static struct name *need_name(struct layers *layers, struct name *directory, const char *text)
{
    struct name *name = find_name(directory, text);
    if (name != NULL) {
        return name;
    }
    name = malloc(sizeof *name + strlen(text) + 1);
    CHECK(name != NULL);
    *name = (struct name){.text = strcpy((char *)(name + 1), text),
                          .next = layers->names,
                          .directory = directory,
                          .sibling = directory->first,
                          .depth = directory->depth + 1};
    layers->names = directory->first = name;
    const void *added = tsearch(name, &directory->index, compare_names);
    CHECK(added != NULL);
    return name;
}

/* Takes `facts`. */
static struct file *new_file(struct layers *layers, struct archive_entry *facts)
{
    struct file *file = malloc(sizeof *file);
    CHECK(file != NULL);
    CHECK(facts != NULL);
    *file = (struct file){.next = layers->files, .facts = facts, .at = layers->content.bytes};
    layers->count++;
    return layers->files = file;
}

static struct file *new_directory(struct layers *layers)
{
    struct file *file = new_file(layers, archive_entry_new());
    archive_entry_set_mode(file->facts, AE_IFDIR | 0755);
    return file;
}

/* What layers before `layer` left at this name, and below it. */
static void remove_older(struct name *name, unsigned layer)
{
    if (name == NULL || name->file == NULL) {
        return;
    }
    for (struct name *inside = name->first; inside != NULL; inside = inside->sibling) {
        remove_older(inside, layer);
    }
    name->file = name->layer < layer ? NULL : name->file;
}

static void put_file(struct layers *layers, struct name *name, struct file *file)
{
    if (archive_entry_filetype(file->facts) != AE_IFDIR) {
        remove_older(name, UINT_MAX);
    }
    name->file = file;
    for (; name != NULL; name = name->directory) {
        name->layer = layers->layer;
    }
}

enum lookup {
    LOOKUP_EXISTING,
    LOOKUP_CREATE, /* missing directories */
    LOOKUP_LOWER,  /* follows no link of the current layer: a whiteout applies to lower ones */
};

/* Resolve `path` from `at` to a directory, as for a program in the image. NULL: there is none.
 * *links bounds the recursion. */
static struct name *find_directory(struct layers *layers, struct name *at, const char *path,
                                   enum lookup lookup, unsigned *links)
{
    const bool makes = lookup == LOOKUP_CREATE;
    char text[NAME_MAX + 1];
    at = *path == '/' ? &layers->root : at;
    for (size_t bytes; at != NULL && *(path += strspn(path, "/")) != 0; path += bytes) {
        bytes = strcspn(path, "/");
        if (bytes > NAME_MAX || at->depth >= ROOTFS_DEPTH_MAX || layers->count > ROOTFS_FILES_MAX) {
            return NULL;
        }
        (void)snprintf(text, sizeof text, "%.*s", (int)bytes, path);
        if (strcmp(text, ".") == 0 || strcmp(text, "..") == 0) {
            at = text[1] == 0 || at->directory == NULL ? at : at->directory;
            continue;
        }
        struct name *name = makes ? need_name(layers, at, text) : find_name(at, text);
        if (makes && name->file == NULL) {
            put_file(layers, name, new_directory(layers));
        }
        if (is_kind(name, AE_IFLNK) && (lookup != LOOKUP_LOWER || name->layer < layers->layer) &&
            ++*links <= ROOTFS_LINKS_MAX) {
            at =
                find_directory(layers, at, archive_entry_symlink(name->file->facts), lookup, links);
        } else {
            at = is_kind(name, AE_IFDIR) ? name : NULL;
        }
    }
    return at;
}

/* Find a member's parent directory and last component ("" for the root). NULL: there is none. */
static struct name *find_place(struct layers *layers, const char *reported, enum lookup lookup,
                               char last[NAME_MAX + 1])
{
    char path[PATH_MAX + 1];
    unsigned links = 0;
    if (reported == NULL || snprintf(path, sizeof path, "/%s", reported) > PATH_MAX) {
        return NULL;
    }
    char *slash = strrchr(path, '/');
    while (slash != path && (slash[1] == 0 || strcmp(slash, "/.") == 0)) {
        *slash = 0;
        slash = strrchr(path, '/');
    }
    if (strlen(slash + 1) > NAME_MAX || strcmp(slash, "/..") == 0) {
        return NULL;
    }
    strcpy(last, strcmp(slash, "/.") == 0 ? "" : slash + 1);
    *slash = 0;
    return find_directory(layers, &layers->root, path, lookup, &links);
}

const char *layers_new(bool is_padded, struct layers **made)
{
    struct layers *layers = *made = calloc(1, sizeof *layers);
    CHECK(layers != NULL);
    layers->root = (struct name){.text = ".", .file = new_directory(layers)};
    layers->is_padded = is_padded;
    return scratch_new(&layers->content);
}

struct stretch *layers_content(struct layers *layers)
{
    return &layers->content;
}

static void keep(void *name)
{
    (void)name;
}

void layers_free(struct layers *layers)
{
    tdestroy(layers->root.index, keep);
    for (struct name *name = layers->names, *next; name != NULL; name = next) {
        next = name->next;
        tdestroy(name->index, keep);
        free(name);
    }
    for (struct file *file = layers->files, *next; file != NULL; file = next) {
        next = file->next;
        archive_entry_free(file->facts);
        free(file->first_path);
        free(file);
    }
    if (layers->content.file >= 0) {
        close(layers->content.file);
    }
    free(layers);
}

const char *layers_need_directory(struct layers *layers, const char *path)
{
    unsigned links = 0;
    return find_directory(layers, &layers->root, path, LOOKUP_CREATE, &links) != NULL
               ? NULL
               : fault("it needs the directory %.200s, where none can be", path);
}

/* --- One layer --- */

static void take_whiteout(struct layers *layers, struct name *directory, const char *last)
{
    if (strcmp(last, OPAQUE) != 0) {
        remove_older(find_name(directory, last + strlen(WHITEOUT)), layers->layer);
        return;
    }
    for (struct name *inside = directory->first; inside != NULL; inside = inside->sibling) {
        remove_older(inside, layers->layer);
    }
}

/* The file of which a member is one more name. NULL: there is none. */
static struct file *find_linked(struct layers *layers, const char *path)
{
    char last[NAME_MAX + 1];
    const struct name *directory = find_place(layers, path, LOOKUP_EXISTING, last);
    const struct name *name = directory == NULL ? NULL : find_name(directory, last);
    return name == NULL || is_kind(name, AE_IFDIR) ? NULL : name->file;
}

/* Copy only the metadata that a world keeps; the rest could exhaust this machine's memory. */
static const char *take_facts(struct layers *layers, struct archive_entry *entry,
                              struct file **file)
{
    const char *link = archive_entry_symlink(entry), *key;
    const void *value;
    size_t bytes, all = 0;
    if (archive_entry_filetype(entry) == AE_IFLNK && (link == NULL || strlen(link) >= PATH_MAX)) {
        return fault("the link %.200s leads nowhere", archive_entry_pathname(entry));
    }
    struct archive_entry *facts = (*file = new_file(layers, archive_entry_new()))->facts;
    archive_entry_set_mode(facts, archive_entry_mode(entry));
    archive_entry_set_uid(facts, archive_entry_uid(entry));
    archive_entry_set_gid(facts, archive_entry_gid(entry));
    archive_entry_set_mtime(facts, archive_entry_mtime(entry), 0);
    archive_entry_set_rdev(facts, archive_entry_rdev(entry));
    archive_entry_copy_symlink(facts, archive_entry_filetype(entry) == AE_IFLNK ? link : NULL);
    archive_entry_xattr_reset(entry);
    while (archive_entry_xattr_next(entry, &key, &value, &bytes) == ARCHIVE_OK) {
        all += strlen(key) + bytes + ROOTFS_FILE_BYTES;
        if (all > ROOTFS_ATTRIBUTES_BYTES_MAX) {
            return fault("%.200s has too many attributes", archive_entry_pathname(entry));
        }
        archive_entry_xattr_add_entry(facts, key, value, bytes);
    }
    layers->count += (unsigned)((all + (link == NULL ? 0 : strlen(link))) / ROOTFS_FILE_BYTES);
    return NULL;
}

static const char *take_content(struct layers *layers, struct archive *tar, uint64_t bytes,
                                struct file *file)
{
    static const char zeros[CONTAINER_INDEX_PAGE_BYTES];
    struct stretch *content = &layers->content;
    const char *wrong = scratch_admit(content, bytes);
    wrong = wrong == NULL ? scratch_add_member(content, tar) : wrong;
    archive_entry_set_size(file->facts, (la_int64_t)(content->bytes - file->at));
    file->layer = layers->layer - 1;
    return wrong == NULL && layers->is_padded
               ? scratch_add(content, zeros, -content->bytes % sizeof zeros)
               : wrong;
}

static const char *take_member(struct layers *layers, struct archive *tar,
                               struct archive_entry *entry)
{
    char last[NAME_MAX + 1] = "";
    const char *path = archive_entry_pathname(entry), *linked = archive_entry_hardlink(entry);
    struct name *directory = find_place(layers, path, LOOKUP_LOWER, last);
    const bool is_whiteout = strncmp(last, WHITEOUT, strlen(WHITEOUT)) == 0;
    if (directory == NULL && !is_whiteout) {
        directory = find_place(layers, path, LOOKUP_CREATE, last);
    }
    struct file *file = NULL;
    if (layers->count > ROOTFS_FILES_MAX) {
        return fault("there are more than %d files", ROOTFS_FILES_MAX);
    }
    layers->count += linked != NULL || is_whiteout;
    if (is_whiteout) {
        if (directory != NULL) {
            take_whiteout(layers, directory, last);
        }
        return NULL;
    }
    if (directory == NULL || (*last == 0 && archive_entry_filetype(entry) != AE_IFDIR)) {
        return fault("no file can be called %.200s there", path == NULL ? "so" : path);
    }
    if (linked != NULL && (file = find_linked(layers, linked)) == NULL) {
        return fault("%.200s is another name of %.200s, which is no file", path, linked);
    }
    const char *wrong = linked != NULL ? NULL : take_facts(layers, entry, &file);
    if (wrong != NULL || file == NULL) {
        return wrong;
    }
    if (linked == NULL && archive_entry_filetype(entry) == AE_IFREG) {
        wrong = take_content(layers, tar, (uint64_t)archive_entry_size(entry), file);
    }
    file->is_linked = linked != NULL;
    put_file(layers, *last == 0 ? directory : need_name(layers, directory, last), file);
    return wrong;
}

struct unpacking {
    struct archive *unpacked;
    crypto_hash_sha256_state digest;
    uint64_t bytes;
};

static la_ssize_t read_unpacked(struct archive *tar, void *context, const void **data)
{
    static unsigned char piece[ROOTFS_PIECE_BYTES];
    struct unpacking *unpacking = context;
    la_ssize_t got = archive_read_data(unpacking->unpacked, piece, sizeof piece);
    if (got < 0 || (unpacking->bytes += (uint64_t)got) >> 20 > ROOTFS_UNPACKED_MIB_MAX) {
        archive_set_error(tar, 0, "%s", got < 0 ? "it cannot be unpacked" : "it is too large");
        return ARCHIVE_FATAL;
    }
    crypto_hash_sha256_update(&unpacking->digest, piece, (size_t)got);
    *data = piece;
    if (got == 0) { /* some tools leave out the last file's padding, and engines accept that */
        got = (la_ssize_t)(-unpacking->bytes % TAR_BLOCK_BYTES);
        unpacking->bytes += (uint64_t)got;
        memset(piece, 0, (size_t)got);
    }
    return got;
}

static const char *take_members(struct layers *layers, struct unpacking *unpacking)
{
    const char *wrong = NULL;
    const void *rest;
    struct archive_entry *entry;
    struct archive *tar = archive_read_new();
    CHECK(tar != NULL);
    archive_read_support_format_tar(tar);
    int result = archive_read_open(tar, unpacking, NULL, read_unpacked, NULL);
    /* The library warns of each name that is not of this machine's language, and keeps its bytes. */
    while (wrong == NULL && result == ARCHIVE_OK) {
        result = archive_read_next_header(tar, &entry);
        result = result == ARCHIVE_WARN ? ARCHIVE_OK : result;
        wrong = result == ARCHIVE_OK ? take_member(layers, tar, entry) : NULL;
    }
    if (wrong == NULL && result != ARCHIVE_EOF) {
        wrong = fault("it is damaged (%s)", fault_of_archive(tar));
    }
    while (wrong == NULL && read_unpacked(tar, unpacking, &rest) > 0) {
    }
    archive_read_free(tar);
    return wrong;
}

const char *layers_add(struct layers *layers, struct stretch layer,
                       const uint8_t digest[LAYER_DIGEST_BYTES])
{
    const char *wrong = NULL;
    bool packed;
    uint8_t found[LAYER_DIGEST_BYTES];
    struct unpacking unpacking = {.unpacked = stretch_read_unpacked(&layer, true, &packed, &wrong)};
    if (wrong != NULL) {
        return wrong;
    }
    layers->layer++;
    crypto_hash_sha256_init(&unpacking.digest);
    wrong = unpacking.unpacked == NULL ? NULL : take_members(layers, &unpacking);
    crypto_hash_sha256_final(&unpacking.digest, found);
    archive_read_free(unpacking.unpacked);
    return wrong != NULL || memcmp(found, digest, sizeof found) == 0
               ? wrong
               : fault("it is damaged: its digest is not the one that the image names");
}

/* --- All of them as one --- */

struct walk {
    const char *(*visit)(void *context, const struct layers_entry *entry);
    void *context;
    unsigned link_groups;
    char path[PATH_MAX];
};

/* The first `bytes` of the walk's path are the parent directory of `name`. */
static const char *walk_name(struct walk *walk, const struct name *name, size_t bytes)
{
    struct file *file = name->file;
    const char *first_path = file->first_path;
    bytes += (size_t)snprintf(walk->path + bytes, PATH_MAX - bytes, bytes == 0 ? "%s" : "/%s",
                              name->text);
    if (bytes + 1 >= PATH_MAX) {
        return fault("a name in it is longer than Linux takes");
    }
    if (file->is_linked && first_path == NULL) {
        file->link_group = ++walk->link_groups;
        file->first_path = strdup(walk->path);
        CHECK(file->first_path != NULL);
    }
    const struct layers_entry entry = {.path = walk->path,
                                       .name = name->text,
                                       .first_path = first_path,
                                       .facts = file->facts,
                                       .depth = name->depth,
                                       .link_group = file->link_group,
                                       .layer = file->layer,
                                       .at = file->at};
    const char *wrong = walk->visit(walk->context, &entry);
    for (const struct name *inside = name->first; inside != NULL && wrong == NULL;
         inside = inside->sibling) {
        wrong = inside->file == NULL ? NULL : walk_name(walk, inside, bytes);
    }
    return wrong;
}

const char *layers_walk(struct layers *layers,
                        const char *(*visit)(void *context, const struct layers_entry *entry),
                        void *context)
{
    struct walk walk = {.visit = visit, .context = context};
    return walk_name(&walk, &layers->root, 0);
}

static const char *write_content(const struct layers *layers, const struct layers_entry *file,
                                 struct archive *tar)
{
    static char piece[ROOTFS_PIECE_BYTES];
    uint64_t bytes = (uint64_t)archive_entry_size(file->facts);
    for (uint64_t done = 0, part; done < bytes; done += part) {
        part = bytes - done < sizeof piece ? bytes - done : sizeof piece;
        if (pread(layers->content.file, piece, part, (off_t)(file->at + done)) != (ssize_t)part ||
            archive_write_data(tar, piece, part) < 0) {
            return fault_of_archive(tar);
        }
    }
    return NULL;
}

struct writing {
    const struct layers *layers;
    struct archive *tar;
};

static const char *write_entry(void *context, const struct layers_entry *file)
{
    const struct writing *writing = context;
    archive_entry_copy_pathname(file->facts, file->path);
    if (file->first_path != NULL) {
        archive_entry_copy_symlink(file->facts, NULL);
        archive_entry_copy_hardlink(file->facts, file->first_path);
        archive_entry_set_size(file->facts, 0);
    }
    return archive_write_header(writing->tar, file->facts) < ARCHIVE_WARN
               ? fault_of_archive(writing->tar)
               : write_content(writing->layers, file, writing->tar);
}

const char *layers_write(struct layers *layers, struct stretch *to)
{
    struct writing writing = {layers, scratch_write_tar(to)};
    return scratch_end_tar(writing.tar, layers_walk(layers, write_entry, &writing));
}
