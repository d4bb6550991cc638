#include "cluster-sim/command/nodes/world_source.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/progress.h"
#include "cluster-sim/command/disks/disk_knowledge.h"
#include "cluster-sim/command/disks/first_world.h"
#include "cluster-sim/command/disks/lost_files.h"
#include "cluster-sim/command/disks/page_rescue.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/nodes/hosts/disk.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/nodes/restore_point_hold.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/monitor.h"
#include "cluster-sim/command/state/node_identity.h"
#include "replicate/store/store_restore_points.h"

static uint64_t read_bytes;

/* --- One disk --- */

enum status world_source_open_disk(struct world_source *source, const struct cluster *cluster,
                                   unsigned node, char reason[REASON_BYTES_MAX])
{
    char path[NODE_PATH_BYTES];
    struct store_source disk;
    *source = (struct world_source){.disk = -1, .keep_ms = UINT64_MAX};
    node_path(path, node, "boot.conf"); /* with a follow key, open_disk gets it from the agent */
    int error = monitor_is_here() ? 0 : disk_read_boot_configuration(path, &source->boot);
    if (error != 0) {
        snprintf(reason, REASON_BYTES_MAX, "%s cannot be read: %s", path, strerror(error));
        return STATUS_IO_ERROR;
    }
    const struct node_ops *ops = node_identity_here() == node ? &node_ops_local : node_ops(cluster);
    enum status status = ops->open_disk(cluster, source, node, &disk, reason);
    if (status == STATUS_OK && !key_ring_read(&source->ring, &disk, &source->boot)) {
        text_copy(reason, REASON_BYTES_MAX, "no key in this directory decrypts its roster");
        return STATUS_IO_ERROR;
    }
    if (status == STATUS_OK) {
        source->raw = disk;
        disk.ring = &source->ring;
        status = store_file_read(&source->file, &disk, &source->boot, reason);
    }
    if (status == STATUS_OK) {
        const struct checkpoint *checkpoint = store_checkpoint(store_file_store(source->file));
        source->record = checkpoint->record;
        source->digest = checkpoint->digest;
        source->retention = store_moments(store_file_store(source->file))->retention;
        source->points = *store_moments(store_file_store(source->file));
        source->pages = (struct page_view){.pages_max = store_file_machine(source->file)->pages_max,
                                           .sums = store_file_pinned_sums(source->file)};
    }
    return status;
}

static void close_disk(struct world_source *source)
{
    if (source->host_disk != NULL) {
        read_bytes += host_disk_read_bytes(source->host_disk);
    } else if (source->file != NULL) {
        read_bytes += store_file_read_bytes(source->file);
    }
    page_view_drop_changes(&source->pages);
    store_file_free(source->file);
    host_disk_free(source->host_disk);
    if (source->disk >= 0) {
        close(source->disk);
    }
    explicit_bzero(source, sizeof *source);
    source->disk = -1;
}

static enum status pin_restore_point(struct world_source *source, uint32_t number)
{
    struct store *store = store_file_store(source->file);
    enum status status = store_file_pin_restore_point(source->file, number);
    if (status == STATUS_OK) {
        source->pages.sums = store_file_pinned_sums(source->file);
        source->record = store_pinned(store)->record;
        source->digest = store_pinned(store)->digest;
        source->restore_point_ms = restore_point_in(store_moments(store), number)->time_ms;
    }
    return status;
}

/* --- The other disks --- */

struct donor_disks {
    struct cluster cluster;
    int directory;  /* the cluster's: the source's user may work in another one by now */
    uint32_t point; /* 0: the checkpoint */
    unsigned own;
    unsigned absent; /* a bit for each node that is not asked */
    struct world_source disks[COMMAND_NODES_MAX + 1];
};

/* For struct rescue_disks. A disk that lacks the restore point may still have some of its pages. */
static struct store_file *open_donor(void *context, unsigned node)
{
    struct donor_disks *donors = context;
    struct world_source *disk = &donors->disks[node];
    char reason[REASON_BYTES_MAX];
    close_disk(disk);
    const bool is_absent =
        !cluster_has(&donors->cluster, node) || (donors->absent >> node & 1) != 0;
    const int before = is_absent ? -1 : folder_visit(donors->directory);
    if (before < 0) {
        return NULL;
    }
    const bool is_open =
        world_source_open_disk(disk, &donors->cluster, node, reason) == STATUS_OK &&
        (donors->point == 0 || pin_restore_point(disk, donors->point) == STATUS_OK ||
         node != donors->own);
    return folder_return(before) && is_open ? disk->file : NULL;
}

