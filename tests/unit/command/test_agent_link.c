/* The owner's machine and a node's agent, over TCP on 127.0.0.1: cluster-sim/command/network/agent_link.h asks,
 * owner_listener.h is asked. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cluster-sim/command/agent/owner_listener.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/network/agent_link.h"
#include "tests/unit/support/crypto_set_up.h"
#include "tests/unit/support/test.h"

enum { NODE = 3, LONG_MS = 30000, SHORT_MS = 300, TICKETS_MAX = 64 };

static void entropy(void *context, void *buffer, size_t bytes)
{
    (void)context;
    assert_int_equal(getrandom(buffer, bytes, 0), bytes);
}

static const struct machine machine = {.entropy = entropy};

struct lab {
    struct identity owner, node, monitor;
    struct owner_listener listener;
    struct agent_link link;
    uint16_t port;
    bool keeps; /* the agent does not answer yet */
    uint64_t kept[TICKETS_MAX];
    unsigned asked, kept_count;
    char line[OWNER_LINE_BYTES_MAX + 1]; /* asked last */
    uint64_t connection;                 /* of that request */
    unsigned done;
    enum status status[TICKETS_MAX];       /* by ticket */
    char text[OWNER_ANSWER_BYTES_MAX + 1]; /* of the last one that is done */
};

static bool asked(void *context, const struct owner_request *request)
{
    struct lab *lab = context;
    const uint64_t ticket = request->ticket;
    assert_true(request->within_ms > 0);
    text_copy(lab->line, sizeof lab->line, request->line);
    lab->connection = ticket >> 32;
    lab->asked++;
    if (lab->keeps) {
        lab->kept[lab->kept_count++] = ticket;
    } else {
        owner_server_answer(lab->listener.server, ticket, "version 1\nok\n");
    }
    return true;
}

static void done(void *context, unsigned node, uint64_t ticket, enum status status,
                 const char *text)
{
    struct lab *lab = context;
    assert_int_equal(node, NODE);
    lab->done++;
    lab->status[ticket] = status;
    text_copy(lab->text, sizeof lab->text, text);
}

static void link_make(struct lab *lab, const char *host, uint16_t port)
{
    struct owner_link_config config = {
        .side = OWNER_SIDE, .machine = &machine, .identity = &lab->owner, .node = NODE};
    memcpy(config.peer_public_key, lab->node.public_key, sizeof config.peer_public_key);
    assert_true(agent_link_init(&lab->link, &config, host, port, done, lab));
}

static struct lab *lab_make(void)
{
    const uint8_t owner_seed[32] = "owner", node_seed[32] = "node";
    struct lab *lab = calloc(1, sizeof *lab);
    identity_from_seed(&lab->owner, owner_seed);
    identity_from_seed(&lab->node, node_seed);
    struct owner_link_config config = {
        .side = NODE_SIDE, .machine = &machine, .identity = &lab->node, .node = NODE};
    memcpy(config.peer_public_key, lab->owner.public_key, sizeof config.peer_public_key);
    const struct owner_server_config server = {.link = config, .context = lab, .asked = asked};
    assert_int_equal(owner_listener_open(&lab->listener, &server, "127.0.0.1", 0, &lab->port), 0);
    link_make(lab, "127.0.0.1", lab->port);
    return lab;
}

static void lab_free(struct lab *lab)
{
    agent_link_end(&lab->link);
    if (lab->listener.descriptor >= 0) {
        owner_listener_close(&lab->listener);
    }
    free(lab);
}

static void serve_round(struct lab *lab)
{
    static struct poll_set set;
    uint64_t now_ms = clock_ms();
    set.count = 0;
    set.timeout_ms = LONG_MS; /* whoever has something to do says so */
    agent_link_fill(&lab->link, &set, now_ms);
    if (lab->listener.descriptor >= 0) {
        owner_listener_fill(&lab->listener, &set, now_ms);
    }
    assert_true(poll(set.entries, (nfds_t)set.count, (int)set.timeout_ms) >= 0);
    now_ms = clock_ms();
    agent_link_serve(&lab->link, &set, now_ms);
    if (lab->listener.descriptor >= 0) {
        owner_listener_serve(&lab->listener, &set, now_ms);
    }
}

static void serve_until(struct lab *lab, const unsigned *count, unsigned wanted)
{
    uint64_t deadline_ms = clock_ms() + 2 * LONG_MS;
    while (*count < wanted) {
        assert_true(clock_ms() < deadline_ms);
        serve_round(lab);
    }
}

static void submit(struct lab *lab, const char *line, unsigned within_ms, uint64_t ticket)
{
    assert_int_equal(agent_link_submit(&lab->link, line, clock_ms() + within_ms, ticket),
                     STATUS_OK);
}

static void check_answered(struct lab *lab, uint64_t ticket)
{
    unsigned before = lab->done;
    submit(lab, "status", LONG_MS, ticket);
    serve_until(lab, &lab->done, before + 1);
    assert_int_equal(lab->status[ticket], STATUS_OK);
    assert_string_equal(lab->text, "version 1\nok\n");
}

