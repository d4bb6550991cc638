# build/pythonVERSION.tar: a world's Python, as files below /usr/lib/eidolon/python. Its interpreter
# is Debian's static library with our sources around it (README.md).

cpython_versions := 3.11 3.13
cpython_default := 3.13

# Each of these takes a version. Of this machine only the compiler is used, with Debian's unpacked
# packages.
cpython_root = $(abspath $(sources_dir))/python$(1)
cpython_stamp = $(sources_dir)/python$(1).stamp
cpython_library_path = $(addprefix $(cpython_root)/,lib/x86_64-linux-gnu usr/lib/x86_64-linux-gnu)
cpython_run = $(cpython_root)/lib/x86_64-linux-gnu/ld-linux-x86-64.so.2 \
	--library-path $(subst $(space),:,$(cpython_library_path)) \
	$(cpython_root)/usr/bin/python$(1) -BIS -X utf8
cpython_library = $(cpython_root)/usr/lib/python$(1)/config-$(1)-x86_64-linux-gnu/libpython$(1).a
cpython_flags = -std=gnu17 $(own_warnings) -I. -DNDEBUG --sysroot=$(cpython_root) \
	$(addprefix -isystem $(cpython_root)/usr/include/,python$(1) x86_64-linux-gnu) \
	-isystem $(linux_include) -isystem $(http_library_include) $(hardening)

cpython_place := /usr/lib/eidolon/python
cpython_sources := $(sort $(wildcard objects/python/*.c objects/python/entrance/*.c)) objects/web/http.c
cpython_wraps = $(cpython_wraps_$(1)) PyEval_RestoreThread PyEval_AcquireThread PyErr_CheckSignals \
	pthread_cond_timedwait pthread_cond_wait pthread_cond_signal _PyThread_cond_after pthread_create \
	dlopen PyType_FromModuleAndSpec Py_CompileStringObject PyRun_StringFlags
cpython_wraps_3.11 := _PyThreadState_Swap
cpython_wraps_3.13 := _PyEval_AcquireLock _PyEval_ReleaseLock
cpython_modules := $(wildcard objects/python/*/*.py objects/python/rpc/*/*.py)
cpython_programs := $(cpython_versions:%=$(build)/cpython/%/python3)
cpython_zips := $(cpython_versions:%=$(build)/cpython/%/library.zip)
python_archives := $(cpython_versions:%=$(build)/python%.tar)

hacl := $(sources_dir)/hacl/Modules/_hacl
$(build)/cpython/3.13/python3: $(build)/cpython/sha2.o
$(build)/cpython/sha2.o: $(sources_dir)/hacl.stamp
	$(call say,CC,'third-party/hacl')
	@mkdir -p $(@D)
	$(quiet)$(CC) -O2 -w -D_DEFAULT_SOURCE -I$(hacl)/include -c $(hacl)/Hacl_Hash_SHA2.c -o $@

$(cpython_programs): $(build)/cpython/%/python3: $(cpython_sources) \
		$(wildcard objects/python/*.h objects/python/entrance/*.h) objects/world/python/requests.h \
		objects/web/http.h $(build)/host/libhttp.a include/world/world_identity.h \
		objects/python/cpython.mk $(call cpython_stamp,%) $(linux_include)/stamp
	$(call say,CC,'objects/python  ($*)')
	@mkdir -p $(@D)
	$(quiet)$(CC) $(call cpython_flags,$*) -O2 -fno-lto -fno-pie -no-pie -s $(cpython_sources) \
		$(filter %.o %.a,$^) $(foreach path,$(call cpython_library_path,$*),-B$(path) -L$(path)) \
		-Wl,--whole-archive $(call cpython_library,$*) -Wl,--no-whole-archive -l:libexpat.so.1 -l:libz.so.1 -lm \
		-Wl,--export-dynamic $(addprefix -Wl$(comma)--wrap=,$(call cpython_wraps,$*)) -Wl,--disable-new-dtags \
		-Wl,-rpath,$(cpython_place)/lib -Wl,--dynamic-linker,$(cpython_place)/lib/ld-linux-x86-64.so.2 -o $@

$(cpython_zips): $(build)/cpython/%/library.zip: objects/python/pack $(call cpython_stamp,%)
	$(call say,MAKE,'$@')
	@mkdir -p $(@D)
	$(quiet)$(call cpython_run,$*) $< library $@

$(python_archives): $(build)/python%.tar: objects/python/pack $(build)/cpython/%/python3 \
		$(build)/cpython/%/library.zip $(cpython_modules) $(page)
	$(call say,MAKE,'$@')
	$(quiet)$(call cpython_run,$*) $< all $@ $(addprefix $(build)/cpython/$*/,python3 library.zip) \
		$(dir $(page)) $(world_command) $(build)/libeidolon

$(build)/eidolon: | $(python_archives)

# The linters read these headers.
lint: $(call cpython_stamp,$(cpython_default)) $(linux_include)/stamp
