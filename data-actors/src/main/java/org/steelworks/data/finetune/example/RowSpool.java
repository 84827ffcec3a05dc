package org.steelworks.data.finetune.example;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.steelworks.data.shard.ProvenanceFile;

/** Buffers encoded examples in a temporary file until all input has been validated. Not thread-safe. */
final class RowSpool implements AutoCloseable {
    /** Receives the buffered examples in order. */
    interface Visitor {
        void example(int[][] rows, String fields, ProvenanceFile.Source source) throws IOException;
    }

    private final Path file;
    private final DataOutputStream out;
    private long examples;

    RowSpool(Path file) throws IOException {
        this.file = file;
        this.out = new DataOutputStream(new BufferedOutputStream(Files.newOutputStream(file), 1 << 16));
    }

    void add(RowOutcome.Used example, ProvenanceFile.Source source) throws IOException {
        List<int[]> rows = example.samples().get(0);
        out.writeInt(rows.size());
        for (int[] row : rows) {
            out.writeInt(row.length);
            for (int token : row) {
                out.writeInt(token);
            }
        }
        byte[] fields = example.rewardInputs() == null
                ? new byte[0]
                : example.rewardInputs().getBytes(StandardCharsets.UTF_8);
        out.writeInt(fields.length);
        out.write(fields);
        out.writeUTF(source.file());
        out.writeLong(source.record());
        examples++;
    }

    long examples() {
        return examples;
    }

    void forEach(Visitor visitor) throws IOException {
        out.flush();
        try (DataInputStream in = new DataInputStream(new BufferedInputStream(Files.newInputStream(file), 1 << 16))) {
            for (long i = 0; i < examples; i++) {
                int[][] rows = new int[in.readInt()][];
                for (int row = 0; row < rows.length; row++) {
                    rows[row] = new int[in.readInt()];
                    for (int token = 0; token < rows[row].length; token++) {
                        rows[row][token] = in.readInt();
                    }
                }
                byte[] fields = in.readNBytes(in.readInt());
                visitor.example(
                        rows,
                        new String(fields, StandardCharsets.UTF_8),
                        new ProvenanceFile.Source(in.readUTF(), in.readLong()));
            }
        }
    }

    @Override
    public void close() throws IOException {
        out.close();
        Files.deleteIfExists(file);
    }
}
