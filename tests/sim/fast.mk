# build/eidolon-sim-fast: the simulator for long campaigns (README.md). Its variant is compiled
# twice, the second time with the profile of a few seeds, and only for this processor.

fast_sim_models := $(wildcard cluster-sim/sim/fast/*.c)
fast_sim_sources := $(simulator_sources) $(fast_sim_models) $(portable_sources)

$(build)/fast/sim: $(call objects_of,fast,$(fast_sim_sources)) $(build)/fast/libraft.a \
		$(build)/host/libsodium.a
	$(call say,LD,'$@')
	$(quiet)$(CC) $(fast_flags) -static $^ -o $@

$(build)/eidolon-sim-fast: $(build)/eidolon-sim $(call objects_of,host,$(fast_sim_models)) \
		tests/sim/fast.mk
	@rm -rf $(build)/fast
	+@$(whole_make) $(build)/fast/sim profile=generate
	$(quiet)$(build)/fast/sim --scenario paging --seconds 4 --seeds 1..20 >/dev/null
	+@$(whole_make) $(build)/fast/sim profile=use
	@mv $(build)/fast/sim $@

.PHONY: sim-campaign
sim-campaign: $(build)/eidolon-sim-fast
	@tests/sim/campaign $(CAMPAIGN)
