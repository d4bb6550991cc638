#include "cluster-sim/command/nodes/world_source.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/disks/disk_knowledge.h"
#include "cluster-sim/command/disks/first_world.h"
#include "cluster-sim/command/network/background_call.h"
#include "cluster-sim/command/nodes/host_disk.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/nodes/page_rescue.h"
#include "cluster-sim/command/state/disk.h"
#include "replicate/store/store_moments.h"

/* --- One disk --- */

static enum status open_disk(struct world_source *source, const struct cluster *cluster,
                             unsigned node, uint32_t moment, char reason[REASON_BYTES_MAX])
{
    char path[NODE_PATH_BYTES];
    struct store_source disk;
    *source = (struct world_source){.disk = -1, .keep_ms = UINT64_MAX};
    int error = disk_read_boot_configuration(node_path(path, node, "boot.conf"), &source->boot);
    if (error != 0) {
        snprintf(reason, REASON_BYTES_MAX, "%s cannot be read: %s", path, strerror(error));
        return STATUS_IO_ERROR;
    }
    enum status status = node_ops(cluster)->open_disk(source, node, &disk, reason);
    if (status == STATUS_OK) {
        status = store_file_read(&source->file, &disk, &source->boot, reason);
    }
    if (status == STATUS_OK) {
        source->pages =
            (struct page_view){.base = store_pinned_source(store_file_store(source->file)),
                               .pages_max = store_file_machine(source->file)->pages_max,
                               .sums = store_file_pinned_sums(source->file)};
        source->rescue = page_rescue_wrap(cluster, moment, &source->pages.base);
        status = source->rescue == NULL ? STATUS_NO_MEMORY : STATUS_OK;
    }
    return status;
}

void world_source_close(struct world_source *source)
{
    page_view_drop_changes(&source->pages);
    page_rescue_free(source->rescue);
    store_file_free(source->file);
    host_disk_free(source->host_disk);
    if (source->disk >= 0) {
        close(source->disk);
    }
    explicit_bzero(source, sizeof *source);
    source->disk = -1;
}

enum status world_source_open(struct world_source *out, const struct cluster *cluster,
                              unsigned node, char reason[REASON_BYTES_MAX])
{
    enum status status = open_disk(out, cluster, node, 0, reason);
    if (status == STATUS_OK) {
        const struct checkpoint *checkpoint = store_checkpoint(store_file_store(out->file));
        out->record = checkpoint->record;
        out->digest = checkpoint->digest;
        out->keep_ms = clock_ms() + COMMAND_BACKUP_KEEP_MS;
        status = checkpoint->epoch == 0 ? STATUS_EMPTY : STATUS_OK;
    }
    if (status != STATUS_OK) {
        world_source_close(out);
    }
    return status;
}

static enum status pin_moment(struct world_source *source, uint32_t number)
{
    struct store *store = store_file_store(source->file);
    enum status status = store_file_pin_moment(source->file, number);
    if (status == STATUS_OK) {
        source->pages.sums = store_file_pinned_sums(source->file);
        source->record = store_pinned(store)->record;
        source->digest = store_pinned(store)->digest;
        source->moment_ms = moment_list_find(store_moments(store), number)->time_ms;
    }
    return status;
}

enum status world_source_of_moment(struct world_source *out, const struct cluster *cluster,
                                   unsigned node, uint32_t number, char reason[REASON_BYTES_MAX])
{
    enum status status = open_disk(out, cluster, node, number, reason);
    if (status == STATUS_OK) {
        status = pin_moment(out, number);
        (void)snprintf(reason, REASON_BYTES_MAX, "the disk of node %u %s", node,
                       status == STATUS_NOT_FOUND ? "does not have it" : "has it damaged");
    }
    if (status != STATUS_OK) {
        world_source_close(out);
    }
    return status;
}

/* --- The disks of a stopped cluster --- */

enum status world_source_moments(const struct cluster *cluster, struct moment_list *list,
                                 char reason[REASON_BYTES_MAX])
{
    enum status status = STATUS_EMPTY;
    uint64_t newest = 0;
    bool found = false;
    for (unsigned node = 1; node <= cluster->nodes; node++) {
        struct world_source source;
        status = open_disk(&source, cluster, node, 0, reason);
        const struct store *store = status == STATUS_OK ? store_file_store(source.file) : NULL;
        if (store != NULL && (!found || store_checkpoint(store)->raft_index > newest)) {
            newest = store_checkpoint(store)->raft_index;
            *list = *store_moments(store);
            found = true;
        }
        world_source_close(&source);
    }
    return found ? STATUS_OK : status;
}

struct found {
    struct world_source source;
    struct disk_knowledge knowledge; /* log NULL: nothing was found */
};

