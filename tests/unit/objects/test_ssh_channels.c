/* objects/ssh/ssh.h: what a client that has logged in gets, also while keys are renewed. */
#include <stdlib.h>
#include <string.h>

#include "tests/unit/support/random_set_up.h"
#include "tests/unit/support/ssh_server.h"
#include "tests/unit/support/test.h"

static struct wire_writer request(uint32_t number, const char *kind, bool wants_answer)
{
    struct wire_writer writer = begin_message(MESSAGE_CHANNEL_REQUEST);
    wire_put_number(&writer, number);
    wire_put_word(&writer, kind);
    wire_put_byte(&writer, wants_answer);
    return writer;
}

static uint32_t open_shell(uint32_t window, uint32_t packet)
{
    uint32_t number = open_channel(window, packet);
    struct wire_writer writer = request(number, "shell", true);
    send_message(&writer);
    (void)expect_message(MESSAGE_CHANNEL_SUCCESS);
    return number;
}

static void send_data(uint32_t number, const void *data, size_t bytes)
{
    struct wire_writer writer = begin_message(MESSAGE_CHANNEL_DATA);
    wire_put_number(&writer, number);
    wire_put_text(&writer, data, bytes);
    send_message(&writer);
}

static void send_number(enum message kind, uint32_t number)
{
    struct wire_writer writer = begin_message(kind);
    wire_put_number(&writer, number);
    send_message(&writer);
}

TEST(test_command_and_login_name_reach_the_service, ssh_set_up, ssh_tear_down)
{
    log_in();
    uint32_t number = open_channel(100, 100);
    struct wire_writer writer = request(number, "exec", true);
    wire_put_word(&writer, "6 * 7");
    send_message(&writer);
    (void)expect_message(MESSAGE_CHANNEL_SUCCESS);
    assert_string_equal(seen.text, "6 * 7");
    assert_string_equal(ssh_channel_login(seen.channel), "work");
    writer = request(number, "exec", true);
    wire_put_word(&writer, "again");
    send_message(&writer);
    (void)expect_message(MESSAGE_CHANNEL_FAILURE);
    assert_int_equal(seen.begun, 1);
}

static uint8_t pattern(size_t at)
{
    return (uint8_t)(at * 7 + at / 251);
}

/* A part of the input always waits, so that it lies across the ring's end now and then. */
TEST(test_input_is_kept_until_it_is_taken, ssh_set_up, ssh_tear_down)
{
    log_in();
    uint32_t number = open_shell(1000, 1000);
    uint8_t data[10000];
    struct wire_text text;
    size_t sent = 0, taken = 0, allowed = SSH_WINDOW_BYTES;
    while (sent < 20 * sizeof data) {
        for (size_t i = 0; i < sizeof data; i++)
            data[i] = pattern(sent + i);
        send_data(number, data, sizeof data);
        sent += sizeof data;
        size_t bytes = sent - taken - 777;
        assert_int_equal(ssh_channel_peek(seen.channel, 777, data, sizeof data), bytes);
        assert_int_equal(data[5], pattern(taken + 777 + 5));
        assert_int_equal(ssh_channel_peek(seen.channel, 0, data, bytes), bytes);
        for (size_t i = 0; i < bytes; i++)
            assert_int_equal(data[i], pattern(taken + i));
        ssh_channel_take(seen.channel, bytes);
        taken += bytes;
        ssh_sent(server, 0);
        while (ssh_client_next(&client, &text)) {
            assert_int_equal(text.at[0], MESSAGE_CHANNEL_WINDOW);
            allowed += wire_load(text.at + 5);
        }
        assert_in_range(allowed, sent + sizeof data, taken + SSH_WINDOW_BYTES);
    }
    assert_false(ssh_is_over(server));
}

TEST(test_input_beyond_the_window_ends, ssh_set_up, ssh_tear_down)
{
    log_in();
    uint32_t number = open_shell(1000, 1000);
    static uint8_t data[SSH_WINDOW_BYTES];
    send_data(number, data, sizeof data);
    assert_false(ssh_is_over(server));
    send_data(number, data, 1);
    expect_end("more than a channel takes");
}

