#include "cluster-sim/command/state/member_settings.h"

#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "include/abi/cores.h"

enum { NODE_LINES_BYTES_MAX = COMMAND_HOST_NAME_BYTES_MAX + 128 };

static bool parse_unsigned(const char *text, unsigned most, unsigned *out)
{
    uint64_t number = 0;
    const bool is_valid = parse_number(text, 1, most, &number);
    *out = (unsigned)number;
    return is_valid;
}

static bool keep_line(const char *line, struct member_settings *out)
{
    const size_t used = strlen(out->other), room = sizeof out->other - used;
    return (size_t)snprintf(out->other + used, room, "%s\n", line) < room;
}

static bool parse_line(const char *line, struct member_settings *out)
{
    char key[32];
    unsigned node;
    int used = 0;
    if (sscanf(line, "node %9u %31s %n", &node, key, &used) != 2) {
        return keep_line(line, out);
    }
    if (node < 1 || node > COMMAND_NODES_MAX) {
        return false;
    }
    struct member_setting *member = &out->nodes[node - 1];
    const char *value = line + used;
    if (strcmp(key, "host") == 0) {
        text_copy(member->host, sizeof member->host, value);
        return hosts_is_name(value);
    }
    if (strcmp(key, "agent_port") == 0) {
        return parse_unsigned(value, UINT16_MAX, &member->agent_port);
    }
    if (strcmp(key, "memory_mib") == 0) {
        return parse_unsigned(value, COMMAND_NODE_MEMORY_MIB_MAX, &member->memory_mib);
    }
    if (strcmp(key, "cores") == 0) {
        return parse_unsigned(value, ABI_CORES_MAX, &member->cores);
    }
    if (strcmp(key, "machine") == 0) {
        member->machine = strcmp(value, "medium") == 0 ? MACHINE_MEDIUM : MACHINE_INSTALLED;
        return member->machine == MACHINE_MEDIUM || strcmp(value, "installed") == 0;
    }
    return keep_line(line, out);
}

bool member_settings_parse(const char *text, struct member_settings *out)
{
    char copy[ROSTER_SETTINGS_BYTES], *rest = copy;
    memset(out, 0, sizeof *out);
    if (strnlen(text, sizeof copy) == sizeof copy) {
        return false;
    }
    text_copy(copy, sizeof copy, text);
    for (char *line = strsep(&rest, "\n"); line != NULL; line = strsep(&rest, "\n")) {
        if (line[0] != 0 && !parse_line(line, out)) {
            return false;
        }
    }
    return true;
}

bool member_settings_format(const struct member_settings *settings,
                            char text[ROSTER_SETTINGS_BYTES])
{
    char all[COMMAND_NODES_MAX * NODE_LINES_BYTES_MAX + ROSTER_SETTINGS_BYTES] = "", *at = all;
    struct member_settings parsed;
    for (unsigned node = 1; node <= COMMAND_NODES_MAX; node++) {
        const struct member_setting *member = &settings->nodes[node - 1];
        if (member->host[0] != 0) {
            at += sprintf(at, "node %u host %s\n", node, member->host);
        }
        if (member->agent_port != 0) {
            at += sprintf(at, "node %u agent_port %u\n", node, member->agent_port);
        }
        if (member->memory_mib != 0) {
            at += sprintf(at, "node %u memory_mib %u\n", node, member->memory_mib);
        }
        if (member->cores != 0) {
            at += sprintf(at, "node %u cores %u\n", node, member->cores);
        }
        if (member->machine != MACHINE_HOSTED) {
            at += sprintf(at, "node %u machine %s\n", node,
                          member->machine == MACHINE_MEDIUM ? "medium" : "installed");
        }
    }
    text_copy(at, ROSTER_SETTINGS_BYTES, settings->other);
    if (!member_settings_parse(all, &parsed)) {
        return false;
    }
    memcpy(text, all, ROSTER_SETTINGS_BYTES);
    return true;
}
