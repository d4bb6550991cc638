#include "cluster-sim/command/client/run_linux.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/client/shell.h"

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
    (void)snprintf(directory, sizeof directory, "/%s", program->place);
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
