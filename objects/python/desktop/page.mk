# build/page: the desktop's page as the world serves it, `index` names its files (README.md).

page := $(build)/page/index

# The pinned Python compresses to the same bytes on every machine.
$(page): objects/python/desktop/bundle $(wildcard objects/python/desktop/page/*) \
		$(patsubst %,$(sources_dir)/%.stamp,xterm codemirror novnc esbuild python3.13)
	$(call say,PAGE,'$(@D)')
	$(quiet)$(call cpython_run,3.13) objects/python/desktop/bundle $(build)

.PHONY: page
page: $(page)
