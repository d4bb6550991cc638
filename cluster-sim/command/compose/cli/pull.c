/* `compose pull`. */
#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/compose/choice.h"
#include "cluster-sim/command/compose/cli/context.h"
#include "cluster-sim/command/compose/images.h"

static const struct command_option quiet_option = {"--quiet", .letter = 'q',
                                                   .help = "print no line for each service"};
static const struct command_option deps_option = {
    "--include-deps", .help = "also pull for the dependencies of SERVICE"};
static const struct command_option buildable_option = {"--ignore-buildable",
                                                       .help = "skip the services with `build`"};
static const struct command_option failures_option = {
    "--ignore-pull-failures", .help = "succeed even if an image cannot be pulled"};
static const struct command_option policy_option = {
    "--policy", .refused = "`up` and `create` pull the missing images"};

/* Whether a service builds the image. */
static bool is_buildable(const struct plan *plan, const char *image)
{
    for (size_t at = 0; at < plan->count; at++) {
        const json_t *file = plan->services[at].file;
        if (member_is(file, "image", image) && json_object_get(file, "build") != NULL) {
            return true;
        }
    }
    return false;
}

/* `done` has the references that were pulled. */
static enum outcome pull(struct plan *plan, const struct plan_service *service,
                         const struct arguments *arguments, json_t *done)
{
    const char *image = member_text(service->file, "image");
    const bool skips = member_flag(json_object_get(service->file, "build"), "is_unnamed") ||
                       member_is(service->file, "pull_policy", "never") ||
                       member_is(service->file, "pull_policy", "build") ||
                       (is_buildable(plan, image) && arguments_has(arguments, &buildable_option));
    const char *wrong = skips || member_flag(done, image)
                            ? NULL
                            : compose_images_bring(plan, image, IMAGE_PULL_ALWAYS);
    if (wrong != NULL) {
        const bool is_ignored =
            is_buildable(plan, image) || arguments_has(arguments, &failures_option);
        return outcome_fail(is_ignored ? OUTCOME_OK : OUTCOME_FAILED, "%s: %s", service->name,
                            fault("cannot pull %.300s: %s", image, wrong));
    }
    if (!skips) {
        json_object_set_new(done, image, json_true());
    }
    if (!arguments_has(arguments, &quiet_option)) {
        progress("%s: %s", service->name,
                 skips ? "skipped, for its `build` or `pull_policy`" : "pulled");
    }
    return OUTCOME_OK;
}

static enum outcome pull_command(struct compose *compose, const struct arguments *arguments)
{
    static struct up_request request = {.ignores_orphans = true};
    struct plan *plan = compose->plan;
    request.services = compose_words(arguments);
    request.no_deps = !arguments_has(arguments, &deps_option);
    plan->request = &request;
    TRY(compose_read(compose, request.services));
    TRY(compose_open_images(compose));
    choice_make(plan);
    json_t *done = json_object();
    enum outcome outcome = OUTCOME_OK;
    for (size_t at = 0; outcome == OUTCOME_OK && at < plan->count; at++) {
        if (plan->services[at].is_chosen) {
            outcome = pull(plan, &plan->services[at], arguments, done);
        }
    }
    json_decref(done);
    return outcome == OUTCOME_OK ? compose_images_send(plan, compose->what) : outcome;
}

const struct command compose_pull = {
    .name = "compose DIR pull",
    .form = "[OPTIONS] [SERVICE...]",
    .summary = "download the images for the next `up`",
    .options = {&quiet_option, &deps_option, &buildable_option, &failures_option, &policy_option},
    .example = "compose shop pull",
    .in_project = pull_command,
};
