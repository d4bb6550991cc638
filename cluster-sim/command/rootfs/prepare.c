#include "cluster-sim/command/rootfs/prepare.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/own_files.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/rootfs/container.h"
#include "cluster-sim/command/rootfs/debian.h"
#include "cluster-sim/command/rootfs/directory.h"
#include "cluster-sim/command/rootfs/image/image.h"
#include "cluster-sim/command/rootfs/image/reference.h"
#include "cluster-sim/command/rootfs/limits.h"
#include "cluster-sim/command/rootfs/python.h"
#include "cluster-sim/command/rootfs/settings.h"
#include "cluster-sim/command/rootfs/system_file.h"
#include "cluster-sim/command/state/sizes.h"
#include "include/check.h"
#include "include/disk/boot_config.h"

const struct command_option create_size_option = {
    "--size", "SIZE",
    .help = "size of the world, for files and programs, as in 512M or 200G; at most 700G. It may "
            "exceed the nodes' RAM",
    .fallback = "16G for debian and desktop"};
const struct command_option create_memory_option = {
    "--memory", "MIB",
    .help = "RAM of each node, which caches the world; 256 is enough for any size",
    .fallback = "256"};
const struct command_option create_world_memory_option = {
    "--world-memory", "MIB",
    .help = "with --size: what programs may use of it (all, up to 4096, unless given). Alone: the "
            "size of a world that fits in RAM; at most 4096",
    .fallback = "128"};
const struct command_option create_disk_option = {
    "--disk", "MIB", .help = "size of each node's disk, a sparse file", .fallback = "512"};

#define KINDS                                                                           \
    "--system takes `debian`, `debian12`, `desktop`, `small`, a root file system as a " \
    "directory or a tar, what `docker save` writes, or docker://IMAGE"

#define NO_SYSTEM "`%s` cannot be a world's system: %s"

enum source { SOURCE_NAMED, SOURCE_DEBIAN, SOURCE_DESKTOP, SOURCE_SMALL };

static bool is_debian(enum source source)
{
    return source == SOURCE_DEBIAN || source == SOURCE_DESKTOP;
}

/* --- One tar --- */

/* A system of the user's that has such a name is meant. */
static enum source source_of(const char *name)
{
    struct stat facts;
    if (stat(name, &facts) == 0 && (S_ISREG(facts.st_mode) || directory_may_be_system(name))) {
        return SOURCE_NAMED;
    }
    return strcmp(name, "desktop") == 0      ? SOURCE_DESKTOP
           : debian_release_of(name) != NULL ? SOURCE_DEBIAN
           : strcmp(name, "small") == 0      ? SOURCE_SMALL
                                             : SOURCE_NAMED;
}

/* `tar` is closed, and is `next` from now on. */
static void replace(struct stretch *tar, struct stretch next)
{
    close(tar->file);
    *tar = next;
}

static const char *unpack(struct stretch *tar)
{
    const char *wrong = NULL;
    bool packed = false;
    struct stretch from = *tar, unpacked;
    struct archive *archive = stretch_read_unpacked(&from, false, &packed, &wrong);
    if (archive == NULL) {
        return wrong != NULL ? wrong : "it is no tar archive, or is damaged (nothing is in it)";
    }
    if (packed) {
        wrong = scratch_new(&unpacked);
        wrong = wrong == NULL ? system_file_unpack(archive, &unpacked) : wrong;
        if (wrong == NULL && archive_read_close(archive) != ARCHIVE_OK) {
            wrong = fault("it is damaged or ends too early");
        }
        replace(tar, unpacked);
    }
    archive_read_free(archive);
    return wrong;
}

static const char *open_named(const char *path, struct stretch *tar)
{
    struct stat facts;
    *tar = (struct stretch){.file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)};
    if (tar->file < 0 || fstat(tar->file, &facts) != 0) {
        return fault("%s; " KINDS, strerror(errno));
    }
    tar->bytes = (uint64_t)facts.st_size;
    if (S_ISREG(facts.st_mode)) {
        return unpack(tar);
    }
    if (!S_ISDIR(facts.st_mode) || !directory_may_be_system(path)) {
        return fault("%s; " KINDS,
                     S_ISDIR(facts.st_mode)
                         ? "it has no directory of a root file system, such as usr or bin"
                         : "it is neither a file nor a directory");
    }
    close(tar->file);
    const char *wrong = scratch_new(tar);
    return wrong == NULL ? directory_write(path, tar) : wrong;
}

