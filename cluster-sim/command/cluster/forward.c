#include "cluster-sim/command/cluster/forward.h"

#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/json.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/network/background_call.h"
#include "cluster-sim/command/network/background_process.h"
#include "cluster-sim/command/network/forward_rule.h"
#include "cluster-sim/command/state/placement.h"
#include "include/check.h"

static const struct command_option remove_node_option = {
    "--node", "N", .help = "the forward leads to this node", .fallback = "the world"};
static const struct command_option node_option = {
    "--node", "N", .help = "forward to a port of this node", .fallback = "the world"};
static const struct command_option listen_option = {
    "--listen", "ADDRESS", .help = "the local address; 0.0.0.0 opens the port to your network",
    .fallback = "127.0.0.1"};

struct forwards {
    struct forward_rules open, persistent;
    bool is_running; /* the background process */
};

static struct background_call call;

/* As the user types it. Valid until the next call. */
static const char *shown(const struct forward_rule *rule)
{
    static char text[48];
    char node[24] = "", local[8] = "";
    if (rule->target != FORWARD_TO_WORLD) {
        (void)snprintf(node, sizeof node, "--node %u ", rule->target);
    }
    if (rule->host_port != 0) {
        (void)snprintf(local, sizeof local, "%u:", rule->host_port);
    }
    (void)snprintf(text, sizeof text, "%s%s%u%s", node, local, rule->port,
                   rule->is_udp ? "/udp" : "");
    return text;
}

static enum outcome take_rule(const struct cluster *cluster, const struct arguments *arguments,
                              const struct command_option *option, struct forward_rule *rule)
{
    const char *node = arguments_option(arguments, option);
    struct port_mapping mapping;
    bool is_valid = arguments_parse_mapping(arguments_word(arguments, 1), &mapping);
    CHECK(is_valid);
    *rule = (struct forward_rule){
        .port = mapping.port, .host_port = mapping.local, .is_udp = mapping.is_udp};
    return node == NULL ? OUTCOME_OK : cluster_parse_node(cluster, node, &rule->target);
}

static enum outcome check_file(const struct cluster *cluster, const char *name, int error)
{
    return error == 0 ? OUTCOME_OK
                      : outcome_fail(OUTCOME_FAILED, "cannot use the list of forwards %s/%s: %s",
                                     cluster->shown, name, strerror(error));
}

static enum outcome read_forwards(const struct cluster *cluster, struct forwards *forwards)
{
    enum status status = background_request(&call, COMMAND_CONTROL_DEADLINE_MS, "info");
    forwards->is_running = status != STATUS_CLOSED;
    forward_rules_parse(status == STATUS_OK ? call.text : "", &forwards->open);
    int error = forward_rules_read(FORWARDS_FILE, &forwards->persistent);
    return status != STATUS_OK && forwards->is_running
               ? background_report(cluster, &call, "listing the forwards", status)
               : check_file(cluster, FORWARDS_FILE, error);
}

static enum status request(const char *prefix, const struct forward_rule *rule)
{
    char line[FORWARD_LINE_BYTES];
    return background_request(&call, COMMAND_CONTROL_DEADLINE_MS, "%s%s", prefix,
                              forward_rule_format(rule, line));
}

/* --- Adding --- */

static enum outcome check_unused(const struct cluster *cluster, const struct forward_rules *rules,
                                 const struct forward_rule *rule)
{
    for (unsigned at = 0; at < rules->count; at++) {
        const struct forward_rule *other = &rules->all[at];
        if (other->host_port == rule->host_port && other->is_udp == rule->is_udp &&
            !forward_rule_matches(other, rule)) {
            return outcome_fail(OUTCOME_FAILED,
                                "local port %u is taken by another forward; choose another port, "
                                "or run: %s forward remove %s %s",
                                rule->host_port, command_name(), cluster->shown, shown(other));
        }
    }
    return OUTCOME_OK;
}

/* The same forward on another address, or NULL. */
static const struct forward_rule *find_elsewhere(const struct forward_rules *rules,
                                                 const struct forward_rule *rule)
{
    for (const struct forward_rule *other = rules->all; other < rules->all + rules->count;
         other++) {
        if (forward_rule_matches(other, rule) && strcmp(other->listen, rule->listen) != 0) {
            return other;
        }
    }
    return NULL;
}

/* Sets its local port. */
static enum outcome open_rule(const struct cluster *cluster, struct forward_rule *rule)
{
    TRY(background_report(cluster, &call, "forward", request("", rule)));
    (void)sscanf(call.text, "port %5hu", &rule->host_port);
    return OUTCOME_OK;
}

/* After a failure, it is back on its old address. */
static enum outcome move_rule(const struct cluster *cluster, const struct forward_rule *old,
                              struct forward_rule *rule)
{
    TRY(background_report(cluster, &call, "forward", request("close ", old)));
    const enum outcome outcome = open_rule(cluster, rule);
    if (outcome != OUTCOME_OK) {
        TRY(background_report(cluster, &call, "reopening the forward", request("", old)));
    }
    return outcome;
}

