#include "cluster-sim/command/rootfs/settings.h"

#include <archive_entry.h>
#include <ctype.h>
#include <errno.h>
#include <jansson.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/base/tar_head.h"
#include "cluster-sim/command/rootfs/limits.h"
#include "cluster-sim/command/rootfs/scratch.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/files.h"
#include "include/check.h"
#include "include/world/system_settings.h"

#define ZONES "/usr/share/zoneinfo/"

/* Each is written as an archive of its own, and copied without the end-of-archive blocks. */
void settings_add(FILE *settings, const char *name, const void *content, size_t bytes)
{
    size_t capacity = bytes + 4 * TAR_BLOCK_BYTES, used = 0;
    char *member = malloc(capacity);
    struct archive *tar = archive_write_new();
    struct archive_entry *entry = archive_entry_new();
    CHECK(member != NULL && tar != NULL && entry != NULL);
    archive_entry_copy_pathname(entry, name + 1);
    archive_entry_set_mode(entry, AE_IFREG | 0644);
    archive_entry_set_size(entry, (la_int64_t)bytes);
    archive_write_set_format_ustar(tar);
    archive_write_set_bytes_per_block(tar, 0);
    const bool is_written = archive_write_open_memory(tar, member, capacity, &used) == ARCHIVE_OK &&
                            archive_write_header(tar, entry) == ARCHIVE_OK &&
                            archive_write_data(tar, content, bytes) == (la_ssize_t)bytes &&
                            archive_write_finish_entry(tar) == ARCHIVE_OK;
    CHECK(is_written);
    (void)fwrite(member, 1, used, settings);
    archive_entry_free(entry);
    archive_write_free(tar);
    free(member);
}

/* --- Names --- */

void settings_add_name(FILE *settings, const char *directory)
{
    char name[ROOTFS_HOST_NAME_BYTES_MAX + 1];
    size_t end = strlen(directory), bytes = 0;
    while (end > 0 && directory[end - 1] == '/') {
        end--;
    }
    const char *slash = memrchr(directory, '/', end);
    for (const char *at = slash == NULL ? directory : slash + 1;
         at < directory + end && bytes < ROOTFS_HOST_NAME_BYTES_MAX; at++) {
        if (isalnum((unsigned char)*at)) {
            name[bytes++] = (char)tolower(*at);
        } else if (bytes > 0 && name[bytes - 1] != '-') {
            name[bytes++] = '-';
        }
    }
    name[bytes - (bytes > 0 && name[bytes - 1] == '-')] = 0;
    if (name[strspn(name, "0123456789")] == 0 || strcmp(name, "localhost") == 0) {
        strcpy(name, "world"); /* those would be taken for an address */
    }
    settings_add(settings, SETTING_NAME, name, strlen(name));
}

static bool add_zone(FILE *settings, const char *name)
{
    char path[PATH_MAX], *rules;
    size_t bytes;
    if (name == NULL || strstr(name, "..") != NULL || strlen(name) > ROOTFS_HOST_NAME_BYTES_MAX) {
        return false;
    }
    (void)snprintf(path, sizeof path, ZONES "%s", name);
    if (file_load(path, ROOTFS_ZONE_BYTES_MAX, &rules, &bytes) != 0) {
        return false;
    }
    settings_add(settings, SETTING_ZONE_NAME, name, strlen(name));
    settings_add(settings, SETTING_ZONE, rules, bytes);
    free(rules);
    return true;
}

void settings_add_zone(FILE *settings)
{
    char text[PATH_MAX] = "";
    const char *chosen = getenv("TZ");
    if (add_zone(settings, chosen != NULL && *chosen == ':' ? chosen + 1 : chosen)) {
        return;
    }
    const char *linked =
        readlink("/etc/localtime", text, sizeof text - 1) > 0 ? strstr(text, "/zoneinfo/") : NULL;
    if (linked != NULL) {
        (void)add_zone(settings, linked + strlen("/zoneinfo/"));
    } else if (file_read("/etc/timezone", text, sizeof text, NULL) == 0) {
        text[strcspn(text, "\n")] = 0;
        (void)add_zone(settings, text);
    }
}

