# build/linux.elf: the world, which runs unchanged Linux programs. Its library is objects/' own.

linux_image := $(build)/linux.elf
linux_sources := $(sort $(wildcard objects/linux/*.c objects/linux/*/*.c)) $(wildcard objects/linux/*.S) objects/linux/entry/entry.S

# Of this machine only what Linux promises to programs: numbers and structures.
$(linux_include)/linux:
	@mkdir -p $(@D)
	@ln -sfn /usr/include/linux $(@D)/linux
	@ln -sfn /usr/include/asm-generic $(@D)/asm-generic
	@ln -sfn /usr/include/$(shell $(CC) -print-multiarch)/asm $(@D)/asm

# Sessions, ssh and the server for browsers.
linux_session_sources := $(sort $(wildcard $(addsuffix /*.c,objects/session objects/ssh objects/web)))
$(call objects_of,linux,$(linux_session_sources) objects/core/entropy.c objects/linux/login/ssh_keys.c): \
	| $(sodium_world_include)/sodium/version.h
linux_ssh_libraries := $(addprefix $(build)/world/,libvterm.a libhttp.a libhashes.a libkem.a libbearssl.a libsodium.a)
own_flags_linux += -isystem objects/network/lwip -isystem $(sources_dir)/lwip/src/include \
	-isystem $(sources_dir)/libvterm/include -isystem $(sodium_world_include) \
	-isystem $(bearssl_include) -isystem $(http_library_include)
linux_library_sources := $(sort $(wildcard $(addsuffix /*.c,objects/core objects/network \
	objects/network/ipv6 objects/network/stream)))
$(eval $(call archive_rule,$(build)/linux/libworld.a,$(call objects_of,linux,$(linux_library_sources) $(linux_session_sources))))

# Functions that tell programs the time without a call, as a library that each finds in its memory.
$(build)/linux/vdso.so: objects/linux/memory/vdso.S objects/linux/memory/vdso.ld
	@mkdir -p $(@D)
	$(quiet)$(CC) -shared -nostdlib -Wl,--hash-style=both -Wl,-soname=linux-vdso.so.1 -Wl,--build-id=none \
		-Wl,-T,objects/linux/memory/vdso.ld $< -o $@
	$(quiet)strip -s $@

$(build)/linux/objects/linux/memory/vdso_image.S.o: $(build)/linux/vdso.so

# `systemctl`, an ordinary program that each world gives to its system. That may have no C library, so
# it brings a small one along.
systemctl_sources := $(sort $(wildcard objects/linux/services/systemctl/*.c))
$(build)/linux/systemctl: $(systemctl_sources) $(wildcard objects/linux/services/systemctl/*.h) objects/linux/services/places.h
	$(call say,CC,'objects/linux/services/systemctl')
	@mkdir -p $(@D)
	$(quiet)musl-gcc -std=c17 $(own_warnings) -I. -D_GNU_SOURCE -Os -static -s -Wl,--gc-sections $(systemctl_sources) -o $@

$(build)/linux/objects/linux/services/systemctl_image.S.o: $(build)/linux/systemctl

# The program that serves files to clients, as data of the personality.
file_server_objects := $(call objects_of,linux,$(sort $(wildcard objects/linux/login/server/*.c)) objects/ssh/wire.c)
$(build)/linux/file_server: $(file_server_objects) $(build)/world/libc.a
	$(quiet)$(CC) -nostdlib -static -no-pie -s -Wl,--gc-sections -Wl,-z,max-page-size=4096 -Wl,-z,noexecstack \
		-Wl,--build-id=none $^ -o $@

flags_objects/linux/login/file_server_image.S.o = -DFILE_SERVER='"$(build)/linux/file_server"'
$(build)/linux/objects/linux/login/file_server_image.S.o: $(build)/linux/file_server

sftp_fuzzed := $(call objects_of,fuzz,$(addprefix objects/linux/login/server/,facts.c sftp.c system.c))
# Beside the host's C library Linux's headers leave the modes of files out.
$(sftp_fuzzed): private own_flags += '-DS_ISLNK(mode)=((mode) >> 12 == 012)'
$(build)/fuzz/tests/fuzz/fuzz_sftp: $(sftp_fuzzed) $(call objects_of,fuzz,objects/ssh/wire.c)

# Fixed places of what state may point to (objects/core/gates.h): by number, 16 and 256 bytes each.
places_of = for i in $$(seq 0 199); do printf '        . = %d; KEEP(*($(1).%03d))\n' $$((i * $(2))) $$i; done; \
	printf '        . = %d;\n' $$((200 * $(2)))
state_form := objects/linux/state_form
state_forms := $(state_form) objects/linux/forms $(wildcard objects/linux/forms/*)
$(build)/linux/world.ld: objects/linux/world.ld objects/linux/linux.mk $(state_forms)
	@mkdir -p $(@D)
	@{ $(call places_of,.rodata.kept,256); } >$(@D)/kept_places
	@{ $(call places_of,.gates,16); } >$(@D)/gate_places
	@$(state_form) places .data >$(@D)/data_places && $(state_form) places .bss >$(@D)/bss_places
	@$(state_form) earlier >$(@D)/form_places
	@sed $(foreach kind,kept gate data bss form,-e '/^ *$(kind)_places$$/I{r $(@D)/$(kind)_places' -e 'd}') $< >$@

# link_linux TARGET,OBJECTS,SYMBOLS: twice, as the form of its state is known only then (state_form).
linux_objects := $(call objects_of,linux,$(linux_sources) objects/core/start.S objects/linux/memory/vdso_image.S objects/linux/services/systemctl_image.S \
	objects/linux/login/file_server_image.S)
linux_libraries := $(build)/linux/libworld.a $(build)/linux/liblwip.a $(linux_ssh_libraries) $(build)/world/libc.a
link_linux = $(CC) -nostdlib -static -no-pie -Wl,--gc-sections -Wl,-z,max-page-size=4096 -Wl,-z,noexecstack \
	-Wl,--build-id=none -Wl,-Map=$(basename $(1)).map $(3) -T $(build)/linux/world.ld \
	$(2) -Wl,--start-group $(linux_libraries) -Wl,--end-group -o $(1)

no_form := $(foreach name,DIGEST FORM FORMS_KNOWN,-Wl$(comma)--defsym=STATE_$(name)=0)
define linux_rule
$(1): $(linux_objects) $(2) $(build)/linux/world.ld $(linux_libraries)
	$$(call say,LD,'$$@')
	@mkdir -p $$(@D)
	$$(quiet)$$(call link_linux,$$@.debug,$(2) $(linux_objects),$$(no_form))
	$$(quiet)form=$$$$($(state_form) symbols $$@.debug) && $$(call link_linux,$$@.debug,$(2) $(linux_objects),$$$$form)
	$$(quiet)objcopy --strip-debug $$@.debug $$@
endef
$(eval $(call linux_rule,$(linux_image),))

# What worlds of today have in their state is to stay true for all later code (README.md).
.PHONY: state-form
state-form: $(linux_image)
	@$(state_form) keep $<.debug '$(GONE)'

# The same code, each function elsewhere: what a running world is given in tests of renewal.
linux_moved := $(build)/tests/linux_moved.elf
$(eval $(call linux_rule,$(linux_moved),$(build)/linux/tests/linux/padding.S.o))

# --- Tests of parts: the file tree without a world -------------------------------------------------

tree_sources := $(addprefix objects/linux/files/,acl.c attributes.c folder.c node.c pages.c tar_format.c tar_members.c tar_reader.c tree.c) \
	objects/linux/mounts/mount.c objects/linux/mounts/volume.c
# The host's C library has the modes of files in a header of its own.
$(foreach kind,asan fuzz,$(call objects_of,$(kind),$(tree_sources) tests/unit/support/small_tree.c)): \
	private own_flags += -include sys/stat.h
$(addprefix $(build)/asan/tests/unit/test_,file_tree tar_reader): $(call objects_of,asan,$(tree_sources) tests/unit/support/small_tree.c)
$(build)/asan/tests/unit/test_tar_reader: test_uses := -Wl,--wrap=malloc -Wl,--wrap=calloc
$(build)/fuzz/tests/fuzz/fuzz_tar: $(call objects_of,fuzz,$(tree_sources) tests/unit/support/small_tree.c)

# --- Tests: programs that say the same on Linux itself and in a world ----------------------------

# It checks the world's calls with the kernel's own code.
$(world_run): $(call objects_of,host,replicate/world_rules.c)

# A world that makes invalid calls, to show that. Linked like the Makefile's other small world.
refusals_elf := $(build)/tests/refusals.elf
$(refusals_elf): tests/world/refusals/world.c tests/two_programs/world.ld objects/linux/note.S include/abi.h objects/core/abi_calls.h
	$(call say,LD,'$@')
	@mkdir -p $(@D)
	$(quiet)$(CC) $(own_flags) $(programs_elf_flags) -nostdlib -static -no-pie -Wl,--build-id=none -Wl,-z,max-page-size=4096 \
		-T tests/two_programs/world.ld $(filter %.c %.S,$^) -o $@

test-world: $(refusals_elf)

wrong_on_purpose := -Wno-stringop-overflow -Wno-stringop-overread -Wno-nonnull
linux_programs := $(patsubst tests/linux/programs/%.c,$(build)/tests/linux/%,$(wildcard tests/linux/programs/*.c))
$(linux_programs): $(build)/tests/linux/%: tests/linux/programs/%.c $(wildcard tests/linux/programs/*.h)
	$(call say,CC,'$<')
	@mkdir -p $(@D)
	$(quiet)$(CC) -std=gnu17 $(own_warnings) $(wrong_on_purpose) -D_GNU_SOURCE -O1 -static -pthread $< -o $@

# Programs that would harm others on Linux itself.
linux_programs += $(patsubst tests/linux/alone/%.c,$(build)/tests/linux-alone/%,$(wildcard tests/linux/alone/*.c))
$(build)/tests/linux-alone/%: tests/linux/alone/%.c
	$(call say,CC,'$<')
	@mkdir -p $(@D)
	$(quiet)$(CC) -std=gnu17 $(own_warnings) -D_GNU_SOURCE -O1 -static $< -o $@

# ON=node: test-linux runs its programs on a QEMU node instead of under world_run.
ifneq ($(filter test-linux%,$(MAKECMDGOALS)),)
ifneq ($(filter-out node world_run,$(ON))$(word 2,$(ON)),)
$(error ON=$(ON): tests run on world_run or node)
endif
ifeq ($(ON),node)
ifneq ($(SUITES)$(filter test-linux-suites,$(MAKECMDGOALS)),)
$(error the suites run under world_run only: leave out ON=node)
endif
endif
endif

.PHONY: test-linux-programs
linux_test_needs := $(build)/small.tar $(build)/python.tar $(linux_image) $(linux_moved) $(world_run) $(linux_programs)
test-long: $(linux_test_needs)
test-qemu: $(linux_programs)

# Others' tests, too: of Linux's calls (tests/linux/calls) and of programs (tests/linux/suites).
# CALLS= or SUITES= names some, and then the rest is left out.
.PHONY: test-linux-calls test-linux-suites
linux_chosen := $(strip $(if $(CALLS),test-linux-calls) $(if $(SUITES),test-linux-suites))

ifeq ($(ON),node)
test-linux: $(or $(linux_chosen),test-linux-programs test-linux-calls)
	@echo "not run on a node: the suites, and the tests of tests/linux that control world_run"
test-linux-calls: all
test-linux-programs: all $(linux_programs)
	@BUILD=$(abspath $(build)) ON=node tests/qemu/run test_linux_programs
else
test-linux: $(or $(linux_chosen),test-linux-programs test-linux-calls test-linux-suites)
test-linux-calls: $(linux_image) $(world_run)
test-linux-programs: $(linux_test_needs)
	@BUILD=$(abspath $(build)) tests/linux/run
endif

test-linux-calls:
	@third-party/setup.sh packages-calls
	@BUILD=$(abspath $(build)) ON=$(ON) tests/linux/calls $(CALLS)

test-linux-suites: $(linux_image) $(world_run) $(build)/python.tar
	@set -f; BUILD=$(abspath $(build)) tests/linux/suites/run $(SUITES)
