#include "cluster-sim/command/nodes/roster/follow.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/network/background_process.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/monitor.h"
#include "cluster-sim/command/state/roster_file.h"

enum outcome roster_follow_known(const struct cluster *cluster, const struct roster_head *offer,
                                 struct roster_head *known)
{
    struct monitor_key key;
    if (monitor_read_head(cluster, known)) {
        return OUTCOME_OK;
    }
    const int error = monitor_load(cluster, &key);
    sodium_memzero(key.seed, sizeof key.seed);
    if (error != 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s/" MONITOR_FILE " cannot be used: %s; copy the directory again",
                            cluster->shown, strerror(error));
    }
    *known = (struct roster_head){.generation = cluster->generation};
    memcpy(known->cluster_id, cluster->id, sizeof known->cluster_id);
    memcpy(known->lineage, offer->lineage, sizeof known->lineage);
    FOR_EACH_NODE (node, cluster->members & ~cluster->leaving) {
        known->nodes[node - 1].role = ROSTER_VOTER;
        memcpy(known->nodes[node - 1].key, key.identities[node - 1], IDENTITY_PUBLIC_BYTES);
    }
    return OUTCOME_OK;
}

/* Complete *draft with the settings that the agent of `node` has for its generation. */
static bool fetch_settings(unsigned node, struct roster_draft *draft)
{
    static struct background_call call;
    char *settings = draft->secrets.settings;
    uint64_t generation;
    int used = 0;
    memset(settings, 0, ROSTER_SETTINGS_BYTES);
    return node_request(&call, node, COMMAND_STATUS_DEADLINE_MS, "agent members") == STATUS_OK &&
           sscanf(call.text, "members generation %18" SCNu64 " monitor %*s data %n", &generation,
                  &used) == 1 &&
           used > 0 && generation == draft->head.generation &&
           sodium_base642bin((uint8_t *)settings, ROSTER_SETTINGS_BYTES - 1, call.text + used,
                             strcspn(call.text + used, "\n"), NULL, NULL, NULL,
                             sodium_base64_VARIANT_ORIGINAL) == 0;
}

static enum outcome store_hosts(struct cluster *cluster, const struct roster_draft *draft)
{
    struct cluster next = *cluster;
    struct monitor_key key;
    TRY(roster_file_apply(&next, draft));
    int error = monitor_load(&next, &key);
    error = error != 0 ? error : monitor_write(MONITOR_FILE, next.members, &key);
    sodium_memzero(&key, sizeof key);
    error = error != 0 ? error : cluster_write(&next, "cluster");
    if (error != 0) {
        return files_fail_write(cluster, "cluster", error);
    }
    *cluster = next;
    return OUTCOME_OK;
}

enum outcome roster_follow(struct cluster *cluster, const struct cluster_status *status,
                           const struct roster_head *head, bool *is_changed)
{
    static struct roster_draft draft;
    const int error = head != NULL ? file_write(MONITOR_HEAD_FILE, head, sizeof *head) : 0;
    if (error != 0) {
        return files_fail_write(cluster, MONITOR_HEAD_FILE, error);
    }
    *is_changed = head != NULL;
    const bool lacks_hosts =
        monitor_read_head(cluster, &draft.head) && draft.head.generation != cluster->generation;
    FOR_EACH_NODE (node, lacks_hosts ? cluster->members : 0) {
        if (!status->nodes[node].host_silent && fetch_settings(node, &draft)) {
            TRY(store_hosts(cluster, &draft));
            *is_changed = true;
            break;
        }
    }
    return *is_changed ? background_process_reload(cluster) : OUTCOME_OK;
}
