package org.steelworks.data.finetune.column;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.steelworks.data.finetune.row.FieldMap;
import org.steelworks.data.read.record.DeclaredColumns;

/** The profiles of a table's columns. The members of an object are columns too. Immutable. */
public final class TableProfile {
    /** The limit on profiled columns. Rows that use their keys as data would otherwise have any number of them. */
    private static final int MAX_COLUMNS = 256;

    private static final int MAX_DEPTH = 3;

    /** The names of an object that is one answer, whatever its members are called. */
    private static final Pattern WHOLE_OBJECT =
            Pattern.compile("(.*_)?(output|response|completion|target|result|json)");

    private final List<Column> columns = new ArrayList<>();
    private final DeclaredColumns declared;
    private final long rows;

    /**
     * @param sample rows with class names in place of declared class numbers
     * @param rows the number of rows in the whole table
     */
    public TableProfile(List<JsonNode> sample, DeclaredColumns declared, long rows) {
        this.declared = declared;
        this.rows = rows;
        if (!sample.isEmpty()) {
            addMembers("", names(declared.header(), sample), sample, 1);
        }
    }

    /** Lists the keys in the order of the file, although rows may omit their empty cells. */
    private static List<String> names(List<String> header, List<JsonNode> objects) {
        List<String> names = new ArrayList<>(header.subList(0, Math.min(MAX_COLUMNS, header.size())));
        Set<String> known = new HashSet<>(names);
        for (JsonNode object : objects.stream()
                .sorted(Comparator.comparingInt(JsonNode::size).reversed())
                .toList()) {
            String previous = null;
            for (Map.Entry<String, JsonNode> member : object.properties()) {
                if (names.size() < MAX_COLUMNS && known.add(member.getKey())) {
                    names.add(names.indexOf(previous) + 1, member.getKey());
                }
                previous = member.getKey();
            }
        }
        return names;
    }

    private void addMembers(String prefix, List<String> names, List<JsonNode> objects, int depth) {
        for (String name : names) {
            if (columns.size() == MAX_COLUMNS) {
                return;
            }
            List<JsonNode> cells =
                    objects.stream().map(object -> object.path(name)).toList();
            List<JsonNode> parsed = cells.stream().map(Column::parsed).toList();
            boolean isObject = 2 * parsed.stream().filter(JsonNode::isObject).count() > cells.size();
            List<String> members = isObject && depth < MAX_DEPTH ? names(List.of(), parsed) : List.of();
            if (!members.isEmpty() && groupsColumns(name, members, objects)) {
                addMembers(prefix + name + ".", members, parsed, depth + 1);
            } else {
                columns.add(new Column(prefix + name, columns.size(), declaration(prefix + name), cells));
            }
        }
    }

    /** Whether an object only groups columns. Otherwise it is a value, such as a record to extract from a text. */
    private static boolean groupsColumns(String name, List<String> members, List<JsonNode> siblings) {
        if (WHOLE_OBJECT.matcher(NameHint.stem(name)).matches()) {
            return false;
        }
        return NameHint.of(name) == NameHint.METADATA
                || (NameHint.of(name) == NameHint.PASSAGE
                        && members.stream().anyMatch(member -> NameHint.of(member) == NameHint.PASSAGE))
                || (NameHint.of(name) != NameHint.NONE
                        && members.stream().anyMatch(member -> member.matches("text|stem|aliases|label")))
                || names(List.of(), siblings).stream().noneMatch(sibling -> isText(sibling, siblings));
    }

    private static boolean isText(String name, List<JsonNode> objects) {
        Column column = new Column(
                name,
                0,
                Column.Declared.NOTHING,
                objects.stream().map(object -> object.path(name)).toList());
        return column.type() == CellType.TEXT
                && !NameHint.isIdentifier(name)
                && !column.isEmpty()
                && !column.isClass()
                && (objects.size() == 1 || !column.isConstant());
    }

    private Column.Declared declaration(String name) {
        if (declared.classNames().containsKey(name)) {
            return Column.Declared.CLASSES;
        }
        return declared.indexes().contains(name) ? Column.Declared.INDEX : Column.Declared.NOTHING;
    }

    List<Column> columns() {
        return Collections.unmodifiableList(columns);
    }

    /** The columns at, above or below any of these paths. */
    List<Column> at(Collection<String> paths) {
        return columns.stream()
                .filter(column -> paths.stream().anyMatch(path -> FieldMap.overlap(path, column.name())))
                .toList();
    }

    /** Whether the only row holds a whole table, as pandas writes JSON by default or with {@code orient="split"}. */
    boolean isTableInOneRow() {
        List<String> names = columns.stream().map(Column::name).toList();
        return rows == 1
                && names.size() > 1
                && (names.stream().allMatch(name -> name.matches(".+\\.[0-9]+"))
                        || names.containsAll(List.of("columns", "data")));
    }

    long rows() {
        return rows;
    }

    List<String> classNames(Column column) {
        return declared.classNames().getOrDefault(column.name(), List.of());
    }
}
