package org.steelworks.data.finetune.convert;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.steelworks.data.order.PythonRandom;

/** Selects, orders and splits a dataset's examples, reproducing Steel-LLM's sampling and seeds. */
enum SamplingStrategy {
    /** All examples, in input order. */
    ALL,
    /** A random sample of 70/340 of the examples, which gives English the same proportion as in pretraining. */
    ENGLISH_SHARE,
    /** A sample of 13,600 English preference pairs, to balance the Chinese ones. */
    ENGLISH_PAIRS,
    /** Shuffles, then takes 8,000 examples for training, 1,000 for testing and 50 for inspection. */
    SHUFFLED_SPLITS,
    /** One file for each of the dataset's own splits. */
    OWN_SPLITS;

    private static final int SAMPLE_SEED = 666;
    private static final double ENGLISH_FRACTION = 70 / 340.0;
    private static final int ENGLISH_PAIR_COUNT = 13_600;

    private static final int SHUFFLE_SEED = 42;
    private static final int TRAIN_SIZE = 8_000;
    private static final int TEST_SIZE = 1_000;
    private static final int INSPECTION_SIZE = 50;

    /**
     * A range of consecutive examples from one split.
     *
     * @param name the split's name, or empty if the dataset has no splits
     * @param from the first index
     * @param to the end index, exclusive
     */
    record SplitRange(String name, int from, int to) {}

    /**
     * An output file.
     *
     * @param suffix the suffix of its name, or empty if there is only one file
     * @param split the split name written into its examples, or empty
     * @param firstIndex the index from which the examples are numbered
     * @param examples the indexes of its examples, in output order
     */
    record OutputFile(String suffix, String split, int firstIndex, int[] examples) {}

    /** Distributes the examples over the output files. */
    List<OutputFile> outputFiles(List<SplitRange> ranges) {
        int total = ranges.isEmpty() ? 0 : ranges.get(ranges.size() - 1).to();
        return switch (this) {
            case ALL -> List.of(new OutputFile("", "", 0, range(0, total)));
            case ENGLISH_SHARE -> List.of(sample(total, (int) (total * ENGLISH_FRACTION)));
            case ENGLISH_PAIRS -> List.of(sample(total, Math.min(total, ENGLISH_PAIR_COUNT)));
            case SHUFFLED_SPLITS -> shuffled(total);
            case OWN_SPLITS ->
                ranges.stream()
                        .map(split -> new OutputFile(
                                "_" + split.name(), split.name(), split.from(), range(split.from(), split.to())))
                        .toList();
        };
    }

    private static OutputFile sample(int total, int count) {
        return new OutputFile("", "", 0, new PythonRandom(SAMPLE_SEED).sample(total, count));
    }

    private static List<OutputFile> shuffled(int total) {
        List<Integer> indexes =
                new ArrayList<>(IntStream.range(0, total).boxed().toList());
        new PythonRandom(SHUFFLE_SEED).shuffle(indexes);
        int[] order = indexes.stream().mapToInt(Integer::intValue).toArray();
        return List.of(
                new OutputFile("_train", "train", 0, slice(order, 0, TRAIN_SIZE)),
                new OutputFile("_test", "test", 0, slice(order, TRAIN_SIZE, TEST_SIZE)),
                new OutputFile("_test_50", "", 0, slice(order, TRAIN_SIZE + TEST_SIZE, INSPECTION_SIZE)));
    }

    /** Returns up to {@code count} elements. */
    private static int[] slice(int[] order, int from, int count) {
        return Arrays.copyOfRange(order, Math.min(from, order.length), Math.min(from + count, order.length));
    }

    private static int[] range(int from, int to) {
        return IntStream.range(from, to).toArray();
    }
}
