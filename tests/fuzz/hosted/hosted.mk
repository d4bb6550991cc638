# The world inside the fuzzer (hosted.h): its sources compiled for the host, with the world's own headers.
# The variant `hosted` is under sanitizers; `hosted-lines` counts lines instead.

hosted_sources := $(sort $(wildcard objects/linux/*/*.c objects/network/*.c objects/network/*/*.c) \
	$(filter-out %/entropy.c %/hashes.c,$(wildcard objects/core/*.c)))
hosted_assembly := objects/core/start.S objects/linux/entry/entry.S objects/linux/memory/vdso_image.S
hosted_support := $(call objects_of,fuzz,$(sort $(wildcard tests/fuzz/hosted/*.[cS])))
hosted_targets := calls frames

# Comparisons are not traced: their operands differ from run to run, and inputs are generated.
hosted_common := -gline-tables-only -fno-omit-frame-pointer -mno-red-zone -fno-pie -ffunction-sections \
	$(call libc_include,world) -isystem objects/network/lwip -DLWIP_NO_CTYPE_H=1
# Programs and packets choose the alignment of their data, and x86-64 accepts any.
hosted_flags := -O1 $(hosted_common) $(sanitizers) -fno-sanitize=alignment,function \
	-fsanitize-address-use-after-return=never -fsanitize-coverage=inline-8bit-counters,pc-table
hosted-lines_flags := -O0 $(hosted_common) -fprofile-instr-generate -fcoverage-mapping

define hosted_variant
compiler_$(1) := $(CLANG)
headers_$(1) := $(headers_linux)
own_flags_$(1) := -w -isystem $(linux_include) -isystem $(sources_dir)/lwip/src/include \
	-include tests/fuzz/hosted/seams.h $(foreach name,malloc calloc realloc free abort,-D$(name)=hosted_$(name))
$(call variant_rules,$(1))
endef
$(foreach variant,hosted hosted-lines,$(eval $(call hosted_variant,$(variant))))
third_party_flags_hosted_lwip := -iquote . -include counting.h -include objects/network/lwip_hooks.h
$(eval $(call third_party_library,hosted,lwip,liblwip.a,$(lwip_files) $(lwip_ipv6_files)))
-include $(shell find $(build)/hosted $(build)/hosted-lines -name '*.d' 2>/dev/null)

# Only its variables are used. No instruction of it may reach the host's kernel.
hosted_assembled := $(patsubst %,$(build)/hosted/assembled/%.o,$(hosted_assembly))
$(hosted_assembled): $(build)/hosted/assembled/%.o: % $(build)/linux/vdso.so
	@mkdir -p $(@D)
	$(quiet)$(CC) -I. -Dsyscall=ud2 -MMD -MP -c $< -o $@

# The stand-ins tell the fuzzer nothing. Two of them handle poisoned memory.
$(hosted_support) $(hosted_targets:%=$(build)/fuzz/tests/fuzz/fuzz_%.c.o): private fuzz_flags := -O1 $(debug_flags) \
	-fno-omit-frame-pointer -isystem objects/network/lwip -isystem $(sources_dir)/lwip/src/include
flags_tests/fuzz/hosted/script.c.o := $(sanitizers) -fsanitize-address-use-after-return=never
flags_tests/fuzz/fuzz_frames.c.o := $(sanitizers)
$(build)/fuzz/tests/fuzz/fuzz_calls.c.o: tests/fuzz/calls.grammar

hosted_wraps := entry_go thread_switch_stacks frames_take frames_take_some \
	frames_take_near frames_take_content \
	$(addprefix hosted_,malloc calloc realloc free) heap_take heap_take_zeros heap_give_back \
	memp_malloc memp_free ethernet_input linux_shmget linux_semget linux_msgget
# Programs take the low addresses (places.h).
hosted_link := $(CLANG) $(sanitizers) -fsanitize=fuzzer -no-pie -Wl,-Ttext-segment=0x40000000 -Wl,--gc-sections \
	-Wl,-T,tests/fuzz/hosted/hosted.ld $(addprefix -Wl$(comma)--wrap=,$(hosted_wraps))
hosted_inputs := $(hosted_support) $(hosted_assembled) tests/fuzz/hosted/hosted.ld $(build)/hosted/liblwip.a \
	$(call objects_of,fuzz,tests/fuzz/support/fuzz.c tests/unit/support/check_failed.c)

hosted_programs := $(hosted_targets:%=$(build)/fuzz/tests/fuzz/fuzz_%)
$(hosted_programs): %: %.c.o $(call objects_of,hosted,$(hosted_sources)) $(hosted_inputs)
	$(call say,LD,'$@')
	$(quiet)$(hosted_link) $(filter %.o,$^) $(filter %.a,$^) -o $@

hosted_counting := $(hosted_targets:%=$(build)/hosted-lines/fuzz_%)
$(hosted_counting): $(build)/hosted-lines/%: $(build)/fuzz/tests/fuzz/%.c.o \
		$(call objects_of,hosted-lines,$(hosted_sources)) $(hosted_inputs)
	$(call say,LD,'$@')
	$(quiet)$(hosted_link) -fprofile-instr-generate $(filter %.o,$^) $(filter %.a,$^) -o $@

# The lines that the seeds reach, and the inputs that `make test-fuzz` and `make fuzz` have left.
.PHONY: fuzz-coverage fuzz-mutants
fuzz-coverage: $(hosted_counting)
	@tests/fuzz/coverage $(build)/fuzz-results $^

# Plants defects, each alone, and expects the fuzzers to find each. Not part of `test-all`.
fuzz-mutants: $(hosted_programs)
	@compile='$(call compile_of,hosted)' link='$(hosted_link)' \
		compile_lwip='$(CLANG) $(call third_party_flags_lwip) $(hosted_flags) $(third_party_flags_hosted_lwip)' \
		tests/fuzz/mutants $(build) \
		$(call objects_of,hosted,$(hosted_sources)) $(filter %.o %.a,$(hosted_inputs))
