/* The roster's broadcast. Each step of the input lets time pass, and sends a run of datagrams with
 * or without the key. A fragment's bytes follow from its generation and number. */
#include "crypto/random.h"
#include "replicate/roster/roster_broadcast.h"
#include "tests/fuzz/support/fuzz.h"

enum { FORGED = 1, SHORT = 2, OTHER_MAGIC = 4, MS = 1000000 };

static struct fake_machine fake;
static struct seal_keys keys;
static struct roster own;
static struct roster_broadcast broadcast;
static uint64_t sent, completed;

static void count_datagram(void *context, const void *data, size_t bytes)
{
    (void)context, (void)data;
    CHECK(bytes <= MACHINE_DATAGRAM_BYTES_MAX);
    sent++;
}

static uint8_t content_of(uint64_t generation, size_t fragment)
{
    return (uint8_t)(generation * 17 + fragment);
}

static void deliver(uint64_t generation, uint32_t fragment, unsigned flaws)
{
    struct roster_datagram datagram = {
        .magic = ROSTER_DATAGRAM_MAGIC + (flaws & OTHER_MAGIC),
        .fragment = fragment,
        .generation = generation,
    };
    memset(datagram.data, content_of(generation, fragment), sizeof datagram.data);
    seal_members(&keys, &datagram, offsetof(struct roster_datagram, tag), datagram.tag);
    datagram.data[0] ^= (uint8_t)(flaws & FORGED);
    const uint64_t sent_before = sent;
    const uint8_t *roster = (const uint8_t *)roster_broadcast_receive(
        &broadcast, &datagram, sizeof datagram - (flaws & SHORT));
    CHECK(sent == sent_before || (flaws == 0 && generation < own.head.generation));
    if (roster == NULL) {
        return;
    }
    completed++;
    CHECK(flaws == 0);
    CHECK(generation > own.head.generation);
    for (size_t at = 0; at < ROSTER_FRAGMENTS; at++) {
        CHECK(roster[at * ROSTER_FRAGMENT_BYTES] == content_of(generation, at));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    struct fuzz_input input = {data, bytes};
    if (fake.machine.datagram_send == NULL) {
        fake_machine_init(&fake, 1, 1, MACHINE_BLOCK_BYTES);
        fake.machine.datagram_send = count_datagram;
        CHECK(crypto_init(&fake.machine) == STATUS_OK);
    }
    fake.now_ns = sent = completed = 0;
    own.head.generation = fuzz_byte(&input);
    broadcast = (struct roster_broadcast){.machine = &fake.machine, .keys = &keys, .own = &own};
    CHECK(roster_broadcast_receive(&broadcast, data, bytes) == NULL);
    while (input.left > 0) {
        fake.now_ns += fuzz_byte(&input) * 16ull * MS;
        const uint64_t generation = fuzz_number(&input);
        const uint32_t first = (uint32_t)fuzz_number(&input), shape = fuzz_byte(&input);
        for (uint32_t at = 0; at < shape % 32; at++) {
            deliver(generation, first + at, shape / 32);
        }
        const uint64_t pauses = 1 + fake.now_ns / MS / ROSTER_PAUSE_MS;
        CHECK(sent <= pauses * ROSTER_FRAGMENTS);
        CHECK(completed <= pauses);
    }
    return 0;
}
