/* Intel's gigabit NICs by DPDK's e1000/base: Linux's e1000, e1000e and igb. */
#include "drivers/nic/intel_family.h"

#include <dpdk/e1000/base/e1000_api.h>

#include "drivers/dpdk.h"

/* The library knows more, but those need workarounds in the data path. */
static const struct intel_model models[e1000_num_macs] = {
    [e1000_82540] = {.name = "82540"},
    [e1000_82545] = {.name = "82545"},
    [e1000_82574] = {.name = "82574"},
    [e1000_pch_spt] = {.name = "I219", .needs_ring_flush = true},
    [e1000_pch_cnp] = {.name = "I219", .needs_ring_flush = true},
    [e1000_pch_adp] = {.name = "I219", .needs_ring_flush = true},
    [e1000_82576] = {.name = "82576", .has_advanced_descriptors = true},
    [e1000_i350] = {.name = "I350", .has_advanced_descriptors = true},
    [e1000_i210] = {.name = "I210", .has_advanced_descriptors = true},
    [e1000_i211] = {.name = "I211", .has_advanced_descriptors = true},
};

/* I219s that the library lacks, or gives a type that its PHY and NVM code does not handle. Each
 * runs under the id of a chip that Linux or a later DPDK treats alike. */
static const struct {
    uint16_t same_as, devices[10];
} aliases[] = {
    {E1000_DEV_ID_PCH_SPT_I219_LM5, {0x0d53, 0x0d55}},                 /* generation 12 */
    {E1000_DEV_ID_PCH_CNP_I219_LM6, {0x0d4e, 0x0d4f, 0x0d4c, 0x0d4d}}, /* 10 and 11 */
    {E1000_DEV_ID_PCH_ADL_I219_LM17,                                   /* 13 to 16, and 23 */
     {0x15fb, 0x15fc, 0x15f9, 0x15fa, 0x15f4, 0x15f5, 0x1a1e, 0x1a1f, 0x0dc5, 0x0dc6}},
};

static struct e1000_hw nic;

static uint16_t library_id(uint16_t device)
{
    for (size_t row = 0; row < sizeof aliases / sizeof *aliases; row++) {
        for (size_t at = 0; at < sizeof aliases->devices / sizeof *aliases->devices; at++) {
            if (device != 0 && aliases[row].devices[at] == device) {
                return aliases[row].same_as;
            }
        }
    }
    return device;
}

static enum e1000_mac_type type_of(uint16_t device)
{
    static struct e1000_hw probe; /* too large for the stack */
    probe.device_id = library_id(device);
    return e1000_set_mac_type(&probe) == E1000_SUCCESS ? probe.mac.type : e1000_undefined;
}

static const struct intel_model *identify(uint16_t device)
{
    const struct intel_model *model = &models[type_of(device)];
    return model->name[0] != '\0' ? model : NULL;
}

static void prepare_i219(void)
{
    nic.dev_spec.ich8lan.eee_disable = true;
    E1000_WRITE_REG(&nic, E1000_PBA, E1000_PBA_26K); /* takes effect at the reset */
}

/* An erratum of the first I219: with three outstanding DMA requests it corrupts data or hangs. */
static void limit_dma_requests(void)
{
    const uint32_t tarc = E1000_READ_REG(&nic, E1000_TARC(0));
    E1000_WRITE_REG(&nic, E1000_IOSFPC, E1000_READ_REG(&nic, E1000_IOSFPC) | E1000_RCTL_RDMTS_HEX);
    E1000_WRITE_REG(&nic, E1000_TARC(0),
                    (tarc & ~(uint32_t)E1000_TARC0_CB_MULTIQ_3_REQ) | E1000_TARC0_CB_MULTIQ_2_REQ);
}

/* The NVM's checksum is not validated: on the I219 the library would rewrite the flash for that. */
static const char *start(struct pci_function *function)
{
    memset(&nic, 0, sizeof nic);
    nic.back = function;
    nic.hw_addr = (uint8_t *)function->windows[0];
    nic.vendor_id = function->vendor;
    nic.device_id = library_id(function->device);
    if (e1000_setup_init_funcs(&nic, true) != E1000_SUCCESS ||
        e1000_get_bus_info(&nic) != E1000_SUCCESS) {
        return "its PHY or NVM does not respond";
    }
    if (nic.phy.media_type != e1000_media_type_copper) {
        return "only copper ports are supported";
    }
    nic.mac.autoneg = true;
    nic.phy.autoneg_advertised = E1000_ALL_SPEED_DUPLEX;
    nic.fc.requested_mode = e1000_fc_none;
    if (nic.mac.type >= e1000_pch_spt && nic.mac.type < e1000_82575) {
        prepare_i219();
    }
    if (e1000_reset_hw(&nic) != E1000_SUCCESS || e1000_read_mac_addr(&nic) != E1000_SUCCESS) {
        return "its reset failed";
    }
    if (nic.mac.type >= e1000_82574) {
        E1000_WRITE_REG(&nic, E1000_CTRL_EXT,
                        E1000_READ_REG(&nic, E1000_CTRL_EXT) | E1000_CTRL_EXT_DRV_LOAD);
    }
    if (nic.mac.type >= e1000_i350) {
        nic.dev_spec._82575.eee_disable = true;
        e1000_set_eee_i350(&nic, false, false);
    }
    E1000_WRITE_REG(&nic, E1000_WUC, 0);
    nic.phy.ops.power_up(&nic);
    if (e1000_init_hw(&nic) != E1000_SUCCESS) {
        return "its link cannot be set up";
    }
    if (nic.mac.type == e1000_pch_spt) {
        limit_dma_requests();
    }
    return NULL;
}

static void link_up(void)
{
    nic.mac.get_link_status = true;
    e1000_check_for_link(&nic);
}

static void stop(void)
{
    e1000_reset_hw(&nic);
}

const struct intel_family intel_e1000_family = {
    .identify = identify,
    .start = start,
    .link_up = link_up,
    .stop = stop,
    .icr = E1000_ICR,
    .ims = E1000_IMS,
    .imc = E1000_IMC,
};

/* -- called by the library -- */

void e1000_read_pci_cfg(struct e1000_hw *hw, u32 reg, u16 *value)
{
    *value = dpdk_read_config(hw->back, reg);
}

void e1000_write_pci_cfg(struct e1000_hw *hw, u32 reg, u16 *value)
{
    pci_write16(hw->back, reg, *value);
}

s32 e1000_read_pcie_cap_reg(struct e1000_hw *hw, u32 reg, u16 *value)
{
    return dpdk_read_express(hw->back, reg, value) ? E1000_SUCCESS : -E1000_ERR_CONFIG;
}

s32 e1000_write_pcie_cap_reg(struct e1000_hw *hw, u32 reg, u16 *value)
{
    return dpdk_write_express(hw->back, reg, *value) ? E1000_SUCCESS : -E1000_ERR_CONFIG;
}
