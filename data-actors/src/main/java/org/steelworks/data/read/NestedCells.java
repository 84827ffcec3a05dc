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
    private record Part(
            SchemaElement element,
            int defined,
            int repeated,
            List<Part> parts,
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
    private final int longestPage;
    private final List<TableColumn> all = new ArrayList<>();
    private final Part whole;
    private int next;

    /** Reads the first pages. Corrupt data causes a {@link DamagedInput} or any runtime exception. */
    NestedCells(FileChannel file, TableFooter.Column column, Chunks chunks, String writer, int longestPage)
            throws IOException {
        this.file = file;
        this.tree = column.tree();
        this.chunks = chunks;
        this.writer = writer;
        this.longestPage = longestPage;
        this.whole = part(List.of(), 0, 0, false);
    }

    private Part part(List<String> above, int defined, int repeated, boolean inOmitting) throws IOException {
        SchemaElement element = tree.get(next++);
        List<String> path = new ArrayList<>(above);
        path.add(element.getName());
        boolean repeats = element.getRepetition_type() == FieldRepetitionType.REPEATED;
        int itsDefined = defined + (element.getRepetition_type() == FieldRepetitionType.REQUIRED ? 0 : 1);
        int itsRepeated = repeated + (repeats ? 1 : 0);
        if (!element.isSetNum_children() || element.getNum_children() == 0) {
            TableColumn values =
                    new TableColumn(file, path, element, itsRepeated, itsDefined, chunks.of(path), writer, longestPage);
            all.add(values);
            return new Part(element, itsDefined, itsRepeated, List.of(), values, false);
        }
        boolean omitsNulls = inOmitting || NullMembers.areOmittedIn(element.getName());
        List<Part> parts = new ArrayList<>();
        for (int i = 0; i < element.getNum_children(); i++) {
            parts.add(part(path, itsDefined, itsRepeated, omitsNulls));
        }
        return new Part(element, itsDefined, itsRepeated, parts, null, omitsNulls);
    }

    @Override
    public void writeTo(RowBytes row) {
        row.key(whole.element().getName());
        write(whole, row);
    }

    private void write(Part part, RowBytes row) {
        if (!part.isRepeated()) {
            one(part, row);
            return;
        }
        row.mark('[');
        if (part.first().depth() < part.defined()) {
            skip(part);
        } else {
            one(part, row);
            while (part.first().repetition() == part.repeated()) {
                row.mark(',');
                one(part, row);
            }
        }
        row.mark(']');
    }

    private void one(Part part, RowBytes row) {
        if (part.first().depth() < part.defined()) {
            skip(part);
            row.literal("null");
        } else if (part.values() != null) {
            part.values().writeValue(row);
        } else if (part.isList()) {
            elements(part.parts().get(0), row);
        } else if (part.isMap()) {
            entries(part.parts().get(0), row);
        } else {
            structure(part, row);
        }
    }

    /** Writes a list. The repeated node normally wraps the element, but older writers make it the element itself. */
    private void elements(Part repeating, RowBytes row) {
        boolean wrapped =
                repeating.parts().size() == 1 && !repeating.element().getName().equals("array");
        if (!wrapped) {
            write(repeating, row);
            return;
        }
        row.mark('[');
        if (repeating.first().depth() < repeating.defined()) {
            skip(repeating);
        } else {
            write(repeating.parts().get(0), row);
            while (repeating.first().repetition() == repeating.repeated()) {
                row.mark(',');
                write(repeating.parts().get(0), row);
            }
        }
        row.mark(']');
    }

    private void structure(Part part, RowBytes row) {
        boolean first = true;
        row.mark('{');
        for (Part member : part.parts()) {
            if (part.omitsNulls() && !member.isRepeated() && member.first().depth() < member.defined()) {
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

    private void entries(Part repeating, RowBytes row) {
        row.mark('{');
        if (repeating.first().depth() < repeating.defined()) {
            skip(repeating);
        } else {
            entry(repeating, row);
            while (repeating.first().repetition() == repeating.repeated()) {
                row.mark(',');
                entry(repeating, row);
            }
        }
        row.mark('}');
    }

    private void entry(Part repeating, RowBytes row) {
        write(repeating.parts().get(0), row);
        row.mark(':');
        write(repeating.parts().get(1), row);
    }

    /** Skips a missing value, which still occupies one entry in each primitive column. */
    private static void skip(Part part) {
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
