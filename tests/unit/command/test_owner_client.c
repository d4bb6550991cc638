/* The blocking client and the remote disk, against a server on 127.0.0.1. The server runs whenever
 * the client would block, so round trips can be counted. */
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/agent/owner_listener.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/network/owner_client.h"
#include "cluster-sim/command/nodes/hosts/disk.h"
#include "cluster-sim/command/state/disk.h"
#include "crypto/random.h"
#include "include/agent/agent.h"
#include "tests/unit/support/test.h"

enum { BLOCK = 4096, CHUNK = OWNER_DATA_BYTES_MAX, DISK = (8 << 20) + BLOCK, LONG_MS = 30000 };

static uint8_t image[DISK];
static struct identity owner, node;
static struct {
    struct owner_listener listener;
    struct owner_client *client;
    struct host_disk *disk;
    bool old; /* the hellos have no features, as before release 0.14 */
    size_t bad_offset, moved_bytes;
    unsigned round_trips;
    uint64_t kept;
} lab;

static void entropy(void *context, void *buffer, size_t bytes)
{
    (void)context;
    memset(buffer, 7, bytes);
}

const struct machine *secrets_machine(void)
{
    static const struct machine machine = {.entropy = entropy};
    return &machine;
}

int secrets_prepare(void)
{
    return crypto_init(secrets_machine()) != STATUS_OK;
}

__typeof__(channel_open) __real_channel_open, __wrap_channel_open;
void __wrap_channel_open(struct channel *channel, const uint8_t hello[CHANNEL_HELLO_BYTES],
                         uint64_t deadline_ns)
{
    static const uint8_t old[CHANNEL_HELLO_BYTES] = {1};
    __real_channel_open(channel, lab.old ? old : hello, deadline_ns);
}

int __real_poll(struct pollfd *entries, nfds_t count, int timeout_ms);
int __wrap_poll(struct pollfd *entries, nfds_t count, int timeout_ms);
int __wrap_poll(struct pollfd *entries, nfds_t count, int timeout_ms)
{
    static struct poll_set set;
    if (__real_poll(entries, count, 0) > 0) {
        return 1;
    }
    const size_t before = lab.moved_bytes;
    for (bool busy = lab.listener.server != NULL; busy;) {
        set.count = 0;
        set.timeout_ms = 1;
        owner_listener_fill(&lab.listener, &set, 0);
        busy = __real_poll(set.entries, (nfds_t)set.count, (int)set.timeout_ms) > 0 ||
               set.timeout_ms == 0;
        owner_listener_serve(&lab.listener, &set, 0);
    }
    lab.round_trips += entries->events == POLLIN && lab.moved_bytes != before;
    return __real_poll(entries, count, timeout_ms > 0);
}

static void answer_disk(uint64_t ticket, size_t from, size_t bytes)
{
    static char text[OWNER_ANSWER_BYTES_MAX];
    from = from < DISK ? from : DISK;
    bytes = bytes < DISK - from ? bytes : DISK - from;
    if (from <= lab.bad_offset && lab.bad_offset < from + bytes) {
        owner_server_answer(lab.listener.server, ticket, "error IO_ERROR bad sector\n");
        return;
    }
    sprintf(text, "disk bytes %zu of %d\nok\n", bytes, DISK);
    lab.moved_bytes += bytes;
    owner_server_answer_data(lab.listener.server, ticket, text, image + from, bytes);
}

static bool asked(void *context, const struct owner_request *request)
{
    (void)context;
    size_t from, bytes;
    if (sscanf(request->line, "agent disk %zu %zu", &from, &bytes) == 2) {
        answer_disk(request->ticket, from, bytes);
    } else if (strcmp(request->line, "put") == 0) {
        assert_memory_equal(request->data, image + lab.moved_bytes, request->data_bytes);
        lab.moved_bytes += request->data_bytes;
        owner_server_answer(lab.listener.server, request->ticket, "ok\n");
    } else if (strcmp(request->line, "keep") == 0) {
        lab.kept = request->ticket;
    } else {
        owner_server_answer(lab.listener.server, request->ticket, "a\nerror BUSY not now\n");
        owner_server_answer(lab.listener.server, lab.kept, "kept\nok\n");
    }
    return true;
}

