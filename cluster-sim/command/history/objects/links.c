/* `eidolon object grant`, `revoke`, `link`, `unlink` and `links`. */
#include <arpa/inet.h>
#include <errno.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/json.h"
#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/base/plain.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/cluster/forward.h"
#include "cluster-sim/command/history/objects/relay.h"
#include "cluster-sim/command/state/placement.h"
#include "include/world/object_links.h"

enum { ADDRESS_BYTES = 24, TOKEN_BYTES = 256, METHODS_BYTES_MAX = 4096, CELL_CHARACTERS_MAX = 256 };

static const struct command_option methods_option = {
    .name = "--methods",
    .value = "NAMES",
    .help = "the permitted methods and attributes, separated by commas",
    .fallback = "all",
};

static const struct command_option address_option = {
    .name = "--address",
    .value = "ADDRESS",
    .help = "where the granting cluster is reached: IPV4[:PORT]",
    .fallback = "the token's",
};

/* --- Arguments --- */

/* An absolute path without empty components, so that a link has one spelling. */
static enum outcome take_path(const struct arguments *arguments, char path[PATH_MAX])
{
    const char *given = arguments_word(arguments, 1);
    size_t bytes = 0;
    for (const char *at = given + strspn(given, "/"); *at != 0; at += strspn(at, "/")) {
        const size_t length = strcspn(at, "/");
        if (bytes + length + 2 > PATH_MAX || (length <= 2 && strspn(at, ".") == length)) {
            return outcome_fail(OUTCOME_USAGE, "PATH is too long, or contains . or ..");
        }
        bytes += (size_t)snprintf(path + bytes, PATH_MAX - bytes, "/%.*s", (int)length, at);
        at += length;
    }
    return bytes > 0 ? OUTCOME_OK
                     : outcome_fail(OUTCOME_USAGE, "PATH must name an object, such as /ledger");
}

static enum outcome take_methods(const char *text, json_t **names)
{
    *names = text == NULL ? NULL : json_array();
    for (const char *at = text; at != NULL;) {
        const size_t length = strcspn(at, ", ");
        if (length == 0 || at[length] == ' ' || strlen(text) > METHODS_BYTES_MAX ||
            json_array_append_new(*names, json_stringn(at, length)) != 0) {
            return outcome_fail(OUTCOME_USAGE,
                                "--methods takes names such as deposit,balance, at most %d bytes",
                                METHODS_BYTES_MAX);
        }
        at = at[length] == 0 ? NULL : at + length + 1;
    }
    return OUTCOME_OK;
}

static bool is_hex(const char *text, size_t digits)
{
    return strspn(text, "0123456789abcdef") == digits && text[digits] == 0;
}

static bool is_token(const char *text)
{
    const size_t prefix = strlen(RELAY_TOKEN_PREFIX);
    return strncmp(text, RELAY_TOKEN_PREFIX, prefix) == 0 &&
           is_hex(text + prefix, RELAY_TOKEN_DIGITS);
}

/* Splits TOKEN@ADDRESS. */
static enum outcome take_token(const char *word, char token[TOKEN_BYTES], const char **address)
{
    if (strcmp(word, "-") != 0) {
        text_copy(token, TOKEN_BYTES, word);
    } else if (fgets(token, TOKEN_BYTES, stdin) == NULL) {
        token[0] = 0;
    }
    token[strcspn(token, "\r\n")] = 0;
    char *rest = token;
    if (!is_token(strsep(&rest, "@")) || rest == NULL) {
        return outcome_fail(OUTCOME_USAGE,
                            "that is no token; give the whole line that `object grant` printed");
    }
    *address = rest;
    return OUTCOME_OK;
}

static void format_address(const uint8_t host[4], uint16_t port, char text[ADDRESS_BYTES])
{
    (void)snprintf(text, ADDRESS_BYTES, "%u.%u.%u.%u:%u", host[0], host[1], host[2], host[3], port);
}

/* The address as the world sees it: 127.0.0.1 means this machine. */
static enum outcome take_address(const struct cluster *cluster, const char *given,
                                 char address[ADDRESS_BYTES])
{
    uint8_t host[4];
    uint64_t port = RELAY_PORT;
    char *rest = address;
    text_copy(address, ADDRESS_BYTES, given);
    if (strlen(given) >= ADDRESS_BYTES || inet_pton(AF_INET, strsep(&rest, ":"), host) != 1 ||
        (rest != NULL && !parse_number(rest, 1, UINT16_MAX, &port))) {
        return outcome_fail(OUTCOME_USAGE,
                            "the address must be IPV4[:PORT], such as 192.0.2.100:%d", RELAY_PORT);
    }
    if (host[0] == IN_LOOPBACKNET && placement_of(cluster)->has_world_address) {
        return outcome_fail(OUTCOME_FAILED,
                            "a cluster on hosts cannot reach %s on this machine; forward a "
                            "reachable port to that, and name it with --address",
                            given);
    }
    format_address(host[0] == IN_LOOPBACKNET ? private_gateway_address : host, (uint16_t)port,
                   address);
    return OUTCOME_OK;
}

