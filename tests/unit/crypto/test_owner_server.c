/* The portable server, and binary data on its links. */
#include <stdio.h>
#include <string.h>

#include "tests/unit/support/owner_rig.h"
#include "tests/unit/support/test.h"

#define MS_NS UINT64_C(1000000)
enum { HOME = 1, ELSEWHERE = 2, WITHIN_MS = 700 };

static enum mode { ANSWERS, DEFERS, DECLINES } mode;
static unsigned accepted;
static struct owner_request last;
static uint8_t pattern[OWNER_DATA_BYTES_MAX + 1];

static bool asked(void *context, const struct owner_request *request)
{
    (void)context;
    assert_memory_equal(request->data, pattern, request->data_bytes);
    if (mode == DECLINES) {
        return false;
    }
    accepted++;
    last = *request;
    if (mode == ANSWERS) {
        owner_server_answer_data(rig.server, request->ticket, "ok\n", pattern,
                                 request->wants_data ? OWNER_DATA_BYTES_MAX : 0);
    }
    return true;
}

static int set_up(void **state)
{
    (void)state;
    for (size_t at = 0; at < sizeof pattern; at++) {
        pattern[at] = (uint8_t)(at % 251);
    }
    mode = ANSWERS;
    accepted = 0;
    rig_reset(asked);
    return 0;
}

static struct rig_client *log_in(enum rig_key key)
{
    struct rig_client *client = rig_connect(key, HOME);
    rig_settle();
    assert_true(owner_link_has_data(client->link));
    return client;
}

static enum status try_ask(struct rig_client *client, const char *line, size_t bytes, bool wants)
{
    uint32_t number;
    const struct owner_attachment attachment = {pattern, bytes, wants};
    return owner_link_ask_data(client->link, line, &attachment, WITHIN_MS, &number);
}

static void ask(struct rig_client *client, const char *line, size_t bytes, bool wants)
{
    assert_int_equal(try_ask(client, line, bytes, wants), STATUS_OK);
    rig_settle();
}

static void pass_ms(uint64_t ms)
{
    rig.now_ns += ms * MS_NS;
    rig_settle();
}

/* --- Data --- */

TEST(test_owner_server_data_of_any_size_arrives_in_both_directions, set_up)
{
    static const size_t sizes[] = {0, 1, 8182, 8183, 8184, 2 * 8183, OWNER_DATA_BYTES_MAX};
    struct rig_client *client = log_in(RIG_OWNER);
    client->window = 1460;
    mode = DEFERS;
    for (size_t at = 0; at < sizeof sizes / sizeof sizes[0]; at++) {
        ask(client, "echo", sizes[at], true);
        assert_int_equal(last.data_bytes, sizes[at]);
        owner_server_answer_data(rig.server, last.ticket, "ok\n", pattern + 1, sizes[at]);
        assert_int_equal(client->replies, at + 1);
        assert_int_equal(client->reply.data_bytes, sizes[at]);
        assert_memory_equal(client->reply.data, pattern + 1, sizes[at]);
    }
    assert_int_equal(try_ask(client, "echo", sizeof pattern, false), STATUS_INVALID);
}

TEST(test_owner_server_data_is_encrypted_and_authenticated, set_up)
{
    struct rig_client *client = log_in(RIG_OWNER);
    size_t bytes;
    assert_int_equal(try_ask(client, "put", OWNER_DATA_BYTES_MAX, false), STATUS_OK);
    assert_int_equal(try_ask(client, "put", OWNER_DATA_BYTES_MAX, false), STATUS_FULL);
    uint8_t *wire = (uint8_t *)owner_link_output(client->link, &bytes);
    assert_null(memmem(wire, bytes, pattern, 16));
    wire[bytes / 2] ^= 1;
    rig_settle();
    assert_false(client->open);
    assert_int_equal(accepted, 0);
}

TEST(test_owner_server_unwanted_reply_data_becomes_an_error, set_up)
{
    struct rig_client *client = log_in(RIG_OWNER);
    mode = DEFERS;
    ask(client, "status", 0, false);
    owner_server_answer_data(rig.server, last.ticket, "ok\n", pattern, 1);
    assert_memory_equal(client->reply.text, "error INVALID", 13);
}

TEST(test_owner_server_oversized_data_closes_the_connection, set_up)
{
    static const uint8_t message[CHANNEL_HEADER_BYTES_MAX];
    struct rig_client *client = log_in(RIG_MONITOR);
    for (unsigned at = 0; at <= OWNER_DATA_BYTES_MAX / sizeof message; at++) {
        assert_true(client->open);
        rig_send_message(client, message, sizeof message);
        rig_settle();
    }
    assert_false(client->open);
}

TEST(test_owner_server_monitor_cannot_read_the_disk_or_upload, set_up)
{
    struct rig_client *client = log_in(RIG_MONITOR);
    ask(client, "agent disk 0 4096", 0, true);
    ask(client, "status", 1, false);
    assert_int_equal(client->replies, 2);
    assert_int_equal(accepted, 0);
    ask(client, "agent log 0", 0, false);
    assert_int_equal(accepted, 1);
}

