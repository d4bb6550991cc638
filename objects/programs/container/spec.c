#include "objects/programs/container/spec.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "include/world/container_store.h"
#include "objects/programs/common/base.h"
#include "objects/programs/common/files.h"

/* Takes `file`, the result of opening `path`. */
static struct spec load(const char *name, const char *path, int file)
{
    must(file, "read the service %s", name);
    const size_t bytes = (size_t)lseek(file, 0, SEEK_END);
    const char *text = bytes > CONTAINER_SPEC_BYTES_MAX
                           ? MAP_FAILED
                           : mmap(NULL, bytes, PROT_READ, MAP_PRIVATE, file, 0);
    close(file);
    if (text == MAP_FAILED || text[bytes - 1] != 0)
        die("%s/%s is damaged; remove it, and run `up` again", CONTAINER_STORE, path);
    struct spec spec = {.name = name, .text = text, .bytes = bytes};
    spec.is_one_off = spec_has(&spec, "one_off");
    return spec;
}

struct spec spec_load(const char *name)
{
    const char *path = text_of("services/%s/spec", name);
    path = file_exists(path) ? path : text_of("runs/%s/spec", name);
    return load(name, path, open(path, O_RDONLY | O_CLOEXEC));
}

static bool is_overridden(const char *entry, char *const *entries)
{
    if (!text_begins(entry, "variable="))
        return false;
    const size_t bytes = strlen("variable=") + strcspn(entry + strlen("variable="), "=") + 1;
    while (*entries != NULL && strncmp(*entries, entry, bytes) != 0)
        entries++;
    return *entries != NULL;
}

struct spec spec_extend(struct spec base, char *const *entries)
{
    size_t bytes = base.bytes;
    for (size_t i = 0; entries[i] != NULL; i++)
        bytes += strlen(entries[i]) + 1;
    char *text = pool_take(bytes), *end = text;
    for (size_t i = 0; entries[i] != NULL; i++)
        end = stpcpy(end, entries[i]) + 1;
    for (size_t at = 0; at < base.bytes; at += strlen(base.text + at) + 1) {
        if (!is_overridden(base.text + at, entries))
            end = stpcpy(end, base.text + at) + 1;
    }
    base.text = text;
    base.bytes = (size_t)(end - text);
    return base;
}

static int compare_order(const void *one, const void *other)
{
    return (int)(spec_number(one, "order", 0) - spec_number(other, "order", 0));
}

static struct specs load_all(const char *directory, const char *suffix)
{
    const struct list names = directory_names(directory);
    struct specs specs = {.all = pool_take(names.count * sizeof *specs.all)};
    for (size_t i = 0; i < names.count; i++) {
        const char *path = text_of("%s/%s%s", directory, names.items[i], suffix);
        const int file = open(path, O_RDONLY | O_CLOEXEC);
        if (file >= 0 || (errno != ENOENT && errno != ENOTDIR))
            specs.all[specs.count++] = load(names.items[i], path, file);
    }
    qsort(specs.all, specs.count, sizeof *specs.all, compare_order);
    return specs;
}

struct specs specs_installed(void)
{
    return load_all("services", "/spec");
}

struct specs specs_with_one_offs(void)
{
    const struct specs runs = load_all("runs", "/spec"), services = specs_installed();
    struct spec *all = pool_take((runs.count + services.count) * sizeof *all);
    memcpy(all, runs.all, runs.count * sizeof *all);
    memcpy(all + runs.count, services.all, services.count * sizeof *all);
    return (struct specs){all, runs.count + services.count};
}

struct specs specs_incoming(void)
{
    return load_all("incoming/services", "");
}

struct specs specs_of_tags(void)
{
    return load_all("tags", "");
}

const struct spec *specs_find(const struct specs *specs, const char *name)
{
    for (size_t i = 0; i < specs->count; i++) {
        if (strcmp(specs->all[i].name, name) == 0)
            return &specs->all[i];
    }
    return NULL;
}

/* The value of `key` behind `previous`, or the first. */
static const char *next_value(const struct spec *spec, const char *key, const char *previous)
{
    const char *at = previous == NULL ? spec->text : previous + strlen(previous) + 1;
    for (; at < spec->text + spec->bytes; at += strlen(at) + 1) {
        if (text_begins(at, key) && at[strlen(key)] == '=')
            return at + strlen(key) + 1;
    }
    return NULL;
}

const char *spec_text(const struct spec *spec, const char *key, const char *otherwise)
{
    const char *value = next_value(spec, key, NULL);
    return value == NULL ? otherwise : value;
}

int64_t spec_number(const struct spec *spec, const char *key, int64_t otherwise)
{
    const char *value = next_value(spec, key, NULL);
    return value == NULL ? otherwise : strtoll(value, NULL, 10);
}

bool spec_has(const struct spec *spec, const char *key)
{
    return next_value(spec, key, NULL) != NULL;
}

const char *spec_at(const struct spec *spec, const char *key, size_t index)
{
    const char *value = next_value(spec, key, NULL);
    for (; value != NULL && index > 0; index--)
        value = next_value(spec, key, value);
    return value;
}

const char *spec_field(const struct spec *spec, const char *key, size_t index)
{
    const char *value = spec_at(spec, key, index);
    return value == NULL ? "" : value;
}

struct list spec_list(const struct spec *spec, const char *key)
{
    struct list values = {0};
    for (const char *value = NULL; (value = next_value(spec, key, value)) != NULL;)
        list_add(&values, value);
    return values;
}

bool spec_port(const struct spec *spec, size_t index, struct spec_port *port)
{
    const char *text = spec_field(spec, "port", index);
    port->is_udp = text_begins(text, "udp");
    port->loopback_only = text_ends(text, " 1");
    return sscanf(text, "%*s %hu %*u %hu", &port->port, &port->world_port) == 2;
}

const char *spec_path(const struct spec *spec, const char *file)
{
    return text_of("%s/%s/%s", spec->is_one_off ? "runs" : "services", spec->name, file);
}
