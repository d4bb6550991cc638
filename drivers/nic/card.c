#include "drivers/nic/card.h"

#include "drivers/ethernet.h"
#include "drivers/limits.h"
#include "drivers/nic/card_kind.h"
#include "drivers/platform.h"
#include "drivers/timer.h"
#include "drivers/watchdog/watchdog.h"
#include "include/check.h"

static const struct card_kind *const kinds[] = {&virtio_net_kind, &intel_kind};

static const struct card_kind *card; /* NULL: not started */
static unsigned mtu;

static struct place {
    const struct card_kind *kind;
    unsigned n;
} places[CARDS_MAX];
static unsigned place_count, current;
static bool is_final; /* no other NIC is tried */

static bool link_is_up;
static uint64_t link_changed_ns, link_checked_ns;

static void list_cards(void)
{
    place_count = 0;
    for (unsigned i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        unsigned of_kind = kinds[i]->count();
        for (unsigned n = 0; n < of_kind && place_count < CARDS_MAX; n++) {
            places[place_count++] = (struct place){kinds[i], n};
        }
    }
}

static bool is_named(const struct card_kind *kind, const uint8_t *mac)
{
    uint8_t own[ETHERNET_ADDRESS_BYTES];
    kind->address(own);
    return ethernet_same(own, mac);
}

static bool gets_link(const struct card_kind *kind)
{
    uint64_t deadline_ns = timer_now_ns() + CARD_LINK_MS * 1000000ull;
    while (!kind->has_link()) {
        watchdog_feed();
        if (timer_now_ns() >= deadline_ns) {
            return false;
        }
    }
    return true;
}

/* On success it is the current NIC. Connections rely on the MTU, so it must carry `mtu_min`. */
static enum status start_card(unsigned index, unsigned mtu_min)
{
    const struct card_kind *kind = places[index].kind;
    enum status status = kind->start(places[index].n);
    if (status != STATUS_OK) {
        return status;
    }
    if (kind->mtu() < mtu_min) {
        kind->stop();
        return STATUS_UNSUPPORTED;
    }
    card = kind;
    current = index;
    link_is_up = false;
    link_changed_ns = link_checked_ns = timer_now_ns();
    return STATUS_OK;
}

/* Start the first NIC that works, from `first` on and round the list. */
static enum status start_any(unsigned first, unsigned mtu_min)
{
    enum status status = STATUS_NOT_FOUND;
    for (unsigned i = 0; i < place_count && status != STATUS_OK; i++) {
        status = start_card((first + i) % place_count, mtu_min);
    }
    return status;
}

/* Start the first of several that is `mac`'s, or, without `mac`, that has a link. If there is none,
 * the MTU is one that all of them carry. */
static bool choose(const uint8_t *mac)
{
    for (unsigned i = 0; i < place_count; i++) {
        if (start_card(i, 0) != STATUS_OK) {
            continue;
        }
        if (mac != NULL ? is_named(card, mac) : gets_link(card)) {
            mtu = card->mtu();
            return true;
        }
        card_limit_mtu(card->mtu());
        card->stop();
        card = NULL;
    }
    return false;
}

enum status card_start(const uint8_t *mac)
{
    list_cards();
    card = NULL;
    mtu = NET_MTU_MAX;
    is_final = place_count < 2 || (mac != NULL && choose(mac));
    if (!is_final && !choose(NULL)) {
        platform_log(LOG_WARNING, "net: none of %u NICs has a link; they are tried in turn",
                     place_count);
    }
    enum status status = card != NULL ? STATUS_OK : start_any(0, 0);
    if (status == STATUS_OK) {
        card_limit_mtu(card->mtu());
        link_is_up = card->has_link();
        platform_log(LOG_INFO, "net: card: %s", card->name);
    }
    return status;
}

static void change_link(uint64_t now_ns)
{
    const bool was_stable = now_ns - link_changed_ns >= NET_RESET_MS * 1000000ull;
    link_is_up = !link_is_up;
    link_changed_ns = now_ns;
    platform_log(link_is_up ? LOG_INFO : LOG_WARNING, "net: the link of NIC %u (%s) is %s",
                 current + 1, card->name, link_is_up ? "up" : "down");
    /* A reset drops the queued frames. Sent after a failover, they would teach the switch the wrong
     * port for the world. The link may bounce after a reset, which must not cause another. */
    if (!link_is_up && was_stable && start_card(current, mtu) != STATUS_OK) {
        platform_restart(card_stays_broken);
    }
}

/* A NIC with a link is left only for an earlier one. Otherwise nodes that wait for each other could
 * meet on a second network, where nobody reaches the world. */
static void search(uint64_t now_ns)
{
    const uint64_t waited_ms = (now_ns - link_changed_ns) / 1000000;
    if (link_is_up ? current > 0 && waited_ms >= CARD_PEERS_MS : waited_ms >= CARD_SEARCH_MS) {
        card->stop();
        if (start_any(link_is_up ? 0 : current + 1, mtu) != STATUS_OK) {
            platform_restart(card_stays_broken);
        }
    }
}

bool card_check_link(uint64_t now_ns, bool awaits_peers)
{
    if (now_ns < link_checked_ns + CARD_CHECK_MS * 1000000ull) {
        return false;
    }
    link_checked_ns = now_ns;
    is_final |= link_is_up && !awaits_peers;
    if (card->has_link() != link_is_up) {
        change_link(now_ns);
        return link_is_up;
    }
    if (!is_final) {
        search(now_ns);
    }
    return false;
}

void card_address(uint8_t *mac)
{
    card->address(mac);
}

bool card_has_link(void)
{
    return link_is_up;
}

unsigned card_mtu(void)
{
    return mtu;
}

void card_limit_mtu(unsigned bytes)
{
    CHECK(bytes >= NET_MTU_MIN);
    mtu = bytes < mtu ? bytes : mtu;
}

bool card_poll(void (*received)(uint8_t *frame, size_t bytes))
{
    return card->poll(received);
}

uint8_t *card_place(void)
{
    CHECK(platform_is_core_0());
    return link_is_up ? card->place() : NULL;
}

void card_commit(size_t bytes)
{
    card->commit(bytes);
}

void card_flush(void)
{
    CHECK(platform_is_core_0());
    if (card != NULL) {
        card->flush();
    }
}
