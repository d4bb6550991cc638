# What objects/core/hashes.h takes besides libsodium: SHA-1 and MD5 of lwIP, which has them for PPP.

hashes_files := $(addprefix lwip/src/netif/ppp/polarssl/,md5.c sha1.c)

third_party_flags_hashes = -std=gnu99 -w -DPPP_SUPPORT=1 -DLWIP_INCLUDED_POLARSSL_MD5=1 \
	-DLWIP_INCLUDED_POLARSSL_SHA1=1 -I$(lwip_options_world) \
	-I$(sources_dir)/lwip/src/include

$(sources_dir)/hashes.stamp: $(sources_dir)/lwip.stamp
	@touch $@

$(foreach variant,world host,$(eval $(call third_party_library,$(variant),hashes,libhashes.a,$(hashes_files))))
