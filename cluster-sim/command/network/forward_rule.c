#include "cluster-sim/command/network/forward_rule.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/state/cluster.h"

bool forward_rule_parse(const char *line, struct forward_rule *rule)
{
    char copy[FORWARD_LINE_BYTES] = "", *rest = copy;
    const char *words[4];
    uint64_t target, port, host_port;
    size_t bytes = strcspn(line, "\n");
    if (bytes >= sizeof copy) {
        return false;
    }
    memcpy(copy, line, bytes);
    for (unsigned at = 0; at < 4; at++) {
        words[at] = strsep(&rest, " ");
    }
    bool is_udp = strcmp(words[0], "udp-forward") == 0;
    bool is_screen = strcmp(words[0], "screen-forward") == 0;
    if (words[3] == NULL || (!is_udp && !is_screen && strcmp(words[0], "forward") != 0) ||
        !parse_number(words[1], 0, COMMAND_NODES_MAX, &target) ||
        !parse_number(words[2], 1, UINT16_MAX, &port) ||
        !parse_number(words[3], 0, UINT16_MAX, &host_port)) {
        return false;
    }
    if (is_screen && (target != FORWARD_TO_WORLD || port != SCREEN_PORT || rest == NULL ||
                      !screen_user_is_valid(rest, strlen(rest)))) {
        return false;
    }
    *rule = (struct forward_rule){.target = (unsigned)target,
                                  .port = (uint16_t)port,
                                  .host_port = (uint16_t)host_port,
                                  .is_udp = is_udp};
    text_copy(rule->screen, sizeof rule->screen, is_screen ? rest : "");
    if (!is_screen && rest != NULL) { /* any other word leaves it on 127.0.0.1 */
        (void)forward_rule_set_address(rule, strsep(&rest, " "));
    }
    return true;
}

const char *forward_rule_set_address(struct forward_rule *rule, const char *address)
{
    struct in_addr parsed;
    if (inet_pton(AF_INET, address, &parsed) != 1 || ntohl(parsed.s_addr) >= INADDR_UNSPEC_GROUP) {
        return "expected an IPv4 address of this machine, or 0.0.0.0 for all of them";
    }
    const bool is_default = ntohl(parsed.s_addr) == INADDR_LOOPBACK;
    if (!is_default && (rule->target != FORWARD_TO_WORLD || forward_rule_is_terminal(rule) ||
                        (rule->port == COMMAND_WORLD_DESKTOP_PORT && !rule->is_udp))) {
        return "nodes, and the world's terminal and desktop, are forwarded only on 127.0.0.1";
    }
    text_copy(rule->listen, sizeof rule->listen, is_default ? "" : address);
    return NULL;
}

const char *forward_rule_address(const struct forward_rule *rule)
{
    return rule->listen[0] != 0 ? rule->listen : "127.0.0.1";
}

const char *forward_rule_format(const struct forward_rule *rule, char line[FORWARD_LINE_BYTES])
{
    const bool is_screen = forward_rule_is_screen(rule);
    const char *kind = rule->is_udp ? "udp-" : is_screen ? "screen-" : "";
    const char *last = is_screen ? rule->screen : rule->listen;
    (void)snprintf(line, FORWARD_LINE_BYTES, "%sforward %u %u %u%s%s", kind, rule->target,
                   rule->port, rule->host_port, *last != 0 ? " " : "", last);
    return line;
}

bool forward_rule_matches(const struct forward_rule *rule, const struct forward_rule *pattern)
{
    return rule->target == pattern->target && rule->port == pattern->port &&
           rule->is_udp == pattern->is_udp && strcmp(rule->screen, pattern->screen) == 0 &&
           (pattern->host_port == 0 || rule->host_port == pattern->host_port);
}

bool forward_rule_is_terminal(const struct forward_rule *rule)
{
    return forward_rule_matches(rule, &(struct forward_rule){.port = COMMAND_WORLD_TERMINAL_PORT});
}

bool forward_rule_is_screen(const struct forward_rule *rule)
{
    return rule->screen[0] != 0;
}

void forward_rules_parse(const char *text, struct forward_rules *rules)
{
    rules->count = 0;
    while (*text != 0 && rules->count < COMMAND_FORWARDS_MAX) {
        rules->count += forward_rule_parse(text, &rules->all[rules->count]);
        text += strcspn(text, "\n");
        text += *text == '\n';
    }
}

bool forward_rules_have(const struct forward_rules *rules, const struct forward_rule *pattern)
{
    for (unsigned at = 0; at < rules->count; at++) {
        if (forward_rule_matches(&rules->all[at], pattern)) {
            return true;
        }
    }
    return false;
}

static int read_text(const char *path, char text[COMMAND_SMALL_FILE_BYTES_MAX])
{
    int error = file_read(path, text, COMMAND_SMALL_FILE_BYTES_MAX, NULL);
    if (error != 0) {
        text[0] = 0;
    }
    return error == ENOENT ? 0 : error;
}

int forward_rules_read(const char *path, struct forward_rules *rules)
{
    char text[COMMAND_SMALL_FILE_BYTES_MAX];
    int error = read_text(path, text);
    forward_rules_parse(text, rules);
    return error;
}

int forward_rules_replace(const char *path, const struct forward_rule *pattern,
                          const struct forward_rule *added)
{
    char text[COMMAND_SMALL_FILE_BYTES_MAX], kept[sizeof text + FORWARD_LINE_BYTES + 1];
    size_t bytes = 0;
    int error = read_text(path, text);
    if (error != 0) {
        return error;
    }
    for (char *rest = text; rest != NULL;) {
        struct forward_rule rule;
        const char *line = strsep(&rest, "\n");
        bool matches = forward_rule_parse(line, &rule) && forward_rule_matches(&rule, pattern);
        if (*line != 0 && !matches) {
            bytes += (size_t)snprintf(kept + bytes, sizeof kept - bytes, "%s\n", line);
        }
    }
    if (added != NULL) {
        bytes += strlen(forward_rule_format(added, kept + bytes));
        kept[bytes++] = '\n';
    }
    return file_write(path, kept, bytes);
}
