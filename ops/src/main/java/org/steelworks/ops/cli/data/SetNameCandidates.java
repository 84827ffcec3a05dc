package org.steelworks.ops.cli.data;

import java.util.Arrays;
import java.util.Iterator;
import java.util.stream.Stream;
import org.steelworks.data.finetune.convert.TuningSet;
import org.steelworks.data.read.format.RawFormat;

/** The names of all that {@code convert} reads, for help and completion. */
final class SetNameCandidates implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
        return Stream.concat(
                        Arrays.stream(RawFormat.values()).map(RawFormat::key),
                        Arrays.stream(TuningSet.values()).map(TuningSet::key))
                .iterator();
    }

    /**
     * The raw format of that name.
     *
     * @throws IllegalArgumentException naming all that is known
     */
    static RawFormat raw(String key) {
        try {
            return RawFormat.of(key);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(e.getMessage() + ", and fine-tuning sets: " + TuningSet.keys(), e);
        }
    }
}
