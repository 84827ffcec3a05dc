package org.steelworks.core.spec;

import java.util.List;
import java.util.Map;

/**
 * The conversations, pairs or prompts that a fine-tuning run learns from, and how they become rows of tokens.
 *
 * @param train files with their weights in the mixture
 * @param validation files that are only measured, maybe empty
 * @param validationShare of the training examples that are held out instead, chosen by their content; 0 for none
 * @param format word of {@link #FORMATS}
 * @param fields the column or template of each role that the recipe maps; an empty text turns a role off
 * @param template word of {@link #TEMPLATES}
 * @param system system message of conversations that have none; null for that of the template
 * @param thinking whether the prompts ask a reasoning model to think
 * @param specialInText word of {@link #SPECIAL_IN_TEXT}
 * @param tooLong what happens to an example that is too long
 * @param packed whether several short examples share a row, each on its own
 * @param maxBad share of rows that may be no example
 * @param epochs passes over the examples; 0 where the recipe gives the steps
 */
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
        TooLong tooLong,
        boolean packed,
        double maxBad,
        double epochs) {
    /** What a row of a file is; auto: by its fields. */
    public static final List<String> FORMATS =
            List.of("auto", "alpaca", "sharegpt", "messages", "preference", "prompt");
    /** The chat format of Steel-LLM. */
    public static final String QWEN = "qwen";
    /** The chat template that lies with the model. */
    public static final String MODEL = "model";
    /** A format for base models that needs no special token but the end of text. */
    public static final String PLAIN = "plain";

    /** Chat formats. */
    public static final List<String> TEMPLATES = List.of(QWEN, "qwen-2024", MODEL, PLAIN);
    /** What a special token is that a message spells. */
    public static final List<String> SPECIAL_IN_TEXT = List.of("text", "token");

    /** Which parts of a conversation are learnt. */
    public enum Learn implements Keyed {
        ANSWERS,
        LAST_ANSWER,
        ALL
    }

    /** What happens to an example that is longer than the sequence length. */
    public enum TooLong implements Keyed {
        DROP("drop"),
        /** Messages are shortened, and the markers of their turns stay. */
        CUT("cut"),
        /** Token sequences are shortened, markers included. */
        LLAMA_FACTORY("llama-factory");

        private final String key;

        TooLong(String key) {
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
    public record Source(String path, double weight, Learn learn) {
        /** The weight of each of several files of which none has a weight in the recipe. */
        public static final double NO_WEIGHT = 0;

        public boolean hasWeight() {
            return weight != NO_WEIGHT;
        }

        /** Whether the files count as one, so that an epoch has each of their rows once. */
        public static boolean concatenated(List<Source> sources) {
            return !sources.stream().allMatch(Source::hasWeight);
        }

        /** The same files, with the weight 1 for those that have none. */
        public static List<Source> weighted(List<Source> sources) {
            return sources.stream()
                    .map(source -> source.hasWeight() ? source : new Source(source.path, 1, source.learn))
                    .toList();
        }
    }

    public ExamplesSpec {
        train = List.copyOf(train);
        validation = List.copyOf(validation);
        fields = Map.copyOf(fields);
    }

    /** With the template's own default system message, and without mapped fields. */
    public ExamplesSpec(
            List<Source> train,
            List<Source> validation,
            double validationShare,
            String format,
            String template,
            String specialInText,
            boolean cut,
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
                cut ? TooLong.CUT : TooLong.DROP,
                packed,
                maxBad,
                epochs);
    }

    /** The same with other files. */
    public ExamplesSpec withSources(List<Source> trained, List<Source> measured) {
        return new ExamplesSpec(
                trained,
                measured,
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
                epochs);
    }

    /** The same in another chat format. */
    public ExamplesSpec withTemplate(String other) {
        return new ExamplesSpec(
                train,
                validation,
                validationShare,
                format,
                fields,
                other,
                system,
                thinking,
                specialInText,
                tooLong,
                packed,
                maxBad,
                epochs);
    }
}
