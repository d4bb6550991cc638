# build/relay: what `eidolon object grant` and `object link` send into a world. It takes the world's
# libsodium, which selects no code by the processor: a world may continue on another one.

relay_sources := $(sort $(wildcard objects/programs/relay/*.c)) \
	$(addprefix crypto/,channel.c handshake.c identity.c random.c)
relay_objects := $(call objects_of,musl,$(relay_sources))

$(relay_objects): | $(sodium_headers)
$(build)/eidolon: | $(build)/relay
$(build)/relay: $(relay_objects) $(build)/musl/libjansson.a $(build)/world/libsodium.a
	$(call say,LD,'$@')
	$(quiet)musl-gcc -static -s -Wl,--gc-sections -Wl,-z,noexecstack $^ -o $@
