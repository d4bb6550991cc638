/* The owner's requests to a node and their answers: two ends joined by a wire that the test holds. */
#include <stdlib.h>
#include <string.h>

#include "crypto/owner_link.h"
#include "tests/unit/support/crypto_set_up.h"
#include "tests/unit/support/fake_machine.h"
#include "tests/unit/support/test.h"

enum { NODE = 2, DEADLINE_NS = 1000, EVENTS_MAX = 16 };

struct end {
    struct fake_machine fake;
    struct identity identity;
    struct owner_link_config config;
    struct owner_link *link;
    enum status status; /* of the last input */
    unsigned ups, count;
    struct owner_event events[EVENTS_MAX]; /* requests or answers; `text` is a copy */
};

struct ends {
    struct end owner, node;
};

static void end_make(struct end *end, enum owner_side side, unsigned number, unsigned other)
{
    uint8_t seed[32] = {(uint8_t)number, 0xaa}, other_seed[32] = {(uint8_t)other, 0xaa};
    struct identity peer;
    memset(end, 0, sizeof *end);
    fake_machine_init(&end->fake, number + 1, 16, 1 << 20);
    identity_from_seed(&end->identity, seed);
    identity_from_seed(&peer, other_seed);
    end->config = (struct owner_link_config){.side = side,
                                             .machine = &end->fake.machine,
                                             .identity = &end->identity,
                                             .cluster_id = "cluster one",
                                             .node = NODE};
    memcpy(end->config.peer_public_key, peer.public_key, sizeof peer.public_key);
}

static struct ends *ends_make(void)
{
    struct ends *ends = malloc(sizeof *ends);
    end_make(&ends->owner, OWNER_SIDE, 0, NODE);
    end_make(&ends->node, NODE_SIDE, NODE, 0);
    return ends;
}

static void forget_events(struct end *end)
{
    for (unsigned at = 0; at < end->count; at++) {
        free((char *)end->events[at].text);
    }
    end->count = 0;
}

static void ends_free(struct ends *ends)
{
    forget_events(&ends->owner);
    forget_events(&ends->node);
    fake_machine_destroy(&ends->owner.fake);
    fake_machine_destroy(&ends->node.fake);
    free(ends);
}

static void end_open(struct end *end)
{
    if (end->link == NULL) {
        struct machine *machine = &end->fake.machine;
        end->link = owner_link_init(
            machine->reserve(machine->context, owner_link_memory_bytes(), 64), &end->config);
    }
    owner_link_open(end->link, DEADLINE_NS);
}

static void feed(struct end *end, const uint8_t *data, size_t bytes)
{
    struct owner_event event = {.kind = OWNER_CAME_UP};
    end->status = STATUS_OK;
    while (end->status == STATUS_OK && event.kind != OWNER_NOTHING) {
        end->status = owner_link_input(end->link, &data, &bytes, &event);
        if (end->status == STATUS_OK && event.kind == OWNER_CAME_UP) {
            end->ups++;
        } else if (end->status == STATUS_OK && event.kind != OWNER_NOTHING) {
            assert_true(end->count < EVENTS_MAX);
            assert_int_equal(strlen(event.text), event.bytes);
            event.text = strdup(event.text);
            end->events[end->count++] = event;
        }
    }
}

/* Move what `from` has to say to `to`, in pieces. False: it has nothing to say. */
static bool carry(struct end *from, struct end *to, size_t piece)
{
    size_t bytes;
    (void)owner_link_output(from->link, &bytes);
    bool any = bytes > 0;
    while (bytes > 0) {
        size_t count = bytes < piece ? bytes : piece;
        uint8_t *copy = malloc(count);
        memcpy(copy, owner_link_output(from->link, &bytes), count);
        owner_link_sent(from->link, count);
        feed(to, copy, count);
        free(copy);
        if (to->status != STATUS_OK) {
            return false;
        }
        bytes -= count;
    }
    return any;
}

static void settle(struct ends *ends, size_t piece)
{
    while (carry(&ends->owner, &ends->node, piece) || carry(&ends->node, &ends->owner, piece)) {
    }
}

