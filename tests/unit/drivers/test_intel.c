/* VERIFY: the driver of Intel's NICs passes frames both ways, does not trust the NIC, and resets it
 * when it stands still. It runs with Intel's libraries, on registers that accept everything: that
 * checks our use of the libraries for each model, but says nothing about real chips. */
#include <string.h>

#include "drivers/nic/intel.c" /* NOLINT(bugprone-suspicious-include): in no host library */
#include "tests/unit/support/fake_board.h"
#include "tests/unit/support/test.h"

enum { TAGGED_BYTES = 1518, SECOND = 1000000000 };
enum { EECD = 0x10, EERD = 0x14, EERD_I225 = 0x12014, MDIC = 0x20, CTRL_RST = 1 << 26 };
enum { H2ME = 0x5b50, H2ME_ULP = 1 << 11, H2ME_ENFORCE = 1 << 12, FWSM = 0x5b54 };
enum { PHY_CONTROL = 0, PHY_STATUS = 1, PHY_ID = 2, PHY_RESTART_AUTONEGOTIATION = 1 << 9 };

static const struct chip {
    const char *name;
    uint32_t phy_id;
    uint16_t device;
    bool is_advanced;
} chips[] = {
    {"I219", 0x015400a0, 0x15b8, false},     {"I219", 0x015400a0, 0x15bc, false},
    {"I219", 0x015400a0, 0x1a1c, false},     {"I219", 0x015400a0, 0x1a1e, false},
    {"I219", 0x015400a0, 0x0d4f, false},     {"I219", 0x015400a0, 0x0d55, false},
    {"I219", 0x015400a0, 0x15fb, false},     {"I219", 0x015400a0, 0x0dc6, false},
    {"82574", 0x01410cb1, 0x10d3, false},    {"I210", 0x01410c00, 0x1533, true},
    {"I211", 0x01410c00, 0x1539, true},      {"I350", 0x015403b0, 0x1521, true},
    {"I225/I226", 0x67c9dc00, 0x15f3, true}, {"I225/I226", 0x67c9dc10, 0x125c, true},
};
static const struct chip *chip;

enum { CHIPS = sizeof chips / sizeof chips[0] };

static const uint8_t own_address[] = {2, 0, 0, 1, 2, 3};
static unsigned resets, negotiations, phy_reads, sent, received_put, frames;
static bool sends, has_cached_descriptors, phy_sleeps;
static struct descriptor last_sent;

static uint32_t *nic_register(unsigned offset)
{
    return &fake_board.registers[offset / 4];
}

uint32_t pci_read32(const struct pci_function *of, unsigned offset)
{
    (void)of;
    return offset == 0xe4 && has_cached_descriptors ? 0x100 : 0;
}

void pci_write16(struct pci_function *of, unsigned offset, uint16_t value)
{
    (void)of;
    (void)offset;
    (void)value;
}

unsigned pci_next_capability(const struct pci_function *of, uint8_t id, unsigned after)
{
    (void)of;
    (void)id;
    (void)after;
    return 0;
}

enum status pci_set_single_message(struct pci_function *of, void (*handler)(void *context),
                                   void *context)
{
    return pci_set_only_message(of, handler, context);
}

static uint32_t access_phy(uint32_t mdic)
{
    const uint32_t values[32] = {
        [PHY_STATUS] = 0x24, [PHY_ID] = chip->phy_id >> 16, chip->phy_id & 0xffff};
    const unsigned index = mdic >> 16 & 31;
    const bool is_read = (mdic & 1 << 27) != 0;
    if (phy_sleeps) {
        return mdic | 1 << 28 | 1 << 30; /* done, with an error */
    }
    phy_reads += is_read;
    negotiations += !is_read && index == PHY_CONTROL && (mdic & PHY_RESTART_AUTONEGOTIATION) != 0;
    return mdic | 1 << 28 | (is_read ? values[index] : 0);
}