static const char *pull_image(const char *reference, bool has_v3, struct stretch *tar,
                              json_t **config)
{
    struct oci_image image;
    const char *wrong = oci_image_fetch(reference, ".", IMAGE_PULL_DEFAULT, has_v3, &image);
    wrong = wrong == NULL ? scratch_new(tar) : wrong;
    wrong = wrong == NULL ? oci_image_flatten(&image, tar) : wrong;
    *config = json_incref(image.config);
    oci_image_free(&image);
    return wrong;
}

/* *config: of an image; NULL: it is none. */
static const char *make_tar(const struct arguments *arguments, enum source source, const char *path,
                            bool has_v3, struct stretch *tar, json_t **config)
{
    if (source == SOURCE_NAMED && access(path, F_OK) != 0 && reference_has_transport(path, ".")) {
        return pull_image(path, has_v3, tar, config);
    }
    struct stretch flat;
    const char *wrong = is_debian(source) ? scratch_new(tar) : open_named(path, tar);
    if (wrong == NULL && source == SOURCE_DESKTOP) {
        return debian_write(arguments, debian_release_of("desktop"), path, tar);
    }
    if (wrong == NULL && source == SOURCE_DEBIAN) {
        return debian_write(arguments, debian_release_of(path), "", tar);
    }
    if (wrong != NULL || !container_is_in(*tar)) {
        return wrong;
    }
    wrong = scratch_new(&flat);
    wrong = wrong == NULL ? container_flatten(*tar, has_v3, &flat, config) : wrong;
    replace(tar, flat);
    return wrong;
}

/* --- Sizes --- */

/* A world keeps an eighth of its memory for what it knows of files and programs. */
static unsigned usual_world_mib(enum source source, unsigned system_mib)
{
    unsigned step = COMMAND_WORLD_MIB_STEP;
    unsigned mib = system_mib + system_mib / 7 + COMMAND_WORLD_MIB_FOR_PROGRAMS +
                   (is_debian(source) ? ROOTFS_DEBIAN_MIB_MORE : 0);
    mib = (mib + step - 1) / step * step;
    return mib < COMMAND_WORLD_MEMORY_MIB_MAX ? mib : COMMAND_WORLD_MEMORY_MIB_MAX;
}

/* `*named` becomes `needed` if it is less, unless it is too little for any cluster: then `create`
 * says that. */
static void raise_to(const char *option, unsigned *named, unsigned least, unsigned needed)
{
    if (*named >= least && *named < needed) {
        progress("%s %u is too little for a world with this system and Python: it gets %u", option,
                 *named, needed);
        *named = needed;
    }
}

static enum outcome fit_nodes(const struct arguments *arguments, struct create_options *options)
{
    struct cluster least = {.lock = -1, .world_program = BOOT_WORLD_LINUX}, needed = least;
    bool has_memory = arguments_has(arguments, &create_memory_option);
    needed.disk_mib = options->disk_mib;
    needed.memory_mib = has_memory ? 0 : options->memory_mib;
    TRY(sizes_fit_world(&least, COMMAND_WORLD_MEMORY_MIB_MIN));
    TRY(sizes_fit_world(&needed, options->world_memory_mib));
    if (arguments_has(arguments, &create_disk_option)) {
        raise_to("--disk", &options->disk_mib, least.disk_mib, needed.disk_mib);
    } else {
        options->disk_mib = needed.disk_mib;
    }
    if (!has_memory) {
        options->memory_mib = needed.memory_mib;
    } else {
        raise_to("--memory", &options->memory_mib, least.memory_mib,
                 sizes_memory_mib_least(&needed));
    }
    return OUTCOME_OK;
}