static int set_up(void **state)
{
    (void)state;
    uint16_t port;
    memset(&lab, 0, sizeof lab);
    lab.bad_offset = SIZE_MAX;
    assert_int_equal(secrets_prepare(), 0);
    randombytes_buf_deterministic(image, sizeof image, (const uint8_t[32]){1});
    identity_from_seed(&owner, image);
    identity_from_seed(&node, image + 32);
    struct owner_server_config server = {
        .link = {.side = NODE_SIDE, .machine = secrets_machine(), .identity = &node, .node = 1},
        .asked = asked};
    struct owner_link_config client = {.identity = &owner, .node = 1};
    memcpy(server.link.peer_public_key, owner.public_key, IDENTITY_PUBLIC_BYTES);
    memcpy(client.peer_public_key, node.public_key, IDENTITY_PUBLIC_BYTES);
    assert_int_equal(owner_listener_open(&lab.listener, &server, "127.0.0.1", 0, &port), 0);
    lab.client = owner_client_new(&client, "127.0.0.1", port);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    owner_client_free(lab.client);
    host_disk_free(lab.disk);
    if (lab.listener.server != NULL) {
        owner_listener_close(&lab.listener);
    }
    return 0;
}

/* --- The client --- */

static void check_streamed(void)
{
    print_message("%zu bytes in %u round trips\n", lab.moved_bytes, lab.round_trips);
    assert_true(lab.moved_bytes / lab.round_trips >= 4 * CHUNK);
}

TEST(test_owner_client_upload_is_pipelined, set_up, tear_down)
{
    assert_int_equal(owner_client_connect(lab.client), STATUS_OK);
    for (size_t at = 0; at + CHUNK <= DISK; at += CHUNK) {
        assert_int_equal(owner_client_send(lab.client, "put", image + at, CHUNK, LONG_MS),
                         STATUS_OK);
    }
    assert_int_equal(owner_client_flush(lab.client), STATUS_OK);
    assert_int_equal(lab.moved_bytes, DISK - BLOCK);
    check_streamed();
}

TEST(test_owner_client_failed_chunk_fails_the_upload, set_up, tear_down)
{
    assert_int_equal(owner_client_connect(lab.client), STATUS_OK);
    assert_int_equal(owner_client_send(lab.client, "fail", image, 1, LONG_MS), STATUS_OK);
    assert_int_equal(owner_client_send(lab.client, "put", image, 1, LONG_MS), STATUS_OK);
    assert_int_equal(owner_client_ask(lab.client, "put", LONG_MS, NULL), STATUS_BUSY);
    assert_string_equal(owner_client_error(lab.client), "not now");
    assert_int_equal(owner_client_ask(lab.client, "put", LONG_MS, NULL), STATUS_OK);
}

TEST(test_owner_client_replies_come_in_the_order_of_requests, set_up, tear_down)
{
    struct owner_reply reply;
    assert_int_equal(owner_client_connect(lab.client), STATUS_OK);
    assert_int_equal(owner_client_send(lab.client, "keep", NULL, 0, LONG_MS), STATUS_OK);
    for (unsigned at = 1; at < OWNER_REQUESTS_MAX; at++) {
        assert_int_equal(owner_client_request(lab.client, "fail", LONG_MS), STATUS_OK);
    }
    assert_int_equal(owner_client_request(lab.client, "more", LONG_MS), STATUS_FULL);
    assert_int_equal(owner_client_receive(lab.client, &reply), STATUS_OK);
    assert_string_equal(reply.text, "kept\nok\n");
    assert_int_equal(owner_client_receive(lab.client, &reply), STATUS_BUSY);
}