static enum outcome add_persistent(const struct cluster *cluster, struct forward_rule *rule)
{
    struct forwards forwards;
    TRY(read_forwards(cluster, &forwards));
    TRY(check_unused(cluster, &forwards.open, rule));
    TRY(check_unused(cluster, &forwards.persistent, rule));
    if (forwards.persistent.count >= COMMAND_PERSISTENT_FORWARDS_MAX &&
        !forward_rules_have(&forwards.persistent, rule)) {
        return outcome_fail(OUTCOME_FAILED,
                            "at most %d forwards can have a chosen local port; remove one of: %s "
                            "forward list %s",
                            COMMAND_PERSISTENT_FORWARDS_MAX, command_name(), cluster->shown);
    }
    const struct forward_rule *old = find_elsewhere(&forwards.open, rule);
    TRY(old != NULL ? move_rule(cluster, old, rule) : open_rule(cluster, rule));
    return check_file(cluster, FORWARDS_FILE, forward_rules_replace(FORWARDS_FILE, rule, rule));
}

static enum outcome refuse_udp(const struct cluster *cluster, unsigned port)
{
    uint8_t address[4];
    cluster_world_address(cluster, address);
    return outcome_fail(OUTCOME_FAILED,
                        "the forwards of a cluster on hosts go through ssh, which carries no UDP; "
                        "send to the world's own address: %u.%u.%u.%u:%u",
                        address[0], address[1], address[2], address[3], port);
}

/* Prints ADDRESS:LOCAL. */
static enum outcome forward_add(struct cluster *cluster, const struct arguments *arguments)
{
    struct forward_rule rule;
    const char *address = arguments_option(arguments, &listen_option);
    TRY(take_rule(cluster, arguments, &node_option, &rule));
    const char *wrong = address == NULL ? NULL : forward_rule_set_address(&rule, address);
    if (wrong != NULL) {
        return outcome_fail(OUTCOME_USAGE, "--listen: %s", wrong);
    }
    TRY(rule.is_udp && !placement_of(cluster)->has_switch ? refuse_udp(cluster, rule.port)
                                                          : background_process_prepare(cluster));
    enum outcome outcome;
    if (rule.host_port == 0) {
        outcome = open_rule(cluster, &rule);
    } else {
        outcome = cluster_lock(cluster);
        outcome = outcome == OUTCOME_OK ? add_persistent(cluster, &rule) : outcome;
        cluster_unlock(cluster);
    }
    if (outcome == OUTCOME_OK) {
        printf("%s:%u\n", forward_rule_address(&rule), rule.host_port);
    }
    return outcome;
}

enum outcome forward_keep(struct cluster *cluster, struct forward_rule *rule)
{
    TRY(background_process_prepare(cluster));
    TRY(rule->host_port == 0 ? open_rule(cluster, rule) : OUTCOME_OK);
    TRY(cluster_lock(cluster));
    const enum outcome outcome = add_persistent(cluster, rule);
    cluster_unlock(cluster);
    return outcome;
}

void forward_reopen_all(const struct cluster *cluster)
{
    struct forward_rules rules;
    int error = forward_rules_read(FORWARDS_FILE, &rules);
    if (error != 0) {
        progress("the forwards in %s/" FORWARDS_FILE " stay closed: %s", cluster->shown,
                 strerror(error));
    }
    for (unsigned at = 0; at < rules.count; at++) {
        if (request("", &rules.all[at]) != STATUS_OK) {
            const char *name = shown(&rules.all[at]);
            progress("the forward %s stays closed: %s; to try again: %s forward %s %s%s%s", name,
                     call.sentence, command_name(), cluster->shown, name,
                     rules.all[at].listen[0] != 0 ? " --listen " : "", rules.all[at].listen);
        }
    }
}

/* --- Listing --- */

#define ROW "%-16s %-13s%-10s%-8s%s\n"

/* Appends it to the array `json` instead, unless that is NULL. */
static void print_rule(const struct forwards *forwards, const struct forward_rule *rule,
                       json_t *json)
{
    char local[24], target[sizeof "screen: " + SCREEN_USER_BYTES_MAX];
    const char *protocol = rule->is_udp ? "udp" : "tcp";
    const char *state = forward_rules_have(&forwards->open, rule) ? "open" : "closed";
    bool is_persistent = forward_rules_have(&forwards->persistent, rule);
    (void)snprintf(local, sizeof local, "%s:%u", forward_rule_address(rule), rule->host_port);
    if (json != NULL) {
        json_t *object = json_append_object(json);
        json_put(object, "local", json_string(local));
        json_put(object, "node", json_unsigned(rule->target, rule->target != FORWARD_TO_WORLD));
        json_put(object, "port", json_unsigned(rule->port, true));
        json_put(object, "protocol", json_text(protocol, true));
        if (forward_rule_is_screen(rule)) {
            json_put(object, "screen", json_text(rule->screen, true));
        }
        json_put(object, "state", json_text(state, true));
        json_put(object, "persistent", json_boolean(is_persistent));
        return;
    }
    if (forward_rule_is_screen(rule)) {
        (void)snprintf(target, sizeof target, "screen:%s ", rule->screen);
    } else if (rule->target == FORWARD_TO_WORLD) {
        (void)snprintf(target, sizeof target, "world:%u", rule->port);
    } else {
        (void)snprintf(target, sizeof target, "node%u:%u", rule->target, rule->port);
    }
    printf(ROW, local, target, protocol, state, is_persistent ? "yes" : "no");
}

