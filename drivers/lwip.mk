# lwIP: TCP/IP, three times. The kernel's copy (links to peers) reads drivers/lwip/, the world's objects/network/lwip/, the host command's
# (the way in) cluster-sim/command/network/lwip/ (lwipopts.h and arch/cc.h each). All its state is static; the copies live in different ELFs.

lwip_files := $(patsubst $(sources_dir)/%,%,$(sort $(wildcard $(addprefix $(sources_dir)/lwip/src/, \
	core/*.c core/ipv4/*.c netif/ethernet.c))))

lwip_options_guest := drivers/lwip
lwip_options_world := objects/network/lwip
lwip_options_linux := objects/network/lwip
lwip_options_host := cluster-sim/command/network/lwip
third_party_flags_lwip = -std=gnu11 -w -I$(sources_dir)/lwip/src/include
third_party_flags_guest_lwip := -I$(lwip_options_guest)
third_party_flags_unit_lwip := -I$(lwip_options_guest)
third_party_flags_asan_lwip := -I$(lwip_options_guest)
third_party_flags_linux_lwip := -I$(lwip_options_linux) -iquote . -include counting.h \
	-include objects/network/lwip_hooks.h
third_party_flags_host_lwip := -I$(lwip_options_host)

# For the sources of ours on the host that include its headers.
lwip_flags_host = -isystem $(sources_dir)/lwip/src/include -I$(lwip_options_host)

# Beside its lwIP, the command refuses connections by the nodes' code.
$(build)/eidolon: $(call objects_of,host,drivers/net/tcp_reset.c)

$(foreach variant,guest host unit asan,$(eval $(call third_party_library,$(variant),lwip,liblwip.a,$(lwip_files))))
lwip_ipv6_files := $(addprefix lwip/src/core/ipv6/,ethip6.c icmp6.c ip6.c ip6_addr.c ip6_frag.c nd6.c)
$(eval $(call third_party_library,linux,lwip,liblwip.a,$(lwip_files) $(lwip_ipv6_files)))
