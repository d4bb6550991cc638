#include "objects/programs/container/report.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "include/world/container_store.h"
#include "objects/programs/common/base.h"
#include "objects/programs/common/files.h"
#include "objects/programs/container/enter.h"
#include "objects/programs/container/state.h"

void report_file(const char *path, size_t bytes_max)
{
    char piece[BUFSIZ];
    const int file = must(open(path, O_RDONLY | O_CLOEXEC), "open %s", path);
    for (int got = 1; got > 0; bytes_max -= (size_t)got) {
        got = must(read(file, piece, bytes_max < sizeof piece ? bytes_max : sizeof piece),
                   "read %s", path);
        (void)fwrite(piece, 1, (size_t)got, stdout);
    }
    close(file);
    must(fflush(stdout) != 0 || ferror(stdout) ? -1 : 0, "print %s", path);
}

static void report_mounts(const struct spec *spec)
{
    const char *text;
    struct stat facts;
    for (size_t i = 0; (text = spec_at(spec, "mount.source", i)) != NULL; i++) {
        const char *target = spec_field(spec, "mount.target", i);
        if ((text_begins(text, "binds/") || text_begins(text, "copies/")) &&
            *spec_field(spec, "mount.subpath", i) == 0 && strchr(target, '\n') == NULL)
            printf("mount %s %s %s\n",
                   stat(text, &facts) == 0 && S_ISDIR(facts.st_mode) ? "directory" : "file", text,
                   target);
    }
    for (size_t i = 0; (text = spec_at(spec, "external", i)) != NULL; i++)
        printf("external %s\n", text);
}

static void report_project(const struct specs *specs)
{
    if (specs->count > 0 && spec_has(specs->all, "project"))
        printf("suffix %s\n", spec_text(specs->all, "project", ""));
    if (file_exists("projects")) {
        printf("projects ");
        report_file("projects", SIZE_MAX);
        printf("\n");
    }
    printf("version %d\n", CONTAINER_VERSION);
}

void report_services(bool checks)
{
    const struct specs specs = specs_with_one_offs();
    for (size_t at = 0, mark = pool_mark(); at < specs.count; at++, pool_back_to(mark)) {
        const struct spec *spec = &specs.all[at];
        const struct state state = state_read(spec);
        const struct list ports = spec_list(spec, "port");
        const char *health = "-";
        if (checks && state.phase == RUNNING && spec_has(spec, "check"))
            health = enter_check(spec) == NULL ? "healthy" : "unhealthy";
        printf("%s %s %s %s %s %d %u %lld %s %s\n", spec->is_one_off ? "run" : "service",
               spec->name, spec_text(spec, "digest", "-"), spec_text(spec, "host", "0"),
               file_exists(spec_path(spec, "rootfs")) ? state_name(&state) : "down",
               state.exit_code, state.restarts, state.since, health, spec_text(spec, "image", "-"));
        for (size_t i = 0; i < ports.count; i++)
            printf("port %s %s\n", ports.items[i], spec_field(spec, "address", i));
        if (spec->is_one_off)
            printf("one_off %s\n", spec_text(spec, "one_off", ""));
        report_mounts(spec);
    }
    report_project(&specs);
}

void report_store(void)
{
    static const char *const directories[] = {"layers", "images",  "copies",    "binds",
                                              "copied", "volumes", "anonymous", "tags"};
    struct statvfs space;
    for (size_t at = 0; at < sizeof directories / sizeof *directories; at++) {
        const struct list names = directory_names(directories[at]);
        for (size_t i = 0; i < names.count; i++)
            printf("has %s/%s\n", directories[at], names.items[i]);
    }
    const char *undo = text_of_file("undo");
    if (undo != NULL)
        printf("undo %s\n", undo);
    must(statvfs(".", &space), "measure the free space");
    printf("free %llu\n", (unsigned long long)space.f_bavail * space.f_frsize);
}
