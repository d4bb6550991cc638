#include "objects/programs/container/report.h"

#include <stdio.h>
#include <sys/statvfs.h>

#include "objects/programs/container/base.h"
#include "objects/programs/container/enter.h"
#include "objects/programs/container/files.h"
#include "objects/programs/container/state.h"

void report_services(bool checks)
{
    const struct specs specs = specs_installed();
    for (size_t at = 0, mark = pool_mark(); at < specs.count; at++, pool_back_to(mark)) {
        const struct spec *spec = &specs.all[at];
        const struct state state = state_read(spec);
        const struct list ports = spec_list(spec, "port");
        const char *health = "-";
        if (checks && state.phase == RUNNING && spec_has(spec, "check"))
            health = enter_check(spec) == NULL ? "healthy" : "unhealthy";
        printf("service %s %s %s %s %d %u %lld %s %s\n", spec->name, spec_text(spec, "digest", "-"),
               spec_text(spec, "host", "0"),
               file_exists(spec_path(spec, "rootfs")) ? state_name(&state) : "down",
               state.exit_code, state.restarts, state.since, health, spec_text(spec, "image", "-"));
        for (size_t i = 0; i < ports.count; i++)
            printf("port %s\n", ports.items[i]);
    }
}

void report_store(void)
{
    static const char *const directories[] = {"layers", "images", "copies", "binds", "volumes"};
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