/* `present`: a bit for each node whose disk is needed, and no other is asked; 0: any will do. */
static enum status add_rescue(struct world_source *source, const struct cluster *cluster,
                              uint32_t point, unsigned present)
{
    struct donor_disks *donors = source->donors = malloc(sizeof *donors);
    if (donors == NULL) {
        return STATUS_NO_MEMORY;
    }
    *donors = (struct donor_disks){.cluster = *cluster,
                                   .directory = open(".", O_PATH | O_CLOEXEC),
                                   .point = point,
                                   .own = source->boot.node_number,
                                   .absent = present != 0 ? ~present : 0};
    for (unsigned node = 0; node <= COMMAND_NODES_MAX; node++) {
        donors->disks[node].disk = -1;
    }
    const struct rescue_disks disks = {.context = donors,
                                       .count = COMMAND_NODES_MAX,
                                       .own = donors->own,
                                       .needed = present,
                                       .open = open_donor};
    source->rescue = page_rescue_create(source->file, &disks);
    if (source->rescue == NULL) {
        return STATUS_NO_MEMORY;
    }
    source->pages.base = page_rescue_source(source->rescue);
    return STATUS_OK;
}

void world_source_close(struct world_source *source)
{
    page_rescue_free(source->rescue);
    if (source->donors != NULL) {
        for (unsigned node = 1; node <= COMMAND_NODES_MAX; node++) {
            close_disk(&source->donors->disks[node]);
        }
        close(source->donors->directory);
        free(source->donors);
    }
    close_disk(source);
}

uint64_t world_source_read_bytes(void)
{
    return read_bytes;
}

/* --- A checkpoint or a restore point --- */

enum status world_source_open(struct world_source *out, const struct cluster *cluster,
                              unsigned node, char reason[REASON_BYTES_MAX])
{
    enum status status = world_source_open_disk(out, cluster, node, reason);
    if (status == STATUS_OK) {
        out->keep_ms = clock_ms() + COMMAND_BACKUP_KEEP_MS;
        status = out->record.epoch == 0                ? STATUS_EMPTY
                 : out->record.version == 0 /* lost */ ? STATUS_CORRUPT
                                                       : add_rescue(out, cluster, 0, 0);
    }
    if (status != STATUS_OK) {
        world_source_close(out);
    }
    return status;
}

enum status world_source_of_restore_point(struct world_source *out, const struct cluster *cluster,
                                          unsigned node, uint32_t number,
                                          char reason[REASON_BYTES_MAX])
{
    enum status status = world_source_open_disk(out, cluster, node, reason);
    if (status == STATUS_OK) {
        status = pin_restore_point(out, number);
        (void)snprintf(reason, REASON_BYTES_MAX, "the disk of node %u %s", node,
                       status == STATUS_NOT_FOUND ? "does not have it" : "has it damaged");
    }
    status = status == STATUS_OK ? add_rescue(out, cluster, number, 0) : status;
    if (status != STATUS_OK) {
        world_source_close(out);
    }
    return status;
}

/* --- Losses --- */

static bool has_its_digest(const struct world_source *source)
{
    return source->pages.sums.digest + world_record_hash(&source->record) == source->digest;
}

/* The hashes below a lost map node are unknown, so the sums are computed from what is left.
 * CORRUPT: that is nothing, or it lacks the digest although nothing is lost. */
static enum status recount(struct world_source *source)
{
    enum status status;
    do {
        source->lost_count = page_rescue_lost_count(source->rescue);
        status = page_view_recount(&source->pages);
    } while (status == STATUS_OK && source->lost_count != page_rescue_lost_count(source->rescue));
    const struct image_sums sums = source->pages.sums;
    return status == STATUS_OK ? world_source_settle(source, sums.digest, sums.pages) : status;
}

enum status world_source_settle(struct world_source *source, uint64_t hashes, uint32_t pages)
{
    source->lost_count = page_rescue_lost_count(source->rescue);
    source->pages.sums.digest = hashes;
    source->pages.sums.pages = pages;
    if (source->lost_count > 0) {
        source->record.checks_epoch = 0; /* a node adds the checks up itself then */
        source->digest = source->pages.sums.digest + world_record_hash(&source->record);
    }
    const bool is_left =
        source->pages.sums.pages > 0 && source->lost_count < source->pages.pages_max;
    return is_left && has_its_digest(source) ? STATUS_OK : STATUS_CORRUPT;
}

