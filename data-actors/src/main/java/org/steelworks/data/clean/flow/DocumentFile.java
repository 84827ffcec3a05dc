package org.steelworks.data.clean.flow;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;
import org.steelworks.data.read.unit.Unit;
import org.steelworks.data.read.unit.UnitFolder;
import org.steelworks.data.read.unit.UnitStore;

/**
 * Concatenates the work units of one input set into its output file, in parts of several units. After each part, it
 * checkpoints its position and deletes that part's unit files. At most one part is therefore duplicated on disk, and a
 * crash loses at most one part of progress.
 */
final class DocumentFile {
    /** The size of a part, as a multiple of the unit size. */
    static final int PART_UNITS = 16;

    private final List<Unit> units;
    private final long partBytes;
    private final UnitFolder folder;
    private final UnitStore store;
    private final String name;
    private final Path file;
    private final StateFile<Position> state;

    /**
     * The progress that is durably written.
     *
     * @param duplicateBytes the bytes of dropped text, by deduplicator name
     * @param output the file's name, size and digest, or null until the file is complete
     */
    record Position(int units, long bytes, Map<String, Long> duplicateBytes, PrepareReport.Output output) {}

    DocumentFile(PreparePlan plan, int set, UnitFolder folder, UnitStore store) {
        this.units = plan.units(set);
        this.partBytes = PART_UNITS * plan.spec().unitBytes();
        this.folder = folder;
        this.store = store;
        this.name = plan.spec().sets().get(set).name() + ".jsonl";
        this.file = new ResultFiles(folder, store).stagingPath(name);
        this.state = new StateFile<>(folder, name + ".position", Position.class);
    }

    /**
     * Writes the rest of the file and returns the final position.
     *
     * @param onUnitsWritten a progress callback that receives the number of units in each completed part, including parts
     *     written by earlier runs
     */
    Position write(UnitOutputMerger lines, IntConsumer onUnitsWritten) throws IOException {
        Position position = state.read().orElse(new Position(0, 0, Map.of(), null));
        deleteUnitFiles(0, position.units, onUnitsWritten);
        if (position.output != null) {
            return position;
        }
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            if (channel.size() < position.bytes) {
                throw StateFile.damaged(
                        folder, file + " has " + channel.size() + " bytes, but " + position.bytes + " were written");
            }
            channel.truncate(position.bytes).position(position.bytes);
            return append(position, channel, lines, onUnitsWritten);
        }
    }

    private Position append(Position start, FileChannel channel, UnitOutputMerger lines, IntConsumer onUnitsWritten)
            throws IOException {
        Position recorded = start;
        Map<String, Long> duplicateBytes = new HashMap<>(start.duplicateBytes);
        DigestedOutput out = new DigestedOutput(new BufferedOutputStream(Channels.newOutputStream(channel), 1 << 16));
        try (out) {
            out.resumeAfter(file);
            for (int next = start.units; next < units.size(); next++) {
                if (channel.position() - recorded.bytes >= partBytes) {
                    channel.force(true);
                    recorded = commit(
                            recorded,
                            new Position(next, channel.position(), Map.copyOf(duplicateBytes), null),
                            onUnitsWritten);
                }
                lines.writeDocuments(units.get(next), out, duplicateBytes);
                out.flush();
            }
            channel.force(true);
        }
        PrepareReport.Output output = new PrepareReport.Output(name, Files.size(file), out.digest());
        return commit(recorded, new Position(units.size(), output.bytes(), duplicateBytes, output), onUnitsWritten);
    }

    private Position commit(Position before, Position current, IntConsumer onUnitsWritten) throws IOException {
        state.write(current, store);
        deleteUnitFiles(before.units, current.units, onUnitsWritten);
        return current;
    }

    private void deleteUnitFiles(int from, int to, IntConsumer onUnitsWritten) throws IOException {
        for (Unit unit : units.subList(from, to)) {
            Files.deleteIfExists(folder.part(unit.number(), UnitFolder.Part.DOCUMENTS));
        }
        onUnitsWritten.accept(to - from);
    }
}
