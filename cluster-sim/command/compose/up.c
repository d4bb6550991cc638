/* `eidolon up`: makes a cluster run what a Compose file describes.
 *
 * 1. Read the file, find its project, fetch its images, and plan. A failure here changes nothing.
 * 2. Create or grow the cluster, and copy images and files into the world, beside the running ones.
 * 3. Keep a restore point, if a service or a writable file changes.
 * 4. The runtime in the world replaces those containers, and waits for all services. */
#include "cluster-sim/command/compose/up.h"

#include <stdio.h>
#include <stdlib.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/deadline.h"
#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/compose/choice.h"
#include "cluster-sim/command/compose/images.h"
#include "cluster-sim/command/compose/mounts.h"
#include "cluster-sim/command/compose/names.h"
#include "cluster-sim/command/compose/one_off.h"
#include "cluster-sim/command/compose/place.h"
#include "cluster-sim/command/compose/ports.h"
#include "cluster-sim/command/compose/projects.h"
#include "cluster-sim/command/compose/runtime.h"
#include "cluster-sim/command/compose/source.h"
#include "cluster-sim/command/compose/spec.h"
#include "cluster-sim/command/compose/undo.h"

static const struct command_option detach_option = {
    "--detach", .letter = 'd', .help = "as in Docker; `up` never follows the logs"};
static const struct command_option pull_option = {
    "--pull", "always|missing|never",
    .help = "fail if a registry is down; ask it only for new images; or never ask it",
    .fallback = "the registry, or else a stored image"};
static const struct command_option build_option = {
    "--build", .help = "build the images of services with `build`, even if they exist"};
static const struct command_option timeout_option = {"--timeout", "S",
                                                     .help = "seconds to wait for the services",
                                                     .fallback = "0: as their health checks allow"};
const struct command_option up_replace_option = {
    "--replace", .help = "stop another project that the cluster has, and set its data aside"};

static enum outcome reach_world(struct plan *plan)
{
    const enum outcome outcome = place_start(plan->cluster);
    scratch_choose(".");
    json_decref(plan->world);
    plan->world = NULL;
    return outcome == OUTCOME_OK ? runtime_prepare(plan->cluster, &plan->world) : outcome;
}

/* The slow step comes last. */
static enum outcome make_plan(struct plan *plan)
{
    TRY(projects_choose(plan, plan->request->may_replace));
    choice_make(plan);
    TRY(one_off_choose(plan));
    TRY(compose_images_fetch(plan));
    one_off_add(plan);
    TRY(compose_mounts_plan(plan));
    one_off_place_volumes(plan);
    choice_narrow(plan);
    TRY(compose_names_plan(plan));
    TRY(compose_ports_plan(plan));
    TRY(compose_specs_pack(plan));
    TRY(projects_pack(plan));
    return compose_images_pack(plan);
}

static enum outcome prepare(struct plan *plan)
{
    const bool is_new = cluster_size(plan->cluster) == 0;
    plan->world = runtime_empty_report();
    scratch_choose(is_new ? plan->request->directory : ".");
    enum outcome outcome = is_new ? OUTCOME_OK : reach_world(plan);
    outcome = outcome == OUTCOME_OK ? make_plan(plan) : outcome;
    compose_images_free(plan);
    if (outcome == OUTCOME_OK && is_new) {
        outcome = place_create(plan->cluster, plan->request, plan->upload.bytes);
        outcome = outcome == OUTCOME_OK ? reach_world(plan) : outcome;
    }
    if (outcome == OUTCOME_OK) {
        outcome = place_make_room(plan->cluster, plan->upload.bytes,
                                  (uint64_t)member_number(plan->world, "free"));
    }
    outcome = outcome == OUTCOME_OK ? upload_send(&plan->upload, plan->cluster) : outcome;
    return outcome == OUTCOME_OK ? compose_ports_open(plan) : outcome;
}

static bool is_update(const struct plan *plan)
{
    json_t *present = json_object_get(plan->world, "services");
    bool changes = plan->has_edits;
    for (size_t at = 0; plan->request->one_off == NULL && at < plan->count; at++) {
        changes = changes || plan->services[at].is_changed ||
                  choice_recreates(plan, plan->services[at].name);
    }
    for (void *at = json_object_iter(present); at != NULL;
         at = json_object_iter_next(present, at)) {
        const char *name = json_object_iter_key(at);
        changes = changes || (plan_find(plan, name) == NULL && !plan_spares(plan, name));
    }
    return plan->replaces || (changes && json_object_size(present) > 0);
}

