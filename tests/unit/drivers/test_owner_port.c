/* The owner port with the real lwIP and server, on a model of the LAN. The tests share one node. */

#include "crypto/random.h"
#include "drivers/net/net.h"
#include "drivers/net/owner_port.h"
#include "tests/unit/drivers/lan.h"
#include "tests/unit/support/fake_machine.h"
#include "tests/unit/support/test.h"

#include "lwip/memp.h"

enum { OWNER = 50, FLOODER = 66, PIECE_BYTES = 1400, FLOOD_CLIENTS = 12, FLOOD_ROUNDS = 1500 };

static struct owner_server *server;
static struct identity node_identity, owner_identity;
static struct owner_link *owner_link;
static struct lan_client owner, peer;
static uint8_t payload[OWNER_DATA_BYTES_MAX], received[2 * OWNER_WINDOW_BYTES];
static unsigned server_draws, echoes;

/* For each handshake, the server draws an ephemeral key and a nonce. */
enum { DRAWS_PER_HANDSHAKE = 2 };

static void draw(void *counter, void *buffer, size_t bytes)
{
    memset(buffer, (int)++*(unsigned *)counter, bytes);
}

static bool echo(void *context, const struct owner_request *request)
{
    (void)context;
    owner_server_answer_data(server, request->ticket, "ok\n", request->data, request->data_bytes);
    return true;
}

static int start_node(void **state)
{
    (void)state;
    static _Alignas(64) uint8_t port_memory[8 << 20], link_memory[2 << 20];
    static unsigned draws;
    static const struct machine node = {.context = &server_draws, .entropy = draw};
    static const struct machine workstation = {.context = &draws, .entropy = draw};
    assert_int_equal(crypto_init(&node), STATUS_OK);
    identity_from_seed(&node_identity, (uint8_t[32]){1});
    identity_from_seed(&owner_identity, (uint8_t[32]){2});
    struct owner_server_config config = {
        .link = {.side = NODE_SIDE, .machine = &node, .identity = &node_identity, .node = 2},
        .strangers_max = 4,
        .owners_max = 4,
        .asked = echo};
    struct owner_link_config client = {
        .side = OWNER_SIDE, .machine = &workstation, .identity = &owner_identity, .node = 2};
    memcpy(config.link.peer_public_key, owner_identity.public_key, IDENTITY_PUBLIC_BYTES);
    memcpy(client.peer_public_key, node_identity.public_key, IDENTITY_PUBLIC_BYTES);
    owner_link = owner_link_init(link_memory, &client);
    lan_start_node();
    server = owner_port_start(port_memory, &config, LAN_PORT);
    for (size_t i = 0; i < sizeof payload; i++) {
        payload[i] = (uint8_t)(i % 251);
    }
    while (lan.now_ns < 1000000000) {
        lan_round();
    }
    lan_send_arp(OWNER, (uint8_t[]){192, 168, 1, OWNER}, lan_module.owner.address);
    lan_send_arp(FLOODER, (uint8_t[]){192, 168, 1, FLOODER}, lan_module.owner.address);
    lan_round();
    return 0;
}

static struct lan_client dial(uint8_t machine, uint16_t port)
{
    static uint16_t last_port;
    struct lan_client client = {.from = {192, 168, 1, machine},
                                .to = {192, 168, 1, LAN_NODE},
                                .from_port = ++last_port,
                                .to_port = port};
    lan_send_tcp(&client, TCP_FLAG_SYN, "", 0);
    return client;
}

static void dial_as_peer(uint16_t port)
{
    peer = (struct lan_client){
        .from = {10, 77, 0, 1}, .to = {10, 77, 0, 2}, .from_port = port, .to_port = port};
    lan_send_tcp(&peer, TCP_FLAG_SYN, "", 0);
}

static void dial_as_owner(void)
{
    owner = dial(OWNER, LAN_PORT);
    owner_link_close(owner_link);
    owner_link_open(owner_link, UINT64_MAX);
    echoes = 0;
}

