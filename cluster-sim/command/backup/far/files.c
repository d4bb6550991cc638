#include "cluster-sim/command/backup/far/files.h"

#include <sodium.h>
#include <string.h>
#include <sys/stat.h>

#include "cluster-sim/command/backup/repository/repository.h"
#include "cluster-sim/command/base/file.h"

const char *const far_directories[FAR_DIRECTORIES] = {"", "backups", "packs", "segments"};

enum far_kind far_files_kind(const char *name)
{
    static const char *const prefixes[FAR_KINDS] = {"key", "packs/", "backups/", "segments/",
                                                    FAR_RECEIPT};
    const size_t length = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789/-");
    enum far_kind kind = name[length] == 0 && length < REPOSITORY_NAME_BYTES ? FAR_KEY : FAR_KINDS;
    while (kind < FAR_KINDS && !g_str_has_prefix(name, prefixes[kind])) {
        kind++;
    }
    return kind;
}

GHashTable *far_files_new(void)
{
    return g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
}

uint64_t far_files_size(GHashTable *files, const char *name)
{
    return GPOINTER_TO_SIZE(g_hash_table_lookup(files, name));
}

uint64_t far_files_local_size(const char *repository, const char *name)
{
    struct stat about;
    g_autofree char *path = g_build_filename(repository, name, NULL);
    return lstat(path, &about) == 0 && S_ISREG(about.st_mode) ? (uint64_t)about.st_size : 0;
}

static void add_file(void *name, void *bytes, void *files)
{
    g_hash_table_insert(files, g_strdup(name), bytes);
}

void far_files_add(GHashTable *files, GHashTable *more)
{
    g_hash_table_foreach(more, add_file, files);
}

/* It recurses `depth` times at most. */
static void scan(GHashTable *files, const char *repository, const char *directory, unsigned depth)
{
    g_autofree char *path = g_build_filename(repository, directory, NULL);
    g_autoptr(GDir) entries = g_dir_open(path, 0, NULL);
    for (const char *entry; entries != NULL && (entry = g_dir_read_name(entries)) != NULL;) {
        g_autofree char *name = g_build_filename(directory, entry, NULL);
        const uint64_t bytes = far_files_local_size(repository, name);
        if (bytes != 0) {
            g_hash_table_insert(files, g_strdup(name), GSIZE_TO_POINTER(bytes));
        } else if (depth > 0) {
            scan(files, repository, name, depth - 1);
        }
    }
}

GHashTable *far_files_scan(const char *repository)
{
    GHashTable *files = far_files_new();
    for (unsigned at = 0; at < FAR_DIRECTORIES; at++) {
        scan(files, repository, far_directories[at], at == FAR_TOP ? 0 : 1);
    }
    return files;
}

static int compare_names(const void *one, const void *other)
{
    return strcmp(*(const char *const *)one, *(const char *const *)other);
}

GPtrArray *far_files_missing(GHashTable *from, GHashTable *to, enum far_kind kind)
{
    GPtrArray *names = g_ptr_array_new_with_free_func(g_free);
    GHashTableIter files;
    void *name, *bytes;
    for (g_hash_table_iter_init(&files, from); g_hash_table_iter_next(&files, &name, &bytes);) {
        if (far_files_kind(name) == kind && far_files_size(to, name) < GPOINTER_TO_SIZE(bytes)) {
            g_ptr_array_add(names, g_strdup(name));
        }
    }
    g_ptr_array_sort(names, compare_names);
    return names;
}

char *far_files_sign(const struct repository_key *key, const uint8_t lineage[16], uint32_t id)
{
    struct {
        char purpose[28];
        uint32_t id;
        uint8_t lineage[16];
    } statement = {"eidolon site is taken over", id, {0}};
    uint8_t tag[16];
    char text[2 * sizeof tag + 1];
    memcpy(statement.lineage, lineage, sizeof statement.lineage);
    crypto_generichash(tag, sizeof tag, (const uint8_t *)&statement, sizeof statement, key->roots,
                       sizeof key->roots);
    format_hex(tag, sizeof tag, text);
    return g_strdup_printf("%08x-%s", id, text);
}
