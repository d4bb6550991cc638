#include "cluster-sim/command/backup/backup_write.h"

#include <errno.h>
#include <string.h>
#include <time.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/progress.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/disks/backup_content.h"
#include "cluster-sim/command/nodes/node_settings.h"
#include "cluster-sim/command/state/cluster_text.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/monitor.h"
#include "cluster-sim/command/state/node_identity.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/state/roster_file.h"
#include "cluster-sim/command/state/sizes.h"
#include "include/release.h"

static void describe(const struct cluster *cluster, const struct world_source *source,
                     struct backup_facts *facts)
{
    const struct boot_config *boot = &source->boot;
    const char *name = strrchr(cluster->directory, '/');
    *facts = (struct backup_facts){
        .version = BACKUP_VERSION,
        .bytes = sizeof *facts,
        .release = RELEASE_TEXT,
        .made_s =
            source->restore_point_ms != 0 ? source->restore_point_ms / 1000 : (uint64_t)time(NULL),
        .nodes = node_set_count(cluster_voters(cluster)),
        .memory_mib = cluster->memory_mib,
        .world_memory_mib = cluster->world_memory_mib,
        .disk_mib = cluster->disk_mib,
        .heartbeat_ms = boot->heartbeat_ms,
        .election_timeout_ms = boot->election_timeout_ms,
        .timers_fixed = boot->timers_fixed,
        .time_server_port = boot->time_server_port[0] | (uint32_t)boot->time_server_port[1] << 8,
        .page_count = source->pages.sums.pages,
        .lost_pages = source->lost_count,
        .program_mib = cluster->program_mib,
        .digest = source->digest,
        .world_program = boot->world_program,
        .protection_keys = cluster->protection_keys,
        .extra_cores = cluster_cores(cluster) - 1,
        .cpu_level = cluster->cpu_level,
        .python_first = cluster->python_first,
        .retention = source->retention,
        .is_offline = cluster->hosts.reach == HOSTS_OFFLINE,
    };
    text_copy(facts->name, sizeof facts->name, name == NULL ? "" : name + 1);
    struct roster_head first;
    roster_initial(&first, boot, NULL);
    memcpy(facts->lineage, first.lineage, sizeof facts->lineage);
    memcpy(facts->time_server, boot->time_server, sizeof facts->time_server);
}

/* DIR/ssh/owner and its public half; a cluster that lacks one of them has none. */
struct owner_files {
    char owner[BACKUP_KEY_BYTES_MAX + 1], public[BACKUP_KEY_BYTES_MAX + 1];
};

/* From any member, so that one damaged file prevents no backup. Release 0.1 made no such keys. */
static int read_world_keys(const struct cluster *cluster, struct boot_ssh *ssh)
{
    char path[NODE_PATH_BYTES];
    int error = 0;
    FOR_EACH_NODE (node, cluster->members) {
        const enum status status = disk_read_ssh(node_path(path, node, "boot.conf"), ssh);
        if (status == STATUS_OK) {
            return 0;
        }
        error = status == STATUS_NOT_FOUND ? error : EIO;
    }
    *ssh = (struct boot_ssh){.magic = 0};
    return error;
}

static int read_keys(const struct cluster *cluster, struct backup_facts *facts,
                     struct owner_files *files)
{
    size_t owner = 0, public = 0;
    int error = read_world_keys(cluster, &facts->ssh);
    if (error != 0 || facts->ssh.magic == 0) {
        return error;
    }
    error = file_read("ssh/owner", files->owner, sizeof files->owner, &owner);
    if (error == 0) {
        error = file_read("ssh/owner.pub", files->public, sizeof files->public, &public);
        error = error == ENOENT ? 0 : error; /* `restore` derives it */
    }
    if (error == ENOENT) {
        progress("warning: %s/ssh/owner is missing, so a restored cluster gets a new one",
                 cluster->shown);
        return 0;
    }
    facts->owner_bytes = (uint32_t)owner;
    facts->public_bytes = (uint32_t) public;
    return error;
}

/* There is no room for all of the roster, but its head authenticates the one that an agent has. */
static int add_roster_head(const struct cluster *cluster, char *lines, size_t room, size_t *bytes)
{
    struct roster_head head;
    if (*bytes + 1 + sizeof head > room) {
        return EFBIG;
    }
    if (roster_file_head(cluster, &head) != OUTCOME_OK) {
        return EINVAL;
    }
    memcpy(lines + *bytes + 1, &head, sizeof head);
    *bytes += 1 + sizeof head;
    return 0;
}

