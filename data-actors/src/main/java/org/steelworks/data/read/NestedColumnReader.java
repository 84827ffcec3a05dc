package org.steelworks.data.read;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.List;
import org.apache.parquet.format.ColumnMetaData;
import org.apache.parquet.format.ConvertedType;
import org.apache.parquet.format.FieldRepetitionType;
import org.apache.parquet.format.SchemaElement;
import org.steelworks.data.read.record.DamagedInput;
import org.steelworks.data.read.record.NullMembers;
import org.steelworks.data.read.record.RowBytes;

/**
 * Reassembles a Parquet column of lists or structs. Parquet stores each primitive field as a separate column with
 * definition and repetition levels. Not thread-safe.
 */
final class NestedColumnReader implements TableCells {
    /** Looks up the column chunk for a schema path. */
    interface Chunks {
        ColumnMetaData of(List<String> path) throws DamagedInput;
    }

    /**
     * A node in the column's schema tree.
     *
     * @param defined the definition level at which the node is present
     * @param repeated the repetition level of this node, or of its nearest repeated ancestor
     * @param values the reader of a primitive node, or null for a group
     * @param omitsNulls see {@link NullMembers}
     */
    private record SchemaNode(
            SchemaElement element,
            int defined,
            int repeated,
            List<SchemaNode> parts,
            TableColumn values,
            boolean omitsNulls) {
        boolean isRepeated() {
            return element.getRepetition_type() == FieldRepetitionType.REPEATED;
        }

        /** Whether it is a list, whose only child is a repeated node with the elements. */
        boolean isList() {
            return element.getConverted_type() == ConvertedType.LIST
                    && parts.size() == 1
                    && parts.get(0).isRepeated();
        }

        /** Whether it is a map with strings as keys. */
        boolean isMap() {
            return element.getConverted_type() == ConvertedType.MAP
                    && parts.size() == 1
                    && parts.get(0).isRepeated()
                    && parts.get(0).parts().size() == 2
                    && parts.get(0).parts().get(0).element().getConverted_type() == ConvertedType.UTF8;
        }

        /** The first primitive column under this node. Its levels represent the whole node. */
        TableColumn firstLeafColumn() {
            return values != null ? values : parts.get(0).firstLeafColumn();
        }
    }

    private final FileChannel file;
    private final List<SchemaElement> tree;
    private final Chunks chunks;
    private final String writer;
    private final int maxPageBytes;
    private final List<TableColumn> leafColumns = new ArrayList<>();
    private final SchemaNode root;
    private int nextElementIndex;

    /** Reads the first pages. Corrupt data causes a {@link DamagedInput} or any runtime exception. */
    NestedColumnReader(FileChannel file, TableFooter.Column column, Chunks chunks, String writer, int maxPageBytes)
            throws IOException {
        this.file = file;
        this.tree = column.tree();
        this.chunks = chunks;
        this.writer = writer;
        this.maxPageBytes = maxPageBytes;
        this.root = parseSchemaNode(List.of(), 0, 0, false);
    }

    private SchemaNode parseSchemaNode(List<String> parentPath, int defined, int repeated, boolean parentOmitsNulls)
            throws IOException {
        SchemaElement element = tree.get(nextElementIndex++);
        List<String> path = new ArrayList<>(parentPath);
        path.add(element.getName());
        boolean repeats = element.getRepetition_type() == FieldRepetitionType.REPEATED;
        int definitionLevel = defined + (element.getRepetition_type() == FieldRepetitionType.REQUIRED ? 0 : 1);
        int repetitionLevel = repeated + (repeats ? 1 : 0);
        if (!element.isSetNum_children() || element.getNum_children() == 0) {
            TableColumn values = new TableColumn(
                    file, path, element, repetitionLevel, definitionLevel, chunks.of(path), writer, maxPageBytes);
            leafColumns.add(values);
            return new SchemaNode(element, definitionLevel, repetitionLevel, List.of(), values, false);
        }
        boolean omitsNulls = parentOmitsNulls || NullMembers.areOmittedIn(element.getName());
        List<SchemaNode> children = new ArrayList<>();
        for (int i = 0; i < element.getNum_children(); i++) {
            children.add(parseSchemaNode(path, definitionLevel, repetitionLevel, omitsNulls));
        }
        return new SchemaNode(element, definitionLevel, repetitionLevel, children, null, omitsNulls);
    }