int settings_write_rename(const char *directory)
{
    static const char end[2 * TAR_BLOCK_BYTES];
    char *tar;
    size_t bytes;
    FILE *settings = open_memstream(&tar, &bytes);
    if (settings == NULL) {
        return errno;
    }
    settings_add_name(settings, directory);
    (void)fwrite(end, sizeof end, 1, settings);
    int error = fclose(settings) != 0 ? errno : file_write(SETTINGS_RENAME_FILE, tar, bytes);
    free(tar);
    return error;
}

/* --- An image's program --- */

/* A text that is being made. */
struct draft {
    FILE *file;
    char *text;
    size_t bytes;
};

static void draft_begin(struct draft *draft)
{
    draft->file = open_memstream(&draft->text, &draft->bytes);
    CHECK(draft->file != NULL);
}

/* It becomes the setting `name`, unless it is empty. */
static void draft_end(struct draft *draft, FILE *settings, const char *name)
{
    if (fclose(draft->file) == 0 && draft->bytes > 0) {
        settings_add(settings, name, draft->text, draft->bytes);
    }
    free(draft->text);
}

/* As one word of a unit's line. */
static void write_word(FILE *unit, const char *word)
{
    fputs(" \"", unit);
    for (; *word != 0; word++) {
        if ((unsigned char)*word < ' ') {
            fprintf(unit, "\\x%02x", *word);
        } else {
            fputs(*word == '%' ? "%" : *word == '"' || *word == '\\' ? "\\" : "", unit);
            fputc(*word, unit);
        }
    }
    fputc('"', unit);
}

/* A line whose value is not quoted. */
static const char *write_value(FILE *unit, const char *key, const char *before, const char *value,
                               size_t bytes)
{
    if (bytes == 0) {
        return NULL;
    }
    if (bytes >= PATH_MAX || strpbrk(value, "\n\r\\") != NULL) {
        return fault("it names `%.100s` as its %s, which none can be", value, key);
    }
    fprintf(unit, "%s=%s", key, before);
    for (size_t at = 0; at < bytes; at++) {
        fprintf(unit, value[at] == '%' ? "%%%c" : "%c", value[at]);
    }
    fputc('\n', unit);
    return NULL;
}

/* Add the texts of the list `key` to `texts`. */
static const char *take_texts(json_t *config, const char *key, json_t *texts)
{
    json_t *list = json_object_get(config, key);
    size_t bytes = 0;
    if (list != NULL && !json_is_null(list) && json_array_extend(texts, list) != 0) {
        return fault("its %s is no list", key);
    }
    for (size_t at = 0; at < json_array_size(texts); at++) {
        if (!json_is_string(json_array_get(texts, at))) {
            return fault("its %s has something that is no text", key);
        }
        bytes += json_string_length(json_array_get(texts, at)) + 1;
    }
    return bytes <= ROOTFS_WORDS_BYTES_MAX
               ? NULL
               : fault("its %s has more than %d bytes", key, ROOTFS_WORDS_BYTES_MAX);
}

/* Returns how many there are. */
static unsigned add_ports(FILE *settings, json_t *ports)
{
    struct draft list;
    unsigned count = 0;
    draft_begin(&list);
    for (void *at = json_object_iter(ports); at != NULL; at = json_object_iter_next(ports, at)) {
        char *kind;
        const char *name = json_object_iter_key(at);
        unsigned long port = strtoul(name, &kind, 10);
        if (port == 0 || port > UINT16_MAX || (*kind != 0 && strcmp(kind, "/tcp") != 0)) {
            progress("%s",
                     fault("the image's port %.40s is not forwarded: only single ones of TCP are",
                           name));
        } else if (port == COMMAND_WORLD_TERMINAL_PORT || port == COMMAND_WORLD_SSH_PORT) {
            progress("the image's port %lu is the world's own: its program cannot listen there",
                     port);
        } else if (++count <= ROOTFS_PORTS_MAX) {
            fprintf(list.file, "%lu ", port);
        }
    }
    if (count > ROOTFS_PORTS_MAX) {
        progress("of the image's %u ports `start` forwards the first %d", count, ROOTFS_PORTS_MAX);
    }
    draft_end(&list, settings, SETTING_PORTS);
    return count;
}

