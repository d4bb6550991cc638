#include "objects/programs/container/network/names.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "include/world/container_network.h"
#include "objects/programs/common/files.h"
#include "objects/programs/container/spec.h"

#define NAMES_FILE "names"
#define ALL_NETWORKS "*"

/* A container of an earlier release is on no network, so all reach it. Its own /etc/hosts has its
 * names. */
static void write_older(FILE *file, const struct spec *spec, const char *host)
{
    const char *address = text_of(BRIDGE_PREFIX_TEXT "%s", host);
    for (char *rest = text_of("%s", spec_text(spec, "hosts", "")); rest != NULL;) {
        char *line = strsep(&rest, "\n");
        const bool is_own = strcmp(strsep(&line, "\t"), address) == 0;
        while (is_own && line != NULL)
            (void)fprintf(file, "%s " ALL_NETWORKS " %s\n", host, strsep(&line, " "));
    }
}

int names_publish(void)
{
    static const char next[] = NAMES_DIRECTORY "/" NAMES_FILE ".new";
    const struct specs specs = specs_installed();
    path_make_directories(NAMES_DIRECTORY);
    FILE *file = fopen(next, "we");
    if (file == NULL)
        return -1;
    for (size_t at = 0, mark = pool_mark(); at < specs.count; at++, pool_back_to(mark)) {
        const struct spec *spec = &specs.all[at];
        const struct list names = spec_list(spec, "name");
        const char *host = spec_text(spec, "host", "0");
        if (!file_exists(spec_path(spec, "rootfs")))
            continue;
        if (!spec_has(spec, "network"))
            write_older(file, spec, host);
        for (size_t i = 0; i < names.count; i++)
            (void)fprintf(file, "%s %s\n", host, names.items[i]);
    }
    const bool has_failed = ferror(file) != 0;
    return fclose(file) != 0 || has_failed ? -1 : rename(next, NAMES_DIRECTORY "/" NAMES_FILE);
}

/* The zone borrows `text`. False: there is no memory. */
static bool parse(char *text, const struct list *networks, struct dns_zone *zone)
{
    size_t lines = 1;
    for (const char *at = text; *at != 0; at++)
        lines += *at == '\n';
    struct dns_name *names = calloc(lines, sizeof *names);
    if (names == NULL)
        return false;
    free(zone->names);
    *zone = (struct dns_zone){.names = names};
    while (text != NULL) {
        char *line = strsep(&text, "\n");
        const char *host = strsep(&line, " "), *network = strsep(&line, " ");
        if (line != NULL && (strcmp(network, ALL_NETWORKS) == 0 || list_has(networks, network)))
            names[zone->count++] = (struct dns_name){line, (uint8_t)strtoul(host, NULL, 10)};
    }
    return true;
}

/* The file stays open, and has no link once it is replaced. */
const struct dns_zone *names_visible(const struct list *networks)
{
    static struct dns_zone zone;
    static char *text;
    static int file = -1;
    struct stat facts;
    if (file >= 0 && fstat(file, &facts) == 0 && facts.st_nlink > 0)
        return &zone;
    const int next = open(NAMES_FILE, O_RDONLY | O_CLOEXEC);
    if (next < 0)
        return &zone;
    char *content = fstat(next, &facts) == 0 ? calloc((size_t)facts.st_size + 1, 1) : NULL;
    if (content == NULL || read(next, content, (size_t)facts.st_size) != facts.st_size ||
        !parse(content, networks, &zone)) {
        free(content);
        close(next);
        return &zone;
    }
    free(text);
    if (file >= 0)
        close(file);
    text = content;
    file = next;
    return &zone;
}