static struct ends *ends_up(size_t piece)
{
    struct ends *ends = ends_make();
    end_open(&ends->owner);
    end_open(&ends->node);
    settle(ends, piece);
    assert_int_equal(ends->owner.ups, 1);
    assert_int_equal(ends->node.ups, 1);
    return ends;
}

static uint32_t ask(struct ends *ends, const char *line)
{
    uint32_t number = 0;
    assert_int_equal(owner_link_ask(ends->owner.link, line, 700, &number), STATUS_OK);
    return number;
}

/* --- What works ------------------------------------------------------------------------------- */

static void check_request_and_answer(size_t piece)
{
    struct ends *ends = ends_up(piece);
    uint32_t number = ask(ends, "status");
    settle(ends, piece);
    assert_int_equal(ends->node.count, 1);
    assert_string_equal(ends->node.events[0].text, "status");
    assert_int_equal(ends->node.events[0].within_ms, 700);
    assert_int_equal(owner_link_requests(ends->owner.link), 1);
    assert_int_equal(
        owner_link_answer(ends->node.link, ends->node.events[0].number, "version 1\nok\n"),
        STATUS_OK);
    settle(ends, piece);
    assert_int_equal(ends->owner.count, 1);
    assert_int_equal(ends->owner.events[0].number, number);
    assert_string_equal(ends->owner.events[0].text, "version 1\nok\n");
    assert_int_equal(owner_link_requests(ends->owner.link), 0);
    ends_free(ends);
}

TEST(test_owner_link_request_is_answered)
{
    check_request_and_answer(SIZE_MAX);
}

TEST(test_owner_link_cut_into_bytes_gives_the_same)
{
    check_request_and_answer(1);
}

TEST(test_owner_link_answers_may_come_in_another_order)
{
    struct ends *ends = ends_up(SIZE_MAX);
    uint32_t first = ask(ends, "slow"), second = ask(ends, "fast");
    settle(ends, SIZE_MAX);
    assert_int_equal(ends->node.count, 2);
    assert_int_equal(owner_link_answer(ends->node.link, second, "error BUSY no\n"), STATUS_OK);
    assert_int_equal(owner_link_answer(ends->node.link, first, "ok\n"), STATUS_OK);
    settle(ends, SIZE_MAX);
    assert_int_equal(ends->owner.count, 2);
    assert_int_equal(ends->owner.events[0].number, second);
    assert_int_equal(ends->owner.events[1].number, first);
    ends_free(ends);
}

/* As many requests as may be open, each and its answer as long as may be, all under way at once. */
TEST(test_owner_link_all_at_their_bounds_arrive)
{
    struct ends *ends = ends_up(SIZE_MAX);
    char *line = calloc(1, OWNER_LINE_BYTES_MAX + 1),
         *answer = calloc(1, OWNER_ANSWER_BYTES_MAX + 1);
    memset(line, 'a', OWNER_LINE_BYTES_MAX);
    memset(answer, 'b', OWNER_ANSWER_BYTES_MAX);
    strcpy(answer + OWNER_ANSWER_BYTES_MAX - 4, "\nok\n");
    for (unsigned at = 0; at < OWNER_REQUESTS_MAX; at++) {
        ask(ends, line);
    }
    uint32_t number;
    assert_int_equal(owner_link_ask(ends->owner.link, "more", 1, &number), STATUS_FULL);
    settle(ends, 1460);
    assert_int_equal(ends->node.count, OWNER_REQUESTS_MAX);
    for (unsigned at = 0; at < OWNER_REQUESTS_MAX; at++) {
        assert_string_equal(ends->node.events[at].text, line);
        assert_int_equal(owner_link_answer(ends->node.link, ends->node.events[at].number, answer),
                         STATUS_OK);
    }
    settle(ends, 1460);
    assert_int_equal(ends->owner.count, OWNER_REQUESTS_MAX);
    for (unsigned at = 0; at < OWNER_REQUESTS_MAX; at++) {
        assert_string_equal(ends->owner.events[at].text, answer);
    }
    assert_int_equal(owner_link_ask(ends->owner.link, "more", 1, &number), STATUS_OK);
    free(line);
    free(answer);
    ends_free(ends);
}

