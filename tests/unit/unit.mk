# The unit test programs. Each is built in two variants: `asan` under sanitizers, and `unit` for the
# quick set. That one compiles little, as it links the objects that the product's build has made.

unit_variants := unit asan
test_sources := $(sort $(wildcard tests/unit/test_*.c tests/unit/*/test_*.c))
# The file tree has a function of a name that nodes have, too: only its own tests take what supports it.
test_support_sources := $(filter-out tests/unit/support/small_tree.c, \
	$(sort $(wildcard tests/unit/support/*.c)))

# A part is a source, or the name of a library. Others' cryptography is never under sanitizers.
host_parts_asan := libsodium.a libkem.a libbearssl.a libhashes.a
host_parts_unit := $(host_parts_asan) libportable.a libraft.a libhttp.a $(command_sources) \
	$(portable_sources) $(programs_sources) $(lending_sources)
# parts_of VARIANT,PARTS: their files, in the same order. A path in $(build) stands for itself.
parts_of = $(foreach part,$(2),$(or $(filter $(build)/%,$(part)),$(call part_of,$(1),$(part))))
part_of = $(build)/$(if $(filter $(2),$(host_parts_$(1))),host,$(1))/$(2)$(if $(filter %.a,$(2)),,.o)
# unit_objects SOURCES: in both variants.
unit_objects = $(foreach variant,$(unit_variants),$(call objects_of,$(variant),$(1)))
# programs_of VARIANT,SOURCES: all programs stand in one directory, wherever the source is.
programs_of = $(patsubst %.c,$(build)/$(1)/tests/unit/%,$(notdir $(2)))

# unit_test NAMES,PARTS[,LINK_FLAGS]: what the programs test_NAME link besides their own source.
unit_test = $(foreach variant,$(unit_variants), \
	$(foreach program,$(addprefix $(build)/$(variant)/tests/unit/test_,$(1)), \
		$(eval $(program): $(call parts_of,$(variant),$(2))) \
		$(if $(3),$(eval $(program): test_uses += $(3)))))
# wrap FUNCTIONS: link flags.
wrap = $(addprefix -Wl$(comma)--wrap=,$(1))
in_command = $(patsubst %,cluster-sim/command/%.c,$(1))

$(foreach source,$(test_sources),$(call unit_test,$(patsubst test_%.c,%,$(notdir $(source))),$(source)))
# What tests share is a library too: a test that stands in for a module links without those who use the real one.
test_libraries := libsupport.a libportable.a libraft.a libsodium.a
$(eval $(call archive_rule,$(build)/asan/libportable.a,$(call objects_of,asan,$(portable_sources))))

define unit_rules
$(call archive_rule,$(build)/$(1)/libsupport.a,$(call objects_of,$(1),$(test_support_sources)))

$(call programs_of,$(1),$(test_sources)): $(call parts_of,$(1),$(test_libraries))
	$$(call say,LD,'$$@')
	$$(quiet)$$(CC) $$($(1)_flags) $$(link_flags_$(1)) $$(filter %.o,$$^) \
		-Wl,--start-group $$(filter %.a,$$^) -Wl,--end-group $$(test_uses) -lglib-2.0 -lcmocka -o $$@
endef
# Copying the product's debug information would take most of a link's time.
link_flags_unit := -Wl,--strip-debug
$(foreach variant,$(unit_variants),$(eval $(call unit_rules,$(variant))))

# --- Which programs run ---------------------------------------------------------------------------

# A line `/* Set: slow. */` or `/* Set: release. */` in its source is a program's mark. The slow set
# also repeats the quick one, under sanitizers.
marked_sources = $(shell grep -l -x '/\* Set: $(1)\. \*/' $(test_sources))
test_sources_release = $(call marked_sources,release)
test_sources_slow = $(filter-out $(test_sources_release),$(test_sources))
test_sources_quick = $(filter-out $(call marked_sources,slow),$(test_sources_slow))
unit_variant := $(if $(only_quick),unit,asan)
test_programs := $(call programs_of,$(unit_variant), \
	$(sort $(foreach set,$(wanted_sets),$(test_sources_$(set)))))

# --- The command ----------------------------------------------------------------------------------

$(call unit_test,encrypted_file,,-lzstd)
$(call unit_test,repository,$(filter cluster-sim/command/backup/repository/%,$(command_sources)) \
	$(call in_command,disks/encrypted_file base/amount base/file base/progress), \
	-lzstd $(call wrap,write fsync rename unlink mkdir crypto_pwhash_argon2id))
$(call unit_test,tar_write,$(call in_command,client/tar_write base/file base/outcome) \
	objects/programs/file_stream/walk.c,-larchive)

# The command's reader of disks beside whole nodes: each has registers for a world's birth, and neither runs any.
$(call unit_test,stopped_rewind page_rescue, \
	$(call in_command,$(addprefix disks/,disk_knowledge page_rescue page_view store_file)))
$(call unit_test,page_rescue,,$(call wrap,log_open))
$(call unit_test,system_marks,$(call in_command,rootfs/boot/system_marks base/tar_head))
$(call unit_test,disk_cache,$(call in_command,state/disk_cache))
$(call unit_test,selfcheck_judging,$(call in_command,install/check/measurements))
$(call unit_test,page_view,$(call in_command,disks/page_view))
$(call unit_test,child,$(call in_command,base/child base/file))
$(call unit_objects,tests/unit/command/test_file.c): private own_flags += $(glib_flags)

# What a user types.
$(call unit_test,arguments,$(call in_command,base/amount base/arguments base/file \
	base/nearest base/outcome))

compose_reader := $(filter cluster-sim/command/compose/file/%,$(command_sources)) \
	$(call in_command,base/names base/nearest base/plain)
$(call unit_test,compose_keys compose_merge compose_syntax, \
	$(compose_reader) $(call in_command,base/file),-ljansson -lyaml)
$(call unit_test,log_cursor,$(call in_command,nodes/log_cursor compose/cli/log_time))
$(call unit_test,compose_identity,$(call in_command,compose/identity),-ljansson)

# Files and volumes of containers.
$(call unit_test,file_stream,$(wildcard objects/programs/file_stream/*.c) \
	$(call in_command,compose/data/tar base/amount base/file base/outcome base/progress), \
	-larchive)

# Which moment a user means, and what a node tells of them.
$(call unit_test,past,$(call in_command,history/past base/amount base/timestamp \
	base/when base/file))

$(call unit_test,member_plan,$(call in_command,fleet/members/plan state/hosts base/file base/outcome))
$(call unit_test,member_text, \
	$(call in_command,state/member_lines state/member_settings state/hosts base/file base/outcome))
$(call unit_test,start_progress,$(call in_command,cluster/start_progress))

# What `status` says of each state, from structs.
$(call unit_test,$(addprefix status_,advice behind conditions leaders storage), \
	$(call in_command,$(addprefix nodes/status/,behind judge leaders roster store) base/amount \
	base/file))
$(call unit_test,status_conditions status_storage, \
	$(call in_command,base/json base/timestamp base/names base/outcome),-ljansson)
$(call unit_test,status_storage,$(call in_command,nodes/status/answer status/status_storage))
$(call unit_test,status_conditions, \
	$(call in_command,status/status_conditions status/status_control state/host_space \
	state/node_identity))
$(call unit_test,status_advice, \
	$(call in_command,status/status_advice state/hosts state/placement base/outcome))

# What happened to a node, from its files.
$(call unit_test,ready_cache, \
	$(call in_command,rootfs/boot/ready_cache base/user_cache base/file base/outcome))
$(call unit_test,event_file, \
	$(call in_command,state/event_file state/log_rotation base/outcome base/file))

# Both ends of the owner's connection to an agent, on real sockets.
$(call unit_test,agent_link,$(call in_command,network/agent_link agent/owner_listener base/file))
$(call unit_test,owner_client, \
	$(call in_command,network/owner_client nodes/hosts/disk agent/owner_listener base/file), \
	$(call wrap,poll channel_open))

# A port forward, with the command's lwIP.
flags_tests/unit/command/test_connection.c.o = $(lwip_flags_host)
$(call unit_test,connection,$(build)/host/liblwip.a $(lwip_users) \
	$(call in_command,state/hosts base/outcome state/placement base/file))

# --- Drivers --------------------------------------------------------------------------------------

# Two boards stand in for the same functions: each test names its own.
$(call unit_test,virtio_blk virtio_net virtio_scsi,tests/unit/support/fake_virtio.c)
$(call unit_test,ahci card_link disk disk_select intel nvme,tests/unit/support/fake_board.c)
$(call unit_test,disk_select,$(call in_command,install/media/partition_table))
$(call unit_test,intel,libdpdk.a drivers/dpdk.c $(dpdk_users))
$(call unit_objects,tests/unit/drivers/test_display.c): $(font_header)
$(call unit_test,world_port,$(patsubst %,drivers/net/%.c, \
	world_port world_groups world_ipv6 world_vlan ip_fragments node_macs segment_size tcp_reset))

# The kernel's network, once for each of five nodes (tests/unit/drivers/net_stack.h).
net_stack_sources := tests/unit/drivers/net_stack.c drivers/net/net.c \
	$(wildcard $(patsubst %,drivers/net/%.c,link* owner_* address_claim interface node_*))
net_stacks := $(addprefix tests/unit/drivers/net_stack_,1 2 3 4 5)
$(foreach variant,$(unit_variants),$(eval $(call objects_of,$(variant),$(net_stacks)): \
	$(call parts_of,$(variant),$(net_stack_sources) liblwip.a)))
$(call unit_objects,$(net_stacks)):
	$(quiet)$(LD) -r $^ -o $@ && objcopy --wildcard --localize-symbol='*' $@
$(call unit_test,paths,$(net_stacks) tests/unit/drivers/path_cluster.c)

# The same once, with its symbols, under a model of the LAN.
$(call unit_test,owner_port owner_address net_peers, \
	tests/unit/drivers/lan.c $(net_stack_sources) liblwip.a)

guest_lwip_users := $(call unit_objects, \
	$(net_stack_sources) $(addprefix tests/unit/drivers/,lan.c test_owner_port.c))
$(guest_lwip_users): private own_flags += \
	-isystem $(sources_dir)/lwip/src/include -I$(lwip_options_guest)
$(guest_lwip_users): $(inputs_guest) | $(sources_dir)/lwip.stamp

# --- The kernel and replication -------------------------------------------------------------------

$(call unit_test,lookahead,,$(call wrap,fake_machine_init))
$(call unit_test,ymm,tests/unit/kernel/ymm_round_trip.S)

# Both sides of the catch-up share stand-ins, which the library would give to programs that use the real modules.
$(call unit_test,catchup_giver catchup_taker,tests/unit/replicate/catchup_pair.c)

# Programs beside a world's own code: the kernel's part of it, over a world that stands in for a node.
programs_parts := tests/unit/kernel/programs_world.c $(programs_sources)
lending_parts := tests/unit/kernel/programs_cores.c $(lending_sources) $(programs_parts)
$(call unit_test,core_lending,$(lending_parts))
$(call unit_test,programs programs_paging,$(programs_parts))
$(call unit_test,space,kernel/memory/space_check.c kernel/memory/space_pins.c kernel/memory/space_writers.c)
$(call unit_test,world_memory, \
	$(addprefix kernel/memory/,frame_pool.c own_tables.c space.c space_check.c space_pins.c \
		space_writers.c))

# --- Parts of the world, without a world ----------------------------------------------------------

$(call unit_test,state,objects/core/state.c)
$(call unit_test,screen,objects/session/screen.c objects/session/picture.c libvterm.a)
$(call unit_test,web,$(web_protocol_sources) libhttp.a libhashes.a)

$(call unit_test,ssh_login ssh_channels,$(ssh_engine_sources) $(ssh_engine_libraries))
$(call unit_test,kem,objects/ssh/kem.c libkem.a)
$(call unit_test,signature authorized_line,objects/ssh/signature.c objects/ssh/wire.c libbearssl.a)
$(call unit_test,authorized_line,objects/ssh/authorized_line.c)
$(call unit_test,cipher,objects/ssh/cipher.c objects/ssh/wire.c libbearssl.a)

tree_sources := $(addprefix objects/linux/files/,acl.c xattr.c directory.c inode.c pages.c tree.c) \
	$(addprefix objects/world/tar/,tar_format.c tar_members.c tar_reader.c) \
	objects/linux/mounts/mount.c objects/linux/mounts/volume.c tests/unit/support/small_tree.c
# The host's C library has the modes of files in a header of its own.
$(call unit_objects,$(tree_sources)) $(call objects_of,fuzz,$(tree_sources)): \
	private own_flags += -include sys/stat.h
$(call unit_test,file_tree tar_reader,$(tree_sources))
$(call unit_test,tar_reader,,$(call wrap,malloc calloc))

# Memory of Linux programs in a world, with a piece of the test as the world's heap.
$(call unit_test,linux_memory,objects/linux/process/shortage.c \
	$(addprefix objects/linux/memory/,fork.c frame_locks.c frames.c mappings.c page_fault.c \
		regions.c region_slab.c space.c sweep.c tables.c writable_code.c zone.c))
$(call unit_test,program_memory,objects/linux/memory/program_memory.c)
$(call unit_test,shortage,objects/linux/process/shortage.c)
$(call unit_test,dirtying,objects/linux/process/dirtying.c)

$(call unit_test,relay,$(addprefix objects/programs/relay/,buffer.c message.c stream.c),-ljansson)
$(call unit_test,container_dns,$(addprefix objects/programs/container/network/,dns.c resolver.c))

# The test chooses callers' user IDs.
$(call unit_test,libeidolon,$(libeidolon_sources) tests/unit/objects/object_servers.c, \
	-ljansson $(call wrap,socket_peer deadline_after))
