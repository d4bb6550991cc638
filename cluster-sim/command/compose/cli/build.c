/* `compose build`. Like `pull`, it leaves the images in the cache and in the world, if any. */
#include "cluster-sim/command/compose/build.h"

#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/compose/choice.h"
#include "cluster-sim/command/compose/cli/context.h"
#include "cluster-sim/command/compose/images.h"

static const char use_builder[] = "run buildah or docker yourself for that";

static const struct command_option argument_option = {
    "--build-arg", "NAME=VALUE", .list = OPTION_REPEATED, .help = "set an ARG; repeatable"};
static const struct command_option ssh_option = {"--ssh", "ID", .list = OPTION_REPEATED,
                                                 .help = "`default` lends your SSH agent to RUN"};
static const struct command_option no_cache_option = {"--no-cache", .help = "run every step again"};
static const struct command_option pull_option = {"--pull", .help = "pull the base images again"};
static const struct command_option quiet_option = {"--quiet", .letter = 'q',
                                                   .help = "do not print the steps"};
static const struct command_option dependencies_option = {
    "--with-dependencies", .help = "also build the dependencies of SERVICE"};
static const struct command_option builder_option = {
    "--builder", .refused = "set EIDOLON_BUILDER to buildah or docker"};
static const struct command_option push_option = {"--push", .refused = use_builder};
static const struct command_option check_option = {"--check", .refused = use_builder};
static const struct command_option print_option = {"--print", .refused = "use `config`"};
static const struct command_option memory_option = {"--memory", .letter = 'm',
                                                    .refused = use_builder};

static void pass_on(json_t *words, const struct arguments *arguments,
                    const struct command_option *option)
{
    const char *value;
    for (unsigned at = 0; (value = arguments_repeated(arguments, option, at)) != NULL; at++) {
        json_array_append_new(words, json_string(option->name));
        json_array_append_new(words, json_string_nocheck(value));
    }
}

static enum outcome build_chosen(struct plan *plan, const struct build_options *options)
{
    size_t count = 0;
    for (const struct plan_service *service = plan->services;
         service < plan->services + plan->count; service++) {
        const json_t *build = json_object_get(service->file, "build");
        const char *image = member_text(service->file, "image");
        if (!service->is_chosen || build == NULL) {
            continue;
        }
        const char *wrong = build_image(plan->project, service->name, options);
        wrong = wrong != NULL ? wrong : compose_images_bring(plan, image, IMAGE_PULL_NEVER);
        if (wrong != NULL) {
            return outcome_fail(OUTCOME_FAILED, "%s: cannot build the image of %s: %s",
                                member_text(build, "at"), service->name, wrong);
        }
        if (!options->is_quiet) {
            progress("%s: built %s", service->name, image);
        }
        count++;
    }
    if (count == 0) {
        progress("nothing was built: none of these services has `build`");
    }
    return OUTCOME_OK;
}

static enum outcome build_services(struct compose *compose, const struct arguments *arguments)
{
    static struct up_request request = {.ignores_orphans = true};
    request.services = compose_words(arguments);
    request.no_deps = !arguments_has(arguments, &dependencies_option);
    TRY(compose_read(compose, request.services));
    TRY(compose_open_images(compose));
    compose->plan->request = &request;
    choice_make(compose->plan);
    const struct build_options options = {.no_cache = arguments_has(arguments, &no_cache_option),
                                          .pulls = arguments_has(arguments, &pull_option),
                                          .is_quiet = arguments_has(arguments, &quiet_option),
                                          .more = json_array()};
    pass_on(options.more, arguments, &argument_option);
    pass_on(options.more, arguments, &ssh_option);
    const enum outcome outcome = build_chosen(compose->plan, &options);
    json_decref(options.more);
    return outcome == OUTCOME_OK ? compose_images_send(compose->plan, compose->what) : outcome;
}

const struct command compose_build = {
    .name = "compose DIR build",
    .form = "[OPTIONS] [SERVICE...]",
    .summary = "build the services' images with buildah or docker",
    .details = "The images are built on your workstation, and the next `up` uses them. If both "
               "programs are installed, docker is used, unless EIDOLON_BUILDER=buildah.",
    .options = {&argument_option, &no_cache_option, &pull_option, &quiet_option, &ssh_option,
                &dependencies_option, &builder_option, &push_option, &check_option, &print_option,
                &memory_option},
    .example = "compose shop build",
    .in_project = build_services,
};
