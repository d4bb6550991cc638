#include "cluster-sim/command/compose/ports.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/cluster/forward.h"
#include "cluster-sim/command/compose/limits.h"
#include "cluster-sim/command/compose/one_off.h"
#include "cluster-sim/command/disks/published_ports.h"
#include "cluster-sim/command/network/forward_rule.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/placement.h"

const struct command_option compose_listen_option = {
    "--listen", "ADDRESS", .help = "publish ports there; 0.0.0.0 opens them to your network",
    .fallback = "as last time, or 127.0.0.1"};

static struct forward_rule rule_of(const json_t *port)
{
    return (struct forward_rule){.target = FORWARD_TO_WORLD,
                                 .port = (uint16_t)member_number(port, "world"),
                                 .is_udp = member_is(port, "protocol", "udp")};
}

static bool is_loopback(const char *address)
{
    return strncmp(address, "127.", strlen("127.")) == 0;
}

static bool needs_forward(const struct cluster *cluster, const json_t *port)
{
    return !placement_of(cluster)->has_world_address || member_flag(port, "loopback_only") ||
           is_loopback(member_text(port, "address"));
}

/* Its forward in that file, the one on the published port if there are several. Zeros: none. */
static struct forward_rule find_forward(const struct cluster *cluster, const char *file,
                                        const json_t *port)
{
    struct forward_rules rules = {.count = 0};
    const struct forward_rule pattern = rule_of(port);
    struct forward_rule found = {0};
    if (cluster_size(cluster) > 0) {
        (void)forward_rules_read(file, &rules); /* opening a forward reports a damaged file */
    }
    for (const struct forward_rule *rule = rules.all; rule < rules.all + rules.count; rule++) {
        if (forward_rule_matches(rule, &pattern) &&
            (found.host_port == 0 || rule->host_port == member_number(port, "published"))) {
            found = *rule;
        }
    }
    return found;
}

/* --- Planning --- */

static const json_t *find_in(const json_t *ports, const char *key, const struct forward_rule *rule)
{
    for (size_t at = 0; at < json_array_size(ports); at++) {
        const json_t *port = json_array_get(ports, at);
        if (member_number(port, key) == rule->port && rule_of(port).is_udp == rule->is_udp) {
            return port;
        }
    }
    return NULL;
}

static bool is_of_one_off(const json_t *world, const struct forward_rule *rule)
{
    const char *name;
    json_t *run;
    json_object_foreach (json_object_get(world, "runs"), name, run) {
        if (one_off_is_alive(run) && find_in(json_object_get(run, "ports"), "world", rule)) {
            return true;
        }
    }
    return false;
}

/* Whether a service has that port of the world when the plan is carried out. */
static bool is_planned(const struct plan *plan, const struct forward_rule *rule)
{
    const char *name;
    json_t *service;
    bool found = is_of_one_off(plan->world, rule);
    for (size_t at = 0; at < plan->count; at++) {
        found = found || find_in(plan->services[at].ports, "world", rule) != NULL;
    }
    json_object_foreach (json_object_get(plan->world, "services"), name, service) {
        found = found || (plan_spares(plan, name) && !member_is(service, "state", "down") &&
                          find_in(json_object_get(service, "ports"), "world", rule) != NULL);
    }
    return found;
}

static bool is_free_for(const struct plan *plan, const struct plan_service *service,
                        const struct forward_rule *rule)
{
    for (const struct plan_service *other = plan->services; other < plan->services + plan->count;
         other++) {
        if (find_in(json_object_get(other->file, "ports"), "published", rule) != NULL ||
            (other != service &&
             find_in(json_object_get(other->now, "ports"), "world", rule) != NULL)) {
            return false;
        }
    }
    return !is_planned(plan, rule);
}

/* The same as before if possible, since another one needs a new container. */
static uint16_t choose_world_port(const struct plan *plan, const struct plan_service *service,
                                  const json_t *port)
{
    const json_t *old;
    struct forward_rule rule = rule_of(port);
    for (size_t at = 0; (old = member_item(service->now, "ports", at)) != NULL; at++) {
        rule.port = rule_of(old).port;
        if (member_number(old, "published") == member_number(port, "published") &&
            member_number(old, "target") == member_number(port, "target") &&
            rule_of(old).is_udp == rule.is_udp && is_free_for(plan, service, &rule)) {
            return rule.port;
        }
    }
    for (rule.port = COMPOSE_PORT_FIRST;
         rule.port < UINT16_MAX && !is_free_for(plan, service, &rule);) {
        rule.port++;
    }
    return rule.port;
}