TEST(test_output_keeps_to_the_clients_window_and_packets, ssh_set_up, ssh_tear_down)
{
    log_in();
    uint32_t number = open_shell(250, 100);
    char text[400];
    memset(text, 'x', sizeof text);
    assert_int_equal(ssh_channel_write(seen.channel, SSH_OUTPUT, text, sizeof text), 250);
    size_t total = 0;
    for (int i = 0; i < 3; i++) {
        struct wire_reader reader = expect_message(MESSAGE_CHANNEL_DATA);
        assert_int_equal(wire_take_number(&reader), 7);
        size_t bytes = wire_take_text(&reader).bytes;
        assert_in_range(bytes, 1, 100);
        total += bytes;
    }
    assert_int_equal(total, 250);
    expect_nothing();
    seen.writable = 0;
    struct wire_writer writer = begin_message(MESSAGE_CHANNEL_WINDOW);
    wire_put_number(&writer, number);
    wire_put_number(&writer, 10);
    send_message(&writer);
    assert_true(seen.writable > 0);
    assert_int_equal(ssh_channel_write(seen.channel, SSH_ERRORS, text, sizeof text), 10);
    (void)expect_message(MESSAGE_CHANNEL_ERRORS);
}

/* Write numbered bytes until `total`, while the client reads, and asks for new keys now and then. */
TEST(test_output_amid_new_keys_comes_whole, ssh_set_up, ssh_tear_down)
{
    log_in();
    (void)open_shell(UINT32_MAX, 32768);
    uint8_t piece[5000];
    size_t written = 0, read = 0, total = 600000;
    struct wire_text text;
    for (unsigned round = 0; read < total; round++) {
        for (size_t i = 0; i < sizeof piece; i++)
            piece[i] = (uint8_t)((written + i) * 31 >> 3);
        size_t left = total - written < sizeof piece ? total - written : sizeof piece;
        written += ssh_channel_write(seen.channel, SSH_OUTPUT, piece, left);
        if (round % 17 == 5)
            ssh_client_renew_keys(&client);
        if (round % 31 == 9) { /* the server's turn to ask */
            server->out.packets = SSH_KEY_PACKETS_MAX;
            ssh_sent(server, 0);
            assert_int_equal(server->exchange, EXCHANGE_ASKED);
            assert_int_equal(ssh_channel_room(seen.channel), 0);
            ssh_client_renew_keys(&client);
        }
        while (round % 3 == 0 && ssh_client_next(&client, &text)) {
            if (text.at[0] != MESSAGE_CHANNEL_DATA)
                continue;
            for (size_t i = 9; i < text.bytes; i++, read++)
                assert_int_equal(text.at[i], (uint8_t)(read * 31 >> 3));
        }
    }
    assert_int_equal(read, total);
    assert_false(ssh_is_over(server));
}

TEST(test_answers_wait_while_keys_are_renewed, ssh_set_up, ssh_tear_down)
{
    log_in();
    uint32_t number = open_shell(1000, 1000);
    server->out.packets = SSH_KEY_PACKETS_MAX;
    ssh_sent(server, 0);
    for (int i = 0; i < 50; i++) { /* sent before the client has seen that the server asks */
        struct wire_writer writer = request(number, "env", true);
        send_message(&writer);
    }
    ssh_client_renew_keys(&client);
    for (int i = 0; i < 50; i++)
        (void)expect_message(MESSAGE_CHANNEL_FAILURE);
    expect_nothing();
}

TEST(test_requests_without_end_amid_new_keys_end, ssh_set_up, ssh_tear_down)
{
    log_in();
    uint32_t number = open_shell(1000, 1000);
    server->out.packets = SSH_KEY_PACKETS_MAX;
    ssh_sent(server, 0);
    for (int i = 0; i < 2000 && !ssh_is_over(server); i++) {
        struct wire_writer writer = request(number, "env", true);
        send_message(&writer);
    }
    (void)expect_message(MESSAGE_KEXINIT);
    expect_end("too many requests");
}

