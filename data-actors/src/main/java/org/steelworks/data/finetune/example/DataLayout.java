package org.steelworks.data.finetune.example;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.FieldRole;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.Thinking;
import org.steelworks.data.finetune.row.Example;
import org.steelworks.data.pack.DocumentTexts;
import org.steelworks.data.read.input.RowFile;
import org.steelworks.data.read.record.DamagedInput;
import org.steelworks.data.read.record.JsonRow;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.text.chat.NormalizedKeys;
import org.steelworks.text.chat.Turns;

/**
 * The kind of data in a user's files, detected without a recipe.
 *
 * @param fields the value for {@code data.fields}. For a table of documents, the prompt role names the text column.
 */
public record DataLayout(List<Path> paths, Content content, Map<FieldRole, String> fields) {
    private static final Pattern TABLE =
            Pattern.compile("(?i).*\\.(jsonl?|ndjson|parquet|arrow|feather|xls[xm]|csv|tsv)(\\.(gz|zst|bz2|xz|zip))?");

    /**
     * The maximum sample size. A large input yields at least half this many rows. They are evenly spaced, because files
     * are often sorted.
     */
    private static final int SAMPLE_ROWS = 512;

    /** The kinds of data. */
    public enum Content {
        QUESTIONS,
        CONVERSATIONS,
        PAIRS,
        DOCUMENTS
    }

    public DataLayout {
        paths = List.copyOf(paths);
        fields = Map.copyOf(fields);
    }

    /**
     * Detects the layout from a sample of the files' rows.
     *
     * @param userColumns the columns specified by the user
     * @param usesReward whether the rows are prompts for a reward function, which need no answer
     */
    public static DataLayout of(List<Path> paths, Map<FieldRole, String> userColumns, boolean usesReward)
            throws IOException {
        return detect(paths, userColumns, usesReward, false);
    }

    /** Detects the layout as {@link #of} does, but also accepts reference answers that only a reward reads, such as {@code ground_truth} or a JSON object. */
    public static DataLayout forScoring(List<Path> paths, Map<FieldRole, String> userColumns, boolean usesReward)
            throws IOException {
        return detect(paths, userColumns, usesReward, true);
    }

    private static DataLayout detect(
            List<Path> paths, Map<FieldRole, String> userColumns, boolean usesReward, boolean acceptsReferences)
            throws IOException {
        ExamplesSpec spec = new DataLayout(paths, Content.QUESTIONS, userColumns).spec();
        List<RawLine> lines = sample(spec);
        List<JsonNode> rows = lines.stream()
                .map(line -> JsonRow.of(line, ReadingRules.CORRECTED).object())
                .filter(Objects::nonNull)
                .toList();
        Optional<Content> standardContent = standardContent(spec, lines, usesReward ? RunKind.GRPO : RunKind.SFT);
        if (standardContent.isEmpty() && acceptsReferences && haveReferences(spec, lines)) {
            standardContent = Optional.of(Content.QUESTIONS);
        }
        boolean omitsContextColumns = userColumns.isEmpty()
                && standardContent.equals(Optional.of(Content.QUESTIONS))
                && ColumnRule.hasContext(rows);
        if (standardContent.isPresent() && !omitsContextColumns) {
            return new DataLayout(paths, standardContent.get(), userColumns);
        }
        if (userColumns.isEmpty() && (!allTabular(spec) || paths.stream().anyMatch(DataLayout::isPrepared))) {
            return new DataLayout(paths, Content.DOCUMENTS, Map.of());
        }
        ColumnRule.Roles roles = ColumnRule.of(rows, userColumns.get(FieldRole.ANSWER));
        if (roles.prompt() == null || isMalformedExamples(rows, roles, userColumns)) {
            // Treat the rows as questions, so that the row reader reports the error.
            return new DataLayout(paths, Content.QUESTIONS, userColumns);
        }
        Map<FieldRole, String> fields = new EnumMap<>(FieldRole.class);
        fields.put(FieldRole.PROMPT, roles.prompt());
        if (roles.answer() != null) {
            fields.put(FieldRole.ANSWER, roles.answer());
        }
        fields.putAll(userColumns);
        boolean documents = roles.answer() == null && userColumns.isEmpty() && !usesReward;
        return new DataLayout(paths, documents ? Content.DOCUMENTS : Content.QUESTIONS, fields);
    }

    /**
     * Returns whether the rows are questions without answers or malformed conversations, which must not be treated as
     * documents.
     */
    private static boolean isMalformedExamples(
            List<JsonNode> rows, ColumnRule.Roles roles, Map<FieldRole, String> userColumns) {
        boolean isQuestionColumn = Turns.QUESTION_FIELDS.contains(NormalizedKeys.normalize(roles.prompt()));
        return userColumns.isEmpty()
                && ((roles.answer() == null && isQuestionColumn)
                        || NormalizedKeys.of(rows.get(0)).hasAny(Turns.MESSAGE_LIST_FIELDS));
    }

    /** Opens one of the files. */
    public RowFile open(Path file) throws IOException {
        return ExampleFiles.open(spec(), file);
    }

