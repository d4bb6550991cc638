#include "cluster-sim/command/client/run_linux.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/run_changes.h"
#include "cluster-sim/command/client/run_directory.h"
#include "cluster-sim/command/client/shell.h"
#include "cluster-sim/command/client/system.h"
#include "cluster-sim/command/client/tar_write.h"

/* --- Its files -------------------------------------------------------------------------------- */

static enum outcome send_changes(const struct run_linux *program, const struct run_tree *tree,
                                 const char *name)
{
    struct tar_writer tar = tar_begin(tmpfile());
    if (tree->filter != NULL) {
        tar_add_tree(&tar, program->directory, tree->place, run_changes_include);
    }
    if (run_changes_include_program()) {
        tar_add_program(&tar, program->file, name);
    }
    return tar_send(&tar, program->cluster, "run", program->file);
}

enum outcome run_linux_bring(const struct run_linux *program)
{
    static struct remote remote;
    char place[PATH_MAX], name[PATH_MAX];
    struct run_extent extent = {.filter = run_comes_along};
    struct run_tree tree = {program->directory, program->name, place, run_comes_along, true};
    if (snprintf(place, sizeof place, RUN_LINUX_HOME "%s", program->place) >= PATH_MAX ||
        snprintf(name, sizeof name, RUN_LINUX_HOME "%s/%s", program->place, program->name) >=
            PATH_MAX) {
        return outcome_fail(OUTCOME_FAILED, "`%s` cannot be copied into the world: %s",
                            program->file, strerror(ENAMETOOLONG));
    }
    run_measure(&extent, program->directory);
    if (extent.files > RUN_FILES_MAX || extent.bytes > RUN_BYTES_MAX) {
        progress("the directory of %s has more than %d files or %d MiB: only that file comes along",
                 program->name, RUN_FILES_MAX, RUN_BYTES_MAX >> 20);
        tree.filter = NULL;
    }
    TRY(remote_open(&remote, program->cluster, "run"));
    enum outcome outcome = run_changes_choose(&remote, &tree);
    outcome = outcome == OUTCOME_OK ? send_changes(program, &tree, name) : outcome;
    outcome = outcome == OUTCOME_OK ? run_changes_record(&remote) : outcome;
    remote_close(&remote);
    return outcome;
}

/* --- What runs it ----------------------------------------------------------------------------- */

/* Of scripts without a first line `#!`. */
static const struct language {
    const char *end, *program;
} languages[] = {{".py", "python3"}, {".sh", "sh"},    {".js", "node"}, {".mjs", "node"},
                 {".rb", "ruby"},    {".pl", "perl"},  {".lua", "lua"}, {".php", "php"},
                 {".tcl", "tclsh"},  {".R", "Rscript"}};

static bool runs_by_itself(const char *path)
{
    char begin[4] = "";
    int file = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t got = file < 0 ? 0 : read(file, begin, sizeof begin);
    if (file >= 0) {
        close(file);
    }
    return got >= 2 && (memcmp(begin, "#!", 2) == 0 || memcmp(begin, "\177ELF", 4) == 0);
}

/* The program for the file; NULL: it needs none, or names none. */
static const char *find_language(const char *path)
{
    const char *end = strrchr(path, '.');
    if (end == NULL || runs_by_itself(path)) {
        return NULL;
    }
    for (size_t at = 0; at < sizeof languages / sizeof languages[0]; at++) {
        if (strcasecmp(end, languages[at].end) == 0) {
            return languages[at].program;
        }
    }
    return NULL;
}

bool run_linux_is_program(const char *file)
{
    return runs_by_itself(file) || find_language(file) != NULL;
}

/* A first line that names a place of its own, as that of a venv, is meant as it is. */
bool run_linux_is_python(const char *file)
{
    char begin[256] = "", program[64] = "", argument[64] = "";
    int descriptor = open(file, O_RDONLY | O_CLOEXEC);
    ssize_t got = descriptor < 0 ? 0 : read(descriptor, begin, sizeof begin - 1);
    const char *end = strrchr(file, '.');
    if (descriptor >= 0) {
        close(descriptor);
    }
    if (got < 2 || strncmp(begin, "#!", 2) != 0) {
        return end != NULL && strcasecmp(end, ".py") == 0;
    }
    begin[strcspn(begin, "\n")] = 0;
    (void)sscanf(begin, "#!%63s%63s", program, argument);
    return strcmp(program, "/usr/bin/env") == 0
               ? strncmp(argument, "python", strlen("python")) == 0
               : strncmp(program, "/usr/bin/python", strlen("/usr/bin/python")) == 0;
}

int run_linux_execute(const struct run_linux *program)
{
    char directory[PATH_MAX], path[PATH_MAX];
    const char *language = find_language(program->file);
    char **words = calloc((size_t)program->argument_count + 2, sizeof *words);
    if (words == NULL) {
        (void)outcome_fail(OUTCOME_FAILED, "run failed: no memory");
        return SHELL_FAILED;
    }
    (void)snprintf(directory, sizeof directory, "/" RUN_LINUX_HOME "%s", program->place);
    (void)snprintf(path, sizeof path, "./%s", program->name);
    int count = 0;
    if (language != NULL) {
        words[count++] = (char *)(uintptr_t)language;
    }
    words[count++] = path;
    for (int at = 0; at < program->argument_count; at++) {
        words[count++] = program->arguments[at];
    }
    const struct shell_program run = {.cluster = program->cluster,
                                      .what = "run",
                                      .directory = directory,
                                      .words = words,
                                      .count = count,
                                      .stays = program->stays,
                                      .decides_on_sigterm = true};
    int result = shell_run(&run);
    free(words);
    return result;
}
