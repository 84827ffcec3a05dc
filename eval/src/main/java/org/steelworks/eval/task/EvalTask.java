package org.steelworks.eval.task;

import java.util.Arrays;
import java.util.stream.Collectors;

/** The supported evaluation tasks. */
public enum EvalTask {
    /** Chinese multiple choice over 67 subjects. */
    CMMLU("cmmlu"),
    /** Chinese multiple choice over 52 subjects, in chat mode. */
    CEVAL("ceval"),
    /** English multiple choice over 57 subjects, in chat mode. */
    MMLU("mmlu"),
    /** Math word problems with numeric answers, in chat mode. */
    GSM8K("gsm8k"),
    /** Python functions that are generated in chat mode and then tested. */
    HUMANEVAL("humaneval"),
    /** Mean loss over packed validation shards. */
    PERPLEXITY("ppl"),
    /** The most plausible ending of a scene. */
    HELLASWAG("hellaswag"),
    /** School science questions. */
    ARC_EASY("arc_easy"),
    /** Harder school science questions. */
    ARC_CHALLENGE("arc_challenge"),
    /** Physical common sense. */
    PIQA("piqa"),
    /** Fill-in-the-blank with two options. */
    WINOGRANDE("winogrande"),
    /** Elementary science facts, applied. */
    OPENBOOKQA("openbookqa"),
    /** Bits per byte of any text. */
    BITS_PER_BYTE("bpb"),
    /** User-supplied questions with reference answers, in chat mode. */
    EXAMPLES("examples");

    private final String key;

    EvalTask(String key) {
        this.key = key;
    }

    /** Whether the task reads arbitrary user files instead of a known data set. */
    public boolean readsCustomFiles() {
        return this == BITS_PER_BYTE || this == EXAMPLES;
    }

    /** The name on command lines and in results. */
    public String key() {
        return key;
    }

    /**
     * Returns the task with the given name.
     *
     * @throws IllegalArgumentException if there is none. The message lists the supported tasks.
     */
    public static EvalTask of(String name) {
        for (EvalTask task : values()) {
            if (task.key.equals(name)) {
                return task;
            }
        }
        String all = Arrays.stream(values()).map(EvalTask::key).collect(Collectors.joining(", "));
        throw new IllegalArgumentException("there is no task '" + name + "'; the supported tasks are " + all);
    }
}
