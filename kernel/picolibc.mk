# picolibc: the C library of the kernel (variant guest) and of the world (variant world), in build/VARIANT/libc.a.
# kernel/picolibc.h configures it. We supply sbrk, _exit and stdin, stdout, stderr.
#
# Of its thousand files only these are compiled, which kernel or world link. Who needs another function
# ("undefined reference") adds its file, and those that this one needs.

picolibc_source := picolibc/newlib
picolibc_files := $(addprefix $(picolibc_source)/,\
	$(patsubst %,libc/ctype/%.c,ctype_ tolower) \
	$(patsubst %,libc/errno/%.c,errno) \
	$(patsubst %,libc/machine/x86/%.c,memchr memcmp memmove strchr strlen) \
	$(patsubst %,libc/machine/x86/%.S,memcpy memset setjmp) \
	$(patsubst %,libc/signal/%.c,signal) \
	$(patsubst %,libc/stdlib/%.c,abort assert_func atoi malloc-calloc malloc-free \
		malloc-malloc malloc-memalign malloc-realloc) \
	$(patsubst %,libc/string/%.c,stpcpy strcat strcmp strcpy strcspn strncmp strncpy strnlen \
		strpbrk strrchr strspn strstr) \
	$(patsubst %,libc/tinystdio/%.c,dtoa_ryu dtox_engine filestrput fprintf ryu_log10 \
		ryu_pow5bits ryu_table snprintf sprintf strtol strtoul strtoull vfprintf vsnprintf) \
	$(patsubst %,libm/common/%.c,math_err_divzero math_err_invalid math_err_oflow \
		math_err_uflow math_inexact s_expm1 s_finite s_fpclassify s_isinf s_isnan s_log1p s_modf \
		s_nearbyint s_rint s_scalbn signgam) \
	$(patsubst %,libm/fenv/%.c,fe_dfl_env) \
	$(patsubst %,libm/machine/x86/%.c,fenv) \
	$(patsubst %,libm/math/%.c,k_cos k_rem_pio2 k_sin k_tan s_acos s_acosh s_asin s_asinh \
		s_atan s_atan2 s_atanh s_cos s_cosh s_erf s_fabs s_floor s_fmod s_frexp s_lgamma s_log10 \
		s_rem_pio2 s_sin s_sincos s_sinh s_sqrt s_tan s_tanh s_tgamma sr_lgamma))

third_party_flags_libc = -std=c18 -w -D_LIBC -D_FILE_OFFSET_BITS=64 \
	-frounding-math -fsignaling-nans \
	$(addprefix -I$(sources_dir)/$(picolibc_source)/,. libm/common libc/machine/x86 libc/tinystdio libc/locale)
# It must not call itself for what the compiler takes for a copy or a length.
third_party_flags_guest_libc := -fno-builtin
third_party_flags_world_libc := -fno-builtin

$(sources_dir)/libc.stamp: $(sources_dir)/picolibc.stamp
	@touch $@

define picolibc_headers
$(build)/$(1)/picolibc/include/picolibc.h: kernel/picolibc.h $(sources_dir)/picolibc.stamp
	@rm -rf $$(@D) && mkdir -p $$(@D)
	@cp -R $(sources_dir)/$(picolibc_source)/libc/include/. $$(@D)
	@cp $(sources_dir)/$(picolibc_source)/libc/tinystdio/{stdio,stdio-bufio}.h $$(@D)
	@cp $(sources_dir)/$(picolibc_source)/libc/machine/x86/machine/{fastmath,fenv}.h $$(@D)/machine
	@cp $$< $$@
endef

$(foreach variant,guest world,$(eval $(call picolibc_headers,$(variant))) \
	$(eval $(call third_party_library,$(variant),libc,libc.a,$(picolibc_files))))
