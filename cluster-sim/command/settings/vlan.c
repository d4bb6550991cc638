/* `eidolon vlan`: shows or changes the world's VLAN (include/world/vlan.h).
 *
 * The world gets the new setting when it moves to a restarted node. */
#include <stdio.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/json.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/compat/micropython.h"
#include "cluster-sim/command/nodes/operation.h"
#include "cluster-sim/command/nodes/release.h"
#include "cluster-sim/command/nodes/rolling.h"
#include "cluster-sim/command/settings/change.h"
#include "cluster-sim/command/state/placement.h"

static struct settings_change change = {.verb = "vlan"};
static char setting[VLAN_TEXT_BYTES];

/* A world that does not answer may be unreachable because of its present VLAN. */
static enum outcome check_world(const struct cluster *cluster)
{
    TRY(micropython_refuse(cluster, "vlan"));
    struct system_look look;
    system_look(change.status.attach_port, COMMAND_STATUS_DEADLINE_MS, &look);
    if (look.state != SYSTEM_UNKNOWN && !look.supports_vlan) {
        return outcome_fail(
            OUTCOME_FAILED,
            "the world's code is too old for a VLAN; nothing was changed; first: %s upgrade %s",
            command_name(), cluster->shown);
    }
    return OUTCOME_OK;
}

static enum outcome set_vlan(struct cluster *cluster, const char *text)
{
    struct hosts hosts = cluster->hosts;
    TRY(placement_require_hosts(cluster, "vlan"));
    TRY(hosts_parse_vlan(&hosts, text));
    (void)snprintf(change.options, sizeof change.options, " %s", hosts_vlan_text(&hosts, setting));
    TRY(rolling_begin(cluster, &change.status, "vlan", "its VLAN changes while it runs"));
    TRY(release_require_upgraded(cluster, "vlan"));
    TRY(hosts.vlan.id != 0 ? check_world(cluster) : OUTCOME_OK);
    TRY(settings_change_read(cluster, &change));
    change.target.network.vlan = hosts.vlan;
    TRY(settings_change_check(cluster, &change));
    TRY(settings_change_store(cluster, &change));
    TRY(settings_change_restart(cluster, &change));
    return operation_done(cluster, "vlan");
}

static enum outcome run_vlan(struct cluster *cluster, const struct arguments *arguments)
{
    const char *text = arguments_word(arguments, 1);
    TRY(text != NULL ? set_vlan(cluster, text) : OUTCOME_OK);
    const char *shown = hosts_vlan_text(&cluster->hosts, setting);
    if (arguments_want_json(arguments)) {
        json_print_document(
            json_pack("{so}", "vlan", json_text(shown, cluster->hosts.vlan.id != 0)));
    } else {
        puts(shown);
    }
    return OUTCOME_OK;
}

const struct command cmd_vlan = {
    .name = "vlan",
    .form = "DIR [SETTING|none] [OPTIONS]",
    .summary = "show or set the world's second address, on a VLAN",
    .details =
        "For a cluster on hosts. SETTING is ID:ADDRESS/PREFIX. Programs see the VLAN as eth1; ssh "
        "and the desktop are not reachable from it. A change restarts one node at a time, while "
        "the world runs, and ends the connections on the VLAN. If it is interrupted, run it again.",
    .options = {&output_option},
    .example = "vlan demo 20:192.168.20.5/24",
    .refresh = REFRESH_ALWAYS,
    .with = run_vlan,
};
