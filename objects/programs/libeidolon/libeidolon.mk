# build/libeidolon/{include,lib}: the library as users get it. It is compiled against the pinned
# glibc, so one archive serves the workstation and Debian worlds.
# build/musl/lib{eidolon,jansson}.a: for our own static programs.

libeidolon_sources := $(sort $(wildcard objects/programs/libeidolon/*.c))
libeidolon_files := include/eidolon.h lib/libeidolon.a lib/pkgconfig/eidolon.pc
libeidolon := $(addprefix $(build)/libeidolon/,$(libeidolon_files))
musl_libraries := $(addprefix $(build)/musl/,libeidolon.a libjansson.a)

$(jansson_include)/jansson.h: $(sources_dir)/jansson.stamp
	@mkdir -p $(@D)
	@sed 's/@json_inline@/inline/; s/@json_have_[a-z_]*@/1/' \
		$(sources_dir)/jansson/src/jansson_config.h.in >$(@D)/jansson_config.h
	@touch $(@D)/jansson_private_config.h
	@cp $(sources_dir)/jansson/src/jansson.h $@

jansson_files := $(patsubst $(sources_dir)/%,%,$(sort $(wildcard $(sources_dir)/jansson/src/*.c)))
third_party_flags_jansson = -std=gnu99 -w -DNDEBUG -DUSE_URANDOM $(addprefix -DHAVE_,STDINT_H \
	UNISTD_H FCNTL_H ENDIAN_H SCHED_H SYS_TIME_H OPEN READ CLOSE GETPID GETTIMEOFDAY SCHED_YIELD \
	ATOMIC_BUILTINS)
$(eval $(call third_party_library,musl,jansson,libjansson.a,$(jansson_files)))
$(eval $(call archive_rule,$(build)/musl/libeidolon.a,$(call objects_of,musl,$(libeidolon_sources))))

# One object that exports only the public names. It is optimized as a whole, since calls are slow
# under emulation. It is compiled for the older C library, that of Python 3.11.
$(build)/libeidolon/lib/libeidolon.a: $(libeidolon_sources) $(wildcard objects/programs/libeidolon/*.h) \
		include/world/object_servers.h include/world/withdrawals.h \
		objects/programs/libeidolon/libeidolon.mk \
		$(jansson_include)/jansson.h $(sources_dir)/python3.11.stamp \
		$(linux_include)/stamp
	$(call say,CC,'objects/programs/libeidolon')
	@mkdir -p $(@D) $(build)/host
	$(quiet)$(CC) $(call cpython_flags,3.11) -D_GNU_SOURCE -isystem $(jansson_include) -O2 -fPIC -flto \
		-fno-semantic-interposition --param max-inline-insns-auto=60 -flto-partition=one \
		-r $(libeidolon_sources) -o $(build)/host/libeidolon.o
	$(quiet)$(CC) -O2 -fPIC -flto -flto-partition=one -flinker-output=nolto-rel \
		-r $(build)/host/libeidolon.o -o $(@D)/eidolon.o
	$(quiet)objcopy --wildcard --keep-global-symbol='eidolon_*' $(@D)/eidolon.o
	$(quiet)ar rcsD $@ $(@D)/eidolon.o && rm $(@D)/eidolon.o

$(build)/libeidolon/include/eidolon.h: objects/programs/libeidolon/eidolon.h
	@install -D -m 644 $< $@

$(build)/libeidolon/lib/pkgconfig/eidolon.pc: objects/programs/libeidolon/eidolon.pc.in include/release.h
	@mkdir -p $(@D)
	@sed 's/@RELEASE@/$(release)/' $< >$@

$(python_archives): $(libeidolon)
lint: $(build)/libeidolon/include/eidolon.h