/* --- Grants --- */

/* A local cluster is reached through a persistent forward. False: it has none. */
static bool find_own_address(const struct cluster *cluster, struct forward_rule *rule,
                             char address[ADDRESS_BYTES])
{
    struct forward_rules rules = {.count = 0};
    uint8_t host[4] = {127, 0, 0, 1};
    *rule = (struct forward_rule){.target = FORWARD_TO_WORLD, .port = RELAY_PORT};
    if (placement_of(cluster)->has_world_address) {
        cluster_world_address(cluster, host);
        format_address(host, RELAY_PORT, address);
        return true;
    }
    (void)forward_rules_read(FORWARDS_FILE, &rules); /* opening a forward reports a damaged file */
    for (unsigned at = 0; at < rules.count; at++) {
        if (forward_rule_matches(&rules.all[at], rule) && rules.all[at].listen[0] == 0) {
            *rule = rules.all[at];
        }
    }
    format_address(host, rule->host_port, address);
    return rule->host_port != 0;
}

static enum outcome print_token(struct cluster *cluster, const char *token)
{
    struct forward_rule rule;
    char address[ADDRESS_BYTES];
    (void)find_own_address(cluster, &rule, address);
    if (!placement_of(cluster)->has_world_address) {
        TRY(forward_keep(cluster, &rule));
        (void)find_own_address(cluster, &rule, address);
    }
    return printf("%s@%s\n", token, address) > 0 && fflush(stdout) == 0
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED, "cannot print the token: %s", strerror(errno));
}

static enum outcome grant_command(struct cluster *cluster, const struct arguments *arguments)
{
    const char *what = arguments->command->name;
    char path[PATH_MAX];
    json_t *names, *grant;
    TRY(take_path(arguments, path));
    TRY(take_methods(arguments_option(arguments, &methods_option), &names));
    TRY(relay_install(cluster, what));
    TRY(relay_ask(cluster, what, "grant", json_pack("{ss so*}", "path", path, "methods", names),
                  &grant));
    const char *id = member_text(grant, "id"), *token = member_text(grant, "token");
    if (!is_hex(id, RELAY_ID_DIGITS) || !is_token(token)) {
        return outcome_fail(OUTCOME_FAILED, "the relay in the world returned no token");
    }
    if (print_token(cluster, token) != OUTCOME_OK) {
        TRY(relay_ask(cluster, what, "revoke", json_pack("{s[s]}", "ids", id), &grant));
        return OUTCOME_FAILED;
    }
    progress("to revoke it: %s object revoke %s %s", command_name(), cluster->shown, id);
    return OUTCOME_OK;
}

static enum outcome revoke_command(struct cluster *cluster, const struct arguments *arguments)
{
    const char *id = arguments_word(arguments, 1);
    json_t *revoked = NULL;
    if (is_hex(id, RELAY_ID_DIGITS)) {
        TRY(relay_ask(cluster, arguments->command->name, "revoke", json_pack("{s[s]}", "ids", id),
                      &revoked));
    }
    if (json_array_size(revoked) == 0) {
        return outcome_fail(OUTCOME_NOT_FOUND,
                            "no grant has that ID; to list them: %s object links %s",
                            command_name(), cluster->shown);
    }
    return OUTCOME_OK;
}

/* --- Links --- */

static enum outcome link_command(struct cluster *cluster, const struct arguments *arguments)
{
    const char *what = arguments->command->name, *given = NULL;
    char path[PATH_MAX], token[TOKEN_BYTES] = "", address[ADDRESS_BYTES];
    json_t *result;
    TRY(take_path(arguments, path));
    if (arguments_word(arguments, 2) != NULL) {
        TRY(take_token(arguments_word(arguments, 2), token, &given));
    }
    if (arguments_has(arguments, &address_option)) {
        given = arguments_option(arguments, &address_option);
    }
    if (given == NULL) {
        return outcome_fail(OUTCOME_USAGE,
                            "give a TOKEN, or the new --address of an existing link");
    }
    TRY(take_address(cluster, given, address));
    TRY(relay_install(cluster, what));
    TRY(relay_ask(cluster, what, "link",
                  json_pack("{ss ss ss}", "path", path, "token", token, "address", address),
                  &result));
    return result != NULL ? OUTCOME_OK
                          : outcome_fail(OUTCOME_FAILED, "the world cannot run " RELAY_PROGRAM);
}

