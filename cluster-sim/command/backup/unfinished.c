#include "cluster-sim/command/backup/unfinished.h"

#include <stdio.h>

#include "cluster-sim/command/nodes/status/status.h"

static enum outcome refuse(const struct cluster *cluster, const char *what, unsigned point)
{
    return outcome_fail(OUTCOME_FAILED,
                        "backup refused: %s is unfinished, so the world lacks data; to back up the "
                        "world before it, use --at %u; how to finish it: %s status %s",
                        what, point, command_name(), cluster->shown);
}

enum outcome unfinished_check_cluster(const struct cluster *cluster)
{
    static struct cluster_status status;
    status_collect(cluster, &status);
    const unsigned point = status.nodes[status.leader].past.cold_point;
    return point != 0 ? refuse(cluster, "a cold reboot", point) : OUTCOME_OK;
}

enum status unfinished_find(struct world_source *source, uint64_t point, struct unfinished *found)
{
    _Alignas(64) struct abi_notices page;
    const unsigned cold_point = restore_point_of_cold_reboot(&source->points);
    *found = (struct unfinished){.point = 0};
    if (cold_point != 0 && (point == 0 || point > cold_point)) {
        *found = (struct unfinished){"a cold reboot", cold_point};
        return STATUS_OK;
    }
    const enum status status = world_source_read(
        source, (ABI_NOTICES_ADDRESS - ABI_WORLD_BASE) / ABI_PAGE_BYTES, (uint8_t *)&page);
    for (unsigned at = 0; status == STATUS_OK && at < ABI_NOTICES_MAX; at++) {
        char *text = page.notices[at].text; /* objects/session/notices.h */
        unsigned before, is_upgrade;
        text[ABI_NOTICE_TEXT_BYTES - 1] = 0;
        if (sscanf(text, "- objects lost_ms %*s point %9u upgrade %1u", &before, &is_upgrade) ==
                2 &&
            before != 0 && (point == 0 || point > before)) {
            *found = (struct unfinished){"`object upgrade`", before};
            break;
        }
    }
    return status;
}

enum status unfinished_check_source(const struct cluster *cluster, struct world_source *source,
                                    uint64_t point)
{
    struct unfinished found;
    const enum status status = unfinished_find(source, point, &found);
    if (found.point != 0) {
        (void)refuse(cluster, found.what, found.point);
        return STATUS_REFUSED;
    }
    return status;
}
