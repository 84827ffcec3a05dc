package org.steelworks.data.pack;

import org.steelworks.data.read.format.FieldRule;

/** Determines how rows become documents, their order, and the handling of bad rows and of the last partial shard. */
public sealed interface PackRules {

    /** The fields that hold a row's text. */
    FieldRule fields();

    /**
     * The lossless rules. Files are read in sorted order, and each document ends with the tokenizer's EOS token. Bad
     * rows are quarantined without affecting the rest of their file. The last partial shard is written once.
     */
    record Corrected(FieldRule fields) implements PackRules {}

    /**
     * Steel-LLM's rules. Files are shuffled by Python's generator with seed 666 and distributed over processes. Rows
     * are encoded in groups. At a malformed row, a process abandons the group and its remaining files.
     *
     * @param set determines the shard names and the text fields
     * @param processes the maximum number of processes. Steel-LLM used 64.
     * @param groupRows the number of rows per group, which matters only if a process stops. Steel-LLM used 10,000.
     */
    record Original(SourceSet set, int processes, int groupRows) implements PackRules {
        /** Steel-LLM appends this to each document, regardless of the tokenizer. */
        static final String DOCUMENT_END = "<|im_end|>";

        static final long FILE_ORDER_SEED = 666;

        public Original {
            if (processes < 1 || groupRows < 1) {
                throw new IllegalArgumentException(
                        "processes and rows per group must be at least 1, got " + processes + " and " + groupRows);
            }
        }

        @Override
        public FieldRule fields() {
            return set.fields();
        }
    }
}
