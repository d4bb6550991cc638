# build/page: the desktop's page as the world serves it, `index` names its files (README.md).

page := $(build)/page/index

# The pinned Python compresses to the same bytes on every machine.
$(page): objects/desktop/bundle $(wildcard objects/desktop/page/*) \
		$(patsubst %,$(sources_dir)/%.stamp,xterm codemirror novnc esbuild python)
	$(call say,PAGE,'$(@D)')
	$(quiet)$(cpython_run) objects/desktop/bundle $(build)

.PHONY: page
page: $(page)