TEST(test_owner_client_old_agent_gets_no_data, set_up, tear_down)
{
    lab.old = true;
    assert_int_equal(owner_client_connect(lab.client), STATUS_OK);
    assert_int_equal(owner_client_send(lab.client, "put", image, 1, LONG_MS), STATUS_UNSUPPORTED);
    assert_int_equal(owner_client_ask(lab.client, "put", LONG_MS, NULL), STATUS_OK);
}

TEST(test_owner_client_silent_server_times_out, set_up, tear_down)
{
    assert_int_equal(owner_client_connect(lab.client), STATUS_OK);
    assert_int_equal(owner_client_ask(lab.client, "keep", 1, NULL), STATUS_TIMED_OUT);
    assert_int_equal(owner_client_flush(lab.client), STATUS_TIMED_OUT);
    assert_int_equal(owner_client_connect(lab.client), STATUS_OK);
    assert_int_equal(owner_client_ask(lab.client, "put", LONG_MS, NULL), STATUS_OK);
}

TEST(test_owner_client_other_identity_is_refused, set_up, tear_down)
{
    node = owner;
    assert_int_equal(owner_client_connect(lab.client), STATUS_REFUSED);
}

/* --- The disk --- */

static void open_disk(void)
{
    char reason[REASON_BYTES_MAX];
    uint64_t bytes;
    assert_int_equal(host_disk_open(&lab.disk, lab.client, &bytes, reason), STATUS_OK);
    lab.client = NULL;
    assert_int_equal(bytes, DISK);
}

static void check_read(size_t offset, enum status expected)
{
    uint8_t block[BLOCK];
    assert_int_equal(host_disk_read(lab.disk, offset, block, sizeof block), expected);
    if (expected == STATUS_OK) {
        assert_memory_equal(block, image + offset, sizeof block);
    }
}

static void check_whole_disk(void)
{
    open_disk();
    for (size_t at = 0; at <= DISK; at += BLOCK) {
        check_read(at, at == lab.bad_offset || at == DISK ? STATUS_IO_ERROR : STATUS_OK);
    }
}

TEST(test_owner_client_sequential_disk_reads_are_pipelined, set_up, tear_down)
{
    check_whole_disk();
    assert_int_equal(lab.moved_bytes, DISK);
    check_streamed();
}

TEST(test_owner_client_scattered_disk_reads_fetch_one_chunk_each, set_up, tear_down)
{
    open_disk();
    for (size_t at = 40; at > 0; at--) {
        check_read(3 * at * CHUNK + 77, STATUS_OK);
    }
    assert_int_equal(lab.moved_bytes, 41 * CHUNK);
    check_read(2 * CHUNK - 5, STATUS_OK);
}

TEST(test_owner_client_exact_disk_reads_fetch_one_block_each, set_up, tear_down)
{
    open_disk();
    host_disk_expect_scattered(lab.disk);
    for (size_t at = 1; at <= 40; at++) {
        check_read(CHUNK + 3 * at * BLOCK, STATUS_OK);
    }
    assert_int_equal(lab.moved_bytes, CHUNK + 40 * BLOCK);
    assert_int_equal(host_disk_read_bytes(lab.disk), lab.moved_bytes);
    check_read(2 * CHUNK - 5, STATUS_OK);
    lab.bad_offset = CHUNK + BLOCK;
    for (size_t at = 0; at <= DISK; at += BLOCK) {
        check_read(at, at == lab.bad_offset || at == DISK ? STATUS_IO_ERROR : STATUS_OK);
    }
}

TEST(test_owner_client_bad_first_sector_costs_one_block, set_up, tear_down)
{
    lab.bad_offset = 0;
    check_whole_disk();
}

TEST(test_owner_client_disk_reconnects_unless_the_agent_is_gone, set_up, tear_down)
{
    open_disk();
    owner_server_close(lab.listener.server);
    check_read(9 * CHUNK, STATUS_OK);
    owner_listener_close(&lab.listener);
    check_read(20 * CHUNK, STATUS_CLOSED);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
