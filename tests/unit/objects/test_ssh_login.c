/* objects/ssh/ssh.h: how a client comes in: the exchange of keys, and its login. */
#include <stdlib.h>
#include <string.h>

#include "tests/unit/support/random_set_up.h"
#include "tests/unit/support/ssh_server.h"
#include "tests/unit/support/test.h"

/* --- Keys ------------------------------------------------------------------------------------- */

static void come_in(enum client_method method, enum cipher_kind cipher, bool strict)
{
    ssh_client_begin(&client, server, method, cipher, strict);
    (void)expect_message(MESSAGE_EXT_INFO);
    assert_true(ssh_client_log_in(&client, "work", owner_key));
    ssh_client_renew_keys(&client);
    (void)open_channel(100, 100);
    assert_false(ssh_is_over(server));
    (void)ssh_tear_down(NULL);
    (void)ssh_set_up(NULL);
}

TEST(test_keys_are_exchanged_by_each_method, ssh_set_up, ssh_tear_down)
{
    for (enum client_method method = CLIENT_CURVE; method <= CLIENT_MLKEM; method++) {
        come_in(method, CIPHER_CHACHA20, true);
        come_in(method, CIPHER_CHACHA20, false);
    }
}

TEST(test_client_comes_in_by_each_cipher, ssh_set_up, ssh_tear_down)
{
    for (enum cipher_kind cipher = CIPHER_CHACHA20; cipher < CIPHER_KINDS; cipher++) {
        come_in(CLIENT_CURVE, cipher, true);
        come_in(CLIENT_SNTRUP, cipher, false);
    }
}

TEST(test_first_exchange_with_anything_amid_it_ends, ssh_set_up, ssh_tear_down)
{
    ssh_client_greet(&client, server);
    client.strict = true;
    (void)expect_message(MESSAGE_KEXINIT);
    ssh_client_propose(&client);
    struct wire_writer writer = begin_message(MESSAGE_IGNORE);
    wire_put_word(&writer, "");
    send_message(&writer);
    expect_end("during the first key exchange");
}

TEST(test_first_exchange_behind_anything_ends, ssh_set_up, ssh_tear_down)
{
    ssh_client_greet(&client, server);
    client.strict = true;
    (void)expect_message(MESSAGE_KEXINIT);
    struct wire_writer writer = begin_message(MESSAGE_IGNORE);
    wire_put_word(&writer, "");
    send_message(&writer);
    ssh_client_propose(&client);
    expect_end("before the first exchange");
}

TEST(test_altered_packet_ends_the_connection, ssh_set_up, ssh_tear_down)
{
    for (enum cipher_kind cipher = CIPHER_CHACHA20; cipher < CIPHER_KINDS; cipher++) {
        ssh_client_begin(&client, server, CLIENT_CURVE, cipher, true);
        (void)expect_message(MESSAGE_EXT_INFO);
        uint8_t packet[128], text[] = {MESSAGE_IGNORE, 0, 0, 0, 0};
        size_t bytes = ssh_client_seal(&client, text, sizeof text, packet);
        packet[8] ^= 1;
        (void)ssh_receive(server, packet, bytes);
        expect_end("altered");
        (void)ssh_tear_down(NULL);
        (void)ssh_set_up(NULL);
    }
}

TEST(test_request_before_the_login_ends, ssh_set_up, ssh_tear_down)
{
    ssh_client_begin(&client, server, CLIENT_CURVE, CIPHER_CHACHA20, true);
    (void)expect_message(MESSAGE_EXT_INFO);
    ask_for_channel(100, 100);
    expect_end("not logged in");
}

TEST(test_other_protocol_is_told_what_is_spoken_here, ssh_set_up, ssh_tear_down)
{
    assert_int_equal(ssh_receive(server, "GET / HTTP/1.1\r\nHost: x\r\n", 25), 16);
    assert_true(ssh_is_over(server));
}

TEST(test_refusal_without_a_server_is_a_packet_of_its_own, ssh_set_up, ssh_tear_down)
{
    uint8_t text[SSH_REFUSAL_BYTES];
    size_t bytes = ssh_write_refusal(text, "no room"), greeting = strlen(ssh_greeting) + 2;
    assert_in_range(bytes, greeting + 16, sizeof text);
    assert_int_equal(wire_load(text + greeting), bytes - greeting - 4);
    assert_int_equal((bytes - greeting) % 8, 0);
    struct wire_reader reader = wire_reader(text + greeting + 6, bytes - greeting - 6);
    (void)wire_take_number(&reader);
    assert_true(wire_is(wire_take_text(&reader), "no room"));
}

/* --- Login ------------------------------------------------------------------------------------ */

TEST(test_login_with_another_key_or_name_is_refused, ssh_set_up, ssh_tear_down)
{
    uint8_t public_key[32], other_key[64];
    crypto_sign_keypair(public_key, other_key);
    ssh_client_begin(&client, server, CLIENT_CURVE, CIPHER_CHACHA20, true);
    assert_false(ssh_client_log_in(&client, "work", other_key));
    assert_false(ssh_client_log_in(&client, "nobody", owner_key));
    assert_false(ssh_is_logged_in(server));
    assert_true(ssh_client_log_in(&client, "work", owner_key));
    assert_true(ssh_is_logged_in(server));
}

TEST(test_login_signed_by_another_key_is_refused, ssh_set_up, ssh_tear_down)
{
    uint8_t public_key[32], mixed_key[64];
    crypto_sign_keypair(public_key, mixed_key);
    memcpy(mixed_key + 32, owner_key + 32, 32);
    ssh_client_begin(&client, server, CLIENT_CURVE, CIPHER_CHACHA20, true);
    assert_false(ssh_client_log_in(&client, "work", mixed_key));
    assert_false(ssh_is_logged_in(server));
}

static void ask_to_log_in(const char *method)
{
    struct wire_writer writer = begin_message(MESSAGE_LOGIN_REQUEST);
    wire_put_word(&writer, "work");
    wire_put_word(&writer, "ssh-connection");
    wire_put_word(&writer, method);
    wire_put_word(&writer, "");
    wire_put_word(&writer, "");
    send_message(&writer);
}

static void begin_login(void)
{
    ssh_client_begin(&client, server, CLIENT_CURVE, CIPHER_CHACHA20, true);
    (void)expect_message(MESSAGE_EXT_INFO);
    struct wire_writer writer = begin_message(MESSAGE_SERVICE_REQUEST);
    wire_put_word(&writer, "ssh-userauth");
    send_message(&writer);
    (void)expect_message(MESSAGE_SERVICE_ACCEPT);
}

TEST(test_login_is_tried_a_bounded_number_of_times, ssh_set_up, ssh_tear_down)
{
    begin_login();
    for (int i = 0; i < SSH_TRIES_MAX; i++) {
        ask_to_log_in("none");
        (void)expect_message(MESSAGE_LOGIN_FAILURE);
    }
    ask_to_log_in("none");
    expect_end("too many keys");
}

TEST(test_client_without_a_key_is_told_what_to_do, ssh_set_up, ssh_tear_down)
{
    begin_login();
    ask_to_log_in("keyboard-interactive");
    struct wire_reader reader = expect_message(MESSAGE_LOGIN_BANNER);
    assert_true(wire_take_text(&reader).bytes > 20);
    (void)expect_message(MESSAGE_LOGIN_FAILURE);
}

int main(void)
{
    return tests_run(test_random_set_up, NULL);
}
