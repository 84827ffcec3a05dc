package org.steelworks.data.read.unit;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/**
 * An append-only log of a plan's finished units and their statistics. The first line holds the plan's digest. Each
 * unit's line is fsynced after the unit's files.
 *
 * <p>On opening, a partially written last line is truncated, and a ledger of another plan is deleted with all its
 * outputs. Allows a single writer. Not thread-safe.
 */
public final class UnitLedger {

    private final UnitFolder folder;
    private final UnitStore store;
    private final Map<Integer, Counts> completedUnits = new TreeMap<>();

    /**
     * The subset of a unit's statistics that is kept in memory. Its size does not depend on the recipe or the input.
     */
    public record Counts(long documents, long kept) {}

    /** First line of the file. */
    private record Header(String plan) {}

    /** Each line after the first. */
    private record Entry(int unit, UnitTally tally) {}

    private UnitLedger(UnitFolder folder, UnitStore store) {
        this.folder = folder;
        this.store = store;
    }

    /** Opens or creates the ledger of the plan with this digest. */
    public static UnitLedger open(UnitFolder folder, String planDigest, UnitStore store) throws IOException {
        UnitLedger ledger = new UnitLedger(folder, store);
        truncatePartialLine(folder.ledger());
        if (!Files.exists(folder.ledger()) || !read(folder.ledger(), planDigest, ledger::recordCounts)) {
            folder.remove();
            Files.createDirectories(folder.folder());
            store.append(folder.ledger(), JSON.writeValueAsString(new Header(planDigest)));
        }
        return ledger;
    }

    /** Reads the full statistics of the finished units, keyed by unit number. Does not modify the ledger. */
    public static Map<Integer, UnitTally> tallies(UnitFolder folder, String planDigest) throws IOException {
        Map<Integer, UnitTally> tallies = new TreeMap<>();
        read(folder.ledger(), planDigest, tallies::put);
        return tallies;
    }

    /** Returns the counts of the completed units, keyed by unit number. */
    public Map<Integer, Counts> completedUnits() {
        return Collections.unmodifiableMap(completedUnits);
    }

    /** Records that the unit's files are in place. */
    public void append(int unit, UnitTally tally) throws IOException {
        store.append(folder.ledger(), JSON.writeValueAsString(new Entry(unit, tally)));
        recordCounts(unit, tally);
    }

    private void recordCounts(int unit, UnitTally tally) {
        completedUnits.put(unit, new Counts(tally.documents(), tally.kept()));
    }

    private static void truncatePartialLine(Path file) throws IOException {
        if (!Files.exists(file)) {
            return;
        }
        try (RandomAccessFile ledger = new RandomAccessFile(file.toFile(), "rw")) {
            long end = ledger.length();
            for (; end > 0; end--) {
                ledger.seek(end - 1);
                if (ledger.read() == '\n') {
                    break;
                }
            }
            ledger.setLength(end);
        }
    }

    /**
     * Calls {@code entries} for each ledger entry. Returns false without calling it if the file is empty or belongs to
     * another plan.
     */
    private static boolean read(Path file, String planDigest, BiConsumer<Integer, UnitTally> entries)
            throws IOException {
        int lineNumber = 1;
        try (BufferedReader lines =
                new BufferedReader(new InputStreamReader(Files.newInputStream(file), StandardCharsets.UTF_8))) {
            String header = lines.readLine();
            if (header == null
                    || !planDigest.equals(JSON.readValue(header, Header.class).plan())) {
                return false;
            }
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                lineNumber++;
                if (!line.isEmpty()) {
                    Entry entry = JSON.readValue(line, Entry.class);
                    entries.accept(entry.unit(), entry.tally());
                }
            }
            return true;
        } catch (JsonProcessingException e) {
            throw new IOException(
                    file + " line " + lineNumber + " is damaged (" + e.getOriginalMessage() + "); remove the folder "
                            + file.getParent() + " to clean everything again",
                    e);
        }
    }
}
