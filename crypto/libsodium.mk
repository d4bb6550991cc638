# libsodium: all cryptography, for kernel, world, host and tests. Compiled without its configure; entropy comes from us
# through randombytes_set_implementation(), called before sodium_init().

sodium_source := libsodium/src/libsodium
sodium_files := $(patsubst $(sources_dir)/%,%,$(sort $(shell find $(sources_dir)/$(sodium_source) -name '*.[cS]' \
	-not -path '*/randombytes/sysrandom/*' -not -path '*/randombytes/internal/*' 2>/dev/null)))

# Wider instructions go only into the files that are chosen at run time by what the processor has.
sodium_wide_flags = $(if $(findstring avx2,$(1)),-mavx2 -msse4.1 -mssse3) $(if $(findstring sse41,$(1)),-msse4.1 -mssse3) \
	$(if $(findstring ssse3,$(subst dolbeau-ssse3,,$(1))),-mssse3) $(if $(findstring aesni,$(1)),-maes -mpclmul -msse4.1)

# The emulator goes from one page of code to another by a detour: the cipher's loops begin at a page, so that none lies across two.
sodium_loop_flags = $(if $(findstring dolbeau-ssse3,$(1))$(findstring poly1305_donna,$(1)),-falign-functions=4096)

third_party_flags_libsodium = -std=gnu99 -w -I$(generated_include)/sodium $(call sodium_wide_flags,$(1)) $(call sodium_loop_flags,$(1)) \
	$(addprefix -D,CONFIGURED NATIVE_LITTLE_ENDIAN HAVE_TI_MODE HAVE_CPUID HAVE_INLINE_ASM HAVE_AMD64_ASM \
	HAVE_AVX_ASM HAVE_MMINTRIN_H HAVE_EMMINTRIN_H HAVE_PMMINTRIN_H HAVE_TMMINTRIN_H HAVE_SMMINTRIN_H \
	HAVE_AVXINTRIN_H HAVE_AVX2INTRIN_H HAVE_WMMINTRIN_H HAVE_C_VARARRAYS HAVE_WEAK_SYMBOLS HAVE_ATOMIC_OPS \
	CPU_UNALIGNED_ACCESS ASM_HIDE_SYMBOL=.hidden TLS= RANDOMBYTES_CUSTOM_IMPLEMENTATION \
	RANDOMBYTES_DEFAULT_IMPLEMENTATION=NULL DEV_MODE SODIUM_STATIC)

# The kernel chooses nothing at run time, as most vector code is slower under emulation. ChaCha20 with
# our patch is faster, and takes the place of the reference implementation.
sodium_files_guest := $(filter-out %/chacha20_ref.c,$(sodium_files))
sodium_files_world := $(sodium_files_guest)
third_party_flags_guest_libsodium := $(addprefix -U,HAVE_MMINTRIN_H HAVE_EMMINTRIN_H HAVE_PMMINTRIN_H HAVE_TMMINTRIN_H HAVE_SMMINTRIN_H \
	HAVE_AVXINTRIN_H HAVE_AVX2INTRIN_H HAVE_WMMINTRIN_H) \
	-Dcrypto_stream_chacha20_dolbeau_ssse3_implementation=crypto_stream_chacha20_ref_implementation

# Nor does the world, which must not look at which processor it is on: it may go on another one.
third_party_flags_world_libsodium := $(third_party_flags_guest_libsodium) -UHAVE_CPUID -UHAVE_AVX_ASM
# It has no room for padding, so its linker script aligns only the cipher's loops.
third_party_flags_world_libsodium += -falign-functions=16

$(sodium_headers): $(sources_dir)/libsodium.stamp
	@mkdir -p $(generated_include)
	@cp -R $(sources_dir)/$(sodium_source)/include/sodium.h $(sources_dir)/$(sodium_source)/include/sodium $(generated_include)/
	@cp $(sources_dir)/libsodium/builds/msvc/version.h $@

# The world's sources see the libraries that it has, one folder for each.
sodium_world_include := $(build)/world/sodium
$(sodium_world_include)/sodium/version.h: $(sodium_headers)
	@mkdir -p $(sodium_world_include)
	@cp -R $(generated_include)/sodium.h $(generated_include)/sodium $(sodium_world_include)/
	@touch $@

$(foreach variant,guest world host,$(eval $(call third_party_library,$(variant),libsodium,libsodium.a, \
	$(or $(sodium_files_$(variant)),$(sodium_files)))))
