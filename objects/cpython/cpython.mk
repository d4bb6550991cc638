# build/python.tar: the world's Python, as files below /usr/lib/eidolon/python. Its interpreter is
# Debian's static library with our sources around it (README.md).

cpython_version := 3.11
cpython_library := /usr/lib/python$(cpython_version)/config-$(cpython_version)-x86_64-linux-gnu/libpython$(cpython_version).a
cpython_place := /usr/lib/eidolon/python
cpython_sources := $(sort $(wildcard objects/cpython/*.c))
cpython_flags := -std=gnu17 $(own_warnings) -I. -isystem /usr/include/python$(cpython_version) -DNDEBUG
cpython_wraps := _PyThreadState_Swap PyEval_RestoreThread PyErr_CheckSignals \
	pthread_cond_timedwait pthread_cond_wait pthread_cond_signal _PyThread_cond_after
cpython_modules := $(shell find objects/cpython objects/python/modules/control objects/python/modules/desktop -name '*.py')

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

# Of tests/world those about sessions run with this Python, too. TESTS= names others.
cpython_tests := test_prompt test_sessions test_session_list test_standard_input test_terminal
# ... some about the desktop and files,
cpython_tests += test_browser.Messages test_kept test_files.FilesTest.test_what_is_no_file_is_not_replaced
# ... what its sockets have of MicroPython's,
cpython_tests += test_sockets.SocketTest.test_socket_takes_texts_and_is_read_as_a_file \
	test_sockets.SocketTest.test_close_under_the_wait_of_another_thread_ends_it
# ... and of those about `control` one for each thing that it needs of this Python.
cpython_tests += test_control_garbage test_control.ManualTest test_control_panel.DesktopTest \
	test_control_first.ControlFirstTest.test_scans_do_not_wait_for_the_turns_of_other_processes_and_sessions \
	test_control_first.ControlFirstTest.test_scans_that_overrun_leave_other_tasks_their_turn \
	test_control_hangs.HangTest.test_scan_that_does_not_return_is_ended_by_its_limit_and_safe_runs \
	test_control_process.RootTest.test_objects_go_both_ways_and_are_listed_moved_and_deleted \
	test_control_process.RootTest.test_scan_reads_what_others_changed_and_they_what_it_did \
	test_control_process.RootTest.test_what_cannot_go_by_value_is_used_where_it_is \
	test_control_process.PartingTest \
	test_control_mqtt.TellingTest.test_each_message_of_a_scan_goes_out_once_and_in_order
.PHONY: test-world-cpython
test-world-cpython: $(linux_image) $(world_run) $(python_archive)
	@BUILD=$(abspath $(build)) WORLD_PYTHON=cpython tests/world/run $(or $(TESTS),$(cpython_tests))