/* Returns 0 or an errno value. */
static int try_local_port(const char *local, uint16_t number, bool is_udp)
{
    const struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(number), .sin_addr = {inet_addr(local)}};
    const int trial = socket(AF_INET, (is_udp ? SOCK_DGRAM : SOCK_STREAM) | SOCK_CLOEXEC, 0);
    if (trial < 0) {
        return errno;
    }
    (void)setsockopt(trial, SOL_SOCKET, SO_REUSEADDR, &(int){!is_udp}, sizeof(int));
    const int error =
        bind(trial, (const struct sockaddr *)&address, sizeof address) == 0 ? 0 : errno;
    close(trial);
    return error;
}

/* Sets `local`, the port of its forward; 0: any. */
static const char *plan_forward(const struct plan *plan, json_t *port)
{
    const uint16_t published = (uint16_t)member_number(port, "published");
    const bool is_ours =
        published == 0 || find_forward(plan->cluster, FORWARDS_FILE, port).host_port == published;
    const char *address = member_text(port, "listen");
    const int error = try_local_port(address, is_ours ? 0 : published, rule_of(port).is_udp);
    if (error == EADDRNOTAVAIL) {
        return fault("this machine does not have the address %s: correct it, or change --listen",
                     address);
    }
    if (error == EACCES) {
        progress("%s: only root may open port %u of this machine, so another one is used",
                 member_text(port, "at"), published);
    } else if (error != 0) {
        return fault("cannot open port %u of this machine: %s; free it, or publish another one",
                     published, strerror(error));
    }
    json_object_set_new(
        port, "local",
        json_integer(published != 0 && error == 0
                         ? published
                         : find_forward(plan->cluster, COMPOSE_FORWARDS_FILE, port).host_port));
    return NULL;
}

/* The file can narrow what --listen allows, but never widen it. */
static const char *local_address(const struct plan *plan, const char *wanted)
{
    if (plan->listen == NULL) {
        return "127.0.0.1";
    }
    if (strcmp(wanted, "0.0.0.0") == 0) {
        return plan->listen;
    }
    return strcmp(plan->listen, "0.0.0.0") == 0 || strcmp(plan->listen, wanted) == 0 ? wanted
                                                                                     : "127.0.0.1";
}

/* Ports open over IPv4, where these have counterparts that admit the same machines. */
static const char *ipv4_address(const char *written)
{
    if (*written == 0 || strcmp(written, "::") == 0) {
        return "0.0.0.0";
    }
    return strcmp(written, "::1") == 0 ? "127.0.0.1" : written;
}

static const char *find_obstacle(const struct plan *plan, const json_t *port)
{
    const char *address = member_text(port, "address");
    if (forward_rule_set_address(&(struct forward_rule){0}, address) != NULL) {
        return "ports open only on unicast addresses of IPv4";
    }
    if (placement_of(plan->cluster)->has_world_address) {
        return published_port_obstacle(plan->cluster, address, rule_of(port).is_udp);
    }
    if (member_is(port, "listen", address) || member_is(port, "address", "0.0.0.0")) {
        return NULL;
    }
    return try_local_port(address, 0, false) == EADDRNOTAVAIL
               ? "this machine does not have that address"
               : "--listen does not include that address";
}

/* Sets `address`, which is the file's wish wherever the cluster runs; `loopback_only`; and
 * `listen`: the address of its forward. */
static const char *plan_address(const struct plan *plan, json_t *port)
{
    const char *written = member_text(port, "host_ip"), *address = ipv4_address(written);
    const char *local = is_loopback(address) ? address : local_address(plan, address);
    const bool on_hosts = placement_of(plan->cluster)->has_world_address;
    json_object_set_new(port, "address", json_string(address));
    json_object_set_new(port, "loopback_only", json_boolean(on_hosts && is_loopback(address)));
    json_object_set_new(port, "listen", json_string(local));
    const char *obstacle = find_obstacle(plan, port);
    if (obstacle != NULL) {
        return fault("cannot publish a port on %s: %s; change that, or remove the address to %s",
                     written, obstacle,
                     on_hosts ? "open the port to the world's network" : "use that of --listen");
    }
    const char *opened = needs_forward(plan->cluster, port) ? local : address;
    if (*written != 0 && strcmp(written, opened) != 0) {
        progress("%s: the port opens on %s, not on %s%s", member_text(port, "at"), opened, written,
                 on_hosts || is_loopback(address) ? "" : "; see --listen");
    }
    return NULL;
}

