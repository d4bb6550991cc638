# A node as a Linux process (README.md): the kernel's own objects, on this directory's hardware.

native_node := $(build)/native-node

# The kernel's files with privileged instructions are compiled again.
native_privileged := $(addprefix kernel/,epitaph.c probe.c user/isolation.c user/user.c \
	memory/world_memory.c)
native_joined := $(filter-out kernel/memory/memory.c $(native_privileged),$(joined_sources))
native_others := $(wildcard drivers/net/*.c drivers/disk/disk*.c) drivers/disk/gpt.c \
	drivers/nic/card.c $(addprefix kernel/,console.c cores/jobs.c user/isolation_choose.c libc.c \
	log.c main.c management.c platform.c random.c world_image.S)
native_hardware := $(call objects_of,host,$(wildcard tests/native/*.[cS] tests/native/*/*.c))

# The kernel's C library has no thread-local storage, and fs belongs to ring 3.
$(native_hardware): private host_flags += -fno-pie -fno-stack-protector -fcf-protection=none \
	-U_FORTIFY_SOURCE

$(build)/guest/native/%.c.o: %.c $(build)/guest/flags $(inputs_guest) | $(headers_guest)
	$(call say,CC,'$<  (native)')
	@mkdir -p $(@D)
	$(quiet)$(call compile_of,guest) -include tests/native/privileged.h $(anywhere) -MMD -MP \
		-c $< -o $@

$(build)/guest/native/joined.o: $(call objects_of,guest,$(native_joined))
	$(call say,LD,'$@')
	@mkdir -p $(@D)
	$(quiet)$(joined_pwd) $(CC) $(guest_flags) -g0 $(joined_options) \
		-flto-partition=one -flinker-output=nolto-rel -r $^ -o $@

# It follows kernel.elf, which it compares with the kernel that it is asked to run.
$(native_node): tests/native/native.ld $(native_hardware) $(build)/guest/native/joined.o \
		$(call objects_of,guest/native,$(native_privileged)) \
		$(call objects_of,guest,$(native_others)) $(kernel_libraries) $(build)/kernel.elf
	$(call say,LD,'$@')
	$(quiet)$(CC) -nostdlib -static -no-pie -Wl,--gc-sections,-z,noexecstack,--build-id=none \
		-Wl,--wrap=world_memory_page_protect,--wrap=world_memory_page_take_dirty -T $< \
		-Wl,--defsym=kernel_image_bytes=$$(size $(build)/kernel.elf | awk 'END { print $$4 }') \
		$(filter %.o,$^) -Wl,--start-group $(kernel_libraries) -Wl,--end-group -o $@

built-first test-qemu: $(native_node)
