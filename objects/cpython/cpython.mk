# build/python.tar: the world's Python, as files below /usr/lib/eidolon/python. Its interpreter is
# Debian's static library with our sources around it (README.md).

cpython_version := 3.11
cpython_library := /usr/lib/python$(cpython_version)/config-$(cpython_version)-x86_64-linux-gnu/libpython$(cpython_version).a
cpython_place := /usr/lib/eidolon/python
cpython_sources := $(sort $(wildcard objects/cpython/*.c))
cpython_flags := -std=gnu17 $(own_warnings) -I. -isystem /usr/include/python$(cpython_version) -DNDEBUG
cpython_wraps := _PyThreadState_Swap PyEval_RestoreThread PyErr_CheckSignals \
	pthread_cond_timedwait pthread_cond_wait pthread_cond_signal _PyThread_cond_after
cpython_modules := $(shell find objects/cpython -name '*.py')

$(build)/cpython/python3: $(cpython_sources) $(wildcard objects/cpython/*.h) objects/linux/python/requests.h \
		objects/cpython/cpython.mk $(wildcard $(cpython_library)) | $(build)/setup.stamp
	$(call say,CC,'objects/cpython')
	@mkdir -p $(@D)
	$(quiet)$(CC) $(cpython_flags) -O2 -fno-lto -fno-pie -no-pie -s $(cpython_sources) \
		-Wl,--whole-archive $(cpython_library) -Wl,--no-whole-archive -lexpat -lz -lm \
		-Wl,--export-dynamic $(addprefix -Wl$(comma)--wrap=,$(cpython_wraps)) -Wl,--disable-new-dtags \
		-Wl,-rpath,$(cpython_place)/lib -Wl,--dynamic-linker,$(cpython_place)/lib/ld-linux-x86-64.so.2 -o $@

$(build)/cpython/library.zip: objects/cpython/pack $(wildcard $(cpython_library)) | $(build)/setup.stamp
	$(call say,MAKE,'$@')
	@mkdir -p $(@D)
	$(quiet)$< library $@

python_archive := $(build)/python.tar
$(python_archive): objects/cpython/pack $(build)/cpython/python3 $(build)/cpython/library.zip $(cpython_modules) $(page)
	$(call say,MAKE,'$@')
	$(quiet)$< all $@ $(build)/cpython/python3 $(build)/cpython/library.zip $(dir $(page))

$(build)/eidolon: | $(python_archive)