static void written(unsigned offset, uint32_t before)
{
    uint32_t *value = nic_register(offset);
    if (offset == CTRL && (*value & (CTRL_RST | 1 << 29)) != 0) {
        assert_false(has_cached_descriptors);
        assert_true(is_running || !fake_board.enabled);
        *value = CTRL_VME;
        *nic_register(0xf00) = 0; /* EXTCNF_CTRL: the semaphore */
        resets++;
        received_put = sent = 0;
    } else if (offset == STATUS) {
        *value = before;
    } else if (offset == H2ME && (*value & (H2ME_ULP | H2ME_ENFORCE)) == H2ME_ENFORCE) {
        phy_sleeps = false;
    } else if (offset == MDIC) {
        *value = access_phy(*value);
    } else if (offset == EERD || offset == EERD_I225) {
        *value = 2; /* done; the word is 0 */
    } else if (offset == TRANSMIT_RING + RING_TAIL && sends) {
        while (sent % NET_FRAMES_MAX != *value) {
            last_sent = transmit_ring[sent % NET_FRAMES_MAX];
            transmit_ring[sent++ % NET_FRAMES_MAX].high = DD;
            has_cached_descriptors = false;
        }
    }
}

static void nic_receives(uint32_t bytes, uint32_t status, uint32_t errors)
{
    volatile struct descriptor *entry = &receive_ring[received_put++ % NET_FRAMES_MAX];
    memset(fake_board_memory(entry->address), (int)received_put, TAGGED_BYTES);
    *entry = chip->is_advanced ? (struct descriptor){0, status | errors << 24, bytes}
                               : (struct descriptor){0, bytes, status | errors << 8};
}

static void take_frame(uint8_t *frame, size_t bytes)
{
    assert_int_equal(bytes, TAGGED_BYTES);
    assert_int_equal(frame[bytes - 1], (uint8_t)received_put);
    frames++;
}

static void plug_in(uint16_t vendor, uint16_t device)
{
    struct pci_function *found;
    fake_board_reset();
    fake_board.kind = CLASS_ETHERNET;
    fake_board.write = written;
    assert_int_equal(pci_find_class(CLASS_ETHERNET, 0, &found), STATUS_OK);
    found->vendor = vendor;
    found->device = device;
    memcpy(nic_register(RAL), own_address, sizeof own_address);
    *nic_register(STATUS) = STATUS_LU | 1 << 9;      /* initialized */
    *nic_register(EECD) = 1 << 8 | 1 << 9 | 1 << 19; /* the NVM is present and read */
    *nic_register(0x1010) = 1 << 18;                 /* EEMNGCTL: the PHY is configured */
    *nic_register(FWSM) = 1 << 6;                    /* the PHY may be reset */
    /* The I219's flash is valid and idle, and each word of it is a bank's signature. */
    assert_int_equal(pci_map_window(found, 0), STATUS_OK);
    rte_write16(1 << 14 | 1, found->windows[0] + 0xe004);
    *nic_register(0xe010) = 0x80008000;
    frames = negotiations = sent = 0;
    is_running = has_cached_descriptors = phy_sleeps = false;
    sends = true;
}

static void begin(void)
{
    plug_in(VENDOR_INTEL, chip->device);
    const enum status status = intel_kind.start(0);
    assert_string_equal(fake_board.log, "");
    assert_int_equal(status, STATUS_OK);
    resets = 0;
}

static void send_frame(size_t bytes)
{
    uint8_t *frame = intel_kind.place();
    assert_non_null(frame);
    memset(frame, 1, TAGGED_BYTES);
    intel_kind.commit(bytes);
    intel_kind.flush();
}

TEST(test_intel_each_model_starts_and_stops)
{
    for (chip = chips; chip < chips + CHIPS; chip++) {
        uint8_t mac[ETHERNET_ADDRESS_BYTES];
        begin();
        intel_kind.address(mac);
        assert_memory_equal(mac, own_address, sizeof mac);
        assert_string_equal(intel_kind.name, chip->name);
        assert_true(negotiations > 0);
        assert_int_equal(*nic_register(CTRL) & CTRL_VME, 0);
        intel_kind.stop();
        assert_int_equal(resets, 1);
        assert_false(fake_board.enabled);
    }
}

TEST(test_intel_i219_in_ultra_low_power_mode_is_woken)
{
    for (chip = chips; strcmp(chip->name, "I219") == 0; chip++) {
        plug_in(VENDOR_INTEL, chip->device);
        *nic_register(FWSM) |= 1 << 15; /* firmware manages the PHY */
        *nic_register(H2ME) = H2ME_ULP;
        phy_sleeps = true;
        assert_int_equal(intel_kind.start(0), STATUS_OK);
    }
}

TEST(test_intel_other_devices_are_not_claimed)
{
    static const uint16_t others[][2] = {
        {0x10ec, 0x10d3}, {0x8086, 0x1000}, {0x8086, 0x10ca}, {0x8086, 0x10fb}};
    for (unsigned i = 0; i < sizeof others / sizeof others[0]; i++) {
        plug_in(others[i][0], others[i][1]);
        assert_int_equal(intel_kind.count(), 0);
    }
}