/* --- Back-pressure --- */

TEST(test_owner_server_declined_request_blocks_only_its_connection, set_up)
{
    struct rig_client *client = log_in(RIG_OWNER), *other = log_in(RIG_MONITOR);
    mode = DECLINES;
    ask(client, "first", 100, false);
    const size_t read_bytes = rig.read_bytes;
    ask(client, "second", 200, false);
    assert_int_equal(rig.read_bytes, read_bytes);
    assert_false(owner_server_wants_read(rig.server, 0));
    ask(other, "forbidden", 0, false);
    assert_int_equal(other->replies, 1);
    mode = ANSWERS;
    rig_settle();
    assert_int_equal(client->replies, 2);
    assert_int_equal(last.data_bytes, 200);
}

TEST(test_owner_server_declined_request_does_not_run_after_its_timeout, set_up)
{
    struct rig_client *client = log_in(RIG_OWNER);
    mode = DECLINES;
    ask(client, "agent kill", 0, false);
    mode = ANSWERS;
    pass_ms(WITHIN_MS);
    assert_false(client->open);
    assert_int_equal(accepted, 0);
}

TEST(test_owner_server_slow_reader_loses_no_reply, set_up)
{
    struct rig_client *client = log_in(RIG_OWNER);
    client->window = 0;
    for (unsigned at = 0; at < OWNER_REQUESTS_MAX; at++) {
        ask(client, "get", 0, true);
    }
    assert_int_equal(accepted, 1);
    assert_true(owner_server_wants_write(rig.server, 0));
    client->window = 999;
    rig_settle();
    assert_int_equal(client->replies, OWNER_REQUESTS_MAX);
}

TEST(test_owner_server_poll_is_bounded_and_fair, set_up)
{
    struct rig_client *bulk = log_in(RIG_OWNER), *other = log_in(RIG_OWNER);
    assert_int_equal(try_ask(bulk, "put", OWNER_DATA_BYTES_MAX, false), STATUS_OK);
    assert_int_equal(try_ask(other, "status", 0, false), STATUS_OK);
    for (unsigned polls = 0; polls < 2; polls++) {
        rig.read_bytes = 0;
        owner_server_poll(rig.server, 0);
        assert_in_range(rig.read_bytes, 1, OWNER_SERVER_ROUND_BYTES + CHANNEL_FRONT_BYTES_MAX);
        assert_int_equal(owner_server_deadline_ns(rig.server), 0);
    }
    assert_int_equal(other->replies, 1);
}

/* --- Slots --- */

TEST(test_owner_server_late_reply_does_not_reach_the_next_connection, set_up)
{
    struct rig_client *client = log_in(RIG_OWNER);
    mode = DEFERS;
    ask(client, "status", 0, false);
    const uint64_t ticket = last.ticket;
    client->hung_up = true;
    rig_settle();
    client = log_in(RIG_OWNER);
    ask(client, "status", 0, false);
    assert_false(owner_server_is_connected(rig.server, ticket));
    assert_true(owner_server_is_connected(rig.server, last.ticket));
    owner_server_answer(rig.server, ticket, "ok\n");
    assert_int_equal(client->replies, 0);
}

TEST(test_owner_server_connections_time_out_unless_a_request_is_pending, set_up)
{
    struct rig_client *idle = log_in(RIG_OWNER), *waiting = log_in(RIG_OWNER);
    struct rig_client *stranger = rig_connect(RIG_STRANGER, ELSEWHERE);
    mode = DEFERS;
    ask(waiting, "slow", 0, false);
    assert_int_equal(owner_server_deadline_ns(rig.server), OWNER_SERVER_HANDSHAKE_MS * MS_NS);
    pass_ms(OWNER_SERVER_HANDSHAKE_MS);
    assert_true(!stranger->open && idle->open);
    pass_ms(OWNER_SERVER_IDLE_MS);
    assert_true(!idle->open && waiting->open);
    assert_int_equal(owner_server_deadline_ns(rig.server), UINT64_MAX);
    owner_server_answer(rig.server, last.ticket, "ok\n");
    pass_ms(1);
    assert_true(waiting->open);
}

TEST(test_owner_server_new_owner_evicts_the_longest_idle_owner, set_up)
{
    struct rig_client *monitor = log_in(RIG_MONITOR);
    struct rig_client *busy = log_in(RIG_OWNER), *idle = log_in(RIG_OWNER);
    pass_ms(1);
    ask(busy, "status", 0, false);
    (void)log_in(RIG_OWNER);
    assert_true(monitor->open && busy->open && !idle->open);
}

/* --- Floods --- */

/* 200 offers a second. Each source is `step` after the previous one. */
static void flood(unsigned ms, unsigned step)
{
    static uint64_t source = ELSEWHERE;
    for (unsigned at = 0; at < ms; at += 5) {
        (void)rig_connect(RIG_STRANGER, source += step);
        pass_ms(5);
    }
}

