# Intel's base code for its NICs, from DPDK. Our sources include it as <dpdk/FAMILY/base/...>. Each
# header of DPDK's runtime that it includes is replaced by drivers/dpdk.h.

# Chips that intel_e1000.c never starts. Their entry points are replaced by an empty function.
dpdk_omitted := 80003es2lan 82541 82542 82543 vf
dpdk_files := $(filter-out $(foreach name,osdep $(dpdk_omitted),%_$(name).c), \
	$(patsubst $(sources_dir)/%,%,$(sort $(wildcard $(sources_dir)/dpdk/drivers/net/*/base/*.c))))
dpdk_users := drivers/nic/intel_e1000.c drivers/nic/intel_igc.c

dpdk_headers := $(generated_include)/dpdk.stamp
$(dpdk_headers): $(sources_dir)/dpdk.stamp drivers/dpdk.mk drivers/dpdk.h
	@mkdir -p $(@D)
	@ln -sfnr $(sources_dir)/dpdk/drivers/net $(@D)/dpdk
	@for name in byteorder common cycles debug io log; do \
		echo '#include "drivers/dpdk.h"' >$(@D)/rte_$$name.h; done
	@touch $@

third_party_flags_dpdk = -std=gnu11 -w -fno-strict-aliasing -I. -I$(generated_include) \
	$(patsubst %,-De1000_init_function_pointers_%=e1000_null_mac_generic,$(dpdk_omitted))
# No frame passes through this code, so size and build time count. It shifts into the sign bit.
third_party_flags_guest_dpdk := -Os -g1
third_party_flags_unit_dpdk := -O0
third_party_flags_asan_dpdk := -O0 -g1 -fno-sanitize=undefined

$(foreach variant,guest unit asan, \
	$(eval $(call third_party_library,$(variant),dpdk,libdpdk.a,$(dpdk_files))))
lint $(foreach variant,guest unit asan, \
	$(call objects_of,$(variant),$(dpdk_users) $(addprefix third-party/,$(dpdk_files)))): $(dpdk_headers)