/* Like `forward remove`, it also works on a stopped cluster. */
static enum outcome forward_list(struct cluster *cluster, const struct arguments *arguments)
{
    struct forwards forwards;
    TRY(read_forwards(cluster, &forwards));
    json_t *json = arguments_want_json(arguments) ? json_array() : NULL;
    if (json == NULL) {
        printf(ROW, "LOCAL", "TARGET", "PROTOCOL", "STATE", "PERSISTENT");
    }
    for (unsigned at = 0; at < forwards.open.count; at++) {
        print_rule(&forwards, &forwards.open.all[at], json);
    }
    for (unsigned at = 0; at < forwards.persistent.count; at++) {
        if (!forward_rules_have(&forwards.open, &forwards.persistent.all[at])) {
            print_rule(&forwards, &forwards.persistent.all[at], json);
        }
    }
    if (json != NULL) {
        json_print_document(json_pack("{so}", "forwards", json));
    }
    return OUTCOME_OK;
}

/* --- Removing --- */

/* LOCAL:5900 also names the screen that is open at LOCAL. */
static void adopt_screen(const struct forward_rules *open, struct forward_rule *pattern)
{
    for (unsigned at = 0; at < open->count; at++) {
        if (!pattern->is_udp && pattern->port == SCREEN_PORT && !open->all[at].is_udp &&
            open->all[at].host_port == pattern->host_port && pattern->target == FORWARD_TO_WORLD) {
            text_copy(pattern->screen, sizeof pattern->screen, open->all[at].screen);
        }
    }
}

static enum outcome remove_matching(const struct cluster *cluster, struct forward_rule *pattern,
                                    bool must_exist)
{
    struct forwards forwards;
    enum outcome outcome = read_forwards(cluster, &forwards);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    adopt_screen(&forwards.open, pattern);
    bool is_open = forward_rules_have(&forwards.open, pattern);
    if (must_exist && !is_open && !forward_rules_have(&forwards.persistent, pattern)) {
        return outcome_fail(OUTCOME_NOT_FOUND,
                            "there is no forward %s (a single number is the world's port, not the "
                            "local one); see: %s forward list %s",
                            shown(pattern), command_name(), cluster->shown);
    }
    if (is_open) {
        outcome = background_report(cluster, &call, "forward remove", request("close ", pattern));
    } else if (!forwards.is_running) {
        outcome = check_file(cluster, "network", forward_rules_replace("network", pattern, NULL));
    }
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    return check_file(cluster, FORWARDS_FILE, forward_rules_replace(FORWARDS_FILE, pattern, NULL));
}

static enum outcome forward_remove(struct cluster *cluster, const struct arguments *arguments)
{
    struct forward_rule pattern;
    TRY(take_rule(cluster, arguments, &remove_node_option, &pattern));
    TRY(cluster_lock(cluster));
    const enum outcome outcome = remove_matching(cluster, &pattern, true);
    cluster_unlock(cluster);
    return outcome;
}

enum outcome forward_drop(struct cluster *cluster, struct forward_rule *rule)
{
    enum outcome outcome = cluster_lock(cluster);
    if (outcome == OUTCOME_OK) {
        outcome = remove_matching(cluster, rule, false);
        cluster_unlock(cluster);
    }
    return outcome;
}

const struct command cmd_forward_list = {
    .name = "forward list",
    .form = "DIR [OPTIONS]",
    .summary = "list the port forwards",
    .details = "A persistent forward is closed while the cluster is "
               "stopped, or if its local port was taken at `start`.",
    .options = {&output_option},
    .example = "forward list demo",
    .with = forward_list,
};

const struct command cmd_forward_remove = {
    .name = "forward remove",
    .form = "DIR [OPTIONS] " ARGUMENT_MAPPING,
    .summary = "close a port forward",
    .details = "Without LOCAL, removes every forward to PORT. Open connections stay.",
    .options = {&remove_node_option},
    .example = "forward remove demo 8080:80",
    .with = forward_remove,
};

const struct command cmd_forward = {
    .name = "forward",
    .form = "DIR [OPTIONS] " ARGUMENT_MAPPING,
    .summary = "forward a local port to PORT of the world",
    .details = "Prints the local address. Every user of this machine can connect to it. "
               "With LOCAL the forward is persistent: each `start` opens it again. Without, it "
               "gets a free port and ends at `stop`. A cluster on hosts forwards only TCP.",
    .options = {&node_option, &listen_option},
    .example = "forward demo 8080:80",
    .with = forward_add,
};
