#include "objects/ssh/authorized_line.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include <sodium.h>

#include "objects/ssh/signature.h"
#include "objects/ssh/ssh.h"

struct part {
    const char *at;
    size_t bytes;
};

static bool is_blank(char character)
{
    return character == ' ' || character == '\t' || character == '\r';
}

/* The next word. Blanks between quotes are part of it, as in options. */
static struct part take_word(struct part *line)
{
    while (line->bytes > 0 && is_blank(*line->at)) {
        line->at++;
        line->bytes--;
    }
    struct part word = {line->at, 0};
    for (bool quoted = false; line->bytes > 0 && (quoted || !is_blank(*line->at));) {
        bool escaped = quoted && *line->at == '\\' && line->bytes > 1 && line->at[1] == '"';
        quoted = !escaped && *line->at == '"' ? !quoted : quoted;
        size_t step = escaped ? 2 : 1;
        word.bytes += step;
        line->at += step;
        line->bytes -= step;
    }
    return word;
}

/* Does the key say itself that it is of that type? */
static bool has_type(const uint8_t *key, size_t key_bytes, struct part type)
{
    return key_bytes >= 4 + type.bytes && key[0] == 0 && key[1] == 0 &&
           (size_t)(key[2] << 8 | key[3]) == type.bytes &&
           memcmp(key + 4, type.at, type.bytes) == 0;
}

/* The key that is written behind its type; 0 bytes: it is damaged. */
static size_t take_key(struct part *rest, struct part type, uint8_t *key, size_t bytes_max)
{
    struct part text = take_word(rest);
    size_t bytes;
    if (text.bytes == 0 || sodium_base642bin(key, bytes_max, text.at, text.bytes, NULL, &bytes,
                                             NULL, sodium_base64_VARIANT_ORIGINAL) != 0)
        return 0;
    return has_type(key, bytes, type) ? bytes : 0;
}

/* --- Options, as sshd(8) has them ------------------------------------------------------------- */

/* Take `word`, which has no capitals, off the beginning, which may have some. */
static bool skip(struct part *options, const char *word)
{
    size_t bytes = strlen(word);
    if (options->bytes < bytes)
        return false;
    for (size_t i = 0; i < bytes; i++) {
        char got = options->at[i];
        if ((got >= 'A' && got <= 'Z' ? got - 'A' + 'a' : got) != word[i])
            return false;
    }
    options->at += bytes;
    options->bytes -= bytes;
    return true;
}

/* Up to the quote that ends it. */
static bool take_command(struct part *options, struct ssh_grant *grant)
{
    if (grant->has_command)
        return false;
    grant->has_command = true;
    for (size_t bytes = 0; !skip(options, "\""); bytes++) {
        if (options->bytes == 0 || *options->at == 0 || bytes == SSH_COMMAND_BYTES_MAX)
            return false;
        if (skip(options, "\\\"")) {
            grant->command[bytes] = '"';
        } else {
            grant->command[bytes] = *options->at++;
            options->bytes--;
        }
    }
    return true;
}

/* In the form that struct ssh_grant has them. */
struct permits {
    char text[SSH_COMMAND_BYTES_MAX];
    size_t bytes;
};

static bool is_port(const char *text)
{
    size_t digits = strspn(text, "0123456789");
    return digits > 0 && text[digits] == 0 && text[0] != '0' &&
           (digits < 5 || (digits == 5 && strcmp(text, "65535") <= 0));
}

