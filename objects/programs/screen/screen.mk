# build/desktop.deb: what `create --system desktop` and `screen --install` add to a Debian.

$(build)/eidolon: | $(build)/desktop.deb
$(build)/desktop.deb: $(shell find objects/programs/screen -type f) include/release.h
	$(call say,MAKE,'$@')
	@mkdir -p $(@D)
	$(quiet)objects/programs/screen/pack $(release) $@