/* --- What works ------------------------------------------------------------------------------- */

TEST(test_agent_link_request_is_answered)
{
    struct lab *lab = lab_make();
    check_answered(lab, 1);
    assert_string_equal(lab->line, "status");
    check_answered(lab, 2);
    assert_int_equal(lab->connection, 1); /* by the same connection */
    lab_free(lab);
}

TEST(test_agent_link_finds_a_host_by_its_name)
{
    struct lab *lab = lab_make();
    agent_link_end(&lab->link);
    link_make(lab, "localhost", lab->port);
    check_answered(lab, 1);
    lab_free(lab);
}

/* More than may be under way at once, answered from the last to the first. */
TEST(test_agent_link_many_requests_are_answered_in_any_order)
{
    enum { COUNT = COMMAND_REQUESTS_MAX };
    struct lab *lab = lab_make();
    lab->keeps = true;
    for (unsigned at = 0; at < COUNT; at++) {
        submit(lab, "agent status", LONG_MS, at);
    }
    assert_int_equal(agent_link_submit(&lab->link, "more", clock_ms() + 1, COUNT), STATUS_FULL);
    while (lab->done < COUNT) {
        serve_until(lab, &lab->kept_count, 1);
        owner_server_answer(lab->listener.server, lab->kept[--lab->kept_count], "ok\n");
        serve_round(lab);
    }
    for (unsigned at = 0; at < COUNT; at++) {
        assert_int_equal(lab->status[at], STATUS_OK);
    }
    lab_free(lab);
}

TEST(test_owner_server_unfit_answer_arrives_as_an_error)
{
    struct lab *lab = lab_make();
    lab->keeps = true;
    submit(lab, "status", LONG_MS, 1);
    serve_until(lab, &lab->kept_count, 1);
    owner_server_answer(lab->listener.server, lab->kept[0], "no end");
    serve_until(lab, &lab->done, 1);
    assert_memory_equal(lab->text, "error INVALID ", 14);
    lab_free(lab);
}

/* --- Hosts that are not there ----------------------------------------------------------------- */

TEST(test_agent_link_without_an_agent_says_so_at_once)
{
    struct lab *lab = lab_make();
    owner_listener_close(&lab->listener);
    submit(lab, "status", LONG_MS, 1);
    serve_until(lab, &lab->done, 1);
    assert_int_equal(lab->status[1], STATUS_CLOSED);
    assert_non_null(strstr(lab->text, "no agent of this cluster listens"));
    lab_free(lab);
}

/* A name that no resolver is asked for. */
TEST(test_agent_link_name_without_address_says_so)
{
    struct lab *lab = lab_make();
    agent_link_end(&lab->link);
    link_make(lab, "no..host", lab->port);
    submit(lab, "status", LONG_MS, 1);
    serve_until(lab, &lab->done, 1);
    assert_int_equal(lab->status[1], STATUS_CLOSED);
    assert_non_null(strstr(lab->text, "no..host has no address"));
    lab_free(lab);
}

/* It takes the connection and never says a word. Once it is back, the next request is answered. */
TEST(test_agent_link_silent_host_times_out_and_comes_back)
{
    struct lab *lab = lab_make();
    int listener = lab->listener.descriptor;
    lab->listener.descriptor = -1; /* serve_round leaves it alone */
    submit(lab, "status", SHORT_MS, 1);
    submit(lab, "agent stop", 100 * LONG_MS, 2); /* it is told long before that */
    serve_until(lab, &lab->done, 2);
    assert_int_equal(lab->status[1], STATUS_TIMED_OUT);
    assert_int_equal(lab->status[2], STATUS_TIMED_OUT);
    assert_non_null(strstr(lab->text, "127.0.0.1 does not answer"));
    lab->listener.descriptor = listener;
    check_answered(lab, 3);
    lab_free(lab);
}

TEST(test_agent_link_agent_that_takes_too_long_is_told_apart)
{
    struct lab *lab = lab_make();
    check_answered(lab, 1);
    lab->keeps = true;
    submit(lab, "slow", LONG_MS, 2);
    submit(lab, "quick", LONG_MS, 3);
    serve_until(lab, &lab->kept_count, 2);
    lab->link.requests[0].deadline_ms = clock_ms() + SHORT_MS;
    owner_server_answer(lab->listener.server, lab->kept[1], "ok\n");
    serve_until(lab, &lab->done, 3);
    assert_int_equal(lab->status[2], STATUS_TIMED_OUT);
    assert_non_null(strstr(lab->text, "has not answered in time"));
    owner_server_answer(lab->listener.server, lab->kept[0],
                        "ok\n"); /* nobody waits for that any more */
    lab->keeps = false;
    check_answered(lab, 4);
    lab_free(lab);
}

TEST(test_agent_link_agent_that_ends_fails_what_it_was_asked)
{
    struct lab *lab = lab_make();
    lab->keeps = true;
    submit(lab, "status", LONG_MS, 1);
    serve_until(lab, &lab->kept_count, 1);
    owner_listener_close(&lab->listener);
    serve_until(lab, &lab->done, 1);
    assert_int_equal(lab->status[1], STATUS_CLOSED);
    lab_free(lab);
}

