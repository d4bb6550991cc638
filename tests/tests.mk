# How test programs are built, and the goals that run tests and linters (docs/hacking.md).

.PHONY: test test-slow test-all test-selected
.PHONY: test-docs test-runners test-build test-unit test-modules test-world test-linux test-fuzz fuzz
.PHONY: test-web test-sim test-qemu test-kvm test-raft-hunks test-long model sim-mutants lint

# What is selected: see tests/support/sets.py.
wanted_sets := $(or $(subst $(comma), ,$(EIDOLON_TEST_SETS)),quick slow release)
only_quick := $(if $(filter-out quick,$(wanted_sets)),,yes)

fuzz_sources := $(sort $(wildcard tests/fuzz/fuzz_*.c))
fuzz_support_sources := $(sort $(wildcard tests/fuzz/support/*.c)) $(addprefix tests/unit/support/,fake_machine.c fake_source.c store_fill.c fake_acpi.c check_failed.c small_world.c)

include tests/unit/unit.mk
include tests/linux/linux.mk
include tests/native/native.mk

# A kernel with a small world of tests in the place of the one for Linux programs: it runs programs beside its own code, too.
programs_elf := $(build)/tests/two_programs.elf
programs_elf_flags := $(freestanding_flags) -fno-stack-protector -mgeneral-regs-only \
	$(world_code_model) -mno-red-zone
$(programs_elf): $(wildcard tests/two_programs/*.[chS] tests/two_programs/*.ld) include/abi/abi.h objects/core/abi_calls.h
	$(call say,LD,'$@')
	@mkdir -p $(@D)
	$(quiet)$(CC) $(own_flags) $(programs_elf_flags) -nostdlib -static -no-pie -Wl,--build-id=none -Wl,-z,max-page-size=4096 \
		-T tests/two_programs/world.ld tests/two_programs/entry.S tests/two_programs/world.c -o $@

# kernel_with WORLD: the same as kernel.elf with another world, build/tests/NAME.elf, as NAME_kernel.elf.
define kernel_with
$(1:.elf=_image.S.o): kernel/world_image.S $(1)
	$$(quiet)$$(CC) -I. $$(guest_flags) -DLINUX_IMAGE='"$(1)"' -c $$< -o $$@

$(call kernel_rule,$(1:.elf=_kernel.elf),$(filter-out %/world_image.S.o,$(kernel_objects)) $(1:.elf=_image.S.o))
test-qemu: $(1:.elf=_kernel.elf)
endef
$(foreach world,$(programs_elf) $(refusals_elf) $(far_window_elf) $(linux_moved) $(linux_planted), \
	$(eval $(call kernel_with,$(world))))

bochs_objects := $(filter-out %/ahci.c.o %/virtio_net.c.o,$(kernel_objects)) \
	$(call objects_of,guest,tests/qemu/hardware/bochs/devices.c)
$(eval $(call kernel_rule,$(build)/tests/bochs_kernel.elf,$(bochs_objects)))
$(build)/tests/bochs_kernel.elf: | $(programs_elf) # for its directory
test-qemu: $(build)/tests/bochs_kernel.elf

# The function and its user are both in joined.o, where --wrap has no effect.
$(build)/guest/lossy.o: $(build)/guest/joined.o
	$(quiet)objcopy --weaken-symbol world_memory_page_take_dirty \
		--add-symbol take_real_dirty=.text.world_memory_page_take_dirty:0,global $< $@
lossy_objects := $(kernel_objects:%/joined.o=%/lossy.o) \
	$(call objects_of,guest,tests/qemu/hardware/lossy_dirty_bits.c)
$(eval $(call kernel_rule,$(build)/tests/lossy_kernel.elf,$(lossy_objects)))
$(build)/tests/lossy_kernel.elf: | $(programs_elf) # for its directory
test-qemu: $(build)/tests/lossy_kernel.elf

# For the tests of object links.
flags_objects/examples/ledger.c.o := -Iobjects/programs/libeidolon
$(build)/tests/ledger: $(call objects_of,musl,objects/examples/ledger.c) $(musl_libraries)
	$(call say,LD,'$@')
	@mkdir -p $(@D)
	$(quiet)musl-gcc -static -s $^ -o $@
test-qemu: $(build)/tests/ledger

# The world without a kernel: it runs as a Linux process.
# It changes stacks and the thread pointer, below which the canary is.
world_run_objects := $(call objects_of,host,$(sort $(wildcard tests/world/*.c)))
$(world_run_objects): private host_flags += -fno-stack-protector -fcf-protection=none
$(world_run_objects): tests/tests.mk
$(world_run): $(world_run_objects)
	$(call say,LD,'$@')
	$(quiet)$(CC) $(host_flags) $^ -lslirp -o $@

test-world: $(linux_image) $(world_run) $(python_archives) $(build)/small.tar
	@BUILD=$(abspath $(build)) tests/world/run

# Container images without a world, for tests/qemu/compose/test_container_images.py. It is a link to
# the variant that the unit tests use.
image_tool_parts := tests/qemu/support/image_tool.c libsodium.a \
	$(wildcard cluster-sim/command/rootfs/image/*.c) \
	$(call in_command,$(addprefix rootfs/,container layers scratch system_file) \
		$(addprefix base/,amount child file outcome progress tar_head user_cache)) \
	$(addprefix objects/programs/container/,index_reader.c rootfs.c)
$(foreach variant,$(unit_variants), \
	$(eval $(build)/$(variant)/tests/image_tool: $(call parts_of,$(variant),$(image_tool_parts))))
$(unit_variants:%=$(build)/%/tests/image_tool): $(build)/%/tests/image_tool:
	$(call say,LD,'$@')
	$(quiet)$(CC) $($*_flags) $(filter %.o,$^) $(filter %.a,$^) -lglib-2.0 -larchive -ljansson -o $@

built-first test-qemu: $(build)/tests/image_tool
$(build)/tests/image_tool: $(build)/$(unit_variant)/tests/image_tool FORCE
	@mkdir -p $(@D)
	@[ $@ -ef $< ] || ln -sf ../$(unit_variant)/tests/image_tool $@

# An installed disk without the installer, for tests/qemu/support/metal.py; stolen keys tried on a
# disk, for tests/qemu/fleet/test_fleet_keys.py.
command_tools := $(build)/tests/install_tool $(build)/tests/key_tool
built-first test-qemu: $(command_tools)
$(command_tools): $(build)/tests/%: $(build)/host/tests/qemu/support/%.c.o \
	$(call objects_of,host,drivers/net/tcp_reset.c) \
	$(filter-out %/command/main.c.o,$(command_objects)) \
	$(addprefix $(build)/host/,libportable.a libraft.a libsodium.a liblwip.a)
	$(call say,LD,'$@')
	@mkdir -p $(@D)
	$(quiet)$(CC) $(host_flags) $^ $(command_libraries) -o $@

built-first test-qemu: $(build)/tests/stop_points.so
$(build)/tests/stop_points.so: tests/qemu/operator/stop_points.c
	$(call say,CC,'$@')
	@mkdir -p $(@D)
	$(quiet)$(CC) $(host_flags) -D_GNU_SOURCE -shared -fPIC $< -o $@

# One program for each decoder. libsodium is the host's: what the fuzzer should see is our code.
fuzz_programs := $(patsubst %.c,$(build)/fuzz/%,$(fuzz_sources))
fuzz_libraries := $(addprefix $(build)/fuzz/,libsupport.a libportable.a libraft.a) $(build)/host/libsodium.a

$(eval $(call archive_rule,$(build)/fuzz/libportable.a,$(call objects_of,fuzz,$(portable_sources))))
$(eval $(call archive_rule,$(build)/fuzz/libsupport.a,$(call objects_of,fuzz,$(fuzz_support_sources))))

# tests/fuzz/support/remembered_curves.c; and no_compares.c, for targets that build a node's part.
fuzz_wraps := crypto_scalarmult crypto_scalarmult_base crypto_sign_ed25519_detached crypto_sign_ed25519_verify_detached
fuzz_node_wraps := $(foreach bytes,1 2 4 8,__sanitizer_cov_trace_cmp$(bytes) __sanitizer_cov_trace_const_cmp$(bytes))
$(patsubst %,$(build)/fuzz/tests/fuzz/fuzz_%,catchup group log management node peers store table vote world world_elf): fuzz_wraps += $(fuzz_node_wraps)

$(build)/fuzz/tests/fuzz/fuzz_agent: $(call objects_of,fuzz,tests/unit/support/fake_agent.c)
$(build)/fuzz/tests/fuzz/fuzz_installer: $(call objects_of,fuzz,tests/unit/support/fake_installer.c)
$(build)/fuzz/tests/fuzz/fuzz_owner: $(call objects_of,fuzz,tests/unit/support/owner_rig.c)
$(build)/fuzz/tests/fuzz/fuzz_programs: $(call objects_of,fuzz,$(lending_parts))
$(build)/fuzz/tests/fuzz/fuzz_dns: $(call objects_of,fuzz,objects/programs/container/network/dns.c)
$(build)/fuzz/tests/fuzz/fuzz_file_stream: \
	$(call objects_of,fuzz,objects/programs/file_stream/stream.c)

# It has a file_load of its own.
$(build)/fuzz/tests/fuzz/fuzz_compose: $(call objects_of,fuzz,$(compose_reader))
$(build)/fuzz/tests/fuzz/fuzz_compose: test_uses := -lglib-2.0 -ljansson -lyaml

# libeidolon without sockets. The fuzzer knows the secrets.
$(build)/fuzz/tests/fuzz/fuzz_rpc: $(call objects_of,fuzz, \
	$(patsubst %,objects/programs/libeidolon/%.c,buffer decode dispatch encode error registry token))
$(build)/fuzz/tests/fuzz/fuzz_rpc: test_uses := -ljansson -Wl,--wrap=getentropy

include tests/fuzz/hosted/hosted.mk

$(filter-out $(hosted_programs),$(fuzz_programs)): $(build)/fuzz/%: $(build)/fuzz/%.c.o $(fuzz_libraries)
	$(call say,LD,'$@')
	$(quiet)$(CLANG) $(fuzz_flags) -fsanitize=fuzzer $(addprefix -Wl$(comma)--wrap=,$(fuzz_wraps)) $(filter %.o,$^) -Wl,--start-group $(filter %.a,$^) -Wl,--end-group $(test_uses) -o $@

# stage GOAL,KIND[,SETS]: the goal if its kind is selected, and one of the SETS that it has tests in.
kinds := build docs fuzz linux qemu runners sim unit web world
wanted_areas := $(subst $(comma), ,$(EIDOLON_TEST_AREAS))
wanted_kinds := $(or $(wanted_areas),$(kinds)) $(if $(filter-out $(kinds),$(wanted_areas)),qemu)
stage = $(and $(filter $(2),$(wanted_kinds)),$(filter $(or $(3),%),$(wanted_sets)),$(1))

# Stages that mostly wait, and those that compute beside them. ALSO=lint adds the linters.
waiting_stages = $(call stage,test-qemu,qemu) $(call stage,test-world,world) \
	$(call stage,test-linux-programs,linux) $(call stage,test-web,web)
computing_stages = $(ALSO) $(call stage,test-docs,docs,quick) $(call stage,test-runners,runners) \
	$(call stage,test-build,build) $(call stage,test-fuzz,fuzz,slow release) \
	$(call stage,test-sim,sim) $(call stage,test-modules,unit)

# The tests that the environment selects.
test-selected:
	@third-party/setup.sh
	@third-party/setup.sh packages-test$(if $(only_quick),,-all)
	$(if $(filter lint,$(ALSO)),@third-party/setup.sh packages-lint)
	+@tests/runners/stages '$(whole_make)' built-first $(waiting_stages) -- $(computing_stages)

# run_tests SETS[,DIRECTORIES]
run_tests = EIDOLON_TEST_SETS='$(1)' EIDOLON_TEST_AREAS='$(2)' $(MAKE) --no-print-directory test-selected

# The first line refuses an unknown name before anything runs.
test:
	@EIDOLON_TEST_AREAS='$(AREAS)' tests/support/sets.py qemu >/dev/null
	+@$(call run_tests,quick); status=$$?; \
		$(if $(AREAS),$(call run_tests,slow release,$(AREAS)) ALSO= &&) exit $$status

test-slow:
	+@$(call run_tests,slow)

test-all:
	+@tests/runners/parts '$(MAKE) --no-print-directory' $(PART)

# What several stages need: no two of them build the same file.
.PHONY: built-first
built-first: all $(world_run) $(python_archives) $(linux_programs) $(patsubst %,$(build)/host/lib%.a,hashes kem bearssl http)
# A test runs `make install`.
built-first: $(manual_page) $(build)/packaging/copyright

# The page in a real Chromium, against tests/web/server.py and against a world with a system.
test-web: $(page) $(python_archives) $(addprefix $(build)/,linux.elf small.tar world_run)
	@BUILD=$(abspath $(build)) tests/web/run

# Links between documents, and the files and functions that they name.
test-docs:
	@tests/docs/run

# Of what runs tests and linters.
test-runners:
	@tests/runners/run

test-build:
	@tests/build/run

run_modules = @tests/unit/run $(build)/test-results $(test_programs)
test-unit: test-world $(test_programs)
	$(run_modules)

test-modules: $(test_programs)
	$(run_modules)

test-fuzz: $(fuzz_programs)
	@tests/fuzz/run runs $(build)/fuzz-results $(fuzz_programs)

# New inputs that reach more are kept in build/fuzz-results/NAME/corpus and are where the next `make fuzz` begins.
fuzz: $(if $(FUZZ),$(build)/fuzz/tests/fuzz/fuzz_$(FUZZ),$(fuzz_programs))
	@tests/fuzz/run minutes=$(or $(MINUTES),1) $(build)/fuzz-results $^

# Takes each change of the raft library's patch out again and expects the tests of that change to fail. Not part of `test-all`.
raft_patch_programs := $(filter $(build)/asan/tests/unit/test_raft_patch_%, \
	$(call programs_of,asan,$(test_sources)))
test-raft-hunks: $(raft_patch_programs)
	@compile="$(CC) $(call third_party_flags_raft) $(asan_flags) $(third_party_flags_asan_raft)" link="$(CC) $(asan_flags)" \
		tests/unit/raft-hunks.sh consensus/raft-0.22.1.patch $(build) \
		-Wl,--start-group $(call parts_of,asan,$(test_libraries)) -Wl,--end-group -lcmocka

# Gate, takeover and incarnation, exhaustively within bounds, and each property refuted once (tests/model/README.md). Not part of `test-all`.
model:
	@third-party/setup.sh packages-model
	@tests/model/check $(build)/model

# Simulated clusters; tests/sim/run says what and how long.
test-sim: $(build)/eidolon-sim
	@tests/sim/run $(build)/eidolon-sim

include tests/sim/fast.mk

# Plants defects, each alone in a build of its own, two builds at a time, and expects the simulator to notice each. Not part of `test-all`.
sim-mutants: $(build)/eidolon-sim
	@compile="$(CC) $(host_flags) $(own_flags) $(own_flags_host)" \
		compile_raft="$(CC) $(host_flags) $(call third_party_flags_raft)" link="$(CC) $(host_flags)" \
		tests/sim/mutants $(build) $(call objects_of,host,$(simulator_sources))

# Static programs that tests put into worlds to check the processor.
processor_checks := $(patsubst tests/qemu/hardware/processor/%.c,$(build)/tests/processor/%, \
	$(wildcard tests/qemu/hardware/processor/*.c))
$(processor_checks): $(build)/tests/processor/%: tests/qemu/hardware/processor/%.c
	$(call say,CC,'$<')
	@mkdir -p $(@D)
	$(quiet)musl-gcc -std=c17 $(own_warnings) -D_GNU_SOURCE -O2 -static -s $< -o $@

test-qemu: $(products) $(processor_checks)
	@tests/qemu/run

# A cluster under KVM, inside an emulated Linux machine (tests/kvm/README.md).
test-kvm: $(products) $(processor_checks) $(build)/tests/linux-alone/strays
	@tests/kvm/run $(build)

# What takes minutes and more of its kind than `test` has.
write_prefixes := $(build)/asan/tests/unit/test_write_prefixes
every_sector_nodes := $(build)/asan/tests/unit/test_every_sector_nodes
long_test = PYTHONPATH=$$(python3 tests/support/search_path.py) python3 -B -m unittest
test-long: $(write_prefixes) $(every_sector_nodes) $(products)
	@EIDOLON_TEST_IMAGES=$(or $(IMAGES),100000) $(write_prefixes)
	@EIDOLON_TEST_SECTORS=1 $(every_sector_nodes)
	@EIDOLON_POWER_CUTS=$(or $(CUTS),50) tests/qemu/run PowerCut
	@EIDOLON_FAULTS=$(or $(FAULTS),100) tests/qemu/run test_system_faults again_and_again
	@EIDOLON_FAULTS=$(or $(FAULTS),100) $(long_test) servers_faults
	@EIDOLON_FAULTS=$(or $(FAULTS),10) $(long_test) python_faults
	@EIDOLON_KILLS=$(or $(FAULTS),30) EIDOLON_OUTAGES=5 tests/qemu/run test_tank
	@$(long_test) system_installs
	@$(long_test) screen_install
	@EIDOLON_FAULTS=$(or $(FAULTS),20) tests/qemu/run typing_survives
	@EIDOLON_REWINDS=$(or $(REWINDS),30) $(long_test) history_long
	@$(long_test) paging_proof
	@EIDOLON_FAULTS=$(or $(FAULTS),10) $(long_test) compose_proof
	@$(long_test) backup_proof
	@BUILD=$(abspath $(build)) tests/linux/run earlier_release

# tests/lint/run, with the flags of each variant. Clang does not know two of gcc's options.
lint_host_flags = $(own_flags) $(own_flags_host) $(lwip_flags_host) $(glib_flags) \
	-I$(build)/libeidolon/include
lint_guest_flags = $(own_flags) $(filter-out -mmemcpy-strategy=% -mmemset-strategy=%,$(guest_flags)) $(own_flags_guest)
lint_linux_flags = $(own_flags) $(filter-out -mmemcpy-strategy=% -mmemset-strategy=%,$(linux_flags)) $(own_flags_linux)
open62541 := libopen62541-1.4-dev
lint_example_flags = -Wall -Werror -isystem $(build)/third-party/programs/$(open62541)/usr/include
# All files, or FILES.
lint: $(headers_host) $(headers_guest) $(headers_linux) $(sodium_world_include)/sodium/version.h $(font_header)
	@third-party/setup.sh packages-lint
	@third-party/fetch.sh $(build) --program $(open62541)
	$(call say,LINT,'$(or $(FILES),all files)')
	@LINT_HOST_FLAGS='$(lint_host_flags)' LINT_GUEST_FLAGS='$(lint_guest_flags)' \
		LINT_LINUX_FLAGS='$(lint_linux_flags)' LINT_CPYTHON_FLAGS='$(call cpython_flags,$(cpython_default))' \
		LINT_EXAMPLE_FLAGS='$(lint_example_flags)' tests/lint/run $(FILES)
