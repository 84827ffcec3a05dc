package org.steelworks.gpu.model;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;

/**
 * The token ids and targets of equally long sequences.
 *
 * @param ids int64 [batch, length], row-major, direct, little-endian
 * @param targets int64 [batch, length]: the next token, or the ignore index
 * @param batch the number of sequences
 * @param length the sequence length
 * @param layout the example boundaries and padding of each row
 * @param groupSize the number of consecutive rows whose examples may start alike, or 0 if rows are unrelated
 */
public record MicroBatch(ByteBuffer ids, ByteBuffer targets, int batch, int length, RowLayout layout, int groupSize) {
    /** The target of a position that is masked out of the loss. */
    public static final int IGNORE_INDEX = -100;

    /** An ignore index that matches no target. */
    public static final int NO_IGNORE_INDEX = -1;

    private static final int LENGTH_MULTIPLE = 8;

    public MicroBatch {
        long bytes = (long) batch * length * Long.BYTES;
        if (batch < 1 || length < 1 || ids.remaining() != bytes || targets.remaining() != bytes) {
            throw new IllegalArgumentException("a micro-batch of " + batch + " x " + length + " positions needs "
                    + bytes + " bytes of ids and of targets, not " + ids.remaining() + " and " + targets.remaining());
        }
    }

    /** Creates a batch without packing or padding. */
    MicroBatch(ByteBuffer ids, ByteBuffer targets, int batch, int length) {
        this(ids, targets, batch, length, RowLayout.unpadded(batch, length), 0);
    }

    /**
     * Builds a batch from consecutive blocks of {@code length + 1} tokens. The targets are the inputs shifted by one.
     */
    public static MicroBatch ofBlocks(int[] tokens, int batch, int length) {
        if (tokens.length != batch * (length + 1)) {
            throw new IllegalArgumentException(batch + " blocks of " + (length + 1) + " tokens are "
                    + batch * (length + 1) + " tokens, not " + tokens.length);
        }
        ByteBuffer ids = AlignedBuffers.allocate(DType.I64, (long) batch * length);
        ByteBuffer targets = AlignedBuffers.allocate(DType.I64, (long) batch * length);
        for (int row = 0; row < batch; row++) {
            for (int i = 0; i < length; i++) {
                int token = row * (length + 1) + i;
                ids.putLong(tokens[token]);
                targets.putLong(tokens[token + 1]);
            }
        }
        return new MicroBatch(ids.flip(), targets.flip(), batch, length);
    }

    /**
     * Builds a batch from consecutive rows of {@link MarkedToken}s, which are token ids with loss mask, example start
     * and padding flags. Padding common to all rows is trimmed, and the length is rounded up to a multiple of 8 within
     * the row width. Masked positions get the target {@link #IGNORE_INDEX}.
     */
    public static MicroBatch ofRows(int[] tokens, int batch) {
        int width = tokens.length / batch;
        int maxLength = 1;
        for (int i = 0; i < tokens.length; i++) {
            maxLength = MarkedToken.isPadding(tokens[i]) ? maxLength : Math.max(maxLength, i % width + 1);
        }
        int length = Math.min(width, (maxLength + LENGTH_MULTIPLE - 1) / LENGTH_MULTIPLE * LENGTH_MULTIPLE);
        ByteBuffer ids = AlignedBuffers.allocate(DType.I64, (long) batch * length);
        ByteBuffer targets = AlignedBuffers.allocate(DType.I64, (long) batch * length);
        List<RowLayout.Row> rows = new ArrayList<>();
        for (int row = 0; row < batch; row++) {
            int end = 0;
            IntStream.Builder starts = IntStream.builder().add(0);
            for (int i = 0; i < length; i++) {
                int token = tokens[row * width + i];
                int next = i + 1 < width ? tokens[row * width + i + 1] : 0;
                // the first token of an example is never a target
                boolean isTarget = MarkedToken.isTarget(next) && !MarkedToken.isExampleStart(next);
                ids.putLong(MarkedToken.id(token));
                targets.putLong(isTarget ? MarkedToken.id(next) : IGNORE_INDEX);
                end = MarkedToken.isPadding(token) ? end : i + 1;
                if (i > 0 && MarkedToken.isExampleStart(token)) {
                    starts.add(i);
                }
            }
            rows.add(new RowLayout.Row(starts.build().toArray(), end));
        }
        return new MicroBatch(ids.flip(), targets.flip(), batch, length, new RowLayout(length, rows), 0);
    }

