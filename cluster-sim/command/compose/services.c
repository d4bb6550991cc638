#include "cluster-sim/command/compose/services.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "cluster-sim/command/base/amount.h"
#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/json.h"
#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/client/shell.h"
#include "cluster-sim/command/compose/ports.h"
#include "cluster-sim/command/compose/runtime.h"
#include "cluster-sim/command/disks/published_ports.h"
#include "cluster-sim/command/status/status_print.h"
#include "include/check.h"
#include "include/world/container_store.h"

static const struct command_option format_option = {
    "-o", "table|json|prometheus", .help = "output format", .fallback = "table", OPTION_OUTPUT};
static const struct command_option service_option = {
    "--service", "NAME", .help = "run in the container of this Compose service",
    .fallback = "in the world itself"};
static const struct command_option user_option = {
    "--user", "USER", .help = "with --service: a name or number, also as USER:GROUP",
    .fallback = "the service's user"};

/* Those that have a container; the caller frees them. */
static enum outcome list(const struct cluster *cluster, const char *what, bool checks,
                         json_t **services)
{
    json_t *report, *service;
    const char *name;
    const enum outcome outcome = runtime_list(cluster, what, checks, &report);
    *services = json_object();
    json_object_foreach (json_object_get(report, "services"), name, service) {
        if (!member_is(service, "state", "down")) {
            json_object_set(*services, name, service);
        }
    }
    json_decref(report);
    return outcome;
}

void services_say_none(const struct cluster *cluster)
{
    progress("%s runs no Compose services; start some with: %s up %s [FILE]", cluster->shown,
             command_name(), cluster->shown);
}

/* --- ps --- */

static bool has_ended(const json_t *service)
{
    return member_is(service, "state", "exited") || member_is(service, "state", "stopped") ||
           member_is(service, "state", "restarting");
}

bool services_is_active(const json_t *service)
{
    return member_is(service, "state", "starting") || member_is(service, "state", "running") ||
           member_is(service, "state", "restarting");
}

const char *services_describe(const json_t *service, char text[SERVICES_STATUS_BYTES])
{
    char age[AMOUNT_BYTES];
    const long long seconds = time(NULL) - member_number(service, "since");
    const long long restarts = member_number(service, "restarts");
    FILE *words = fmemopen(text, SERVICES_STATUS_BYTES, "w");
    CHECK(words != NULL);
    fputs(member_text(service, "state"), words);
    if (has_ended(service)) {
        fprintf(words, " (%lld)", member_number(service, "exit_code"));
    } else if (member_is(service, "state", "running")) {
        fprintf(words, " %s", amount_of_time(seconds < 0 ? 0 : (uint64_t)seconds * 1000, age));
    }
    if (!member_is(service, "health", "-")) {
        fprintf(words, ", %s", member_text(service, "health"));
    }
    if (restarts > 0) {
        fprintf(words, ", %lld restart%s", restarts, restarts == 1 ? "" : "s");
    }
    (void)fclose(words);
    return text;
}

static int widen(int width, const char *text)
{
    return (int)strlen(text) > width ? (int)strlen(text) : width;
}

void services_print_table(const struct cluster *cluster, json_t *services)
{
    char status[SERVICES_STATUS_BYTES], address[PORT_ADDRESS_BYTES];
    int names = widen(0, "SERVICE"), images = widen(0, "IMAGE"), states = widen(0, "STATUS");
    const char *name;
    json_t *service, *port;
    json_object_foreach (services, name, service) {
        names = widen(names, name);
        images = widen(images, member_text(service, "image"));
        states = widen(states, services_describe(service, status));
    }
    printf("%-*s  %-*s  %-*s  PORTS\n", names, "SERVICE", images, "IMAGE", states, "STATUS");
    json_object_foreach (services, name, service) {
        printf("%-*s  %-*s  %-*s", names, name, images, member_text(service, "image"),
               member_item(service, "ports", 0) == NULL ? 0 : states,
               services_describe(service, status));
        for (size_t at = 0; (port = member_item(service, "ports", at)) != NULL; at++) {
            const bool is_closed = published_port_obstacle(cluster, member_text(port, "address"),
                                                           member_is(port, "protocol", "udp"));
            const char *nowhere = is_closed ? "(closed)" : "(no forward)";
            printf("%s%s -> %lld/%s", at == 0 ? "  " : ", ",
                   compose_port_address(cluster, port, address) ? address : nowhere,
                   member_number(port, "target"), member_text(port, "protocol"));
        }
        putchar('\n');
    }
}

