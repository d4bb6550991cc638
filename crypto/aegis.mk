# AEGIS-128L, from a later libsodium than Debian's stable suite has. That pin is in the testing
# suite and will be replaced, so only AEGIS comes from it, and none of it goes into the world,
# whose variables must keep their addresses. Its files become members of libsodium.a.

aegis_source := aegis/src/libsodium
aegis_include := $(sources_dir)/$(aegis_source)/include/sodium
aegis_files := $(patsubst $(sources_dir)/%,%,$(sort $(wildcard $(addprefix \
	$(sources_dir)/$(aegis_source)/,crypto_core/softaes/*.c crypto_aead/aegis128l/*.c))))

# The assembler rejects all beyond SSE2, AES-NI and endbr64. libsodium.mk explains the alignment.
# Without FAVOR_PERFORMANCE, AES in software makes 16 times the lookups, and stalls a node.
third_party_flags_aegis = -std=gnu99 -w -I$(aegis_include) -Wa,-march=generic64+aes+ibt \
	$(if $(findstring aesni,$(1)),-maes -falign-functions=4096 -finline-limit=10000) \
	$(addprefix -D,CONFIGURED NATIVE_LITTLE_ENDIAN HAVE_TI_MODE HAVE_INLINE_ASM HAVE_AVXINTRIN_H \
	HAVE_WMMINTRIN_H HAVE_EMMINTRIN_H FAVOR_PERFORMANCE DEV_MODE SODIUM_STATIC) \
	$(patsubst %,-Dsodium_runtime_has_%=aegis_may_use_aes_ni,aesni avx)

$(aegis_headers): $(sources_dir)/aegis.stamp
	@mkdir -p $(@D)
	@cp $(addprefix $(aegis_include)/,crypto_aead_aegis128l.h export.h) $(@D)/

$(foreach variant,guest host, \
	$(eval $(call third_party_library,$(variant),aegis,libaegis.a,$(aegis_files))))

define aegis_rules
$(build)/$(1)/libsodium.a: $(patsubst %,$(build)/$(1)/third-party/%.o,$(aegis_files))
endef
$(foreach variant,guest host,$(eval $(call aegis_rules,$(variant))))
$(foreach variant,guest host asan,$(call objects_of,$(variant),crypto/aegis.c)): $(aegis_headers)