    /** Like {@link #ofRows}, for SFT: all examples form one group, so that a pass can compute their prefix once. */
    public static MicroBatch ofExamples(int[] tokens, int batch) {
        return ofRows(tokens, batch).withGroupSize(batch);
    }

    /** Builds a batch from row-major ids and targets. */
    public static MicroBatch of(long[] ids, long[] targets, int batch) {
        ByteBuffer idBytes = AlignedBuffers.allocate(DType.I64, ids.length);
        idBytes.asLongBuffer().put(ids);
        ByteBuffer targetBytes = AlignedBuffers.allocate(DType.I64, targets.length);
        targetBytes.asLongBuffer().put(targets);
        return new MicroBatch(idBytes, targetBytes, batch, ids.length / batch);
    }

    /**
     * Returns the same rows, marked as right-padded.
     *
     * @param ends the position at which each row's padding starts
     */
    public MicroBatch padded(int... ends) {
        return new MicroBatch(ids, targets, batch, length, RowLayout.padded(length, ends), groupSize);
    }

    /** Packs the examples into one row without padding. Each example still attends only to itself. */
    public MicroBatch packIntoOneRow() {
        int[] unpadded = IntStream.range(0, tokenCount())
                .filter(index ->
                        index % length < layout.rows().get(index / length).end())
                .toArray();
        if (unpadded.length == 0 || unpadded.length == tokenCount()) {
            return this;
        }
        IntStream.Builder starts = IntStream.builder();
        int start = 0;
        for (RowLayout.Row row : layout.rows()) {
            for (int first : row.starts()) {
                if (first < row.end()) {
                    starts.add(start + first);
                }
            }
            start += row.end();
        }
        MicroBatch row = of(
                Arrays.stream(unpadded).mapToLong(this::id).toArray(),
                Arrays.stream(unpadded).mapToLong(this::target).toArray(),
                1);
        RowLayout packedLayout = new RowLayout(
                unpadded.length, List.of(new RowLayout.Row(starts.build().toArray(), unpadded.length)));
        return new MicroBatch(row.ids, row.targets, 1, unpadded.length, packedLayout, 0);
    }

    /**
     * Returns a copy in which each group of {@code size} consecutive rows holds completions of one prompt. A pass with
     * a {@code TokenObjective} can then compute the shared prompt once.
     */
    public MicroBatch withGroupSize(int size) {
        if (size < 1 || batch % size != 0) {
            throw new IllegalArgumentException(batch + " rows cannot be split into groups of " + size);
        }
        return new MicroBatch(ids, targets, batch, length, layout, size);
    }

    /** The token at a row-major index. */
    long id(int position) {
        return ids.getLong(ids.position() + position * Long.BYTES);
    }

    /** The target at a row-major index. */
    long target(int position) {
        return targets.getLong(targets.position() + position * Long.BYTES);
    }

    /** The total number of positions. */
    int tokenCount() {
        return batch * length;
    }

    /** Returns the same rows, with the last token of a vocabulary in place of each id beyond it. */
    MicroBatch withIdsBelow(int vocabSize) {
        ByteBuffer limited = AlignedBuffers.allocate(DType.I64, tokenCount());
        IntStream.range(0, tokenCount()).forEach(i -> limited.putLong(Math.min(id(i), vocabSize - 1)));
        return new MicroBatch(limited.flip(), targets, batch, length, layout, groupSize);
    }

    /** Counts the targets other than {@code ignoreIndex}. */
    public long countTargets(int ignoreIndex) {
        return IntStream.range(0, tokenCount())
                .filter(i -> target(i) != ignoreIndex)
                .count();
    }

    /** Like {@link #countTargets}, but throws if an id or target is outside the vocabulary. */
    long validateAndCountTargets(int vocabSize, int ignoreIndex) {
        for (int i = 0; i < tokenCount(); i++) {
            check("token id", id(i), i, vocabSize);
            if (target(i) != ignoreIndex) {
                check("target", target(i), i, vocabSize);
            }
        }
        return countTargets(ignoreIndex);
    }

    private void check(String label, long id, int position, int vocabSize) {
        if (id < 0 || id >= vocabSize) {
            throw new IllegalArgumentException(label + " " + id + " of sequence " + position / length + ", position "
                    + position % length + " is outside the vocabulary of " + vocabSize);
        }
    }
}
