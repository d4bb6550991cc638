# The engine of objects/ssh/ssh.h by itself, to be tested and fuzzed without a world.

ssh_engine_sources := objects/core/hashes.c \
	$(addprefix objects/ssh/,channel_input.c cipher.c forwarding.c kem.c key_exchange.c login.c settings.c signature.c ssh_channels.c transport.c wire.c)
ssh_engine_libraries := libkem.a libbearssl.a libhashes.a
flags_objects/core/hashes.c.o := -isystem $(lwip_options_world) -isystem $(sources_dir)/lwip/src/include

$(build)/fuzz/tests/fuzz/fuzz_ssh: $(call objects_of,fuzz,$(ssh_engine_sources) tests/unit/support/ssh_client.c) $(addprefix $(build)/host/,$(ssh_engine_libraries))
