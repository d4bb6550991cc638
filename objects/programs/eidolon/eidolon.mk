# build/musl/eidolon-rpc: the command `eidolon` inside a world. It ships with its Python.

world_command := $(build)/musl/eidolon-rpc
$(world_command): $(call objects_of,musl,$(sort $(wildcard objects/programs/eidolon/*.c))) \
		$(musl_libraries)
	$(call say,LD,'$@')
	$(quiet)musl-gcc -static -s -Wl,--gc-sections $(filter %.o,$^) $(filter %.a,$^) -o $@

$(python_archives): $(world_command)