    /** Returns an {@link ExamplesSpec} that reads these files as training data. */
    public ExamplesSpec spec() {
        return new ExamplesSpec(
                paths.stream()
                        .map(path -> new ExamplesSpec.Source(path.toString(), 1, ExamplesSpec.LossScope.ANSWERS))
                        .toList(),
                List.of(),
                0,
                "auto",
                fields,
                ExamplesSpec.QWEN,
                null,
                Thinking.AUTO,
                "text",
                ExamplesSpec.OverlengthPolicy.DROP,
                false,
                0,
                0);
    }

    /**
     * Calls the consumer with the text of each document.
     *
     * @return the number of rows and files that have no text
     */
    public long forEachDocument(Consumer<String> consumer) throws IOException {
        if (fields.isEmpty()) {
            DocumentTexts documents = DocumentTexts.in(paths);
            documents.forEach(consumer, (bytes, total) -> {});
            return documents.rejected();
        }
        AtomicLong withoutText = new AtomicLong();
        ExamplesSpec spec = spec();
        for (Path file : files(spec)) {
            ExampleFiles.open(spec, file).forEach(line -> {
                JsonNode row = JsonRow.of(line, ReadingRules.CORRECTED).object();
                String text = row == null
                        ? ""
                        : row.path(fields.get(FieldRole.PROMPT)).asText("");
                if (text.isBlank()) {
                    withoutText.incrementAndGet();
                } else {
                    consumer.accept(text);
                }
            });
        }
        return withoutText.get();
    }

    /** Returns the most common kind of row, or empty unless more than half of the rows are in a standard format. */
    private static Optional<Content> standardContent(ExamplesSpec spec, List<RawLine> lines, RunKind kind) {
        Map<Content, Integer> counts = new EnumMap<>(Content.class);
        RowReader pairReader = new RowReader(spec, RunKind.DPO, AnswerKeyRule.NONE);
        RowReader exampleReader = new RowReader(spec, kind, AnswerKeyRule.NONE);
        for (RawLine line : lines) {
            ExampleSplit.example(pairReader, line)
                    .filter(pair -> kind == RunKind.SFT && !spec.fields().containsKey(FieldRole.ANSWER))
                    .or(() -> ExampleSplit.example(exampleReader, line))
                    .ifPresent(example -> counts.merge(content(example), 1, Integer::sum));
        }
        int valid = counts.values().stream().mapToInt(Integer::intValue).sum();
        return counts.entrySet().stream()
                .max(Map.Entry.comparingByValue())
                .filter(mostCommon -> 2 * valid > lines.size())
                .map(Map.Entry::getKey);
    }

    /** Whether more than half of the rows are prompts with a reference answer. */
    private static boolean haveReferences(ExamplesSpec spec, List<RawLine> lines) {
        RowReader reader = new RowReader(spec, RunKind.GRPO, AnswerKeyRule.NONE);
        long withReference = lines.stream()
                .flatMap(line -> ExampleSplit.example(reader, line).stream())
                .filter(example -> !ExampleSplit.Question.of(example).answer().isEmpty())
                .count();
        return 2 * withReference > lines.size();
    }

    private static Content content(Example example) {
        return switch (example.format()) {
            case PREFERENCE -> Content.PAIRS;
            case MESSAGES, SHAREGPT -> Content.CONVERSATIONS;
            case ALPACA, PROMPT -> Content.QUESTIONS;
        };
    }

    private static boolean allTabular(ExamplesSpec spec) throws IOException {
        List<Path> files = files(spec);
        return !files.isEmpty() && files.stream().allMatch(DataLayout::isTable);
    }

    /** Whether {@code steel prepare} wrote this folder, so that it holds reports beside its documents. */
    private static boolean isPrepared(Path path) {
        return Files.exists(path.resolve("report.json")) && Files.exists(path.resolve("report.html"));
    }

    private static boolean isTable(Path file) {
        return TABLE.matcher(file.getFileName().toString()).matches();
    }

    /** Lists the training files. Returns an empty list if a path is missing or contains no dataset files. */
    private static List<Path> files(ExamplesSpec spec) throws IOException {
        try {
            return ExampleFiles.train(spec).stream()
                    .flatMap(source -> source.paths().stream())
                    .toList();
        } catch (NoSuchFileException e) {
            return List.of();
        }
    }

    private static List<RawLine> sample(ExamplesSpec spec) throws IOException {
        List<RawLine> sample = new ArrayList<>();
        AtomicLong seen = new AtomicLong();
        AtomicLong stride = new AtomicLong(1);
        for (Path file : files(spec)) {
            try {
                ExampleFiles.open(spec, file).forFirst(isTable(file) ? Long.MAX_VALUE : SAMPLE_ROWS, line -> {
                    if (seen.getAndIncrement() % stride.get() == 0) {
                        sample.add(line);
                    }
                    if (sample.size() == SAMPLE_ROWS) {
                        for (int i = SAMPLE_ROWS - 1; i > 0; i -= 2) {
                            sample.remove(i);
                        }
                        stride.set(2 * stride.get());
                    }
                });
            } catch (DamagedInput e) {
                // A non-tabular file is read as a plain document later.
                if (isTable(file)) {
                    throw e;
                }
            }
        }
        return sample;
    }
}
