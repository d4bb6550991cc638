/* The kernel's network under a changing roster: links, former holders of a number, broadcasts. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "drivers/net/net.h"
#include "drivers/net/node_broadcast.h"
#include "drivers/net/node_macs.h"
#include "tests/unit/drivers/lan.h"

enum { SELF = 2, NEW_MACHINE = 40, OLD_NIC = 50, NEW_NIC = 60 };

static struct roster_head roster = {.generation = 1};

/* `machine` 0 frees the number. */
static void assign(unsigned node, uint8_t machine)
{
    const struct roster_node member = {.mac = {2, 0, 0, 0, 0, machine}, .role = ROSTER_VOTER};
    roster.nodes[node - 1] = machine != 0 ? member : (struct roster_node){0};
    net_set_peers(&roster);
}

static void start(void)
{
    for (uint8_t node = 1; node <= 3; node++) {
        assign(node, node);
    }
    lan_start_node();
}

/* The machine to which the last packet for `node` goes within a second; 0: there is none. */
static unsigned machine_called_for(uint8_t node)
{
    unsigned machine = 0;
    for (unsigned ms = 0; ms < 1000; ms++) {
        lan_round();
        for (unsigned i = 0; i < lan.sent_count; i++) {
            const uint8_t *frame = lan.sent[i], address[] = {10, 77, 0, node};
            if (ethernet_read16(frame + ETHERNET_TYPE) == ETHERNET_TYPE_IPV4 &&
                ethernet_same_ipv4(frame + IPV4_DESTINATION, address)) {
                machine = frame[ETHERNET_DESTINATION + 5];
            }
        }
    }
    return machine;
}

static struct lan_client connect_as_node_1(uint8_t machine)
{
    static uint16_t port = 5000;
    struct lan_client client = {.from = {10, 77, 0, 1},
                                .to = {10, 77, 0, SELF},
                                .from_port = port++,
                                .to_port = LINK_PORT_BASE,
                                .machine = machine};
    uint8_t data[LAN_MSS];
    lan_send_tcp(&client, TCP_FLAG_SYN, "", 0);
    lan_round();
    (void)lan_receive_tcp(&client, data);
    lan_send_tcp(&client, TCP_FLAG_ACK, "", 0);
    lan_round();
    return client;
}

static void test_net_calls_a_number_that_its_boot_configuration_lacks(void **state)
{
    (void)state;
    start();
    assert_int_equal(machine_called_for(5), 0);
    assign(5, NEW_MACHINE);
    assert_int_equal(machine_called_for(5), NEW_MACHINE);
    assign(5, 0);
    assert_int_equal(machine_called_for(5), 0);
}

static void test_net_former_holder_of_an_address_loses_its_link_and_is_ignored(void **state)
{
    (void)state;
    uint8_t data[LAN_MSS];
    start();
    struct lan_client former = connect_as_node_1(1);
    assign(4, 4);
    (void)lan_receive_tcp(&former, data);
    assert_false(former.was_reset);
    assign(1, NEW_MACHINE);
    (void)lan_receive_tcp(&former, data);
    assert_true(former.was_reset);
    assert_int_equal(connect_as_node_1(1).window, 0);
    assert_int_equal(lan.links_up, 1);
    (void)connect_as_node_1(NEW_MACHINE);
    assert_int_equal(lan.links_up, 2);
    assert_int_equal(lan.warnings, 0);
}

static void announce_node_3(uint8_t nic, uint8_t assigned)
{
    const uint8_t *address = lan_module.config.node_addresses[2];
    const uint8_t mac[] = {2, 0, 0, 0, 0, assigned};
    memcpy(lan_send_arp(nic, address, address) + ARP_TARGET_HARDWARE, mac, sizeof mac);
}

static void test_net_with_node_macs_only_follows_only_the_present_holder(void **state)
{
    (void)state;
    lan_module.network.node_macs_only = 1;
    start();
    lan.sent_count = 0;
    node_macs_announce();
    assert_memory_equal(lan.sent[0] + ARP_TARGET_HARDWARE, roster.nodes[SELF - 1].mac, 6);
    announce_node_3(OLD_NIC, 3);
    assert_int_equal(machine_called_for(3), OLD_NIC);
    assign(3, NEW_MACHINE);
    announce_node_3(OLD_NIC, 3);
    announce_node_3(NEW_NIC, NEW_MACHINE);
    assert_int_equal(machine_called_for(3), NEW_NIC);
}

