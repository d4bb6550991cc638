# How test programs are built, and the goals that run tests and linters (docs/testing.md).

.PHONY: test test-all test-docs test-runners test-build test-unit test-modules test-world test-linux test-fuzz fuzz
.PHONY: test-web test-sim test-qemu test-kvm test-raft-hunks test-long model sim-mutants lint

test_sources := $(sort $(wildcard tests/unit/test_*.c tests/unit/*/test_*.c))
# The file tree has a function of a name that nodes have, too: only its own tests take what supports it.
test_support_sources := $(filter-out tests/unit/support/small_tree.c,$(sort $(wildcard tests/unit/support/*.c)))
fuzz_sources := $(sort $(wildcard tests/fuzz/fuzz_*.c))
fuzz_support_sources := $(sort $(wildcard tests/fuzz/support/*.c)) $(addprefix tests/unit/support/,fake_machine.c fake_source.c store_fill.c fake_acpi.c check_failed.c small_world.c)

include tests/linux/linux.mk
-include tests/native/native.mk

# A kernel with a small world of tests in the place of the one for Linux programs: it runs programs beside its own code, too.
programs_elf := $(build)/tests/two_programs.elf
programs_elf_flags := $(filter-out -mcmodel=kernel,$(freestanding_flags)) -mgeneral-regs-only $(world_code_model) -mno-red-zone
$(programs_elf): $(wildcard tests/two_programs/*.[chS] tests/two_programs/*.ld) include/abi.h objects/core/abi_calls.h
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

# For the tests of object links.
flags_objects/examples/ledger.c.o := -Iobjects/libeidolon
$(build)/tests/ledger: $(call objects_of,musl,objects/examples/ledger.c) $(musl_libraries)
	$(call say,LD,'$@')
	@mkdir -p $(@D)
	$(quiet)musl-gcc -static -s $^ -o $@
test-qemu: $(build)/tests/ledger

# The world without a kernel: it runs as a Linux process.
$(world_run): $(call objects_of,host,$(sort $(wildcard tests/world/*.c)))
	$(call say,LD,'$@')
	$(quiet)$(CC) $(host_flags) $^ -lslirp -o $@

test-world: $(linux_image) $(world_run) $(python_archive) $(build)/small.tar
	@BUILD=$(abspath $(build)) tests/world/run

# All programs stand in one folder, whichever subfolder has their source.
test_program_of = $(patsubst %.c,$(build)/asan/tests/unit/%,$(notdir $(1)))
test_programs := $(call test_program_of,$(test_sources))
$(foreach source,$(test_sources), \
	$(eval $(call test_program_of,$(source)): $(call objects_of,asan,$(source))))
# What tests share is a library too: a test that stands in for a module links without those who use the real one.
test_libraries := $(addprefix $(build)/asan/,libsupport.a libportable.a libraft.a libsodium.a)

$(eval $(call archive_rule,$(build)/asan/libportable.a,$(call objects_of,asan,$(portable_sources))))
$(eval $(call archive_rule,$(build)/asan/libsupport.a,$(call objects_of,asan,$(test_support_sources))))

$(test_programs): $(test_libraries)
	$(call say,LD,'$@')
	$(quiet)$(CC) $(asan_flags) $(filter %.o,$^) -Wl,--start-group $(filter %.a,$^) -Wl,--end-group $(test_uses) -lcmocka -o $@

$(build)/asan/tests/unit/test_encrypted_file: test_uses := -lzstd
$(build)/asan/tests/unit/test_repository: test_uses := -lzstd -Wl,--wrap=write,--wrap=fsync \
	-Wl,--wrap=rename,--wrap=unlink,--wrap=mkdir,--wrap=crypto_pwhash_argon2id
$(build)/asan/tests/unit/test_repository: $(call objects_of,asan, \
	$(filter cluster-sim/command/repository/%,$(command_sources)) \
	$(patsubst %,cluster-sim/command/%.c,disks/encrypted_file base/amount base/file base/progress))
$(build)/asan/tests/unit/test_tar_write: test_uses := -larchive
$(build)/asan/tests/unit/test_tar_write: $(call objects_of,asan, \
	$(patsubst %,cluster-sim/command/%.c,client/tar_write base/file base/outcome))

# The command's reader of disks beside whole nodes: each has registers for a world's birth, and neither runs any.
$(addprefix $(build)/asan/tests/unit/test_,stopped_rewind page_rescue): $(call objects_of,asan, \
	cluster-sim/command/disks/disk_knowledge.c \
	cluster-sim/command/disks/page_rescue.c \
	cluster-sim/command/disks/page_view.c \
	cluster-sim/command/disks/store_file.c)
$(build)/asan/tests/unit/test_page_rescue: test_uses := -Wl,--wrap=log_open
$(build)/asan/tests/unit/test_lookahead: test_uses := -Wl,--wrap=fake_machine_init
$(build)/asan/tests/unit/test_disk_cache: $(call objects_of,asan, \
	cluster-sim/command/state/disk_cache.c)
$(build)/asan/tests/unit/test_selfcheck_judging: $(call objects_of,asan, \
	cluster-sim/command/verbs/check/measurements.c)
$(build)/asan/tests/unit/test_page_view: $(call objects_of,asan, \
	cluster-sim/command/disks/page_view.c)

$(build)/asan/tests/unit/test_ymm: $(call objects_of,asan,tests/unit/kernel/ymm_round_trip.S)
$(build)/asan/tests/unit/test_card_link: $(build)/asan/tests/unit/support/fake_board.c.o

# Two boards stand in for the same functions: each test names its own.
$(addprefix $(build)/asan/tests/unit/test_virtio_,blk net scsi): $(build)/asan/tests/unit/support/fake_virtio.c.o
$(addprefix $(build)/asan/tests/unit/test_,ahci disk intel nvme): $(build)/asan/tests/unit/support/fake_board.c.o
$(build)/asan/tests/unit/test_disk_select: $(call objects_of,asan, \
	tests/unit/support/fake_board.c cluster-sim/command/media/partition_table.c)
$(build)/asan/tests/unit/test_intel: $(build)/asan/libdpdk.a \
	$(call objects_of,asan,drivers/dpdk.c $(dpdk_users))

# The kernel's network, once for each of five nodes (tests/unit/drivers/net_stack.h).
net_stack_objects := $(call objects_of,asan,tests/unit/drivers/net_stack.c drivers/net/net.c \
	$(wildcard $(patsubst %,drivers/net/%.c,link* owner_* address_claim interface node_*)))
net_stacks := $(patsubst %,$(build)/asan/tests/unit/drivers/net_stack_%.o,1 2 3 4 5)
$(net_stack_objects): private own_flags_asan += \
	-isystem $(sources_dir)/lwip/src/include -I$(lwip_options_guest)
$(net_stack_objects): $(inputs_guest) | $(sources_dir)/lwip.stamp
$(net_stacks): $(net_stack_objects) $(build)/asan/liblwip.a
	$(quiet)$(LD) -r $^ -o $@ && objcopy --wildcard --localize-symbol='*' $@
$(build)/asan/tests/unit/test_paths: $(net_stacks) \
	$(call objects_of,asan,tests/unit/drivers/path_cluster.c)

# The same once, with its symbols, under a model of the LAN.
lan_objects := $(call objects_of,asan,$(addprefix tests/unit/drivers/,lan.c test_owner_port.c))
$(lan_objects): private own_flags_asan += \
	-isystem $(sources_dir)/lwip/src/include -I$(lwip_options_guest)
$(lan_objects): $(inputs_guest) | $(sources_dir)/lwip.stamp
$(addprefix $(build)/asan/tests/unit/test_,owner_port owner_address net_peers): \
	$(firstword $(lan_objects)) \
	$(net_stack_objects) $(build)/asan/liblwip.a

# Both sides of the catch-up share stand-ins, which the library would give to programs that use the real modules.
$(addprefix $(build)/asan/tests/unit/test_catchup_,giver taker): $(build)/asan/tests/unit/replicate/catchup_pair.c.o

# Programs beside a world's own code: the kernel's part of it, over a world that stands in for a node.
programs_parts := tests/unit/kernel/programs_world.c $(programs_sources)
lending_parts := tests/unit/kernel/programs_cores.c $(lending_sources) $(programs_parts)
$(build)/asan/tests/unit/test_core_lending: $(call objects_of,asan,$(lending_parts))
$(build)/asan/tests/unit/test_programs: $(call objects_of,asan,$(programs_parts))
$(build)/asan/tests/unit/test_programs_paging: $(call objects_of,asan,$(programs_parts))
$(build)/asan/tests/unit/test_space: $(call objects_of,asan,kernel/space_check.c \
	kernel/space_pins.c)
$(build)/asan/tests/unit/test_world_memory: $(call objects_of,asan, \
	$(addprefix kernel/,frame_pool.c own_tables.c space.c space_check.c space_pins.c))
$(build)/fuzz/tests/fuzz/fuzz_installer: $(build)/fuzz/tests/unit/support/fake_installer.c.o
$(build)/fuzz/tests/fuzz/fuzz_programs: $(call objects_of,fuzz,$(lending_parts))

# Memory of Linux programs in a world, with a piece of the test as the world's heap.
$(build)/asan/tests/unit/test_linux_memory: $(call objects_of,asan, \
	$(addprefix objects/linux/memory/,fork.c frame_locks.c frames.c mappings.c page_fault.c \
		regions.c region_slab.c space.c sweep.c tables.c writable_code.c zone.c) \
	objects/linux/process/shortage.c)
$(build)/asan/tests/unit/test_program_memory: $(build)/asan/objects/linux/memory/program_memory.c.o
$(build)/asan/tests/unit/test_dirtying: $(call objects_of,asan,objects/linux/process/dirtying.c)

$(build)/asan/tests/unit/test_relay: $(call objects_of,asan, \
	$(addprefix objects/programs/relay/,buffer.c message.c stream.c))
$(build)/asan/tests/unit/test_relay: test_uses := -ljansson

# What a user types.
$(build)/asan/tests/unit/test_arguments: $(call objects_of,asan, \
	cluster-sim/command/base/amount.c \
	cluster-sim/command/base/arguments.c \
	cluster-sim/command/base/file.c \
	cluster-sim/command/base/outcome.c)

# The Compose reader. Its fuzzer has a file_load of its own.
compose_reader := $(filter cluster-sim/command/compose_file/%,$(command_sources)) \
	$(addprefix cluster-sim/command/base/,names.c plain.c)
compose_tests := $(addprefix $(build)/asan/tests/unit/test_compose_,keys merge syntax)
$(compose_tests): $(call objects_of,asan,$(compose_reader) cluster-sim/command/base/file.c)
$(build)/fuzz/tests/fuzz/fuzz_compose: $(call objects_of,fuzz,$(compose_reader))
$(compose_tests) $(build)/fuzz/tests/fuzz/fuzz_compose: test_uses := -ljansson -lyaml
$(build)/asan/tests/unit/test_log_cursor: $(call objects_of,asan, \
	cluster-sim/command/nodes/log_cursor.c cluster-sim/command/verbs/compose/cli/log_time.c)
$(build)/asan/tests/unit/test_compose_identity: \
	$(call objects_of,asan,cluster-sim/command/verbs/compose/identity.c)
$(build)/asan/tests/unit/test_compose_identity: test_uses := -ljansson

# The DNS server of containers.
$(build)/fuzz/tests/fuzz/fuzz_dns: $(call objects_of,fuzz, \
	objects/programs/container/network/dns.c)
$(build)/asan/tests/unit/test_container_dns: $(call objects_of,asan, \
	$(addprefix objects/programs/container/network/,dns.c resolver.c))

# Files and volumes of containers.
$(build)/asan/tests/unit/test_file_stream: test_uses := -larchive
$(build)/asan/tests/unit/test_file_stream: $(call objects_of,asan, \
	$(wildcard objects/programs/file_stream/*.c) cluster-sim/command/verbs/compose/data/tar.c \
	$(addprefix cluster-sim/command/base/,amount.c file.c outcome.c progress.c))
$(build)/fuzz/tests/fuzz/fuzz_file_stream: \
	$(call objects_of,fuzz,objects/programs/file_stream/stream.c)

# libeidolon. The test chooses callers' user IDs; the fuzzer has no sockets, and knows the secrets.
$(build)/asan/tests/unit/test_libeidolon: \
	$(call objects_of,asan,$(libeidolon_sources) tests/unit/objects/object_servers.c)
$(build)/asan/tests/unit/test_libeidolon: \
	test_uses := -ljansson -Wl,--wrap=socket_peer,--wrap=deadline_after
$(build)/fuzz/tests/fuzz/fuzz_rpc: $(call objects_of,fuzz, \
	$(patsubst %,objects/libeidolon/%.c,buffer decode dispatch encode error registry token))
$(build)/fuzz/tests/fuzz/fuzz_rpc: test_uses := -ljansson -Wl,--wrap=getentropy

# Which moment a user means, and what a node tells of them.
$(build)/asan/tests/unit/test_past: $(call objects_of,asan, \
	cluster-sim/command/verbs/history/past.c \
	cluster-sim/command/base/timestamp.c \
	cluster-sim/command/base/when.c \
	cluster-sim/command/base/file.c)

$(build)/asan/tests/unit/test_member_plan: $(call objects_of,asan, \
	$(patsubst %,cluster-sim/command/%.c,verbs/members/plan state/hosts base/file base/outcome))

$(build)/asan/tests/unit/test_start_progress: $(call objects_of,asan, \
	cluster-sim/command/verbs/start_progress.c)

# What an old world tells, from texts.
$(build)/asan/tests/unit/test_migration_words: $(call objects_of,asan, \
	cluster-sim/command/legacy/migration_words.c \
	cluster-sim/command/base/file.c)

# What `status` says of each state, from structs.
status_judgement := \
	cluster-sim/command/nodes/status_behind.c \
	cluster-sim/command/nodes/status_judge.c \
	cluster-sim/command/nodes/status_roster.c \
	cluster-sim/command/nodes/status_store.c \
	cluster-sim/command/base/amount.c \
	cluster-sim/command/base/file.c
$(build)/asan/tests/unit/test_status_behind: $(call objects_of,asan,$(status_judgement))
$(build)/asan/tests/unit/test_status_storage: $(call objects_of,asan,$(status_judgement) \
	cluster-sim/command/status/status_storage.c \
	$(addprefix cluster-sim/command/base/,json.c timestamp.c names.c outcome.c))
$(build)/asan/tests/unit/test_status_conditions: $(call objects_of,asan,$(status_judgement) \
	cluster-sim/command/status/status_conditions.c cluster-sim/command/state/host_space.c \
	$(addprefix cluster-sim/command/base/,json.c timestamp.c names.c outcome.c))
$(addprefix $(build)/asan/tests/unit/test_status_,storage conditions): test_uses := -ljansson
$(build)/asan/tests/unit/test_status_advice: $(call objects_of,asan,$(status_judgement) \
	cluster-sim/command/status/status_advice.c \
	cluster-sim/command/state/hosts.c \
	cluster-sim/command/state/placement.c \
	cluster-sim/command/base/outcome.c)
$(build)/asan/tests/unit/test_member_text: $(call objects_of,asan, \
	$(addprefix cluster-sim/command/state/,member_lines.c member_settings.c hosts.c) \
	$(addprefix cluster-sim/command/base/,file.c outcome.c))

# What happened to a node, from its files.
$(build)/asan/tests/unit/test_ready_cache: $(call objects_of,asan, \
	cluster-sim/command/rootfs/boot/ready_cache.c \
	cluster-sim/command/base/user_cache.c \
	cluster-sim/command/base/file.c \
	cluster-sim/command/base/outcome.c)
$(build)/asan/tests/unit/test_event_file: $(call objects_of,asan, \
	cluster-sim/command/state/event_file.c \
	cluster-sim/command/state/log_rotation.c \
	cluster-sim/command/base/outcome.c \
	cluster-sim/command/base/file.c)

# Both ends of the owner's connection to an agent, on real sockets.
$(build)/asan/tests/unit/test_agent_link: $(call objects_of,asan, \
	cluster-sim/command/network/agent_link.c \
	cluster-sim/command/agent/owner_listener.c \
	cluster-sim/command/base/file.c)
$(build)/asan/tests/unit/test_owner_client: $(call objects_of,asan, \
	$(patsubst %,cluster-sim/command/%.c,network/owner_client nodes/host_disk \
	agent/owner_listener base/file))
$(build)/asan/tests/unit/test_owner_client: test_uses := -Wl,--wrap=poll,--wrap=channel_open
$(build)/fuzz/tests/fuzz/fuzz_owner: $(call objects_of,fuzz,tests/unit/support/owner_rig.c)

# Container images without a world, for tests/qemu/compose/test_container_images.py.
built-first: $(build)/tests/image_tool
test-qemu: $(build)/tests/image_tool
$(build)/tests/image_tool: $(call objects_of,asan,tests/qemu/support/image_tool.c \
	$(wildcard cluster-sim/command/rootfs/image/*.c) cluster-sim/command/base/tar_head.c \
	$(addprefix cluster-sim/command/rootfs/,container.c layers.c scratch.c system_file.c) \
	$(addprefix cluster-sim/command/base/,amount.c file.c outcome.c progress.c user_cache.c) \
	$(addprefix objects/programs/container/,index_reader.c rootfs.c)) $(build)/host/libsodium.a
	$(call say,LD,'$@')
	@mkdir -p $(@D)
	$(quiet)$(CC) $(asan_flags) $^ -larchive -ljansson -o $@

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
	$(quiet)$(CC) $(host_flags) $^ -lslirp -lzstd -larchive -ljansson -lyaml -o $@

# A port forward, with the command's lwIP.
flags_tests/unit/command/test_connection.c.o = $(lwip_flags_host)
$(build)/asan/tests/unit/test_connection: $(build)/host/liblwip.a $(call objects_of,asan, \
	$(lwip_users) \
	cluster-sim/command/state/hosts.c \
	cluster-sim/command/base/outcome.c \
	cluster-sim/command/state/placement.c \
	cluster-sim/command/base/file.c)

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

include tests/fuzz/hosted/hosted.mk

$(filter-out $(hosted_programs),$(fuzz_programs)): $(build)/fuzz/%: $(build)/fuzz/%.c.o $(fuzz_libraries)
	$(call say,LD,'$@')
	$(quiet)$(CLANG) $(fuzz_flags) -fsanitize=fuzzer $(addprefix -Wl$(comma)--wrap=,$(fuzz_wraps)) $(filter %.o,$^) -Wl,--start-group $(filter %.a,$^) -Wl,--end-group $(test_uses) -o $@

# Stages that mostly wait, and those that compute beside them. ALSO=lint adds the linters.
waiting_stages = test-qemu test-world test-linux-programs test-web
computing_stages = $(ALSO) test-docs test-runners test-build test-fuzz test-sim test-modules

# The core, and the areas of tests/areas that AREAS names.
test: export EIDOLON_TEST_AREAS = core $(AREAS)
test-all: export EIDOLON_TEST_AREAS = all
test test-all:
	@third-party/setup.sh
	@third-party/setup.sh packages-test
	@$(whole_make) built-first
	+@tests/runners/stages '$(whole_make)' $(waiting_stages) -- $(computing_stages)

# What several stages need: no two of them build the same file.
.PHONY: built-first
built-first: all $(world_run) $(python_archive) $(linux_programs) $(patsubst %,$(build)/host/lib%.a,hashes kem bearssl http)
# A test runs `make install`.
built-first: $(from_help) $(build)/packaging/copyright

# The page in a real Chromium, against tests/web/server.py and against a world with a system.
test-web: $(page) $(addprefix $(build)/,linux.elf small.tar python.tar world_run)
	@third-party/setup.sh packages-test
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
raft_patch_programs := $(filter $(build)/asan/tests/unit/test_raft_patch_%,$(test_programs))
test-raft-hunks: $(raft_patch_programs)
	@compile="$(CC) $(call third_party_flags_raft) $(asan_flags) $(third_party_flags_asan_raft)" link="$(CC) $(asan_flags)" \
		tests/unit/raft-hunks.sh consensus/raft-0.22.1.patch $(build) \
		-Wl,--start-group $(test_libraries) -Wl,--end-group -lcmocka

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

# A cluster under KVM, inside an emulated Linux machine (tests/kvm/README.md). Not part of `test-all`.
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
	@$(long_test) migration_long
	@$(long_test) minor_releases
	@$(long_test) paging_proof
	@EIDOLON_FAULTS=$(or $(FAULTS),10) $(long_test) compose_proof
	@$(long_test) backup_proof
	@BUILD=$(abspath $(build)) tests/linux/run earlier_release

# tests/lint/run, with the flags of each variant. Clang does not know two of gcc's options.
lint_host_flags = $(own_flags) $(own_flags_host) $(lwip_flags_host) -I$(build)/libeidolon/include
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
		LINT_LINUX_FLAGS='$(lint_linux_flags)' LINT_CPYTHON_FLAGS='$(cpython_flags)' \
		LINT_EXAMPLE_FLAGS='$(lint_example_flags)' tests/lint/run $(FILES)
