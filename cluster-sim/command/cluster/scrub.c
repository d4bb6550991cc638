/* `eidolon scrub`: all nodes verify their disks and RAM now, at full speed, and repair what they
 * can. */
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/json.h"
#include "cluster-sim/command/base/progress.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/cluster/scrub.h"
#include "cluster-sim/command/disks/page_rescue.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/nodes/world_take.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/disk_cache.h"
#include "cluster-sim/command/state/placement.h"

enum { LOOK_MS = 200, STALL_MS = 120000 };

/* One node's pass over its disk. */
struct pass {
    enum { PASS_FAILED, PASS_RUNNING, PASS_CLEAN } state;
    bool is_finished;
    struct node_store before, last;
    uint64_t boot;
    uint64_t advanced_ms;
};

/* NULL, or why the disk may still be in its host's page cache. */
static const char *uncache(const struct cluster *cluster, unsigned number)
{
    static struct background_call call;
    const uint64_t bytes = (uint64_t)cluster->disk_mib << 20;
    for (uint64_t from = 0; from < bytes; from += DISK_CACHE_PIECE_BYTES) {
        if (placement_of(cluster)->has_local_disks) {
            const int error = disk_cache_drop_piece(number, from);
            if (error != 0) {
                return strerror(error);
            }
        } else if (node_request(&call, number, COMMAND_MANAGEMENT_DEADLINE_MS, "agent uncache %llu",
                                (unsigned long long)from) != STATUS_OK) {
            return call.sentence;
        }
    }
    return NULL;
}

/* `lines` gets the result of each node, as text. */
static struct pass begin_pass(const struct cluster *cluster, unsigned number,
                              const struct node_status *node, FILE *lines)
{
    static struct background_call call;
    const char *cached = node->store.has_store ? uncache(cluster, number) : NULL;
    if (cached != NULL) {
        progress("warning: node %u may read its host's page cache instead of the disk: %s", number,
                 cached);
    }
    struct pass pass = {
        .state = PASS_FAILED, .before = node->store, .boot = node->boot, .advanced_ms = clock_ms()};
    if (!node->store.has_store) {
        fprintf(lines, "node %u: not scrubbed: %s\n", number,
                node->reason[0] != 0 ? node->reason : "it has not opened its disk");
    } else if (node_request(&call, number, COMMAND_MANAGEMENT_DEADLINE_MS, "scrub") != STATUS_OK) {
        fprintf(lines, "node %u: not scrubbed: %s\n", number, call.sentence);
    } else {
        pass.state = PASS_RUNNING;
    }
    return pass;
}

static void follow_pass(struct pass *pass, unsigned number, const struct node_status *node,
                        FILE *lines)
{
    const struct node_store *now = &node->store;
    const bool is_gone = node->answered
                             ? node->boot != pass->boot || strcmp(node->disk_state, "ok") != 0
                             : node->pid == 0 && !node->host_silent;
    if (now->has_store && now->scrub_done != pass->last.scrub_done) {
        pass->last = *now;
        pass->advanced_ms = clock_ms();
    }
    if (is_gone || clock_ms() > pass->advanced_ms + STALL_MS) {
        fprintf(lines, "node %u: its scrub did not finish: %s\n", number,
                node->reason[0] != 0 ? node->reason
                : is_gone            ? "it has restarted"
                                     : "it makes no progress");
        pass->state = PASS_FAILED;
    } else if (now->has_store && now->scrubbing == 0) {
        fprintf(lines, "node %u: scrubbed; blocks repaired: %llu, lost: %llu\n", number,
                (unsigned long long)(now->repaired - pass->before.repaired),
                (unsigned long long)now->damaged);
        const char *in_memory = node->conditions[CONDITION_MEMORY_ERRORS].text;
        if (in_memory[0] != 0) {
            fprintf(lines, "%s\n", in_memory);
        }
        pass->last = *now;
        pass->is_finished = true;
        pass->state = now->damaged == 0 && in_memory[0] == 0 ? PASS_CLEAN : PASS_FAILED;
    }
}

/* Nodes cannot delete the pages below a lost leaf. */
static bool lacks_a_leaf(const struct world_source *source)
{
    const uint64_t *lost = page_rescue_lost(source->rescue);
    for (uint32_t leaf = 0; leaf < source->pages.pages_max / STORE_FANOUT; leaf++) {
        if (lost[leaf] == UINT64_MAX) {
            return true;
        }
    }
    return false;
}

