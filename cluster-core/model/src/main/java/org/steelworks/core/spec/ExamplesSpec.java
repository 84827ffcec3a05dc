package org.steelworks.core.spec;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.Map;

/**
 * The conversations, preference pairs or prompts of a fine-tuning run, and how they are tokenized into rows.
 *
 * @param train the training files with their mixture weights
 * @param validation the validation files, possibly empty
 * @param validationShare the fraction of training examples to hold out for validation instead, chosen by content; 0 for
 *     none
 * @param format one of {@link #FORMATS}
 * @param fields the column or template of each role that the recipe maps; an empty string disables a role
 * @param template one of {@link #TEMPLATES}
 * @param system the system message for conversations that have none, or null for the template's default
 * @param thinking whether the prompts ask a reasoning model to think
 * @param specialInText one of {@link #SPECIAL_IN_TEXT}
 * @param tooLong the policy for examples longer than the sequence length
 * @param packed whether short examples are packed into one row, isolated from each other
 * @param maxBad the maximum fraction of invalid input rows
 * @param epochs the number of epochs, or 0 if the recipe sets the steps
 * @param onPolicy which answers the student of a teacher samples itself; null if the run has no teacher
 */
@RecordBuilder
public record ExamplesSpec(
        List<Source> train,
        List<Source> validation,
        double validationShare,
        String format,
        Map<FieldRole, String> fields,
        String template,
        String system,
        Thinking thinking,
        String specialInText,
        OverlengthPolicy tooLong,
        boolean packed,
        double maxBad,
        double epochs,
        OnPolicy onPolicy)
        implements ExamplesSpecBuilder.With {
    /** The input row formats. {@code auto} detects the format from a row's fields. */
    public static final List<String> FORMATS =
            List.of("auto", "alpaca", "sharegpt", "messages", "preference", "prompt");
    /** The chat format of Steel-LLM. */
    public static final String QWEN = "qwen";
    /** The chat template that ships with the model. */
    public static final String MODEL = "model";
    /** A chat format for base models, whose only special token is end-of-text. */
    public static final String PLAIN = "plain";

    /** Chat formats. */
    public static final List<String> TEMPLATES = List.of(QWEN, "qwen-2024", MODEL, PLAIN);
    /** How to encode a special token that appears in a message: as plain text or as that token. */
    public static final List<String> SPECIAL_IN_TEXT = List.of("text", "token");

    /** The parts of a conversation that contribute to the loss. */
    public enum LossScope implements Keyed {
        ANSWERS,
        LAST_ANSWER,
        ALL
    }

    /** What happens to an example that is longer than the sequence length. */
    public enum OverlengthPolicy implements Keyed {
        DROP("drop"),
        /** Truncates the message contents and keeps the chat template's turn delimiters. */
        CUT("cut"),
        /** Truncates the token sequences, including the turn delimiters. */
        LLAMA_FACTORY("llama-factory");

        private final String key;

        OverlengthPolicy(String key) {
            this.key = key;
        }

        /** The value in a recipe. */
        @Override
        public String key() {
            return key;
        }
    }

    /**
     * A file or folder of examples.
     *
     * @param weight its share of the mixture, or {@link #NO_WEIGHT}
     */
    public record Source(String path, double weight, LossScope learn) {
        /** The weight of every file when the recipe lists several and weights none of them. */
        public static final double NO_WEIGHT = 0;

        public boolean hasWeight() {
            return weight != NO_WEIGHT;
        }

        /** Returns whether the files are concatenated instead of mixed, so that an epoch has each row once. */
        public static boolean isConcatenated(List<Source> sources) {
            return !sources.stream().allMatch(Source::hasWeight);
        }

        /** Returns the sources with missing weights set to 1. */
        public static List<Source> withDefaultWeights(List<Source> sources) {
            return sources.stream()
                    .map(source -> source.hasWeight() ? source : new Source(source.path, 1, source.learn))
                    .toList();
        }
    }

    /** The part of a {@link DistillSpec} that decides how examples are read and packed. */
    public record OnPolicy(double share, int newTokens) {}

    public ExamplesSpec {
        train = List.copyOf(train);
        validation = List.copyOf(validation);
        fields = Map.copyOf(fields);
    }

    /** Creates the examples of a run without a teacher. */
    public ExamplesSpec(
            List<Source> train,
            List<Source> validation,
            double validationShare,
            String format,
            Map<FieldRole, String> fields,
            String template,
            String system,
            Thinking thinking,
            String specialInText,
            OverlengthPolicy tooLong,
            boolean packed,
            double maxBad,
            double epochs) {
        this(
                train,
                validation,
                validationShare,
                format,
                fields,
                template,
                system,
                thinking,
                specialInText,
                tooLong,
                packed,
                maxBad,
                epochs,
                null);
    }

    /** Uses the template's default system message and no field mapping. */
    public ExamplesSpec(
            List<Source> train,
            List<Source> validation,
            double validationShare,
            String format,
            String template,
            String specialInText,
            boolean truncate,
            boolean packed,
            double maxBad,
            double epochs) {
        this(
                train,
                validation,
                validationShare,
                format,
                Map.of(),
                template,
                null,
                Thinking.AUTO,
                specialInText,
                truncate ? OverlengthPolicy.CUT : OverlengthPolicy.DROP,
                packed,
                maxBad,
                epochs);
    }

    /** Whether a row of SFT may be a bare prompt, because the student samples every answer. */
    public boolean takesBarePrompts() {
        return onPolicy != null && onPolicy.share() == 1;
    }

    public ExamplesSpec withSources(List<Source> newTrain, List<Source> newValidation) {
        return with().train(newTrain).validation(newValidation).build();
    }
}