TEST(test_owner_link_works_again_after_it_was_closed)
{
    struct ends *ends = ends_up(SIZE_MAX);
    uint32_t old = ask(ends, "status");
    settle(ends, SIZE_MAX);
    end_open(&ends->owner);
    end_open(&ends->node);
    settle(ends, SIZE_MAX);
    assert_int_equal(ends->node.ups, 2);
    assert_int_equal(owner_link_answer(ends->node.link, old, "ok\n"), STATUS_NOT_FOUND);
    assert_int_equal(owner_link_requests(ends->owner.link), 0);
    ask(ends, "status");
    settle(ends, SIZE_MAX);
    assert_int_equal(ends->node.count, 2);
    ends_free(ends);
}

/* --- What this side is told wrongly ----------------------------------------------------------- */

TEST(test_owner_link_line_out_of_bounds_is_invalid)
{
    struct ends *ends = ends_up(SIZE_MAX);
    char *line = calloc(1, OWNER_LINE_BYTES_MAX + 2);
    uint32_t number;
    memset(line, 'a', OWNER_LINE_BYTES_MAX + 1);
    assert_int_equal(owner_link_ask(ends->owner.link, line, 1, &number), STATUS_INVALID);
    assert_int_equal(owner_link_ask(ends->owner.link, "", 1, &number), STATUS_INVALID);
    assert_int_equal(owner_link_ask(ends->owner.link, "two\nlines", 1, &number), STATUS_INVALID);
    owner_link_close(ends->owner.link);
    assert_int_equal(owner_link_ask(ends->owner.link, "status", 1, &number), STATUS_CLOSED);
    free(line);
    ends_free(ends);
}

TEST(test_owner_link_answer_without_its_last_line_is_invalid)
{
    static const char *const wrong[] = {"",           "ok",       "version 1\n",
                                        "ok\nmore\n", "error \n", "not ok\n"};
    struct ends *ends = ends_up(SIZE_MAX);
    uint32_t number = ask(ends, "status");
    settle(ends, SIZE_MAX);
    for (size_t at = 0; at < sizeof wrong / sizeof wrong[0]; at++) {
        assert_int_equal(owner_link_answer(ends->node.link, number, wrong[at]), STATUS_INVALID);
    }
    assert_int_equal(owner_link_answer(ends->node.link, number, "ok\n"), STATUS_OK);
    ends_free(ends);
}

/* A terminal acts on some bytes. None of them reaches the owner's. */
TEST(test_owner_link_unprintable_bytes_leave_as_question_marks)
{
    struct ends *ends = ends_up(SIZE_MAX);
    uint32_t number = ask(ends, "status");
    settle(ends, SIZE_MAX);
    assert_int_equal(owner_link_answer(ends->node.link, number, "a\x1b[2J\xff\nok\n"), STATUS_OK);
    settle(ends, SIZE_MAX);
    assert_string_equal(ends->owner.events[0].text, "a?[2J?\nok\n");
    ends_free(ends);
}

/* --- Strangers -------------------------------------------------------------------------------- */

/* Each side is made as it should be and then changed in one thing. None of them comes up. */
static void check_never_up(struct ends *ends)
{
    end_open(&ends->owner);
    end_open(&ends->node);
    settle(ends, SIZE_MAX);
    assert_true(ends->owner.status != STATUS_OK || ends->node.status != STATUS_OK);
    assert_int_equal(ends->node.ups, 0);
    assert_int_equal(ends->node.count, 0);
    ends_free(ends);
}

TEST(test_owner_link_strange_owner_is_refused)
{
    struct ends *ends = ends_make();
    const uint8_t seed[32] = "a stranger";
    identity_from_seed(&ends->owner.identity, seed);
    check_never_up(ends);
}

TEST(test_owner_link_strange_node_is_refused)
{
    struct ends *ends = ends_make();
    const uint8_t seed[32] = "a stranger";
    identity_from_seed(&ends->node.identity, seed);
    check_never_up(ends);
}

TEST(test_owner_link_of_another_cluster_is_refused)
{
    struct ends *ends = ends_make();
    ends->owner.config.cluster_id[0]++;
    check_never_up(ends);
}

