# build/linux.elf: the world, which runs unchanged Linux programs. Its library is objects/' own.

linux_image := $(build)/linux.elf
linux_sources := $(sort $(wildcard objects/linux/*/*.c objects/world/*.[cS] objects/world/*/*.c)) \
	objects/linux/entry/entry.S objects/world/update/exchange.S \
	$(sort $(wildcard objects/world/update/compat/*.c))

# Sessions, ssh and the server for browsers.
linux_session_sources := $(sort $(wildcard $(addsuffix /*.c,objects/session objects/ssh objects/web)))
$(call objects_of,linux,$(linux_session_sources) objects/core/entropy.c objects/world/login/ssh_keys.c \
	$(wildcard objects/world/access/*.c)): \
	| $(sodium_world_include)/sodium/version.h
linux_ssh_libraries := $(addprefix $(build)/world/,libvterm.a libhttp.a libhashes.a libkem.a libbearssl.a libsodium.a)
own_flags_linux += -isystem objects/network/lwip -isystem $(sources_dir)/lwip/src/include \
	-isystem $(sources_dir)/libvterm/include -isystem $(sodium_world_include) \
	-isystem $(bearssl_include) -isystem $(http_library_include)
linux_library_sources := $(sort $(wildcard $(addsuffix /*.c,objects/core objects/network \
	objects/network/datagram objects/network/ipv6 objects/network/netns objects/network/stream)))
$(eval $(call archive_rule,$(build)/linux/libworld.a,$(call objects_of,linux,$(linux_library_sources) $(linux_session_sources))))

# Running worlds have 1 MiB for code. Code that is seldom hot is compiled for size.
linux_cold_objects := $(call objects_of,linux,$(filter-out %/seccomp.c %/memory.c %/mount.c,$(wildcard \
	$(patsubst %,objects/linux/%/*.c,cgroups ipc mounts namespaces procfs terminals tracing) \
	$(patsubst %,objects/world/%/*.c,access boot login port python run screen services tar) \
	objects/session/*.c objects/ssh/*.c objects/web/*.c)))
$(linux_cold_objects): private own_flags_linux += -Os
$(linux_cold_objects): objects/world/world.mk

# Functions that tell programs the time without a call, as a library that each finds in its memory.
$(build)/linux/vdso.so: objects/linux/memory/vdso.S objects/linux/memory/vdso.ld include/abi/isolation.h
	@mkdir -p $(@D)
	$(quiet)$(CC) -I. -shared -nostdlib -Wl,--hash-style=both -Wl,-soname=linux-vdso.so.1 -Wl,--build-id=none \
		-Wl,-T,objects/linux/memory/vdso.ld $< -o $@
	$(quiet)strip -s $@

$(build)/linux/objects/linux/memory/vdso_image.S.o: $(build)/linux/vdso.so

# `systemctl`, an ordinary program that each world gives to its system. That may have no C library, so
# it brings a small one along.
systemctl_sources := $(sort $(wildcard $(addprefix objects/programs/systemctl/,*.c */*.c)))
systemctl_sources += $(sort $(wildcard objects/programs/common/*.c))
$(build)/linux/systemctl: $(systemctl_sources) $(wildcard objects/programs/common/*.h) \
		$(wildcard $(addprefix objects/programs/systemctl/,*.h */*.h)) \
		include/world/address_filter.h include/world/container_store.h \
		objects/world/services/places.h objects/world/services/text_form.h
	$(call say,CC,'objects/programs/systemctl')
	@mkdir -p $(@D)
	$(quiet)musl-gcc -std=c17 $(own_warnings) -I. -D_GNU_SOURCE -Os -static -s -Wl,--gc-sections \
		-fstack-protector-strong $(systemctl_sources) -o $@

$(build)/linux/objects/world/services/systemctl_image.S.o: $(build)/linux/systemctl

