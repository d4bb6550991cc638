/* `eidolon network ports`: shows or replaces the world's list of open ports
 * (include/world/open_ports.h). Only the world stores it, so all administrators see the same
 * one. */
#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/json.h"
#include "cluster-sim/command/base/tar_head.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/system.h"
#include "cluster-sim/command/history/world_settings.h"
#include "cluster-sim/command/rootfs/settings.h"
#include "include/world/open_ports.h"

#define WHAT "network ports"

enum { RULE_BYTES_MAX = 80, SOURCE_BYTES = INET6_ADDRSTRLEN + 4 };

/* --- Parsing. These return what is wrong, or NULL. --- */

static const char *parse_source(char *text, struct open_ports_rule *rule)
{
    const char *address = strsep(&text, "/");
    const bool is_ipv6 = strchr(address, ':') != NULL;
    struct in6_addr parsed = {0};
    rule->source_bytes = is_ipv6 ? 16 : 4;
    const unsigned all_bits = 8u * rule->source_bytes;
    uint64_t bits = all_bits;
    if (inet_pton(is_ipv6 ? AF_INET6 : AF_INET, address, &parsed) != 1) {
        return "its source is no IPv4 or IPv6 address";
    }
    if (is_ipv6 && IN6_IS_ADDR_V4MAPPED(&parsed)) {
        return "write an IPv4 source without ::ffff:";
    }
    if (text != NULL && !parse_number(text, 0, all_bits, &bits)) {
        return "a prefix length is 0 to 32, or for IPv6 to 128";
    }
    memcpy(rule->source, &parsed, sizeof rule->source);
    rule->prefix_bits = (uint8_t)bits;
    for (; bits < all_bits; bits++) {
        if ((rule->source[bits / 8] & 0x80 >> bits % 8) != 0) {
            return "its source has bits beyond the prefix; name the network, or omit the length";
        }
    }
    return NULL;
}

static const char *parse_rule(const char *word, struct open_ports_rule *rule)
{
    char text[RULE_BYTES_MAX + 1], *source = text;
    uint64_t first, last;
    if (strlen(word) > RULE_BYTES_MAX) {
        return "it is too long";
    }
    text_copy(text, sizeof text, word);
    char *protocol = strsep(&source, "@");
    char *end = strsep(&protocol, "/");
    const char *start = strsep(&end, "-");
    if (!parse_number(start, 1, UINT16_MAX, &first) ||
        !parse_number(end != NULL ? end : start, first, UINT16_MAX, &last)) {
        return "it must begin with a port from 1 to 65535, or a rising range of them";
    }
    const bool is_udp = protocol != NULL && strcmp(protocol, "udp") == 0;
    if (protocol != NULL && !is_udp && strcmp(protocol, "tcp") != 0) {
        return "its protocol must be tcp or udp";
    }
    if (source != NULL && !is_udp && first == COMMAND_WORLD_SSH_PORT && last == first) {
        return "ssh stays open to all sources, so that no list can lock you out";
    }
    *rule = (struct open_ports_rule){.first_port = (uint16_t)first,
                                     .last_port = (uint16_t)last,
                                     .protocol = is_udp ? IPPROTO_UDP : IPPROTO_TCP};
    return source == NULL ? NULL : parse_source(source, rule);
}

static enum outcome parse_list(char *const *words, int count, struct open_ports *list)
{
    *list = (struct open_ports){.magic = OPEN_PORTS_MAGIC};
    if (count == 1 && strcmp(words[0], "all") == 0) {
        return OUTCOME_OK;
    }
    if (count > OPEN_PORTS_RULES_MAX) {
        return outcome_fail(OUTCOME_USAGE, "a list has at most %d rules, not %d; use ranges",
                            OPEN_PORTS_RULES_MAX, count);
    }
    list->is_filtering = 1;
    for (; list->count < count; list->count++) {
        const char *wrong = parse_rule(words[list->count], &list->rules[list->count]);
        if (wrong != NULL) {
            return outcome_fail(OUTCOME_USAGE,
                                "invalid rule `%.100s`: %s; nothing was changed; give rules such "
                                "as 443, 6000-6009/udp and 5432@10.0.0.0/8, or only `all`",
                                words[list->count], wrong);
        }
    }
    return OUTCOME_OK;
}

/* --- The world --- */

static enum outcome read_reply(struct remote *remote, const struct cluster *cluster,
                               struct open_ports *list)
{
    char line[REMOTE_LINE_BYTES_MAX], refusal[SYSTEM_SENTENCE_BYTES];
    TRY(remote_greet(remote, cluster, WHAT, "set open-ports\n", "p 1", "p ", line));
    TRY(system_read_end(remote, line, refusal));
    if (refusal[0] != 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "the world's code is too old for a list of open ports, so all are "
                            "open; first: %s upgrade %s",
                            command_name(), cluster->shown);
    }
    TRY(remote_read(remote, list, sizeof *list));
    return open_ports_is_valid(list)
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED, "the world sent an invalid answer");
}

