package org.steelworks.data.finetune.row;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Collects an {@link InputReport} in bounded memory. Not thread-safe. */
public final class InputTally {
    private static final int MAX_FILES = 100;
    /**
     * Beyond this many entries, new nested fields are grouped under their top-level column. Beyond twice as many, all
     * new fields share one entry.
     */
    private static final int MAX_FIELDS = 250;

    private static final int MAX_NAME_LENGTH = 100;

    private static final String TEMPLATE_ADVICE = "The chat template has no place for this";

    private record Key(String source, String name, Use use, Use omittedAs) {}

    private static final class Count {
        private final String example;
        private long rows;

        Count(String example) {
            this.example = example;
        }
    }

    private final Map<Path, Long> files = new LinkedHashMap<>();
    private final Set<String> notes = new LinkedHashSet<>();
    private final Map<Key, Count> fields = new LinkedHashMap<>();
    private long moreFiles;
    private Path currentFile;
    private String reasoningAdvice = TEMPLATE_ADVICE;

    /**
     * Counts a row.
     *
     * @param source the name of the recipe's path
     * @param uses empty for a row that is not a valid example
     */
    public void countRow(String source, Path file, List<FieldUse> uses) {
        if (files.size() < MAX_FILES || files.containsKey(file)) {
            files.merge(file, 1L, Long::sum);
        } else if (!file.equals(currentFile)) {
            moreFiles++;
        }
        currentFile = file;
        Set<Key> counted = new HashSet<>();
        for (FieldUse use : uses) {
            Key key = key(source, use);
            if (counted.add(key)) {
                fields.computeIfAbsent(key, first -> new Count(use.example())).rows++;
            }
        }
    }

    private Key key(String source, FieldUse use) {
        String name =
                use.field().length() > MAX_NAME_LENGTH ? use.field().substring(0, MAX_NAME_LENGTH) + "…" : use.field();
        Key key = new Key(source, name, use.use(), use.omittedAs());
        if (fields.size() < MAX_FIELDS || fields.containsKey(key)) {
            return key;
        }
        Key column = new Key(source, name.replaceFirst("(?s)\\..*", ".*"), use.use(), use.omittedAs());
        return fields.size() < 2 * MAX_FIELDS || fields.containsKey(column)
                ? column
                : new Key(source, "(other fields)", use.use(), use.omittedAs());
    }

    /** Adds a sentence about files or parts of files that are skipped. A repeated sentence counts once. */
    public void addNote(String sentence) {
        if (notes.size() < MAX_FILES) {
            notes.add(sentence);
        } else if (!notes.contains(sentence)) {
            notes.add("more was skipped than this list shows");
        }
    }

    /** Sets the sentence that explains why the chat template omits reasoning. */
    public void explainOmittedReasoning(String advice) {
        reasoningAdvice = advice;
    }

    private String omission(Use use) {
        if (use == null) {
            return null;
        }
        return use == Use.REASONING ? reasoningAdvice : TEMPLATE_ADVICE;
    }

    public InputReport report() {
        List<InputReport.File> fileReports = new ArrayList<>();
        files.forEach((path, rows) -> fileReports.add(new InputReport.File(path.toString(), rows)));
        List<InputReport.Field> fieldReports = new ArrayList<>();
        fields.forEach((key, count) -> fieldReports.add(new InputReport.Field(
                key.source(),
                key.name(),
                key.use() == null ? null : key.use().description(),
                count.rows,
                count.example,
                omission(key.omittedAs()))));
        return new InputReport(fileReports, moreFiles, List.copyOf(notes), List.of(), fieldReports);
    }
}
