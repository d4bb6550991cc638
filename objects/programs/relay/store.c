#include "objects/programs/relay/store.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "include/check.h"
#include "include/world/world_identity.h"
#include "objects/programs/relay/keys.h"
#include "objects/programs/relay/message.h"

#define TEMPORARY STORE "/new"

static struct world_identity identity;

bool store_init(void)
{
    return prctl(WORLD_GET_IDENTITY, &identity, 0L, 0L, 0L) == 0;
}

bool store_history_changed(void)
{
    const uint64_t before = identity.history;
    const bool is_known = store_init();
    CHECK(is_known);
    return identity.history != before;
}

uint64_t store_cluster_number(void)
{
    uint64_t number;
    memcpy(&number, identity.cluster, sizeof number);
    return number;
}

static const char *cluster_text(void)
{
    static char text[2 * sizeof identity.cluster + 1];
    return hex_format(identity.cluster, sizeof identity.cluster, text);
}

static const char *path_of(const char *kind, const char *id)
{
    static char path[PATH_MAX];
    (void)snprintf(path, sizeof path, STORE "/%s/%s", kind, id);
    return path;
}

json_t *store_load(const char *kind)
{
    json_t *records = json_array();
    DIR *directory = opendir(path_of(kind, ""));
    if (directory == NULL) {
        CHECK(errno == ENOENT);
        return records;
    }
    for (const struct dirent *entry; (entry = readdir(directory)) != NULL;) {
        json_error_t error;
        const char *path = path_of(kind, entry->d_name);
        if (entry->d_name[0] != '.' &&
            json_array_append_new(records, json_load_file(path, 0, &error)) != 0)
            (void)fprintf(stderr, "%s is ignored: %s\n", path, error.text);
    }
    closedir(directory);
    return records;
}

bool store_save(const char *kind, const char *id, json_t *record)
{
    json_object_set_new(record, "cluster", json_string(cluster_text()));
    (void)mkdir(path_of(kind, ""), 0700);
    return json_dump_file(record, TEMPORARY, 0) == 0 && rename(TEMPORARY, path_of(kind, id)) == 0;
}

bool store_remove(const char *kind, const char *id)
{
    return unlink(path_of(kind, id)) == 0 || errno == ENOENT;
}

bool store_is_own(const json_t *record)
{
    return strcmp(message_text(record, "cluster"), cluster_text()) == 0;
}
