# What objects/ssh takes of others besides libsodium. The key encapsulation of dropbear (libkem.a):

kem_files := dropbear/src/mlkem768.c dropbear/src/sntrup761.c

third_party_flags_kem = -std=gnu11 -w -I. -include objects/ssh/kem_library.h
third_party_flags_world_kem := -Os -isystem $(sodium_world_include)
third_party_flags_host_kem := -isystem $(generated_include)

$(sources_dir)/kem.stamp: $(sources_dir)/dropbear.stamp $(sodium_world_include)/sodium/version.h objects/ssh/kem_library.h
	@touch $@

$(foreach variant,world host,$(eval $(call third_party_library,$(variant),kem,libkem.a,$(kem_files))))

# BearSSL (libbearssl.a): checks signatures by RSA and ECDSA, and has AES.
bearssl_files := $(patsubst $(sources_dir)/%,%,$(sort $(wildcard $(addprefix $(sources_dir)/bearssl/src/, \
	codec/*.c int/i31_*.c int/i32_div32.c int/i62_*.c hash/sha2*.c ec/ec_p256_m31.c ec/ec_prime_i31.c ec/ec_secp*.c \
	ec/ecdsa_i31_bits.c ec/ecdsa_i31_vrfy_raw.c rsa/rsa_i62_pkcs1_vrfy.c rsa/rsa_i62_pub.c rsa/rsa_pkcs1_sig_unpad.c \
	symcipher/aes_ct64.c symcipher/aes_ct64_enc.c symcipher/aes_ct64_ctr.c))))
third_party_flags_bearssl = -std=gnu99 -w -I$(sources_dir)/bearssl/inc -I$(sources_dir)/bearssl/src
third_party_flags_world_bearssl := -Os
bearssl_include := $(sources_dir)/bearssl/inc
flags_objects/ssh/signature.c.o := -isystem $(bearssl_include)
flags_objects/ssh/cipher.c.o := -isystem $(bearssl_include)

$(foreach variant,world host,$(eval $(call third_party_library,$(variant),bearssl,libbearssl.a,$(bearssl_files))))

# Fuzzed without a world.
$(build)/fuzz/tests/fuzz/fuzz_signature: $(call objects_of,fuzz,$(addprefix objects/ssh/,authorized_line.c signature.c wire.c)) $(build)/host/libbearssl.a
