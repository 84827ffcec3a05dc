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
final class NestedCells implements TableCells {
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
        TableColumn first() {
            return values != null ? values : parts.get(0).first();
        }
    }

    private final FileChannel file;
    private final List<SchemaElement> tree;
    private final Chunks chunks;
    private final String writer;
    private final int maxPageBytes;
    private final List<TableColumn> all = new ArrayList<>();
    private final SchemaNode root;
    private int next;

    /** Reads the first pages. Corrupt data causes a {@link DamagedInput} or any runtime exception. */
    NestedCells(FileChannel file, TableFooter.Column column, Chunks chunks, String writer, int maxPageBytes)
            throws IOException {
        this.file = file;
        this.tree = column.tree();
        this.chunks = chunks;
        this.writer = writer;
        this.maxPageBytes = maxPageBytes;
        this.root = part(List.of(), 0, 0, false);
    }

    private SchemaNode part(List<String> parentPath, int defined, int repeated, boolean parentOmitsNulls)
            throws IOException {
        SchemaElement element = tree.get(next++);
        List<String> path = new ArrayList<>(parentPath);
        path.add(element.getName());
        boolean repeats = element.getRepetition_type() == FieldRepetitionType.REPEATED;
        int definitionLevel = defined + (element.getRepetition_type() == FieldRepetitionType.REQUIRED ? 0 : 1);
        int repetitionLevel = repeated + (repeats ? 1 : 0);
        if (!element.isSetNum_children() || element.getNum_children() == 0) {
            TableColumn values = new TableColumn(
                    file, path, element, repetitionLevel, definitionLevel, chunks.of(path), writer, maxPageBytes);
            all.add(values);
            return new SchemaNode(element, definitionLevel, repetitionLevel, List.of(), values, false);
        }
        boolean omitsNulls = parentOmitsNulls || NullMembers.areOmittedIn(element.getName());
        List<SchemaNode> parts = new ArrayList<>();
        for (int i = 0; i < element.getNum_children(); i++) {
            parts.add(part(path, definitionLevel, repetitionLevel, omitsNulls));
        }
        return new SchemaNode(element, definitionLevel, repetitionLevel, parts, null, omitsNulls);
    }

    @Override
    public void writeTo(RowBytes row) {
        row.key(root.element().getName());
        write(root, row);
    }

    private void write(SchemaNode part, RowBytes row) {
        if (!part.isRepeated()) {
            writeSingle(part, row);
            return;
        }
        row.mark('[');
        if (part.first().definitionLevel() < part.defined()) {
            skip(part);
        } else {
            writeSingle(part, row);
            while (part.first().repetitionLevel() == part.repeated()) {
                row.mark(',');
                writeSingle(part, row);
            }
        }
        row.mark(']');
    }

    private void writeSingle(SchemaNode part, RowBytes row) {
        if (part.first().definitionLevel() < part.defined()) {
            skip(part);
            row.literal("null");
        } else if (part.values() != null) {
            part.values().writeValue(row);
        } else if (part.isList()) {
            writeList(part.parts().get(0), row);
        } else if (part.isMap()) {
            entries(part.parts().get(0), row);
        } else {
            writeStruct(part, row);
        }
    }

    /** Writes a list. The repeated node normally wraps the element, but older writers make it the element itself. */
    private void writeList(SchemaNode repeating, RowBytes row) {
        boolean wrapped =
                repeating.parts().size() == 1 && !repeating.element().getName().equals("array");
        if (!wrapped) {
            write(repeating, row);
            return;
        }
        row.mark('[');
        if (repeating.first().definitionLevel() < repeating.defined()) {
            skip(repeating);
        } else {
            write(repeating.parts().get(0), row);
            while (repeating.first().repetitionLevel() == repeating.repeated()) {
                row.mark(',');
                write(repeating.parts().get(0), row);
            }
        }
        row.mark(']');
    }

    private void writeStruct(SchemaNode part, RowBytes row) {
        boolean first = true;
        row.mark('{');
        for (SchemaNode member : part.parts()) {
            if (part.omitsNulls() && !member.isRepeated() && member.first().definitionLevel() < member.defined()) {
                skip(member);
                continue;
            }
            if (!first) {
                row.mark(',');
            }
            first = false;
            row.label(member.element().getName());
            write(member, row);
        }
        row.mark('}');
    }

    private void entries(SchemaNode repeating, RowBytes row) {
        row.mark('{');
        if (repeating.first().definitionLevel() < repeating.defined()) {
            skip(repeating);
        } else {
            writeEntry(repeating, row);
            while (repeating.first().repetitionLevel() == repeating.repeated()) {
                row.mark(',');
                writeEntry(repeating, row);
            }
        }
        row.mark('}');
    }

    private void writeEntry(SchemaNode repeating, RowBytes row) {
        write(repeating.parts().get(0), row);
        row.mark(':');
        write(repeating.parts().get(1), row);
    }

    /** Skips a missing value, which still occupies one entry in each primitive column. */
    private static void skip(SchemaNode part) {
        if (part.values() != null) {
            part.values().skip();
        }
        part.parts().forEach(NestedCells::skip);
    }

    @Override
    public long takeBytesRead() {
        return all.stream().mapToLong(TableColumn::takeBytesRead).sum();
    }
}