TEST(test_owner_link_to_another_node_is_refused)
{
    struct ends *ends = ends_make();
    ends->owner.config.node++;
    check_never_up(ends);
}

/* What was recorded of one connection leads nowhere in the next. */
TEST(test_owner_link_replayed_connection_is_refused)
{
    struct ends *ends = ends_make();
    uint8_t *recorded = malloc(1024);
    size_t filled = 0;
    end_open(&ends->owner);
    end_open(&ends->node);
    for (unsigned step = 0; step < 3; step++) {
        size_t bytes;
        const uint8_t *output = owner_link_output(ends->owner.link, &bytes);
        assert_true(filled + bytes <= 1024);
        memcpy(recorded + filled, output, bytes);
        filled += bytes;
        carry(&ends->owner, &ends->node, SIZE_MAX);
        carry(&ends->node, &ends->owner, SIZE_MAX);
        if (step == 1) {
            ask(ends, "agent kill");
        }
    }
    assert_int_equal(ends->node.count, 1);
    end_open(&ends->node);
    feed(&ends->node, recorded, filled);
    assert_int_equal(ends->node.status, STATUS_REFUSED);
    assert_int_equal(ends->node.ups, 1);
    assert_int_equal(ends->node.count, 1);
    free(recorded);
    ends_free(ends);
}

TEST(test_owner_link_garbage_ends_it)
{
    struct ends *ends = ends_up(SIZE_MAX);
    static const uint8_t garbage[600] = "GET / HTTP/1.1\r\n";
    feed(&ends->node, garbage, sizeof garbage);
    assert_int_not_equal(ends->node.status, STATUS_OK);
    assert_false(owner_link_is_up(ends->node.link));
    end_open(&ends->node);
    assert_int_equal(owner_link_deadline_ns(ends->node.link), DEADLINE_NS);
    feed(&ends->node, garbage, sizeof garbage);
    assert_int_equal(ends->node.status, STATUS_INVALID);
    ends_free(ends);
}

/* --- An owner, or a node, that has the key and keeps to no rule ------------------------------- */

struct liar {
    struct end end; /* for its machine and identity */
    struct channel *channel;
};

static void liar_say(struct liar *liar, struct end *to, const void *text, size_t bytes,
                     const uint32_t front[2], size_t body_bytes)
{
    uint8_t header[CHANNEL_HEADER_BYTES_MAX], record[CHANNEL_FRONT_BYTES_MAX + 16] = {0};
    size_t front_bytes;
    memcpy(header, front, 8);
    memcpy(header + 8, text, bytes);
    assert_int_equal(
        channel_seal_front(liar->channel, header, 8 + bytes, body_bytes, record, &front_bytes),
        STATUS_OK);
    feed(to, record, front_bytes + body_bytes);
}

static void liar_meet(struct liar *liar, struct end *other, enum owner_side side)
{
    struct owner_link_config *config = &liar->end.config;
    uint8_t output[CHANNEL_HANDSHAKE_BYTES_MAX], hello[CHANNEL_HELLO_BYTES] = {1};
    end_make(&liar->end, side, side == OWNER_SIDE ? 0 : NODE, side == OWNER_SIDE ? NODE : 0);
    struct channel_config below = {.machine = config->machine,
                                   .identity = config->identity,
                                   .self = side == OWNER_SIDE ? CHANNEL_OWNER : NODE,
                                   .peer = side == OWNER_SIDE ? NODE : CHANNEL_OWNER,
                                   .lane = CHANNEL_OWNER_LANE};
    memcpy(below.peer_public_key, config->peer_public_key, sizeof below.peer_public_key);
    memcpy(below.cluster_id, config->cluster_id, sizeof below.cluster_id);
    struct machine *machine = &liar->end.fake.machine;
    liar->channel =
        channel_init(machine->reserve(machine->context, channel_memory_bytes(), 64), &below);
    channel_open(liar->channel, hello, DEADLINE_NS);
    end_open(other);
    for (unsigned step = 0; step < 2; step++) {
        size_t bytes = channel_take_output(liar->channel, output);
        feed(other, output, bytes);
        const uint8_t *at = owner_link_output(other->link, &bytes);
        size_t all = bytes;
        struct channel_event event = {.kind = CHANNEL_MESSAGE};
        while (event.kind != CHANNEL_NOTHING) {
            assert_int_equal(channel_input(liar->channel, &at, &bytes, &event), STATUS_OK);
        }
        owner_link_sent(other->link, all);
    }
    feed(other, output, channel_take_output(liar->channel, output));
    assert_int_equal(other->ups, 1);
}

