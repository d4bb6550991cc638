#include "cluster-sim/command/state/member_lines.h"

#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "include/abi/cores.h"

const char *member_role_name(const struct cluster *cluster, unsigned node)
{
    return node_set_has(cluster->leaving, node)  ? "leaving"
           : node_set_has(cluster->spares, node) ? "spare"
                                                 : "voter";
}

const char *member_lead_name(const struct cluster *cluster, unsigned node)
{
    return roster_lead_name(cluster->member[node - 1].lead);
}

uint8_t member_lead_parse(const char *word)
{
    uint8_t lead = word != NULL ? ROSTER_LEAD_NEVER : ROSTER_LEAD_ANY;
    while (lead != ROSTER_LEAD_ANY && strcmp(word, roster_lead_name(lead)) != 0) {
        lead--;
    }
    return lead;
}

bool member_lines_parse(struct cluster *cluster, const char *value)
{
    struct cluster_member member = {.lead = ROSTER_LEAD_ANY};
    char role[16], lead[16], mac[16];
    unsigned node;
    int used = 0;
    if (sscanf(value, "%9u %15s %15s %15s %9u %9u %n", &node, role, lead, mac, &member.memory_mib,
               &member.agent_port, &used) != 6 ||
        node < 1 || node > COMMAND_NODES_MAX || cluster_has(cluster, node) ||
        !parse_hex(mac, member.mac, sizeof member.mac) ||
        member.memory_mib > COMMAND_NODE_MEMORY_MIB_MAX || member.agent_port > UINT16_MAX) {
        return false;
    }
    const char *host = value + used;
    if (strcmp(host, "-") != 0) {
        if (!hosts_is_name(host) || cluster->hosts.count == COMMAND_NODES_MAX) {
            return false;
        }
        text_copy(cluster->hosts.names[node - 1], COMMAND_HOST_NAME_BYTES_MAX, host);
        cluster->hosts.count++;
    }
    member.lead = member_lead_parse(lead);
    cluster->member[node - 1] = member;
    cluster->members |= node_set_of(node);
    cluster->spares |= strcmp(role, "spare") == 0 ? node_set_of(node) : 0;
    cluster->leaving |= strcmp(role, "leaving") == 0 ? node_set_of(node) : 0;
    return strcmp(role, member_role_name(cluster, node)) == 0 &&
           strcmp(lead, member_lead_name(cluster, node)) == 0;
}

bool member_lines_parse_cores(struct cluster *cluster, const char *value)
{
    unsigned node, cores;
    char more;
    if (sscanf(value, "%9u %9u%c", &node, &cores, &more) != 2 || !cluster_has(cluster, node) ||
        cores < 1 || cores > ABI_CORES_MAX) {
        return false;
    }
    cluster->member[node - 1].cores = cores;
    return true;
}

static size_t format_roster(const struct cluster *cluster, char *text)
{
    char *at = text + sprintf(text, "roster %llu\n", (unsigned long long)cluster->generation);
    FOR_EACH_NODE (node, cluster->members) {
        const struct cluster_member *member = &cluster->member[node - 1];
        char mac[2 * sizeof member->mac + 1];
        format_hex(member->mac, sizeof member->mac, mac);
        at += sprintf(at, "member %u %s %s %s %u %u %s\n", node, member_role_name(cluster, node),
                      member_lead_name(cluster, node), mac, member->memory_mib, member->agent_port,
                      cluster->hosts.count != 0 ? cluster->hosts.names[node - 1] : "-");
    }
    return (size_t)(at - text);
}

size_t member_lines_format(const struct cluster *cluster, char text[MEMBER_LINES_BYTES_MAX])
{
    char *at = text + (cluster->generation != 0 ? format_roster(cluster, text) : 0);
    FOR_EACH_NODE (node, cluster->members) {
        if (cluster->member[node - 1].cores != 0) {
            at += sprintf(at, "node_cores %u %u\n", node, cluster->member[node - 1].cores);
        }
    }
    return (size_t)(at - text);
}
