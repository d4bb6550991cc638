# build/container: the runtime that `eidolon up` sends into a world.

container_sources := $(sort $(wildcard $(addprefix objects/programs/container/,*.[ch] */*.[ch])))
container_shared := $(addprefix objects/programs/systemctl/,accounts.c log_reader.c)
container_shared += $(sort $(wildcard objects/programs/common/*.[ch]))
container_shared += $(wildcard objects/programs/file_stream/*.[ch])

$(build)/eidolon: | $(build)/container
$(build)/container: $(container_sources) $(container_shared) $(wildcard include/world/container_*.h \
		objects/programs/systemctl/*.h objects/world/services/*.h objects/world/boot/limits.h)
	$(call say,CC,'objects/programs/container')
	@mkdir -p $(@D)
	$(quiet)musl-gcc -std=c17 $(own_warnings) -I. -D_GNU_SOURCE -Os -static -s -Wl,--gc-sections \
		-fstack-protector-strong $(filter %.c,$^) -o $@
