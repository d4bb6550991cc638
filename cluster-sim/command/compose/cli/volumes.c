/* `compose volumes`, and `compose volume export` and `import`. */
#include <errno.h>

#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/base/replacement.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/cluster/output.h"
#include "cluster-sim/command/compose/cli/context.h"
#include "cluster-sim/command/compose/data/catalog.h"
#include "cluster-sim/command/compose/data/import.h"
#include "cluster-sim/command/compose/data/transfer.h"
#include "cluster-sim/command/compose/identity.h"
#include "cluster-sim/command/compose/place.h"
#include "cluster-sim/command/compose/projects.h"
#include "include/world/container_store.h"

static const struct command_option quiet_option = {"--quiet", .letter = 'q',
                                                   .help = "print only the names"};
static const struct command_option format_option = {
    "--format", "table|json", .help = "json prints one object on each line", .fallback = "table"};
static const struct command_option replace_option = {
    "--replace", .help = "import deletes the volume's data, after keeping a restore point"};
static const struct command_option restart_option = {
    "--restart", .help = "import stops the services that use the volume, and starts them again"};

/* Before the first `up`, a world has only the records of the projects that imported something. */
static void find_record(struct plan *plan)
{
    json_t *identity = plan->project == NULL ? NULL : identity_of(plan->project), *record;
    const char *suffix, *found = member_text(plan->world, "suffix");
    plan->record = projects_installed(plan->world);
    json_object_foreach (json_object_get(plan->world, "projects"), suffix, record) {
        if (plan->record == NULL && (identity == NULL || identity_matches(record, identity))) {
            plan->record = record;
            found = suffix;
        }
    }
    (void)snprintf(plan->suffix, sizeof plan->suffix, "%s", found);
    json_decref(identity);
}

/* `catalog` stays NULL if the world has nothing of the project. */
static enum outcome open_catalog(struct compose *compose, json_t **catalog)
{
    struct plan *plan = compose->plan;
    TRY(compose_open(compose, COMPOSE_RUNTIME));
    plan->project = compose->project;
    plan->world = compose->world;
    find_record(plan);
    return plan->record == NULL ? OUTCOME_OK : volume_catalog_read(plan, compose->what, catalog);
}

/* --- The list --- */

static bool is_mounted_by(const json_t *entry, const char *const *services)
{
    char name[NAME_MAX + 1];
    const json_t *mount;
    for (size_t at = 0; (mount = member_item(entry, "mounts", at)) != NULL; at++) {
        if (sscanf(json_string_value(mount), "%255[^:]", name) == 1 &&
            plan_names_include(services, name)) {
            return true;
        }
    }
    return *services == NULL;
}

static void print_row(const json_t *entry, int width)
{
    const json_t *mount;
    printf("%-*s  %-9s  %-6s  ", width, member_text(entry, "name"), member_text(entry, "type"),
           member_is(entry, "user", "") ? "no" : "yes");
    for (size_t at = 0; (mount = member_item(entry, "mounts", at)) != NULL; at++) {
        printf("%s%s", at == 0 ? "" : ", ", json_string_value(mount));
    }
    puts(member_item(entry, "mounts", 0) == NULL ? "-" : "");
}

static void print_object(const json_t *entry)
{
    json_t *object = json_pack(
        "{ss ss ss+ ss sb sO}", "Name", member_text(entry, "name"), "Driver", "local", "Mountpoint",
        CONTAINER_STORE "/", member_text(entry, "source"), "Type", member_text(entry, "type"),
        "InUse", !member_is(entry, "user", ""), "Mounts", json_object_get(entry, "mounts"));
    json_dumpf(object, stdout, JSON_COMPACT);
    json_decref(object);
    putchar('\n');
}

static enum outcome list_volumes(struct compose *compose, const struct arguments *arguments)
{
    const char *const *services = compose_words(arguments);
    const char *format = arguments_option(arguments, &format_option), *source;
    const bool is_quiet = arguments_has(arguments, &quiet_option);
    const bool is_json = format != NULL && strcmp(format, "json") == 0;
    json_t *catalog = NULL, *chosen, *entry;
    int width = (int)strlen("NAME");
    TRY(open_catalog(compose, &catalog));
    TRY(compose_choose(compose, services, &chosen));
    json_object_foreach (catalog, source, entry) {
        const int bytes = (int)strlen(member_text(entry, "name"));
        width = bytes > width ? bytes : width;
    }
    if (!is_quiet && !is_json) {
        printf("%-*s  TYPE       IN USE  MOUNTS\n", width, "NAME");
    }
    json_object_foreach (catalog, source, entry) {
        if (!is_mounted_by(entry, services)) {
            continue;
        }
        if (is_quiet) {
            puts(member_text(entry, "name"));
        } else if (is_json) {
            print_object(entry);
        } else {
            print_row(entry, width);
        }
    }
    json_decref(chosen);
    json_decref(catalog);
    return OUTCOME_OK;
}

