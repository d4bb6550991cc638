#include "cluster-sim/command/backup/repository/catalog.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/backup/repository/packs.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/disks/backup_content.h"

struct root_file {
    struct repository_root root;
    uint8_t head[REPOSITORY_HEAD_BYTES_MAX];
};

static struct catalog_entry entry_of(uint64_t run, bool is_unfinished)
{
    struct catalog_entry entry = {.run = run, .is_unfinished = is_unfinished};
    (void)snprintf(entry.id, sizeof entry.id, "%016" PRIx64, run);
    return entry;
}

static const char *name_of(const struct catalog_entry *entry, bool is_unfinished,
                           char name[REPOSITORY_NAME_BYTES])
{
    (void)snprintf(name, REPOSITORY_NAME_BYTES, "backups/%s%s", entry->id,
                   is_unfinished ? ".unfinished" : "");
    return name;
}

/* So a renamed file does not verify. */
static struct blob_address address_of(const struct catalog_entry *entry)
{
    return (struct blob_address){.run = entry->run, .blob = entry->is_unfinished};
}

/* Returns 0 or an errno value; EBADMSG: it does not verify. `head` may be NULL. */
static int read_root(struct repository *repository, struct catalog_entry *entry,
                     struct catalog_head *head)
{
    enum { BYTES_MIN = REPOSITORY_BOX_BYTES + sizeof(struct repository_root) };
    char name[REPOSITORY_NAME_BYTES], path[PATH_MAX], *box;
    struct root_file file = {0};
    size_t bytes;
    repository_path(repository, name_of(entry, entry->is_unfinished, name), path);
    const int error = file_load(path, REPOSITORY_BOX_BYTES + sizeof file, &box, &bytes);
    if (error != 0) {
        return error;
    }
    repository->read_bytes += bytes;
    bool is_good = false;
    for (unsigned key = 0; key < repository->key_count && bytes >= BYTES_MIN && !is_good; key++) {
        is_good = repository_unbox(repository->keys[key].roots, address_of(entry), (uint8_t *)box,
                                   bytes - REPOSITORY_BOX_BYTES, &file);
    }
    is_good = is_good && file.root.top.blob < PACK_BLOBS_MAX &&
              memchr(file.root.name, 0, sizeof file.root.name) != NULL;
    if (is_good) {
        entry->root = file.root;
        memcpy(&entry->epoch, file.head + BACKUP_EPOCH_OFFSET, sizeof entry->epoch);
    }
    if (is_good && head != NULL) {
        head->bytes = bytes - BYTES_MIN;
        memcpy(head->data, file.head, head->bytes);
    }
    explicit_bzero(&file, sizeof file);
    free(box);
    return is_good ? 0 : EBADMSG;
}

static enum outcome add_entry(struct repository *repository, const char *name)
{
    char own[REPOSITORY_NAME_BYTES], path[PATH_MAX];
    struct catalog_entry entry =
        entry_of(strtoull(name + strlen("backups/"), NULL, 16), strchr(name, '.') != NULL);
    if (strcmp(name, name_of(&entry, entry.is_unfinished, own)) != 0 ||
        (entry.is_unfinished &&
         access(repository_path(repository, name_of(&entry, false, own), path), F_OK) == 0)) {
        return OUTCOME_OK;
    }
    entry.is_unreadable = read_root(repository, &entry, NULL) != 0;
    repository->backups = repository_need(
        reallocarray(repository->backups, repository->backup_count + 1, sizeof entry));
    repository->backups[repository->backup_count++] = entry;
    return OUTCOME_OK;
}

static int compare_entries(const void *left, const void *right)
{
    const struct catalog_entry *one = left, *two = right;
    if (one->root.made_s != two->root.made_s) {
        return one->root.made_s < two->root.made_s ? -1 : 1;
    }
    if (one->root.sequence != two->root.sequence) {
        return one->root.sequence < two->root.sequence ? -1 : 1;
    }
    return strcmp(one->id, two->id);
}

static bool have_same_id(const struct repository_root *one, const struct repository_root *other)
{
    return memcmp(one->cluster_id, other->cluster_id, sizeof one->cluster_id) == 0;
}

/* A root without an instance belongs to the directory with its ID and name that existed at its
 * time, if there is only one. state/origin.h explains instances. */
static uint64_t infer_instance(const struct repository *repository,
                               const struct repository_root *old)
{
    uint64_t instance = 0;
    for (size_t at = 0; at < repository->backup_count; at++) {
        const struct repository_root *root = &repository->backups[at].root;
        if (root->instance == 0 || root->instance / 1000000000 > old->made_s ||
            !have_same_id(root, old) || strcmp(root->name, old->name) != 0) {
            continue;
        }
        if (instance != 0 && instance != root->instance) {
            return 0;
        }
        instance = root->instance;
    }
    return instance;
}

/* Then a date is wrong. The sequence alone proves nothing: `--at` saves an older state later. */
static bool precedes_despite_date(const struct catalog_entry *one,
                                  const struct catalog_entry *other)
{
    if (one->epoch == 0 || one->epoch > other->epoch || !catalog_same_cluster(one, other)) {
        return false;
    }
    return one->root.sequence < other->root.sequence ||
           ((one->root.flags & ROOT_OF_POINT) != 0 && one->epoch < other->epoch);
}

static void sort_entries(struct catalog_entry *entries, size_t count)
{
    qsort(entries, count, sizeof *entries, compare_entries);
    for (size_t first = 0; first < count; first++) {
        for (size_t at = first + 1; at < count; at++) {
            if (precedes_despite_date(&entries[at], &entries[first])) {
                const struct catalog_entry earlier = entries[at];
                memmove(&entries[first + 1], &entries[first], (at - first) * sizeof *entries);
                entries[first] = earlier;
            }
        }
    }
}

