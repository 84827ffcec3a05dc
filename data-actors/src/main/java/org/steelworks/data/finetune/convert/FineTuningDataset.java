package org.steelworks.data.finetune.convert;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.input.NameRule;
import org.steelworks.data.read.record.RawReader;
import org.steelworks.data.read.record.ReadingRules;

/** The fine-tuning datasets that Steel-LLM uses. */
public enum FineTuningDataset {
    INFINITY("infinity-instruct", "infinity_chinese", SamplingStrategy.ALL, "conversations", "langdetect"),
    EXAM("wanjuan-exam", "wanjuan_exam", SamplingStrategy.ALL, Columns.EXAM),
    EXAM_ANSWERS("wanjuan-exam-answers", "wanjuan_exam_answers", SamplingStrategy.ALL, Columns.EXAM),
    RUOZHIBA("ruozhiba", "ruozhiba", SamplingStrategy.ALL, "instruction", "output"),
    CODE_FEEDBACK("code-feedback", "code_feedback_random20", SamplingStrategy.ENGLISH_SHARE, "messages"),
    OPENHERMES("openhermes", "openhermes_random20", SamplingStrategy.ENGLISH_SHARE, "conversations"),
    WEBINSTRUCT("webinstruct", "webinstruct_english_random20", SamplingStrategy.ENGLISH_SHARE, "question", "answer"),
    OPENBOOKQA("openbookqa", "openbookqa", SamplingStrategy.ALL, Columns.LABELLED),
    ARC("arc", "ai2_arc", SamplingStrategy.ALL, Columns.LABELLED),
    LOGIQA("logiqa", "logiqa", SamplingStrategy.ALL, Columns.NUMBERED),
    ULTRAFEEDBACK_ZH("ultrafeedback-zh", "ultrafeedback_chinese", SamplingStrategy.ALL, Columns.PAIRS),
    ULTRAFEEDBACK_EN("ultrafeedback-en", "ultrafeedback_english", SamplingStrategy.ENGLISH_PAIRS, Columns.PAIRS),
    GSM8K("gsm8k", "gsm8k_train", SamplingStrategy.ALL, "question", "answer"),
    LIMO("limo", "limo", SamplingStrategy.ALL, "question", "solution", "answer"),
    GSM8K_PROMPTS("gsm8k-prompts", "gsm8k_prompts", SamplingStrategy.OWN_SPLITS, "question", "answer"),
    EXAM_PROMPTS("wanjuan-exam-prompts", "wanjuan_exam_prompts", SamplingStrategy.SHUFFLED_SPLITS, Columns.EXAM),
    OPENBOOKQA_PROMPTS("openbookqa-prompts", "openbookqa_prompts", SamplingStrategy.SHUFFLED_SPLITS, Columns.LABELLED);

    private static final String TRAIN = "train";
    private static final String TEST = "test";
    private static final String VALIDATION = "validation";
    /** A variant of GSM8K with subquestions between the solution steps. */
    private static final String SOCRATIC = "socratic";

    private final String key;
    private final String filePrefix;
    private final SamplingStrategy sampling;
    private final List<String> columns;

    FineTuningDataset(String key, String filePrefix, SamplingStrategy sampling, String... columns) {
        this.key = key;
        this.filePrefix = filePrefix;
        this.sampling = sampling;
        this.columns = List.of(columns);
    }

    /** Column lists shared by several datasets. */
    private static final class Columns {
        static final String[] EXAM = {
            "q_main", "q_type", "option_a", "option_b", "option_c", "option_d", "std_ans", "answer_detail"
        };
        static final String[] LABELLED = {"question_stem", "question", "choices", "answerKey"};
        static final String[] NUMBERED = {"context", "query", "options", "correct_option", "text", "question", "answer"
        };
        static final String[] PAIRS = {
            "instruction", "chosen_response", "rejected_response", "prompt", "chosen", "rejected"
        };
    }

    /** Looks up a dataset by its command-line name. */
    public static Optional<FineTuningDataset> of(String key) {
        return Arrays.stream(values()).filter(set -> set.key.equals(key)).findFirst();
    }

    /** Returns the comma-separated names of all datasets. */
    public static String keys() {
        return Arrays.stream(values()).map(FineTuningDataset::key).collect(Collectors.joining(", "));
    }

    /** The name on command lines. */
    public String key() {
        return key;
    }

    /** Whether examples are filtered by token count. */
    public boolean filtersByTokenCount() {
        return this == INFINITY;
    }

    /** The prefix of the output file names. */
    String filePrefix() {
        return filePrefix;
    }

    /** The columns to read from a table. */
    List<String> columns() {
        return columns;
    }

    /** Steel-LLM samples WebInstruct but then writes all examples, which compatibility mode reproduces. */
    SamplingStrategy sampling(ReadingRules rules) {
        return this == WEBINSTRUCT && rules == ReadingRules.COMPAT ? SamplingStrategy.ALL : sampling;
    }

    /** @param tokenCounter counts a text's tokens. Called only if {@link #filtersByTokenCount} is true. */
    RawReader reader(ReadingRules rules, ToIntFunction<String> tokenCounter) {
        return switch (this) {
            case INFINITY -> new InfinityReader(tokenCounter);
            case EXAM -> new ExamReader(true);
            case EXAM_ANSWERS -> new ExamReader(false);
            case RUOZHIBA -> new QuestionAnswerReader("instruction", "output");
            case CODE_FEEDBACK -> new CodeFeedbackReader();
            case OPENHERMES -> new OpenHermesReader();
            case WEBINSTRUCT -> new QuestionAnswerReader("question", "answer");
            case OPENBOOKQA, ARC -> new ChoiceReader(ChoiceQuestion::parseLabelled, rules);
            case LOGIQA -> new ChoiceReader(ChoiceQuestion::parseLogiQa, rules);
            case ULTRAFEEDBACK_ZH, ULTRAFEEDBACK_EN -> new UltraFeedbackReader();
            case GSM8K -> new GsmReader(false);
            case LIMO -> new LimoReader();
            case GSM8K_PROMPTS -> new GsmReader(true);
            case EXAM_PROMPTS -> new ExamPromptReader();
            case OPENBOOKQA_PROMPTS -> new OpenBookQaPromptReader();
        };
    }

    /** Selects the dataset's files in a folder. */
    NameRule fileNameRule() {
        // LogiQA is published as JSON lines in .txt files.
        return NameRule.of(this == LOGIQA ? RawFormat.AUTO : RawFormat.RECORDS, ReadingRules.CORRECTED);
    }

    SourceOrder order() {
        return switch (this) {
            case OPENBOOKQA, OPENBOOKQA_PROMPTS ->
                new SourceOrder(List.of("main", "additional"), List.of(TRAIN, TEST, VALIDATION), "");
            case ARC -> new SourceOrder(List.of("challenge", "easy"), List.of(TRAIN, TEST, VALIDATION), "");
            case LOGIQA -> new SourceOrder(List.of(), List.of(TRAIN, VALIDATION, TEST), "");
            case GSM8K -> new SourceOrder(List.of(), List.of(TRAIN), SOCRATIC);
            case GSM8K_PROMPTS -> new SourceOrder(List.of(), List.of(TRAIN, TEST), SOCRATIC);
            default -> SourceOrder.BY_NAME;
        };
    }
}
