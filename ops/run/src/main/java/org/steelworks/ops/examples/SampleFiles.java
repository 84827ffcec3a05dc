package org.steelworks.ops.examples;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;

/** Writes generated records in the containers that public data sets use. A consumer fills each record. */
record SampleFiles(CorpusFolder folder, int recordsPerFile) {
    void lines(String name, Consumer<ObjectNode> record) throws IOException {
        folder.write(name, jsonLines(record));
    }

    void array(String name, Consumer<ObjectNode> record) throws IOException {
        folder.write(name, JSON.writerWithDefaultPrettyPrinter().writeValueAsBytes(generate(record)));
    }

    /** Every value must be a string. */
    void table(String name, Consumer<ObjectNode> record) throws IOException {
        folder.write(name, StringTable.toParquet(generate(record)));
    }

    /** Writes {@code directory/member.tar.gz}, which holds one file of JSON lines. */
    void archive(String directory, String member, Consumer<ObjectNode> record) throws IOException {
        byte[] lines = jsonLines(record);
        TarArchiveEntry entry = new TarArchiveEntry(member);
        entry.setSize(lines.length);
        // A fixed time makes the file depend only on the seed.
        entry.setModTime(0);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (TarArchiveOutputStream tar = new TarArchiveOutputStream(bytes)) {
            tar.putArchiveEntry(entry);
            tar.write(lines);
            tar.closeArchiveEntry();
        }
        folder.write(directory + "/" + member + ".tar.gz", bytes.toByteArray());
    }

    /** Appends two turns in ShareGPT's layout. */
    static void addTurns(ArrayNode turns, Passages.Turn turn, String assistantRole) {
        turns.addObject().put("from", "human").put("value", turn.question());
        turns.addObject().put("from", assistantRole).put("value", turn.answer());
    }

    private byte[] jsonLines(Consumer<ObjectNode> record) throws IOException {
        ByteArrayOutputStream lines = new ByteArrayOutputStream();
        for (JsonNode node : generate(record)) {
            lines.write(JSON.writeValueAsBytes(node));
            lines.write('\n');
        }
        return lines.toByteArray();
    }

    private List<ObjectNode> generate(Consumer<ObjectNode> record) {
        List<ObjectNode> nodes =
                Stream.generate(JSON::createObjectNode).limit(recordsPerFile).toList();
        nodes.forEach(record);
        return nodes;
    }
}
