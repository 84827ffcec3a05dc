package org.steelworks.ops.run.history;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.data.shard.ProvenanceFile;

/**
 * A training sample, decoded for display.
 *
 * @param number its 0-based position in the run's sample order
 * @param block its 0-based position in the shard
 * @param sources the input records that it came from; empty if the shard does not record them
 * @param skipped whether the run skips it
 * @param text its decoded tokens, or their ids if the run has no tokenizer
 */
public record Sample(
        long number, Path shard, long block, List<ProvenanceFile.Source> sources, boolean skipped, String text) {

    public Sample {
        sources = List.copyOf(sources);
    }

    /** Each file with its records, such as {@code a.jsonl:3-5,9}. */
    public List<String> files() {
        Map<String, StringBuilder> files = new LinkedHashMap<>();
        for (int i = 0; i < sources.size(); i++) {
            ProvenanceFile.Source first = sources.get(i);
            while (i + 1 < sources.size()
                    && sources.get(i + 1)
                            .equals(new ProvenanceFile.Source(
                                    first.file(), sources.get(i).record() + 1))) {
                i++;
            }
            StringBuilder records = files.computeIfAbsent(first.file(), file -> new StringBuilder());
            records.append(records.isEmpty() ? "" : ",").append(first.record());
            records.append(
                    sources.get(i).equals(first) ? "" : "-" + sources.get(i).record());
        }
        return files.entrySet().stream()
                .map(file -> file.getKey() + ":" + file.getValue())
                .toList();
    }

    public ObjectNode json() {
        ObjectNode json = JsonNodeFactory.instance.objectNode();
        json.put("sample", number)
                .put("shard", shard.toString())
                .put("block", block)
                .put("skipped", skipped);
        ArrayNode list = json.putArray("sources");
        sources.forEach(source -> list.addObject().put("file", source.file()).put("record", source.record()));
        return json.put("text", text);
    }
}
