/* Intel's 2.5 gigabit NICs by DPDK's igc/base. No emulator has one. */
#include "drivers/nic/intel_family.h"

#include <dpdk/igc/base/igc_api.h>

#include "drivers/dpdk.h"

static struct igc_hw nic;

static const struct intel_model *identify(uint16_t device)
{
    static const struct intel_model model = {.name = "I225/I226", .has_advanced_descriptors = true};
    static struct igc_hw probe; /* too large for the stack */
    probe.device_id = device;
    return igc_set_mac_type(&probe) == IGC_SUCCESS && probe.mac.type == igc_i225 ? &model : NULL;
}

static const char *start(struct pci_function *function)
{
    memset(&nic, 0, sizeof nic);
    nic.back = function;
    nic.hw_addr = (uint8_t *)function->windows[0];
    nic.vendor_id = function->vendor;
    nic.device_id = function->device;
    if (igc_setup_init_funcs(&nic, true) != IGC_SUCCESS) {
        return "its PHY or NVM does not respond";
    }
    nic.mac.autoneg = true;
    nic.phy.autoneg_advertised = IGC_ALL_SPEED_DUPLEX_2500;
    nic.fc.requested_mode = igc_fc_none;
    if (igc_reset_hw(&nic) != IGC_SUCCESS || igc_read_mac_addr(&nic) != IGC_SUCCESS) {
        return "its reset failed";
    }
    IGC_WRITE_REG(&nic, IGC_CTRL_EXT, IGC_READ_REG(&nic, IGC_CTRL_EXT) | IGC_CTRL_EXT_DRV_LOAD);
    IGC_WRITE_REG(&nic, IGC_WUC, 0);
    nic.dev_spec._i225.eee_disable = true;
    igc_set_eee_i225(&nic, false, false, false);
    nic.phy.ops.power_up(&nic);
    return igc_init_hw(&nic) == IGC_SUCCESS ? NULL : "its link cannot be set up";
}

static void link_up(void)
{
    nic.mac.get_link_status = true;
    igc_check_for_link(&nic);
}

static void stop(void)
{
    igc_reset_hw(&nic);
}

const struct intel_family intel_igc_family = {
    .identify = identify,
    .start = start,
    .link_up = link_up,
    .stop = stop,
    .icr = IGC_ICR,
    .ims = IGC_IMS,
    .imc = IGC_IMC,
};

/* -- called by the library -- */

void igc_read_pci_cfg(struct igc_hw *hw, u32 reg, u16 *value)
{
    *value = dpdk_read_config(hw->back, reg);
}

void igc_write_pci_cfg(struct igc_hw *hw, u32 reg, u16 *value)
{
    pci_write16(hw->back, reg, *value);
}

s32 igc_read_pcie_cap_reg(struct igc_hw *hw, u32 reg, u16 *value)
{
    return dpdk_read_express(hw->back, reg, value) ? IGC_SUCCESS : -IGC_ERR_CONFIG;
}