static enum outcome fetch_list(const struct cluster *cluster, struct open_ports *list)
{
    static struct remote remote;
    const enum outcome outcome = read_reply(&remote, cluster, list);
    remote_close(&remote);
    return outcome;
}

static enum outcome store_list(const struct cluster *cluster, const struct open_ports *list)
{
    static const char end[2 * TAR_BLOCK_BYTES];
    FILE *tar = fdopen(memfd_create("open-ports", MFD_CLOEXEC), "w+");
    if (tar == NULL) {
        return outcome_fail(OUTCOME_FAILED, "cannot pack the list: %s", strerror(errno));
    }
    settings_add(tar, OPEN_PORTS_NEXT, list, sizeof *list);
    (void)fwrite(end, sizeof end, 1, tar);
    const enum outcome outcome =
        fflush(tar) == 0
            ? system_add(cluster, WHAT, fileno(tar))
            : outcome_fail(OUTCOME_FAILED, "cannot pack the list: %s", strerror(errno));
    (void)fclose(tar);
    TRY(outcome);
    return world_settings_ask(cluster, WHAT, "set open-ports-next\n");
}

/* --- Output --- */

static const char *protocol_of(const struct open_ports_rule *rule)
{
    return rule->protocol == IPPROTO_UDP ? "udp" : "tcp";
}

/* Empty: any source. */
static const char *source_of(const struct open_ports_rule *rule, char text[SOURCE_BYTES])
{
    char address[INET6_ADDRSTRLEN];
    if (rule->source_bytes == 0) {
        return "";
    }
    (void)inet_ntop(rule->source_bytes == 4 ? AF_INET : AF_INET6, rule->source, address,
                    sizeof address);
    (void)snprintf(text, SOURCE_BYTES, "%s/%u", address, rule->prefix_bits);
    return text;
}

/* The output is valid input. */
static void print_text(const struct open_ports *list)
{
    char text[SOURCE_BYTES];
    if (!list->is_filtering || list->count == 0) {
        puts(list->is_filtering ? "22/tcp" : "all");
    }
    for (const struct open_ports_rule *rule = list->rules; rule < list->rules + list->count;
         rule++) {
        printf("%u", rule->first_port);
        if (rule->last_port != rule->first_port) {
            printf("-%u", rule->last_port);
        }
        printf("/%s%s%s\n", protocol_of(rule), rule->source_bytes != 0 ? "@" : "",
               source_of(rule, text));
    }
}

static void print_json(const struct open_ports *list)
{
    char text[SOURCE_BYTES];
    json_t *document = json_object(), *rules = json_array();
    for (const struct open_ports_rule *rule = list->rules; rule < list->rules + list->count;
         rule++) {
        json_t *row = json_append_object(rules);
        json_put(row, "protocol", json_text(protocol_of(rule), true));
        json_put(row, "first_port", json_unsigned(rule->first_port, true));
        json_put(row, "last_port", json_unsigned(rule->last_port, true));
        json_put(row, "source", json_text(source_of(rule, text), rule->source_bytes != 0));
    }
    json_put(document, "all_open", json_boolean(!list->is_filtering));
    json_put(document, "rules", rules);
    json_print_document(document);
}

static enum outcome run_network_ports(struct cluster *cluster, const struct arguments *arguments)
{
    struct open_ports wanted, list = {0};
    const int count = arguments->word_count - 1;
    TRY(parse_list(arguments->words + 1, count, &wanted));
    TRY(system_need_code(cluster, WHAT));
    TRY(fetch_list(cluster, &list));
    if (count > 0) {
        TRY(store_list(cluster, &wanted));
        TRY(fetch_list(cluster, &list));
    }
    if (count > 0 && list.is_filtering) {
        progress("only these ports and ssh are open now; established connections continue");
    }
    (arguments_want_json(arguments) ? print_json : print_text)(&list);
    return OUTCOME_OK;
}

const struct command cmd_network_ports = {
    .name = WHAT,
    .form = "DIR [RULE...] [OPTIONS]",
    .summary = "show or replace the world's list of open ports",
    .details = "A RULE is PORT[-LAST][/tcp|/udp][@SOURCE], where SOURCE is an IPv4 or IPv6 address "
               "or prefix. The rules replace the whole list, and close all other ports at once, "
               "like a firewall. ssh (22) is always open. `all` removes the list, which is the "
               "default.",
    .options = {&output_option},
    .example = "network ports demo 80 443 53/udp 5432@10.0.0.0/8",
    .needs = NEEDS_LINUX,
    .with = run_network_ports,
};