TEST(test_client_that_reads_nothing_is_not_listened_to, ssh_set_up, ssh_tear_down)
{
    log_in();
    uint8_t packet[128], question[32];
    struct wire_writer writer =
        ssh_client_message(question, sizeof question, MESSAGE_GLOBAL_REQUEST);
    wire_put_word(&writer, "keepalive");
    wire_put_byte(&writer, 1);
    size_t asked = 0, taken, bytes;
    do {
        bytes = ssh_client_seal(&client, question, (size_t)(writer.at - question), packet);
        taken = ssh_receive(server, packet, bytes);
        asked++;
        assert_true(asked < 5000);
    } while (taken == bytes);
    /* Once it reads, the rest is taken, and each question is answered. */
    for (size_t answered = 0; answered < asked; answered++) {
        (void)expect_message(MESSAGE_REQUEST_FAILURE);
        if (taken < bytes)
            taken += ssh_receive(server, packet + taken, bytes - taken);
    }
    assert_int_equal(taken, bytes);
    expect_nothing();
}

TEST(test_end_of_a_command_has_its_status, ssh_set_up, ssh_tear_down)
{
    log_in();
    uint32_t number = open_shell(1000, 1000);
    (void)ssh_channel_write(seen.channel, SSH_OUTPUT, "last", 4);
    ssh_channel_close(seen.channel, 3);
    ssh_sent(server, 0);
    (void)expect_message(MESSAGE_CHANNEL_DATA);
    struct wire_reader reader = expect_message(MESSAGE_CHANNEL_REQUEST);
    (void)wire_take_number(&reader);
    assert_true(wire_is(wire_take_text(&reader), "exit-status"));
    assert_false(wire_take_flag(&reader));
    assert_int_equal(wire_take_number(&reader), 3);
    (void)expect_message(MESSAGE_CHANNEL_EOF);
    (void)expect_message(MESSAGE_CHANNEL_CLOSE);
    assert_int_equal(seen.reserved, 1);
    send_data(number, "late", 4);
    send_number(MESSAGE_CHANNEL_CLOSE, number);
    assert_int_equal(seen.reserved, 0);
    assert_int_equal(seen.gone, 0);
    expect_nothing();
}

/* PuTTY asks such things amid output, and ends the connection for an answer that comes too late. */
TEST(test_request_behind_the_end_is_not_answered, ssh_set_up, ssh_tear_down)
{
    log_in();
    uint32_t number = open_shell(1000, 1000);
    ssh_channel_close(seen.channel, 0);
    ssh_sent(server, 0);
    struct wire_text text;
    while (ssh_client_next(&client, &text))
        continue;
    assert_int_equal(text.at[0], MESSAGE_CHANNEL_CLOSE);
    static const char *const kinds[] = {"winadj@putty.projects.tartarus.org", "window-change",
                                        "signal", "shell", "exec"};
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        struct wire_writer writer = request(number, kinds[i], true);
        send_message(&writer);
    }
    expect_nothing();
    send_number(MESSAGE_CHANNEL_CLOSE, number);
    expect_nothing();
    assert_false(ssh_is_over(server));
}

TEST(test_refused_shell_says_why, ssh_set_up, ssh_tear_down)
{
    log_in();
    (void)open_shell(1000, 1000);
    ssh_channel_refuse(seen.channel, "no such session");
    ssh_sent(server, 0);
    struct wire_reader reader = expect_message(MESSAGE_CHANNEL_ERRORS);
    (void)wire_take_number(&reader);
    (void)wire_take_number(&reader);
    assert_true(wire_is(wire_take_text(&reader), "no such session\n"));
    (void)expect_message(MESSAGE_CHANNEL_REQUEST);
}

TEST(test_channel_that_the_client_closes_is_gone, ssh_set_up, ssh_tear_down)
{
    log_in();
    uint32_t number = open_shell(1000, 1000);
    send_number(MESSAGE_CHANNEL_CLOSE, number);
    (void)expect_message(MESSAGE_CHANNEL_CLOSE);
    assert_int_equal(seen.gone, 1);
    assert_int_equal(seen.reserved, 0);
    send_data(number, "late", 4);
    expect_end("a channel that there is not");
}