void world_source_print_loss(const struct world_source *source)
{
    if (source->lost_count > 0) {
        lost_files_print(&source->pages, page_rescue_lost(source->rescue));
    }
}

/* --- The disks of a stopped cluster --- */

enum status world_source_restore_points(const struct cluster *cluster, struct moment_list *list,
                                        char reason[REASON_BYTES_MAX])
{
    enum status status = STATUS_EMPTY;
    uint64_t newest = 0;
    bool found = false;
    FOR_EACH_NODE (node, cluster->members) {
        struct world_source source;
        status = world_source_open_disk(&source, cluster, node, reason);
        const struct store *store = status == STATUS_OK ? store_file_store(source.file) : NULL;
        if (store != NULL && store_file_is_damaged(source.file) &&
            store_moments(store)->count == 0) {
            status = STATUS_CORRUPT;
        } else if (store != NULL && (!found || store_checkpoint(store)->raft_index > newest)) {
            newest = store_checkpoint(store)->raft_index;
            *list = *store_moments(store);
            found = true;
        }
        world_source_close(&source);
    }
    return found ? STATUS_OK : status;
}

struct candidate {
    struct world_source source;      /* file NULL: it is none, or was tried */
    struct disk_knowledge knowledge; /* log NULL: it is damaged, and the checkpoint counts */
    struct disk_mark mark;           /* outlasts a log that is given up */
    struct standing standing;
    bool lacks_digest; /* a first replay has found that */
};

/* What the disk of `node` knows. `why`: why it is not whole, or empty. False: it cannot be read. */
static bool look_into(struct candidate *found, const struct cluster *cluster, unsigned node,
                      char why[REASON_BYTES_MAX])
{
    char reason[REASON_BYTES_MAX];
    if (world_source_open_disk(&found->source, cluster, node, why) != STATUS_OK) {
        close_disk(&found->source);
        return false;
    }
    const struct disk_superblock *superblock =
        store_superblock(store_file_store(found->source.file));
    if (superblock->joining != 0) {
        snprintf(why, REASON_BYTES_MAX, "its disk is a new one, and knows nothing yet");
        close_disk(&found->source);
        return true;
    }
    const enum status status = disk_knowledge_open(&found->knowledge, found->source.file, reason);
    found->mark = found->knowledge.mark;
    disk_knowledge_standing(&found->knowledge, found->source.file, &found->standing);
    if (status != STATUS_OK || found->knowledge.may_lack_entries) {
        text_copy(why, REASON_BYTES_MAX, reason);
    } else if (!store_file_is_damaged(found->source.file)) {
        why[0] = 0;
    }
    if (status != STATUS_OK) {
        found->knowledge =
            (struct disk_knowledge){.term = superblock->raft_term, .index = superblock->raft_index};
    }
    return true;
}

/* Terms and indexes mislead where a disk has gone back in time. A superseded copy is no source,
 * and no log counts for a majority whose node was told that it is outdated. */
static void discount_old_disks(struct candidate all[], struct world_survivors *survivors)
{
    for (unsigned node = 1; node <= COMMAND_NODES_MAX; node++) {
        struct candidate *one = &all[node];
        bool is_superseded = false;
        for (unsigned other = 1; other <= COMMAND_NODES_MAX; other++) {
            is_superseded |= standing_is_superseded(&one->standing, &all[other].standing);
        }
        if (is_superseded || one->standing.dismissal != DISMISSAL_NONE) {
            text_copy(survivors->reasons[node], REASON_BYTES_MAX, "its disk is an old copy");
            one->knowledge.may_lack_entries = true;
        }
        if (is_superseded) {
            close_disk(&one->source);
            *one = (struct candidate){.source = {.disk = -1}};
        }
    }
}

static void find_forks(const struct candidate all[], struct world_survivors *survivors)
{
    for (unsigned node = 1; node <= COMMAND_NODES_MAX; node++) {
        if (ancestry_diverges(&all[node].standing.ancestry,
                              &all[survivors->node].standing.ancestry)) {
            (void)snprintf(survivors->reasons[node], REASON_BYTES_MAX,
                           "it has other commits than node %u", survivors->node);
            survivors->forked = node;
        }
    }
}

static bool knows_more(const struct disk_knowledge *one, const struct disk_knowledge *two)
{
    return one->term != two->term ? one->term > two->term : one->index > two->index;
}

