package org.steelworks.data.pack;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.data.order.PythonRandom;
import org.steelworks.data.read.format.FieldRule;
import org.steelworks.data.shard.format.RemainderRule;

/**
 * Assigns input files to packing processes, each of which writes its own series of shards. Steelworks' own rules use
 * one process. The Steel-LLM compatibility rules reproduce its split across several processes.
 */
record PackPlan(List<Partition> partitions, RemainderRule remainder) {

    /** The input files of one packing process, and the name prefix of its shards. */
    record Partition(String prefix, List<InputFiles.Input> files) {}

    /** Whether the shards that were finished at this point may hold converted token ids. */
    boolean hasConverted(ResumePoint point) throws IOException {
        if (!point.counts().conversion().equals(ConversionCounts.NONE)) {
            return true;
        }
        // The counts leave out the row that finished the last shard.
        List<InputFiles.Input> files = partitions.get(point.process()).files();
        if (point.position().file() == files.size()) {
            return false;
        }
        return holdsIds(files.get(point.position().file()));
    }

    /** Whether any input is text. */
    boolean hasText() throws IOException {
        for (Partition partition : partitions) {
            for (InputFiles.Input file : partition.files()) {
                if (!holdsIds(file)) {
                    return true;
                }
            }
        }
        return false;
    }

    private static boolean holdsIds(InputFiles.Input file) throws IOException {
        return file.array().isPresent()
                || PackInput.idColumn(file, FieldRule.TEXT).isPresent();
    }

    static PackPlan of(List<InputFiles.Input> sorted, PackRules rules) {
        if (!(rules instanceof PackRules.Original steelLlmRules)) {
            return new PackPlan(List.of(new Partition("shard", sorted)), RemainderRule.KEEP_ONCE);
        }
        List<InputFiles.Input> files = new ArrayList<>(sorted);
        new PythonRandom(PackRules.Original.FILE_ORDER_SEED).shuffle(files);
        int processes = Math.min(steelLlmRules.processes(), files.size());
        List<Partition> partitions = new ArrayList<>();
        for (int process = 0; process < processes; process++) {
            List<InputFiles.Input> processFiles = new ArrayList<>();
            for (int i = process; i < files.size(); i += processes) {
                processFiles.add(files.get(i));
            }
            partitions.add(new Partition(steelLlmRules.set().prefix() + "_process" + process, processFiles));
        }
        return new PackPlan(
                partitions, processes == 1 ? RemainderRule.ORIGINAL_SINGLE : RemainderRule.ORIGINAL_MULTIPLE);
    }
}