TEST(test_channels_are_bounded, ssh_set_up, ssh_tear_down)
{
    log_in();
    for (int i = 0; i < SSH_CHANNELS_MAX; i++)
        (void)open_channel(1000, 1000);
    ask_for_channel(1000, 1000);
    (void)expect_message(MESSAGE_CHANNEL_OPEN_FAILURE);
    send_number(MESSAGE_CHANNEL_CLOSE, 5);
    (void)expect_message(MESSAGE_CHANNEL_CLOSE);
    seen.refuses_memory = true;
    ask_for_channel(1000, 1000);
    (void)expect_message(MESSAGE_CHANNEL_OPEN_FAILURE);
    seen.refuses_memory = false;
    assert_int_equal(open_channel(1000, 1000), 5);
}

TEST(test_channels_that_write_without_end_take_turns, ssh_set_up, ssh_tear_down)
{
    static char text[8000];
    log_in();
    (void)open_shell(UINT32_MAX, 32768);
    struct ssh_channel *greedy = seen.channel, *modest;
    (void)open_shell(UINT32_MAX, 32768);
    modest = seen.channel;
    size_t greedily = 0, modestly = 0;
    for (int i = 0; i < 500; i++) {
        while (ssh_channel_write(greedy, SSH_OUTPUT, text, sizeof text) == sizeof text)
            greedily += sizeof text;
        modestly += ssh_channel_write(modest, SSH_OUTPUT, text, 100);
        size_t bytes;
        (void)ssh_output(server, &bytes);
        ssh_sent(server, bytes < 1460 ? bytes : 1460);
    }
    assert_true(greedily > 0);
    assert_true(modestly >= 100 * 100);
}

static void ask_for_way(const char *address, uint32_t port)
{
    struct wire_writer writer = begin_message(MESSAGE_CHANNEL_OPEN);
    wire_put_word(&writer, "direct-tcpip");
    wire_put_number(&writer, 7);
    wire_put_number(&writer, 1000);
    wire_put_number(&writer, 1000);
    wire_put_word(&writer, address);
    wire_put_number(&writer, port);
    wire_put_word(&writer, "127.0.0.1");
    wire_put_number(&writer, 4711);
    send_message(&writer);
}

TEST(test_way_is_open_when_its_service_says_so, ssh_set_up, ssh_tear_down)
{
    log_in();
    ask_for_way("localhost", 8080);
    expect_nothing();
    assert_string_equal(seen.text, "localhost");
    assert_int_equal(ssh_channel_port(seen.channel), 8080);
    assert_int_equal(ssh_channel_room(seen.channel), 0);
    ssh_channel_accept(seen.channel);
    (void)expect_message(MESSAGE_CHANNEL_OPENED);
    ask_for_way("localhost", 8081);
    ssh_channel_refuse(seen.channel, "nobody listens");
    (void)expect_message(MESSAGE_CHANNEL_OPEN_FAILURE);
    assert_int_equal(seen.reserved, 1);
}

TEST(test_signal_interrupts, ssh_set_up, ssh_tear_down)
{
    log_in();
    uint32_t number = open_shell(1000, 1000);
    struct wire_writer writer = request(number, "signal", false);
    wire_put_word(&writer, "INT");
    send_message(&writer);
    assert_int_equal(seen.interrupted, 1);
    expect_nothing();
}

TEST(test_a_widened_window_keeps_all_input_in_order, ssh_set_up, ssh_tear_down)
{
    static uint8_t data[SSH_WIDE_WINDOW_BYTES], kept[SSH_WIDE_WINDOW_BYTES];
    const size_t piece = SSH_DATA_BYTES_MAX;
    for (size_t i = 0; i < sizeof data; i++)
        data[i] = pattern(i);
    log_in();
    uint32_t number = open_shell(1000, 1000);
    send_data(number, kept, 100);
    send_data(number, data, piece);
    ssh_channel_take(seen.channel, 100);
    ssh_channel_widen(seen.channel);
    ssh_sent(server, 0);
    (void)expect_message(MESSAGE_CHANNEL_WINDOW);
    for (size_t at = piece; at < sizeof data; at += piece)
        send_data(number, data + at, piece);
    assert_int_equal(ssh_channel_peek(seen.channel, 0, kept, sizeof kept), sizeof kept);
    assert_memory_equal(kept, data, sizeof data);
    send_data(number, data, 1);
    expect_end("more than a channel takes");
}

int main(void)
{
    return tests_run(test_random_set_up, NULL);
}
