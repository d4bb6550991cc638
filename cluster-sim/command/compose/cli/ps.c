/* `compose ps` and `compose port`. */
#include <stdio.h>
#include <stdlib.h>

#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/compose/cli/context.h"
#include "cluster-sim/command/compose/one_off.h"
#include "cluster-sim/command/compose/ports.h"
#include "cluster-sim/command/compose/projects.h"
#include "cluster-sim/command/compose/services.h"

static const struct command_option all_option = {"--all", .letter = 'a',
                                                 .help = "also list containers that do not run"};
static const struct command_option quiet_option = {"--quiet", .letter = 'q',
                                                   .help = "print only their IDs"};
static const struct command_option services_option = {
    "--services", .help = "print only the names of their services"};
static const struct command_option status_option = {
    "--status", "created|running|restarting|exited|paused|dead", .list = OPTION_REPEATED,
    .help = "list only those in this state; repeatable"};
static const struct command_option filter_option = {"--filter", "status=STATE", .help = "the same"};
static const struct command_option format_option = {
    "--format", "table|json", .help = "json prints one object per line", .fallback = "table"};
static const struct command_option protocol_option = {"--protocol", "tcp|udp", .help = "of PORT",
                                                      .fallback = "tcp"};

static const char *docker_state(const json_t *service)
{
    return member_is(service, "state", "stopped")    ? "exited"
           : member_is(service, "state", "starting") ? "running"
                                                     : member_text(service, "state");
}

static bool is_listed(const json_t *service, const struct arguments *arguments)
{
    const char *filter = arguments_option(arguments, &filter_option), *state;
    for (unsigned at = 0; (state = arguments_repeated(arguments, &status_option, at)) != NULL;
         at++) {
        if (strcmp(state, docker_state(service)) == 0) {
            return true;
        }
    }
    if (filter != NULL) {
        return strcmp(filter + strlen("status="), docker_state(service)) == 0;
    }
    return !arguments_has(arguments, &status_option) &&
           (services_is_active(service) || arguments_has(arguments, &all_option));
}

static json_t *publishers(const struct cluster *cluster, const json_t *service)
{
    char address[PORT_ADDRESS_BYTES];
    json_t *all = json_array(), *port;
    for (size_t at = 0; (port = member_item(service, "ports", at)) != NULL; at++) {
        (void)compose_port_address(cluster, port, address);
        const char *colon = strrchr(address, ':');
        json_array_append_new(all,
                              json_pack("{ss# sI sI ss}", "URL", address, (int)(colon - address),
                                        "TargetPort", member_number(port, "target"),
                                        "PublishedPort", strtoll(colon + 1, NULL, 10), "Protocol",
                                        member_text(port, "protocol")));
    }
    return all;
}

static void print_json(const struct compose *compose, const char *name, const json_t *service)
{
    char status[SERVICES_STATUS_BYTES];
    const char *project = member_text(projects_installed(compose->world), "name");
    const char *owner = member_optional(service, "service"); /* of a one-off container */
    json_t *line = json_pack(
        "{ss so ss ss ss ss ss ss sI so}", "ID", member_text(service, "digest"), "Name",
        owner != NULL ? json_string(name) : json_sprintf("%s-%s-1", project, name), "Project",
        project, "Service", owner != NULL ? owner : name, "Image", member_text(service, "image"),
        "State", docker_state(service), "Status", services_describe(service, status), "Health",
        member_is(service, "health", "-") ? "" : member_text(service, "health"), "ExitCode",
        member_is(service, "state", "running") ? 0 : member_number(service, "exit_code"),
        "Publishers", publishers(compose->cluster, service));
    (void)json_dumpf(line, stdout, JSON_COMPACT | JSON_ENSURE_ASCII);
    putchar('\n');
    json_decref(line);
}

static enum outcome ps_command(struct compose *compose, const struct arguments *arguments)
{
    const char *format = arguments_option(arguments, &format_option), *name;
    const char *filter = arguments_option(arguments, &filter_option);
    const bool is_quiet = arguments_has(arguments, &quiet_option);
    const bool is_short = is_quiet || arguments_has(arguments, &services_option);
    const bool is_json = format != NULL && strcmp(format, "json") == 0;
    json_t *chosen, *service;
    void *next;
    if (filter != NULL && strncmp(filter, "status=", strlen("status=")) != 0) {
        return outcome_fail(OUTCOME_USAGE, "--filter takes status=STATE, not `%s`", filter);
    }
    TRY(compose_open(compose, is_short ? 0 : COMPOSE_HEALTH));
    TRY(compose_choose(compose, compose_words(arguments), &chosen));
    if (!arguments_has(arguments, &services_option)) {
        one_offs_add_to(chosen, compose->world, arguments->word_count == 0);
    }
    json_object_foreach_safe(chosen, next, name, service)
    {
        if (!is_listed(service, arguments)) {
            json_object_del(chosen, name);
        } else if (is_short) {
            puts(is_quiet ? member_text(service, "digest") : name);
        } else if (is_json) {
            print_json(compose, name, service);
        }
    }
    if (!is_short && !is_json) {
        services_print_table(compose->cluster, chosen);
    }
    json_decref(chosen);
    return OUTCOME_OK;
}

static enum outcome port_command(struct compose *compose, const struct arguments *arguments)
{
    char address[PORT_ADDRESS_BYTES];
    const char *name = arguments_word(arguments, 0), *number = arguments_word(arguments, 1);
    const char *protocol = arguments_option(arguments, &protocol_option);
    TRY(compose_open(compose, 0));
    const json_t *service = json_object_get(json_object_get(compose->world, "services"), name),
                 *port;
    for (size_t at = 0;
         services_is_active(service) && (port = member_item(service, "ports", at)) != NULL; at++) {
        if (member_number(port, "target") == strtoll(number, NULL, 10) &&
            member_is(port, "protocol", protocol == NULL ? "tcp" : protocol) &&
            compose_port_address(compose->cluster, port, address)) {
            puts(address);
            return OUTCOME_OK;
        }
    }
    return outcome_fail(OUTCOME_FAILED,
                        "no running service `%s` publishes port %s; see: %s compose %s ps", name,
                        number, command_name(), compose->cluster->shown);
}

const struct command compose_ps = {
    .name = "compose DIR ps",
    .form = "[OPTIONS] [SERVICE...]",
    .summary = "list the containers",
    .options = {&all_option, &quiet_option, &services_option, &status_option, &filter_option,
                &format_option},
    .example = "compose shop ps -a",
    .in_project = ps_command,
};

const struct command compose_port = {
    .name = "compose DIR port",
    .form = "[OPTIONS] SERVICE PORT",
    .summary = "print where a port is published",
    .options = {&protocol_option},
    .example = "compose shop port web 80",
    .in_project = port_command,
};