/* The node whose disk knows most; of equals, one that is whole. 0: none is left. */
static unsigned choose(const struct candidate all[], const struct world_survivors *survivors,
                       bool needs_log)
{
    unsigned best = 0;
    for (unsigned node = 1; node <= COMMAND_NODES_MAX; node++) {
        const struct disk_knowledge *one = &all[node].knowledge, *two = &all[best].knowledge;
        const bool is_sounder =
            survivors->reasons[node][0] == 0 && survivors->reasons[best][0] != 0;
        if (all[node].source.file != NULL && (!needs_log || one->log != NULL) &&
            (best == 0 || knows_more(one, two) || (is_sounder && !knows_more(two, one)))) {
            best = node;
        }
    }
    return best;
}

/* How many voters there are, how many of them have whole disks, and in *logs how many have logs. */
static enum status count_voters(const struct candidate all[], unsigned best,
                                struct world_survivors *survivors, unsigned *logs)
{
    struct disk_member members[DISK_MEMBERS_MAX];
    uint32_t count;
    enum status status =
        disk_knowledge_members(&all[best].knowledge, all[best].source.file, members, &count);
    for (uint32_t at = 0; status == STATUS_OK && at < count; at++) {
        const unsigned node = raft_id_node(members[at].raft_id);
        const bool votes = members[at].role == DISK_ROLE_VOTER;
        survivors->voters += votes;
        if (votes && node <= COMMAND_NODES_MAX &&
            all[node].knowledge.raft_id == members[at].raft_id) {
            *logs += !all[node].knowledge.may_lack_entries;
            survivors->is_whole_voter[node] = survivors->reasons[node][0] == 0;
            survivors->whole += survivors->is_whole_voter[node];
        }
    }
    return status;
}

/* As a node does, take the image that follows from the log, whatever digest the log names.
 * CORRUPT: the checkpoint lacks its own digest. */
static enum status take_own_digest(struct world_source *source)
{
    source->record.checks_epoch = 0;
    source->digest = source->pages.sums.digest + world_record_hash(&source->record);
    const enum status status = recount(source);
    if (status == STATUS_OK) {
        progress("warning: the log of node %u names a wrong digest, as after an error in the "
                 "leader's RAM; this is the world that follows from the log, so check your data",
                 (unsigned)source->boot.node_number);
    }
    return status;
}

/* EMPTY: there is no world. REFUSED: it lacks the log's digest, so another disk may be better. */
static enum status apply(struct world_source *source, struct candidate *candidate)
{
    struct disk_knowledge *knowledge = &candidate->knowledge;
    struct page_view *pages = &source->pages;
    const struct world_record *record = &source->record;
    enum status status = record->life == WORLD_LIFE_NONE ? STATUS_EMPTY : STATUS_OK;
    if (knowledge->log != NULL) {
        status =
            disk_knowledge_apply(knowledge, source->file, pages, &source->record, &source->digest);
        source->points = knowledge->points;
        page_rescue_note_log(source->rescue, knowledge, source->digest);
    }
    status = status == STATUS_OK ? page_view_settle(pages) : status;
    if (status != STATUS_OK) {
        return status == STATUS_EMPTY && store_file_is_damaged(source->file) ? STATUS_CORRUPT
                                                                             : status;
    }
    if (store_file_is_damaged(source->file) || page_rescue_lost_count(source->rescue) > 0) {
        return recount(source);
    }
    const bool has_checks = pages->knows_checks && record->checks_epoch == record->epoch;
    if (has_its_digest(source) && (!has_checks || pages->sums.checks == record->checks)) {
        return STATUS_OK;
    }
    return candidate->lacks_digest ? take_own_digest(source) : STATUS_REFUSED;
}