static void check_login_during_flood(unsigned step)
{
    flood(500, step);
    struct rig_client *client = rig_connect(RIG_OWNER, HOME);
    client->window = 0; /* a long round trip */
    flood(300, step);
    assert_true(client->open && client->key == RIG_OWNER);
    client->window = SIZE_MAX;
    flood(10, step);
    ask(client, "status", 0, false);
    assert_int_equal(client->replies, 1);
}

TEST(test_owner_server_poll_does_one_handshake, set_up)
{
    for (unsigned at = 0; at < RIG_STRANGERS; at++) {
        (void)rig_connect(RIG_STRANGER, at);
    }
    for (unsigned at = 0; at <= RIG_STRANGERS; at++) {
        assert_int_equal(rig.handshakes, at);
        owner_server_poll(rig.server, 0);
    }
}

TEST(test_owner_server_flood_is_rate_limited, set_up)
{
    const unsigned limit = OWNER_SERVER_HANDSHAKE_BURST + 2 * OWNER_SERVER_HANDSHAKES_PER_SECOND;
    pass_ms(3600000); /* idle time earns no more than the burst */
    flood(2000, 1);
    assert_in_range(rig.handshakes, limit - 1, limit);
}

TEST(test_owner_server_flood_from_one_address_admits_the_owner, set_up)
{
    check_login_during_flood(0);
}

TEST(test_owner_server_flood_from_many_addresses_admits_a_known_owner, set_up)
{
    log_in(RIG_OWNER)->hung_up = true;
    check_login_during_flood(1);
}

static bool is_served(struct rig_client *client, const char *line, size_t bytes)
{
    const unsigned before = accepted;
    assert_int_equal(try_ask(client, line, bytes, false), STATUS_OK);
    rig_settle();
    return accepted > before;
}

TEST(test_owner_server_follow_key_reads_until_it_is_revoked, set_up)
{
    rig.stranger_is_monitor = true;
    owner_server_set_follow_key(rig.server, rig.keys[RIG_STRANGER].public_key);
    assert_false(is_served(log_in(RIG_MONITOR), "agent disk-keys", 0));
    struct rig_client *client = log_in(RIG_STRANGER);
    assert_true(is_served(client, "agent disk-keys", 0) && is_served(client, "site taken", 0));
    assert_false(is_served(client, "agent follow-key none", 0));
    assert_false(is_served(client, "agent disk 0 4096", 1));
    owner_server_set_monitor(rig.server, NULL);
    assert_true(client->open);
    owner_server_set_follow_key(rig.server, NULL);
    assert_false(client->open);
    client = rig_connect(RIG_STRANGER, HOME);
    rig_settle();
    assert_false(client->open);
}

TEST(test_owner_server_revoked_key_loses_its_connections, set_up)
{
    struct owner_keys keys = {.count = 2};
    memcpy(keys.of[0], rig.keys[RIG_STRANGER].public_key, IDENTITY_PUBLIC_BYTES);
    memcpy(keys.of[1], rig.keys[RIG_OWNER].public_key, IDENTITY_PUBLIC_BYTES);
    owner_server_set_owners(rig.server, &keys);
    struct rig_client *kept = log_in(RIG_STRANGER), *revoked = log_in(RIG_OWNER);
    struct rig_client *monitor = log_in(RIG_MONITOR), *shaking = rig_connect(RIG_OWNER, HOME);
    owner_server_poll(rig.server, rig.now_ns);
    keys.count = 1;
    owner_server_set_owners(rig.server, &keys);
    assert_false(revoked->open || shaking->open);
    assert_true(is_served(kept, "agent stop", 0) && is_served(monitor, "status", 0));
    revoked = rig_connect(RIG_OWNER, HOME);
    rig_settle();
    assert_false(owner_link_is_up(revoked->link));
}

TEST(test_owner_server_guest_gets_one_small_request_about_rosters, set_up)
{
    assert_false(is_served(log_in(RIG_GUEST), "status", 0));
    assert_false(is_served(log_in(RIG_GUEST), "agent roster keep", 16384));
    struct rig_client *guest = log_in(RIG_GUEST);
    assert_true(is_served(guest, "agent roster keep", 8192));
    assert_false(is_served(guest, "agent roster", 0) || guest->open);

    const struct identity stranger = rig.keys[RIG_STRANGER];
    owner_link_pinning_guest(&rig.keys[RIG_STRANGER]);
    assert_false(is_served(log_in(RIG_STRANGER), "status", 0));
    assert_true(is_served(log_in(RIG_STRANGER), "agent roster propose", 8192));
    rig.keys[RIG_STRANGER] = stranger;
}

TEST(test_owner_server_guests_expire_and_evict_no_owner, set_up)
{
    struct rig_client *owner = log_in(RIG_OWNER), *guest = NULL;
    for (unsigned count = 0; count < RIG_CLIENTS; count++) {
        guest = log_in(RIG_GUEST);
    }
    rig.now_ns += OWNER_SERVER_HANDSHAKE_MS * MS_NS;
    assert_true(is_served(owner, "agent stop", 0));
    assert_false(guest->open);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