static void test_net_of_a_replaced_node_calls_nobody_but_has_broadcasts(void **state)
{
    (void)state;
    start();
    assign(SELF, NEW_MACHINE);
    assert_int_equal(machine_called_for(3), 0);
    lan.sent_count = 0;
    net_send_datagram("roster", 6);
    assert_int_equal(lan.sent[0][ETHERNET_SOURCE + 5], SELF);
    lan_send_frame(lan.sent[0], ETHERNET_FRAME_BYTES_MIN);
    lan_round();
    assert_int_equal(lan.datagram_bytes, 6);
}

/* Whether a broadcast of the nodes arrives with these tags in front of its type. */
static bool arrives_with(const uint8_t *tags, size_t bytes)
{
    uint8_t frame[2 * ETHERNET_FRAME_BYTES_MIN];
    lan.sent_count = 0;
    lan.datagram_bytes = 0;
    net_send_datagram("roster", 6);
    memcpy(frame, lan.sent[0], ETHERNET_TYPE);
    memcpy(frame + ETHERNET_TYPE, tags, bytes);
    memcpy(frame + ETHERNET_TYPE + bytes, lan.sent[0] + ETHERNET_TYPE, ETHERNET_FRAME_BYTES_MIN);
    lan_send_frame(frame, ETHERNET_FRAME_BYTES_MIN + bytes);
    lan_round();
    return lan.datagram_bytes == 6;
}

static void test_net_frame_with_a_priority_tag_counts_as_untagged(void **state)
{
    (void)state;
    static const uint8_t tags[] = {0x81, 0, 0xd0, 0, 0x81, 0, 0xc0, 20};
    start();
    assert_true(arrives_with(tags, ETHERNET_TAG_BYTES));
    assert_false(arrives_with(tags + ETHERNET_TAG_BYTES, ETHERNET_TAG_BYTES));
}

static void test_net_priority_tag_does_not_uncover_a_vlan_tag(void **state)
{
    (void)state;
    uint8_t frame[ETHERNET_FRAME_BYTES_MIN] = {[ETHERNET_TYPE] = 0x81, 0, 0, 0, 0x81, 0, 0, 20};
    size_t bytes = sizeof frame;
    assert_ptr_equal(ethernet_strip_priority(frame, &bytes), frame);
}

static void test_net_broadcast_that_is_cut_too_long_or_foreign_is_dropped(void **state)
{
    (void)state;
    enum { HEADER_BYTES = 32, WHOLE = HEADER_BYTES + MACHINE_DATAGRAM_BYTES_MAX };
    static const uint8_t own[16] = {1}, other[16] = {2}, data[MACHINE_DATAGRAM_BYTES_MAX] = {3};
    uint8_t *frame = lan.sent[0];
    size_t bytes;
    node_broadcast_send(own, data, sizeof data);
    assert_memory_equal(node_broadcast_parse(own, frame, WHOLE, &bytes), data, sizeof data);
    assert_null(node_broadcast_parse(other, frame, WHOLE, &bytes));
    for (size_t cut = 0; cut < WHOLE; cut++) {
        assert_null(node_broadcast_parse(own, frame, cut, &bytes));
    }
    frame[HEADER_BYTES - 1]++;
    assert_null(node_broadcast_parse(own, frame, WHOLE + 1, &bytes));
}

/* The network starts only once, so each test has its own process. */
int main(void)
{
    const struct CMUnitTest tests[][1] = {
        {cmocka_unit_test(test_net_calls_a_number_that_its_boot_configuration_lacks)},
        {cmocka_unit_test(test_net_former_holder_of_an_address_loses_its_link_and_is_ignored)},
        {cmocka_unit_test(test_net_with_node_macs_only_follows_only_the_present_holder)},
        {cmocka_unit_test(test_net_of_a_replaced_node_calls_nobody_but_has_broadcasts)},
        {cmocka_unit_test(test_net_frame_with_a_priority_tag_counts_as_untagged)},
        {cmocka_unit_test(test_net_priority_tag_does_not_uncover_a_vlan_tag)},
        {cmocka_unit_test(test_net_broadcast_that_is_cut_too_long_or_foreign_is_dropped)},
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