static enum outcome apply(const struct plan *plan, const struct undo *undo)
{
    const struct up_request *request = plan->request;
    const char *timeout_s = request->timeout_s == NULL ? "0" : request->timeout_s, *name;
    json_t *words = runtime_words("apply"), *starts;
    runtime_add(words, NULL, timeout_s);
    runtime_add(words, NULL, undo->mark);
    runtime_add_names(words, plan->spared);
    json_object_foreach (plan->spared, name, starts) {
        runtime_add(words, "start", json_is_true(starts) ? name : NULL);
    }
    for (size_t at = 0; at < plan->count; at++) {
        name = plan->services[at].name;
        runtime_add(words, "recreate", choice_recreates(plan, name) ? name : NULL);
    }
    runtime_add(words, "renew", request->renews_volumes ? "" : NULL);
    runtime_add(words, "until", request->no_start ? "created" : request->waits ? NULL : "started");
    runtime_add(words, "attached", request->aborts ? "aborts" : request->is_attached ? "" : NULL);
    runtime_add(words, "unstarted", request->one_off == NULL ? NULL : request->one_off->name);
    runtime_add(words, "grace", request->grace_s);
    deadline_set((unsigned)strtoul(timeout_s, NULL, 10)); /* the world's own may pause */
    const enum outcome outcome = runtime_call(plan->cluster, "up", words);
    deadline_clear();
    return outcome;
}

void up_print_ports(const struct plan *plan)
{
    char address[PORT_ADDRESS_BYTES];
    const json_t *port;
    for (const struct plan_service *service = plan->services;
         service < plan->services + plan->count; service++) {
        for (size_t at = 0; (port = json_array_get(service->ports, at)) != NULL; at++) {
            (void)compose_port_address(plan->cluster, port, address);
            printf("%s: %s -> %lld/%s\n", service->name, address, member_number(port, "target"),
                   member_text(port, "protocol"));
        }
    }
}

static enum outcome run_request(struct plan *plan)
{
    const struct up_request *request = plan->request;
    struct cluster *cluster = plan->cluster;
    struct undo undo;
    TRY(place_find(cluster, request));
    TRY(prepare(plan));
    TRY(undo_prepare(cluster, "up", is_update(plan), member_text(plan->world, "undo"), &undo));
    enum outcome outcome = apply(plan, &undo);
    if (outcome != OUTCOME_OK) {
        (void)outcome_fail(
            outcome, "not all services are up%s: see `%s ps %s` and `%s log %s --service NAME`",
            request->is_attached ? "" : "; what has started keeps running", command_name(),
            cluster->shown, command_name(), cluster->shown);
        undo_advise(cluster, &undo);
        return outcome;
    }
    if (plan->replaces || plan->has_edits) {
        undo_advise(cluster, &(struct undo){.number = undo.number});
    }
    outcome = compose_ports_close(cluster, plan);
    runtime_unlock();
    return outcome;
}

enum outcome up_run(struct plan *plan, const struct up_request *request)
{
    plan->request = request;
    const enum outcome outcome = run_request(plan);
    plan->request = NULL;
    return outcome;
}

static enum outcome up_command(const struct arguments *arguments)
{
    static struct cluster cluster;
    static struct plan plan = {.cluster = &cluster};
    struct project_source source = {.path = arguments_word(arguments, 1)};
    const struct up_request request = {
        .directory = arguments_word(arguments, 0),
        .sizes = arguments,
        .pull = arguments_option(arguments, &pull_option),
        .timeout_s = arguments_option(arguments, &timeout_option),
        .listen = arguments_option(arguments, &compose_listen_option),
        .may_replace = arguments_has(arguments, &up_replace_option),
        .build = arguments_has(arguments, &build_option) ? UP_BUILD_ALWAYS : UP_BUILD_MISSING,
        .refreshes = true,
        .waits = true,
        .removes_orphans = true,
    };
    TRY(source_take(&source, arguments));
    TRY(plan_read(&source, &plan.project));
    TRY(up_run(&plan, &request));
    up_print_ports(&plan);
    return OUTCOME_OK;
}

const struct command cmd_up = {
    .name = "up",
    .form = "DIR [FILE] [OPTIONS]",
    .summary = "start or update the application of a Compose file",
    .details = "Creates and starts the cluster if needed, pulls the images, starts the services in "
               "order, waits for their health checks, and prints their ports. FILE defaults to "
               "compose.yaml. After a change, it keeps a restore point and replaces only the "
               "containers that differ; volumes stay.",
    .options = {&source_file_option, &source_env_file_option, &source_profile_option,
                &detach_option, &pull_option, &build_option, &timeout_option, &up_replace_option,
                &up_nodes_option, &up_size_option, &up_memory_option, &up_cpu_option,
                &up_accel_option, &compose_listen_option},
    .example = "up shop compose.yaml",
    .alone = up_command,
};
