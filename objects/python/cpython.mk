# build/python.tar: the world's Python, as files below /usr/lib/eidolon/python. Its interpreter is
# Debian's static library with our sources around it (README.md).

cpython_version := 3.11
# Debian's packages, unpacked. Of this machine only the compiler is used.
cpython_root := $(abspath $(sources_dir))/python
cpython_stamp := $(sources_dir)/python.stamp
cpython_library_path := $(addprefix $(cpython_root)/,lib/x86_64-linux-gnu usr/lib/x86_64-linux-gnu)
cpython_run := $(cpython_root)/lib/x86_64-linux-gnu/ld-linux-x86-64.so.2 \
	--library-path $(subst $(space),:,$(cpython_library_path)) \
	$(cpython_root)/usr/bin/python$(cpython_version) -BIS -X utf8
cpython_config := python$(cpython_version)/config-$(cpython_version)-x86_64-linux-gnu
cpython_library := $(cpython_root)/usr/lib/$(cpython_config)/libpython$(cpython_version).a
cpython_place := /usr/lib/eidolon/python
cpython_sources := $(sort $(wildcard objects/python/*.c objects/python/entrance/*.c)) objects/web/http.c
cpython_flags := -std=gnu17 $(own_warnings) -I. -DNDEBUG --sysroot=$(cpython_root) \
	$(addprefix -isystem $(cpython_root)/usr/include/,python$(cpython_version) x86_64-linux-gnu) \
	-isystem $(linux_include) -isystem $(http_library_include) $(hardening)
cpython_wraps := _PyThreadState_Swap PyEval_RestoreThread PyErr_CheckSignals \
	pthread_cond_timedwait pthread_cond_wait pthread_cond_signal _PyThread_cond_after pthread_create \
	dlopen PyType_FromModuleAndSpec
cpython_modules := $(wildcard objects/python/*/*.py objects/python/rpc/*/*.py)

$(build)/cpython/python3: $(cpython_sources) $(wildcard objects/python/*.h objects/python/entrance/*.h) \
		objects/world/python/requests.h objects/web/http.h $(build)/host/libhttp.a \
		include/world/world_identity.h objects/python/cpython.mk $(cpython_stamp) $(linux_include)/stamp
	$(call say,CC,'objects/python')
	@mkdir -p $(@D)
	$(quiet)$(CC) $(cpython_flags) -O2 -fno-lto -fno-pie -no-pie -s $(cpython_sources) $(build)/host/libhttp.a \
		$(addprefix -B,$(cpython_library_path)) $(addprefix -L,$(cpython_library_path)) \
		-Wl,--whole-archive $(cpython_library) -Wl,--no-whole-archive -l:libexpat.so.1 -l:libz.so.1 -lm \
		-Wl,--export-dynamic $(addprefix -Wl$(comma)--wrap=,$(cpython_wraps)) -Wl,--disable-new-dtags \
		-Wl,-rpath,$(cpython_place)/lib -Wl,--dynamic-linker,$(cpython_place)/lib/ld-linux-x86-64.so.2 -o $@

$(build)/cpython/library.zip: objects/python/pack $(cpython_stamp)
	$(call say,MAKE,'$@')
	@mkdir -p $(@D)
	$(quiet)$(cpython_run) $< library $@

python_archive := $(build)/python.tar
$(python_archive): objects/python/pack $(build)/cpython/python3 $(build)/cpython/library.zip $(cpython_modules) $(page)
	$(call say,MAKE,'$@')
	$(quiet)$(cpython_run) $< all $@ $(addprefix $(build)/cpython/,python3 library.zip) $(dir $(page)) \
		$(world_command) $(build)/libeidolon

$(build)/eidolon: | $(python_archive)

# The linters read these headers.
lint: $(cpython_stamp) $(linux_include)/stamp
