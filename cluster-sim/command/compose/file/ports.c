#include "cluster-sim/command/compose/file/ports.h"

#include <ctype.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/compose/file/keys.h"
#include "cluster-sim/command/compose/file/limits.h"
#include "cluster-sim/command/compose/file/message.h"
#include "cluster-sim/command/compose/file/text.h"
#include "cluster-sim/command/compose/file/value.h"

/* The parts of an entry. An absent one is empty. */
struct port_text {
    const char *host_ip, *published, *target, *protocol;
};

struct port_range {
    long first, count;
};

static const struct key port_keys[] = {
    {"target", .value = value_text, .required = true},
    {"published", .value = value_text},
    {"host_ip", .value = value_text},
    {"protocol", .value = value_text},
    {"mode", .choices = "host, ingress"},
    {"name", .ignored = "it only describes the port"},
    {"app_protocol", .ignored = "it only describes the port"},
    {0},
};

/* Remove and return what follows the last colon, or all of `*text`. */
static const char *take_last(char **text)
{
    char *whole = *text, *colon = strrchr(whole, ':');
    if (colon == NULL) {
        *text += strlen(whole);
        return whole;
    }
    *colon = 0;
    return colon + 1;
}

static struct port_text split_short(const struct item *item)
{
    char *protocol = reader_format(item->reader, "%s", value_typed(item));
    char *rest = strsep(&protocol, "/");
    const char *target = take_last(&rest);
    const char *published = take_last(&rest);
    return (struct port_text){rest, published, target, protocol != NULL ? protocol : ""};
}

static const char *part(const struct item *item, const char *key)
{
    const struct item *value = item_get(item, key);
    return value != NULL ? value_typed(value) : "";
}

static bool parse_range(const struct item *item, const char *text, long least,
                        struct port_range *range)
{
    char *end;
    const long first = strtol(text, &end, 10);
    const long last = *end == '-' ? strtol(end + 1, &end, 10) : first;
    if (!isdigit((unsigned char)*text) || *end != 0 || first < least || last < first ||
        last > UINT16_MAX || (first == 0 && last != 0)) {
        item_error(item,
                   "\"%.64s\" is not a port or range from 1 to 65535; write "
                   "[[ADDRESS:]HOST:]CONTAINER[/udp]",
                   text);
        return false;
    }
    *range = (struct port_range){first, last - first + 1};
    return true;
}

/* A port that differs only in its host address is the same forward. */
static json_t *find_port(const json_t *ports, const json_t *port)
{
    for (size_t index = 0; index < json_array_size(ports); index++) {
        json_t *other = json_array_get(ports, index);
        if (member_number(other, "target") == member_number(port, "target") &&
            member_number(other, "published") == member_number(port, "published") &&
            strcmp(member_text(other, "protocol"), member_text(port, "protocol")) == 0) {
            return other;
        }
    }
    return NULL;
}

/* A port has one address. Its twin for IPv6 gives way to that for IPv4. */
static bool merge_twin(const struct item *item, json_t *kept, const json_t *twin)
{
    const char *one = member_text_or(kept, "host_ip", "0.0.0.0");
    const char *other = member_text_or(twin, "host_ip", "0.0.0.0");
    if (strcmp(one, other) == 0) {
        return true;
    }
    if (text_is_among(other, "::, ::1")) {
        item_notice(item, "ignored: %s publishes this port on another address",
                    member_text(kept, "at"));
    } else if (text_is_among(one, "::, ::1")) {
        item_notice(item, "the port opens only on this address, not on %s", one);
        json_object_set_new(kept, "host_ip", json_string(other));
    } else {
        item_error(item, "%s publishes this port on another address; keep only one of the two",
                   member_text(kept, "at"));
        return false;
    }
    return true;
}

static bool add_port(const struct item *item, json_t *ports, json_t *port)
{
    struct reader *reader = item->reader;
    if (++reader->port_count > PROJECT_PORTS_MAX) {
        item_stop(item, "more than %d ports are published; use smaller ranges", PROJECT_PORTS_MAX);
        return false;
    }
    json_t *same = find_port(ports, port);
    if (same != NULL) {
        return merge_twin(item, same, port);
    }
    const json_int_t published = member_number(port, "published");
    const char *name = reader_format(reader, "%lld/%s", published, member_text(port, "protocol"));
    const json_t *other = json_object_get(reader->host_ports, name);
    if (other != NULL && published != 0) {
        item_error(item, "the host port %s is already published at %s; choose another", name,
                   member_text(other, "at"));
        return false;
    }
    json_object_set(reader->host_ports, name, port);
    json_array_append(ports, port);
    return true;
}

static void add_range(const struct item *item, struct port_text text, json_t *ports)
{
    struct port_range target, published = {0, 1};
    const char *protocol = strcasecmp(text.protocol, "udp") == 0 ? "udp" : "tcp";
    if (text.protocol[0] != 0 && strcasecmp(text.protocol, protocol) != 0) {
        item_error(item, "the protocol \"%.64s\" is not supported; use tcp or udp", text.protocol);
        return;
    }
    if (!parse_range(item, text.target, 1, &target) ||
        (text.published[0] != 0 && !parse_range(item, text.published, 0, &published))) {
        return;
    }
    if (target.count == 1 && published.count > 1) {
        item_notice(item, "only port %ld of the host's range is used", published.first);
    } else if (published.first != 0 && published.count != target.count) {
        item_error(item, "the two port ranges differ in length; make them equal");
        return;
    }
    json_t *host_ip = text.host_ip[0] != 0 ? value_address(item, text.host_ip) : NULL;
    bool added = true;
    for (json_int_t index = 0; index < target.count && added; index++) {
        json_t *port = json_pack("{sI sI ss sO* so}", "target", target.first + index, "published",
                                 published.first != 0 ? published.first + index : 0, "protocol",
                                 protocol, "host_ip", host_ip, "at", item_at(item));
        added = add_port(item, ports, port);
        json_decref(port);
    }
    json_decref(host_ip);
}

void ports_parse_entry(const struct item *item, json_t *service)
{
    json_t *ports = json_object_get(service, "ports");
    if (item->kind == ITEM_SCALAR) {
        add_range(item, split_short(item), ports);
    } else if (keys_read(item, port_keys, NULL)) {
        const struct port_text text = {part(item, "host_ip"), part(item, "published"),
                                       part(item, "target"), part(item, "protocol")};
        add_range(item, text, ports);
    }
}