# The program that serves files to clients, as data of the personality.
file_server_objects := $(call objects_of,linux,$(sort $(wildcard objects/programs/file_server/*.c)) objects/ssh/wire.c)
$(build)/linux/file_server: $(file_server_objects) $(build)/world/libc.a
	$(quiet)$(CC) -nostdlib -static -no-pie -s -Wl,--gc-sections -Wl,-z,max-page-size=4096 -Wl,-z,noexecstack \
		-Wl,--build-id=none $^ -o $@

flags_objects/world/login/file_server_image.S.o = -DFILE_SERVER='"$(build)/linux/file_server"'
$(build)/linux/objects/world/login/file_server_image.S.o: $(build)/linux/file_server

# Fixed places of what state may point to (objects/core/gates.h): by number, 16 and 256 bytes each.
places_of = for i in $$(seq 0 199); do printf '        . = %d; KEEP(*($(1).%03d))\n' $$((i * $(2))) $$i; done; \
	printf '        . = %d;\n' $$((200 * $(2)))
state_form := objects/world/update/state_form
state_forms := $(state_form) $(wildcard objects/world/update/forms/*)
renamed := $(if $(filter state-form,$(MAKECMDGOALS)),$(RENAMED))
$(build)/linux/world.ld: objects/world/world.ld objects/world/world.mk $(state_forms) \
		objects/world/hot_functions $(if $(renamed),FORCE)
	@mkdir -p $(@D)
	@{ $(call places_of,.rodata.kept,256); } >$(@D)/kept_places
	@{ $(call places_of,.gates,16); } >$(@D)/gate_places
	@for kind in data bss slots; do \
		$(state_form) places .$$kind '$(renamed)' >$(@D)/$${kind}_places || exit; done
	@$(state_form) digests >$(@D)/form_places
	@{ echo '*('; sed '/^#/d; s/[^ ]\+/.text.&/g' objects/world/hot_functions; echo ')'; } \
		>$(@D)/hot_places
	@sed $(foreach kind,kept gate data bss slots form hot, \
		-e '/^ *$(kind)_places$$/I{r $(@D)/$(kind)_places' -e 'd}') $< >$@

# link_linux TARGET,OBJECTS,SYMBOLS: twice, as the form of its state is known only then (state_form).
linux_objects := $(call objects_of,linux,$(linux_sources) objects/core/start.S objects/linux/memory/vdso_image.S objects/world/services/systemctl_image.S \
	objects/world/login/file_server_image.S)
linux_libraries := $(build)/linux/libworld.a $(build)/linux/liblwip.a $(linux_ssh_libraries) $(build)/world/libc.a
link_linux = $(CC) -nostdlib -static -no-pie -Wl,--gc-sections -Wl,-z,max-page-size=4096 -Wl,-z,noexecstack \
	-Wl,--build-id=none -Wl,-Map=$(basename $(1)).map $(3) $(link_flags) -T $(build)/linux/world.ld \
	-Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=free,--undefined=malloc,--undefined=free \
	$(2) -Wl,--start-group $(linux_libraries) -Wl,--end-group -o $(1)

no_form := $(foreach name,DIGEST FORM FORMS_KNOWN,-Wl$(comma)--defsym=STATE_$(name)=0)
define linux_rule
$(1): $(linux_objects) $(2) $(build)/linux/world.ld $(linux_libraries)
	$$(call say,LD,'$$@')
	@mkdir -p $$(@D)
	$$(quiet)$$(call link_linux,$$@.debug,$(2) $(linux_objects),$$(no_form))
	$$(quiet)$(state_form) read $$@.debug
	$$(quiet)form=$$$$($(state_form) symbols $$@.debug) && $$(call link_linux,$$@.debug,$(2) $(linux_objects),$$$$form)
	$$(quiet)objcopy --strip-debug $$@.debug $$@
endef
$(eval $(call linux_rule,$(linux_image),))

# Records the layout of today's state, which all later code must keep or convert (README.md).
.PHONY: state-form
state_probe := $(build)/linux/probe.elf.debug
state-form: $(linux_objects) $(build)/linux/world.ld $(linux_libraries)
	$(quiet)$(call link_linux,$(state_probe),$(linux_objects),$(no_form))
	$(quiet)$(state_form) read $(state_probe)
	$(quiet)$(state_form) record $(state_probe) '$(renamed)' '$(GONE)'

.PHONY: compatibility
compatibility:
	objects/linux/syscalls/compatibility >docs/compatibility.md

# The same code, each function elsewhere: what a running world is given in tests of renewal.
linux_moved := $(build)/tests/linux_moved.elf
$(eval $(call linux_rule,$(linux_moved),$(build)/linux/tests/linux/padding.S.o))

# The same code with a large new variable and a conversion, as the next form of the state might be.
linux_next := $(build)/tests/linux_next.elf
linux_next_object := $(call objects_of,linux,tests/linux/next_form.c)
flags_tests/linux/next_form.c.o = -DNEXT_FORM=$$(($$(wc -l <objects/world/update/forms/digests) + 1))
$(linux_next_object): objects/world/update/forms/digests
$(linux_next): private link_flags := -Wl,--wrap=calls_report
$(eval $(call linux_rule,$(linux_next),$(linux_next_object)))

# The same code with planted defects.
linux_planted := $(build)/tests/linux_planted.elf
$(linux_planted): private link_flags := -Wl,--wrap=linux_rename -Wl,--wrap=tcp_update_rcv_ann_wnd
$(eval $(call linux_rule,$(linux_planted),$(call objects_of,linux,tests/linux/planted.c)))