TEST(test_intel_without_a_phy_is_refused)
{
    for (chip = chips; chip < chips + CHIPS; chip++) {
        plug_in(VENDOR_INTEL, chip->device);
        fake_board.write = NULL;
        assert_int_equal(intel_kind.start(0), STATUS_IO_ERROR);
        assert_non_null(strstr(fake_board.log, "it is not used"));
        assert_false(fake_board.enabled);
    }
}

TEST(test_intel_passes_full_tagged_frames_round_the_rings)
{
    for (chip = chips; chip < chips + CHIPS; chip++) {
        begin();
        for (unsigned i = 1; i <= 3 * NET_FRAMES_MAX; i++) {
            nic_receives(TAGGED_BYTES, DD | EOP, 0);
            intel_kind.poll(take_frame);
            send_frame(TAGGED_BYTES);
            assert_int_equal(frames, i);
            assert_int_equal(sent, i);
        }
        assert_int_equal(last_sent.low, chip->is_advanced ? 0x2b3005ee : 0x0b0005ee);
        assert_int_equal(last_sent.high, chip->is_advanced ? TAGGED_BYTES << 14 : 0);
    }
}

TEST(test_intel_pads_short_frames_with_zeros)
{
    static const uint8_t zeros[46];
    chip = chips;
    begin();
    send_frame(14);
    assert_int_equal(last_sent.low & 0xffff, 60);
    assert_memory_equal(fake_board_memory(last_sent.address + 14), zeros, sizeof zeros);
}

TEST(test_intel_invalid_frames_are_dropped)
{
    for (chip = chips; chip < chips + CHIPS; chip++) {
        begin();
        nic_receives(TAGGED_BYTES + 1, DD | EOP, 0);
        nic_receives(13, DD | EOP, 0);
        nic_receives(TAGGED_BYTES, DD, 0);
        nic_receives(TAGGED_BYTES, DD | EOP, 0x80);
        nic_receives(TAGGED_BYTES, DD | EOP, 0);
        intel_kind.poll(take_frame);
        assert_int_equal(frames, 1);
    }
}

TEST(test_intel_phy_is_accessed_only_when_the_link_comes_up)
{
    for (chip = chips; chip < chips + CHIPS; chip++) {
        begin();
        for (unsigned i = 0; i < 4; i++) {
            phy_reads = *nic_register(family->ims) = 0;
            *nic_register(family->icr) = i % 2 != 0 ? ICR_LSC : ICR_RXT0;
            *nic_register(STATUS) = i / 2 != 0 ? STATUS_LU : 0;
            fake_board_interrupt();
            intel_kind.poll(take_frame);
            assert_int_equal(phy_reads > 0, i == 3);
            assert_int_equal(*nic_register(family->ims), ICR_RXT0 | ICR_LSC);
        }
    }
}

TEST(test_intel_that_sends_nothing_is_flushed_and_reset)
{
    chip = chips;
    begin();
    sends = false;
    fake_board.now_ns += 3ull * SECOND; /* a stall before the first frame does not count */
    for (unsigned i = 0; i < NET_FRAMES_MAX - 2; i++) {
        send_frame(TAGGED_BYTES);
    }
    assert_null(intel_kind.place());
    intel_kind.poll(take_frame);
    assert_int_equal(resets, 0);
    sends = has_cached_descriptors = true;
    fake_board.now_ns += 3ull * SECOND;
    intel_kind.poll(take_frame);
    assert_int_equal(resets, 1);
    assert_non_null(strstr(fake_board.log, "the card sends nothing"));
    send_frame(TAGGED_BYTES);
    assert_int_equal(sent, 1);
}

static void stall_with_status(uint32_t status)
{
    chip = chips;
    begin();
    sends = false;
    *nic_register(STATUS) = status;
    send_frame(TAGGED_BYTES);
    fake_board.now_ns += 60ull * SECOND;
    intel_kind.poll(take_frame);
}

TEST(test_intel_without_a_link_waits)
{
    stall_with_status(0);
    assert_int_equal(resets, 0);
}

TEST(test_intel_that_is_gone_restarts_the_node)
{
    if (setjmp(fake_board_restarted) == 0) {
        stall_with_status(UINT32_MAX);
        fail();
    }
    assert_non_null(strstr(fake_board.log, "I219 (8086:15b8): it does not respond"));
}

int main(void)
{
    return tests_run(NULL, NULL);
}
