#include "cluster-sim/command/backup/unfinished.h"

#include <stdio.h>

#include "cluster-sim/command/nodes/status/status.h"

struct unfinished unfinished_ask_leader(const struct cluster *cluster)
{
    static struct cluster_status status;
    status_collect(cluster, &status);
    return (struct unfinished){"a cold reboot", status.nodes[status.leader].past.cold_point};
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
