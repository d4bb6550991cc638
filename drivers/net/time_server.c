#include "drivers/net/time_server.h"

#include <string.h>

#include "drivers/entropy.h"
#include "drivers/limits.h"
#include "drivers/net/sntp.h"
#include "drivers/net/udp_port.h"
#include "drivers/platform.h"
#include "drivers/timer.h"

#define MS_NS 1000000ull

static void (*reported)(void *context, const struct machine_time *time);
static void *reported_context;
static bool can_ask;
static uint8_t server[4];
static uint16_t server_port; /* 0: there is none */
static uint64_t number;      /* of the question under way; 0: none is */
static uint64_t asked_ns, due_ns;
static uint64_t wait_ms;     /* to the next question, if this one stays without an answer */
static uint64_t interval_ms; /* between questions that are answered */

static void give_time(const struct sntp_times *times)
{
    const struct machine_time time = {
        .asked_ns = asked_ns,
        .answered_ns = timer_now_ns(),
        .received_ns = times->received_ns,
        .sent_ns = times->sent_ns,
    };
    if (time.answered_ns - asked_ns < TIME_SERVER_SLOW_MS * MS_NS) {
        wait_ms = interval_ms;
        due_ns = asked_ns + wait_ms * MS_NS;
    }
    reported(reported_context, &time);
}

static void obey_refusal(void)
{
    due_ns = UINT64_MAX;
    platform_log(LOG_WARNING,
                 "time: the server %u.%u.%u.%u gives this node no time, and is asked no more; name "
                 "another one by `eidolon ntp`",
                 server[0], server[1], server[2], server[3]);
    reported(reported_context, &(struct machine_time){.refusal = MACHINE_TIME_DENIED});
}

static void ask_more_rarely(void)
{
    uint64_t twice_ms = 2 * interval_ms;
    interval_ms = twice_ms < TIME_SERVER_INTERVAL_MS_MAX ? twice_ms : TIME_SERVER_INTERVAL_MS_MAX;
    wait_ms = interval_ms;
    due_ns = asked_ns + wait_ms * MS_NS;
    platform_log(
        LOG_WARNING,
        "time: the server %u.%u.%u.%u wants to be asked more rarely: each %u s from now on",
        server[0], server[1], server[2], server[3], (unsigned)(interval_ms / 1000));
    reported(reported_context, &(struct machine_time){.refusal = MACHINE_TIME_TOO_OFTEN});
}

static void answer_received(const uint8_t from[4], uint16_t port, const uint8_t *bytes,
                            size_t count)
{
    if (number == 0 || port != server_port || memcmp(from, server, sizeof server) != 0) {
        return;
    }
    struct sntp_times times;
    enum sntp_outcome outcome = sntp_answer(bytes, count, number, &times);
    if (outcome == SNTP_NOTHING) {
        return;
    }
    number = 0;
    if (outcome == SNTP_TIMES) {
        give_time(&times);
    } else if (outcome == SNTP_DENIED) {
        obey_refusal();
    } else {
        ask_more_rarely();
    }
}

static void ask(void)
{
    do {
        entropy_fill(&number, sizeof number);
    } while (number == 0);
    uint8_t bytes[SNTP_BYTES];
    sntp_question(bytes, number);
    asked_ns = timer_now_ns();
    udp_port_send(server, server_port, bytes, sizeof bytes); /* what is lost is asked again */
}

void time_server_start(void (*on_reported)(void *context, const struct machine_time *time),
                       void *context)
{
    reported = on_reported;
    reported_context = context;
    can_ask = udp_port_open(answer_received);
}

void time_server_set(const uint8_t address[4], uint16_t port)
{
    memcpy(server, address, sizeof server);
    server_port = port;
    number = 0;
    due_ns = 0;
    wait_ms = TIME_SERVER_RETRY_MS;
    interval_ms = TIME_SERVER_INTERVAL_MS;
}

bool time_server_is(const uint8_t address[4])
{
    return server_port != 0 && memcmp(address, server, sizeof server) == 0;
}

void time_server_tick(uint64_t now_ns)
{
    if (server_port == 0 || !can_ask || now_ns < due_ns) {
        return;
    }
    ask();
    due_ns = now_ns + wait_ms * MS_NS;
    wait_ms = 2 * wait_ms < interval_ms ? 2 * wait_ms : interval_ms;
}

uint64_t time_server_next_deadline_ns(void)
{
    return server_port == 0 || !can_ask ? UINT64_MAX : due_ns;
}
