package org.steelworks.data.finetune.convert;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.steelworks.data.order.PythonRandom;

/** Which examples of a set are written, to which files and in which order: the original's draws, with its seeds. */
enum Draw {
    /** All, as they are read. */
    ALL,
    /** 70 of 340: what brings English to the share that it has in pretraining. */
    ENGLISH_SHARE,
    /** As many English pairs as go with the Chinese ones. */
    ENGLISH_PAIRS,
    /** Shuffled; 8,000 to train, 1,000 to test, 50 to look at. */
    SHUFFLED_SPLITS,
    /** A file for each split that the set itself has. */
    OWN_SPLITS;

    private static final int SAMPLE_SEED = 666;
    private static final double SHARE = 70 / 340.0;
    private static final int PAIRS = 13_600;

    private static final int SHUFFLE_SEED = 42;
    private static final int TRAIN = 8_000;
    private static final int TEST = 1_000;
    private static final int LOOKED_AT = 50;

    /**
     * Examples that were read one behind the other.
     *
     * @param name of the split, empty where the set has none
     * @param from place of the first
     * @param to place behind the last
     */
    record Read(String name, int from, int to) {}

    /**
     * A file.
     *
     * @param ending of its name, empty where there is one file
     * @param split that its examples name, empty for none
     * @param first place from which examples are numbered
     * @param examples their places, in order
     */
    record Part(String ending, String split, int first, int[] examples) {}

    /** The files that are made of all that was read. */
    List<Part> parts(List<Read> read) {
        int all = read.isEmpty() ? 0 : read.get(read.size() - 1).to();
        return switch (this) {
            case ALL -> List.of(new Part("", "", 0, range(0, all)));
            case ENGLISH_SHARE -> List.of(sample(all, (int) (all * SHARE)));
            case ENGLISH_PAIRS -> List.of(sample(all, Math.min(all, PAIRS)));
            case SHUFFLED_SPLITS -> shuffled(all);
            case OWN_SPLITS ->
                read.stream()
                        .map(split -> new Part(
                                "_" + split.name(), split.name(), split.from(), range(split.from(), split.to())))
                        .toList();
        };
    }

    private static Part sample(int all, int count) {
        return new Part("", "", 0, new PythonRandom(SAMPLE_SEED).sample(all, count));
    }

    private static List<Part> shuffled(int all) {
        List<Integer> places = new ArrayList<>(IntStream.range(0, all).boxed().toList());
        new PythonRandom(SHUFFLE_SEED).shuffle(places);
        int[] order = places.stream().mapToInt(Integer::intValue).toArray();
        return List.of(
                new Part("_train", "train", 0, slice(order, 0, TRAIN)),
                new Part("_test", "test", 0, slice(order, TRAIN, TEST)),
                new Part("_test_50", "", 0, slice(order, TRAIN + TEST, LOOKED_AT)));
    }

    /** As many as there are. */
    private static int[] slice(int[] order, int from, int count) {
        return Arrays.copyOfRange(order, Math.min(from, order.length), Math.min(from + count, order.length));
    }

    private static int[] range(int from, int to) {
        return IntStream.range(from, to).toArray();
    }
}
