#include "cluster-sim/command/compose/file/locate.h"

#include <errno.h>
#include <glib.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/compose/file/dotenv.h"
#include "cluster-sim/command/compose/file/input.h"
#include "cluster-sim/command/compose/file/interpolate.h"
#include "cluster-sim/command/compose/file/message.h"
#include "cluster-sim/command/compose/file/text.h"

static const char *const file_names[] = {"compose.yaml", "compose.yml", "docker-compose.yml",
                                         "docker-compose.yaml", NULL};
static const char *const override_names[] = {"compose.override.yml", "compose.override.yaml",
                                             "docker-compose.override.yml",
                                             "docker-compose.override.yaml", NULL};

/* The file `name` in `directory`. A relative path stays relative, for short messages. */
static struct item *file_in(const struct item *files, const char *directory, const char *name)
{
    struct item *file = item_new(files, ITEM_SCALAR);
    file->file = name;
    if (name[0] != '/' && strcmp(directory, ".") != 0) {
        const char *slash = directory[strlen(directory) - 1] == '/' ? "" : "/";
        file->file = reader_format(files->reader, "%s%s%s", directory, slash, name);
    }
    return file;
}

static const char *setting(const struct item *files, const char *name, const char *otherwise)
{
    const char *value = interpolate_lookup(files, NULL, name);
    return value != NULL && value[0] != 0 ? value : otherwise;
}

static void add_listed(struct item *list, const char *directory, const char *names,
                       const char *separator)
{
    char *rest = reader_format(list->reader, "%s", names);
    while (rest != NULL) {
        const char *name = strsep(&rest, separator);
        if (name[0] != 0) {
            item_append(list, NULL, file_in(list, directory, name));
        }
    }
}

/* Variables that are already set stay as they are. */
static void load_variables(const struct item *files, const char *directory,
                           const struct item *named)
{
    json_t *values = json_object();
    for (const struct item *file = item_first(named); file != NULL; file = item_next(file)) {
        dotenv_load(file, &(struct dotenv_file){.path = file->file, .required = true}, values);
    }
    const struct item *usual = file_in(files, directory, ".env");
    const char *disabled = setting(files, "COMPOSE_DISABLE_ENV_FILE", "0");
    if (named->count == 0 && !text_is_among(disabled, "1, true, True, TRUE") &&
        !g_file_test(usual->file, G_FILE_TEST_IS_DIR)) {
        dotenv_load(usual, &(struct dotenv_file){.path = usual->file}, values);
    }
    json_object_update_missing(files->reader->variables, values);
    json_decref(values);
}

static bool add_first_present(struct item *files, const char *directory, const char *const *names)
{
    const char *found = NULL;
    for (; *names != NULL; names++) {
        struct item *file = file_in(files, directory, *names);
        if (access(file->file, F_OK) != 0) {
            continue;
        }
        if (found != NULL) {
            item_notice(file, "ignored: %s takes precedence", found);
        } else {
            item_append(files, NULL, file);
            found = *names;
        }
    }
    return found != NULL;
}

static void search(struct item *files, const char *directory, bool upwards, json_t *found)
{
    while (!add_first_present(files, directory, file_names)) {
        directory = input_join(files->reader, files->directory, directory);
        if (!upwards || strcmp(directory, "/") == 0) {
            json_object_set_new(found, "has_no_file", json_true());
            item_error(
                files,
                "no compose.yaml or docker-compose.yml in this directory%s; name a Compose file",
                upwards ? " or above it" : "");
            return;
        }
        directory = input_join(files->reader, directory, "..");
    }
    add_first_present(files, directory, override_names);
}

static void add_each(struct item *list, const char *const *names)
{
    for (; names != NULL && *names != NULL; names++) {
        item_append(list, NULL, file_in(list, ".", *names));
    }
}

struct item *locate_files(struct reader *reader, const struct project_source *source)
{
    const char *start = source->path != NULL ? source->path : ".";
    start = source->directory != NULL ? source->directory : start;
    struct item *files = item_new(&(struct item){.reader = reader, .file = start}, ITEM_LIST);
    const char *working = getcwd(reader_allocate(reader, PATH_MAX), PATH_MAX);
    if (working == NULL) {
        item_error(files, "no working directory: %s; change to another", strerror(errno));
        return NULL;
    }
    files->directory = working;
    files->file = input_join(reader, working, start);

    struct item *env_files = item_new(files, ITEM_LIST);
    if (source->env_file != NULL) {
        add_listed(env_files, ".", source->env_file, "");
    }
    add_each(env_files, source->env_files);
    if (env_files->count == 0) {
        add_listed(env_files, ".", setting(files, "COMPOSE_ENV_FILES", ""), ",");
    }
    if (source->path != NULL) {
        json_object_del(reader->variables, "COMPOSE_FILE");
    }
    if (source->name != NULL) {
        json_object_set_new(reader->variables, "COMPOSE_PROJECT_NAME", json_string(source->name));
    }
    add_each(files, source->files);
    const bool are_named = files->count > 0;
    if (source->directory != NULL && !g_file_test(start, G_FILE_TEST_IS_DIR)) {
        item_error(files, "it is not a directory; correct --project-directory");
    } else if (!are_named && g_file_test(start, G_FILE_TEST_IS_DIR)) {
        load_variables(files, start, env_files); /* they may set COMPOSE_FILE */
        add_listed(files, start, setting(files, "COMPOSE_FILE", ""),
                   setting(files, "COMPOSE_PATH_SEPARATOR", ":"));
        if (files->count == 0) {
            search(files, start, source->path == NULL, source->found);
        }
    } else if (!are_named) {
        item_append(files, NULL, file_in(files, ".", start));
    }
    if (reader_failed(reader)) {
        return NULL;
    }

    files->directory = input_join(reader, input_join(reader, working, files->first->file), "..");
    files->directory = source->directory != NULL ? files->file : files->directory;
    if (are_named || strcmp(files->directory, files->file) != 0) {
        load_variables(files, files->directory, env_files);
    }
    files->file = files->first->file;
    files->line = 1;
    if (!g_utf8_validate(files->directory, -1, NULL)) {
        item_error(files, "the path of its directory is not UTF-8; rename the directory");
    }
    return reader_failed(reader) ? NULL : files;
}
