#include "objects/programs/systemctl/follow.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "objects/programs/systemctl/log_reader.h"
#include "objects/programs/systemctl/report.h"
#include "objects/programs/systemctl/unit.h"
#include "objects/world/services/places.h"

enum {
    LOGS_MAX = 500,   /* each takes two of 1024 file descriptors */
    TURN_LINES = 256, /* so that a busy log does not hide the others */
};

static struct {
    char *name;
    struct log_reader *reader;
} logs[LOGS_MAX];
static size_t log_count;

static const char *stem_of(const char *file)
{
    return text_of("%.*s", (int)(strrchr(file, '.') - file), file);
}

static const char *path_of(const char *name)
{
    return text_of(SERVICES_LOGS "/%s.log", name);
}

static void add(const char *name, size_t lines)
{
    for (size_t i = 0; i < log_count; i++) {
        if (strcmp(logs[i].name, name) == 0)
            return;
    }
    if (access(path_of(name), R_OK) != 0 && errno != ENOENT)
        exit(complain("cannot read %s: %s", path_of(name), strerror(errno)));
    if (log_count == LOGS_MAX || (logs[log_count].name = strdup(name)) == NULL)
        exit(complain("at most %d logs can be followed; choose some with -u", LOGS_MAX));
    logs[log_count++].reader = log_reader_open(name, path_of(name), lines);
}

static void add_unit(const char *typed, size_t lines)
{
    const char *name = unit_name(typed);
    if (name == NULL)
        exit(complain("`%s` is no name of a unit", typed));
    const struct unit unit = unit_read(name);
    const char *stem = stem_of(unit.name);
    if (unit.load == UNIT_NOT_FOUND && strcmp(stem, SERVICES_OTHERS_LOG) != 0 &&
        access(path_of(stem), F_OK) != 0)
        exit(report_log(name, lines));
    add(stem, lines);
}

static void add_matches(const char *pattern, size_t lines)
{
    const struct list paths = list_of_paths(path_of("*"));
    for (size_t i = 0; i < paths.count; i++) {
        const char *stem = stem_of(path_name(paths.items[i]));
        if (fnmatch(pattern, text_of("%s.service", stem), FNM_NOESCAPE) == 0)
            add(stem, lines);
    }
}

/* True: there may be more. */
static bool print_turn(bool is_alone)
{
    bool has_more = false;
    for (size_t i = 0, bytes; i < log_count; i++) {
        const char *line = NULL;
        for (unsigned count = 0; count < TURN_LINES; count++) {
            if ((line = log_reader_next(logs[i].reader, is_alone, &bytes)) == NULL)
                break;
            if (!is_alone)
                printf("%s: ", logs[i].name);
            (void)fwrite(line, 1, bytes, stdout);
            if (!is_alone && line[bytes - 1] != '\n')
                putchar('\n');
        }
        has_more = has_more || line != NULL;
    }
    return has_more;
}

int follow_logs(const struct list *units, size_t lines)
{
    static char buffer[LOG_LINE_BYTES_MAX];
    struct list patterns = {0};
    (void)setvbuf(stdout, buffer, _IOFBF, sizeof buffer);
    path_make_directories(SERVICES_LOGS);
    if (!log_watch(SERVICES_LOGS))
        return complain("cannot watch " SERVICES_LOGS ": %s", strerror(errno));
    if (units->count == 0)
        list_add(&patterns, "*");
    for (size_t i = 0; i < units->count; i++) {
        if (strpbrk(units->items[i], "*?[") != NULL)
            list_add(&patterns, units->items[i]);
        else
            add_unit(units->items[i], lines);
    }
    for (size_t mark = pool_mark();; pool_back_to(mark), lines = SIZE_MAX) {
        for (size_t i = 0; i < patterns.count; i++)
            add_matches(patterns.items[i], lines);
        if (!log_await(print_turn(patterns.count == 0 && log_count == 1) ? 0 : -1))
            return ferror(stdout) && errno != EPIPE ? complain("cannot print: %s", strerror(errno))
                                                    : 0;
    }
}
