/* The addresses that a bare-metal machine takes, on a model of the LAN. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "drivers/net/net.h"
#include "drivers/net/owner_address.h"
#include "tests/unit/drivers/lan.h"

enum { RIVAL = 77, OTHER_RIVAL = 78, ASKER = 50 };

static const uint8_t *const address = lan_module.owner.address;
static const uint8_t *const peer_address = lan_module.config.node_addresses[2];

struct seen {
    unsigned uses_of_address, frames_not_from_nic, announcements;
    unsigned peer_machine; /* where the last packet for node 3 went */
};

/* Somebody keeps asking for the owner address. With `has_rival`, every probe is answered. */
static struct seen run(unsigned ms, bool has_rival)
{
    static const uint8_t asker[4] = {192, 168, 1, ASKER};
    struct seen seen = {0};
    for (unsigned round = 0; round < ms; round++) {
        lan_send_arp(ASKER, asker, address);
        lan_round();
        for (unsigned i = 0; i < lan.sent_count; i++) {
            const uint8_t *frame = lan.sent[i], *sender = frame + ARP_SENDER_ADDRESS;
            seen.frames_not_from_nic += !ethernet_same(frame + ETHERNET_SOURCE, lan_nic_mac);
            if (ethernet_is_arp(frame, ARP_FRAME_BYTES)) {
                seen.uses_of_address += ethernet_same_ipv4(sender, address);
                seen.announcements += sender[0] == 10;
                if (has_rival && sender[0] == 0) {
                    lan_send_arp(RIVAL, frame + ARP_TARGET_ADDRESS, sender);
                }
            } else if (ethernet_same_ipv4(frame + IPV4_DESTINATION, peer_address)) {
                seen.peer_machine = frame[ETHERNET_DESTINATION + 5];
            }
        }
    }
    return seen;
}

static void test_owner_address_in_use_is_reported_once_and_taken_when_free(void **state)
{
    (void)state;
    lan_start_node();
    assert_int_equal(run(30000, true).uses_of_address, 0);
    assert_int_equal(lan.warnings, 1);
    assert_true(run((OWNER_PROBES + 1) * OWNER_PROBE_CONFLICT_MS, false).uses_of_address > 0);
}

static void test_owner_address_is_given_up_if_the_first_probes_were_lost(void **state)
{
    (void)state;
    lan_start_node();
    assert_true(run(1000, false).uses_of_address > 0);
    (void)run(OWNER_PROBE_CLAIMED_MS, true);
    assert_int_equal(run(30000, true).uses_of_address, 0);
}

static void test_owner_address_is_taken_despite_a_gateway_with_proxy_arp(void **state)
{
    (void)state;
    memcpy(lan_module.owner.gateway, (uint8_t[]){192, 168, 1, RIVAL}, 4);
    lan_start_node();
    assert_true(run(30000, true).uses_of_address > 20000);
}

static void test_owner_address_without_dhcp_is_a_free_link_local_one(void **state)
{
    (void)state;
    assert_int_equal(net_open(NULL, NULL), STATUS_OK);
    owner_address_start_dhcp();
    assert_int_equal(run(2 * OWNER_DHCP_MS, true).frames_not_from_nic, 0);
    assert_int_equal(owner_address_get().source, OWNER_ADDRESS_NONE);
    (void)run(2000, false);
    const struct owner_address first = owner_address_get();
    assert_int_equal(first.source, OWNER_ADDRESS_LINK_LOCAL);
    assert_memory_equal(first.address, "\xa9\xfe", 2);
    (void)run(200000, false);
    const struct owner_address later = owner_address_get();
    assert_memory_equal(later.address, first.address, sizeof first.address);
}

static void test_node_macs_by_default_ignore_announcements(void **state)
{
    (void)state;
    lan_start_node();
    lan_send_arp(RIVAL, peer_address, peer_address);
    assert_int_equal(run(1000, false).peer_machine, 3);
}

static void test_node_macs_only_uses_and_announces_that_of_the_nic(void **state)
{
    (void)state;
    lan_module.network.node_macs_only = 1;
    lan_start_node();
    const struct seen seen = run(3 * NODE_MAC_ANNOUNCE_MS, false);
    assert_int_equal(seen.frames_not_from_nic, 0);
    assert_int_equal(seen.announcements, 3);
}

static void test_node_macs_only_follows_a_peer_once_its_old_one_is_silent(void **state)
{
    (void)state;
    lan_module.network.node_macs_only = 1;
    lan_start_node();
    lan_send_arp(RIVAL, peer_address, peer_address);
    assert_int_equal(run(1000, false).peer_machine, RIVAL);
    lan_send_arp(OTHER_RIVAL, peer_address, peer_address);
    assert_int_equal(run(NODE_MAC_SILENCE_MS, false).peer_machine, RIVAL);
    lan_send_arp(OTHER_RIVAL, peer_address, peer_address);
    assert_int_equal(run(1000, false).peer_machine, OTHER_RIVAL);
}

/* The network starts only once, so each test has its own process. */
int main(void)
{
    const struct CMUnitTest tests[][1] = {
        {cmocka_unit_test(test_owner_address_in_use_is_reported_once_and_taken_when_free)},
        {cmocka_unit_test(test_owner_address_is_given_up_if_the_first_probes_were_lost)},
        {cmocka_unit_test(test_owner_address_is_taken_despite_a_gateway_with_proxy_arp)},
        {cmocka_unit_test(test_owner_address_without_dhcp_is_a_free_link_local_one)},
        {cmocka_unit_test(test_node_macs_by_default_ignore_announcements)},
        {cmocka_unit_test(test_node_macs_only_uses_and_announces_that_of_the_nic)},
        {cmocka_unit_test(test_node_macs_only_follows_a_peer_once_its_old_one_is_silent)},
    };
    int failures = 0;
    for (size_t i = 0; i < sizeof tests / sizeof tests[0]; i++) {
        int status;
        if (fork() == 0) {
            exit(cmocka_run_group_tests(tests[i], NULL, NULL));
        }
        failures += wait(&status) < 0 || status != 0;
    }
    return failures;
}
