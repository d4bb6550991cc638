#include "cluster-sim/command/status/status_storage.h"

#include <stdio.h>

#include "cluster-sim/command/base/amount.h"
#include "cluster-sim/command/base/timestamp.h"
#include "replicate/node/disk/watch.h"

enum { WAITING_PERCENT_ADVICE = 25 };

static void print_size(const struct cluster *cluster, const struct node_status *host)
{
    char used[AMOUNT_BYTES], size[AMOUNT_BYTES], resident[AMOUNT_BYTES];
    const struct node_store *store = &host->store;
    const unsigned most = COMMAND_NODE_MEMORY_MIB_MAX;
    printf("size: %s of %s used, %s in memory, %llu miss%s a second\n",
           amount_of_bytes(host->past.memory_used, used),
           amount_of_bytes(host->past.memory_bytes, size),
           amount_of_bytes(store->resident_bytes, resident),
           (unsigned long long)store->misses_per_s, store->misses_per_s == 1 ? "" : "es");
    /* A world that fits waits only until it has been read. */
    if (store->waiting_percent >= WAITING_PERCENT_ADVICE &&
        host->past.memory_used > store->cache_bytes && cluster->memory_mib < most) {
        printf("  the world waits for its disk %llu %% of the time; if that lasts, add memory: %s "
               "resize %s --memory %u\n",
               (unsigned long long)store->waiting_percent, command_name(), cluster->shown,
               cluster->memory_mib < most / 2 ? 2 * cluster->memory_mib : most);
    }
}

static void print_scrub(const struct cluster *cluster, const struct cluster_status *status)
{
    char when[TIMESTAMP_BYTES];
    unsigned long long oldest_ms = UINT64_MAX, repaired = 0;
    FOR_EACH_NODE (node, cluster->members) {
        const struct node_store *store = &status->nodes[node].store;
        if (store->has_store && store->scrubbed_ms < oldest_ms) {
            oldest_ms = store->scrubbed_ms;
        }
        repaired += store->repaired;
    }
    if (oldest_ms != UINT64_MAX) {
        printf("last scrub: %s; blocks repaired: %llu\n",
               oldest_ms == 0 ? "none yet" : timestamp_text(oldest_ms / 1000, when), repaired);
    }
}

static void print_time_if_known(const char *label, uint64_t time_ms)
{
    char when[TIMESTAMP_BYTES];
    if (time_ms != 0) {
        printf("%s: %s\n", label, timestamp_text(time_ms / 1000, when));
    }
}

/* Disks that are all slow alike are no fault, but explain slow replies. */
static void print_slow_disks(const struct cluster *cluster, const struct cluster_status *status)
{
    uint64_t fastest_us = UINT64_MAX;
    FOR_EACH_NODE (node, cluster->members) {
        const uint64_t takes_us = status->nodes[node].disk_takes_us;
        fastest_us = takes_us != 0 && takes_us < fastest_us ? takes_us : fastest_us;
    }
    if (fastest_us != UINT64_MAX && fastest_us / 1000 >= DISK_LAG_MS_MIN) {
        printf("disks: all are slow; a flush takes %llu ms or more, and each reply waits for one\n",
               (unsigned long long)fastest_us / 1000);
    }
}

/* Of the node that has run longest: the others' averages have more of their start. */
static void print_writes(const struct cluster *cluster, const struct cluster_status *status)
{
    char written[AMOUNT_BYTES], bytes[AMOUNT_BYTES], time[AMOUNT_BYTES];
    unsigned oldest = 0;
    FOR_EACH_NODE (node, cluster->members) {
        const struct node_status *about = &status->nodes[node];
        if (about->store.has_writes && about->uptime_ms > status->nodes[oldest].uptime_ms) {
            oldest = node;
        }
    }
    const struct node_store *store = &status->nodes[oldest].store;
    const uint64_t uptime_ms = status->nodes[oldest].uptime_ms;
    if (oldest != 0) {
        printf("disk writes: %s by node %u in %s; at that rate, %s and %llu flushes a day\n",
               amount_of_bytes(store->written_bytes, written), oldest,
               amount_of_time(uptime_ms, time),
               amount_of_bytes(status_store_per_day(store->written_bytes, uptime_ms), bytes),
               (unsigned long long)status_store_per_day(store->flushes, uptime_ms));
    }
}

void status_print_storage(const struct cluster *cluster, const struct cluster_status *status)
{
    const struct world_copies copies = status_store_copies(cluster, status);
    char time[AMOUNT_BYTES];
    if (status->nodes[status->host].store.has_paging) {
        print_size(cluster, &status->nodes[status->host]);
    }
    print_slow_disks(cluster, status);
    print_writes(cluster, status);
    print_scrub(cluster, status);
    print_time_if_known("last backup", status->backup_ms);
    print_time_if_known("oldest restore point", status->nodes[status->leader].past.oldest_point_ms);
    if (copies.known && copies.count < cluster_size(cluster)) {
        printf("copies: %u of %u", copies.count, cluster_size(cluster));
        if (copies.short_ms >= 1000) {
            printf(", for at least %s now", amount_of_time(copies.short_ms, time));
        }
        if (copies.left_known) {
            printf("; all again in about %s", amount_of_time(copies.left_ms, time));
        }
        printf("\n");
    }
}
