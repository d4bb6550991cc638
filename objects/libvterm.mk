# libvterm: the terminal that draws what sessions show (objects/session/picture.c), in the world and in
# unit tests.

libvterm_files := $(addprefix libvterm/src/,encoding.c keyboard.c mouse.c parser.c pen.c screen.c state.c \
	unicode.c vterm.c)

third_party_flags_libvterm = -std=gnu99 -w -I$(sources_dir)/libvterm/include -I$(sources_dir)/libvterm/src
third_party_flags_world_libvterm := -Os -include objects/session/libvterm.h

$(foreach variant,world unit asan,$(eval $(call third_party_library,$(variant),libvterm,libvterm.a,$(libvterm_files))))

$(vterm_headers): $(sources_dir)/libvterm.stamp
	@mkdir -p $(@D)
	@cp $(sources_dir)/libvterm/include/*.h $(@D)/
	@touch $@
