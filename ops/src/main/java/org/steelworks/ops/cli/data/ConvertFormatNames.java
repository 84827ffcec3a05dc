package org.steelworks.ops.cli.data;

import java.util.Arrays;
import java.util.Iterator;
import java.util.stream.Stream;
import org.steelworks.data.finetune.convert.FineTuningDataset;
import org.steelworks.data.read.format.RawFormat;

/** The names of all formats that {@code convert} reads, for help and completion. */
final class ConvertFormatNames implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
        return Stream.concat(
                        Arrays.stream(RawFormat.values()).map(RawFormat::key),
                        Arrays.stream(FineTuningDataset.values()).map(FineTuningDataset::key))
                .iterator();
    }

    /**
     * Looks up a raw format by name.
     *
     * @throws IllegalArgumentException if the name is unknown; the message lists all known formats
     */
    static RawFormat parseRawFormat(String key) {
        try {
            return RawFormat.of(key);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    e.getMessage() + ", and fine-tuning sets: " + FineTuningDataset.keys(), e);
        }
    }
}