/* After a round: have `payload` echoed, again and again. */
static void step_owner(void)
{
    const uint8_t *input = received;
    size_t bytes = lan_receive_tcp(&owner, received);
    assert_false(owner.was_reset);
    assert_in_range(owner.window, 0, OWNER_WINDOW_BYTES);
    while (bytes > 0) {
        struct owner_event event;
        assert_int_equal(owner_link_input(owner_link, &input, &bytes, &event), STATUS_OK);
        if (event.kind == OWNER_ANSWER) {
            assert_int_equal(event.data_bytes, sizeof payload);
            assert_memory_equal(event.data, payload, sizeof payload);
            echoes++;
        }
    }
    if (owner_link_is_up(owner_link) && owner_link_requests(owner_link) == 0) {
        uint32_t number;
        const struct owner_attachment data = {payload, sizeof payload, true};
        assert_int_equal(owner_link_ask_data(owner_link, "echo", &data, 1000, &number), STATUS_OK);
    }
    const uint8_t *output = owner_link_output(owner_link, &bytes);
    bytes = bytes < PIECE_BYTES ? bytes : PIECE_BYTES;
    lan_send_tcp(&owner, TCP_FLAG_ACK, output, bytes);
    owner_link_sent(owner_link, bytes);
}

static unsigned count_free(memp_t pool)
{
    static void *taken[10000];
    unsigned count = 0;
    while ((taken[count] = memp_malloc(pool)) != NULL) {
        count++;
    }
    for (unsigned i = 0; i < count; i++) {
        memp_free(pool, taken[i]);
    }
    return count;
}

/* Connections with garbage, with data behind a gap, and with a handshake that is never finished;
 * and SYNs that are never followed up. */
static void step_flood(const uint8_t *offer, size_t offer_bytes)
{
    static struct lan_client clients[FLOOD_CLIENTS];
    for (unsigned i = 0; i < FLOOD_CLIENTS; i++) {
        const bool offers = i % 4 < 2; /* first, or the garbage would use up the rate limit */
        (void)lan_receive_tcp(&clients[i], received);
        clients[i].sequence += i % 4 == 3;
        lan_send_tcp(&clients[i], TCP_FLAG_ACK, offers ? offer : payload,
                     offers ? offer_bytes : PIECE_BYTES);
    }
    for (unsigned i = 0; i < OWNER_HALF_OPEN_MAX + FLOOD_CLIENTS; i++) {
        clients[i % FLOOD_CLIENTS] = dial(FLOODER, LAN_PORT);
    }
}

TEST(test_owner_port_flood_costs_bounded_work_and_keeps_nobody_out)
{
    uint8_t offer[CHANNEL_HANDSHAKE_BYTES_MAX];
    size_t offer_bytes;
    owner_link_open(owner_link, UINT64_MAX);
    const uint8_t *output = owner_link_output(owner_link, &offer_bytes);
    memcpy(offer, output, offer_bytes);
    const unsigned pcbs = count_free(MEMP_TCP_PCB), segments = count_free(MEMP_TCP_SEG);
    const unsigned buffers = count_free(MEMP_PBUF_POOL), entropy_calls = lan.entropy_calls;
    server_draws = 0;
    for (unsigned round = 0; round < FLOOD_ROUNDS; round++) {
        const unsigned before = server_draws;
        if (round == FLOOD_ROUNDS / 2) {
            dial_as_owner();
            dial_as_peer(LINK_PORT_BASE);
        }
        step_flood(offer, offer_bytes);
        if (round > FLOOD_ROUNDS / 2) {
            step_owner();
            (void)lan_receive_tcp(&peer, received);
            lan_send_tcp(&peer, TCP_FLAG_ACK, "", 0);
        }
        lan_round();
        assert_in_range(server_draws - before, 0, DRAWS_PER_HANDSHAKE);
        assert_in_range(lan.sent_count, 1, NET_FRAMES_MAX / 2);
        assert_true(count_free(MEMP_TCP_PCB) >= pcbs - OWNER_HALF_OPEN_MAX - OWNER_CONNECTIONS_MAX);
        assert_true(count_free(MEMP_TCP_SEG) >= segments - OWNER_SEND_BUFFERS);
        assert_int_equal(count_free(MEMP_PBUF_POOL), buffers);
    }
    assert_in_range(server_draws / DRAWS_PER_HANDSHAKE, OWNER_SERVER_HANDSHAKE_BURST / 2,
                    OWNER_SERVER_HANDSHAKE_BURST +
                        OWNER_SERVER_HANDSHAKES_PER_SECOND * FLOOD_ROUNDS / 1000);
    assert_int_equal(lan.entropy_calls, entropy_calls);
    assert_int_equal(lan.warnings, 0);
    assert_int_equal(lan.links_up, 1);
    assert_true(echoes >= 3);
}