    @Override
    public void writeTo(RowBytes row) {
        row.key(root.element().getName());
        write(root, row);
    }

    private void write(SchemaNode node, RowBytes row) {
        if (!node.isRepeated()) {
            writeSingle(node, row);
            return;
        }
        row.punctuation('[');
        if (node.firstLeafColumn().definitionLevel() < node.defined()) {
            skip(node);
        } else {
            writeSingle(node, row);
            while (node.firstLeafColumn().repetitionLevel() == node.repeated()) {
                row.punctuation(',');
                writeSingle(node, row);
            }
        }
        row.punctuation(']');
    }

    private void writeSingle(SchemaNode node, RowBytes row) {
        if (node.firstLeafColumn().definitionLevel() < node.defined()) {
            skip(node);
            row.literal("null");
        } else if (node.values() != null) {
            node.values().writeValue(row);
        } else if (node.isList()) {
            writeList(node.parts().get(0), row);
        } else if (node.isMap()) {
            writeMap(node.parts().get(0), row);
        } else {
            writeStruct(node, row);
        }
    }

    /** Writes a list. The repeated node normally wraps the element, but older writers make it the element itself. */
    private void writeList(SchemaNode repeatedNode, RowBytes row) {
        boolean wrapped = repeatedNode.parts().size() == 1
                && !repeatedNode.element().getName().equals("array");
        if (!wrapped) {
            write(repeatedNode, row);
            return;
        }
        row.punctuation('[');
        if (repeatedNode.firstLeafColumn().definitionLevel() < repeatedNode.defined()) {
            skip(repeatedNode);
        } else {
            write(repeatedNode.parts().get(0), row);
            while (repeatedNode.firstLeafColumn().repetitionLevel() == repeatedNode.repeated()) {
                row.punctuation(',');
                write(repeatedNode.parts().get(0), row);
            }
        }
        row.punctuation(']');
    }

    private void writeStruct(SchemaNode node, RowBytes row) {
        boolean isFirstField = true;
        row.punctuation('{');
        for (SchemaNode member : node.parts()) {
            if (node.omitsNulls()
                    && !member.isRepeated()
                    && member.firstLeafColumn().definitionLevel() < member.defined()) {
                skip(member);
                continue;
            }
            if (!isFirstField) {
                row.punctuation(',');
            }
            isFirstField = false;
            row.nestedKey(member.element().getName());
            write(member, row);
        }
        row.punctuation('}');
    }

    private void writeMap(SchemaNode repeatedNode, RowBytes row) {
        row.punctuation('{');
        if (repeatedNode.firstLeafColumn().definitionLevel() < repeatedNode.defined()) {
            skip(repeatedNode);
        } else {
            writeEntry(repeatedNode, row);
            while (repeatedNode.firstLeafColumn().repetitionLevel() == repeatedNode.repeated()) {
                row.punctuation(',');
                writeEntry(repeatedNode, row);
            }
        }
        row.punctuation('}');
    }

    private void writeEntry(SchemaNode repeatedNode, RowBytes row) {
        write(repeatedNode.parts().get(0), row);
        row.punctuation(':');
        write(repeatedNode.parts().get(1), row);
    }

    /** Skips a missing value, which still occupies one entry in each primitive column. */
    private static void skip(SchemaNode node) {
        if (node.values() != null) {
            node.values().skip();
        }
        node.parts().forEach(NestedColumnReader::skip);
    }

    @Override
    public long takeBytesRead() {
        return leafColumns.stream().mapToLong(TableColumn::takeBytesRead).sum();
    }
}