static void fill_json(json_t *object, const struct cluster *cluster, const char *name,
                      const json_t *service)
{
    char address[PORT_ADDRESS_BYTES];
    const json_t *port;
    json_t *ports = json_array();
    json_put(object, "name", json_text(name, true));
    json_put(object, "image", json_text(member_text(service, "image"), true));
    json_put(object, "state", json_text(member_text(service, "state"), true));
    json_put(object, "health",
             json_text(member_text(service, "health"), !member_is(service, "health", "-")));
    json_put(object, "exit_code",
             json_unsigned((uint64_t)member_number(service, "exit_code"), has_ended(service)));
    json_put(object, "restarts", json_unsigned((uint64_t)member_number(service, "restarts"), true));
    json_put(object, "since",
             json_time((uint64_t)member_number(service, "since") * 1000,
                       member_number(service, "since") > 0));
    json_put(object, "address",
             member_number(service, "host") == 0
                 ? json_null()
                 : json_sprintf(BRIDGE_PREFIX_TEXT "%lld", member_number(service, "host")));
    for (size_t at = 0; (port = member_item(service, "ports", at)) != NULL; at++) {
        json_t *item = json_append_object(ports);
        json_put(item, "target", json_integer(member_number(port, "target")));
        json_put(item, "protocol", json_text(member_text(port, "protocol"), true));
        json_put(item, "published",
                 json_text(address, compose_port_address(cluster, port, address)));
    }
    json_put(object, "ports", ports);
}

static void print_json(const struct cluster *cluster, json_t *services)
{
    const char *name;
    json_t *service, *all = json_array();
    json_object_foreach (services, name, service) {
        fill_json(json_append_object(all), cluster, name, service);
    }
    json_print_document(json_pack("{so}", "services", all));
}

static enum outcome ps_command(struct cluster *cluster, const struct arguments *arguments)
{
    json_t *services;
    const enum outcome outcome = list(cluster, "ps", true, &services);
    const char *format = arguments_option(arguments, &format_option);
    if (outcome == OUTCOME_OK && format != NULL && strcmp(format, "json") == 0) {
        print_json(cluster, services);
    } else if (outcome == OUTCOME_OK && format != NULL && strcmp(format, "prometheus") == 0) {
        status_print_service_metrics(cluster, services);
    } else if (outcome == OUTCOME_OK && json_object_size(services) == 0) {
        services_say_none(cluster);
    } else if (outcome == OUTCOME_OK) {
        services_print_table(cluster, services);
    }
    json_decref(services);
    return outcome;
}

/* --- shell --service --- */

static enum outcome require_running(const struct cluster *cluster, const char *name)
{
    char status[SERVICES_STATUS_BYTES];
    json_t *services;
    enum outcome outcome = list(cluster, "shell", false, &services);
    const json_t *service = json_object_get(services, name);
    if (outcome == OUTCOME_OK && service == NULL) {
        outcome = outcome_fail(OUTCOME_NOT_FOUND, "there is no Compose service `%s`; see: %s ps %s",
                               name, command_name(), cluster->shown);
    } else if (outcome == OUTCOME_OK && !member_is(service, "state", "running")) {
        outcome =
            outcome_fail(OUTCOME_FAILED, "%s is not running: %s; see: %s log %s --service %s", name,
                         services_describe(service, status), command_name(), cluster->shown, name);
    }
    json_decref(services);
    return outcome;
}

/* `shell --service`. Returns as shell_command. */
static enum outcome service_shell(struct cluster *cluster, const struct arguments *arguments)
{
    const char *name = arguments_option(arguments, &service_option),
               *user = arguments_option(arguments, &user_option);
    const char *const first[] = {CONTAINER_RUNTIME, "exec", name, user == NULL ? "" : user};
    enum { FIRST = sizeof first / sizeof *first };
    if (name == NULL) {
        return outcome_fail(OUTCOME_USAGE,
                            "--user needs --service; in the world itself, use su or ssh");
    }
    if (require_running(cluster, name) != OUTCOME_OK) {
        return (enum outcome)SHELL_FAILED;
    }
    struct arguments inner = *arguments;
    inner.rest_count += FIRST;
    inner.rest = calloc((size_t)inner.rest_count + 1, sizeof *inner.rest);
    CHECK(inner.rest != NULL);
    for (int at = 0; at < inner.rest_count; at++) {
        inner.rest[at] = at < FIRST ? (char *)first[at] : arguments->rest[at - FIRST];
    }
    const enum outcome outcome = shell_command(cluster, &inner);
    free(inner.rest);
    return outcome;
}

const struct command cmd_ps = {
    .name = "ps",
    .form = "DIR [OPTIONS]",
    .summary = "list the application's services",
    .details = "Runs each health check once.",
    .options = {&format_option},
    .example = "ps shop",
    .with = ps_command,
};

static enum outcome run_shell(struct cluster *cluster, const struct arguments *arguments)
{
    return arguments_has(arguments, &service_option) || arguments_has(arguments, &user_option)
               ? service_shell(cluster, arguments)
               : shell_command(cluster, arguments);
}

const struct command cmd_shell = {
    .name = "shell",
    .form = "DIR [OPTIONS] [-- PROGRAM...]",
    .summary = "open a shell in the world, or run a program there",
    .details = "PROGRAM runs as root, with this command's standard input and output. The exit code "
               "is the program's, or 255 if the world was not reached.",
    .options = {&shell_session_option, &service_option, &user_option},
    .example = "shell demo -- ls -l /etc",
    .with = run_shell,
};
