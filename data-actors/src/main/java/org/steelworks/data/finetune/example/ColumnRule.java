package org.steelworks.data.finetune.example;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.steelworks.text.chat.NormalizedKeys;

/** Infers which columns of a table hold the prompt and the answer when the column names are non-standard. */
final class ColumnRule {
    private static final Pattern METADATA = Pattern.compile("(.*_)?(id|uuid|guid|idx|index|url|uri)|unnamed.*|#|no\\.?"
            + "|row|split|meta|metadata|timestamp|(created|updated)(_at)?|license|序号|编号");

    /** Column names that are metadata in a table of documents. In other tables they may be a prompt or an answer. */
    private static final Pattern DOCUMENT_METADATA =
            Pattern.compile("title|source|author|date|lang|language|file|filename|path|标题|来源|作者");

    private static final Pattern DOCUMENT = Pattern.compile("text|content|body|document|文本|正文|内容");

    private static final Pattern ANSWER = Pattern.compile("(.*_)?(answer|output|response|target|tgt|labels?|class"
            + "|category|intent|sentiment|summary|translation|corrected|rewritten|result)(_text|_name)?"
            + "|标签|类别|分类|摘要|译文|答案|回答|输出");

    /**
     * Names of passage and answer-option columns. The prompt needs them, but the standard format readers ignore them.
     */
    private static final Pattern CONTEXT = Pattern.compile("passage|paragraph|options|choices|(option_)?[a-e]");

    /**
     * The minimum fraction of non-empty cells in a usable column. A sparser column would make too many rows invalid.
     */
    private static final double MIN_NON_EMPTY_FRACTION = 0.95;

    /** The first column is taken as the prompt if its mean length is at least this multiple of every other column's. */
    private static final double MIN_LENGTH_RATIO = 2;

    private record Column(String name, double meanLength, long distinctValues, boolean nested, boolean isRowIndex) {
        boolean nameMatches(Pattern names) {
            return names.matcher(NormalizedKeys.normalize(name)).matches();
        }
    }

    /**
     * The inferred columns, in the syntax of {@code data.fields}.
     *
     * @param prompt the prompt column or template, the text column in a table of documents, or null if no column has
     *     text
     * @param answer the answer column or template, or null for a table of documents
     */
    record Roles(String prompt, String answer) {}

    private ColumnRule() {}

    /** Whether the rows have a passage or answer options in columns of their own. */
    static boolean hasContext(List<JsonNode> rows) {
        return columns(rows).stream().anyMatch(column -> column.nameMatches(CONTEXT));
    }

    /**
     * Infers the column roles from sample rows.
     *
     * @param answer the answer column specified by the user, or null
     */
    static Roles of(List<JsonNode> rows, String answer) {
        List<Column> allColumns = columns(rows);
        List<Column> columns = informativeColumns(allColumns);
        if (answer != null) {
            List<Column> others = columns.stream()
                    .filter(column -> !NormalizedKeys.normalize(column.name()).equals(NormalizedKeys.normalize(answer)))
                    .toList();
            return new Roles(others.isEmpty() ? null : template(others), answer);
        }
        List<Column> content = columns.stream()
                .filter(column -> !column.nameMatches(DOCUMENT_METADATA))
                .toList();
        if (content.size() == 1 && content.get(0).nameMatches(DOCUMENT)) {
            return new Roles(content.get(0).name(), null);
        }
        if (columns.size() < 2) {
            return new Roles(columns.isEmpty() ? null : columns.get(0).name(), null);
        }
        List<Column> answerColumns =
                columns.stream().filter(column -> column.nameMatches(ANSWER)).toList();
        if (!answerColumns.isEmpty() && answerColumns.size() < columns.size()) {
            // Keep all answer-like columns out of the prompt. Otherwise label would leak label_text.
            List<Column> prompt = columns.stream()
                    .filter(column -> !answerColumns.contains(column))
                    .toList();
            Column longest = Collections.max(answerColumns, Comparator.comparingDouble(Column::meanLength));
            return new Roles(template(prompt), template(List.of(longest)));
        }
        return inferFromContent(columns, rows.size());
    }

    private static Roles inferFromContent(List<Column> columns, int rows) {
        Column first = columns.get(0);
        List<Column> rest = columns.subList(1, columns.size());
        if (rest.stream().allMatch(column -> MIN_LENGTH_RATIO * column.meanLength() <= first.meanLength())) {
            return new Roles(template(List.of(first)), template(rest));
        }
        Column last = columns.get(columns.size() - 1);
        if (columns.size() == 2 && isCategorical(first, rows) && !isCategorical(last, rows)) {
            return new Roles(template(rest), template(List.of(first)));
        }
        return new Roles(template(columns.subList(0, columns.size() - 1)), template(List.of(last)));
    }

    private static boolean isCategorical(Column column, int rows) {
        return 3 * column.distinctValues() <= rows;
    }

    private static List<Column> informativeColumns(List<Column> allColumns) {
        List<Column> columns = allColumns.stream()
                .filter(column -> !column.nameMatches(METADATA) && !column.isRowIndex())
                .toList();
        // Keep a constant answer column, so that validation can report it later.
        List<Column> varying = columns.stream()
                .filter(column -> column.distinctValues() > 1 || column.nameMatches(ANSWER))
                .toList();
        return varying.size() >= 2 ? varying : columns;
    }

    private static String template(List<Column> columns) {
        if (columns.size() == 1) {
            return columns.get(0).nested()
                    ? "{" + columns.get(0).name() + "}"
                    : columns.get(0).name();
        }
        return columns.stream()
                .map(column -> column.name() + ": {" + column.name() + "}")
                .collect(Collectors.joining("\n"));
    }

    private static List<Column> columns(List<JsonNode> rows) {
        Map<String, List<JsonNode>> values = new LinkedHashMap<>();
        for (JsonNode row : rows) {
            for (Map.Entry<String, JsonNode> field : row.properties()) {
                List<JsonNode> cells = values.computeIfAbsent(field.getKey(), name -> new ArrayList<>());
                if (!field.getValue().isNull() && !text(field.getValue()).isBlank()) {
                    cells.add(field.getValue());
                }
            }
        }
        List<Column> columns = new ArrayList<>();
        values.forEach((name, cells) -> {
            // one empty cell does not disqualify a column of a small table
            if (!cells.isEmpty() && cells.size() >= Math.min(rows.size() - 1, MIN_NON_EMPTY_FRACTION * rows.size())) {
                List<String> texts = cells.stream().map(ColumnRule::text).toList();
                columns.add(new Column(
                        name,
                        texts.stream().mapToInt(String::length).average().orElse(0),
                        texts.stream().distinct().count(),
                        cells.stream().anyMatch(JsonNode::isContainerNode),
                        values.size() > 2 && isRowNumber(texts)));
            }
        });
        return columns;
    }

    private static boolean isRowNumber(List<String> texts) {
        long previous = -1;
        for (String text : texts) {
            if (!text.matches("[0-9]{1,18}") || Long.parseLong(text) <= previous) {
                return false;
            }
            previous = Long.parseLong(text);
        }
        return true;
    }

    private static String text(JsonNode value) {
        return value.isContainerNode() ? value.toString() : value.asText();
    }
}
