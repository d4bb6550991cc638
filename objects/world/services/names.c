#include "objects/world/services/names.h"

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/linux/namespaces/uname.h"
#include "objects/ssh/owner.h"
#include "objects/world/services/own_text.h"

#define OWN_LINE_END " # this world\n"
#define UTC_END "\nUTC0\n" /* of a zone's file */

/* What the files were written for. */
static struct {
    uint8_t address[4], resolver[4], owner_key[32];
    uint64_t reserved[4];
} written;

static bool is_new(uint8_t *known, const volatile uint8_t *reported, size_t bytes)
{
    bool differs = false;
    for (size_t i = 0; i < bytes; i++) {
        differs |= known[i] != reported[i];
        known[i] = reported[i];
    }
    return differs;
}

/* `line` takes the place of the first one that ends with `end`. If there is none it stands behind
 * all, if it `must`. */
static void put_line(const char *path, const char *end, const char *line, bool must)
{
    char *text = own_text_read(path, NULL);
    const char *found = text == NULL ? NULL : strstr(text, end);
    if (text == NULL || (found == NULL && !must)) {
        free(text);
        return;
    }
    size_t before = found == NULL ? strlen(text) : (size_t)(found - text);
    while (found != NULL && before > 0 && text[before - 1] != '\n')
        before--;
    const char *gap = before > 0 && text[before - 1] != '\n' ? "\n" : "";
    size_t room = strlen(text) + strlen(line) + 2;
    char *made = malloc(room);
    if (made != NULL) {
        int bytes = snprintf(made, room, "%.*s%s%s%s", (int)before, text, gap, line,
                             found == NULL ? "" : found + strlen(end));
        own_text_write(path, made, (size_t)bytes);
    }
    free(made);
    free(text);
}

static void write_hosts(bool must)
{
    char line[SYSTEM_NAME_BYTES + 48];
    const uint8_t *address = written.address;
    (void)snprintf(line, sizeof line, "%u.%u.%u.%u\t%s" OWN_LINE_END, address[0], address[1],
                   address[2], address[3], system_names[0]);
    put_line("/etc/hosts", OWN_LINE_END, line, must);
}

static void resolver_line(char line[32])
{
    const uint8_t *address = written.resolver;
    (void)snprintf(line, 32, "nameserver %u.%u.%u.%u\n", address[0], address[1], address[2],
                   address[3]);
}

static bool resolver_is_new(void)
{
    const volatile struct abi_info *info = abi_info();
    const uint8_t behind_gateway[] = {info->gateway[0], info->gateway[1], info->gateway[2],
                                      (uint8_t)(info->gateway[3] + 1)};
    return is_new(written.resolver, info->resolver[0] != 0 ? info->resolver : behind_gateway, 4);
}

/* Random bytes come from the nodes at each call, so stored seeds are of no use but to be repeated. */
static void generate_id(void)
{
    uint64_t random[2] = {0};
    char id[34];
    abi_entropy(random, sizeof random);
    (void)snprintf(id, sizeof id, "%016llx%016llx\n", (unsigned long long)random[0],
                   (unsigned long long)random[1]);
    own_text_write("/etc/machine-id", id, strlen(id));
    if (own_inode("/var/lib/dbus/machine-id", false) != NULL)
        own_link("/var/lib/dbus/machine-id", "/etc/machine-id");
    own_remove("/var/lib/systemd/random-seed");
    own_remove("/var/lib/urandom/random-seed");
}

/* journalctl looks for the journal by the machine's id, and a running journald keeps the former. */
static void generate_id_of_clone(void)
{
    char former_path[64], path[64], *former = own_text_read("/etc/machine-id", NULL);
    generate_id();
    char *id = own_text_read("/etc/machine-id", NULL);
    if (former != NULL && id != NULL && strlen(former) >= 32) {
        (void)snprintf(former_path, sizeof former_path, "/var/log/journal/%.32s", former);
        (void)snprintf(path, sizeof path, "/var/log/journal/%.32s", id);
        if (own_inode(former_path, true) != NULL && own_inode(path, false) == NULL)
            own_link(path, former_path);
    }
    free(former);
    free(id);
}

static bool identity_is_new(void)
{
    struct owner_keys keys;
    owner_read(&keys);
    return is_new(written.owner_key, keys.admins.identity, sizeof written.owner_key);
}

static void note_place(void)
{
    (void)is_new(written.address, abi_info()->address, sizeof written.address);
    (void)identity_is_new();
    (void)resolver_is_new();
}

void names_continue(void)
{
    char *text = own_text_read("/etc/hostname", NULL);
    const char *name = text == NULL ? "" : text;
    while (*(name += strspn(name, " \t\r\n")) == '#')
        name += strcspn(name, "\n");
    if (*name != 0) {
        memset(system_names[0], 0, SYSTEM_NAME_BYTES);
        (void)snprintf(system_names[0], SYSTEM_NAME_BYTES, "%.*s", (int)strcspn(name, " \t\r\n"),
                       name);
    }
    free(text);
    note_place();
}

void names_begin(void)
{
    static const char local[] = "127.0.0.1\tlocalhost\n::1\tlocalhost ip6-localhost ip6-loopback\n";
    char line[32], *hosts = own_text_read("/etc/hosts", NULL);
    note_place();
    resolver_line(line);
    own_text_write("/etc/resolv.conf", line, strlen(line));
    if (hosts == NULL || strcmp(hosts, "127.0.0.1 localhost\n") == 0)
        own_text_write("/etc/hosts", local, sizeof local - 1);
    else if (strstr(hosts, "localhost") == NULL)
        put_line("/etc/hosts", local, local, true);
    free(hosts);
    generate_id();
}

void names_set_host(const char *name)
{
    char line[SYSTEM_NAME_BYTES + 1];
    memset(system_names[0], 0, SYSTEM_NAME_BYTES);
    (void)snprintf(system_names[0], SYSTEM_NAME_BYTES, "%s", name);
    own_text_write("/etc/hostname", line,
                   (size_t)snprintf(line, sizeof line, "%s\n", system_names[0]));
    write_hosts(true);
}

static bool has_chosen_zone(void)
{
    size_t bytes = 0, end = strlen(UTC_END);
    char *rules = own_text_read("/etc/localtime", &bytes);
    bool chosen = rules != NULL && bytes > end && memcmp(rules + bytes - end, UTC_END, end) != 0;
    free(rules);
    return chosen;
}

void names_offer_zone(const char *name, const char *rules, size_t bytes)
{
    char path[160], line[130];
    if (has_chosen_zone())
        return;
    (void)snprintf(path, sizeof path, "/usr/share/zoneinfo/%.128s", name);
    if (own_inode(path, true) == NULL)
        own_text_write(path, rules, bytes);
    own_link("/etc/localtime", path);
    own_text_write("/etc/timezone", line, (size_t)snprintf(line, sizeof line, "%.128s\n", name));
}

void names_follow_place(void)
{
    char before[32], now[32];
    if (is_new(written.address, abi_info()->address, sizeof written.address))
        write_hosts(false);
    resolver_line(before);
    if (resolver_is_new()) {
        resolver_line(now);
        put_line("/etc/resolv.conf", before, now, false);
    }
    if (identity_is_new())
        generate_id_of_clone();
}
