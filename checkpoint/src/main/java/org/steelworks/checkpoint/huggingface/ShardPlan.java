package org.steelworks.checkpoint.huggingface;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.steelworks.checkpoint.format.SafetensorsHeader;

/**
 * Assigns tensors to weight files in name order, starting a new file before the size limit is exceeded. A tensor larger
 * than the limit gets its own file.
 *
 * @param shards the tensors of each file, in order
 */
record ShardPlan(List<List<SafetensorsHeader.TensorSpec>> shards) {
    static final String SINGLE_FILE = "model.safetensors";
    static final String INDEX_FILE = "model.safetensors.index.json";

    ShardPlan {
        shards = shards.stream().map(List::copyOf).toList();
    }

    static ShardPlan of(List<SafetensorsHeader.TensorSpec> tensors, long limitBytes) {
        List<SafetensorsHeader.TensorSpec> sorted = new ArrayList<>(tensors);
        sorted.sort((a, b) -> SafetensorsHeader.byCodePoint(a.name(), b.name()));
        List<List<SafetensorsHeader.TensorSpec>> shards = new ArrayList<>();
        List<SafetensorsHeader.TensorSpec> current = new ArrayList<>();
        long bytes = 0;
        for (SafetensorsHeader.TensorSpec tensor : sorted) {
            if (!current.isEmpty() && bytes + tensor.bytes() > limitBytes) {
                shards.add(current);
                current = new ArrayList<>();
                bytes = 0;
            }
            current.add(tensor);
            bytes += tensor.bytes();
        }
        shards.add(current);
        return new ShardPlan(shards);
    }

    /** File name of a shard, as transformers expects it. */
    String fileName(int shard) {
        return shards.size() == 1
                ? SINGLE_FILE
                : String.format(Locale.ROOT, "model-%05d-of-%05d.safetensors", shard + 1, shards.size());
    }

    /** Bytes of all tensors. */
    long totalBytes() {
        return shards.stream()
                .flatMap(List::stream)
                .mapToLong(SafetensorsHeader.TensorSpec::bytes)
                .sum();
    }
}
