package org.steelworks.core.hub;

import java.util.List;

/**
 * Which files of a data set a command reads.
 *
 * @param tasks the evaluation tasks; empty unless the kind is {@link Kind#BENCHMARK}
 * @param split the benchmark's split, or empty for its default
 * @param fewShot whether the benchmark's few-shot examples are read
 */
public record DataPart(Kind kind, List<String> tasks, String split, boolean fewShot) {
    /** The purposes of data. */
    public enum Kind {
        /** The train split of examples. */
        TRAIN,
        TRAIN_AND_VALIDATION,
        VALIDATION,
        TEST,
        /** A corpus without its held-out splits. */
        TEXT,
        /** The data files of all splits and configurations. */
        ALL,
        /** Packed tokens. */
        SHARDS,
        BENCHMARK
    }

    public static DataPart of(Kind kind) {
        return new DataPart(kind, List.of(), "", false);
    }

    public static DataPart ofEvaluation(List<String> tasks, String split, boolean fewShot) {
        if (tasks.equals(List.of("ppl"))) {
            return of(Kind.SHARDS);
        }
        return List.of("bpb", "examples").containsAll(tasks)
                ? of(Kind.TEST)
                : new DataPart(Kind.BENCHMARK, List.copyOf(tasks), split, fewShot);
    }
}