/* HOST:PORT up to the quote that ends it; to listen, PORT alone will do. */
static bool take_permit(struct part *options, char kind, struct permits *permits)
{
    char value[sizeof permits->text] = "";
    for (size_t bytes = 0; !skip(options, "\""); bytes++, options->bytes--) {
        if (options->bytes == 0 || *options->at == 0 || bytes == sizeof value - 1)
            return false;
        value[bytes] = *options->at++;
    }
    char *colon = strrchr(value, ':');
    const char *host = colon == NULL ? "*" : value, *port = colon == NULL ? value : colon + 1;
    if (colon != NULL) {
        bool has_brackets = value[0] == '[' && colon[-1] == ']';
        host += has_brackets;
        *(colon - has_brackets) = 0;
    }
    if ((colon == NULL && kind != SSH_PERMIT_LISTEN) ||
        (strcmp(host, "*") != 0 && host[strcspn(host, "*?[]\\")] != 0) ||
        (strcmp(port, "*") != 0 && !is_port(port)))
        return false;
    size_t room = sizeof permits->text - permits->bytes;
    int bytes = snprintf(permits->text + permits->bytes, room, "%c%s:%s", kind, host, port);
    permits->bytes += (size_t)bytes + 1;
    return (size_t)bytes < room;
}

static bool take_option(struct part *options, struct ssh_grant *grant, struct permits *permits)
{
    if (skip(options, "permitopen=\""))
        return take_permit(options, SSH_PERMIT_OPEN, permits);
    if (skip(options, "permitlisten=\""))
        return take_permit(options, SSH_PERMIT_LISTEN, permits);
    if (skip(options, "command=\""))
        return take_command(options, grant);
    if (skip(options, "restrict")) {
        grant->no_terminal = grant->no_forwarding = grant->no_agent = true;
        return true;
    }
    bool forbids = skip(options, "no-");
    if (skip(options, "pty"))
        grant->no_terminal = forbids;
    else if (skip(options, "port-forwarding"))
        grant->no_forwarding = forbids;
    else if (skip(options, "agent-forwarding"))
        grant->no_agent = forbids;
    else /* nobody gets these */
        return skip(options, "x11-forwarding") || skip(options, "user-rc");
    return true;
}

static bool take_options(struct part options, struct ssh_grant *grant)
{
    struct permits permits = {.bytes = 0};
    do {
        if (!take_option(&options, grant, &permits))
            return false;
    } while (skip(&options, ","));
    size_t used = strlen(grant->command) + 1;
    if (options.bytes != 0 || permits.bytes > sizeof grant->command - used)
        return false;
    memcpy(grant->command + used, permits.text, permits.bytes);
    return true;
}

/* --- Lines ------------------------------------------------------------------------------------ */

enum status authorized_line_parse_options(const char *line, size_t bytes, uint8_t *key,
                                          size_t *key_bytes, struct ssh_grant *grant,
                                          const char **why)
{
    struct part rest = {line, bytes};
    struct part type = take_word(&rest), options = {line, 0};
    *key_bytes = 0;
    if (type.bytes == 0 || type.at[0] == '#')
        return STATUS_EMPTY;
    if (!signature_key_type_known(type.at, type.bytes)) {
        options = type;
        type = take_word(&rest);
    }
    if (!signature_key_type_known(type.at, type.bytes)) {
        *why = "it has no type of key that is known here (ssh-ed25519, ssh-rsa, ecdsa-sha2-..., "
               "sk-...)";
        return STATUS_UNSUPPORTED;
    }
    *key_bytes = take_key(&rest, type, key, bytes);
    if (*key_bytes == 0) {
        *why = "the key is damaged: was it copied whole?";
        return STATUS_INVALID;
    }
    if (!signature_key_valid(key, *key_bytes)) {
        *why = "the key is damaged, or too short to be safe (RSA: 2048 bits at least)";
        return STATUS_UNSUPPORTED;
    }
    if (options.bytes > 0 && grant == NULL) {
        *why = "it has options before the key, and none are supported here";
        return STATUS_UNSUPPORTED;
    }
    if (options.bytes > 0 && !take_options(options, grant)) {
        *why = "it has an option that is not enforced here, malformed or too long; these are: "
               "command, restrict, pty, port-forwarding, agent-forwarding, permitopen, "
               "permitlisten, no-...";
        return STATUS_UNSUPPORTED;
    }
    return STATUS_OK;
}
