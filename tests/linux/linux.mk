# Tests of the Linux layer: its parts without a world, and programs in a world.

sftp_fuzzed := $(call objects_of,fuzz,$(addprefix objects/programs/file_server/,command_line.c attrs.c scp.c sftp.c system.c))
# Beside the host's C library Linux's headers leave the modes of files out.
$(sftp_fuzzed): private own_flags += '-DS_ISLNK(mode)=((mode) >> 12 == 012)'
$(build)/fuzz/tests/fuzz/fuzz_sftp: $(sftp_fuzzed) $(call objects_of,fuzz,objects/ssh/wire.c)

$(build)/fuzz/tests/fuzz/fuzz_stored_tree: $(call objects_of,fuzz, \
	cluster-sim/command/base/tar_head.c \
	$(addprefix cluster-sim/command/disks/,pax_writer.c stored_tree.c tree_archive.c))
$(addprefix $(build)/fuzz/tests/fuzz/fuzz_,tar stored_tree): $(call objects_of,fuzz,$(tree_sources))

# --- Tests: programs that say the same on Linux itself and in a world ----------------------------

# It checks the world's calls with the kernel's own code.
$(world_run): $(call objects_of,host,replicate/world/world_rules.c)

# A world that makes invalid calls, to show that. Linked like the small world of tests.mk.
refusals_elf := $(build)/tests/refusals.elf
far_window_elf := $(build)/tests/far_window.elf
$(refusals_elf): tests/world/refusals/world.c
$(far_window_elf): tests/qemu/hardware/far_window/world.c include/abi/paging.h
$(refusals_elf) $(far_window_elf): tests/two_programs/world.ld objects/world/note.S include/abi/abi.h objects/core/abi_calls.h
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

# Programs that try to exhaust or stall a world.
linux_programs += $(patsubst tests/linux/abuse/%.c,$(build)/tests/linux-abuse/%,$(wildcard tests/linux/abuse/*.c))
$(build)/tests/linux-abuse/%: tests/linux/abuse/%.c tests/linux/abuse/abuse.h
	$(call say,CC,'$<')
	@mkdir -p $(@D)
	$(quiet)$(CC) -std=gnu17 $(own_warnings) -D_GNU_SOURCE -O1 -static -pthread $< -o $@

linux_programs += $(build)/tests/saving_server
flags_tests/programs/saving_server.c.o := -Iobjects/programs/libeidolon
$(build)/tests/saving_server: $(call objects_of,musl,tests/programs/saving_server.c) $(musl_libraries)
	$(call say,LD,'$@')
	$(quiet)musl-gcc -static -s $^ -o $@

# ON=node: test-linux runs its programs on a QEMU node instead of under world_run.
ifneq ($(filter test-linux%,$(MAKECMDGOALS)),)
ifneq ($(filter-out node world_run,$(ON))$(word 2,$(ON)),)
$(error ON=$(ON): tests run on world_run or node)
endif
ifneq ($(CALLS),)
$(error CALLS is no longer an option: see SUITES in tests/linux/README.md)
endif
endif

.PHONY: test-linux-programs
linux_test_needs := $(build)/small.tar $(python_archives) $(linux_image) $(linux_moved) $(linux_next) $(linux_planted) $(world_run) $(linux_programs)
linux_test_needs += $(build)/relay
test-long: $(linux_test_needs)
test-qemu: $(linux_programs)

# Tests from Debian's packages, too (tests/linux/suites). SUITES= names some, and then the rest is
# left out. Each suite has its place, a node or world_run, whatever ON says.
.PHONY: test-linux-suites
test-linux: $(if $(SUITES),,test-linux-programs) test-linux-suites

ifeq ($(ON),node)
linux_suites := $(or $(SUITES),selftests stress)
test-linux-programs: all $(linux_programs)
	@BUILD=$(abspath $(build)) ON=node tests/qemu/run test_linux_programs
else
linux_suites := $(SUITES)
test-linux-programs: $(linux_test_needs)
	@BUILD=$(abspath $(build)) tests/linux/run
endif

test-linux-suites: all $(linux_image) $(world_run) $(python_archives)
	@third-party/setup.sh packages-suites
	@set -f; BUILD=$(abspath $(build)) tests/linux/suites/run $(linux_suites)