static void check_lie_to_node(const char *text, size_t bytes, unsigned times, size_t body_bytes,
                              bool same_number, enum status expected)
{
    struct ends *ends = ends_make();
    struct liar *liar = calloc(1, sizeof *liar);
    liar_meet(liar, &ends->node, OWNER_SIDE);
    for (unsigned at = 0; at < times; at++) {
        assert_int_equal(ends->node.status, STATUS_OK);
        liar_say(liar, &ends->node, text, bytes, (uint32_t[]){same_number ? 1 : at, 5}, body_bytes);
    }
    assert_int_equal(ends->node.status, expected);
    assert_int_equal(ends->node.count, times - 1);
    assert_false(owner_link_is_up(ends->node.link));
    fake_machine_destroy(&liar->end.fake);
    free(liar);
    ends_free(ends);
}

TEST(test_owner_link_broken_rules_of_an_owner_end_it)
{
    check_lie_to_node("status", 6, OWNER_REQUESTS_MAX + 1, 0, false, STATUS_FULL);
    check_lie_to_node("status", 6, 2, 0, true, STATUS_INVALID);
    check_lie_to_node("status", 6, 1, 1, false, STATUS_INVALID);
    check_lie_to_node("", 0, 1, 0, false, STATUS_INVALID);
    check_lie_to_node("a\nb", 3, 1, 0, false, STATUS_INVALID);
    check_lie_to_node("\0b", 2, 1, 0, false, STATUS_INVALID);
    check_lie_to_node("a\0b", 3, 1, 0, false, STATUS_INVALID);
}

static void check_lie_to_owner(const char *text, size_t bytes, uint32_t number, uint32_t more,
                               unsigned times)
{
    struct ends *ends = ends_make();
    struct liar *liar = calloc(1, sizeof *liar);
    uint32_t asked;
    /* The owner speaks first, so the liar has to be met the other way round. */
    end_make(&liar->end, NODE_SIDE, NODE, 0);
    end_open(&ends->owner);
    end_open(&ends->node);
    settle(ends, SIZE_MAX);
    assert_int_equal(owner_link_ask(ends->owner.link, "status", 1, &asked), STATUS_OK);
    settle(ends, SIZE_MAX);
    /* The node's own channel, of which its link knows nothing more. */
    size_t link_bytes = owner_link_memory_bytes() - channel_owner_memory_bytes();
    liar->channel = (struct channel *)((uint8_t *)ends->node.link + link_bytes);
    for (unsigned at = 0; at < times; at++) {
        assert_int_equal(ends->owner.status, STATUS_OK);
        liar_say(liar, &ends->owner, text, bytes, (uint32_t[]){number + asked, more}, 0);
    }
    assert_int_equal(ends->owner.status, STATUS_INVALID);
    assert_int_equal(ends->owner.count, 0);
    fake_machine_destroy(&liar->end.fake);
    free(liar);
    ends_free(ends);
}

TEST(test_owner_link_broken_rules_of_a_node_end_it)
{
    char *long_text = malloc(8000);
    memset(long_text, 'a', 8000);
    check_lie_to_owner("ok\n", 3, 1, 0, 1);          /* nobody asked */
    check_lie_to_owner("fine\n", 5, 0, 0, 1);        /* no last line */
    check_lie_to_owner("\x1b[2J\nok\n", 8, 0, 0, 1); /* what a terminal acts on */
    check_lie_to_owner("\0a", 2, 0, 0, 1);           /* data that the request did not want */
    check_lie_to_owner("a", 1, 0, 2, 1);             /* no such detail */
    check_lie_to_owner(long_text, 8000, 0, 1, 3);    /* more than an answer may have */
    free(long_text);
}

int main(void)
{
    return tests_run(test_crypto_set_up, NULL);
}