static unsigned below(unsigned limit)
{
    static uint64_t seed = 1;
    return (unsigned)test_random_below(&seed, limit);
}

static void send_odd_segment(struct lan_client *client)
{
    static const uint32_t shifts[] = {1, -1u, -700u, 64000, OWNER_WINDOW_BYTES - 1, 1 << 20};
    struct lan_client odd = *client;
    odd.sequence += below(3) == 0 ? shifts[below(6)] : 0;
    odd.acknowledged -= below(300);
    odd.unread = (uint16_t)(UINT16_MAX - (below(2) == 0 ? 0 : below(300)));
    const bool is_in_order = odd.sequence == client->sequence;
    lan_send_tcp(&odd, below(200) == 0 ? below(64) : TCP_FLAG_ACK, payload, below(PIECE_BYTES));
    client->sequence = is_in_order ? odd.sequence : client->sequence;
}

/* The port changes lwIP's windows, and a failed assertion there would restart the node. */
TEST(test_owner_port_survives_odd_segments_and_leaks_nothing)
{
    struct lan_client clients[3] = {{.was_reset = true}, {.was_reset = true}, {.was_reset = true}};
    size_t offer_bytes;
    owner_link_close(owner_link);
    owner_link_open(owner_link, UINT64_MAX);
    const uint8_t *offer = owner_link_output(owner_link, &offer_bytes);
    const unsigned buffers = count_free(MEMP_PBUF_POOL);
    for (unsigned round = 0; round < 20000; round++) {
        for (struct lan_client *client = clients; client < clients + 3; client++) {
            (void)lan_receive_tcp(client, received);
            if (client->was_reset || below(1000) == 0) {
                *client = dial(FLOODER, LAN_PORT);
            } else if (client->sequence == 1) {
                client->unread = (uint16_t)(UINT16_MAX - below(300));
                lan_send_tcp(client, TCP_FLAG_ACK, offer, offer_bytes);
            } else if (client > clients || below(300) == 0) {
                send_odd_segment(client);
            }
        }
        lan_round();
    }
    owner_server_close(server);
    assert_false(owner_port_has_connections());
    assert_int_equal(count_free(MEMP_PBUF_POOL), buffers);
    assert_int_equal(count_free(MEMP_PBUF), MEMP_NUM_PBUF);
}

TEST(test_owner_port_retransmits_what_the_lan_loses)
{
    dial_as_owner();
    for (unsigned round = 1; round < 60000 && echoes < 5; round++) {
        lan_round();
        if (round % 3 == 0 && lan.sent_count > 4) {
            memset(lan.sent[2], 0, ETHERNET_HEADER_BYTES);
        }
        step_owner();
    }
    assert_int_equal(echoes, 5);
}

TEST(test_owner_port_address_does_not_lead_to_the_links)
{
    struct lan_client client = dial(OWNER, LINK_PORT_BASE);
    lan_round();
    (void)lan_receive_tcp(&client, received);
    assert_true(client.was_reset);
}

TEST(test_owner_port_of_a_stopped_node_is_all_that_answers)
{
    net_stop();
    (void)lan_receive_tcp(&peer, received);
    assert_true(peer.was_reset);
    dial_as_peer(LINK_PORT_BASE + 1);
    lan_send_arp(1, peer.from, peer.to);
    dial_as_owner();
    for (unsigned round = 0; round < 1000; round++) {
        lan_round();
        step_owner();
        for (unsigned i = 0; i < lan.sent_count; i++) {
            assert_not_in_range(lan.sent[i][ETHERNET_DESTINATION + 5], 1, 3);
        }
    }
    assert_true(echoes > 0);
}

int main(void)
{
    return tests_run(start_node, NULL);
}