/* Append what restore_directory.h needs to the owner's key. */
static int add_directory(const struct cluster *cluster, const struct world_source *source,
                         struct backup_facts *facts, struct owner_files *files)
{
    struct backup_directory directory = {.history = 0};
    struct boot_config boot;
    char path[NODE_PATH_BYTES];
    size_t at = facts->owner_bytes + 1, lines = 0;
    if (!placement_of(cluster)->has_agents || node_identity_here() != 0 ||
        at + sizeof directory >= sizeof files->owner) {
        return 0;
    }
    memcpy(directory.sealing_key, source->boot.sealing_key, sizeof directory.sealing_key);
    int error = disk_read_history(node_path(path, cluster_first_node(cluster), "boot.conf"),
                                  &directory.history);
    FOR_EACH_NODE (node, cluster->members) {
        if (error != 0) {
            break;
        }
        error = disk_read_boot_configuration(node_path(path, node, "boot.conf"), &boot);
        memcpy(directory.identity_seeds[node - 1], boot.identity_seed, sizeof boot.identity_seed);
    }
    memcpy(files->owner + at, &directory, sizeof directory);
    at += sizeof directory;
    error = error != 0
                ? error
                : cluster_text_read("cluster", files->owner + at, sizeof files->owner - at, &lines);
    if (error == 0 && cluster->generation != 0) {
        error = add_roster_head(cluster, files->owner + at, BACKUP_KEY_BYTES_MAX - at, &lines);
    }
    facts->directory_bytes = (uint32_t)(sizeof directory + lines);
    facts->owner_bytes += 1 + facts->directory_bytes;
    explicit_bzero(&directory, sizeof directory);
    explicit_bzero(&boot, sizeof boot);
    return error;
}

/* One pass over the pages: their list, or their contents. */
static enum status write_pages(struct world_source *source, bool as_list,
                               struct encrypted_writer *writer, int *error)
{
    _Alignas(64) uint8_t content[STORE_BLOCK_BYTES];
    struct progress_meter meter =
        progress_begin(as_list ? "listing the pages" : "writing the backup",
                       (uint64_t)source->pages.sums.pages * sizeof content);
    enum status status = STATUS_OK;
    struct page_sums sums;
    uint32_t page;
    source->next_page = 0;
    while (*error == 0 && (status = world_source_next(source, &page, &sums,
                                                      as_list ? NULL : content)) == STATUS_OK) {
        const struct backup_page entry = {.hash = sums.hash, .page = page};
        *error = as_list ? encrypted_write(writer, &entry, sizeof entry)
                         : encrypted_write(writer, content, sizeof content);
        progress_add(&meter, sizeof content);
    }
    explicit_bzero(content, sizeof content);
    if (status == STATUS_EMPTY) {
        return meter.bytes_done == meter.bytes ? STATUS_OK : STATUS_CORRUPT;
    }
    return *error != 0 ? STATUS_IO_ERROR : status;
}

static int build_head(const struct cluster *cluster, const struct world_source *source,
                      bool has_keys, uint8_t head[BACKUP_HEAD_BYTES_MAX], size_t *bytes)
{
    static struct owner_files owner;
    struct backup_facts facts;
    describe(cluster, source, &facts);
    facts.ssh = source->ssh;
    int error = monitor_is_here() ? 0
                : has_keys        ? read_keys(cluster, &facts, &owner)
                                  : read_world_keys(cluster, &facts.ssh);
    if (error == 0 && has_keys) {
        error = add_directory(cluster, source, &facts, &owner);
    }
    const struct {
        const void *data;
        size_t bytes;
    } parts[] = {
        {&facts, sizeof facts},
        {&source->record, sizeof source->record},
        {owner.owner, facts.owner_bytes},
        {owner.public, facts.public_bytes},
    };
    *bytes = 0;
    for (unsigned at = 0; at < sizeof parts / sizeof parts[0] && error == 0; at++) {
        memcpy(head + *bytes, parts[at].data, parts[at].bytes);
        *bytes += parts[at].bytes;
    }
    explicit_bzero(&facts, sizeof facts);
    explicit_bzero(&owner, sizeof owner);
    return error;
}

enum outcome backup_head_build(const struct cluster *cluster, const struct world_source *source,
                               bool has_keys, struct catalog_head *head)
{
    static struct cluster now;
    static struct backup_content content;
    now = *cluster;
    const bool is_read = cluster_reload(&now);
    TRY(monitor_is_here() ? node_settings_take(&now, source->boot.node_number) : OUTCOME_OK);
    if (!is_read || memcmp(now.id, source->boot.cluster_id, sizeof now.id) != 0 ||
        sizes_check(&now) != OUTCOME_OK) {
        return outcome_fail(OUTCOME_FAILED,
                            "backup failed: %s/cluster does not fit the world that was read; undo "
                            "any edit of it, and run the backup again",
                            cluster->shown);
    }
    const int error = build_head(&now, source, has_keys, head->data, &head->bytes);
    if (error != 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "backup failed: cannot read the settings and keys in %s: %s; check its "
                            "files ssh/owner* and node*/boot.conf, and run the backup again",
                            cluster->shown, strerror(error));
    }
    const enum status status = backup_content_parse_head(&content, head->data, head->bytes);
    backup_content_free(&content);
    if (status != STATUS_OK) {
        return outcome_fail(OUTCOME_FAILED,
                            "backup failed: it could not be restored with the settings of %s (%s); "
                            "look at: %s status %s",
                            cluster->shown, status_sentence(status), command_name(),
                            cluster->shown);
    }
    return OUTCOME_OK;
}

enum status backup_content_write(const struct catalog_head *head, struct world_source *source,
                                 struct encrypted_writer *writer, int *error)
{
    *error = encrypted_write(writer, head->data, head->bytes);
    const enum status status = write_pages(source, true, writer, error);
    return status == STATUS_OK ? write_pages(source, false, writer, error) : status;
}