static enum outcome unlink_command(struct cluster *cluster, const struct arguments *arguments)
{
    char path[PATH_MAX];
    json_t *result;
    TRY(take_path(arguments, path));
    TRY(relay_ask(cluster, arguments->command->name, "unlink", json_pack("{ss}", "path", path),
                  &result));
    return result != NULL ? OUTCOME_OK
                          : outcome_fail(OUTCOME_NOT_FOUND, "%s has no links", cluster->shown);
}

/* --- Listing --- */

static void print_cell(const char *before, const char *text, int width)
{
    char line[4 * CELL_CHARACTERS_MAX + 1] = "";
    if (text != NULL) {
        (void)plain_line(line, CELL_CHARACTERS_MAX, text, strlen(text));
        printf("%s%-*s", before, width, line);
    }
}

static void print_rows(const json_t *rows, const char *kind, const char *id_key)
{
    for (size_t at = 0; at < json_array_size(rows); at++) {
        const json_t *row = json_array_get(rows, at), *name;
        print_cell(kind, member_text(row, id_key), RELAY_ID_DIGITS);
        print_cell("  ", member_text(row, "state"), (int)strlen("connecting"));
        print_cell("  ", member_text(row, "path"), 0);
        print_cell(" -> ", member_optional(row, "address"), 0);
        for (size_t i = 0; (name = member_item(row, "methods", i)) != NULL; i++) {
            print_cell(i == 0 ? ", only " : ",", json_string_value(name), 0);
        }
        print_cell(": ", member_optional(row, "problem"), 0);
        printf("\n");
    }
}

static enum outcome links_command(struct cluster *cluster, const struct arguments *arguments)
{
    struct forward_rule rule;
    char address[ADDRESS_BYTES];
    json_t *result;
    TRY(relay_ask(cluster, arguments->command->name, "list", json_object(), &result));
    const bool has_address = find_own_address(cluster, &rule, address);
    json_t *grants = json_array(), *links = json_array();
    json_array_extend(grants, json_object_get(result, "grants"));
    json_array_extend(links, json_object_get(result, "links"));
    json_t *all = json_pack("{ss? so so}", "address", has_address ? address : NULL, "grants",
                            grants, "links", links);
    if (arguments_want_json(arguments)) {
        json_print_document(all);
        return OUTCOME_OK;
    }
    printf("kind   grant             state       path\n");
    print_rows(grants, "grant  ", "id");
    print_rows(links, "link   ", "grant");
    if (json_array_size(grants) > 0 && has_address) {
        printf("links reach this cluster at %s\n", address);
    } else if (json_array_size(grants) > 0) {
        printf("links cannot reach this cluster; run: %s forward %s LOCAL:%d\n", command_name(),
               cluster->shown, RELAY_PORT);
    }
    json_decref(all);
    return OUTCOME_OK;
}

const struct command cmd_object_grant = {
    .name = "object grant",
    .form = "DIR PATH [OPTIONS]",
    .summary = "print a token with which another cluster can call an object",
    .details = "PATH is an object's socket in the world. Keep the token secret, and give it to "
               "`object link`. A local cluster gets a persistent port forward for its grants.",
    .options = {&methods_option},
    .example = "object grant demo /ledger --methods record,totals",
    .needs = NEEDS_LINUX,
    .with = grant_command,
};

const struct command cmd_object_revoke = {
    .name = "object revoke",
    .form = "DIR GRANT",
    .summary = "end a grant, with all references obtained through it",
    .details = "GRANT is an ID from `object links`.",
    .example = "object revoke demo 5f0c2a9e41d7b386",
    .with = revoke_command,
};

const struct command cmd_object_link = {
    .name = "object link",
    .form = "DIR PATH [TOKEN] [OPTIONS]",
    .summary = "give an object of another cluster a name in this one",
    .details = "Tests TOKEN, and creates the socket PATH. TOKEN is from `object grant`; - reads it "
               "from standard input. Without it, --address changes an existing link. Each call "
               "runs exactly once through failovers and power failures of either cluster.",
    .options = {&address_option},
    .example = "object link demo /ledger -",
    .needs = NEEDS_LINUX,
    .with = link_command,
};

const struct command cmd_object_unlink = {
    .name = "object unlink",
    .form = "DIR PATH",
    .summary = "remove a link to another cluster's object",
    .details = "Calls that are waiting fail. The grant stays valid.",
    .example = "object unlink demo /ledger",
    .with = unlink_command,
};

const struct command cmd_object_links = {
    .name = "object links",
    .form = "DIR [OPTIONS]",
    .summary = "list a cluster's grants and links, with their states",
    .options = {&output_option},
    .example = "object links demo",
    .with = links_command,
};