static const char *plan_port(const struct plan *plan, struct plan_service *service, json_t *port)
{
    struct forward_rule rule = rule_of(port);
    const char *wrong = plan_address(plan, port);
    rule.port = (uint16_t)member_number(port, "published");
    const json_t *twin = rule.port == 0 ? NULL : find_in(service->ports, "published", &rule);
    if (wrong != NULL || member_number(twin, "target") == member_number(port, "target")) {
        return wrong; /* a twin is the same port for IPv4 and IPv6 */
    }
    const bool is_reserved = !rule.is_udp && (rule.port == COMMAND_WORLD_SSH_PORT ||
                                              rule.port == COMMAND_WORLD_TERMINAL_PORT ||
                                              rule.port == COMMAND_WORLD_DESKTOP_PORT);
    if (is_planned(plan, &rule) || (is_reserved && !needs_forward(plan->cluster, port))) {
        return fault("port %u belongs to %s: publish another one", rule.port,
                     is_reserved ? "the world itself" : "another service");
    }
    json_object_set_new(port, "world",
                        json_integer(rule.port == 0 || is_reserved
                                         ? choose_world_port(plan, service, port)
                                         : rule.port));
    json_array_append(service->ports, port);
    return needs_forward(plan->cluster, port) ? plan_forward(plan, port) : NULL;
}

static enum outcome choose_listen_address(struct plan *plan)
{
    static char saved[PORT_ADDRESS_BYTES];
    struct forward_rule rule = {0};
    plan->listen = plan->request->listen;
    if (plan->listen != NULL) {
        const char *wrong = placement_of(plan->cluster)->has_world_address
                                ? "a cluster on hosts publishes at the world's address; omit it"
                                : forward_rule_set_address(&rule, plan->listen);
        if (wrong == NULL && try_local_port(plan->listen, 0, false) == EADDRNOTAVAIL) {
            wrong = "this machine does not have that address; see `ip address`";
        }
        return wrong == NULL ? OUTCOME_OK : outcome_fail(OUTCOME_USAGE, "--listen: %s", wrong);
    }
    if (cluster_size(plan->cluster) == 0 || placement_of(plan->cluster)->has_world_address) {
        return OUTCOME_OK;
    }
    const int error = file_read(COMPOSE_LISTEN_FILE, saved, sizeof saved, NULL);
    if (error != ENOENT && (error != 0 || forward_rule_set_address(&rule, saved) != NULL)) {
        return outcome_fail(OUTCOME_FAILED,
                            "cannot read an address from %s/%s; name one with --listen",
                            plan->cluster->shown, COMPOSE_LISTEN_FILE);
    }
    plan->listen = error == 0 ? saved : NULL;
    return OUTCOME_OK;
}

enum outcome compose_ports_plan(struct plan *plan)
{
    unsigned forwards = 0;
    json_t *port;
    TRY(choose_listen_address(plan));
    for (struct plan_service *service = plan->services; service < plan->services + plan->count;
         service++) {
        service->ports = json_array();
        for (size_t at = 0; (port = member_item(service->file, "ports", at)) != NULL; at++) {
            const char *wrong = plan_port(plan, service, port);
            if (json_object_get(port, "local") != NULL &&
                ++forwards > COMMAND_PERSISTENT_FORWARDS_MAX) {
                wrong = fault("at most %d ports can be forwarded to this machine",
                              COMMAND_PERSISTENT_FORWARDS_MAX);
            }
            if (wrong != NULL) {
                return plan_refuse(member_text(port, "at"), wrong);
            }
        }
    }
    return OUTCOME_OK;
}

/* --- Forwards --- */

static enum outcome record(const struct cluster *cluster, const struct forward_rule *rule,
                           bool is_open)
{
    const int error = forward_rules_replace(COMPOSE_FORWARDS_FILE, rule, is_open ? rule : NULL);
    return error == 0 ? OUTCOME_OK : files_fail_write(cluster, COMPOSE_FORWARDS_FILE, error);
}