/* --- Strangers -------------------------------------------------------------------------------- */

TEST(test_agent_link_strange_agent_is_refused)
{
    struct lab *lab = lab_make();
    const uint8_t seed[32] = "another node";
    identity_from_seed(&lab->node, seed); /* the server signs with it */
    submit(lab, "agent kill", LONG_MS, 1);
    serve_until(lab, &lab->done, 1);
    assert_int_equal(lab->status[1], STATUS_REFUSED);
    assert_int_equal(lab->asked, 0);
    lab_free(lab);
}

TEST(test_owner_server_strange_owner_is_refused)
{
    struct lab *lab = lab_make();
    const uint8_t seed[32] = "another owner";
    identity_from_seed(&lab->owner, seed);
    submit(lab, "agent kill", LONG_MS, 1);
    serve_until(lab, &lab->done, 1);
    assert_int_not_equal(lab->status[1], STATUS_OK);
    assert_int_equal(lab->asked, 0);
    lab_free(lab);
}

/* Connections that say nothing, or anything, and stay: the owner comes in and keeps his place. */
TEST(test_owner_server_crowd_of_strangers_keeps_nobody_out)
{
    enum { CROWD = 5 * OWNER_LISTENER_SLOTS };
    struct lab *lab = lab_make();
    int strangers[CROWD];
    check_answered(lab, 1);
    for (unsigned at = 0; at < CROWD; at++) {
        strangers[at] = local_connect(lab->port);
        assert_true(strangers[at] >= 0);
        if (at % 2 == 0) {
            assert_int_equal(write(strangers[at], "GET / HTTP/1.1\r\n", 16), 16);
        }
        serve_round(lab);
    }
    check_answered(lab, 2);
    assert_int_equal(lab->connection, 1); /* by its first connection */
    agent_link_end(&lab->link);
    link_make(lab, "127.0.0.1", lab->port);
    check_answered(lab, 3);
    for (unsigned at = 0; at < CROWD; at++) {
        close(strangers[at]);
    }
    lab_free(lab);
}

/* --- Who may only look ------------------------------------------------------------------------ */

/* The server knows the key of `seed`; the link is one that holds it, or a stranger. */
static void link_make_monitor(struct lab *lab, const char *seed, bool known)
{
    uint8_t bytes[IDENTITY_SEED_BYTES] = {0};
    struct owner_link_config config = {.side = OWNER_SIDE,
                                       .machine = &machine,
                                       .identity = &lab->monitor,
                                       .node = NODE,
                                       .monitor = true};
    (void)snprintf((char *)bytes, sizeof bytes, "%s", seed);
    identity_from_seed(&lab->monitor, bytes);
    if (known) {
        owner_server_set_monitor(lab->listener.server, lab->monitor.public_key);
    }
    agent_link_end(&lab->link);
    memcpy(config.peer_public_key, lab->node.public_key, sizeof config.peer_public_key);
    assert_true(agent_link_init(&lab->link, &config, "127.0.0.1", lab->port, done, lab));
}

TEST(test_owner_server_monitor_looks_and_does_nothing_else)
{
    struct lab *lab = lab_make();
    link_make_monitor(lab, "monitor", true);
    check_answered(lab, 1);
    submit(lab, "agent kill", LONG_MS, 2);
    submit(lab, "move 2", LONG_MS, 3);
    serve_until(lab, &lab->done, 3);
    assert_memory_equal(lab->text, "error REFUSED ", 14);
    assert_int_equal(lab->asked, 1); /* of its agent: the first */
    lab_free(lab);
}

TEST(test_owner_server_monitor_whose_key_was_replaced_is_out_at_once)
{
    struct lab *lab = lab_make();
    link_make_monitor(lab, "monitor", true);
    check_answered(lab, 1);
    owner_server_set_monitor(lab->listener.server, lab->owner.public_key); /* any other */
    submit(lab, "status", LONG_MS, 2);
    serve_until(lab, &lab->done, 2);
    assert_int_not_equal(lab->status[2], STATUS_OK);
    submit(lab, "status", LONG_MS, 3);
    serve_until(lab, &lab->done, 3);
    assert_int_equal(lab->status[3], STATUS_REFUSED);
    assert_int_equal(lab->asked, 1);
    lab_free(lab);
}

/* Neither without a monitor's key nor beside one. */
TEST(test_owner_server_strange_monitor_is_refused)
{
    struct lab *lab = lab_make();
    link_make_monitor(lab, "stranger", false);
    submit(lab, "status", LONG_MS, 1);
    serve_until(lab, &lab->done, 1);
    owner_server_set_monitor(lab->listener.server, lab->owner.public_key);
    submit(lab, "status", LONG_MS, 2);
    serve_until(lab, &lab->done, 2);
    assert_int_equal(lab->status[1], STATUS_REFUSED);
    assert_int_equal(lab->status[2], STATUS_REFUSED);
    assert_int_equal(lab->asked, 0);
    lab_free(lab);
}

int main(void)
{
    return tests_run(test_crypto_set_up, NULL);
}
