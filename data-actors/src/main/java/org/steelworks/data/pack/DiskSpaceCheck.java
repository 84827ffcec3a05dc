package org.steelworks.data.pack;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.steelworks.data.shard.format.TokenType;

/** Estimates the size of the shards from a sample of the inputs, and compares it with the free disk space. */
record DiskSpaceCheck(PackSpec spec, InputFiles inputs, RowEncoder encoder, TokenType type) {
    /**
     * An upper bound on tokens per input byte, even for compressed text. Sampling is skipped if this worst case fits on
     * disk.
     */
    private static final int MAX_TOKENS_PER_BYTE = 8;

    private static final int SAMPLES = 8;
    /**
     * The number of bytes sampled per file. It is several times the read-ahead of the compressed-file and table
     * readers.
     */
    private static final long SAMPLE_BYTES = 4 << 20;

    /**
     * Warns if the estimate exceeds the free space. A sample can mislead, so this throws only if half the estimate does
     * not fit.
     *
     * @param writtenBytes the size of the finished shards
     */
    Optional<String> check(long freeBytes, long writtenBytes) throws IOException {
        if (shardBytes((double) inputs.bytes() * MAX_TOKENS_PER_BYTE) - writtenBytes <= freeBytes) {
            return Optional.empty();
        }
        double estimatedBytes =
                shardBytes(inputs.bytes() * tokensPerByte() * spec.part().share());
        if (estimatedBytes - writtenBytes <= freeBytes) {
            return Optional.empty();
        }
        String message = String.format(
                Locale.ROOT,
                "%s: the shards need about %,.0f MB of disk space, but only %,.0f MB are free; make room or choose another folder with --out",
                spec.out(),
                (estimatedBytes - writtenBytes) / 1e6,
                freeBytes / 1e6);
        if (estimatedBytes / 2 - writtenBytes > freeBytes) {
            throw new IOException(message);
        }
        return Optional.of("warning: " + message);
    }

    private double shardBytes(double tokens) {
        boolean padded = !encoder.usesSteelLlmRules() && !(spec.shrinksSingleShard() && tokens < spec.shardTokens());
        return (padded ? Math.ceil(tokens / spec.shardTokens()) * spec.shardTokens() : tokens) * type.bytes();
    }

    /** Estimates tokens per byte by averaging over the files found at evenly spaced byte offsets of the input. */
    private double tokensPerByte() throws IOException {
        double spacing = (double) inputs.bytes() / SAMPLES;
        double sum = 0;
        long fileOffset = 0;
        for (InputFiles.Input file : inputs.files()) {
            long samplePoints = Math.round((fileOffset + file.bytes()) / spacing) - Math.round(fileOffset / spacing);
            if (samplePoints > 0) {
                sum += samplePoints * tokensPerByte(file);
            }
            fileOffset += file.bytes();
        }
        return sum / SAMPLES;
    }

    private double tokensPerByte(InputFiles.Input file) throws IOException {
        long tokens = 0;
        long bytes = 0;
        try (BatchReader reader =
                new BatchReader(List.of(file), InputPosition.startOf(0), encoder, spec.parallelism())) {
            while (bytes < SAMPLE_BYTES && reader.hasNext()) {
                PackBatch batch = reader.next();
                bytes = batch.endOffset();
                for (PackBatch.Row row : batch.rows()) {
                    if (row instanceof PackBatch.Document document && document.ids() != null) {
                        tokens += document.ids().length;
                    }
                }
            }
        }
        return (double) tokens / bytes;
    }
}