/* --- Archives --- */

static enum outcome write_archive(const struct compose *compose, const json_t *entry,
                                  const char *path)
{
    struct replacement file;
    const int error = replacement_open(&file, path, 0600);
    const struct data_transfer transfer = {
        .cluster = compose->cluster,
        .what = "compose volume export",
        .words = (const char *[]){CONTAINER_RUNTIME, "export", member_text(entry, "source"), NULL},
        .tar = file.descriptor,
        .top =
            member_is(entry, "content", "file") ? data_top_name(member_text(entry, "name")) : "."};
    const enum outcome outcome = error == 0 ? data_transfer_run(&transfer) : OUTCOME_OK;
    file.replaces = true; /* makes it durable: the user may delete the volume next */
    const int result = replacement_close(&file, outcome == OUTCOME_OK ? error : ECANCELED);
    return outcome != OUTCOME_OK || result == 0
               ? outcome
               : outcome_fail(OUTCOME_FAILED, "cannot write %s: %s", path, strerror(result));
}

static enum outcome export_volume(struct compose *compose, const char *name, const char *file)
{
    char path[PATH_MAX] = "-";
    json_t *catalog = NULL;
    TRY(data_check_output(file));
    TRY(open_catalog(compose, &catalog));
    const json_t *entry =
        volume_catalog_find(catalog, member_text(compose->plan->record, "directory"), name);
    if (entry == NULL) {
        return outcome_fail(OUTCOME_FAILED, "no such volume: %s; see: %s compose %s volumes", name,
                            command_name(), compose->directory);
    }
    if (strcmp(file, "-") != 0) {
        TRY(data_resolve(compose->cluster, file, path));
        TRY(output_check(path));
    }
    const enum outcome outcome = write_archive(compose, entry, path);
    json_decref(catalog);
    return outcome;
}

static enum outcome import_volume(struct compose *compose, const struct arguments *arguments,
                                  const char *file)
{
    static struct up_request request = {.ignores_orphans = true};
    struct volume_import import = {.name = arguments_word(arguments, 1),
                                   .may_replace = arguments_has(arguments, &replace_option),
                                   .may_restart = arguments_has(arguments, &restart_option)};
    request.directory = compose->directory;
    request.sizes = arguments;
    TRY(data_open_archive(file, &import.tar));
    TRY(compose_read(compose, NULL));
    TRY(place_find(compose->cluster, &request));
    if (cluster_size(compose->cluster) == 0) {
        if (import_find_mount(compose->project, import.name) == NULL) {
            return outcome_fail(OUTCOME_FAILED,
                                "the file has no named volume or writable bind mount `%s`; for an "
                                "anonymous volume, run `create` first",
                                import.name);
        }
        TRY(place_create(compose->cluster, &request, data_archive_bytes(import.tar)));
    }
    TRY(place_start(compose->cluster));
    TRY(compose_open(compose, 0));
    compose->plan->project = compose->project;
    compose->plan->request = &request;
    return import_run(compose->plan, &import);
}

static enum outcome copy_volume(struct compose *compose, const struct arguments *arguments)
{
    const char *file = arguments->word_count > 2 ? arguments_word(arguments, 2) : "-";
    if (strcmp(arguments_word(arguments, 0), "import") == 0) {
        return import_volume(compose, arguments, file);
    }
    for (const struct command_option *const *option = arguments->command->options; *option != NULL;
         option++) {
        if (arguments_has(arguments, *option)) {
            return outcome_fail(OUTCOME_USAGE, "%s is only for `volume import`; leave it out",
                                (*option)->name);
        }
    }
    return export_volume(compose, arguments_word(arguments, 1), file);
}

const struct command compose_volumes = {
    .name = "compose DIR volumes",
    .form = "[OPTIONS] [SERVICE...]",
    .summary = "list the volumes and writable bind mounts",
    .options = {&quiet_option, &format_option},
    .example = "compose shop volumes",
    .in_project = list_volumes,
};

const struct command compose_volume = {
    .name = "compose DIR volume",
    .form = "export|import VOLUME [FILE] [OPTIONS]",
    .summary = "export or import a volume as a tar archive",
    .details = "VOLUME is a name from `volumes`, such as db or ./data, or SERVICE:PATH of a mount. "
               "FILE defaults to -, standard output or input. Owners, modes, times and links are "
               "kept. An import is all or nothing, and creates the cluster if needed.",
    .options = {&replace_option, &restart_option, &up_nodes_option, &up_size_option,
                &up_memory_option, &up_cpu_option, &up_accel_option},
    .example = "compose shop volume export db db.tar",
    .in_project = copy_volume,
};