static const char *write_unit(FILE *unit, const json_t *config, const json_t *words, bool serves)
{
    const char *user = member_text(config, "User"), *directory = member_text(config, "WorkingDir");
    const char *signal = member_text(config, "StopSignal"), *group = user + strcspn(user, ":");
    const json_t *named = json_object_get(config, "User");
    /* Either would leave the unit without a user, and the program would run as root. */
    if ((named != NULL && !json_is_null(named) && !json_is_string(named)) ||
        strpbrk(user, " \t") != NULL) {
        return fault("its User is not a text of the form USER or USER:GROUP");
    }
    fputs("[Unit]\nDescription=The program of the image\n\n[Service]\nExecStart=:", unit);
    for (size_t at = 0; at < json_array_size(words); at++) {
        write_word(unit, json_string_value(json_array_get(words, at)));
    }
    fprintf(unit, "\nKillMode=mixed\nTimeoutStopSec=10\n%s", serves ? "Restart=always\n" : "");
    fputs("AmbientCapabilities=CAP_NET_BIND_SERVICE\n", unit); /* any port, as in a container */
    const char *wrong = write_value(unit, "User", "", user, (size_t)(group - user));
    group += *group == ':';
    wrong = wrong != NULL ? wrong : write_value(unit, "Group", "", group, strlen(group));
    wrong = wrong != NULL ? wrong : write_value(unit, "KillSignal", "", signal, strlen(signal));
    return wrong != NULL ? wrong
                         : write_value(unit, "WorkingDirectory", *directory == '/' ? "" : "/",
                                       directory, strlen(directory));
}

/* An image that begins with an init is a whole system, whose own units start. */
static bool has_program(const json_t *words)
{
    const char *first = json_string_value(json_array_get(words, 0));
    return first != NULL && strcmp(first, "/sbin/init") != 0 &&
           strcmp(first, "/usr/sbin/init") != 0 && strstr(first, "lib/systemd/systemd") == NULL;
}

/* Of those of one name the last counts. A file of lines cannot have those with several. */
static void write_variables(const json_t *variables, FILE *lines, FILE *unit)
{
    json_t *last = json_object();
    for (size_t at = 0; at < json_array_size(variables); at++) {
        json_t *variable = json_array_get(variables, at);
        const char *text = json_string_value(variable);
        json_object_setn_nocheck(last, text, strcspn(text, "="), variable);
    }
    for (void *at = json_object_iter(last); at != NULL; at = json_object_iter_next(last, at)) {
        const char *text = json_string_value(json_object_iter_value(at));
        const char *last_cr = strrchr(text, '\r'); /* before LF it is a part of the line's end */
        if (strchr(text, '\n') == NULL && (last_cr == NULL || last_cr[1] != 0)) {
            fprintf(lines, "%s\n", text);
        } else if (unit != NULL) {
            fputs("Environment=", unit);
            write_word(unit, text);
            fputc('\n', unit);
        } else {
            progress("%s",
                     fault("the variable %.80s is left out: only an image's program gets those "
                           "of several lines",
                           json_object_iter_key(at)));
        }
    }
    json_decref(last);
}

const char *settings_add_program(FILE *settings, json_t *config, const char *const *more,
                                 size_t count)
{
    struct draft lines, unit;
    json_t *words = json_array(), *variables = json_array();
    const char *wrong = take_texts(config, "Env", variables);
    for (size_t at = 0; at < count; at++) {
        json_array_append_new(variables, json_string_nocheck(more[at]));
    }
    wrong = wrong != NULL ? wrong : take_texts(NULL, "environment, with --env,", variables);
    wrong = wrong != NULL ? wrong : take_texts(config, "Entrypoint", words);
    if (json_array_size(words) == 1 && json_string_length(json_array_get(words, 0)) == 0) {
        json_array_clear(words); /* so an image does without the one that it has inherited */
    }
    wrong = wrong != NULL ? wrong : take_texts(config, "Cmd", words);
    if (wrong == NULL) {
        bool serves = add_ports(settings, json_object_get(config, "ExposedPorts")) > 0;
        draft_begin(&lines);
        draft_begin(&unit);
        wrong = has_program(words) ? write_unit(unit.file, config, words, serves) : NULL;
        write_variables(variables, lines.file, has_program(words) ? unit.file : NULL);
        draft_end(&lines, settings, SETTING_ENVIRONMENT);
        draft_end(&unit, settings, SETTING_MAIN);
    }
    if (wrong == NULL && has_program(words)) {
        progress("%s", fault("the image's program, %.200s, runs as the service `main`",
                             json_string_value(json_array_get(words, 0))));
    }
    json_decref(words);
    json_decref(variables);
    return wrong;
}