enum outcome catalog_load(struct repository *repository)
{
    TRY(repository_list(repository, "backups", add_entry));
    for (size_t at = 0; at < repository->backup_count; at++) {
        struct repository_root *root = &repository->backups[at].root;
        root->instance = root->instance != 0 ? root->instance : infer_instance(repository, root);
    }
    if (repository->backup_count > 0) {
        sort_entries(repository->backups, repository->backup_count);
    }
    return OUTCOME_OK;
}

bool catalog_has(const struct repository *repository, uint64_t run)
{
    char name[REPOSITORY_NAME_BYTES], path[PATH_MAX];
    const struct catalog_entry entry = entry_of(run, false);
    return access(repository_path(repository, name_of(&entry, false, name), path), F_OK) == 0;
}

struct catalog_entry catalog_new_entry(const struct repository *repository)
{
    uint64_t run = 0, last = 0;
    while (run == 0) {
        repository_random(&run, sizeof run);
    }
    for (size_t at = 0; at < repository->backup_count; at++) {
        const uint64_t sequence = repository->backups[at].root.sequence;
        last = sequence > last ? sequence : last;
    }
    struct catalog_entry entry = entry_of(run, true);
    entry.root.sequence = last + 1;
    return entry;
}

enum outcome catalog_write(struct repository *repository, const struct catalog_entry *entry,
                           const struct catalog_head *head)
{
    char name[REPOSITORY_NAME_BYTES];
    struct root_file file = {.root = entry->root};
    uint8_t box[REPOSITORY_BOX_BYTES + sizeof file];
    size_t bytes = sizeof file.root;
    if (head != NULL) {
        memcpy(file.head, head->data, head->bytes);
        bytes += head->bytes;
    }
    repository_box(repository->keys[0].roots, address_of(entry), &file, bytes, box);
    explicit_bzero(&file, sizeof file);
    return repository_write(repository, name_of(entry, entry->is_unfinished, name), box,
                            REPOSITORY_BOX_BYTES + bytes);
}

enum outcome catalog_delete(struct repository *repository, const struct catalog_entry *entry)
{
    char name[REPOSITORY_NAME_BYTES];
    TRY(repository_delete(repository, name_of(entry, true, name)));
    return entry->is_unfinished ? OUTCOME_OK
                                : repository_delete(repository, name_of(entry, false, name));
}

enum outcome catalog_find_until(const struct repository *repository, const char *id,
                                uint64_t until_s, struct catalog_entry **out)
{
    struct catalog_entry *found = NULL;
    const char *shown = repository->shown, *doubt = NULL;
    for (size_t at = 0; at < repository->backup_count && doubt == NULL; at++) {
        struct catalog_entry *entry = &repository->backups[at];
        if (entry->root.made_s > until_s ||
            (id == NULL ? entry->is_unfinished
                        : id[0] == 0 || strncmp(entry->id, id, strlen(id)) != 0)) {
            continue;
        }
        if (id != NULL && found != NULL) {
            doubt = "several backups whose IDs begin like that";
        } else if (id == NULL && entry->is_unreadable) {
            doubt = "a damaged backup, which may be the newest";
        } else if (found != NULL && !catalog_same_cluster(found, entry)) {
            doubt = "backups of several clusters";
        }
        found = entry;
    }
    *out = found;
    if (doubt != NULL) {
        return outcome_fail(OUTCOME_USAGE,
                            "%s has %s; choose one with --backup ID, from: %s backup --list %s",
                            shown, doubt, command_name(), shown);
    }
    if (found == NULL && until_s != UINT64_MAX) {
        return outcome_fail(OUTCOME_NOT_FOUND,
                            "%s has no such backup up to that time; see: %s backup --list %s",
                            shown, command_name(), shown);
    }
    if (found == NULL && id == NULL) {
        return outcome_fail(OUTCOME_NOT_FOUND,
                            "%s has no finished backup; if it is a copy, copy it again", shown);
    }
    return found != NULL
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_NOT_FOUND, "%s has no backup `%s`; see: %s backup --list %s",
                              shown, id, command_name(), shown);
}

enum outcome catalog_read_head(struct repository *repository, const struct catalog_entry *entry,
                               struct catalog_head *head)
{
    struct catalog_entry copy = *entry;
    if (entry->is_unfinished) {
        return outcome_fail(OUTCOME_FAILED,
                            "backup %s is unfinished; choose another from: %s backup --list %s",
                            entry->id, command_name(), repository->shown);
    }
    const int error = read_root(repository, &copy, head);
    return error == 0 ? OUTCOME_OK
                      : outcome_fail(OUTCOME_FAILED,
                                     "cannot read %s/backups/%s: %s; copy it again, or use "
                                     "another backup",
                                     repository->shown, entry->id,
                                     error == EBADMSG ? "it is damaged" : strerror(error));
}

struct blob_address catalog_top(struct repository *repository, const struct catalog_entry *entry)
{
    return entry->is_unfinished && !entry->is_unreadable ? packs_last_blob(repository, entry->run)
                                                         : entry->root.top;
}

bool catalog_same_cluster(const struct catalog_entry *one, const struct catalog_entry *other)
{
    return have_same_id(&one->root, &other->root) && one->root.instance == other->root.instance &&
           (one->root.instance != 0 || strcmp(one->root.name, other->root.name) == 0);
}