/* The nodes page, so their memory does not follow from the world. */
static enum outcome fit_size(const struct arguments *arguments, enum source source, unsigned needed,
                             struct create_options *options)
{
    struct cluster sizes = {.disk_mib = options->disk_mib, .world_program = BOOT_WORLD_LINUX};
    const unsigned size_mib = arguments_mib(arguments, &create_size_option, ROOTFS_DEBIAN_SIZE_MIB);
    if (size_mib < needed) {
        return outcome_fail(
            OUTCOME_USAGE,
            "a world of %u MiB is too small for this system: --size takes %uM to %dG here",
            size_mib, needed, COMMAND_SIZE_MIB_MAX >> 10);
    }
    TRY(sizes_fit_size(&sizes, size_mib));
    if (arguments_has(arguments, &create_world_memory_option)) {
        TRY(sizes_bound_programs(&sizes, options->world_memory_mib));
    }
    sizes.disk_mib = arguments_number(arguments, &create_disk_option, sizes.disk_mib);
    sizes.memory_mib = source == SOURCE_SMALL || arguments_has(arguments, &create_memory_option)
                           ? options->memory_mib
                           : COMMAND_NODE_MEMORY_MIB_SYSTEM;
    TRY(sizes_check(&sizes));
    char text[SIZES_TEXT_BYTES];
    progress("%s", sizes_describe(&sizes, text));
    const uint64_t promised_mib = sizes_promised_bytes(&sizes, 0) >> 20;
    if (promised_mib > 0 && needed + promised_mib > size_mib - size_mib / 4) {
        progress("warning: files have little room, as they leave programs %u MiB; a larger "
                 "--size, or a --world-memory above half of it, gives them more",
                 sizes.program_mib);
    }
    options->world_memory_mib = size_mib;
    options->program_mib = sizes.program_mib;
    options->memory_mib = sizes.memory_mib;
    options->disk_mib = sizes.disk_mib;
    return OUTCOME_OK;
}

static enum outcome refuse_size(enum outcome outcome, unsigned system_mib, unsigned world_mib)
{
    return outcome_fail(outcome,
                        "a system of %u MiB is too large for a world of %u MiB; choose a larger "
                        "one with --size",
                        system_mib, world_mib);
}

/* Before the files are read, where they alone exceed the world. `fit` decides all other cases. */
static enum outcome check_directory(const struct arguments *arguments, const char *path)
{
    uint64_t bytes;
    const char *wrong = directory_measure(path, &bytes);
    if (wrong != NULL) {
        return outcome_fail(OUTCOME_FAILED, NO_SYSTEM, path, wrong);
    }
    const unsigned mib = (unsigned)(bytes >> 20);
    const unsigned world_mib =
        arguments_mib(arguments, &create_size_option, COMMAND_WORLD_MEMORY_MIB_MAX);
    const enum outcome refusal =
        arguments_has(arguments, &create_size_option) ? OUTCOME_USAGE : OUTCOME_FAILED;
    return mib <= world_mib ? OUTCOME_OK : refuse_size(refusal, mib, world_mib);
}

/* What the user does not say follows from the system; who names less gets what is needed. */
static enum outcome fit(const struct arguments *arguments, enum source source, uint64_t bytes,
                        struct create_options *options)
{
    const unsigned beside = COMMAND_WORLD_MIB_BESIDE_SYSTEM + ROOTFS_PYTHON_WORLD_MIB;
    unsigned mib = (unsigned)(bytes >> 20), *world_mib = &options->world_memory_mib;
    unsigned needed =
        source == SOURCE_SMALL ? ROOTFS_SMALL_WORLD_MIB + ROOTFS_PYTHON_WORLD_MIB : mib + beside;
    const bool has_default_size = is_debian(source) &&
                                  !arguments_has(arguments, &create_world_memory_option) &&
                                  !arguments_has(arguments, &create_disk_option);
    if (has_default_size || arguments_has(arguments, &create_size_option)) {
        return fit_size(arguments, source, needed, options);
    }
    if (needed > COMMAND_WORLD_MEMORY_MIB_MAX) {
        return refuse_size(OUTCOME_FAILED, mib, COMMAND_WORLD_MEMORY_MIB_MAX);
    }
    if (!arguments_has(arguments, &create_world_memory_option)) {
        *world_mib = source == SOURCE_SMALL ? needed : usual_world_mib(source, mib);
    } else if (*world_mib < COMMAND_WORLD_MEMORY_MIB_MIN ||
               *world_mib > COMMAND_WORLD_MEMORY_MIB_MAX) {
        return outcome_fail(OUTCOME_USAGE,
                            "a world of %u MiB is not possible: --world-memory takes %u to %d; for "
                            "more, use --size",
                            *world_mib, needed, COMMAND_WORLD_MEMORY_MIB_MAX);
    }
    raise_to("--world-memory", world_mib, 0, needed);
    TRY(fit_nodes(arguments, options));
    progress("a system of %u MiB: the world has %u MiB of memory, each node %u, and a disk of %u; "
             "to change them: --world-memory, --memory, --disk",
             mib, *world_mib, options->memory_mib, options->disk_mib);
    return OUTCOME_OK;
}