/* What the disk of `node` knows. EMPTY: nothing; otherwise why it is not whole. */
static enum status look_into(struct found *found, const struct cluster *cluster, unsigned node,
                             char reason[REASON_BYTES_MAX])
{
    found->knowledge = (struct disk_knowledge){.log = NULL};
    enum status status = open_disk(&found->source, cluster, node, 0, reason);
    if (status == STATUS_OK &&
        store_superblock(store_file_store(found->source.file))->joining != 0) {
        snprintf(reason, REASON_BYTES_MAX, "its disk is a new one, and knows nothing yet");
        status = STATUS_EMPTY;
    }
    if (status == STATUS_OK) {
        status = disk_knowledge_open(&found->knowledge, found->source.file, reason);
    }
    if (status != STATUS_OK) {
        world_source_close(&found->source);
        found->knowledge.log = NULL;
    }
    return status;
}

/* Keep in *best what knows more; the other one is closed. True: that was *best before. */
static bool choose(struct found *best, struct found *other)
{
    const struct disk_knowledge *one = &best->knowledge, *two = &other->knowledge;
    bool better = one->log == NULL || two->term > one->term ||
                  (two->term == one->term && two->index > one->index);
    if (better) {
        struct found former = *best;
        *best = *other;
        *other = former;
    }
    world_source_close(&other->source);
    return better;
}

static enum status apply(struct world_source *out, struct found *best,
                         char reason[REASON_BYTES_MAX])
{
    *out = best->source;
    out->term = best->knowledge.term;
    enum status status =
        disk_knowledge_apply(&best->knowledge, out->file, &out->pages, &out->record, &out->digest);
    if (status != STATUS_OK) {
        snprintf(reason, REASON_BYTES_MAX, "the log does not apply: %s", status_sentence(status));
        world_source_close(out);
    }
    return status;
}

enum status world_source_of_stopped(struct world_source *out, const struct cluster *cluster,
                                    char reason[REASON_BYTES_MAX])
{
    struct found best = {.source = {.disk = -1}}, found;
    char why[REASON_BYTES_MAX] = "";
    unsigned whole = 0;
    *out = (struct world_source){.disk = -1};
    /* Whoever knows most among a majority has all that was ever committed. */
    for (unsigned node = 1; node <= cluster->nodes && whole <= cluster->nodes / 2; node++) {
        if (look_into(&found, cluster, node, why) == STATUS_OK) {
            whole++;
            (void)choose(&best, &found);
        } else {
            (void)snprintf(reason, REASON_BYTES_MAX, "node %u: %.*s", node, REASON_BYTES_MAX - 16,
                           why);
        }
    }
    if (whole <= cluster->nodes / 2) {
        world_source_close(&best.source);
        return STATUS_REFUSED;
    }
    return apply(out, &best, reason);
}

/* How many voters there are, and how many of them are among `ids`, the nodes with whole disks. */
static enum status count_voters(const struct found *best, const uint64_t ids[],
                                struct world_survivors *survivors)
{
    struct disk_member members[DISK_MEMBERS_MAX];
    uint32_t count;
    enum status status =
        disk_knowledge_members(&best->knowledge, best->source.file, members, &count);
    for (uint32_t at = 0; at < count && status == STATUS_OK; at++) {
        bool votes = members[at].role == DISK_ROLE_VOTER;
        survivors->voters += votes;
        survivors->whole += votes && ids[raft_id_node(members[at].raft_id)] == members[at].raft_id;
    }
    return status;
}

/* No log is whole, so the newest checkpoint counts. EMPTY: there is none, either. */
static enum status take_checkpoint(struct world_source *out, const struct cluster *cluster,
                                   const bool absent[COMMAND_NODES_MAX + 1],
                                   struct world_survivors *survivors)
{
    char reason[REASON_BYTES_MAX];
    for (unsigned node = 1; node <= cluster->nodes; node++) {
        struct world_source source = {.disk = -1};
        if (absent[node] || open_disk(&source, cluster, node, 0, reason) != STATUS_OK) {
            world_source_close(&source);
            continue;
        }
        const struct checkpoint *checkpoint = store_checkpoint(store_file_store(source.file));
        source.record = checkpoint->record;
        source.digest = checkpoint->digest;
        source.term = checkpoint->raft_term;
        if (checkpoint->epoch > out->record.epoch) {
            struct world_source former = *out;
            *out = source;
            source = former;
            survivors->node = node;
            survivors->checkpoint_only = true;
        }
        world_source_close(&source);
    }
    return survivors->checkpoint_only ? STATUS_OK : STATUS_EMPTY;
}

