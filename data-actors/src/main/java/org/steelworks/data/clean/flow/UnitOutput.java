package org.steelworks.data.clean.flow;

import static org.steelworks.core.json.Mappers.JSON;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.List;
import java.util.stream.Stream;
import org.steelworks.data.clean.Operator;
import org.steelworks.data.clean.OperatorRecipe;
import org.steelworks.data.clean.evidence.Evidence;
import org.steelworks.data.read.unit.UnitFolder;
import org.steelworks.data.read.unit.UnitStore;
import org.steelworks.data.read.unit.UnitTally;

/** Writes one unit's files under temporary names and renames them at the end. Not thread-safe. */
final class UnitOutput {
    private static final byte[] NOTHING = {};

    private final UnitFolder folder;
    private final UnitStore store;
    private final int unit;
    private final String attempt;
    private final UnitFolder.Part[] parts;
    private final OutputStream[] streams;
    private final OperatorRecipe recipe;
    private final TraceSample sample;
    private Evidence evidence;
    private UnitTally tally;

    private UnitOutput(
            UnitFolder folder,
            UnitStore store,
            int unit,
            String attempt,
            OperatorRecipe recipe,
            TraceSample sample,
            UnitFolder.Part[] parts) {
        this.folder = folder;
        this.store = store;
        this.unit = unit;
        this.attempt = attempt;
        this.recipe = recipe;
        this.sample = sample;
        this.evidence = Evidence.none(recipe);
        this.tally =
                UnitTally.none(recipe.operators().stream().map(Operator::name).toList());
        this.parts = parts;
        this.streams = new OutputStream[parts.length];
    }

    /**
     * @param attempt a unique name for this attempt's temporary files
     * @param traces whether to write traces
     * @param sample selects the documents to trace
     */
    static UnitOutput open(
            UnitFolder folder,
            UnitStore store,
            int unit,
            String attempt,
            OperatorRecipe recipe,
            boolean traces,
            TraceSample sample)
            throws IOException {
        boolean signatures = !recipe.deduplicators().isEmpty();
        UnitFolder.Part[] parts = Stream.of(UnitFolder.Part.values())
                .filter(part -> traces || part != UnitFolder.Part.TRACE)
                .filter(part -> signatures || part != UnitFolder.Part.SIGNATURES)
                .toArray(UnitFolder.Part[]::new);
        UnitOutput output = new UnitOutput(folder, store, unit, attempt, recipe, sample, parts);
        try {
            for (int i = 0; i < parts.length; i++) {
                output.streams[i] = store.create(folder.tempFile(unit, parts[i], attempt));
            }
            return output;
        } catch (IOException e) {
            output.close();
            throw e;
        }
    }

    void append(CleanedBatch batch) throws IOException {
        for (int i = 0; i < parts.length; i++) {
            streams[i].write(
                    switch (parts[i]) {
                        case DOCUMENTS -> bytes(batch.documents());
                        case QUARANTINE -> bytes(batch.quarantine());
                        case TRACE -> bytes(sampledTraces(batch.traces()));
                        case SIGNATURES -> batch.signatures();
                        case EVIDENCE -> NOTHING;
                    });
        }
        evidence = evidence.merge(batch.evidence(), recipe);
        tally = tally.plus(batch.tally());
    }

    private String sampledTraces(List<CleanedBatch.TraceLine> lines) {
        StringBuilder sampledTraces = new StringBuilder();
        for (CleanedBatch.TraceLine line : lines) {
            if (sample.offer(line.hash())) {
                sampledTraces.append(line.line());
            }
        }
        return sampledTraces.toString();
    }

    private static byte[] bytes(String lines) {
        return lines.getBytes(StandardCharsets.UTF_8);
    }

    /** Renames the files durably to their final names and returns the unit's counts. */
    UnitTally publish() throws IOException {
        for (int i = 0; i < parts.length; i++) {
            if (parts[i] == UnitFolder.Part.EVIDENCE) {
                streams[i].write(JSON.writeValueAsBytes(evidence));
            }
        }
        close();
        for (UnitFolder.Part part : parts) {
            store.publish(folder.tempFile(unit, part, attempt), folder.part(unit, part));
        }
        return tally;
    }

    /** Closes and removes the files of an attempt that failed. */
    void discard() throws IOException {
        close();
        for (UnitFolder.Part part : parts) {
            Files.deleteIfExists(folder.tempFile(unit, part, attempt));
        }
    }

    private void close() throws IOException {
        for (OutputStream stream : streams) {
            if (stream != null) {
                stream.close();
            }
        }
    }
}
