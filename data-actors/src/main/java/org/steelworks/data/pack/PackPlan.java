package org.steelworks.data.pack;

import java.util.ArrayList;
import java.util.List;
import org.steelworks.data.order.PythonRandom;
import org.steelworks.data.shard.format.RemainderRule;

/**
 * Assigns input files to packing processes, each of which writes its own series of shards. Steelworks' own rules use
 * one process. The Steel-LLM compatibility rules reproduce its split across several processes.
 */
record PackPlan(List<Share> shares, RemainderRule remainder) {

    /** The input files of one packing process, and the name prefix of its shards. */
    record Share(String prefix, List<InputFiles.Input> files) {}

    static PackPlan of(List<InputFiles.Input> sorted, PackRules rules) {
        if (!(rules instanceof PackRules.Original original)) {
            return new PackPlan(List.of(new Share("shard", sorted)), RemainderRule.KEEP_ONCE);
        }
        List<InputFiles.Input> files = new ArrayList<>(sorted);
        new PythonRandom(PackRules.Original.FILE_ORDER_SEED).shuffle(files);
        int processes = Math.min(original.processes(), files.size());
        List<Share> shares = new ArrayList<>();
        for (int process = 0; process < processes; process++) {
            List<InputFiles.Input> share = new ArrayList<>();
            for (int i = process; i < files.size(); i += processes) {
                share.add(files.get(i));
            }
            shares.add(new Share(original.set().prefix() + "_process" + process, share));
        }
        return new PackPlan(shares, processes == 1 ? RemainderRule.ORIGINAL_SINGLE : RemainderRule.ORIGINAL_MULTIPLE);
    }
}