static enum outcome add_python(struct stretch *tar, unsigned minor, const char *directory)
{
    char path[PATH_MAX];
    struct stretch python;
    TRY(own_file_find(python_archive(minor), path));
    const char *wrong = open_named(path, &python);
    wrong = wrong == NULL ? system_file_join(tar, python) : wrong;
    close(python.file);
    return wrong == NULL
               ? OUTCOME_OK
               : outcome_fail(
                     OUTCOME_FAILED,
                     "cannot create a cluster in %s: %s cannot be added to its system: %s; "
                     "nothing was left behind",
                     directory, path, wrong);
}

/* --- All of it --- */

static enum outcome check_variables(const struct arguments *arguments)
{
    for (unsigned at = 0; at < arguments->variable_count; at++) {
        const char *text = arguments->variables[at];
        size_t bytes = strcspn(text, "= \t\n");
        if (bytes == 0 || text[bytes] != '=') {
            return outcome_fail(OUTCOME_USAGE, "--env takes NAME=VALUE, not `%s`", text);
        }
        for (unsigned before = 0; before < at; before++) {
            if (strncmp(arguments->variables[before], text, bytes + 1) == 0) {
                progress("--env %.*s is given more than once: the last value counts", (int)bytes,
                         text);
                break;
            }
        }
    }
    return OUTCOME_OK;
}

static const char *make_settings(const struct arguments *arguments, json_t *config,
                                 struct create_options *options)
{
    static char *text;
    FILE *settings = open_memstream(&text, &options->settings_bytes);
    CHECK(settings != NULL);
    settings_add_name(settings, options->directory);
    settings_add_zone(settings);
    const char *wrong =
        settings_add_program(settings, config, arguments->variables, arguments->variable_count);
    if (fclose(settings) != 0 && wrong == NULL) {
        wrong = fault("%s", strerror(errno));
    }
    options->settings = text;
    return wrong;
}

enum outcome rootfs_prepare(const struct arguments *arguments, struct create_options *options)
{
    static char path[PATH_MAX];
    const char *named = options->system;
    enum source source = options->system_is_ready ? SOURCE_SMALL : source_of(named);
    struct stretch tar;
    json_t *config = NULL;
    uint64_t bytes = 0;
    unsigned minor;
    TRY(python_parse(arguments, &minor));
    TRY(check_variables(arguments));
    TRY(debian_check_packages(arguments, is_debian(source)));
    TRY(create_check_place(options->directory));
    if (source == SOURCE_SMALL) {
        TRY(own_file_find(OWN_FILE_SMALL_SYSTEM, path));
    } else if (source == SOURCE_DESKTOP) {
        TRY(own_file_find(OWN_FILE_DESKTOP, path));
    } else if (source == SOURCE_NAMED) {
        TRY(check_directory(arguments, named));
    }
    scratch_choose(options->directory);
    const bool is_own_file = source == SOURCE_SMALL || source == SOURCE_DESKTOP;
    const char *wrong = make_tar(arguments, source, is_own_file ? path : named,
                                 options->cpu_level == BOOT_CPU_V3, &tar, &config);
    wrong = wrong == NULL ? system_file_check(tar, &bytes) : wrong;
    wrong = wrong == NULL ? make_settings(arguments, config, options) : wrong;
    json_decref(config);
    if (wrong != NULL) {
        return outcome_fail(OUTCOME_FAILED, NO_SYSTEM, named, wrong);
    }
    TRY(fit(arguments, source, bytes, options));
    TRY(add_python(&tar, minor != 0 ? minor : python_for_tar(tar), options->directory));
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", tar.file);
    options->system = path;
    options->system_is_ready = source == SOURCE_SMALL;
    options->world_program = BOOT_WORLD_LINUX;
    return OUTCOME_OK;
}

enum outcome rootfs_prepare_small(struct create_options *options)
{
    static const struct arguments none;
    static char path[PATH_MAX];
    struct stretch tar;
    TRY(own_file_find(OWN_FILE_SMALL_SYSTEM, path));
    scratch_choose(options->directory);
    const char *wrong = open_named(path, &tar);
    wrong = wrong == NULL ? make_settings(&none, NULL, options) : wrong;
    if (wrong != NULL) {
        return outcome_fail(OUTCOME_FAILED, "%s cannot be a world's system: %s", path, wrong);
    }
    enum outcome outcome = add_python(&tar, PYTHON_MINOR, options->directory);
    options->system_is_ready = true;
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", tar.file);
    options->system = path;
    options->world_program = BOOT_WORLD_LINUX;
    return outcome;
}