/* From the best disk that gives a world. Where a log does not apply, its checkpoint is left. */
static enum status take_best(struct world_source *out, const struct cluster *cluster,
                             struct candidate all[], unsigned present,
                             struct world_survivors *survivors)
{
    enum status status = STATUS_EMPTY;
    for (unsigned node; (node = choose(all, survivors, false)) != 0;) {
        struct candidate *best = &all[node];
        char why[REASON_BYTES_MAX];
        *out = best->source;
        best->source = (struct world_source){.disk = -1};
        status = add_rescue(out, cluster, 0, present);
        status = status == STATUS_OK ? apply(out, best) : status;
        if (status == STATUS_OK) {
            survivors->node = node;
            survivors->checkpoint_only = best->knowledge.log == NULL;
            return STATUS_OK;
        }
        world_source_close(out);
        if (status == STATUS_IO_ERROR || status == STATUS_NO_MEMORY ||
            (status == STATUS_EMPTY && best->knowledge.log != NULL)) {
            return status;
        }
        if (status == STATUS_REFUSED && !best->lacks_digest) { /* again, after its equals */
            best->lacks_digest = true;
            (void)look_into(best, cluster, node, why);
            text_copy(survivors->reasons[node], REASON_BYTES_MAX, "its log names a wrong digest");
            continue;
        }
        if (survivors->reasons[node][0] == 0) {
            snprintf(survivors->reasons[node], REASON_BYTES_MAX, "its log does not apply: %s",
                     status_sentence(status));
        }
        if (best->knowledge.log != NULL &&
            world_source_open_disk(&best->source, cluster, node, why) == STATUS_OK) {
            const struct checkpoint *kept = store_checkpoint(store_file_store(best->source.file));
            best->knowledge =
                (struct disk_knowledge){.term = kept->raft_term, .index = kept->raft_index};
        }
    }
    return status;
}

/* What the marks of damaged logs say of the world that was taken. A majority of whole logs has all
 * commits, unless one of them went back in time. */
static void compare_marks(struct world_source *out, const struct candidate all[],
                          struct world_survivors *survivors)
{
    const struct disk_knowledge *taken = &all[survivors->node].knowledge;
    bool had_more = false;
    for (unsigned node = 1; node <= COMMAND_NODES_MAX; node++) {
        const struct disk_mark *mark = &all[node].mark;
        const struct disk_knowledge had = {.term = mark->term, .index = mark->index};
        had_more |= knows_more(&had, taken);
        out->may_be_behind |= mark->commit_index > taken->index;
    }
    survivors->lacks_entries = had_more && out->may_be_behind;
}

enum status world_source_of_survivor(struct world_source *out, const struct cluster *cluster,
                                     const bool absent[COMMAND_NODES_MAX + 1],
                                     struct world_survivors *survivors,
                                     char reason[REASON_BYTES_MAX])
{
    struct candidate all[COMMAND_NODES_MAX + 1];
    unsigned present = 0, logs = 0, voter_logs = 0;
    enum status status = STATUS_OK;
    *out = (struct world_source){.disk = -1};
    *survivors = (struct world_survivors){.node = 0};
    for (unsigned node = 0; node <= COMMAND_NODES_MAX; node++) {
        struct candidate *found = &all[node];
        *found = (struct candidate){.source = {.disk = -1}};
        if (cluster_has(cluster, node) && !absent[node] &&
            look_into(found, cluster, node, survivors->reasons[node])) {
            present |= 1u << node;
        }
        if (found->source.file != NULL && store_file_is_cut_off(found->source.file)) {
            status = STATUS_IO_ERROR;
        }
    }
    discount_old_disks(all, survivors);
    FOR_EACH_NODE (node, cluster->members) {
        logs += all[node].knowledge.log != NULL && !all[node].knowledge.may_lack_entries;
    }
    const struct disk_knowledge most = all[choose(all, survivors, false)].knowledge;
    const unsigned best = choose(all, survivors, true);
    if (status == STATUS_OK && best != 0) {
        status = count_voters(all, best, survivors, &voter_logs);
    }
    status = status == STATUS_OK ? take_best(out, cluster, all, present, survivors) : status;
    /* Whoever knows most among a majority has all that was ever committed. Once members
     * change, only the log says whose disks count. */
    const bool is_fixed = cluster->generation == 0 && out->ring.on_disk.head.generation == 0;
    const bool has_most_logs = is_fixed && logs >= cluster_quorum(cluster);
    out->may_be_behind = (!has_most_logs && voter_logs <= survivors->voters / 2) ||
                         knows_more(&most, &all[survivors->node].knowledge);
    find_forks(all, survivors);
    out->may_be_behind |= survivors->forked != 0;
    compare_marks(out, all, survivors);
    out->term = most.term;
    FOR_EACH_NODE (node, cluster->members) {
        close_disk(&all[node].source);
    }
    text_copy(reason, REASON_BYTES_MAX,
              status == STATUS_OK         ? ""
              : status == STATUS_EMPTY    ? "no disk has a world"
              : status == STATUS_IO_ERROR ? "a host has stopped answering"
                                          : status_sentence(status));
    return status;
}

