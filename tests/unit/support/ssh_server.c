#include "tests/unit/support/ssh_server.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "objects/ssh/authorized.h"

/* --- The host --------------------------------------------------------------------------------- */

uint8_t owner_key[64];
static const uint8_t host_seed[32] = "the host's seed";

/* Stands in for the world's list of keys: one may enter, by any name but "nobody". */
bool authorized_key(const char *login, const uint8_t *key_blob, size_t key_bytes,
                    struct ssh_grant *grant)
{
    (void)grant;
    return key_bytes == 51 && memcmp(key_blob + 19, owner_key + 32, 32) == 0 &&
           strcmp(login, "nobody") != 0;
}

const char authorized_how[] = "Keys stand in root.ssh.authorized_keys.\r\n";

const char *authorized_why_not(const uint8_t *key_blob, size_t key_bytes)
{
    (void)key_blob;
    (void)key_bytes;
    return NULL;
}

struct ssh_seen seen;

static void begin(struct ssh_channel *channel, const char *text, size_t bytes)
{
    seen.begun++;
    seen.channel = channel;
    snprintf(seen.text, sizeof seen.text, "%.*s", (int)bytes, text);
}

static void arrived(struct ssh_channel *channel)
{
    (void)channel;
}

static void writable(struct ssh_channel *channel)
{
    (void)channel;
    seen.writable++;
}

static void interrupted(struct ssh_channel *channel)
{
    (void)channel;
    seen.interrupted++;
}

static void gone(struct ssh_channel *channel)
{
    (void)channel;
    seen.gone++;
}

static void *reserve(void *owner, size_t bytes, bool sure)
{
    (void)owner, (void)sure;
    if (seen.refuses_memory)
        return NULL;
    seen.reserved++;
    return aligned_alloc(16, (bytes + 15) / 16 * 16);
}

static void release(void *memory)
{
    seen.reserved--;
    free(memory);
}

static void due(void *owner)
{
    (void)owner;
}

static const struct ssh_service service = {.begin = begin,
                                           .arrived = arrived,
                                           .writable = writable,
                                           .interrupted = interrupted,
                                           .gone = gone};
static const struct ssh_host host = {.shell = &service,
                                     .command = &service,
                                     .handler = &service,
                                     .reserve = reserve,
                                     .release = release,
                                     .due = due};

/* --- A client that has come so far ------------------------------------------------------------ */

struct ssh *server;
struct ssh_client client;

int ssh_set_up(void **state)
{
    uint8_t public_key[32];
    (void)state;
    memset(&seen, 0, sizeof seen);
    crypto_sign_keypair(public_key, owner_key);
    server =
        ssh_begin(aligned_alloc(16, (ssh_memory_bytes() + 15) / 16 * 16), &host, host_seed, NULL);
    return 0;
}

int ssh_tear_down(void **state)
{
    (void)state;
    ssh_forget(server);
    free(server);
    return seen.reserved == 0 ? 0 : -1;
}

void log_in(void)
{
    ssh_client_begin(&client, server, CLIENT_CURVE, CIPHER_CHACHA20, true);
    assert_true(ssh_client_log_in(&client, "work", owner_key));
}

struct wire_reader expect_message(enum message message)
{
    struct wire_text text;
    assert_true(ssh_client_next(&client, &text));
    assert_int_equal(text.at[0], message);
    return wire_reader(text.at + 1, text.bytes - 1);
}

void expect_nothing(void)
{
    struct wire_text text;
    assert_false(ssh_client_next(&client, &text));
}

void expect_end(const char *words)
{
    struct wire_reader reader = expect_message(MESSAGE_DISCONNECT);
    char sentence[256] = "";
    (void)wire_take_number(&reader);
    struct wire_text text = wire_take_text(&reader);
    assert_true(text.bytes < sizeof sentence);
    memcpy(sentence, text.at, text.bytes);
    assert_non_null(strstr(sentence, words));
    assert_true(ssh_is_over(server));
}

static uint8_t buffer[SSH_PACKET_BYTES_MAX];

void send_message(const struct wire_writer *writer)
{
    assert_false(writer->full);
    ssh_client_send(&client, buffer, (size_t)(writer->at - buffer));
}

struct wire_writer begin_message(enum message kind)
{
    return ssh_client_message(buffer, sizeof buffer, kind);
}

void ask_for_channel(uint32_t window, uint32_t packet)
{
    struct wire_writer writer = begin_message(MESSAGE_CHANNEL_OPEN);
    wire_put_word(&writer, "session");
    wire_put_number(&writer, 7);
    wire_put_number(&writer, window);
    wire_put_number(&writer, packet);
    send_message(&writer);
}

uint32_t open_channel(uint32_t window, uint32_t packet)
{
    ask_for_channel(window, packet);
    struct wire_reader reader = expect_message(MESSAGE_CHANNEL_OPENED);
    assert_int_equal(wire_take_number(&reader), 7);
    return wire_take_number(&reader);
}
