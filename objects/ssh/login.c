/* User authentication (RFC 4252), by public key only. USERAUTH_FAILURE carries no text, so
 * keyboard-interactive is offered too: a client that falls back to it gets a banner that explains
 * the failure. */
#include <stdio.h>
#include <string.h>

#include "objects/ssh/authorized.h"
#include "objects/ssh/engine.h"
#include "objects/ssh/signature.h"

#define AUTH_METHODS "publickey"
#define AUTH_METHODS_INTERACTIVE "publickey,keyboard-interactive"

static_assert(SSH_KEY_BLOB_BYTES_MAX + 256 <= SSH_REPLY_BYTES_MAX, "a key fits into the answer");

void login_take_service(struct ssh *ssh, struct wire_reader *reader)
{
    struct wire_text service = wire_take_text(reader);
    if (reader->bad || ssh->logged_in || !wire_is(service, "ssh-userauth")) {
        ssh_fail(ssh, "the client asks for a service that there is not");
        return;
    }
    ssh->login_begun = true;
    wire_put_text(message_begin(ssh, MESSAGE_SERVICE_ACCEPT), service.at, service.bytes);
    message_end(ssh);
}

static void refuse(struct ssh *ssh)
{
    struct wire_writer *writer = message_begin(ssh, MESSAGE_LOGIN_FAILURE);
    wire_put_word(writer, ssh->reported_how ? AUTH_METHODS : AUTH_METHODS_INTERACTIVE);
    wire_put_byte(writer, 0);
    message_end(ssh);
}

static void report(struct ssh *ssh, const char *sentence)
{
    struct wire_writer *writer = message_begin(ssh, MESSAGE_LOGIN_BANNER);
    wire_put_word(writer, sentence);
    wire_put_word(writer, "");
    message_end(ssh);
}

static void report_how(struct ssh *ssh)
{
    ssh->reported_how = true;
    report(ssh, authorized_how);
}

/* The key stands in the list, and its line does not count. */
static void report_why_not(struct ssh *ssh, struct wire_text key)
{
    const char *why = authorized_why_not(key.at, key.bytes);
    char sentence[AUTHORIZED_SENTENCE_BYTES_MAX + 32];
    if (why != NULL) {
        (void)snprintf(sentence, sizeof sentence, "Your key may not enter: %s.\r\n", why);
        report(ssh, sentence);
    }
}

/* The signature is of the session's id and the request up to itself. */
static bool is_signed(struct ssh *ssh, struct wire_text request, struct wire_text algorithm,
                      struct wire_text key, struct wire_reader *reader)
{
    size_t bytes = (size_t)(reader->at - request.at), id_bytes = ssh->session_id_bytes;
    struct wire_text signature = wire_take_text(reader);
    if (reader->bad)
        return false;
    uint8_t *message = (uint8_t *)(uintptr_t)request.at - id_bytes - 4;
    wire_store(message, (uint32_t)id_bytes);
    memcpy(message + 4, ssh->session_id, id_bytes);
    return signature_valid(key.at, key.bytes, (const char *)algorithm.at, algorithm.bytes,
                           signature.at, signature.bytes, message, 4 + id_bytes + bytes);
}

static void take_key(struct ssh *ssh, struct wire_text request, struct wire_text login,
                     struct wire_reader *reader)
{
    bool has_signature = wire_take_flag(reader);
    struct wire_text algorithm = wire_take_text(reader), key = wire_take_text(reader);
    char name[SSH_LOGIN_BYTES_MAX + 1] = "";
    struct ssh_grant grant = {.user_shell = NULL};
    memcpy(name, login.at, login.bytes);
    bool may_enter = !reader->bad && key.bytes <= SSH_KEY_BLOB_BYTES_MAX &&
                     signature_algorithm_known((const char *)algorithm.at, algorithm.bytes) &&
                     authorized_key(name, key.at, key.bytes, &grant);
    if (may_enter && !has_signature) {
        struct wire_writer *writer = message_begin(ssh, MESSAGE_LOGIN_KEY_OK);
        wire_put_text(writer, algorithm.at, algorithm.bytes);
        wire_put_text(writer, key.at, key.bytes);
        message_end(ssh);
    } else if (may_enter && is_signed(ssh, request, algorithm, key, reader)) {
        memcpy(ssh->login, name, sizeof name);
        ssh->grant = grant;
        ssh->may_forward_agent = !grant.no_agent;
        ssh->logged_in = true;
        if (ssh->host->logged_in != NULL)
            ssh->host->logged_in(ssh->owner, key.at, key.bytes);
        (void)message_begin(ssh, MESSAGE_LOGIN_SUCCESS);
        message_end(ssh);
    } else {
        if (!reader->bad && !may_enter)
            report_why_not(ssh, key);
        refuse(ssh);
    }
}

void login_take_request(struct ssh *ssh, struct wire_text payload)
{
    struct wire_reader reader = wire_reader(payload.at + 1, payload.bytes - 1);
    struct wire_text login = wire_take_text(&reader), service = wire_take_text(&reader);
    struct wire_text method = wire_take_text(&reader);
    if (ssh->logged_in)
        return; /* as RFC 4252 has it: more of them are ignored */
    if (reader.bad || !ssh->login_begun || !wire_is(service, "ssh-connection")) {
        ssh_fail(ssh, "a login is malformed");
    } else if (login.bytes > SSH_LOGIN_BYTES_MAX || memchr(login.at, 0, login.bytes) != NULL) {
        ssh_refuse(ssh, "the login name is that of a session, and no session has such a name");
    } else if (++ssh->tries > SSH_TRIES_MAX) {
        ssh_refuse(ssh, "too many keys were tried; name the right one: ssh -o IdentitiesOnly=yes "
                        "-i KEY");
    } else if (wire_is(method, "publickey")) {
        take_key(ssh, payload, login, &reader);
    } else {
        if (wire_is(method, "keyboard-interactive") && !ssh->reported_how)
            report_how(ssh);
        refuse(ssh);
    }
}