enum status world_source_of_stopped(struct world_source *out, const struct cluster *cluster,
                                    char reason[REASON_BYTES_MAX])
{
    static const bool absent[COMMAND_NODES_MAX + 1];
    struct world_survivors survivors;
    const enum status status = world_source_of_survivor(out, cluster, absent, &survivors, reason);
    if (!out->may_be_behind) {
        return status;
    }
    FOR_EACH_NODE (node, cluster->members) {
        if (survivors.reasons[node][0] != 0) {
            (void)snprintf(reason, REASON_BYTES_MAX, "node %u: %.*s", node, REASON_BYTES_MAX - 24,
                           survivors.reasons[node]);
        }
    }
    world_source_close(out);
    return STATUS_REFUSED;
}

/* --- Pages --- */

/* A node keeps the checkpoint for a minute, and for another one each time that it is asked. One that has
 * died meanwhile leaves its disk as it is. */
void world_source_keep(struct world_source *source)
{
    static struct background_call call;
    restore_point_hold_renew();
    uint64_t now_ms = clock_ms();
    if (now_ms < source->keep_ms) {
        return;
    }
    source->keep_ms = now_ms + COMMAND_BACKUP_KEEP_MS;
    enum status status =
        node_request(&call, (unsigned)source->boot.node_number, COMMAND_MANAGEMENT_DEADLINE_MS,
                     "keep-checkpoint %llu", (unsigned long long)source->record.epoch);
    (void)status; /* what is overwritten does not verify */
}

enum status world_source_next(struct world_source *source, uint32_t *page, struct page_sums *sums,
                              uint8_t *content)
{
    struct page_sums unused;
    enum status status;
    uint32_t lost_before, lost;
    do { /* again after a loss, as the page is zeros then, or has other sums */
        world_source_keep(source);
        lost_before = page_rescue_lost_count(source->rescue);
        status =
            page_view_next(&source->pages, source->next_page, page, sums != NULL ? sums : &unused);
        if (status == STATUS_OK && content != NULL) {
            status = page_view_read(&source->pages, *page, content);
        }
        lost = page_rescue_lost_count(source->rescue);
    } while (status == STATUS_OK && lost != lost_before);
    if (lost > 0 && !source->may_lose) {
        return STATUS_CORRUPT;
    }
    if (status == STATUS_OK) {
        source->next_page = *page + 1;
    } else if (status == STATUS_EMPTY && lost != source->lost_count) {
        status = recount(source);
        status = status == STATUS_OK ? STATUS_EMPTY : status;
    }
    return status;
}

enum status world_source_read(struct world_source *source, uint32_t page, uint8_t *content)
{
    world_source_keep(source);
    return page_view_read(&source->pages, page, content);
}

enum status world_source_verify(struct world_source *source)
{
    _Alignas(64) uint8_t content[STORE_BLOCK_BYTES];
    struct progress_meter meter =
        progress_begin("verifying the pages", (uint64_t)source->pages.sums.pages * sizeof content);
    enum status status;
    uint32_t page;
    source->may_lose = true;
    source->next_page = 0;
    while ((status = world_source_next(source, &page, NULL, content)) == STATUS_OK) {
        progress_add(&meter, sizeof content);
    }
    explicit_bzero(content, sizeof content);
    return status == STATUS_EMPTY ? STATUS_OK : status;
}

static enum status next_page(void *context, uint32_t *page, uint8_t content[DISK_BLOCK_BYTES])
{
    struct world_source *source = context;
    if (source->interrupted != NULL ? *source->interrupted != 0 : interrupt_waits()) {
        (void)outcome_fail(OUTCOME_FAILED, "interrupted; the cluster is as it was");
        return STATUS_CLOSED;
    }
    const enum status status = world_source_next(source, page, NULL, content);
    if (status == STATUS_OK || status == STATUS_EMPTY) {
        return status;
    }
    (void)outcome_fail(OUTCOME_FAILED,
                       "the disk of node %u does not give all of the world (near page %u: %s); "
                       "nothing was changed; try again, or restore a backup",
                       (unsigned)source->boot.node_number, source->next_page,
                       status_sentence(status));
    return STATUS_CLOSED;
}

int world_source_copy(const struct cluster *cluster, const struct cluster_secrets *secrets,
                      struct world_source *source, uint64_t term,
                      const struct first_world_survivor *survivor)
{
    const struct first_world world = {
        .record = &source->record,
        .digest = &source->digest,
        .page_count = source->pages.sums.pages,
        .term = term,
        .survivor = survivor,
        .retention = source->retention,
        .next = next_page,
        .context = source,
    };
    source->next_page = 0;
    return first_world_write(cluster, secrets, &world);
}