/* --listen also limits the forwards of services that the plan leaves alone. */
static enum outcome narrow_all(const struct plan *plan)
{
    struct forward_rules rules;
    const int error = forward_rules_read(COMPOSE_FORWARDS_FILE, &rules);
    for (struct forward_rule *rule = rules.all; rule < rules.all + rules.count; rule++) {
        const char *address = local_address(plan, forward_rule_address(rule));
        if (strcmp(address, forward_rule_address(rule)) != 0) {
            (void)forward_rule_set_address(rule, address);
            TRY(forward_keep(plan->cluster, rule));
            TRY(record(plan->cluster, rule, true));
        }
    }
    return error == 0 ? OUTCOME_OK : files_fail_write(plan->cluster, COMPOSE_FORWARDS_FILE, error);
}

enum outcome compose_ports_open(const struct plan *plan)
{
    TRY(plan->request->listen != NULL ? narrow_all(plan) : OUTCOME_OK);
    for (size_t at = 0; at < plan->count; at++) {
        for (size_t i = 0; i < json_array_size(plan->services[at].ports); i++) {
            const json_t *port = json_array_get(plan->services[at].ports, i);
            struct forward_rule rule = rule_of(port);
            rule.host_port = (uint16_t)member_number(port, "local");
            if (needs_forward(plan->cluster, port)) {
                (void)forward_rule_set_address(&rule, member_text(port, "listen"));
                TRY(forward_keep(plan->cluster, &rule));
                TRY(record(plan->cluster, &rule, true));
            }
        }
    }
    const int error = plan->listen != NULL
                          ? file_write(COMPOSE_LISTEN_FILE, plan->listen, strlen(plan->listen))
                          : 0;
    return error == 0 ? OUTCOME_OK : files_fail_write(plan->cluster, COMPOSE_LISTEN_FILE, error);
}

static bool is_published(const json_t *world, const struct forward_rule *rule)
{
    const char *name;
    json_t *service;
    bool found = is_of_one_off(world, rule);
    json_object_foreach (json_object_get(world, "services"), name, service) {
        found = found || (!member_is(service, "state", "down") &&
                          find_in(json_object_get(service, "ports"), "world", rule) != NULL);
    }
    return found;
}

/* Those that neither the plan, if there is one, nor `world` needs. */
static enum outcome close_others(struct cluster *cluster, const struct plan *plan, json_t *world)
{
    struct forward_rules rules;
    const int error = forward_rules_read(COMPOSE_FORWARDS_FILE, &rules);
    TRY(error == 0 ? OUTCOME_OK : files_fail_write(cluster, COMPOSE_FORWARDS_FILE, error));
    for (unsigned at = 0; at < rules.count; at++) {
        if ((plan == NULL || !is_planned(plan, &rules.all[at])) &&
            !is_published(world, &rules.all[at])) {
            TRY(forward_drop(cluster, &rules.all[at]));
            TRY(record(cluster, &rules.all[at], false));
        }
    }
    return OUTCOME_OK;
}

enum outcome compose_ports_close(struct cluster *cluster, const struct plan *plan)
{
    return close_others(cluster, plan, NULL);
}

enum outcome compose_ports_keep(struct cluster *cluster, json_t *world)
{
    return close_others(cluster, NULL, world);
}

bool compose_port_address(const struct cluster *cluster, const json_t *port,
                          char text[PORT_ADDRESS_BYTES])
{
    uint8_t address[4];
    const char *wish = member_text(port, "address");
    if (published_port_obstacle(cluster, wish, rule_of(port).is_udp) != NULL) {
        (void)snprintf(text, PORT_ADDRESS_BYTES, "%s:0", wish);
        return false;
    }
    if (needs_forward(cluster, port)) {
        const struct forward_rule rule = find_forward(cluster, FORWARDS_FILE, port);
        (void)snprintf(text, PORT_ADDRESS_BYTES, "%s:%u", forward_rule_address(&rule),
                       rule.host_port);
        return rule.host_port != 0;
    }
    if (inet_pton(AF_INET, wish, address) != 1 || strcmp(wish, "0.0.0.0") == 0) {
        cluster_world_address(cluster, address);
    }
    (void)snprintf(text, PORT_ADDRESS_BYTES, "%u.%u.%u.%u:%u", address[0], address[1], address[2],
                   address[3], rule_of(port).port);
    return true;
}
