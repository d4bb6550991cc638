/* `eidolon up`: makes a cluster run what a Compose file describes.
 *
 * 1. Read the file, fetch its images, find its project, and plan. A failure here changes nothing.
 * 2. Create or grow the cluster, and copy images and files into the world, beside the running ones.
 * 3. Keep a restore point, if a service or a writable file changes.
 * 4. The runtime in the world replaces those containers, and waits for all services. */
#include <stdio.h>
#include <unistd.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/deadline.h"
#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/verbs/compose/images.h"
#include "cluster-sim/command/verbs/compose/mounts.h"
#include "cluster-sim/command/verbs/compose/names.h"
#include "cluster-sim/command/verbs/compose/place.h"
#include "cluster-sim/command/verbs/compose/ports.h"
#include "cluster-sim/command/verbs/compose/projects.h"
#include "cluster-sim/command/verbs/compose/runtime.h"
#include "cluster-sim/command/verbs/compose/spec.h"
#include "cluster-sim/command/verbs/compose/undo.h"
#include "include/boot_config.h"
#include "include/container_store.h"

static const struct command_option env_file_option = {
    "--env-file", "FILE", .help = "variables for the Compose file", .fallback = ".env beside it"};
static const struct command_option profile_option = {
    "--profile", "LIST", .help = "also start the services of these profiles, as in a,b",
    .fallback = "COMPOSE_PROFILES"};
static const struct command_option pull_option = {
    "--pull", "always|never", .help = "fail if a registry is down, or use only cached images",
    .fallback = "the registry, or else the cache"};
static const struct command_option timeout_option = {"--timeout", "S",
                                                     .help = "seconds to wait for the services",
                                                     .fallback = "0: as their health checks allow"};
static const struct command_option replace_option = {
    "--replace", .help = "stop another project that the cluster has, and set its data aside"};

static enum outcome fetch_images(struct plan *plan, const struct arguments *arguments)
{
    const struct cluster *cluster = plan->cluster;
    const char *level = arguments_option(arguments, &up_cpu_option);
    const bool has_v3 = cluster_size(cluster) > 0
                            ? cluster->cpu_level == BOOT_CPU_V3
                            : level != NULL && strcmp(level, "x86-64-v3") == 0;
    scratch_choose(cluster_size(cluster) > 0 ? "." : arguments_word(arguments, 0));
    return compose_images_fetch(plan, arguments_option(arguments, &pull_option), has_v3);
}

static enum outcome reach_world(struct plan *plan)
{
    const enum outcome outcome = place_start(plan->cluster);
    scratch_choose(".");
    json_decref(plan->world);
    plan->world = NULL;
    return outcome == OUTCOME_OK ? runtime_prepare(plan->cluster, &plan->world) : outcome;
}

/* The slow step comes last. */
static enum outcome make_plan(struct plan *plan, bool may_replace)
{
    TRY(projects_choose(plan, may_replace));
    TRY(compose_names_plan(plan));
    TRY(compose_ports_plan(plan));
    TRY(compose_mounts_plan(plan));
    TRY(compose_specs_pack(plan));
    TRY(projects_pack(plan));
    return compose_images_pack(plan);
}

static enum outcome prepare(struct plan *plan, const struct arguments *arguments)
{
    const bool is_new = cluster_size(plan->cluster) == 0;
    plan->world = runtime_empty_report();
    enum outcome outcome = fetch_images(plan, arguments);
    outcome = outcome == OUTCOME_OK && !is_new ? reach_world(plan) : outcome;
    outcome = outcome == OUTCOME_OK ? make_plan(plan, arguments_has(arguments, &replace_option))
                                    : outcome;
    compose_images_free(plan);
    if (outcome == OUTCOME_OK && is_new) {
        outcome = place_create(plan->cluster, arguments, plan->upload.bytes);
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
    for (size_t at = 0; at < plan->count; at++) {
        changes = changes || plan->services[at].is_changed;
    }
    for (void *at = json_object_iter(present); at != NULL;
         at = json_object_iter_next(present, at)) {
        const char *name = json_object_iter_key(at);
        changes = changes || (plan_find(plan, name) == NULL && !plan_spares(plan, name));
    }
    return plan->replaces || (changes && json_object_size(present) > 0);
}

static enum outcome apply(const struct plan *plan, const char *timeout_s, const struct undo *undo)
{
    enum { WORDS_MAX = 4 + BRIDGE_HOST_LAST };
    const char *words[WORDS_MAX] = {CONTAINER_RUNTIME, "apply", timeout_s == NULL ? "0" : timeout_s,
                                    undo->mark};
    json_t *present = json_object_get(plan->world, "services");
    int count = 4;
    for (void *at = json_object_iter(present); at != NULL && count < WORDS_MAX;
         at = json_object_iter_next(present, at)) {
        words[count] = json_object_iter_key(at);
        count += plan_spares(plan, words[count]);
    }
    return runtime_change(plan->cluster, "up", words, count);
}

static void print_ports(const struct plan *plan)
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

static enum outcome up_command(const struct arguments *arguments)
{
    static struct cluster cluster;
    static struct plan plan = {.cluster = &cluster};
    struct undo undo;
    const struct project_source source = {.path = arguments_word(arguments, 1),
                                          .env_file = arguments_option(arguments, &env_file_option),
                                          .profiles = arguments_option(arguments, &profile_option),
                                          .environment = environ};
    if ((source.path != NULL && *source.path == 0) ||
        (source.env_file != NULL && *source.env_file == 0)) {
        return outcome_fail(OUTCOME_USAGE,
                            "the name of a file is empty; name one, or leave it out");
    }
    TRY(plan_read(&plan, &source));
    TRY(place_find(&cluster, arguments));
    TRY(prepare(&plan, arguments));
    TRY(undo_prepare(&cluster, "up", is_update(&plan), member_text(plan.world, "undo"), &undo));
    deadline_set(arguments_number(arguments, &timeout_option, 0)); /* the world's own may pause */
    enum outcome outcome = apply(&plan, arguments_option(arguments, &timeout_option), &undo);
    deadline_clear();
    if (outcome != OUTCOME_OK) {
        (void)outcome_fail(outcome,
                           "not all services are up; what has started keeps running: see `%s ps "
                           "%s` and `%s log %s --service NAME`",
                           command_name(), cluster.shown, command_name(), cluster.shown);
        undo_advise(&cluster, &undo);
        return outcome;
    }
    if (plan.replaces || plan.has_edits) {
        undo_advise(&cluster, &(struct undo){.number = undo.number});
    }
    outcome = compose_ports_close(&cluster, &plan);
    print_ports(&plan);
    return outcome;
}

const struct command cmd_up = {
    .name = "up",
    .form = "DIR [FILE] [OPTIONS]",
    .summary = "start or update the application of a Compose file",
    .details = "Creates and starts the cluster if needed, pulls the images, starts the services in "
               "order, waits for their health checks, and prints their ports. FILE defaults to "
               "compose.yaml. After a change, it keeps a restore point and replaces only the "
               "containers that differ; volumes stay.",
    .options = {&env_file_option, &profile_option, &pull_option, &timeout_option, &replace_option,
                &up_nodes_option, &up_size_option, &up_memory_option, &up_cpu_option,
                &up_accel_option},
    .example = "up shop compose.yaml",
    .alone = up_command,
};
