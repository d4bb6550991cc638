/* The server of the agent's port, with owners, monitors and strangers that send any bytes or any
 * authenticated message. Input: steps of four bytes (kind, client, a 16-bit value); some steps take
 * more bytes. */
#include <string.h>

#include "include/agent/rules.h"
#include "tests/fuzz/support/fuzz.h"
#include "tests/unit/support/owner_rig.h"

enum step { CONNECT, ASK, MESSAGE, RAW, WINDOW, HANG_UP, ANSWER, MODE, WAIT, REKEY, STEPS };
enum { TICKETS = 16, STEPS_MAX = 64, NO_POLL = 0x80 };

static enum mode { ANSWERS, DEFERS, DECLINES, MODES } mode;
static uint64_t tickets[TICKETS];
static unsigned ticket_count;
static enum rig_key keys[1 + STEPS_MAX]; /* by the connection's number in a ticket */
static unsigned connection_count;
static const uint8_t zeros[OWNER_DATA_BYTES_MAX];

static bool asked(void *context, const struct owner_request *request)
{
    (void)context;
    const uint64_t connection = request->ticket >> 32;
    CHECK(connection >= 1 && connection <= connection_count);
    CHECK(keys[connection] == RIG_OWNER ||
          (keys[connection] == RIG_MONITOR && agent_monitor_may_ask(request->line)));
    CHECK(request->data_bytes <= OWNER_DATA_BYTES_MAX);
    CHECK(request->line[0] != 0 && strlen(request->line) <= OWNER_LINE_BYTES_MAX);
    CHECK(strchr(request->line, '\n') == NULL);
    if (mode == ANSWERS) {
        owner_server_answer_data(rig.server, request->ticket, "ok\n", request->data,
                                 request->data_bytes);
    } else if (mode == DEFERS) {
        tickets[ticket_count++ % TICKETS] = request->ticket;
    }
    return mode != DECLINES;
}

static void client_step(enum step step, struct rig_client *client, uint16_t value,
                        struct fuzz_input *input)
{
    if (step == ASK) {
        const struct owner_attachment attachment = {zeros, value & ~3u, (value & 1) != 0};
        uint32_t number;
        const enum status status = owner_link_ask_data(
            client->link, (value & 2) != 0 ? "agent kill" : "status", &attachment, 1000, &number);
        CHECK(status == STATUS_OK || status == STATUS_FULL || status == STATUS_CLOSED);
    } else if (step == MESSAGE && owner_link_is_up(client->link)) {
        uint8_t message[CHANNEL_HEADER_BYTES_MAX];
        memset(message, 'a', sizeof message);
        fuzz_copy(input, message, 16);
        rig_send_message(client, message, value % (sizeof message + 1));
    } else if (step == RAW) {
        client->raw_bytes = value % 256;
        fuzz_copy(input, client->raw, client->raw_bytes);
    } else if (step == WINDOW) {
        client->window = 100u * value;
    } else if (step == HANG_UP) {
        client->hung_up = true;
    }
}

/* Whatever came before, the owner can log in and gets a reply. */
static void check_owner_is_served(void)
{
    uint32_t number;
    mode = ANSWERS;
    rig.now_ns += OWNER_SERVER_HANDSHAKE_MS * UINT64_C(1000000);
    keys[++connection_count] = RIG_OWNER;
    struct rig_client *client = rig_connect(RIG_OWNER, 0);
    rig_settle();
    CHECK(owner_link_ask(client->link, "status", 1000, &number) == STATUS_OK);
    rig_settle();
    CHECK(client->replies == 1);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    struct fuzz_input input = {data, bytes};
    rig_reset(asked);
    mode = ANSWERS;
    ticket_count = connection_count = 0;
    memset(tickets, 0, sizeof tickets);
    for (unsigned steps = 1; steps < STEPS_MAX && input.left > 0; steps++) {
        const enum step step = fuzz_byte(&input) % STEPS;
        const uint8_t which = fuzz_byte(&input);
        const uint16_t value = fuzz_short(&input);
        if (step == CONNECT) {
            keys[++connection_count] = value % RIG_NODE;
            (void)rig_connect(keys[connection_count], which % 4);
        } else if (step == ANSWER) {
            owner_server_answer_data(rig.server, tickets[which % TICKETS], "ok\n", zeros, value);
        } else if (step == MODE) {
            mode = value % MODES;
        } else if (step == WAIT) {
            rig.now_ns += value * UINT64_C(1000000);
        } else if (step == REKEY) {
            owner_server_set_monitor(rig.server,
                                     value % 2 ? rig.keys[RIG_MONITOR].public_key : NULL);
        } else if (rig.clients[which % RIG_CLIENTS].open) {
            client_step(step, &rig.clients[which % RIG_CLIENTS], value, &input);
        }
        if ((which & NO_POLL) == 0) {
            rig_settle();
        }
    }
    check_owner_is_served();
    return 0;
}
