/* A host whose disk does not answer, or is far slower than the others', gives the world to another
 * node: by a planned move, as everything else of this node still works.
 *
 * Each node watches its own disk (replicate/node/disk/watch.h), and tells the others what it takes:
 * that is what "slow" is measured by, and how a host knows whom the world is better off with. A
 * node with such a disk leaves elections to others for a while, as one does whose image is not
 * there yet. */
#include <string.h>

#include "consensus/message_types.h"
#include "include/event.h"
#include "replicate/node/node_internal.h"
#include "replicate/sorted.h"

#define MS_NS 1000000ull

/* A report that is older than this says nothing any more. */
enum { REPORTS_MISSED_MAX = 4 };

const char *node_disk_health_word(enum disk_health health)
{
    static const char *const words[] = {"ok", "slow", "silent", "refusing"};
    return words[health];
}

bool node_disk_reported(const struct node *node, unsigned peer)
{
    const struct node_disk_report *report = &node->disk_reports[peer];
    uint64_t limit_ns = REPORTS_MISSED_MAX * DISK_WATCH_MS * MS_NS;
    return report->at_ns != 0 && node_now_ns(node) - report->at_ns <= limit_ns;
}

bool node_disk_unwell(const struct node *node, unsigned peer)
{
    return node_disk_reported(node, peer) && node->disk_reports[peer].health != DISK_HEALTH_OK;
}

/* What the others' healthy disks take, the fastest first. Returns how many have told. */
static unsigned sort_others(const struct node *node, uint64_t sorted[MACHINE_PEERS_MAX])
{
    unsigned count = 0;
    FOR_EACH_NODE (peer, node_peers(node)) {
        const struct node_disk_report *report = &node->disk_reports[peer];
        if (!node_disk_reported(node, peer) || report->health != DISK_HEALTH_OK ||
            report->median_ns == 0) {
            continue;
        }
        sorted_insert(sorted, count++, report->median_ns);
    }
    return count;
}

/* Their median; 0: nobody has told. Of two the slower one, so that one node with a fast disk costs
 * nobody the world. */
uint64_t node_disk_others_ns(const struct node *node)
{
    uint64_t sorted[MACHINE_PEERS_MAX];
    const unsigned count = sort_others(node, sorted);
    return count == 0 ? 0 : sorted[count / 2];
}

static void report(struct node *node)
{
    struct node_disk_message message = {
        .health = (uint32_t)node->disk_health,
        .median_ns = disk_watch_median_ns(&node->disk_watch),
    };
    node->disk_told_ns = node_now_ns(node);
    FOR_EACH_NODE (peer, node_peers(node)) {
        enum status status =
            peers_send(node->peers, peer, PEERS_LANE_RAFT, NODE_MESSAGE_DISK_HEALTH, &message,
                       sizeof message, NULL, 0);
        (void)status; /* it is told again soon */
    }
}

enum status node_disk_message(struct node *node, unsigned peer, const struct peers_message *message)
{
    struct node_disk_message told;
    if (message->header_bytes != sizeof told || message->body_bytes != 0) {
        return STATUS_INVALID;
    }
    memcpy(&told, message->header, sizeof told);
    if (told.health > DISK_HEALTH_REFUSING) {
        return STATUS_INVALID;
    }
    node->disk_reports[peer] = (struct node_disk_report){
        .at_ns = node_now_ns(node),
        .health = (enum disk_health)told.health,
        .median_ns = told.median_ns,
    };
    return STATUS_OK;
}

/* A node that reads its image and its log keeps its disk busy, and others do not: no comparison is
 * fair then. */
static bool has_started(const struct node *node)
{
    struct group_facts group;
    group_facts(node->group, &group);
    return !node->filling && group.recovered_max == 0;
}

/* If most disks are slow, each is healthy by the median, and no move helps. So this only reports. */
static void judge_lag(struct node *node)
{
    const unsigned self = node->boot->node_number;
    uint64_t sorted[MACHINE_PEERS_MAX];
    const uint64_t fastest_ns = sort_others(node, sorted) != 0 ? sorted[0] : 0;
    if (!disk_watch_lags(&node->disk_watch, fastest_ns,
                         node_condition_is_raised(node, CONDITION_DISK_SLOW))) {
        node_condition_clear(node, CONDITION_DISK_SLOW,
                             "the disk of node %u no longer lags behind the others", self);
    } else if (node->disk_health == DISK_HEALTH_OK && has_started(node)) {
        node_condition_raise(
            node, CONDITION_DISK_SLOW,
            "the disk of node %u is slow: a flush takes %llu ms, and on the fastest other one %llu",
            self, disk_watch_median_ns(&node->disk_watch) / MS_NS, fastest_ns / MS_NS);
    }
}

static void judge(struct node *node)
{
    static const char *const sentences[] = {
        [DISK_HEALTH_OK] = "is healthy again",
        [DISK_HEALTH_SLOW] = "is far slower than the others'",
        [DISK_HEALTH_SILENT] = "does not answer",
        [DISK_HEALTH_REFUSING] = "reports errors; where it is a file, is the host's disk full?",
    };
    /* A witness has no world to give away, and may well have a cheap disk. */
    const bool compares = has_started(node) && !node_is_witness(node);
    uint64_t others_ns = compares ? node_disk_others_ns(node) : 0;
    enum disk_health health = disk_watch_health(&node->disk_watch, others_ns);
    if (health != node->disk_health) {
        node_event(node, health == DISK_HEALTH_OK ? LOG_INFO : LOG_ERROR, EVENT_DISK,
                   "the disk of node %u %s", (unsigned)node->boot->node_number, sentences[health]);
        node->disk_health = health;
        node->disk_told_ns = 0;
    }
    if (health != DISK_HEALTH_OK) {
        node_placement_review(node);
    }
}

/* Runs in each turn of the loop. What the others report counts from the next look of our own. */
void node_disk_health_tick(struct node *node)
{
    if (group_unwritten_ns(node->group) >= disk_watch_late_ns(&node->disk_watch)) {
        disk_watch_doubt(&node->disk_watch);
    }
    if (disk_watch_tick(&node->disk_watch)) {
        judge(node);
        judge_lag(node);
        if (node->disk_health != DISK_HEALTH_OK || !has_started(node) ||
            node_condition_is_raised(node, CONDITION_DISK_SLOW)) {
            disk_watch_doubt(&node->disk_watch);
        }
    }
    if (node_now_ns(node) - node->disk_told_ns >= DISK_WATCH_MS * MS_NS) {
        report(node);
    }
}

uint64_t node_disk_health_deadline_ns(const struct node *node)
{
    uint64_t watch_ns = disk_watch_deadline_ns(&node->disk_watch);
    uint64_t next_report_ns = node->disk_told_ns + DISK_WATCH_MS * MS_NS;
    return watch_ns < next_report_ns ? watch_ns : next_report_ns;
}