enum status world_source_of_survivor(struct world_source *out, const struct cluster *cluster,
                                     const bool absent[COMMAND_NODES_MAX + 1],
                                     struct world_survivors *survivors,
                                     char reason[REASON_BYTES_MAX])
{
    struct found best = {.source = {.disk = -1}}, found;
    uint64_t ids[UINT8_MAX + 1] = {0}; /* [node], as any list of members may name one */
    *out = (struct world_source){.disk = -1};
    *survivors = (struct world_survivors){.node = 0};
    for (unsigned node = 1; node <= cluster->nodes; node++) {
        char *why = survivors->reasons[node];
        if (absent[node] || look_into(&found, cluster, node, why) != STATUS_OK) {
            continue;
        }
        why[0] = 0;
        ids[node] = found.knowledge.raft_id;
        survivors->node = choose(&best, &found) ? node : survivors->node;
    }
    if (survivors->node == 0) {
        (void)snprintf(reason, REASON_BYTES_MAX, "no disk has a world");
        return take_checkpoint(out, cluster, absent, survivors);
    }
    enum status status = count_voters(&best, ids, survivors);
    if (status != STATUS_OK) {
        (void)snprintf(reason, REASON_BYTES_MAX, "its list of members cannot be read: %s",
                       status_sentence(status));
        world_source_close(&best.source);
        return status;
    }
    status = apply(out, &best, reason);
    if (status == STATUS_CORRUPT) {
        text_copy(survivors->reasons[survivors->node], REASON_BYTES_MAX, reason);
        return take_checkpoint(out, cluster, absent, survivors);
    }
    return status;
}

/* --- Pages --- */

/* A node keeps the checkpoint for a minute, and for another one each time that it is asked. One that has
 * died meanwhile leaves its disk as it is. */
static void keep_on(struct world_source *source)
{
    static struct background_call call;
    uint64_t now_ms = clock_ms();
    if (now_ms < source->keep_ms) {
        return;
    }
    source->keep_ms = now_ms + COMMAND_BACKUP_KEEP_MS;
    enum status status = background_request(
        &call, COMMAND_MANAGEMENT_DEADLINE_MS + COMMAND_AGENT_MARGIN_MS,
        "manage %u %d keep-checkpoint %llu", (unsigned)source->boot.node_number,
        COMMAND_MANAGEMENT_DEADLINE_MS, (unsigned long long)source->record.epoch);
    (void)status; /* what is overwritten does not verify */
}

static bool was_lost(const struct world_source *source, uint32_t page)
{
    for (uint32_t at = 0; at < source->lost_count; at++) {
        if (source->lost[at] == page) {
            return true;
        }
    }
    return false;
}

/* False: the world cannot do without this page. */
static bool lose(struct world_source *source, uint32_t page, const struct page_sums *sums)
{
    if (!source->may_lose || source->lost_count == WORLD_SOURCE_LOST_MAX ||
        !page_rescue_is_lost(source->rescue, page)) {
        return false;
    }
    source->lost[source->lost_count++] = page;
    source->pages.sums.pages--;
    source->pages.sums.digest -= sums->hash;
    source->record.checks -= sums->check;
    source->digest = source->pages.sums.digest + world_record_hash(&source->record);
    return true;
}

enum status world_source_next(struct world_source *source, uint32_t *page, struct page_sums *sums,
                              uint8_t *content)
{
    struct page_sums unused;
    sums = sums != NULL ? sums : &unused;
    for (;;) {
        keep_on(source);
        enum status status = page_view_next(&source->pages, source->next_page, page, sums);
        if (status != STATUS_OK) {
            return status;
        }
        source->next_page = *page + 1;
        if (was_lost(source, *page)) {
            continue;
        }
        status = content == NULL ? STATUS_OK : page_view_read(&source->pages, *page, content);
        if (status != STATUS_CORRUPT || !lose(source, *page, sums)) {
            return status;
        }
    }
}

static enum status next_page(void *context, uint32_t *page, uint8_t content[DISK_BLOCK_BYTES])
{
    struct world_source *source = context;
    if (source->interrupted != NULL && *source->interrupted) {
        (void)outcome_fail(OUTCOME_FAILED, "interrupted; the cluster is as it was");
        return STATUS_CLOSED;
    }
    const enum status status = world_source_next(source, page, NULL, content);
    if (status == STATUS_OK || status == STATUS_EMPTY) {
        return status;
    }
    (void)outcome_fail(OUTCOME_FAILED,
                       "the disk of node %u does not give all of the world (near page %u: %s); "
                       "nothing was changed; if the disk is damaged, restore a backup",
                       (unsigned)source->boot.node_number, source->next_page,
                       status_sentence(status));
    return STATUS_CLOSED;
}

int world_source_copy(const struct cluster *cluster, const struct cluster_secrets *secrets,
                      struct world_source *source, uint64_t term, unsigned alone)
{
    const struct first_world world = {
        .record = &source->record,
        .digest = &source->digest,
        .page_count = source->pages.sums.pages,
        .term = term,
        .alone = alone,
        .next = next_page,
        .context = source,
    };
    source->next_page = 0;
    return first_world_write(cluster, secrets, &world);
}