/* For struct world_taker. */
static enum status print_loss(void *context, struct world_source *source, bool *failed)
{
    const struct cluster *cluster = context;
    *failed = false;
    const enum status status = world_source_verify(source);
    if (status != STATUS_OK) {
        return status;
    }
    world_source_print_loss(source);
    if (source->lost_count == 0) {
        progress("the present world lacks nothing: the lost blocks were overwritten, or belong to "
                 "restore points, and go with those: %s history %s",
                 command_name(), cluster->shown);
    } else if (lacks_a_leaf(source)) {
        progress("a block of the map is lost: deleting or changing these files would stop the "
                 "world, and so may new ones; save the rest: %s backup %s FILE\n"
                 "then roll back: %s rewind %s MOMENT; or continue without them: %s restore FILE "
                 "NEW_DIR",
                 command_name(), cluster->shown, command_name(), cluster->shown, command_name());
    } else {
        progress("to repair a damaged file, delete it and write it again");
    }
    return STATUS_OK;
}

/* Nodes know pages, but no files. */
static void name_lost_files(const struct cluster *cluster)
{
    static struct cluster copy; /* world_take locks it */
    const struct world_taker taker = {
        .what = "the search for damaged files", .read = print_loss, .context = &copy};
    copy = *cluster;
    if (secrets_prepare() != 0 || world_take(&copy, &taker) != OUTCOME_OK) {
        progress("the damaged files are not known");
    }
}

static void print_json(const struct pass *passes, node_set nodes)
{
    json_t *list = json_array();
    FOR_EACH_NODE (node, nodes) {
        const struct pass *pass = &passes[node];
        json_t *row = json_append_object(list);
        json_put(row, "id", json_unsigned(node, true));
        json_put(row, "ok", json_boolean(pass->state == PASS_CLEAN));
        json_put(row, "repaired_blocks",
                 json_unsigned(pass->last.repaired - pass->before.repaired, pass->is_finished));
        json_put(row, "damaged_blocks", json_unsigned(pass->last.damaged, pass->is_finished));
    }
    json_print_document(json_pack("{so}", "nodes", list));
}

enum outcome scrub_nodes(const struct cluster *cluster, node_set nodes, bool is_json)
{
    static struct cluster_status status;
    struct pass passes[COMMAND_NODES_MAX + 1] = {0};
    FILE *lines = is_json ? stderr : stdout;
    status_collect(cluster, &status);
    if (!status_is_blocked(&status)) {
        TRY(status_await_world(cluster, &status, "scrub", 0));
    }
    FOR_EACH_NODE (node, nodes) {
        passes[node] = begin_pass(cluster, node, &status.nodes[node], lines);
    }
    struct progress_meter meter = progress_begin("scrubbing", 0);
    unsigned running, failed;
    do {
        sleep_ms(LOOK_MS);
        status_collect(cluster, &status);
        running = failed = 0;
        meter.bytes = meter.bytes_done = 0;
        FOR_EACH_NODE (node, nodes) {
            struct pass *pass = &passes[node];
            if (pass->state == PASS_RUNNING) {
                follow_pass(pass, node, &status.nodes[node], lines);
            }
            if (pass->state == PASS_RUNNING) {
                running++;
                meter.bytes += pass->last.scrub_blocks * DISK_BLOCK_BYTES;
                meter.bytes_done += pass->last.scrub_done * DISK_BLOCK_BYTES;
            }
            failed += pass->state == PASS_FAILED;
        }
        (void)fflush(stdout);
        progress_add(&meter, 0);
    } while (running > 0);
    if (is_json) {
        print_json(passes, nodes);
    }
    uint64_t lost = 0;
    FOR_EACH_NODE (node, nodes) {
        lost += status.nodes[node].store.damaged;
    }
    if (lost > 0) {
        name_lost_files(cluster);
    }
    return failed == 0
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_DEGRADED,
                              "%u of %u disks are not known to be whole; look at: %s events %s",
                              failed, node_set_count(nodes), command_name(), cluster->shown);
}

static enum outcome scrub_cluster(struct cluster *cluster, const struct arguments *arguments)
{
    return scrub_nodes(cluster, cluster->members, arguments_want_json(arguments));
}

const struct command cmd_scrub = {
    .name = "scrub",
    .form = "DIR [OPTIONS]",
    .summary = "verify all disks and RAM now, and repair damaged blocks",
    .details = "Each node reads all stored pages at full speed, and replaces a damaged block with "
               "a copy from another node. It also verifies the pages in its RAM. The world keeps "
               "running. Nodes also do this by themselves, slowly, every two weeks.",
    .options = {&output_option},
    .example = "scrub demo",
    .refresh = REFRESH_HOSTS,
    .with = scrub_cluster,
};
